#include "upgrade/conversion.h"

#include "base/mutant.h"
#include "ledger/objects/objects.h"
#include "shard/received.h"
#include "shard/records.h"
#include "upgrade/old_wal.h"

namespace zef::upgrade {
namespace {

using books::AccountSegment;
using protocol::ShardId;
using protocol::Uid;

struct Cursor {
  const HistoryIndex* index;
  std::span<const IndexEntry> entries;  // that remain
  bool of_requests;
  AccountSegment* segment;  // of the next book
};

// Each of these adds an entry's part of a record to the segment. False: the record is not the one that was indexed.
bool add_requests(AccountSegment& segment, const shard::Record& record) {
  const auto* executed = std::get_if<shard::Executed>(&record);
  if (executed == nullptr || executed->proof->account != segment.account) return false;
  const auto numbers = books::numbers_of(*executed->proof);
  const protocol::SequenceNumber next = segment.executed_end();
  if (!numbers || next < numbers->first || next >= numbers->end) return false;
  books::add(segment.executed, books::certified_of(*executed->proof, next));
  return true;
}

bool add_credit(AccountSegment& segment, const shard::Record& record, std::uint32_t effect) {
  const auto* received = std::get_if<shard::EffectsReceived>(&record);
  if (received == nullptr || effect >= received->effects.size()) return false;
  auto entry = shard::received_entry(received->effects[effect]);
  if (!entry || entry->recipient != segment.account) return false;
  segment.received.push_back(std::move(entry->credit));
  return true;
}

// A block's records, each decoded on first use, because many credits share one.
class Block {
 public:
  explicit Block(Records records) : records_(std::move(records)) {}

  // Null if the record is missing or damaged.
  const shard::Record* find(ledger::LogPosition at) {
    if (const auto known = decoded_.find(at); known != decoded_.end()) return &known->second;
    const auto found = records_.find(at);
    if (found == records_.end()) return nullptr;
    auto record = codec::decode<shard::Record>(found->second.body);
    used_bytes_ += found->second.body.size();
    return record ? &decoded_.emplace(at, std::move(*record)).first->second : nullptr;
  }
  [[nodiscard]] std::size_t used_bytes() const { return used_bytes_; }

 private:
  Records records_;
  std::map<ledger::LogPosition, shard::Record> decoded_;
  std::size_t used_bytes_ = 0;
};

class Conversion {
 public:
  explicit Conversion(const OldChains& chains) {
    for (const auto& [shard, chain] : chains) {
      for (const auto& [uid, account] : chain.index.accounts) {
        enqueue({&chain.index, account.executed, true, &segment_of(uid)});
        enqueue({&chain.index, account.received, false, &segment_of(uid)});
      }
    }
  }

  [[nodiscard]] bool done() const { return waiting_.empty(); }

  // Advances the cursors of the oldest awaited block. Returns the bytes of the records that they have used.
  Task<Result<std::size_t>> step(Executor& executor, store::ObjectStore& store) {
    auto oldest = waiting_.extract(waiting_.begin());
    const ledger::WorkerId worker = logs_[oldest.key().first];
    const std::uint64_t number = oldest.key().second;
    ZEF_CO_TRY_ASSIGN(auto& records, co_await read_block(executor, store, worker, number));
    Block block(std::move(records));
    for (Cursor& cursor : oldest.mapped()) {
      for (; !cursor.entries.empty(); cursor.entries = cursor.entries.subspan(1)) {
        const IndexEntry& entry = cursor.entries.front();
        if (entry.slot / block_slots != number || cursor.index->logs[entry.log] != worker) break;
        const shard::Record* record = block.find({entry.slot, entry.record});
        if (record == nullptr)
          co_return ledger::corrupt_object(
              ledger::slot_key(worker, entry.slot),
              fmt::format("damaged or missing, and {} does not hold its history", archive_key(worker, number)));
        if (!(cursor.of_requests ? add_requests(*cursor.segment, *record)
                                 : add_credit(*cursor.segment, *record, entry.effect)))
          co_return ledger::corrupt_object(ledger::slot_key(worker, entry.slot), "does not match the history index");
        changed_.insert(key_of(cursor.segment->account));
      }
      enqueue(cursor);
    }
    co_return block.used_bytes();
  }

  void add_evidence(const Evidence& evidence) {
    segment_of(evidence.account).evidence.push_back(evidence.record);
    changed_.insert(key_of(evidence.account));
  }

  // Returns what was added since the last call.
  [[nodiscard]] std::vector<AccountSegment> take_segments() {
    std::vector<AccountSegment> taken;
    for (const Key& key : std::exchange(changed_, {})) {
      AccountSegment& segment = segments_.at(key);
      AccountSegment next{
          .account = segment.account, .executed_from = segment.executed_end(), .received_from = segment.received_end()};
      taken.push_back(std::exchange(segment, std::move(next)));
    }
    return taken;
  }

 private:
  using Key = std::pair<ShardId, Uid>;  // the order of a book
  static Key key_of(const Uid& account) { return {protocol::shard_of(account), account}; }

  AccountSegment& segment_of(const Uid& account) {
    return segments_.try_emplace(key_of(account), AccountSegment{.account = account}).first->second;
  }

  void enqueue(const Cursor& cursor) {
    if (cursor.entries.empty()) return;
    const IndexEntry& next = cursor.entries.front();
    const auto [log, added] = log_numbers_.emplace(cursor.index->logs[next.log], logs_.size());
    if (added) logs_.push_back(log->first);
    waiting_[{log->second, next.slot / block_slots}].push_back(cursor);
  }

  std::map<Key, AccountSegment> segments_;
  std::set<Key> changed_;
  std::vector<ledger::WorkerId> logs_;  // in order of first use, which is roughly that of time
  std::map<ledger::WorkerId, std::size_t> log_numbers_;
  std::map<std::pair<std::size_t, std::uint64_t>, std::vector<Cursor>> waiting_;  // by log and block
};

// A worker finds later evidence itself, when it replays the WAL.
bool is_covered(const OldChains& chains, const Evidence& evidence) {
  const auto chain = chains.find(protocol::shard_of(evidence.account));
  if (chain == chains.end()) return false;
  const ledger::CheckpointPart& last = chain->second.parts.back();
  return std::pair(evidence.shard_epoch, evidence.at) < std::pair(last.epoch, last.at);
}

}  // namespace

Task<Result<void>> convert_history(Executor& executor, store::ObjectStore& store, const OldChains& chains,
                                   std::span<const Evidence> evidence, std::size_t book_bytes, WriteBook write) {
  Conversion conversion(chains);
  for (const Evidence& one : evidence)
    if (is_covered(chains, one) && !mutant("upgrade_drops_evidence")) conversion.add_evidence(one);
  do {
    for (std::size_t bytes = 0; bytes < book_bytes && !conversion.done();) {
      ZEF_CO_TRY_ASSIGN(const std::size_t used, co_await conversion.step(executor, store));
      bytes += used;
    }
    if (auto segments = conversion.take_segments(); !segments.empty()) ZEF_CO_TRY(co_await write(std::move(segments)));
  } while (!conversion.done());
  co_return Result<void>{};
}

}  // namespace zef::upgrade
