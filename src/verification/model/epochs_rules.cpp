#include "model/epochs_rules.h"

#include <utility>

#include "model/named_rules.h"

namespace zef::model::epochs {
namespace {

constexpr std::pair<Rule, std::string_view> names[] = {
    {Rule::as_written, "as_written"},
    {Rule::leaving_binds_not, "leaving_binds_not"},
    {Rule::pending_unsaid, "pending_unsaid"},
    {Rule::bound_unsaid, "bound_unsaid"},
    {Rule::left_unentered, "left_unentered"},
    {Rule::pending_unproven, "pending_unproven"},
    {Rule::two_standings, "two_standings"},
    {Rule::behind, "behind"},
    {Rule::bound_ignored, "bound_ignored"},
    {Rule::first_of_two, "first_of_two"},
    {Rule::missing_ignored, "missing_ignored"},
    {Rule::old_requests_refused, "old_requests_refused"},
    {Rule::old_requests_once, "old_requests_once"},
    {Rule::old_certificates_refused, "old_certificates_refused"},
    {Rule::votes_of_all_epochs, "votes_of_all_epochs"},
    {Rule::child_stays, "child_stays"},
    {Rule::child_newest, "child_newest"},
    {Rule::locked_leaves, "locked_leaves"},
    {Rule::ignore_lock, "ignore_lock"},
    {Rule::lower_lock, "lower_lock"},
    {Rule::old_requests_one_epoch, "old_requests_one_epoch"},
    {Rule::bound_never_narrows, "bound_never_narrows"},
    {Rule::literal_intersection, "literal_intersection"},
    {Rule::narrowing_erases_vote, "narrowing_erases_vote"},
    {Rule::standing_forgotten, "standing_forgotten"},
    {Rule::pair_stored_verbatim, "pair_stored_verbatim"},
    {Rule::pair_of_three_requests, "pair_of_three_requests"},
    {Rule::impossible_requests_bind, "impossible_requests_bind"},
    {Rule::pairs_filtered, "pairs_filtered"},
    {Rule::filtered_by_funds, "filtered_by_funds"},
    {Rule::old_certificate_unfunded, "old_certificate_unfunded"},
    {Rule::late_lock_unfunded, "late_lock_unfunded"},
    {Rule::bound_lock_unfunded, "bound_lock_unfunded"},
    {Rule::children_get_old_prices, "children_get_old_prices"},
    {Rule::no_child_window, "no_child_window"},
    {Rule::window_by_bound_only, "window_by_bound_only"},
    {Rule::window_by_proof_only, "window_by_proof_only"},
    {Rule::window_by_opening_epoch, "window_by_opening_epoch"},
    {Rule::late_votes_need_bound, "late_votes_need_bound"},
    {Rule::epochs_asked_early, "epochs_asked_early"},
    {Rule::old_numbers_unverified, "old_numbers_unverified"},
    {Rule::old_numbers_uncompared, "old_numbers_uncompared"},
    {Rule::unrelied_uncompared, "unrelied_uncompared"},
    {Rule::closed_uncompared, "closed_uncompared"},
    {Rule::old_numbers_refused, "old_numbers_refused"},
    {Rule::believes_retired_keys, "believes_retired_keys"},
    {Rule::bound_trusts_retired_keys, "bound_trusts_retired_keys"},
    {Rule::one_testimony, "one_testimony"},
    {Rule::retired_testimony, "retired_testimony"},
    {Rule::newcomer_trusts_previous, "newcomer_trusts_previous"},
    {Rule::keys_leak_before_sweep, "keys_leak_before_sweep"},
    {Rule::sweep_leaves_bound, "sweep_leaves_bound"},
    {Rule::old_certificate_expires, "old_certificate_expires"},
    {Rule::old_certificate_is_evidence, "old_certificate_is_evidence"},
    {Rule::evidence_old_testimony, "evidence_old_testimony"},
    {Rule::evidence_proofs_only, "evidence_proofs_only"},
    {Rule::evidence_mixed_quorum, "evidence_mixed_quorum"},
};

}  // namespace

bool is_of_evidence(Rule rule) {
  return rule == Rule::old_certificate_is_evidence || rule == Rule::evidence_old_testimony ||
         rule == Rule::evidence_proofs_only || rule == Rule::evidence_mixed_quorum;
}

std::optional<Rule> rule_named(std::string_view name) { return find_rule(names, name); }
std::string_view name_of(Rule rule) { return find_name(names, rule); }
std::vector<Rule> all_rules() { return rules_in(names); }

}  // namespace zef::model::epochs
