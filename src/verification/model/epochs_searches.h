// The searches of epochs that zef_model offers, each with its bounds: docs/internals/testing.md#the-model-of-epochs.
//
// `--old-bounds` and `--unchanged` apply to bounds and leaked-bounds. The first names the validators whose stores may hold a
// bound from before store format 4. The second names those that do not follow `--rule old_certificate_is_evidence` or its
// variants.
//
// Besides short_searches(), these pass in full. A million states take about 3 s and up to 200 MB on one AMD EPYC core.
//   search and flags                                     committees
//   accounts                                             012,345  012,234  012,123
//   accounts --numbers 1 --requests 3                    012,345  012,012
//   accounts --numbers 1 --requests 3 --narrowing on     012,123
//   accounts --numbers 1                                 012,012,012  012,345,012  012,123,012
//   locked                                               012,345  012,123  012,012
//   locked --numbers 2                                   012,234  012,012
//   child                                                012,345  012,012
//   owner                                                012,123  012,012
//   owner --numbers 1                                    012,345,678  012,234,456  012,123,234
//   next-epoch --rounds 4
//   bounds --signed valid,valid,valid                    012,345
//   bounds --signed valid,valid,unfunded,invalid         012,123
//   lineage                                              012,345
//   lineage --numbers 3                                  012,123
//   history                                              012,123,234
// These exceed 30 million states, and pass to a limited depth:
//   accounts --numbers 1 --steps 14                      012,123,234
//   child --steps 18                                     012,234
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/epochs_rules.h"
#include "model/epochs_search.h"

namespace zef::model::epochs {

enum class Subject {
  accounts,       // of owners that sign every request there is
  owner,          // the account of an honest owner
  locked,         // an account that may be locked into an instance
  child,          // an account and the one that it opens
  next_epoch,     // what the operators decide
  bounds,         // one number with valid, invalid and unfunded requests
  leaked_bounds,  // the same, and the keys of epoch 0 leak after the sweep
  lineage,        // late requests of an account and its descendants
  history,        // forged certificates of retired committees
};
[[nodiscard]] std::optional<Subject> subject_named(std::string_view name);
[[nodiscard]] std::string_view name_of(Subject subject);
[[nodiscard]] std::vector<Subject> all_subjects();

struct Search {
  Subject subject = Subject::accounts;
  std::string committees = "012,345";  // or "any": any number of them without common members (accounts)
  int numbers = 2;                     // of accounts
  int requests = 2;                    // likewise, for each number
  int rounds = 3;                      // of the decision on the next epoch
  int steps_max = all_steps;
  bool narrowing = false;                    // of accounts: later standings narrow bounds
  std::string signed_kinds = "valid,valid";  // of bounds: the requests that the owner signs
  std::string old_bounds{};                  // of bounds: digits of the validators that may hold an old bound
  std::string unchanged{};                   // of bounds: digits of those that keep E7 under the rules of evidence
};
// With the bounds that it has unless told otherwise.
[[nodiscard]] Search search_of(Subject subject);
// As flags of zef_model, to repeat it.
[[nodiscard]] std::string flags_of(const Search& search);

// Of all rules as they are written, in half a minute. Each broken rule is noticed by one of them too.
[[nodiscard]] std::vector<Search> short_searches();
// Those that show what a broken rule does.
[[nodiscard]] std::vector<Search> searches_of(Rule rule);

// Empty if there is no search with these bounds.
[[nodiscard]] std::optional<SearchResult> run(const Search& search, Rule rule);

}  // namespace zef::model::epochs
