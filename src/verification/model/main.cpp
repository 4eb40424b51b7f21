// zef_model: searches all states of the instance protocol (docs/internals/testing.md#the-model-of-instances), of the fencing of a worker's log
// (docs/internals/testing.md#the-fencing-model), of accounts whose committee changes (docs/internals/testing.md#the-model-of-epochs), of the
// anchor (docs/internals/testing.md#the-anchor-model), and of an account's rounds (docs/internals/testing.md#the-model-of-attempts).
//
//   zef_model [--model instances|fencing|epochs|anchor|attempts|skipping] [--rule NAME] [--rounds 3] [--slots 3] [--in-flight 3] [--json]
//   zef_model --search NAME [bounds of this search of epochs] [--rule NAME] [--json]
//   zef_model --anchor BOUNDS [--rule NAME] [--json]
//   zef_model --attempts NAME [--json]
//   zef_model --skipping NAME [--json]
//
// Tells what it finds, and as its last line one JSON object (with --json nothing else). Exit: 0 if the properties hold,
// 1 if one fails, 2 for wrong flags. With a rule other than as_written only the models that know it are searched; --broken
// is another word for --rule.
#include <cstdio>
#include <cstdlib>
#include <string>

#include "model/anchor/searches.h"
#include "model/attempts/searches.h"
#include "model/epochs_searches.h"
#include "model/fencing_model.h"
#include "model/instance_model.h"
#include "model/skipping/searches.h"

namespace {

using namespace zef::model;

struct Flags {
  bool instances = true;
  bool fencing = true;
  bool epochs = true;
  bool anchor = true;
  bool attempts = true;
  std::span<const attempts::Search> attempts_searches = attempts::passing_searches();
  bool skipping = true;
  std::span<const skipping::Search> skipping_searches = skipping::passing_searches();
  Rule rule = Rule::as_written;
  int rounds = 3;
  fencing::Rule fencing_rule = fencing::Rule::as_written;
  fencing::Bounds bounds;
  epochs::Rule epochs_rule = epochs::Rule::as_written;
  std::optional<epochs::Search> search;  // of epochs, and nothing else
  anchor::Rule anchor_rule = anchor::Rule::as_written;
  std::optional<std::string_view> anchor_bounds;
  bool json_only = false;
};

template <class Names>
std::string listed(const Names& names) {
  std::string text;
  for (const auto one : names) text += " " + std::string(name_of(one));
  return text;
}

int usage() {
  std::fprintf(
      stderr,
      "usage: zef_model [--model instances|fencing|epochs|anchor|attempts|skipping] [--rule NAME] [--rounds 1..%d] "
      "[--slots 1..%d] "
      "[--in-flight 1..%d] [--json]\n"
      "       zef_model --search NAME [--committees 012,234|any] [--numbers 1..3] [--requests 1..3] "
      "[--narrowing on|off] [--signed valid,credited,later,invalid,unfunded,lock,approved,invented (up to 4)] "
      "[--old-bounds 01] [--unchanged 01] [--rounds N] [--steps N] [--rule NAME] [--json]\n"
      "       zef_model --anchor BOUNDS (such as rollback,slots=2,moves) [--rule NAME] [--json]\n"
      "       zef_model --attempts NAME (of a search in model/attempts/searches.cpp) [--json]\n"
      "       zef_model --skipping NAME (of a search in model/skipping/searches.cpp) [--json]\n"
      "rules of instances:%s\nrules of fencing:%s\nrules of epochs:%s\nsearches of epochs:%s\n"
      "rules of anchor:%s\n",
      rounds_max, fencing::slots_max, fencing::slots_max, listed(all_rules()).c_str(),
      listed(fencing::all_rules()).c_str(), listed(epochs::all_rules()).c_str(), listed(epochs::all_subjects()).c_str(),
      listed(anchor::all_rules()).c_str());
  return 2;
}

bool set_rule(Flags& flags, const std::string& name) {
  const auto rule = rule_named(name);
  const auto fencing_rule = fencing::rule_named(name);
  const auto epochs_rule = epochs::rule_named(name);
  const auto anchor_rule = anchor::rule_named(name);
  flags.instances = flags.instances && rule;
  flags.fencing = flags.fencing && fencing_rule;
  flags.epochs = flags.epochs && epochs_rule;
  flags.anchor = flags.anchor && anchor_rule;
  flags.attempts = flags.attempts && name == "as_written";
  flags.skipping = flags.skipping && name == "as_written";
  flags.rule = rule.value_or(Rule::as_written);
  flags.fencing_rule = fencing_rule.value_or(fencing::Rule::as_written);
  flags.epochs_rule = epochs_rule.value_or(epochs::Rule::as_written);
  flags.anchor_rule = anchor_rule.value_or(anchor::Rule::as_written);
  return flags.instances || flags.fencing || flags.epochs || flags.anchor || flags.attempts || flags.skipping;
}

bool set_number(int& number, const char* word, int max) {
  number = std::atoi(word);
  return number >= 1 && number <= max;
}

bool set_search(Flags& flags, const std::string& name) {
  const auto subject = epochs::subject_named(name);
  if (!subject) return false;
  flags.search = epochs::search_of(*subject);
  flags.instances = flags.fencing = flags.anchor = flags.attempts = flags.skipping = false;
  return flags.epochs;
}

// Empty if no list has a search of this name.
template <class Search>
std::span<const Search> search_named(const std::string& name, std::initializer_list<std::span<const Search>> lists) {
  for (const auto searches : lists)
    for (const Search& search : searches)
      if (search.name == name) return {&search, 1};
  return {};
}

bool set_attempts_search(Flags& flags, const std::string& name) {
  flags.instances = flags.fencing = flags.epochs = flags.anchor = flags.skipping = false;
  flags.attempts_searches =
      search_named(name, {attempts::passing_searches(), attempts::long_searches(), attempts::failing_searches()});
  return flags.attempts && !flags.attempts_searches.empty();
}

bool set_skipping_search(Flags& flags, const std::string& name) {
  flags.instances = flags.fencing = flags.epochs = flags.anchor = flags.attempts = false;
  flags.skipping_searches =
      search_named(name, {skipping::passing_searches(), skipping::long_searches(), skipping::failing_searches()});
  return flags.skipping && !flags.skipping_searches.empty();
}

// --search stands before its bounds.
bool set_bound(epochs::Search& search, const std::string& flag, const char* word) {
  if (flag == "--committees") {
    search.committees = word;
    return true;
  }
  if (flag == "--signed" || flag == "--old-bounds") {
    (flag == "--signed" ? search.signed_kinds : search.old_bounds) = word;
    return true;
  }
  if (flag == "--unchanged") {
    search.unchanged = word;
    return true;
  }
  if (flag == "--narrowing") {
    search.narrowing = word == std::string("on");
    return search.narrowing || word == std::string("off");
  }
  if (flag == "--numbers") return set_number(search.numbers, word, 3);
  if (flag == "--requests") return set_number(search.requests, word, 3);
  if (flag == "--rounds") return set_number(search.rounds, word, rounds_max);
  if (flag == "--steps") return set_number(search.steps_max, word, epochs::all_steps - 1);
  return false;
}

bool set(Flags& flags, const std::string& flag, const char* word) {
  const std::string value = word;
  if (flag == "--model") {
    flags.instances = flags.instances && value == "instances";
    flags.fencing = flags.fencing && value == "fencing";
    flags.epochs = flags.epochs && value == "epochs";
    flags.anchor = flags.anchor && value == "anchor";
    flags.attempts = flags.attempts && value == "attempts";
    flags.skipping = flags.skipping && value == "skipping";
    return flags.instances || flags.fencing || flags.epochs || flags.anchor || flags.attempts || flags.skipping;
  }
  if (flag == "--rule" || flag == "--broken") return set_rule(flags, value);
  if (flag == "--attempts") return set_attempts_search(flags, value);
  if (flag == "--skipping") return set_skipping_search(flags, value);
  if (flag == "--anchor") {
    flags.anchor_bounds = word;
    flags.instances = flags.fencing = flags.epochs = flags.attempts = flags.skipping = false;
    return flags.anchor && anchor::parse_bounds(word);
  }
  if (flag == "--search") return set_search(flags, value);
  if (flags.search) return set_bound(*flags.search, flag, word);
  if (flag == "--rounds") return set_number(flags.rounds, word, rounds_max);
  if (flag == "--slots") return set_number(flags.bounds.slots, word, fencing::slots_max);
  if (flag == "--in-flight") return set_number(flags.bounds.in_flight, word, fencing::slots_max);
  return false;
}

const char* yes_or_no(bool value) { return value ? "true" : "false"; }

std::string searched_instances(const Flags& flags, bool& holds) {
  const SearchResult result = search(Model(flags.rounds, flags.rule));
  holds = holds && result.holds();
  if (!flags.json_only) {
    std::printf("instances: %llu states\n", static_cast<unsigned long long>(result.states));
    if (result.conflict) std::printf("%s\n", result.conflict->c_str());
    if (result.leader) std::printf("%s\n", result.leader->c_str());
  }
  return "\"instances\": {\"rule\": \"" + std::string(name_of(flags.rule)) +
         "\", \"rounds\": " + std::to_string(flags.rounds) + ", \"states\": " + std::to_string(result.states) +
         ", \"transitions\": " + std::to_string(result.transitions) + ", \"depth\": " + std::to_string(result.depth) +
         ", \"leaders_tried\": " + std::to_string(result.leaders_tried) +
         ", \"decisions_conflict\": " + yes_or_no(result.conflict.has_value()) +
         ", \"leader_refused\": " + yes_or_no(result.leader.has_value()) + "}";
}

std::string searched_fencing(const Flags& flags, bool& holds) {
  const fencing::SearchResult result = search(fencing::Model(flags.bounds, flags.fencing_rule));
  holds = holds && !result.problem;
  if (!flags.json_only) {
    std::printf("fencing: %llu states\n", static_cast<unsigned long long>(result.states));
    if (result.problem) std::printf("%s\n", result.problem->c_str());
  }
  return "\"fencing\": {\"rule\": \"" + std::string(fencing::name_of(flags.fencing_rule)) +
         "\", \"slots\": " + std::to_string(flags.bounds.slots) +
         ", \"in_flight\": " + std::to_string(flags.bounds.in_flight) +
         ", \"states\": " + std::to_string(result.states) + ", \"transitions\": " + std::to_string(result.transitions) +
         ", \"depth\": " + std::to_string(result.depth) + ", \"problem\": " + yes_or_no(result.problem.has_value()) +
         ", \"problem_steps\": " + std::to_string(result.problem_steps) + "}";
}

// The steps to a finding; 0 if there is none, as nothing is wrong at the beginning.
std::string steps_to(const std::optional<epochs::Finding>& finding) {
  return std::to_string(finding ? finding->steps : 0);
}

// Prints the result of one search, and returns it as JSON.
std::string reported(const Flags& flags, const char* model, const std::string& bounds,
                     const epochs::SearchResult& result) {
  if (!flags.json_only) {
    std::printf("%s: %llu states, %s\n", model, static_cast<unsigned long long>(result.states), bounds.c_str());
    for (const auto& finding : {result.refusal, result.conflict})
      if (finding) std::printf("%s\n", finding->text.c_str());
    std::fflush(stdout);
  }
  return "{\"search\": \"" + bounds + "\", \"states\": " + std::to_string(result.states) +
         ", \"transitions\": " + std::to_string(result.transitions) + ", \"depth\": " + std::to_string(result.depth) +
         ", \"conflict_steps\": " + steps_to(result.conflict) + ", \"refusal_steps\": " + steps_to(result.refusal) +
         "}";
}

// Empty if there is no such search.
std::optional<std::string> searched_epochs(const Flags& flags, bool& holds) {
  std::string found;
  for (const epochs::Search& one : flags.search ? std::vector{*flags.search} : epochs::searches_of(flags.epochs_rule)) {
    const auto result = epochs::run(one, flags.epochs_rule);
    if (!result) return std::nullopt;
    holds = holds && result->holds();
    found += (found.empty() ? "" : ", ") + reported(flags, "epochs", epochs::flags_of(one), *result);
  }
  return "\"epochs\": {\"rule\": \"" + std::string(epochs::name_of(flags.epochs_rule)) + "\", \"searches\": [" + found +
         "]}";
}

std::string searched_anchor(const Flags& flags, bool& holds) {
  std::string found;
  const anchor::Rule rule = flags.anchor_rule;
  for (const auto bounds : flags.anchor_bounds ? std::vector{*flags.anchor_bounds} : anchor::searches_of(rule)) {
    const anchor::SearchResult result = anchor::search(anchor::parse_bounds(bounds).value(), rule);
    holds = holds && result.holds();
    found += (found.empty() ? "" : ", ") + reported(flags, "anchor", std::string(bounds), result);
  }
  return "\"anchor\": {\"rule\": \"" + std::string(anchor::name_of(rule)) + "\", \"searches\": [" + found + "]}";
}

// For the models whose searches have names.
template <class Search>
std::string searched_by_name(const Flags& flags, const char* model, std::span<const Search> searches, bool& holds) {
  std::string found;
  for (const Search& search : searches) {
    const auto result = run(search);
    holds = holds && result.violated.empty();
    const std::string name(search.name);
    if (!flags.json_only) {
      std::printf("%s: %llu states, %s\n", model, static_cast<unsigned long long>(result.states), name.c_str());
      if (!result.violated.empty()) std::printf("violates '%s':\n%s", result.violated.c_str(), result.trace.c_str());
      std::fflush(stdout);
    }
    found += (found.empty() ? "{\"search\": \"" : ", {\"search\": \"") + name +
             "\", \"states\": " + std::to_string(result.states) + ", \"violated\": \"" + result.violated + "\"}";
  }
  return "\"" + std::string(model) + "\": {\"searches\": [" + found + "]}";
}

}  // namespace

int main(int count, char** words) {
  Flags flags;
  for (int i = 1; i < count; ++i) {
    const std::string flag = words[i];
    if (flag == "--json") {
      flags.json_only = true;
      continue;
    }
    ++i;
    if (i == count || !set(flags, flag, words[i])) return usage();
  }
  bool holds = true;
  std::string found;
  if (flags.instances) found = searched_instances(flags, holds);
  if (flags.fencing) found += (found.empty() ? "" : ", ") + searched_fencing(flags, holds);
  if (flags.epochs) {
    const std::optional<std::string> searched = searched_epochs(flags, holds);
    if (!searched) return usage();
    found += (found.empty() ? "" : ", ") + *searched;
  }
  if (flags.anchor) found += (found.empty() ? "" : ", ") + searched_anchor(flags, holds);
  if (flags.attempts)
    found += (found.empty() ? "" : ", ") + searched_by_name(flags, "attempts", flags.attempts_searches, holds);
  if (flags.skipping)
    found += (found.empty() ? "" : ", ") + searched_by_name(flags, "skipping", flags.skipping_searches, holds);
  std::printf("{%s}\n", found.c_str());
  return holds ? 0 : 1;
}
