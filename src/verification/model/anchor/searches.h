// The searches of the anchor model that `make model` and the tests run, and the text form of rules and bounds.
//
// These searches also pass, but are too long for `make model`:
//   rollback,workers=3,changes=2,slots=2,moves
//   group,faults=2,workers=3,victims=2,changes=2,checkpoints=1,collector,repair
//   group,changes=2,slots=2,moves,checkpoints=1,collector,repair
//   process,changes=2,slots=2,moves
//   process,workers=3,rescuers=0,changes=2,slots=4,moves
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "model/anchor/model.h"

namespace zef::model::anchor {

std::optional<Rule> rule_named(std::string_view name);
std::string_view name_of(Rule rule);
std::vector<Rule> all_rules();

// Parses a list such as "rollback,slots=2,moves". Returns nothing for an unknown word or a number out of range.
std::optional<Bounds> parse_bounds(std::string_view text);

// Small bounds within which the broken rule has a counterexample. Empty if none is known.
std::string_view exposing_bounds(Rule rule);

// The rule's exposing bounds, or else all bounds of `make model`.
std::vector<std::string_view> searches_of(Rule rule);

}  // namespace zef::model::anchor
