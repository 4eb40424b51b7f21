#include "sim/chronicle.h"

#include <algorithm>
#include <charconv>
#include <set>

#include "crypto/root_cache.h"
#include "protocol/request_rules.h"
#include "protocol/verification.h"
#include "protocol/votes.h"

namespace zef::sim {

using namespace protocol;
using shard::EffectsReceived;
using shard::Executed;
using shard::InstanceChanged;
using shard::VoteMade;

void Chronicle::created(const std::string& key, ByteView bytes) {
  if (key.starts_with("lost-votes") && !byzantine_)
    journal_.violation("voting", name_, name_ + " stops voting, although its store has lost nothing");
  if (tables_) tables_->created(key, bytes);
  // workers/<hex id>/log/<16 hex digits>
  constexpr std::string_view begin = "workers/";
  if (!key.starts_with(begin)) return;
  const std::size_t end = key.find("/log/");
  if (end == std::string::npos) return;
  const std::string worker = key.substr(begin.size(), end - begin.size());
  std::uint64_t slot = 0;
  const std::string digits = key.substr(end + 5);
  std::from_chars(digits.data(), digits.data() + digits.size(), slot, 16);
  auto decoded = ledger::decode_slot(bytes);
  if (!decoded)
    return journal_.violation("I5", name_, fmt::format("{} does not decode: {}", key, decoded.error().message));

  Log& log = logs_[worker];
  log.early.emplace(slot, std::move(*decoded));
  for (auto next = log.early.find(log.next_slot); next != log.early.end() && !log.sealed;
       next = log.early.find(log.next_slot)) {
    const auto taken = std::move(next->second);
    log.early.erase(next);
    ++log.next_slot;
    if (std::holds_alternative<ledger::Seal>(taken)) {
      log.sealed = true;
    } else {
      for (const ledger::LogRecord& record : std::get<ledger::Segment>(taken).records) take(worker, record);
    }
  }
}

// docs/internals/storage.md#the-shard-map: an epoch has one owner, and ends with its hand-over.
void Chronicle::check_writer(const std::string& worker, const ledger::LogRecord& record, const Epoch& epoch) {
  const auto at = [&] {
    return fmt::format("{}: shard {}, epoch {}", name_, record.shard.value(), record.shard_epoch);
  };
  if (epoch.worker != worker) journal_.violation("one owner", name_, fmt::format("{}: two workers log records", at()));
  if (epoch.handed_off) journal_.violation("one owner", name_, fmt::format("{}: a record after the hand-over", at()));
}

void Chronicle::take(const std::string& worker, const ledger::LogRecord& stored) {
  auto record = codec::decode<shard::Record>(stored.body);
  if (!record) return journal_.violation("I5", name_, "a record of the log does not decode");
  Epoch& epoch = records_[stored.shard.value()][stored.shard_epoch];
  if (epoch.worker.empty()) epoch.worker = worker;
  check_writer(worker, stored, epoch);
  epoch.handed_off = shard::is_hand_over(*record);
  std::visit([&](const auto& what) { take(stored.shard, what); }, *record);
  if (tables_) tables_->take(stored.shard, *record);
  if (!tables_ || !TableOracle::skips(*record)) epoch.records.push_back(std::move(*record));
}

void Chronicle::take(ShardId /*shard*/, const VoteMade& record) {
  const Hash hash = hash_of(rules_.id, record.request);
  const RequestKey key{record.request.account, record.request.sequence_number};
  std::vector<Hash>& votes = votes_[key];
  const auto free = free_.find(key);
  const bool is_first = votes.empty() || (free != free_.end() && free->second == votes.size());
  if (is_first) votes.push_back(hash);
  fast_votes_.try_emplace(hash, fast_votes_.size());
  protocol::Epoch epoch = record.request.epoch;
  if (const auto entered = entered_.find(key.account); entered != entered_.end())
    epoch = std::max(epoch, entered->second.epoch);
  journal_.event("{} logs a vote in epoch {} for number {} of account {}", name_, epoch.value(), key.at.value(),
                 key.account.text());
  if (on_vote_) on_vote_(record.request, epoch);
  if (votes.back() != hash)
    journal_.violation("votes", record.request.account.text(),
                       fmt::format("{} logs votes for two requests of account {} at number {}", name_,
                                   record.request.account.text(), record.request.sequence_number.value()));
}

void Chronicle::take(ShardId shard, const shard::OrderVoted& record) { take(shard, VoteMade{record.request}); }
void Chronicle::take(ShardId shard, const shard::GroupVoted& record) { take(shard, VoteMade{record.request}); }

// C1, counted by itself: every signer once.
bool Chronicle::has_quorum(const Certificate& certificate) const {
  std::set<ValidatorIndex> signers;
  unsigned __int128 weight = 0;
  const Committee& committee = rules_.in(epoch_of(certificate.value)).committee;
  for (const auto& [index, signature] : certificate.votes) {
    const ValidatorInfo* validator = committee.find(index);
    if (validator && signers.insert(index).second) weight += validator->weight;
  }
  return weight >= committee.quorum();
}

void Chronicle::take(ShardId /*shard*/, const Executed& record) {
  if (!has_quorum(record.proof->certificate) || (record.proof->lock && !has_quorum(*record.proof->lock)))
    journal_.violation(
        "C1", record.proof->account.text(),
        fmt::format("{} executes a request of account {} without a quorum", name_, record.proof->account.text()));
  const auto requests = requests_of(rules_, record.proof);
  if (!requests) return journal_.violation("I1", record.proof->account.text(), name_ + " executes what is no proof");
  std::vector<Hash>& chain = executed_[record.proof->account];
  for (const auto& item : *requests) {
    const std::uint64_t at = item.request->sequence_number.value();
    if (at < chain.size()) {
      if (chain[at] != item.hash)
        journal_.violation("I1", record.proof->account.text(),
                           fmt::format("{} executes a second request of account {} at number {}", name_,
                                       record.proof->account.text(), at));
      continue;
    }
    if (at > chain.size())
      return journal_.violation("I1", record.proof->account.text(),
                                fmt::format("{} executes request {} of account {} before {}", name_, at,
                                            record.proof->account.text(), chain.size()));
    chain.push_back(item.hash);
    if (on_executed_) on_executed_(*item.request, item.hash);
  }
  if (on_certified_) on_certified_(record.proof->certificate.value);
}

void Chronicle::advance_watermark(ShardId source, ShardId shard, std::uint64_t first, std::size_t count) {
  std::uint64_t& due = watermark(source, shard);
  if (first != due)
    journal_.violation("I4", name_,
                       fmt::format("{}: shard {} applies effects of shard {} from {} on, {} were due", name_,
                                   shard.value(), source.value(), first, due));
  due = first + count;
}

void Chronicle::take(ShardId shard, const shard::ListingsReceived& record) {
  advance_watermark(record.source, shard, record.first, record.listings.size());
}

void Chronicle::take(ShardId shard, const EffectsReceived& record) {
  advance_watermark(record.source, shard, record.first, record.effects.size());
  for (const Effect& effect : record.effects) {
    const auto* credit = std::get_if<Credit>(&effect);
    if (credit && !executed_at(credit->sender, credit->sequence_number))
      journal_.violation(
          "I5", credit->sender.text(),
          fmt::format("{}: account {} is credited for request {} of account {}, which is not durable", name_,
                      credit->recipient.text(), credit->sequence_number.value(), credit->sender.text()));
    if (!credit) continue;
    std::vector<Uid>& credited = received_[{credit->sender, credit->sequence_number}];
    if (std::ranges::count(credited, credit->recipient) > 0)
      journal_.violation("I4", credit->recipient.text(),
                         fmt::format("{}: account {} is credited twice for request {} of account {}", name_,
                                     credit->recipient.text(), credit->sequence_number.value(), credit->sender.text()));
    credited.push_back(credit->recipient);
  }
}

void Chronicle::take(ShardId shard, const shard::EffectsAcknowledged& record) {
  if (watermark(shard, record.destination) < record.up_to)
    journal_.violation("I4", name_,
                       fmt::format("{}: shard {} forgets effects for shard {} up to {}, which has not got them durably",
                                   name_, shard.value(), record.destination.value(), record.up_to));
}

void Chronicle::take(ShardId /*shard*/, const InstanceChanged& record) {
  if (record.voted) {
    const auto [known, added] = precommits_.try_emplace({record.instance, record.round}, *record.voted);
    if (!added && known->second != *record.voted)
      journal_.violation("votes", record.instance.text(),
                         fmt::format("{} votes for both decisions of instance {} in round {}", name_,
                                     record.instance.text(), record.round.value()));
  }
  InstanceChanged& known = instances_[record.instance];
  const auto round_of = [](const Certificate& lock) { return std::get<PreCommit>(lock.value.kind).proposal.round; };
  if (record.lock && known.lock && round_of(*record.lock) < round_of(*known.lock))
    journal_.violation("L4", record.instance.text(),
                       fmt::format("{} lets a lock of instance {} go for an older one", name_, record.instance.text()));
  const Certificate* lock_now = record.lock ? &*record.lock : known.lock ? &*known.lock : nullptr;
  const bool votes_now = record.voted && (record.round != known.round || known.voted != record.voted);
  if (votes_now && lock_now && std::get<PreCommit>(lock_now->value.kind).proposal.decision != *record.voted)
    journal_.violation(
        "L4", record.instance.text(),
        fmt::format("{} votes in instance {} against what it is locked on", name_, record.instance.text()));
  if (record.decided && on_decided_)
    on_decided_(record.instance, std::get<Commit>(record.decided->value.kind).proposal.decision);
  if (record.round < known.round)
    journal_.violation("votes", record.instance.text(), fmt::format("{}: a round falls", name_));
  std::optional<Certificate> lock = known.lock;
  if (record.lock) lock = *record.lock;
  auto decided = record.decided ? record.decided : known.decided;
  known = record;
  known.lock = std::move(lock);
  known.decided = std::move(decided);
}

void Chronicle::take(ShardId /*shard*/, const shard::Left& record) {
  journal_.event("{} gives no more votes in this epoch for account {}", name_, record.account.text());
  left_.insert(record.account);
}

void Chronicle::take(ShardId shard, const shard::EpochLearned& record) { learned_[shard] = record.epoch; }

void Chronicle::take(ShardId /*shard*/, const shard::AttemptPrepared& record) {
  const RequestKey next{record.account, SequenceNumber(next_of(record.account))};
  journal_.event("{} prepares {:02x}{:02x} in round {}, number {} of account {}", name_,
                 record.attempt.request.bytes[0], record.attempt.request.bytes[1], record.attempt.round.value(),
                 next.at.value(), next.account.text());
  if (record.attempt.round > Round(0)) journal_.count("attempts: prepared after round 0");
  prepared_[next].push_back(record.attempt);
  if (on_prepared_) on_prepared_(next);
}

void Chronicle::take(ShardId /*shard*/, const shard::LockTaken& record) {
  const Release& lock = *record.lock;
  const RequestKey key{lock.request().account, lock.request().sequence_number};
  if (highest_lock(key) >= lock.rank())
    journal_.violation("P2", key.account.text(),
                       fmt::format("{} replaces a lock of account {} with no higher one", name_, key.account.text()));
  prepared_[key].push_back(lock.attempt());
  add_lock(lock);
}

void Chronicle::take(ShardId /*shard*/, const shard::LockInherited& record) {
  const RoundVote& lock = record.lock->certificate.vote;
  journal_.count("attempts: locks inherited");
  add_lock(*record.lock);
  const auto entered = entered_.find(record.entry.account);
  if (entered == entered_.end() || entered->second.epoch < record.entry.epoch) return enter(record.entry, lock);
  entered->second.newest_lock = lock;
  narrow(record.entry.account, record.entry.bound);
}

void Chronicle::add_lock(const Release& lock) {
  const RequestKey key{lock.request().account, lock.request().sequence_number};
  const Hash& request = lock.attempt().request;
  journal_.event("{} locks on {:02x}{:02x} (operation {}) of epoch {}, round {}, number {} of account {}", name_,
                 request.bytes[0], request.bytes[1], lock.request().operation.index(), lock.rank().epoch.value(),
                 lock.rank().round.value(), key.at.value(), key.account.text());
  locks_[key].push_back(lock.certificate.vote);
  if (on_lock_) on_lock_(key, lock.certificate.vote);
}

void Chronicle::take(ShardId /*shard*/, const shard::Entered& record) { enter(record, std::nullopt); }
void Chronicle::take(ShardId /*shard*/, const shard::Narrowed& record) { narrow(record.account, record.bound); }

// Fast votes of earlier epochs no longer bind here, but requests that may have been certified do.
void Chronicle::enter(const shard::Entered& record, const std::optional<RoundVote>& lock) {
  left_.insert(record.account);
  const RequestKey next{record.account, SequenceNumber(next_of(record.account))};
  free_[next] = votes_[next].size();
  journal_.event("{} enters epoch {} at {}, bound to {} requests of account {}", name_, record.epoch.value(),
                 next.at.value(), record.bound.size(), record.account.text());
  check_bound(record.bound, record.epoch);
  const EpochEntry entry{next, record.epoch, record.bound, lock, lock};
  entered_.insert_or_assign(record.account, entry);
  if (on_entry_) on_entry_(entry);
}

void Chronicle::narrow(const Uid& account, const std::vector<RequestOrder>& bound) {
  journal_.event("{} narrows the bound to {} requests of account {}", name_, bound.size(), account.text());
  check_bound(bound, rules_.newest().epoch);
  const auto entered = entered_.find(account);
  if (entered == entered_.end()) return;
  entered->second.bound = bound;
  if (on_entry_) on_entry_(entered->second);
}

// E5: an account that is bound to one request has to be able to finish it, given the funds.
void Chronicle::check_bound(const std::vector<RequestOrder>& bound, protocol::Epoch entered) {
  for (const RequestOrder& order : bound) bound_[order.request.account].insert(hash_of(rules_.id, order.request));
  if (bound.size() != 1) return;
  const Request& request = bound.front().request;
  const AccountFacts rich{bound.front().owner, Balance{1} << 100, request.sequence_number, request.previous};
  if (request.epoch >= entered || !check_operation(rules_, rich, request))
    journal_.violation("E5", request.account.text(),
                       fmt::format("{} binds account {} to a request that no honest validator can have voted for",
                                   name_, request.account.text()));
}

bool Chronicle::is_bound(const Uid& account, const Hash& request) const {
  const auto found = bound_.find(account);
  return found != bound_.end() && found->second.contains(request);
}

bool Chronicle::has_vote(const Uid& account, SequenceNumber at, const Hash& request) const {
  if (const auto locks = locks_.find({account, at}); locks != locks_.end())
    for (const RoundVote& lock : locks->second)
      if (lock.attempt.request == request) return true;
  const auto found = votes_.find({account, at});
  return found != votes_.end() && std::ranges::count(found->second, request) > 0;
}

bool Chronicle::has_prepared(const RequestKey& key, const Attempt& attempt) const {
  const auto found = prepared_.find(key);
  return found != prepared_.end() && std::ranges::count(found->second, attempt) > 0;
}

bool Chronicle::has_round_above(const RequestKey& key, Round round) const {
  const auto found = prepared_.find(key);
  return found != prepared_.end() && std::ranges::max(found->second, {}, &Attempt::round).round > round;
}

std::optional<Rank> Chronicle::highest_lock(const RequestKey& key) const {
  const auto found = locks_.find(key);
  if (found == locks_.end()) return std::nullopt;
  return std::ranges::max(found->second, {}, &RoundVote::rank).rank();
}

const EpochEntry* Chronicle::entry(const RequestKey& key, protocol::Epoch epoch) const {
  const auto found = entered_.find(key.account);
  return found != entered_.end() && found->second.key == key && found->second.epoch == epoch ? &found->second : nullptr;
}

const Hash* Chronicle::executed_at(const Uid& account, SequenceNumber at) const {
  const auto found = executed_.find(account);
  return found == executed_.end() || at.value() >= found->second.size() ? nullptr : &found->second[at.value()];
}

std::uint64_t Chronicle::next_of(const Uid& account) const {
  const auto found = executed_.find(account);
  return found == executed_.end() ? 0 : found->second.size();
}

const InstanceChanged* Chronicle::instance(const Uid& uid) const {
  const auto found = instances_.find(uid);
  return found == instances_.end() ? nullptr : &found->second;
}

Chronicle::Rebuilt Chronicle::rebuild() const {
  Rebuilt rebuilt;
  const auto genesis_accounts = shard::genesis_by_shard(genesis_);
  for (std::uint16_t number = 0; number < shard_count; ++number) {
    const ShardId id(number);
    const auto& records = records_[number];
    if (records.empty() && genesis_accounts[number].empty()) continue;
    shard::Shard shard(id, rules_);
    shard.apply_genesis(genesis_, genesis_accounts[number]);
    for (const auto& [number_of_epoch, epoch] : records)
      for (const shard::Record& record : epoch.records) {
        const auto replayed = shard.replay(record);
        if (!replayed)
          journal_.violation("I5", name_,
                             fmt::format("{}: shard {} does not replay: {}", name_, number, replayed.error().message));
      }
    add_to(rebuilt.totals, shard.totals());
    static_cast<void>(shard.learn(rules_.newest().epoch));  // as its worker would before any vote (H10)
    const std::vector<Uid> behind = shard.unswept(rules_.newest().epoch, std::nullopt, SIZE_MAX);
    rebuilt.behind.insert(rebuilt.behind.end(), behind.begin(), behind.end());
    for (const Uid& uid : shard.accounts()) {
      rebuilt.accounts.emplace(uid, *shard.account_digest(uid));
      rebuilt.states.emplace(uid, *shard.account(uid));
    }
    for (const Uid& uid : shard.instances())
      if (auto state = shard.instance(uid); state && state->decided)
        rebuilt.decisions.emplace(uid, std::move(*state->decided));
  }
  return rebuilt;
}

}  // namespace zef::sim
