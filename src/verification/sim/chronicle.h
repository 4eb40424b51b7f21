// One validator's durable state, read from WAL segments as they appear in its bucket. It indexes votes and executed
// requests, against which the witness checks responses, and keeps all records to rebuild every shard at the end.
// Reading the WAL keeps the checkers independent of the workers.
//
// A segment counts when all segments before it are there: that is what "confirmed" means (ledger/wal/wal.h).
// Thread rule: the simulation's thread.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <unordered_map>

#include "ledger/wal/segment.h"
#include "shard/shard.h"
#include "sim/epoch_entry.h"
#include "sim/journal.h"
#include "sim/request_key.h"
#include "sim/table_oracle.h"

namespace zef::sim {

class Chronicle {
 public:
  Chronicle(std::size_t validator, const protocol::Genesis& genesis, const protocol::Network& rules, Journal& journal)
      : name_(fmt::format("validator {}", validator)), genesis_(genesis), rules_(rules), journal_(journal) {}

  // Reports a new object in the bucket.
  void created(const std::string& key, ByteView bytes);
  // Called for every certified request that was executed, once it is durable.
  void on_executed(std::function<void(const protocol::Request&, const protocol::Hash&)> callback) {
    on_executed_ = std::move(callback);
  }

  // Called after that, with the value of the certificate.
  void on_certified(std::function<void(const protocol::Value&)> callback) { on_certified_ = std::move(callback); }
  // Its key also signs outside of its workers, so they may rightly stop voting.
  void set_byzantine() { byzantine_ = true; }

  // Before the first object of a validator whose accounts cool.
  void watch_tables() { tables_.emplace(name_, genesis_, rules_, journal_); }
  // Whether such a validator must know the account, however stale the worker that is asked.
  [[nodiscard]] bool always_knows(const protocol::Uid& uid) const {
    return tables_ && uid.depth() == 1 && uid.parts()[0] < genesis_.accounts.size();
  }

  // Called for every decision of an instance that a validator adopts.
  void on_decided(std::function<void(const protocol::Uid&, const protocol::Decision&)> callback) {
    on_decided_ = std::move(callback);
  }

  // Called when an account enters an epoch, and when its bound there is narrowed.
  void on_entry(std::function<void(const EpochEntry&)> callback) { on_entry_ = std::move(callback); }
  // Called for each durable Prepare vote.
  void on_prepared(std::function<void(const RequestKey&)> callback) { on_prepared_ = std::move(callback); }
  // Called for each durable lock, inherited ones included.
  using OnLock = std::function<void(const RequestKey&, const protocol::RoundVote&)>;
  void on_lock(OnLock callback) { on_lock_ = std::move(callback); }
  // Called for each durable fast vote, also if a crash keeps it from being sent.
  using OnVote = std::function<void(const protocol::Request&, protocol::Epoch)>;
  void on_vote(OnVote callback) { on_vote_ = std::move(callback); }

  // Whether that request has a fast vote or a lock in any epoch.
  [[nodiscard]] bool has_vote(const protocol::Uid& account, protocol::SequenceNumber at,
                              const protocol::Hash& request) const;
  // The number of requests with a fast vote, and whether this request got its first one after `count` others.
  [[nodiscard]] std::size_t fast_votes() const { return fast_votes_.size(); }
  [[nodiscard]] bool has_fast_vote_since(const protocol::Hash& request, std::size_t count) const {
    const auto found = fast_votes_.find(request);
    return found != fast_votes_.end() && found->second >= count;
  }
  [[nodiscard]] bool has_prepared(const RequestKey& key, const protocol::Attempt& attempt) const;
  // Whether it has entered a round above this one, in any epoch.
  [[nodiscard]] bool has_round_above(const RequestKey& key, protocol::Round round) const;
  [[nodiscard]] std::optional<protocol::Rank> highest_lock(const RequestKey& key) const;
  // Null unless that was the account's last entry.
  [[nodiscard]] const EpochEntry* entry(const RequestKey& key, protocol::Epoch epoch) const;
  // The executed request there.
  [[nodiscard]] const protocol::Hash* executed_at(const protocol::Uid& account, protocol::SequenceNumber at) const;
  [[nodiscard]] std::uint64_t next_of(const protocol::Uid& account) const;
  // The account has left an epoch, or come into another one.
  [[nodiscard]] bool has_left(const protocol::Uid& account) const { return left_.contains(account); }
  // H10: the newest epoch that the account's shard has logged.
  [[nodiscard]] protocol::Epoch learned_by(const protocol::Uid& account) const {
    const auto found = learned_.find(protocol::shard_of(account));
    return found != learned_.end() ? found->second : protocol::first_epoch;
  }
  // The committee of an earlier epoch may have certified that request, so it was taken over.
  [[nodiscard]] bool is_bound(const protocol::Uid& account, const protocol::Hash& request) const;
  [[nodiscard]] const shard::InstanceChanged* instance(const protocol::Uid& uid) const;
  [[nodiscard]] std::uint64_t conflicts() const { return conflicts_; }

  // Every shard, rebuilt from the records.
  struct Rebuilt {
    protocol::Totals totals;
    std::map<protocol::Uid, protocol::Hash> accounts;  // digests of what I3 compares
    std::map<protocol::Uid, protocol::AccountState> states;
    std::map<protocol::Uid, protocol::Certificate> decisions;
    std::vector<protocol::Uid> behind;  // accounts that are not in the newest epoch
  };
  [[nodiscard]] Rebuilt rebuild() const;

 private:
  struct Log {
    std::uint64_t next_slot = 0;
    bool sealed = false;
    std::map<std::uint64_t, std::variant<ledger::Segment, ledger::Seal>> early;  // an earlier slot is missing
  };
  // What the second shard has received from the first, durably.
  [[nodiscard]] std::uint64_t& watermark(protocol::ShardId source, protocol::ShardId destination) {
    return watermarks_[std::uint32_t{source.value()} << 16 | destination.value()];
  }
  [[nodiscard]] bool has_quorum(const protocol::Certificate& certificate) const;
  // A shard's records in one epoch, logged by its only owner.
  struct Epoch {
    std::string worker;
    bool handed_off = false;
    std::vector<shard::Record> records;
  };
  void take(const std::string& worker, const ledger::LogRecord& record);
  void check_writer(const std::string& worker, const ledger::LogRecord& record, const Epoch& epoch);
  void take(protocol::ShardId shard, const shard::VoteMade& record);
  void take(protocol::ShardId shard, const shard::OrderVoted& record);
  void take(protocol::ShardId shard, const shard::GroupVoted& record);
  void take(protocol::ShardId shard, const shard::Executed& record);
  void take(protocol::ShardId shard, const shard::EffectsReceived& record);
  void take(protocol::ShardId shard, const shard::ListingsReceived& record);
  void advance_watermark(protocol::ShardId source, protocol::ShardId shard, std::uint64_t first, std::size_t count);
  void take(protocol::ShardId shard, const shard::EffectsAcknowledged& record);
  void take(protocol::ShardId shard, const shard::InstanceChanged& record);
  void take(protocol::ShardId shard, const shard::Left& record);
  void take(protocol::ShardId shard, const shard::EpochLearned& record);
  void take(protocol::ShardId shard, const shard::Entered& record);
  void take(protocol::ShardId shard, const shard::Narrowed& record);
  void take(protocol::ShardId shard, const shard::AttemptPrepared& record);
  void take(protocol::ShardId shard, const shard::LockTaken& record);
  void take(protocol::ShardId shard, const shard::LockInherited& record);
  void add_lock(const protocol::Release& lock);
  void enter(const shard::Entered& record, const std::optional<protocol::RoundVote>& lock);
  void narrow(const protocol::Uid& account, const std::vector<protocol::RequestOrder>& bound);
  void check_bound(const std::vector<protocol::RequestOrder>& bound, protocol::Epoch entered);
  template <class Other>
  void take(protocol::ShardId, const Other&) {}

  std::string name_;
  const protocol::Genesis& genesis_;
  const protocol::Network& rules_;
  Journal& journal_;
  std::function<void(const protocol::Request&, const protocol::Hash&)> on_executed_;
  std::function<void(const protocol::Uid&, const protocol::Decision&)> on_decided_;
  std::function<void(const protocol::Value&)> on_certified_;
  std::function<void(const EpochEntry&)> on_entry_;
  std::function<void(const RequestKey&)> on_prepared_;
  OnLock on_lock_;
  OnVote on_vote_;
  bool byzantine_ = false;
  std::optional<TableOracle> tables_;
  std::map<std::string, Log> logs_;  // by worker id, hexadecimal
  std::unordered_map<RequestKey, std::vector<protocol::Hash>, RequestKeyHash>
      votes_;                                         // the last one binds, unless it has entered
  std::map<protocol::Hash, std::size_t> fast_votes_;  // how many preceded each
  std::unordered_map<protocol::Uid, std::vector<protocol::Hash>> executed_;
  std::unordered_map<std::uint32_t, std::uint64_t> watermarks_;
  std::unordered_map<RequestKey, std::vector<protocol::Uid>, RequestKeyHash>
      received_;  // by the request: who was credited
  std::set<protocol::Uid> left_;
  std::map<protocol::ShardId, protocol::Epoch> learned_;  // H10
  std::map<protocol::Uid, EpochEntry> entered_;           // the last entry of each account
  std::unordered_map<RequestKey, std::vector<protocol::Attempt>, RequestKeyHash> prepared_;
  std::unordered_map<RequestKey, std::vector<protocol::RoundVote>, RequestKeyHash> locks_;
  std::unordered_map<RequestKey, std::size_t, RequestKeyHash>
      free_;  // how many of the votes there are of earlier epochs
  std::map<protocol::Uid, std::set<protocol::Hash>> bound_;
  std::map<protocol::Uid, shard::InstanceChanged> instances_;
  std::map<std::tuple<protocol::Uid, protocol::Round>, protocol::Decision> precommits_;
  std::vector<std::map<std::uint64_t, Epoch>> records_{protocol::shard_count};  // by shard and epoch
  std::uint64_t conflicts_ = 0;
};

}  // namespace zef::sim
