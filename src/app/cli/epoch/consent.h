// The commands with which operators consent to an epoch, which their validators then decide by themselves
// (docs/reference/epoch-rules.md, E13).
#pragma once

#include "cli/epoch/voting.h"
#include "reconfig/open_proposals.h"

namespace zef::cli {

void add_propose_command(terminal::Program& program, CLI::App& group);
void add_withdraw_command(terminal::Program& program, CLI::App& group);
void add_leave_behind_flag(CLI::App& app, bool& leave_behind);

[[nodiscard]] Result<void> approve_by_id(const VoteFlags& flags, const reconfig::ProposalId& id);
[[nodiscard]] Result<void> adopt_by_id(const VoteFlags& flags, const reconfig::ProposalId& id);

}  // namespace zef::cli
