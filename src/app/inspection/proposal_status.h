// The open proposals, as `zef status` and a controller's pages show them. Pure.
#pragma once

#include <string>
#include <vector>

#include "client/quorum/reports.h"
#include "codec/json.h"

namespace zef::inspection {

// The lists hold members' names. All text may come from another operator, and must be escaped.
struct ProposalStatus {
  std::string id;
  std::uint64_t epoch = 0;
  std::uint32_t round = 0;
  std::vector<std::string> changes;
  std::vector<std::string> consents, approved, adopted, locks;
  bool has_quorum = false;  // of approvals
};

// `now`: client::current_seats(). The latest proposal comes first.
[[nodiscard]] std::vector<ProposalStatus> proposals_in(const client::Reports& reports, const protocol::Network& newest,
                                                       const protocol::NewEpoch& now);

[[nodiscard]] codec::Json json_of(const ProposalStatus& proposal);
[[nodiscard]] std::string title_of(const ProposalStatus& proposal);
// The changes, then the votes and the next step.
[[nodiscard]] std::vector<std::string> lines_of(const ProposalStatus& proposal);

}  // namespace zef::inspection
