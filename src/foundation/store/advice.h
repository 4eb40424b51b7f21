// The advice that providers put into their errors. Within a process, callers use the error's cause instead.
//
// A worker reports a store fault to other processes only as text, in which health/diagnosis.cpp recognises `archived`,
// `of_anchor` and the file name in `lost_store`. Released workers send these phrases, so they must not change.
#pragma once

#include <string_view>

namespace zef::store::advice {

inline constexpr std::string_view lacks_permission = "these credentials lack a permission";
inline constexpr std::string_view wrong_clock =
    "the clock of this machine or of the store is wrong, and requests are signed with the time: synchronise it (NTP)";
inline constexpr std::string_view of_anchor = "the anchor";  // begins an error of the external anchor
inline constexpr std::string_view lost_store = "docs/incidents/lost-store.md";
inline constexpr std::string_view full = "the store is full";
inline constexpr std::string_view archived =
    "the object is in an archive storage class: restore it, and remove the lifecycle rule that moved it";
inline constexpr std::string_view locked = "a retention lock or a hold protects the object: use a bucket without one";

}  // namespace zef::store::advice
