// One location in an audit: who signs there, what was read, and what that proves. Whatever goes wrong is kept as this
// source's error or fault, and never stops the others. Thread rule: that of the workspace; one call at a time.
#pragma once

#include "audit/claim_rules.h"
#include "audit/location.h"
#include "audit/outside_ledger.h"
#include "audit/replay.h"
#include "audit/request_finder.h"
#include "protocol/epochs.h"

namespace zef::audit {

class Source {
 public:
  Source(Workspace& work, Location location);

  // A pass has these steps. Finds the newest head, its key and the source's epochs:
  Task<> locate();
  // Looks again if another source publishes a later epoch, which may adopt this one's key.
  Task<> locate_with_all_epochs();
  // Reads what is new.
  Task<> read();
  // Reads the heads back to those of other sources with this key.
  Task<> seek_links();
  // Compares the chains of heads that all sources have read.
  Task<> check_links();
  void begin_review();
  // Whether the claim still waits for its answer.
  [[nodiscard]] bool judge(const AccountClaim& claim, Knowledge known);
  void end_review(const WaitingRequests& waiting);
  // A fresh audit without a young proven head starts again at `replay_age_max`.
  Task<> read_further_back();
  [[nodiscard]] bool may_read_further_back() const { return is_readable() && state_->fresh; }
  // Whether any head was read since the last call, so that a review is due.
  [[nodiscard]] bool take_news() { return std::exchange(has_news_, is_replaying_); }
  [[nodiscard]] SourceReport report() const;

  // A certified request in the newest head.
  struct Sighting {
    Fact fact;  // only its operation, epoch and hash are set
    Signers signers;
  };
  Task<std::optional<Sighting>> find_request(RequestFinder& finder, protocol::Uid account, std::uint64_t number);

  [[nodiscard]] const std::string& url() const { return location_.url; }
  [[nodiscard]] SourceState* state() const { return state_; }  // nullptr: no known key has signed here
  // Those that this source publishes.
  [[nodiscard]] const std::vector<protocol::Adoption>& epochs() const { return own_network_.epochs->decisions(); }
  [[nodiscard]] bool has_signed_faults() const { return state_ != nullptr && state_->faults.count > 0; }
  // Whether no epoch that another source may yet publish can explain them.
  [[nodiscard]] bool has_lasting_fault() const;
  [[nodiscard]] bool has_shared_epochs() const { return has_shared_epochs_; }
  // Apart from stray objects, which do not stop the reading of valid heads.
  [[nodiscard]] bool has_faults() const { return damage_.count > 0 || has_signed_faults(); }
  // Whether so many claims wait in this review that looking for this one's answer cannot prove another head.
  [[nodiscard]] bool is_futile(const AccountClaim& claim) const {
    return waiting_.open >= 100 && claim.since >= unproven_;
  }

 private:
  void clear_caches();
  [[nodiscard]] bool is_readable() const { return newest_.key && !error_ && !has_faults() && !work_.epochs_conflict; }
  [[nodiscard]] bool has_unknown_key() const { return newest_.head && !newest_.key; }
  [[nodiscard]] bool is_proven(const AuditFault& fault) const;
  [[nodiscard]] Faults key_faults() const;
  [[nodiscard]] bool may_link_with(const SourceState& other) const;
  [[nodiscard]] bool is_retired() const {
    return state_->chain.key && !work_.network.newest().committee.is_member(*state_->chain.key);
  }
  [[nodiscard]] bool has_ended(const Statistics& newest) const;
  [[nodiscard]] bool is_stalled(const Statistics& newest) const;
  [[nodiscard]] HeadChain chain() { return {work_.head_hashes, state_->chain, work_.network, &*certified_}; }
  void note(const Result<void>& outcome);
  [[nodiscard]] AuditFault head_fault(std::string rule, std::string what, bool is_signed) const;
  void blame_fork(const HeadId& other);
  Task<Result<NewestHead>> find_newest(const protocol::Network& network);
  void accept(Result<NewestHead> found);
  // Returns the error of a file that contradicts a confirmed epoch.
  [[nodiscard]] std::optional<Error> share_epochs();
  [[nodiscard]] SourceState* find_moved_state() const;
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
  protocol::Network own_network_ = without_epochs(work_.network);  // learns only this source's epochs
  SourceState* state_ = nullptr;
  bool has_shared_epochs_ = false;  // in this run, or before the fault that has ended its reading
  bool has_news_ = false;
  bool is_replaying_ = false;
  std::optional<protocol::VerifiedProof> found_;  // by find_request(), last

  // Of this pass:
  NewestHead newest_;
  std::optional<Error> error_;
  Faults damage_;  // of the copy at this URL
  bool exceeds_share_ = false;
  // A head of this key that missing heads separate from the newest: at this URL, and at another.
  std::optional<std::string> missing_link_;
  std::optional<std::string> unlinked_;

  // Of the last review:
  Statistics waiting_;        // the counts of claims and accounts
  bool corroborated_ = true;  // every waiting claim
  std::uint64_t withdrawn_ = 0;
  std::uint64_t unproven_ = 0;  // the first head with any of those
  std::optional<ProvenHead> proven_;
};

// The last epoch in which the key held the seat.
[[nodiscard]] const protocol::Network& last_epoch_of(const protocol::Network& network, protocol::ValidatorIndex seat,
                                                     const protocol::PublicKey& key);

}  // namespace zef::audit
