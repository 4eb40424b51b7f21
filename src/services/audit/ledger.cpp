#include "audit/ledger.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "protocol/effects.h"

namespace zef::audit {

using namespace protocol;

namespace {

constexpr std::string_view ledger_step = "computing balances";

}  // namespace

// C2, and I2: a new UID spells out the request that creates it, so no other can.
std::optional<Inconsistency> check_next(const AuditedAccount& record, const AccountTotals& last,
                                        const Request& request) {
  const std::uint64_t number = request.sequence_number.value();
  const bool is_root = request.account.depth() == 1;
  if (last.closed) return Inconsistency{"chain", fmt::format("request {} follows the closing of the account", number)};
  if (is_root && !record.opening) return Inconsistency{"chain", "the account has requests, but is not in the genesis"};
  if (number > 0 ? request.previous != last.head : is_root && request.previous != record.opening->origin)
    return Inconsistency{"chain", fmt::format("request {} does not contain the hash of the previous request", number)};
  const auto* open = std::get_if<OpenAccount>(&request.operation);
  const auto* start = std::get_if<StartInstance>(&request.operation);
  if (open == nullptr && start == nullptr) return std::nullopt;
  const Uid& uid = open != nullptr ? open->new_id : start->new_id;
  if (uid.depth() == request.account.depth() + 1 && uid == request.account.child(request.sequence_number))
    return std::nullopt;
  return Inconsistency{"creation", fmt::format("request {} creates {}, but that UID does not derive from the request",
                                               number, uid.text())};
}

std::vector<CausedEffect> deliveries_of(const Request& request, const Hash& hash) {
  std::vector<CausedEffect> deliveries;
  for (const Effect& effect : effects_of(request, hash)) {
    if (const auto* credit = std::get_if<Credit>(&effect))
      deliveries.push_back({account_key_of(credit->recipient), credit->amount, std::nullopt});
    else if (const Open* open = opening(effect))
      deliveries.push_back({account_key_of(open->new_id),
                            open->funding > Amount(0) ? std::optional(open->funding) : std::nullopt,
                            Opening{hash, open->new_owner}});
  }
  return deliveries;
}

Consequences consequences_of(const Network& network, const Request& request, const Hash& hash) {
  return {deliveries_of(request, hash), fee_of(network, request).value()};
}

void Fees::add(Epoch epoch, Balance amount) {
  if (by_epoch.size() <= epoch.value()) by_epoch.resize(epoch.value() + 1);
  by_epoch[epoch.value()] += amount;
}

Balance Fees::share_of(const Network& network, const Uid& account) const {
  Balance sum = 0;
  for (std::size_t epoch = 0; epoch < by_epoch.size(); ++epoch) {
    const auto& validators = network.in(Epoch(epoch)).committee.validators();
    if (const auto shares = std::ranges::count(validators, account, &ValidatorInfo::reward_account))
      sum += by_epoch[epoch] / static_cast<Balance>(validators.size()) * shares;
  }
  return sum;
}

std::vector<Uid> reward_accounts(const Network& network) {
  std::set<Uid> accounts;
  for (std::uint64_t epoch = 0; epoch <= network.newest().epoch.value(); ++epoch)
    for (const ValidatorInfo& validator : network.in(Epoch(epoch)).committee.validators())
      accounts.insert(validator.reward_account);
  return {accounts.begin(), accounts.end()};
}

Ledger::Ledger(StateFile& file, Accounts& accounts, Witnesses& witnesses, const Network& network, Sums& sums)
    : accounts_(accounts),
      witnesses_(witnesses),
      network_(network),
      sums_(sums),
      withdrawn_(file, "withdrawn"),
      unfunded_(file, "unfunded") {}

void Ledger::append(AuditedAccount& record, AuditedChain& chain, const VerifiedProof::Item& item,
                    const Consequences& consequences) {
  const Request& request = *item.request;
  ZEF_CHECK(request.sequence_number.value() == chain.facts.size);
  if (chain.facts.size == 0) chain.origin = request.previous;
  AccountTotals after = chain.last;
  after.head = item.hash;
  after.spent += amount_burned(request) + consequences.fee;
  for (const CausedEffect& delivery : consequences.deliveries)
    after.spent += delivery.amount.value_or(Amount(0)).value();
  if (std::holds_alternative<ChangeOwner>(request.operation)) after.owner_changed = chain.facts.size + 1;
  after.closed = std::holds_alternative<CloseAccount>(request.operation);
  accounts_.append(record.key, chain, {.after = after, .epoch = request.epoch, .operation = request.operation});
  if (&chain != &record.chain) return;
  if (record.withdrawn > 0)
    ++record.withdrawn;
  else
    enter(request.epoch, consequences);
}

void Ledger::reconsider(const AuditedAccount& record) {
  has_grown_ = true;
  if (record.withdrawn > 0 || !record.rivals.empty())
    withdrawn_.put(key_of(record.key));
  else if (!keeps_rules(record))
    doubt(record.key);
}

Task<> Ledger::reconsider_all(ProgressMeter& pace) {
  for (auto record = accounts_.first(); record; record = accounts_.after(*record)) {
    reconsider(*record);
    if (pace.due()) co_await pace.report(ledger_step, record->key.shard.value(), shard_count);
  }
}

void Ledger::enter(Epoch epoch, const Consequences& consequences) {
  ++sums_.requests;
  if (!has_effects_) return;
  sums_.fees.add(epoch, consequences.fee);
  for (const auto& [recipient, credit, opened] : consequences.deliveries) {
    const Amount amount = credit.value_or(Amount(0));
    if (opened) {
      deliveries_.add(recipient, credit ? 1U : 0U, amount.value(), codec::encode(*opened));
      continue;
    }
    Credits& credits = credits_[recipient.shard.value()];
    if (credits.recipient != recipient || !credits.sum.checked_add(amount)) {
      pass_on(credits);
      credits.recipient = recipient;
    }
    ++credits.count;
    credits.sum = credits.sum.checked_add(amount).value();
  }
}

void Ledger::pass_on(Credits& credits) {
  if (credits.count > 0) deliveries_.add(credits.recipient, credits.count, credits.sum.value());
  credits = {};
}

// An empty delivery has settle() check the account.
void Ledger::doubt(const AccountKey& key) {
  if (std::exchange(doubted_, key) != key) deliveries_.add(key, 0U, 0U);
}

bool Ledger::keeps_rules(const AuditedAccount& record) {
  if (record.accepted() == 0) return true;
  if (record.accepted() > witnesses_.undisputed(record)) return false;
  if (!has_effects_) return true;
  if (!record.opening || record.opening->origin != record.chain.origin) return false;
  const Balance lacking = accounts_.totals_after(record.key, record.chain, record.accepted()).spent - record.income;
  return lacking <= 0 || lacking <= sums_.fees.share_of(network_, record.key.account);
}

void Ledger::store_and_check(AuditedAccount& record) {
  accounts_.store(record);
  if (!keeps_rules(record)) unfunded_.put(key_of(record.key));
}

// On a tie either chain will do, because the ledger ends before they differ.
const AuditedChain& Ledger::best_chain(const AuditedAccount& record) {
  const AuditedChain* best = &record.chain;
  for (const AuditedChain& rival : record.rivals)
    if (witnesses_.vouched(record, rival) > witnesses_.vouched(record, *best)) best = &rival;
  return *best;
}

void Ledger::follow_best_chain(const AccountKey& key) {
  AuditedAccount record = accounts_.load(key);
  const std::uint64_t best = best_chain(record).id;
  if (best == record.chain.id) return;
  const auto rival = [&]() -> AuditedChain& { return *std::ranges::find(record.rivals, best, &AuditedChain::id); };
  for (const std::uint64_t fork = accounts_.common(key, record.chain, rival()); record.accepted() > fork;) {
    withdraw_last(std::move(record));
    record = accounts_.load(key);
    if (record.rivals.empty()) return;  // the file has failed
  }
  record.withdrawn = rival().facts.size - record.accepted();
  std::swap(record.chain, rival());
  accounts_.store(record);
}

// The account leaves the list unless a request that counts is still outside the ledger.
void Ledger::reinstate(AuditedAccount record) {
  const std::uint64_t confirmed = witnesses_.undisputed(record);
  for (; record.accepted() < confirmed; --record.withdrawn) {
    const Fact& fact = accounts_.fact(record.key, record.chain, record.accepted());
    enter(fact.epoch, consequences_of(network_, fact.request(record.key.account, record.accepted()), fact.after.head));
  }
  const auto waits = [&](const View& view) {
    return view.requests > std::min(confirmed, accounts_.common(record, record.chain, view)) && witnesses_.counts(view);
  };
  if (std::ranges::none_of(record.views, waits)) withdrawn_.erase(key_of(record.key));
  accounts_.store(record);
  doubt(record.key);
}

std::optional<AuditedAccount> Ledger::next_waiting(const AuditedAccount* after) {
  const auto row = after != nullptr ? withdrawn_.above(key_of(after->key)) : withdrawn_.first();
  if (!row) return std::nullopt;
  return accounts_.load(KeyReader(row->key).account_key());
}

Task<Result<void>> Ledger::deliver_all(ProgressMeter& pace) {
  for (Credits& credits : credits_) pass_on(credits);
  Sorter sorted = std::exchange(deliveries_, Sorter());
  doubted_.reset();
  for (ByteView next = sorted.next(); !next.empty();) {
    AuditedAccount record = accounts_.load(KeyReader(next).account_key());
    for (const Bytes key = key_of(record.key); as_text(next).starts_with(as_text(key)); next = sorted.next()) {
      KeyReader delivery(next.subspan(key.size()));
      record.credits += delivery.number();
      record.income += delivery.number();
      if (!delivery.rest().empty()) record.opening = codec::read<Opening>(delivery);
      if (pace.due()) co_await pace.report(ledger_step, sorted.bytes_returned(), sorted.bytes_added());
    }
    store_and_check(record);
  }
  co_return sorted.status();
}

void Ledger::withdraw_last(AuditedAccount record) {
  ++record.withdrawn;
  withdrawn_.put(key_of(record.key));
  const Request request =
      accounts_.fact(record.key, record.chain, record.accepted()).request(record.key.account, record.accepted());
  --sums_.requests;
  accounts_.store(record);
  if (!has_effects_) return;
  sums_.fees.add(request.epoch, -Balance{fee_of(network_, request).value()});
  for (const CausedEffect& delivery : deliveries_of(request, {})) {
    AuditedAccount recipient = accounts_.load(delivery.recipient);
    if (delivery.opening) recipient.opening.reset();
    if (delivery.amount) {
      --recipient.credits;
      recipient.income -= delivery.amount->value();
    }
    store_and_check(recipient);
  }
}

Task<Result<void>> Ledger::settle(ProgressMeter& pace) {
  if (!std::exchange(has_grown_, false)) co_return Result<void>();
  ZEF_CO_TRY(co_await deliver_all(pace));  // a request can be withdrawn only after its deliveries
  for (auto record = next_waiting(); record; record = next_waiting(&*record))
    if (!record->rivals.empty()) follow_best_chain(record->key);
  for (auto record = next_waiting(); record; record = next_waiting(&*record)) {
    reinstate(*record);
    if (pace.due()) co_await pace.report(ledger_step, 0, 0);
  }
  ZEF_CO_TRY(co_await deliver_all(pace));
  do {
    while (const auto row = unfunded_.first()) {
      AuditedAccount record = accounts_.load(KeyReader(row->key).account_key());
      keeps_rules(record) ? unfunded_.erase(row->key) : withdraw_last(std::move(record));
      if (pace.due()) co_await pace.report(ledger_step, 0, 0);
    }
    // Every withdrawal also lowers the fee income.
    for (const Uid& account : reward_accounts(network_)) {
      AuditedAccount record = accounts_.load(account_key_of(account));
      store_and_check(record);
    }
  } while (unfunded_.first());
  co_return Result<void>();
}

books::AccountRow Ledger::state_of(const AuditedAccount& record) {
  const Balance fees = sums_.fees.share_of(network_, record.key.account);
  books::AccountRow state = state_after(accounts_, record, {record.accepted(), record.credits}, record.income + fees);
  state.fees = fees;
  return state;
}

books::AccountRow state_after(Accounts& accounts, const AuditedAccount& record, Counters counters, Balance income) {
  const AccountTotals totals = accounts.totals_after(record.key, record.chain, counters.requests);
  books::AccountRow state{.account = record.key.account,
                          .owner = accounts.changed_owner(record.key, record.chain, totals),
                          .closed = totals.closed,
                          .balance = totals.closed ? 0 : income - totals.spent,
                          .next = SequenceNumber(counters.requests),
                          .head = counters.requests == 0 && record.opening ? record.opening->origin : totals.head,
                          .received = counters.credits};
  if (!state.owner && record.opening) state.owner = record.opening->owner;
  if (state.closed) state.owner.reset();
  return state;
}

}  // namespace zef::audit
