// A shard's account history that is in no book yet. A worker keeps it in memory until the next checkpoint, which
// therefore need not read the WAL. Proofs are kept encoded, which takes a fraction of the memory.
//
// Records are added before they are durable. Readers pass a record number, below which all records must be durable.
//
// Thread rule: one thread.
#pragma once

#include <unordered_map>

#include "books/account_segment.h"
#include "ledger/objects/ids.h"
#include "shard/shard.h"

namespace zef::books {

class Journal {
 public:
  // After the record was applied to its shard. `executed_from`: of an Executed record, the first request that was new.
  void note(ledger::RecordNumber number, const shard::Record& record, protocol::SequenceNumber executed_from,
            const shard::Shard& shard);

  // Of the records below `end`, ascending by account.
  [[nodiscard]] std::vector<AccountSegment> segments(ledger::RecordNumber end) const;
  // Drops the records below `end`, which are now in a book.
  void forget(ledger::RecordNumber end);

  // An account's history from `from` on, or from the journal's start, in records below `end`. Stops at `limit` entries,
  // or once the requests reach `bytes_max`.
  [[nodiscard]] std::vector<protocol::Proof> executed(const protocol::Uid& account, protocol::SequenceNumber from,
                                                      std::size_t limit, ledger::RecordNumber end,
                                                      std::size_t bytes_max) const;
  struct Received {
    std::uint64_t from = 0;
    std::vector<protocol::ReceivedCredit> credits;
  };
  [[nodiscard]] Received received(const protocol::Uid& account, std::uint64_t from, std::size_t limit,
                                  ledger::RecordNumber end) const;
  [[nodiscard]] bool empty() const { return accounts_.empty(); }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }  // an estimate of its memory

 private:
  struct Execution {
    ledger::RecordNumber number = 0;
    protocol::SequenceNumber from;
    Bytes encoded;
    [[nodiscard]] protocol::Proof proof() const;
  };
  struct Arrival {
    ledger::RecordNumber number = 0;
    protocol::ReceivedCredit credit;
  };
  struct Evidence {
    ledger::RecordNumber number = 0;
    Bytes record;
  };
  struct AccountHistory {
    protocol::SequenceNumber executed_from;  // of the requests here, or of the next one
    std::vector<Execution> executed;
    std::uint64_t received_from = 0;
    std::vector<Arrival> received;
    std::vector<Evidence> evidence;
    [[nodiscard]] bool empty() const { return executed.empty() && received.empty() && evidence.empty(); }
    [[nodiscard]] std::size_t bytes() const;
  };
  // The account's entry, which is added if it is new.
  std::pair<const protocol::Uid, AccountHistory>& entry_of(const protocol::Uid& account, const shard::Shard& shard);

  std::unordered_map<protocol::Uid, AccountHistory> accounts_;
  std::size_t bytes_ = 0;
};

}  // namespace zef::books
