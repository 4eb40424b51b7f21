#include "client/arrivals.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>

#include "base/mutant.h"
#include "base/parallel.h"
#include "client/account/account_probes.h"
#include "client/account/arrivals_start.h"
#include "client/quorum/credit_alerts.h"
#include "client/quorum/proofs.h"
#include "client/tags.h"
#include "codec/json_parser.h"
#include "protocol/effects.h"
#include "protocol/votes.h"

namespace zef::client {
namespace {

constexpr std::size_t accounts_at_once = 64;
constexpr std::size_t due_at_once = 16;
constexpr std::size_t reads_max = 100;                     // per account and next()
constexpr Duration refresh_gap = std::chrono::seconds(5);  // for another committee
constexpr std::string_view format_1 = "zefchain-arrivals-1";
constexpr std::string_view format_2 = "zefchain-arrivals-2";
constexpr std::string_view format_3 = "zefchain-arrivals-3";

struct SavedAccount {
  Uid account;
  std::optional<StartingPoint> start;
  std::vector<std::uint64_t> positions;
  Bytes known;  // BCS(KnownCredits::Saved)
  static constexpr auto fields =
      codec::fields<&SavedAccount::account, &SavedAccount::start, &SavedAccount::positions, &SavedAccount::known>;
};
struct SavedState {
  std::string format;
  NetworkId network;
  Epoch epoch;
  std::vector<SavedAccount> accounts;
  static constexpr auto fields =
      codec::fields<&SavedState::format, &SavedState::network, &SavedState::epoch, &SavedState::accounts>;
};

// Formats 1 and 2 hold positions, and no record of the credits before them.
struct OldAccount {
  Uid account;
  std::vector<std::optional<std::uint64_t>> places;
  std::vector<ListedCredit> listed;
  static constexpr auto fields = codec::fields<&OldAccount::account, &OldAccount::places, &OldAccount::listed>;
};
struct StateOfFormat1 {
  std::string format;
  NetworkId network;
  std::vector<OldAccount> accounts;
  static constexpr auto fields =
      codec::fields<&StateOfFormat1::format, &StateOfFormat1::network, &StateOfFormat1::accounts>;
};
struct StateOfFormat2 {
  std::string format;
  NetworkId network;
  Epoch epoch;
  std::vector<OldAccount> accounts;
  static constexpr auto fields = codec::fields<&StateOfFormat2::format, &StateOfFormat2::network,
                                               &StateOfFormat2::epoch, &StateOfFormat2::accounts>;
};

SavedState upgraded(const NetworkId& network, Epoch epoch, std::vector<OldAccount> accounts) {
  SavedState state{std::string(format_3), network, epoch, {}};
  for (OldAccount& old : accounts) {
    const bool never_answered =
        std::ranges::none_of(old.places, [](const auto& position) { return position.has_value(); });
    state.accounts.push_back(
        {std::move(old.account), StartingPoint{never_answered, std::move(old.places), std::move(old.listed)}, {}, {}});
  }
  return state;
}

std::unexpected<Error> unreadable(const std::string& why) {
  return fail(ErrorKind::invalid_input, "the saved position cannot be read: " + why);
}

Result<SavedState> read_state(std::string_view text) {
  constexpr std::size_t density_max = 10;  // many accounts without credits come close
  if (const auto sparse = codec::check_json_density(text, density_max); !sparse) return unreadable(sparse.error());
  if (auto state = codec::from_json<SavedState>(text); state && state->format == format_3) return std::move(*state);
  if (auto state = codec::from_json<StateOfFormat2>(text); state && state->format == format_2)
    return upgraded(state->network, state->epoch, std::move(state->accounts));
  auto state = codec::from_json<StateOfFormat1>(text);
  if (!state) return unreadable(state.error());
  if (state->format != format_1)
    return fail(ErrorKind::invalid_input,
                fmt::format("the saved position has format '{:.64}', but this program reads {} to {}", state->format,
                            format_1, format_3));
  return upgraded(state->network, protocol::first_epoch, std::move(state->accounts));
}

// The median position of each new credit, over the lists that have it.
std::map<CreditId, std::uint64_t> ranks_of(const CreditsRead& read) {
  std::map<CreditId, std::vector<std::uint64_t>> positions;
  for (const ListPart& list : read.lists)
    for (std::size_t i = 0; i < list.passed.size(); ++i)
      if (read.found.contains(list.passed[i]))
        positions[list.passed[i]].push_back(list.position - list.passed.size() + i);
  std::map<CreditId, std::uint64_t> ranks;
  for (auto& [id, listed] : positions) {
    std::ranges::sort(listed);
    ranks[id] = listed[listed.size() / 2];
  }
  return ranks;
}

Arrival arrival_of(const Uid& account, ReceivedCredit credit, const Request* request, std::uint64_t rank) {
  return {.account = account,
          .credit = std::move(credit),
          .payments = payments_of(request, account),
          .rank = rank,
          .ids = payment_ids(request, account),
          .stated_at = request != nullptr ? time_of(request->operation) : std::nullopt};
}

}  // namespace

struct Arrivals::Followed {
  Uid account;
  std::optional<StartingPoint> start;  // until the old credits have been read; `progress` is unused until then
  ArrivalProgress progress;
  MonotonicTime read_at = MonotonicTime::min();  // no credit that a quorum had executed by then is missing
  bool is_due = false;
};

Arrivals::Arrivals(Arrivals&&) noexcept = default;
Arrivals::~Arrivals() = default;

Arrivals::Arrivals(QuorumDriver& quorum, std::vector<Uid> accounts) : quorum_(quorum), epoch_(quorum.network().epoch) {
  for (Uid& account : accounts) {
    if (!places_.emplace(account, followed_.size()).second) continue;
    followed_.push_back({std::move(account), StartingPoint{}, {}});
  }
}

Arrivals::Followed* Arrivals::find(const Uid& account) {
  const auto place = places_.find(account);
  return place == places_.end() ? nullptr : &followed_[place->second];
}

Result<void> Arrivals::resume(std::string_view text, Others others) {
  ZEF_TRY_ASSIGN(const auto& state, read_state(text));
  if (state.network != quorum_.network().id)
    return fail(ErrorKind::refused, "the saved position belongs to another network: name a new file");
  if (others == Others::are_told_whole)
    for (Followed& followed : followed_) followed.start.reset();  // unless the state has the account
  const Network* then = quorum_.network().find(state.epoch);
  for (const SavedAccount& saved : state.accounts) {
    const std::size_t lists = saved.start ? saved.start->places.size() : saved.positions.size();
    if (then != nullptr && lists != 0 && lists != then->committee.size())
      return fail(ErrorKind::invalid_input,
                  "the saved position does not match the network's committee: name a new file");
    Followed* followed = find(saved.account);
    if (followed == nullptr)
      followed = &unfollowed_.emplace(saved.account, Followed{saved.account, StartingPoint{}, {}}).first->second;
    changed_.insert(followed);
    followed->start = saved.start;
    if (saved.start) continue;
    const auto known = codec::decode<KnownCredits::Saved>(saved.known);
    if (!known) return unreadable(fmt::format("the known credits of account {} are damaged", saved.account.text()));
    followed->progress = {saved.positions, KnownCredits(*known)};
  }
  epoch_ = state.epoch;
  return {};
}

std::string Arrivals::state() const {
  std::vector<const Followed*> all;
  for (const Followed& followed : followed_) all.push_back(&followed);
  for (const auto& entry : unfollowed_) all.push_back(&entry.second);
  return state_of(all);
}

std::optional<std::string> Arrivals::changes() const {
  constexpr std::size_t changed_max = 256;
  if (changed_.size() > changed_max) return std::nullopt;
  return state_of({changed_.begin(), changed_.end()});
}

std::string Arrivals::state_of(const std::vector<const Followed*>& accounts) const {
  SavedState state{std::string(format_3), quorum_.network().id, epoch_, {}};
  for (const Followed* it : accounts)
    state.accounts.push_back(
        {it->account, it->start, it->progress.positions, codec::encode(it->progress.known.save())});
  return codec::to_json(state).dump() + "\n";
}

Task<Outcome<std::vector<Arrival>>> Arrivals::next() {
  complete_ = false;
  if (!co_await meet_committee())
    co_return failed(FailureKind::unavailable,
                     "no validator of the newest epoch responds: check that the network runs");
  const MonotonicTime needed = std::exchange(scanned_at_, std::nullopt).value_or(MonotonicTime::max());
  std::vector<Followed*> unread;
  for (Followed& followed : followed_)
    if (followed.read_at < needed || !is_current(followed)) unread.push_back(&followed);
  auto [arrivals, answered, complete] = co_await read(std::move(unread));
  complete_ = complete && answered;
  if (arrivals.empty() && !answered)
    co_return failed(FailureKind::unavailable, "no quorum of validators responds: check that the network runs");
  co_return std::move(arrivals);
}

Task<Arrivals::Reading> Arrivals::read(std::vector<Followed*> accounts) {
  Reading reading;
  CreditReader reader(quorum_, epoch_, quorum_.options().straggler_time, alerts_.get());
  const ItemFlow flow = [&](std::size_t i) { return follow(*accounts[i], reader, reading); };
  co_await in_parallel(quorum_.executor(), accounts.size(), accounts_at_once, flow);
  if (!reading.answered) next_refresh_ = {};  // the committee may have been replaced
  co_return reading;
}

// Whether its positions say all that there is to know about the account.
bool Arrivals::is_current(const Followed& followed) const {
  return !followed.start && followed.progress.positions.size() == quorum_.in(epoch_).size();
}

void Arrivals::add_due(Followed& followed, bool is_urgent) {
  if (std::exchange(followed.is_due, true)) {
    if (!is_urgent) return;
    std::erase(due_, &followed);
  }
  due_.insert(is_urgent ? due_.begin() : due_.end(), &followed);
}

void Arrivals::expect(std::vector<Uid> accounts) {
  expected_.clear();
  for (const Uid& account : accounts)
    if (Followed* followed = find(account)) expected_.push_back(followed);
  if (alerts_) poll_likeliest();
}

Task<bool> Arrivals::scan(std::function<void(const Uid&, SequenceNumber)> on_probed) {
  constexpr std::size_t in_turn_per_step = 96, expected_per_step = 32;
  constexpr Duration step_time = std::chrono::milliseconds(100);
  Executor& executor = quorum_.executor();
  const MonotonicTime began = executor.now();
  const Epoch epoch = epoch_;
  scanned_at_.reset();
  if (quorum_.network().epoch < epoch) co_return false;
  for (std::size_t at = 0, expected_at = 0; at < followed_.size();) {
    std::vector<Followed*> step;
    while (at < followed_.size() && step.size() < in_turn_per_step) step.push_back(&followed_[at++]);
    for (std::size_t i = 0; i < std::min(expected_per_step, expected_.size()); ++i)
      step.push_back(expected_[expected_at++ % expected_.size()]);
    std::vector<AccountProbe> probes;
    for (const Followed* followed : step)
      probes.emplace_back(followed->account, followed->progress.positions).positions.resize(quorum_.in(epoch).size());
    const MonotonicTime asked = executor.now();
    if (!co_await probe_accounts(quorum_.in(epoch), probes) || epoch_ != epoch) {
      next_refresh_ = {};
      co_return false;
    }
    for (std::size_t i = 0; i < step.size(); ++i) {
      const bool is_unchanged = !probes[i].has_credits && is_current(*step[i]);
      step[i]->read_at = is_unchanged ? asked : MonotonicTime::min();
      if (!is_unchanged) add_due(*step[i], false);
      on_probed(step[i]->account, probes[i].next);
    }
    if (at < followed_.size() && executor.now() < asked + step_time)
      co_await sleep_for(executor, asked + step_time - executor.now());
  }
  scanned_at_ = began;
  co_return true;
}

Task<std::vector<Arrival>> Arrivals::next_due() {
  if (!co_await meet_committee()) co_return std::vector<Arrival>();
  std::vector<Followed*> accounts;
  for (; !due_.empty() && accounts.size() < due_at_once; due_.pop_front())
    accounts.emplace_back(due_.front())->is_due = false;
  co_return std::move((co_await read(std::move(accounts))).arrivals);
}

void Arrivals::poll_likeliest() {
  std::vector<const Followed*> likeliest;
  std::set<Uid> accounts;
  const auto add = [&](const Followed& followed) {
    if (!followed.start && followed.progress.positions.size() == quorum_.in(epoch_).size() &&
        accounts.insert(followed.account).second)
      likeliest.push_back(&followed);
  };
  for (std::size_t i = 0; i < expected_.size() && accounts.size() < CreditAlerts::accounts_max; ++i) add(*expected_[i]);
  for (std::size_t i = 0; i < followed_.size() && accounts.size() < CreditAlerts::accounts_max; ++i) add(followed_[i]);
  alerts_->keep_only(accounts);
  for (const Followed* followed : likeliest) alerts_->follow(followed->account, followed->progress.positions);
}

Task<bool> Arrivals::wait(Duration limit) {
  if (limit > alerted_limit_max || quorum_.network().epoch < epoch_) {
    co_await sleep_for(quorum_.executor(), limit);
    co_return false;
  }
  if (!alerts_) alerts_ = std::make_shared<CreditAlerts>(quorum_, epoch_, on_announced_);
  poll_likeliest();
  const bool alerted = co_await alerts_->wait(limit);
  for (const Uid& account : alerts_->take_alerted()) add_due(*find(account), true);
  co_return alerted;
}

std::vector<Arrival> Arrivals::unreported(const Request& request) {
  std::vector<Arrival> arrivals;
  const CreditId id{request.account, request.sequence_number};
  for (const Effect& effect : effects_of(request, hash_of(quorum_.network().id, request))) {
    const auto* credit = std::get_if<Credit>(&effect);
    Followed* const to = credit != nullptr ? find(credit->recipient) : nullptr;
    if (to == nullptr || to->start || to->progress.known.contains(id)) continue;
    if (const Amount paid = amount_paid(&request, to->account, credit->amount); paid != Amount(0))
      arrivals.push_back(arrival_of(to->account, {id.first, id.second, paid}, &request, 0));
    if (mutant("receipt_moves_watermark")) to->progress.known = KnownCredits({{id}, {}, {}});
  }
  return arrivals;
}

bool Arrivals::knows_credits() const {
  return std::ranges::any_of(followed_, [](const Followed& followed) {
    const KnownCredits::Saved known = followed.progress.known.save();
    return !known.watermarks.empty() || !known.reported.empty();
  });
}

void Arrivals::note_epochs_learnt() { next_refresh_ = quorum_.executor().now() + refresh_gap; }

Task<bool> Arrivals::meet_committee() {
  if (quorum_.executor().now() >= next_refresh_ || quorum_.network().epoch < epoch_) {
    (void)co_await quorum_.learn_epochs(credit_answer_time_max);
    note_epochs_learnt();
  }
  const Network& now = quorum_.network();
  if (now.epoch < epoch_) co_return false;
  // A validator that was replaced and came back has a new store, and so another list.
  const auto has_stayed = [&](std::size_t i) {
    const ValidatorIndex index(static_cast<std::uint16_t>(i));
    for (std::uint64_t epoch = epoch_.value(); epoch < now.epoch.value(); ++epoch) {
      const ValidatorInfo* before = now.in(Epoch(epoch)).committee.find(index);
      if (before == nullptr || before->public_key != now.committee.find(index)->public_key) return false;
    }
    return true;
  };
  const auto convert = [&](Followed& followed) {
    if (now.epoch != epoch_) changed_.insert(&followed);
    followed.progress.positions.resize(now.committee.size());
    if (followed.start) followed.start->places.resize(now.committee.size());
    if (now.epoch != epoch_) followed.progress.known.forget_validators();
    for (std::size_t i = 0; i < now.committee.size(); ++i) {
      if (has_stayed(i)) continue;
      followed.progress.positions[i] = 0;
      if (followed.start) followed.start->places[i].reset();
    }
  };
  for (Followed& followed : followed_) convert(followed);
  for (auto& entry : unfollowed_) convert(entry.second);
  if (std::exchange(epoch_, now.epoch) != now.epoch) alerts_.reset();
  co_return true;
}

Task<void> Arrivals::follow(Followed& followed, CreditReader& reader, Reading& reading) {
  ArrivalProgress& progress = followed.progress;
  const MonotonicTime began = quorum_.executor().now();
  bool answered = true, complete = true;
  if (followed.start) {
    auto started = co_await read_old_credits(quorum_, epoch_, followed.account, *followed.start, &reader);
    if (!started) {
      reading.answered = false;
      co_return;
    }
    changed_.insert(&followed);
    progress = std::move(*started);
    followed.start.reset();
  }
  const Committee& committee = quorum_.network().in(epoch_).committee;
  const CreditReader::Known known = [&](const CreditId& id) { return progress.known.contains(id); };
  std::map<Uid, std::uint64_t> sender_ranks;
  for (std::size_t reads = 1;; ++reads) {
    const CreditsRead read = co_await reader.read(followed.account, progress.positions, known);
    auto ranks = ranks_of(read);
    for (const auto& [id, certified] : read.found) {
      progress.known.add(id);
      std::uint64_t& rank = sender_ranks[id.first];
      rank = std::max(rank, ranks[id]);
      changed_.insert(&followed);
      const Request* request = vouched_request(*certified.proof, id.second);
      if (const Amount paid = amount_paid(request, followed.account, certified.credit.amount); paid != Amount(0))
        reading.arrivals.push_back(arrival_of(followed.account, {id.first, id.second, paid}, request, rank));
    }
    Weight unverified = 0;
    for (std::size_t i = 0; i < read.lists.size(); ++i) {
      if (std::exchange(progress.positions[i], read.lists[i].position) != read.lists[i].position)
        changed_.insert(&followed);
      if (read.lists[i].unverified) unverified += committee.find(ValidatorIndex(static_cast<std::uint16_t>(i)))->weight;
      for (const CreditId& id : read.lists[i].passed)
        progress.known.passed(id, ValidatorIndex(static_cast<std::uint16_t>(i)), committee);
    }
    if (read.answered < committee.quorum()) answered = false;
    if (read.more && reads < reads_max) continue;
    if (read.more || unverified > committee.faulty_max()) complete = false;
    break;
  }
  if (answered && complete) followed.read_at = began;
  reading.answered &= answered;
  reading.complete &= complete;
}

}  // namespace zef::client
