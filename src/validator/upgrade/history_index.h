// The history index of store format 1: the WAL positions of each account's executed requests and received credits.
// Checkpoints hold it in parts, each of which continues those before it. Pure.
#pragma once

#include <map>
#include <vector>

#include "ledger/ownership/takeover.h"

namespace zef::upgrade {

struct IndexEntry {
  std::uint32_t log = 0;  // index into HistoryIndex::logs
  ledger::Slot slot = 0;
  std::uint32_t record = 0;  // within the slot
  std::uint32_t effect = 0;  // within the record; only for credits
};

struct IndexedAccount {
  std::vector<IndexEntry> executed;  // by sequence number; one record may execute several requests
  std::vector<IndexEntry> received;  // in order of arrival
};

struct HistoryIndex {
  std::vector<ledger::WorkerId> logs;  // in order of first use
  std::map<protocol::Uid, IndexedAccount> accounts;

  // Appends the next part. Errors: corrupt, after which the index must be discarded.
  [[nodiscard]] Result<void> load(ByteView part);
};

}  // namespace zef::upgrade
