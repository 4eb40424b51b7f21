// Checks the entries of one book against what the audit knows. A new certified request becomes a fact, and a new credit a
// published claim; whatever is repeated must be identical.
//
// Thread rule: that of the workspace.
#pragma once

#include "audit/workspace.h"

namespace zef::audit {

// One source while one of its heads is read.
struct Reading {
  Workspace& work;
  SourceState& source;
  Faults& damage;  // missing and damaged files, which can be repaired
  PublicReader& certified;
  PublicReader& states;
  std::optional<Error> unreadable_epoch;  // NewestHead::unreadable_epoch
  // For progress reports:
  std::uint64_t bytes_before = 0;
  std::uint64_t bytes_expected = 0;
  mutable std::uint64_t bytes_rewarded = 0;
  bool exceeds_share = false;  // in the last head, so credits or rows were left unread

  [[nodiscard]] std::uint64_t head() const { return source.replay.last.number; }
  [[nodiscard]] bool has_faults() const { return source.faults.count + damage.count > 0; }
  [[nodiscard]] std::uint64_t bytes_fetched() const { return certified.bytes() + states.bytes() - bytes_before; }
  // For a file that was read to its end. Reading it again from the cache earns nothing.
  void earn_share(std::uint64_t bytes) const {
    bytes = std::min(bytes, bytes_fetched() - bytes_rewarded);
    bytes_rewarded += bytes;
    source.replay.share.earned += bytes / Share::bytes_per_entry;
  }
  void blame(AuditFault fault) const { (fault.is_signed ? source.faults : damage).add(std::move(fault)); }
  // Adds the view if the source has none.
  [[nodiscard]] View& view_in(AuditedAccount& record) const;
};

// One pass over some books of a book set. Within it, each entry counts in the digest of at most one book.
struct BookScan {
  std::uint64_t id = 0;
  ShardMask restated = 0;     // in these shards, entries that were known before count too
  bool from_start = false;    // the books must hold each history from its beginning
  bool last_attempt = false;  // a gap is a fault, as no other book can fill it
};

class BookChecker {
 public:
  struct Outcome {
    // By shard: the digest of the entries that count for this book, and the number of its evidence records.
    std::array<std::uint64_t, books::group_shards> counted{};
    std::array<std::uint64_t, books::group_shards> evidence{};
    std::uint64_t bytes = 0;     // that were read
    bool has_gap = false;        // some entries were left out, as earlier ones are unknown
    bool needs_epoch = false;    // the same, as their epoch is unknown
    bool exceeds_share = false;  // some credits were left out (Share)
  };
  // The reading and the shards must outlive this. New entries are added to the shards' digests.
  BookChecker(const Reading& reading, std::string file, std::span<Inventory::Shard> shards, BookScan scan)
      : reading_(reading), file_(std::move(file)), shards_(shards), scan_(scan) {}

  // Leaves no account in memory, so other sources may be read between two calls.
  void check(const VerifiedEntries& verified);
  [[nodiscard]] const Outcome& outcome() const { return outcome_; }

 private:
  using Item = protocol::VerifiedProof::Item;

  void begin_account(const VerifiedEntries::NextAccount& next);
  void end_account();
  void check_proof(const VerifiedEntries::Requests& requests);
  void check_request(const Item& item, const Consequences& consequences, const protocol::Certificate& certificate);
  void add_request(const Item& item, const Consequences& consequences);
  void check_credit(const books::NumberedCredit& entry);
  [[nodiscard]] bool follows(std::uint64_t Counters::* kind, std::uint64_t number);
  void count(std::uint64_t Counters::* kind, std::uint64_t number);
  void count_votes(const protocol::Certificate& certificate);
  void blame(Inconsistency problem);

  const Reading& reading_;
  Workspace& work_ = reading_.work;
  ReplayState& replay_ = reading_.source.replay;
  std::string file_;
  std::span<Inventory::Shard> shards_;
  BookScan scan_;
  Outcome outcome_;

  AuditedAccount record_;
  View* view_ = nullptr;  // in record_
  bool is_new_view_ = false;
  std::uint64_t requests_before_ = 0;  // of the view, when it was loaded
  std::optional<protocol::ReceivedCredit> last_credit_;
  bool broken_ = false;  // the rest of this account is skipped
};

}  // namespace zef::audit
