// Where in the logs each account's past stands: executed requests by sequence number, received credits by their order
// of arrival. Only places are kept in memory (24 bytes an entry); what they name is read from the store when somebody
// asks. An account without a past takes no memory. Everything in here is durable already.
//
// Thread rule: one thread.
#pragma once

#include <map>
#include <optional>
#include <unordered_map>
#include <utility>
#include <vector>

#include "ledger/checkpoint.h"
#include "protocol/types.h"
#include "shard/records.h"
#include "worker/legacy/growing_list.h"

namespace zef::worker {

class History {
 public:
  // 2^32 slots of a log, so that a place needs half of a slot's number.
  struct LogRange {
    ledger::WorkerId worker;
    std::uint32_t upper = 0;  // upper half of the numbers of its slots
    friend bool operator==(const LogRange&, const LogRange&) = default;
    static constexpr auto fields = codec::fields<&LogRange::worker, &LogRange::upper>;
  };
  struct Position {
    std::uint32_t log = 0;     // index into logs
    std::uint32_t slot = 0;    // lower half of its number
    std::uint32_t index = 0;   // of the record in its segment
    std::uint32_t effect = 0;  // of the effect in its record; received credits only
    static constexpr auto fields = codec::fields<&Position::log, &Position::slot, &Position::index, &Position::effect>;
  };
  struct Executed {
    protocol::SequenceNumber first;  // of the proof's requests that were executed by this record
    Position place;
    static constexpr auto fields = codec::fields<&Executed::first, &Executed::place>;
  };

  // Takes notes of a durable record at that place: of executions, and of credits received.
  void note(const ledger::ReadPosition& position, const shard::Record& record);

  // Executions from the record that contains `from` on, at most `limit` records. Where nothing contains it, the last
  // one: how far that reaches stands in the record.
  [[nodiscard]] std::vector<Executed> executed(const protocol::Uid& account, protocol::SequenceNumber from,
                                               std::size_t limit) const;
  // Received credits from..from + limit.
  [[nodiscard]] std::vector<Position> received(const protocol::Uid& account, std::uint64_t from,
                                               std::size_t limit) const;
  [[nodiscard]] std::uint64_t received_count(const protocol::Uid& account) const;
  [[nodiscard]] ledger::ReadPosition where(const Position& position) const;
  [[nodiscard]] bool empty() const { return accounts_.empty(); }

  // Whether a record must outlive its slot: it is asked for later, or it is evidence (C5).
  [[nodiscard]] static bool keeps(ByteView body);

  // How many entries of an account's past.
  struct Counts {
    std::size_t executed = 0;
    std::size_t received = 0;
    friend bool operator==(const Counts&, const Counts&) = default;
  };
  // Of all accounts, and single entries of them.
  [[nodiscard]] std::map<protocol::Uid, Counts> counts() const;
  [[nodiscard]] const Executed& executed_entry(const protocol::Uid& account, std::size_t i) const {
    return accounts_.at(account).executed[i];
  }
  [[nodiscard]] const Position& received_entry(const protocol::Uid& account, std::size_t i) const {
    return accounts_.at(account).received[i];
  }

  // What a checkpoint saves of the past of these accounts, as far as it stands before `end` in the log of `self`. It is
  // made in parts, so that none takes long, however much has happened.
  struct Save {
    std::vector<protocol::Uid> accounts;
    bool whole = false;  // all that no piece holds; else what came since it was saved or loaded last
    ledger::WorkerId self;
    ledger::LogPosition end;
    std::size_t part_bytes = 512U << 10;  // takes some milliseconds

    std::size_t next = 0;                                // of the accounts: the next part begins with it
    std::vector<std::pair<protocol::Uid, Counts>> part;  // the newest one ends there
    [[nodiscard]] bool ended() const { return next == accounts.size(); }
  };
  // The next part, of some `part_bytes` but for the last one, which may say nothing. A whole save needs every part but
  // the last to be a piece before it goes on.
  [[nodiscard]] Bytes save_part(Save& save);
  // The newest part of a whole save is in the store, as an object of its own: no later save repeats it.
  void keep_as_piece(const Save& save, const ledger::Section& piece);
  // What no save repeats: a checkpoint names them all, in this order.
  [[nodiscard]] const std::vector<ledger::Section>& pieces() const { return pieces_; }

  // What save_part() has made, in the order in which it was made. Pieces first, each with its name. Fails (corrupt) on
  // anything else, and changes nothing then.
  [[nodiscard]] Result<void> load(ByteView saved, const std::optional<ledger::Section>& piece = std::nullopt);

 private:
  struct AccountHistory {
    GrowingList<Executed> executed;
    GrowingList<Position> received;
    Counts in_pieces;
    Counts saved;  // so many stand in the newest checkpoint
    [[nodiscard]] Counts size() const { return {executed.size(), received.size()}; }
  };
  std::uint32_t log_index(const LogRange& log);
  // So much of it stands before the end of a save; `from` does.
  [[nodiscard]] Counts before_end(const AccountHistory& history, const Counts& from, const Save& save) const;

  std::vector<LogRange> logs_;
  std::unordered_map<protocol::Uid, AccountHistory> accounts_;
  std::vector<ledger::Section> pieces_;
};

}  // namespace zef::worker
