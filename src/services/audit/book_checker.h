// Checks the entries of one book against what the audit knows. A new certified request becomes a fact, and a new credit a
// claim; whatever is repeated must be identical. Signatures are verified in batches, so entries wait in a bounded queue.
//
// Thread rule: that of the workspace.
#pragma once

#include "audit/workspace.h"
#include "books/block_parser.h"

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

  [[nodiscard]] std::uint64_t head() const { return source.replay.last.number; }
  [[nodiscard]] bool has_faults() const { return source.faults.count + damage.count > 0; }
  // Adds the view if the source has none.
  [[nodiscard]] View& view_in(AccountRecord& record) const;
};

// One pass over some books of a book set. Within it, each entry counts in the digest of at most one book.
struct Scan {
  std::uint64_t id = 0;
  ShardMask restated = 0;     // in these shards, entries that were known before count too
  bool from_start = false;    // the books must hold each history from its beginning
  bool last_attempt = false;  // a gap is a fault, as no other book can fill it
};

// The one place where a certificate from a book becomes trusted. After batch.run().
[[nodiscard]] protocol::RuleResult<protocol::VerifiedProof> take_proof_of(const protocol::Uid& account,
                                                                          protocol::VerificationBatch& batch,
                                                                          std::size_t index);

[[nodiscard]] std::string why_invalid(const protocol::Refusal& refusal);  // without advice for wallets

class BookChecker {
 public:
  struct Outcome {
    // By shard: the digests of the entries that count for this book, and of those that are new.
    std::array<std::uint64_t, books::group_shards> counted{};
    std::array<std::uint64_t, books::group_shards> added{};
    std::array<std::uint64_t, books::group_shards> evidence{};
    bool has_gap = false;      // some entries were left out, as earlier ones are unknown
    bool needs_epoch = false;  // the same, as their epoch is unreadable
  };
  // The reading and the index must outlive this.
  BookChecker(const Reading& reading, const books::Index& index, Scan scan);

  void add(books::BlockParser& parser);  // its current entry
  [[nodiscard]] Outcome finish();

 private:
  using Item = protocol::VerifiedProof::Item;
  using Step = std::variant<AccountKey, std::size_t, books::NumberedCredit>;  // size_t: a proof in the batch

  void flush();
  void begin_account(const AccountKey& key);
  void check_proof(std::size_t index);
  void check_request(const Item& item);
  void report_equivocation(const Item& item, const Fact& known);
  void check_credit(const books::NumberedCredit& entry);
  [[nodiscard]] bool follows(std::uint64_t Counters::* kind, std::uint64_t number);
  void count(std::uint64_t Counters::* kind, std::uint64_t number);
  void count_votes(const protocol::Certificate& certificate);
  void blame(std::string_view rule, std::string what);

  const Reading& reading_;
  Workspace& work_ = reading_.work;
  ReplayState& replay_ = reading_.source.replay;
  const books::Index& index_;
  Scan scan_;
  Outcome outcome_;

  protocol::VerificationBatch batch_{work_.network, work_.caches};
  std::vector<Step> steps_;
  std::optional<protocol::Uid> queued_account_;
  std::size_t queued_requests_ = 0;
  std::size_t queued_bytes_ = 0;

  AccountRecord record_;
  View* view_ = nullptr;  // in record_
  std::optional<protocol::ReceivedCredit> last_credit_;
  bool broken_ = false;  // the rest of this account is skipped
};

}  // namespace zef::audit
