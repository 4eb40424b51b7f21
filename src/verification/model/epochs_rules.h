// The rules of epochs (docs/internals/testing.md#the-model-of-epochs) that their models break on purpose, to see that the search would notice.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

namespace zef::model::epochs {

enum class Rule {
  as_written,
  leaving_binds_not,            // E3: a validator votes after leaving
  pending_unsaid,               // E3: a standing does not tell the request that was voted for
  bound_unsaid,                 // E3: nor the one that the account is bound to
  left_unentered,               // E3: an epoch is left in which the account never stood here
  pending_unproven,             // E4: a request in a standing counts without its owner's signature
  two_standings,                // E4: fewer than a quorum
  behind,                       // E4: a validator enters that has not executed what others have
  bound_ignored,                // E5
  first_of_two,                 // E5: of two requests that may be certified, one is taken
  missing_ignored,              // E5: who was not heard is not counted
  old_requests_refused,         // E6
  old_requests_once,            // E6: at the first number only
  old_certificates_refused,     // E7: also for what the bound allows
  votes_of_all_epochs,          // E7: a vote does not say in which epoch it was given
  child_stays,                  // E8: a child has not left the epoch that its parent has left
  child_newest,                 // E8: a child begins in the newest epoch, wherever its parent stands
  locked_leaves,                // E9: a member leaves that voted for a lock, whatever becomes of the instance
  ignore_lock,                  // L4 (b), for E2
  lower_lock,                   // L4 (a), for E2
  old_requests_one_epoch,       // E6: only requests of the previous epoch get late votes
  bound_never_narrows,          // E12: later standings change nothing
  literal_intersection,         // E12: narrowing treats a pair as its two requests
  narrowing_erases_vote,        // E12: narrowing clears the pending request
  standing_forgotten,           // E3: a member that has entered names its bound, not its old vote
  pair_stored_verbatim,         // E5: a pair is copied from one standing, whatever the others name
  pair_of_three_requests,       // a limit of E5: a pair is expected to list the certified one of any three requests
  impossible_requests_bind,     // E5: invalid requests and those of a later epoch count
  pairs_filtered,               // E5: impossible requests are removed from pairs too
  filtered_by_funds,            // E5: requests that lack funds at this validator do not count
  old_certificate_unfunded,     // E7: an old certificate for a bound request needs no funds
  late_lock_unfunded,           // E6: a late lock needs no funds
  bound_lock_unfunded,          // E6: a late lock needs no funds if the account is bound to it
  children_get_old_prices,      // E8: every child has a window for late requests
  no_child_window,              // E8: no child has one
  window_by_bound_only,         // E8: only a child whose opening was in the parent's bound
  window_by_proof_only,         // E8: only a child whose opening's proof moved the parent
  window_by_opening_epoch,      // E8: every child whose opening request is of the old epoch
  late_votes_need_bound,        // E6: only a bound request gets late votes
  epochs_asked_early,           // E8: a wallet asks for epochs before the opening is certified
  old_numbers_unverified,       // C1: old certificates for forgotten numbers are acknowledged unchecked
  old_numbers_uncompared,       // C1: their signatures are verified, but the history is not read
  unrelied_uncompared,          // C1: it is read only for certificates older than the account's epoch
  closed_uncompared,            // C1: a closed account counts as in the epoch of its closing
  old_numbers_refused,          // C1: true certificates are refused too
  believes_retired_keys,        // E11: no testimony is required
  bound_trusts_retired_keys,    // E11: none is required for a request that the bound lists
  one_testimony,                // E11: testimony of weight f is enough
  retired_testimony,            // E11: testimony of any committee counts
  newcomer_trusts_previous,     // E11: a validator without a seat trusts the previous committee
  keys_leak_before_sweep,       // a limit of E11: keys of the previous committee leak before the sweep ends
  sweep_leaves_bound,           // E11: the sweep ends while accounts are bound
  old_certificate_expires,      // a limit of E7: members are expected to follow one that executes after the sweep
  old_certificate_is_evidence,  // a rejected E7: it only narrows the bound (epochs_bounds.h)
  evidence_old_testimony,       // the same, and the previous committee may testify, as in E11
  evidence_proofs_only,         // the same, with clients that collect no Late votes for a certified request
  evidence_mixed_quorum,        // the same, and a testimony counts as a Late vote
};
// Whether it is old_certificate_is_evidence or one of its variants.
[[nodiscard]] bool is_of_evidence(Rule rule);
[[nodiscard]] std::optional<Rule> rule_named(std::string_view name);
[[nodiscard]] std::string_view name_of(Rule rule);
[[nodiscard]] std::vector<Rule> all_rules();

}  // namespace zef::model::epochs
