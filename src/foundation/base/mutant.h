// Mutants: one rule broken by name, to prove that the simulation would notice. They exist only in builds with
// ZEF_MUTANTS (preset `mutants`); in all others mutant() is a constant false and the broken branch is not compiled in.
#pragma once

#include <zef_mutants.h>  // made by cmake: defines ZEF_MUTANTS or nothing

#include <cstdlib>
#include <string_view>

namespace zef {

// By name, "skip_pending_check". The list of all of them, with what each breaks, is in sim/mutants.cpp.
#ifdef ZEF_MUTANTS
// The simulation sets it before each world. A unit test runs under the mutant that $ZEF_MUTANT names.
inline std::string_view active_mutant = std::getenv("ZEF_MUTANT") ? std::getenv("ZEF_MUTANT") : "";
[[nodiscard]] inline bool mutant(std::string_view name) { return active_mutant == name; }
#else
[[nodiscard]] constexpr bool mutant(std::string_view /*name*/) { return false; }
#endif

}  // namespace zef
