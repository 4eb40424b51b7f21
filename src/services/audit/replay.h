// Reads a source's public heads in their order, each for what it changes, and finds the newest proven one. A published
// claim dates from the head in which it is first read, so repacking cannot renew it. Thread rule: that of the workspace.
#pragma once

#include "audit/book_checker.h"

namespace zef::audit {

// The fault of a damaged or missing file. Error::object is the file's path (PublicReader::about).
[[nodiscard]] AuditFault fault_of(const Error& damage);

// Continues with head `from`, up to the chain's newest or the first fault. A missing file of an earlier head only leaves
// that head unproven.
[[nodiscard]] Task<Result<void>> replay_heads(Reading& reading, HeadChain& chain, std::uint64_t from);

struct ProvenHead {
  HeadRecord record;
  std::uint64_t age = 0;                      // at most: a head that could not be read counts as a round
  std::optional<std::uint64_t> next_read_at;  // HeadRecord::read_at of the head after it
};
// Updates replay.proven. Looks no further back than twice `replay_age_max`. `unproven`: the first head with a claim or request that waits.
[[nodiscard]] std::optional<ProvenHead> find_proven_head(Workspace& work, ReplayState& replay, std::uint64_t unproven);

// The counts that describe one head, apart from its claims.
[[nodiscard]] Statistics statistics_of(const Workspace& work, const HeadRecord& head);

}  // namespace zef::audit
