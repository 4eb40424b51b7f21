#include "model/epochs_searches.h"

#include <utility>

#include "model/epochs_accounts.h"
#include "model/epochs_bounds.h"
#include "model/epochs_decision.h"
#include "model/epochs_history.h"
#include "model/epochs_lineage.h"
#include "model/named_rules.h"

namespace zef::model::epochs {
namespace {

constexpr std::pair<Subject, std::string_view> subjects[] = {
    {Subject::accounts, "accounts"},
    {Subject::owner, "owner"},
    {Subject::locked, "locked"},
    {Subject::child, "child"},
    {Subject::next_epoch, "next-epoch"},
    {Subject::bounds, "bounds"},
    {Subject::leaked_bounds, "leaked-bounds"},
    {Subject::lineage, "lineage"},
    {Subject::history, "history"},
};

bool is_of_bounds(Subject subject) { return subject == Subject::bounds || subject == Subject::leaked_bounds; }
// Whether the model in epochs_accounts.h searches it.
bool is_of_accounts(Subject subject) {
  return subject == Subject::accounts || subject == Subject::owner || subject == Subject::locked ||
         subject == Subject::child;
}

// A bit for each digit. Empty if one names no validator.
std::optional<unsigned> validators_named(std::string_view digits, const Committees& committees) {
  unsigned validators = 0;
  for (const char digit : digits) {
    if (digit < '0' || digit - '0' >= committees.validators()) return std::nullopt;
    validators |= 1U << (digit - '0');
  }
  return validators;
}

std::optional<SearchResult> run_bounds(const Search& search, const Committees& committees, Rule rule) {
  const auto kinds = bounds::kinds_named(search.signed_kinds);
  const std::optional<unsigned> old_bounds = validators_named(search.old_bounds, committees);
  const std::optional<unsigned> unchanged = validators_named(search.unchanged, committees);
  if (!kinds || !old_bounds || !unchanged) return std::nullopt;
  if ((is_of_evidence(rule) || rule == Rule::old_certificate_expires) && (committees.epochs() != 2 || *old_bounds != 0))
    return std::nullopt;
  return bounds::search({committees, *kinds, *old_bounds, search.subject == Subject::leaked_bounds, *unchanged}, rule,
                        search.steps_max);
}

Search of_bounds(const char* committees, const char* kinds, const char* old_bounds = "") {
  return {.subject = Subject::bounds, .committees = committees, .signed_kinds = kinds, .old_bounds = old_bounds};
}
Search of_history(const char* committees) { return {.subject = Subject::history, .committees = committees}; }

std::optional<SearchResult> run_accounts(const Search& search, const Committees& committees, Rule rule) {
  const bool child = search.subject == Subject::child;
  if (search.numbers > accounts::numbers_max || search.requests > accounts::requests_max) return std::nullopt;
  if (child && (committees.epochs() != 2 || search.numbers != 1)) return std::nullopt;
  const accounts::Scope scope{
      .committees = committees,
      .numbers = search.numbers,
      .requests = search.requests,
      .owner = search.subject == Subject::owner ? accounts::Owner::honest : accounts::Owner::signs_all,
      .locked = search.subject == Subject::locked,
      .narrowing = search.narrowing,
  };
  if (search.committees == "any") return accounts::search_by_induction(scope, rule);
  return child ? accounts::search_with_child(scope, rule, search.steps_max)
               : accounts::search(scope, rule, search.steps_max);
}

}  // namespace

std::optional<Subject> subject_named(std::string_view name) { return find_rule(subjects, name); }
std::string_view name_of(Subject subject) { return find_name(subjects, subject); }
std::vector<Subject> all_subjects() { return rules_in(subjects); }

Search search_of(Subject subject) {
  Search search{.subject = subject};
  if (subject == Subject::child || subject == Subject::locked) search.numbers = 1;
  if (subject == Subject::leaked_bounds) search.signed_kinds = "valid,valid,unfunded";
  if (subject == Subject::bounds || subject == Subject::lineage) search.committees = "012,012";
  if (subject == Subject::history) search.committees = "012,345,678";
  return search;
}

std::string flags_of(const Search& search) {
  std::string text = "--search " + std::string(name_of(search.subject));
  const auto add = [&text](const char* flag, int value) {
    text += " " + std::string(flag) + " " + std::to_string(value);
  };
  if (search.subject == Subject::next_epoch) {
    add("--rounds", search.rounds);
  } else {
    text += " --committees " + search.committees;
    if (is_of_bounds(search.subject))
      text += " --signed " + search.signed_kinds;
    else if (search.subject != Subject::history)
      add("--numbers", search.numbers);
    if (is_of_accounts(search.subject)) add("--requests", search.requests);
  }
  if (search.narrowing) text += " --narrowing on";
  if (!search.old_bounds.empty()) text += " --old-bounds " + search.old_bounds;
  if (!search.unchanged.empty()) text += " --unchanged " + search.unchanged;
  if (search.steps_max != all_steps) add("--steps", search.steps_max);
  return text;
}

std::vector<Search> short_searches() {
  return {
      {.subject = Subject::accounts, .committees = "012,012"},
      {.subject = Subject::accounts, .committees = "012,234", .numbers = 1, .requests = 3},
      {.subject = Subject::accounts, .committees = "012,123", .numbers = 1, .requests = 3},
      {.subject = Subject::accounts, .committees = "012,012,012", .numbers = 1, .steps_max = 14},
      {.subject = Subject::accounts, .committees = "any", .requests = 3},
      {.subject = Subject::locked, .committees = "012,234", .numbers = 1},
      {.subject = Subject::child, .committees = "012,345", .numbers = 1, .steps_max = 15},
      {.subject = Subject::owner, .committees = "012,345"},
      {.subject = Subject::owner, .committees = "012,234"},
      {.subject = Subject::owner, .committees = "012,345,012", .numbers = 1},
      search_of(Subject::next_epoch),
      {.subject = Subject::owner, .committees = "012,012,012", .numbers = 1},
      {.subject = Subject::accounts, .committees = "any", .requests = 3, .narrowing = true},
      {.subject = Subject::locked, .committees = "012,234", .numbers = 1, .narrowing = true},
      search_of(Subject::bounds),
      of_bounds("012,012", "valid,valid,valid"),
      of_bounds("012,012", "valid,unfunded,unfunded"),
      of_bounds("012,012", "valid,invalid,later"),
      of_bounds("012,012", "valid,credited"),
      of_bounds("012,012", "credited,lock"),
      of_bounds("012,012", "valid,valid,invalid", "0"),
      of_bounds("012,234", "valid,unfunded,unfunded,invalid"),
      of_bounds("012,234", "valid,valid,later", "01234"),
      search_of(Subject::leaked_bounds),
      search_of(Subject::lineage),
      {.subject = Subject::lineage, .committees = "012,012", .numbers = 3},
      {.subject = Subject::lineage, .committees = "012,234"},
      search_of(Subject::history),
      of_history("012,234,456"),
      of_bounds("012,012", "approved,approved"),
      of_bounds("012,234", "approved,approved,invented"),
      of_bounds("012,345", "approved,approved"),
      of_bounds("012,012", "valid,valid,invented"),
  };
}

std::vector<Search> searches_of(Rule rule) {
  const Search account{.committees = "012,234", .numbers = 1};
  const Search third_epoch{.committees = "012,345,678", .numbers = 1};
  switch (rule) {
    case Rule::as_written: return short_searches();
    case Rule::leaving_binds_not:
    case Rule::two_standings:
    case Rule::pending_unsaid:
    case Rule::behind:
    case Rule::bound_ignored:
    case Rule::first_of_two:
    case Rule::missing_ignored:
    case Rule::old_certificates_refused:
    case Rule::votes_of_all_epochs: return {account};
    case Rule::bound_unsaid:
    case Rule::left_unentered: return {third_epoch};
    case Rule::pending_unproven:
    case Rule::old_requests_refused:
    case Rule::old_requests_once: return {search_of(Subject::owner)};
    case Rule::locked_leaves: return {search_of(Subject::locked)};
    case Rule::child_stays:
    case Rule::child_newest: return {search_of(Subject::child)};
    case Rule::ignore_lock:
    case Rule::lower_lock: return {search_of(Subject::next_epoch)};
    case Rule::old_requests_one_epoch: return {{.subject = Subject::owner, .committees = "012,012,012", .numbers = 1}};
    case Rule::bound_never_narrows:
    case Rule::narrowing_erases_vote:
    case Rule::standing_forgotten: return {search_of(Subject::bounds)};
    case Rule::literal_intersection:
    case Rule::pair_of_three_requests: return {of_bounds("012,012", "valid,valid,valid")};
    case Rule::pair_stored_verbatim: return {of_bounds("012,012", "valid,unfunded,unfunded")};
    case Rule::impossible_requests_bind: return {of_bounds("012,012", "valid,invalid,later")};
    case Rule::pairs_filtered: return {of_bounds("012,012", "valid,valid,invalid", "0")};
    case Rule::filtered_by_funds: return {of_bounds("012,012", "valid,credited")};
    case Rule::old_certificate_unfunded: return {search_of(Subject::leaked_bounds)};
    case Rule::late_lock_unfunded:
    case Rule::bound_lock_unfunded: return {of_bounds("012,012", "credited,lock")};
    case Rule::children_get_old_prices:
    case Rule::no_child_window:
    case Rule::window_by_bound_only:
    case Rule::window_by_proof_only:
    case Rule::window_by_opening_epoch:
    case Rule::late_votes_need_bound:
    case Rule::epochs_asked_early: return {search_of(Subject::lineage)};
    case Rule::old_numbers_unverified:
    case Rule::old_numbers_uncompared:
    case Rule::unrelied_uncompared:
    case Rule::closed_uncompared:
    case Rule::old_numbers_refused:
    case Rule::believes_retired_keys:
    case Rule::bound_trusts_retired_keys:
    case Rule::one_testimony:
    case Rule::retired_testimony:
    case Rule::newcomer_trusts_previous:
    case Rule::keys_leak_before_sweep:
    case Rule::sweep_leaves_bound: return {of_history("012,234,456")};
    case Rule::old_certificate_expires:
    case Rule::evidence_proofs_only: return {search_of(Subject::bounds)};
    case Rule::old_certificate_is_evidence:
    case Rule::evidence_mixed_quorum: return {{.subject = Subject::bounds, .committees = "012,012", .unchanged = "0"}};
    case Rule::evidence_old_testimony: return {search_of(Subject::leaked_bounds)};
  }
  return {};
}

std::optional<SearchResult> run(const Search& search, Rule rule) {
  if (!search.old_bounds.empty() && !is_of_bounds(search.subject)) return std::nullopt;
  if (!search.unchanged.empty() && !(is_of_bounds(search.subject) && is_of_evidence(rule))) return std::nullopt;
  if (search.subject == Subject::next_epoch)
    return search.rounds > rounds_max ? std::nullopt
                                      : std::optional(decision::search(search.rounds, rule, search.steps_max));
  const bool any = search.committees == "any";
  if (any && (search.subject != Subject::accounts || search.steps_max != all_steps)) return std::nullopt;
  const std::optional<Committees> committees = any ? Committees::one_of_many() : Committees::named(search.committees);
  if (!committees) return std::nullopt;
  if (is_of_accounts(search.subject)) return run_accounts(search, *committees, rule);
  if (search.narrowing) return std::nullopt;
  if (search.subject == Subject::history) return history::search({*committees}, rule, search.steps_max);
  if (search.subject != Subject::bounds && committees->epochs() != 2) return std::nullopt;
  if (is_of_bounds(search.subject)) return run_bounds(search, *committees, rule);
  if (search.numbers > lineage::numbers_max) return std::nullopt;
  return lineage::search({*committees, search.numbers}, rule, search.steps_max);
}

}  // namespace zef::model::epochs
