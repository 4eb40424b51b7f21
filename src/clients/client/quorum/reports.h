// Reads validators' reports (protocol/reports.h). Thread rule: the executor's thread. The arguments outlive the tasks.
#pragma once

#include <optional>
#include <vector>

#include "client/quorum_driver.h"

namespace zef::client {

// One attempt. The report is signed by the connection's key; the votes in it are not verified. `fresh` sends a prompt.
[[nodiscard]] Task<Result<protocol::SignedReport>> ask_report(ValidatorConnection& validator, const Network& network,
                                                              bool fresh, Duration timeout);
// The same with a timeout that lets a hosted validator start.
[[nodiscard]] Task<Result<protocol::SignedReport>> ask_report(ValidatorConnection& validator, const Network& network,
                                                              bool fresh);

// By seat. An entry is empty if the seat is vacant, or its member gave no valid report.
using Reports = std::vector<std::optional<protocol::ValidatorReport>>;
// Queries all members of the driver's newest committee concurrently, and waits for each.
[[nodiscard]] Task<Reports> ask_reports(QuorumDriver& quorum, bool fresh);

}  // namespace zef::client
