// One location in an audit: who signs there, what was read, and what that proves. Whatever goes wrong is kept as this
// source's error or fault, and never stops the others. Thread rule: that of the workspace; one call at a time.
#pragma once

#include "audit/claim_rules.h"
#include "audit/location.h"
#include "audit/replay.h"
#include "audit/request_finder.h"

namespace zef::audit {

class Source {
 public:
  Source(Workspace& work, Location location);

  // A pass has these steps. Finds the newest head and its key:
  Task<> locate();
  // Reads what is new; false: nothing was.
  Task<bool> read();
  // `reader`: of the other source, if this run can read it.
  Task<> link_with(SourceState& other, PublicReader* reader);
  void begin_review();
  // Whether the claim still waits for its answer.
  [[nodiscard]] bool judge(const Claim& claim, Knowledge known);
  void end_review(const Ledger::Waiting& waiting);
  // A fresh audit without a young proven head starts again at `overdue_age`. True: it has, so review again.
  Task<bool> read_further_back();
  [[nodiscard]] SourceReport report() const;

  // A certified request in the newest head; only its operation, epoch and hash are set.
  Task<std::optional<Fact>> find_request(RequestFinder& finder, protocol::Uid account, std::uint64_t number);

  [[nodiscard]] const std::string& url() const { return location_.url; }
  [[nodiscard]] SourceState* state() const { return state_; }  // nullptr: no known key has signed here
  [[nodiscard]] PublicReader* reader() { return is_readable() ? &*certified_ : nullptr; }
  [[nodiscard]] bool has_unknown_key() const { return newest_.head && !newest_.key; }
  // Apart from stray objects, which no signature covers and which may go away.
  [[nodiscard]] bool has_faults() const {
    return damage_.count + overdue_claims_.count > 0 || (state_ != nullptr && state_->faults.count > 0);
  }
  // Whether so many claims wait in this review that looking for this one's answer cannot prove another head.
  [[nodiscard]] bool is_futile(const Claim& claim) const { return waiting_.open >= 100 && claim.since >= unproven_; }
  void clear_caches();

 private:
  [[nodiscard]] bool is_readable() const { return newest_.key && !error_ && !has_faults(); }
  [[nodiscard]] bool is_retired() const {
    return state_->chain.key && !work_.network.newest().committee.is_member(*state_->chain.key);
  }
  [[nodiscard]] bool is_stalled(const Statistics& newest) const;
  [[nodiscard]] HeadChain chain() { return {work_.head_hashes, state_->chain, work_.network, &*certified_}; }
  void note(const Result<void>& outcome);
  [[nodiscard]] Fault head_fault(std::string rule, std::string what) const;
  void blame_fork(const HeadId& other);
  Task<Result<void>> find_newest();
  Result<void> identify();
  Task<Result<void>> follow_chain();
  Task<Result<std::uint64_t>> start_within(std::uint64_t rounds);
  Task<Result<void>> replay_from(std::uint64_t head);
  Task<Result<void>> replay_new();
  [[nodiscard]] std::vector<std::string> gaps(const Statistics& newest) const;

  Workspace& work_;
  Location location_;
  std::array<std::shared_ptr<store::ObjectStore>, 2> stores_;
  std::optional<PublicReader> certified_;
  std::optional<PublicReader> states_;
  SourceState* state_ = nullptr;
  Faults damage_;                                 // of the copy at this URL; the next run looks again
  std::optional<protocol::VerifiedProof> found_;  // by find_request(), last

  // Of this pass:
  NewestHead newest_;
  std::optional<Error> error_;
  std::optional<std::string> unlinked_;  // a head of this key that missing heads separate from the newest

  // Of the last review:
  Statistics waiting_;        // the counts of claims and accounts
  Faults overdue_claims_;     // a later run may find their answers
  bool corroborated_ = true;  // every waiting claim
  std::uint64_t withdrawn_ = 0;
  std::uint64_t unproven_ = 0;  // the first head with any of those
  std::uint64_t overdue_ = 0;   // the last head whose claims are
  std::optional<ProvenHead> proven_;
};

// The last epoch in which the key held the seat.
[[nodiscard]] const protocol::Network& last_epoch_of(const protocol::Network& network, protocol::ValidatorIndex seat,
                                                     const protocol::PublicKey& key);

}  // namespace zef::audit
