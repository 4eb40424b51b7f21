#include "upgrade/history_index.h"

#include <algorithm>

#include "ledger/objects/corrupt.h"

namespace zef::upgrade {
namespace {

// 2^32 slots of a WAL, so that a position stores only the lower half of a slot number.
struct SavedLog {
  ledger::WorkerId worker;
  std::uint32_t upper = 0;
  static constexpr auto fields = codec::fields<&SavedLog::worker, &SavedLog::upper>;
};
struct SavedPosition {
  std::uint32_t log = 0;
  std::uint32_t slot = 0;
  std::uint32_t record = 0;
  std::uint32_t effect = 0;
  static constexpr auto fields =
      codec::fields<&SavedPosition::log, &SavedPosition::slot, &SavedPosition::record, &SavedPosition::effect>;
};
struct SavedAccount {
  protocol::Uid account;
  std::uint64_t executed_before = 0;  // entries in earlier parts
  std::vector<std::pair<protocol::SequenceNumber, SavedPosition>> executed;
  std::uint64_t received_before = 0;
  std::vector<SavedPosition> received;
  static constexpr auto fields =
      codec::fields<&SavedAccount::account, &SavedAccount::executed_before, &SavedAccount::executed,
                    &SavedAccount::received_before, &SavedAccount::received>;
};
template <class Log>
struct SavedPart {
  std::uint16_t version = 0;
  bool unused = false;
  std::vector<Log> logs;
  std::vector<SavedAccount> accounts;
  static constexpr auto fields =
      codec::fields<&SavedPart::version, &SavedPart::unused, &SavedPart::logs, &SavedPart::accounts>;
};

std::unexpected<Error> invalid_index(std::string_view what) {
  return fail(ErrorKind::corrupt, "invalid history index: " + std::string(what));
}

// Version 1 names workers in place of ranges, and so no slot from 2^32 on.
Result<SavedPart<SavedLog>> decode_part(ByteView bytes) {
  const auto version = codec::Reader(bytes).fixed<std::uint16_t>();
  if (version == 2) return ledger::decode_stored<SavedPart<SavedLog>>(bytes);
  if (version != 1) return invalid_index("unsupported version");
  ZEF_TRY_ASSIGN(auto& plain, ledger::decode_stored<SavedPart<ledger::WorkerId>>(bytes));
  SavedPart<SavedLog> part{.logs = {}, .accounts = std::move(plain.accounts)};
  for (const ledger::WorkerId& worker : plain.logs) part.logs.push_back({worker, 0});
  return part;
}

}  // namespace

Result<void> HistoryIndex::load(ByteView part) {
  ZEF_TRY_ASSIGN(const auto& saved, decode_part(part));
  std::vector<std::uint32_t> numbers;  // of the part's logs in `logs`
  for (const SavedLog& log : saved.logs) {
    numbers.push_back(static_cast<std::uint32_t>(std::ranges::find(logs, log.worker) - logs.begin()));
    if (numbers.back() == logs.size()) logs.push_back(log.worker);
  }
  const auto add = [&](std::vector<IndexEntry>& entries, const SavedPosition& at) -> Result<void> {
    if (at.log >= numbers.size()) return invalid_index("an entry refers to an unknown WAL");
    entries.push_back({numbers[at.log], ledger::Slot{saved.logs[at.log].upper} << 32 | at.slot, at.record, at.effect});
    return {};
  };
  for (const SavedAccount& it : saved.accounts) {
    IndexedAccount& account = accounts[it.account];
    if (it.executed_before != account.executed.size() || it.received_before != account.received.size())
      return invalid_index("entries do not follow those already loaded");
    for (const auto& [first, position] : it.executed) ZEF_TRY(add(account.executed, position));
    for (const SavedPosition& position : it.received) ZEF_TRY(add(account.received, position));
  }
  return {};
}

}  // namespace zef::upgrade
