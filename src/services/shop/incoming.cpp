#include "shop/incoming.h"

#include <algorithm>
#include <iterator>
#include <tuple>

#include "base/log.h"
#include "base/parallel.h"
#include "client/foreign_proof.h"
#include "client/quorum/credit_reader.h"
#include "client/receipt.h"
#include "wallet/file/storage_failure.h"
#include "wallet/file/wallet_file.h"

namespace zef::shop {

using protocol::Uid;

namespace {

constexpr std::uint64_t incomplete_reads_max = 1;  // so that one slow response does not fail a readiness probe
constexpr Duration incoming_lag_max = std::chrono::minutes(1);
constexpr Duration early_check_age_max = std::chrono::seconds(3);
constexpr std::size_t histories_at_once = 16;
constexpr std::size_t verifications_at_once = 64;
constexpr int reads_per_owner_check = 2;  // validators sign each response to such a check

}  // namespace

Task<Result<void>> Incoming::start() {
  ZEF_CO_TRY(accounts_.load());
  ZEF_CO_TRY_SET(saved_state_, file_.arrivals_state());
  ZEF_CO_TRY_SET(saved_changes_, file_.arrivals_changes());
  ZEF_CO_TRY(follow_served_accounts());
  if (saved_state_.empty()) {
    ZEF_CO_TRY(co_await find_starting_point());
  } else {
    co_await read(false);
  }
  ZEF_CO_TRY(statements_.start());
  if (arrivals_->complete()) co_await accounts_.check_all();
  open_statements();
  scope_.spawn(follow());
  scope_.spawn(watch_owners());
  scope_.spawn(watch_committee());
  scope_.spawn(keep_history());
  co_return Result<void>();
}

// An account that the wallet finds after the first start is reported with all that it ever received.
Result<void> Incoming::follow_served_accounts() {
  ZEF_TRY(accounts_.add_found());
  if (arrivals_ && followed_ == accounts_.all().size()) return {};
  std::vector<Uid> served;
  for (const auto& [account, custody] : accounts_.all()) {
    served.push_back(account);
    ZEF_TRY_ASSIGN(const auto& view, session_.wallet->accounts().view(account));
    if (view.announced) unsynchronised_.insert(account);
  }
  auto arrivals = std::make_unique<client::Arrivals>(*session_.quorum, std::move(served));
  if (const std::string state = arrivals_ ? arrivals_->state() : saved_state_; !state.empty())
    ZEF_TRY(arrivals->resume(state, client::Arrivals::Others::are_told_whole));
  if (!arrivals_ && !saved_changes_.empty()) ZEF_TRY(arrivals->resume(saved_changes_));
  arrivals_ = std::move(arrivals);
  may_save_changes_ = false;
  arrivals_->on_announced(std::bind_front(&Incoming::check_early, this));
  followed_ = accounts_.all().size();
  stale_history_.insert(unsynchronised_.begin(), unsynchronised_.end());
  history_changed_.set();
  return {};
}

// A new state file lacks the earlier payments, so their refunds must not count against later ones. For an account that
// cannot be read now, read() raises the watermark once its refunds are indexed.
Task<Result<void>> Incoming::exclude_earlier_refunds() {
  ShopFile::Positions positions;
  const auto read_position = [](client::QuorumDriver& quorum, Uid account, ShopFile::Positions& all) -> Task<> {
    if (const auto found = co_await quorum.query_account(account)) all[account.text()] = found->next.value();
  };
  auto next = accounts_.all().begin();
  const ItemFlow flow = [&](std::size_t) { return read_position(*session_.quorum, next++->first, positions); };
  co_await in_parallel(session_.loop, accounts_.all().size(), verifications_at_once, flow);
  co_return file_.raise_refund_watermarks(positions);
}

Task<Result<void>> Incoming::find_starting_point() {
  ZEF_CO_TRY(co_await exclude_earlier_refunds());
  while (true) {
    auto found = co_await arrivals_->next();
    if (found) std::ranges::move(*found, std::back_inserter(unsaved_));
    if (arrivals_->complete()) break;
    digest_.warning("waiting for the network to report the starting position for incoming payments",
                    {{"why", found ? "some accounts are unavailable" : found.error().message}});
    co_await sleep_for(session_.loop, interval_);
  }
  if (arrivals_->knows_credits()) {  // a lost state file may have reported them
    log::warning("shop",
                 "the state file is new, so it has no invoices and earlier payments produce no events. If this "
                 "shop ran before, stop it and restore its state file, or check --state");
    ZEF_CO_TRY(file_.skip_event_ids());
  }
  read_until_ = session_.loop.now();
  co_return co_await verify_and_store(session_.loop.wall_now());
}

bool Incoming::network_reachable() const {
  return caught_up_ && incomplete_reads_ <= incomplete_reads_max && lag() < incoming_lag_max;
}

void Incoming::expect_invoiced() {
  if (!has_many_accounts()) return;
  if (auto accounts = file_.likely_recipients()) arrivals_->expect(std::move(*accounts));  // it only saves time
}

// In the ledger's order, so that the same payment settles an invoice before and after a restore.
void Incoming::add_unsaved(std::vector<client::Arrival> found) {
  std::ranges::sort(found, {}, [](const client::Arrival& it) {
    return std::tie(it.rank, it.credit.sender, it.credit.sequence_number, it.account);
  });
  std::ranges::move(found, std::back_inserter(unsaved_));
}

void Incoming::note_stored(const Result<void>& stored) {
  storage_works_ = stored.has_value();
  if (!stored)
    digest_.warning("cannot store incoming payments; they will be reported later", {{"why", stored.error().message}});
}

Task<> Incoming::read_due() {
  add_unsaved(co_await arrivals_->next_due());
  if (unsaved_.empty()) co_return;
  note_stored(co_await verify_and_store(std::nullopt));
  on_read_();
  expect_invoiced();
}

Task<> Incoming::read_due_for(Duration time) {
  for (const MonotonicTime end = session_.loop.now() + time; session_.loop.now() < end;) {
    const Duration left = arrivals_->has_due() ? Duration::zero() : end - session_.loop.now();
    if (interval_ > client::Arrivals::alerted_limit_max)
      co_await sleep_for(session_.loop, left);
    else
      static_cast<void>(co_await arrivals_->wait(left));
    if (arrivals_->has_due()) co_await read_due();
  }
}

Task<bool> Incoming::scan() {
  constexpr Duration poll_period = std::chrono::milliseconds(50);
  expect_invoiced();
  Concurrent scanning(session_.loop, arrivals_->scan(std::bind_front(&ServedAccounts::note_next, &accounts_)));
  while (!scanning.done()) co_await read_due_for(poll_period);
  if (!co_await scanning.result()) {
    co_await read_due();  // which looks for a new committee
    co_return false;
  }
  // Announcements may never cease, so this is bounded.
  for (std::size_t left = followed_ / 8; left > 0 && arrivals_->has_due(); --left) co_await read_due_for(poll_period);
  co_return true;
}

Task<> Incoming::read(bool may_scan) {
  const MonotonicTime started = session_.loop.now();
  const WallTime started_wall = session_.loop.wall_now();
  if (const auto followed = follow_served_accounts(); !followed)
    digest_.warning("cannot follow the wallet's new accounts; retrying", {{"why", followed.error().message}});
  const auto positions = file_.refund_positions();
  ServedAccounts::Operations operations = accounts_.operations();
  if (may_scan && has_many_accounts() && !co_await scan()) {
    digest_.warning("incoming payments will be reported later",
                    {{"why", "no quorum responds, or the epoch has changed"}});
    ++incomplete_reads_;
    co_return;
  }
  if (auto found = co_await arrivals_->next())
    add_unsaved(std::move(*found));
  else
    digest_.warning("incoming payments will be reported later", {{"why", found.error().message}});
  auto stored = co_await verify_and_store(started_wall);
  if (stored && complete_ && positions && *positions != watermarks_ && file_.raise_refund_watermarks(*positions))
    watermarks_ = *positions;
  if (stored && complete_) stored = file_.finish_reading();
  incomplete_reads_ = complete_ ? 0 : incomplete_reads_ + 1;
  note_stored(stored);
  if (stored && complete_) {
    read_until_ = started;
    statements_.note_complete_read(std::move(operations));
  }
  on_read_();
}

Task<Result<void>> Incoming::verify_and_store(std::optional<WallTime> started) {
  Clearances clearances;
  for (const client::Arrival& arrival : unsaved_) clearances.emplace(arrival.account, Clearance::unverified);
  ZEF_CO_TRY_ASSIGN(const auto& held, file_.held_accounts());
  for (const HeldAccount& one : held) {
    const auto custody = accounts_.custody(one.account);
    if (!one.withheld || (custody && !is_lost(*custody))) clearances.emplace(one.account, Clearance::unverified);
  }
  auto next = clearances.begin();
  const ItemFlow flow = [&](std::size_t) {
    auto& [account, clearance] = *next++;
    return verify(account, clearance);
  };
  co_await in_parallel(session_.loop, clearances.size(), verifications_at_once, flow);
  if (!started) co_return store(clearances);
  complete_ = arrivals_->complete() &&
              std::ranges::count(clearances, Clearance::unverified, &Clearances::value_type::second) == 0;
  ZEF_CO_TRY(store(clearances));
  caught_up_ |= complete_;
  co_return arrivals_->complete() ? file_.expire(*started, session_.loop.wall_now()) : Result<void>();
}

bool Incoming::has_held(const Uid& account) {
  const auto held = file_.held_accounts();
  return !held || std::ranges::count(*held, account, &HeldAccount::account) > 0;
}

void Incoming::check_early(const Uid& account, const client::CreditId& credit) {
  EarlyCheck& check = early_checks_[account];
  if (check.custody && !check.custody->done()) return;
  check = {credit, session_.loop.now(),
           std::make_shared<Concurrent<client::Outcome<Custody>>>(session_.loop, accounts_.verify(account))};
}

// The execution and the checks of the epoch and the owner share one round trip.
Task<client::Outcome<protocol::Request>> Incoming::accept_receipt(std::string text) {
  using client::FailureKind;
  auto receipt = client::open_receipt(session_.network, text, client::ReceiptEpochs::ignore);
  if (!receipt && receipt.error().kind == ErrorKind::corrupt) {  // it may be of an epoch that has just begun
    if (!co_await session_.quorum->learn_epochs(session_.quorum->options().query_time_max))
      co_return client::failed(FailureKind::unavailable, "too few validators responded to check the receipt's epoch");
    receipt = client::open_receipt(session_.network, text, client::ReceiptEpochs::ignore);
  }
  if (!receipt) co_return client::failed(FailureKind::invalid, receipt.error().message);
  std::set<Uid> paid;
  if (const auto* transfer = std::get_if<protocol::Transfer>(&receipt->request.operation))
    for (const protocol::Payment& payment : transfer->payments)
      if (const auto* to = std::get_if<protocol::Account>(&payment.recipient); to && accounts_.custody(to->uid))
        paid.insert(to->uid);
  if (paid.empty())
    co_return client::failed(FailureKind::invalid, "the receipt has no payment to an account of this shop");
  if (!caught_up_)
    co_return client::failed(FailureKind::unavailable, "the shop has not read its incoming payments yet");

  Concurrent execution(session_.loop, client::execute_receipt(*session_.quorum, receipt->proof));
  for (const Uid& account : paid) {
    ZEF_CO_TRY_ASSIGN(const Custody custody, co_await accounts_.verify(account));
    if (is_lost(custody)) co_return client::failed(FailureKind::not_owner, loss_message({{account, custody}}));
  }
  ZEF_CO_TRY(co_await execution.result());
  std::vector<client::Arrival> arrivals = arrivals_->unreported(receipt->request);
  // Earlier transfers count first.
  std::erase_if(arrivals,
                [&](const client::Arrival& it) { return !paid.contains(it.account) || has_held(it.account); });
  ZEF_CO_TRY(wallet::or_storage(file_.add(arrivals, {}, session_.loop.wall_now(), {}, {}, excess_min_)));
  on_read_();
  co_return receipt->request;
}

Task<> Incoming::verify(Uid account, Clearance& clearance) {
  if (!accounts_.custody(account)) {  // held before a restart, and no longer served
    clearance = Clearance::lost;
    co_return;
  }
  const EarlyCheck early = early_checks_[account];
  const bool is_covered = early.custody && session_.loop.now() - early.started < early_check_age_max &&
                          !has_held(account) &&
                          std::ranges::all_of(
                              unsaved_,
                              [&](const client::Arrival& it) {
                                return it.account != account ||
                                       client::CreditId(it.credit.sender, it.credit.sequence_number) == early.credit;
                              });
  const auto custody = co_await (is_covered ? early.custody->result() : accounts_.verify(account));
  if (custody)
    clearance = is_lost(*custody) ? Clearance::lost : Clearance::cleared;
  else
    digest_.warning("cannot verify an account, so its payments will be reported later",
                    {{"account", account.text()}, {"why", custody.error().message}});
}

// The state has an entry for every account that has ever paid, so with many payers it is saved less often than the payments.
// After a crash, the payments since are read again, and the state file knows them.
bool Incoming::may_postpone_state() const {
  constexpr std::size_t prompt_bytes_max = 64U << 10;
  constexpr std::size_t bytes_per_second = 32U << 10;
  const std::size_t bytes = may_save_changes_ && has_many_accounts() ? saved_changes_.size() : saved_state_.size();
  return may_save_changes_ && bytes > prompt_bytes_max &&
         session_.loop.now() < state_compared_at_ + std::chrono::seconds(bytes / bytes_per_second);
}

Result<void> Incoming::store(const Clearances& clearances) {
  // Payments from before the start look the same whether the shop was down or a lost state file has numbered them.
  if (!caught_up_ && !clearances.empty()) ZEF_TRY(file_.skip_event_ids());
  const auto save = [&](const std::string& state, const std::string& changes) -> Result<void> {
    ZEF_TRY(file_.add(unsaved_, state, session_.loop.wall_now(), clearances, changes, excess_min_));
    for (const client::Arrival& arrival : std::exchange(unsaved_, {})) stale_history_.insert(arrival.account);
    history_changed_.set();
    return {};
  };
  if (may_postpone_state()) return clearances.empty() ? Result<void>() : save({}, {});
  std::string changes = may_save_changes_ && has_many_accounts() ? arrivals_->changes().value_or("") : "";
  std::string state = changes.empty() ? arrivals_->state() : "";
  if (changes != saved_changes_ || (changes.empty() && state != saved_state_) || !clearances.empty())
    ZEF_TRY(save(state, changes));
  state_compared_at_ = session_.loop.now();
  saved_changes_ = std::move(changes);
  if (state.empty()) return {};
  saved_state_ = std::move(state);
  arrivals_->forget_changes();
  may_save_changes_ = true;
  return {};
}

// For n accounts, each validator gets n / 4 long polls per second, and 1.5 n reads and owner checks per period. The period
// keeps their sum at 3.5 per second, which leaves room for the epochs and the search for new accounts. It is bounded, because
// anybody can open accounts for the shop's keys, and must not delay the owner checks that way.
Duration Incoming::idle_period() const {
  constexpr int intervals_max = 8;
  if (has_many_accounts()) return interval_;
  const auto accounts = static_cast<int>(followed_);
  const int spare = std::max(14 - accounts, 1);
  return interval_ * std::clamp((6 * accounts + spare - 1) / spare, 1, intervals_max);
}

// Without an announced credit.
bool Incoming::has_reason_to_read() {
  if (!complete_ || !storage_works_ || lag() >= idle_period() || statements_.awaits_credits()) return true;
  if (std::exchange(committee_is_in_doubt_, false)) return true;
  if (!accounts_.add_found() || accounts_.all().size() != followed_) return true;
  return file_.refund_positions() != watermarks_ || file_.has_overdue(session_.loop.wall_now()).value_or(true);
}

// Beside the reads, so that no deposit waits for it.
Task<> Incoming::watch_committee() {
  constexpr int intervals_per_probe = 4;
  while (true) {
    co_await sleep_for(session_.loop, intervals_per_probe * interval_);
    const protocol::Epoch epoch = session_.quorum->network().epoch;
    const bool has_quorum = static_cast<bool>(co_await session_.quorum->learn_epochs(client::credit_answer_time_max));
    if (has_quorum) arrivals_->note_epochs_learnt();
    committee_is_in_doubt_ |= !has_quorum || epoch != session_.quorum->network().epoch;
  }
}

Task<> Incoming::watch_owners() {
  while (true) {
    co_await sleep_for(session_.loop, reads_per_owner_check * idle_period());
    co_await (has_many_accounts() ? accounts_.check_changed() : accounts_.check_all());
  }
}

Task<> Incoming::follow() {
  while (true) {
    if (has_many_accounts()) co_await read_due_for(interval_);
    if (has_many_accounts() || co_await arrivals_->wait(interval_) || has_reason_to_read())
      co_await read(true);
    else
      on_read_();
    open_statements();
    follow_operations();
  }
}

// The wallet's history must also show what other copies of its keys do, because its export is how a theft is noticed.
void Incoming::follow_operations() {
  for (const auto& [account, next] : accounts_.operations()) {
    if (std::exchange(operations_seen_[account], next) == next || is_lost(accounts_.all().at(account))) continue;
    const protocol::SequenceNumber end(next);
    if (session_.wallet->file().first_missing(account, end) == end) continue;
    unsynchronised_.insert(account);
    stale_history_.insert(account);
    history_changed_.set();
  }
}

void Incoming::open_statements() {
  for (const Uid& account : statements_.take_unopened()) {
    stale_history_.insert(account);
    history_changed_.set();
  }
}

Task<> Incoming::keep_history() {
  while (true) {
    history_changed_.reset();
    const std::vector<Uid> accounts(stale_history_.begin(), stale_history_.end());
    stale_history_.clear();
    const ItemFlow flow = [&](std::size_t i) { return update_history(accounts[i]); };
    co_await in_parallel(session_.loop, accounts.size(), histories_at_once, flow);
    if (stale_history_.empty())
      co_await history_changed_.wait();
    else if (!history_changed_.is_set())  // only failures are left
      co_await sleep_for(session_.loop, interval_);
  }
}

Task<> Incoming::update_history(Uid account) {
  client::Outcome<void> done;
  bool has_credits = false;
  if (unsynchronised_.erase(account) > 0) {
    const auto synced = co_await session_.wallet->accounts().sync(account);
    if (synced)
      done = co_await refunds_.update(account);
    else
      done = std::unexpected(synced.error());
    has_credits = done.has_value();
    if (!done) unsynchronised_.insert(account);
  } else {  // the history was current until now, and may have been exported
    done = wallet::or_storage(co_await session_.wallet->file().save_sync_time(account, session_.loop.wall_now()));
  }
  if (!has_credits) {  // also after that failure: an account that cannot sign still sells
    const auto received = co_await session_.wallet->accounts().sync_received(account);
    has_credits = received.has_value();
    if (!received) done = std::unexpected(received.error());
  }
  if (has_credits)
    if (auto opened = co_await statements_.open(account); !opened) done = std::move(opened);
  if (done) co_return;
  stale_history_.insert(account);
  digest_.warning("the wallet's history is incomplete; retrying",
                  {{"account", account.text()}, {"why", done.error().message}});
}

}  // namespace zef::shop
