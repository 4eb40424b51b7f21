// Whether accounts of an earlier epoch can still migrate (docs/reference/epoch-rules.md, H13). A healer notices their loss
// only after minutes, and not at all while it is stopped, so `zef status` and the doctor look for themselves.
//
// Thread rule: the executor's thread. The arguments outlive the task.
#pragma once

#include "client/network_file.h"
#include "client/quorum/survey.h"

namespace zef::inspection {

// The members of the previous committee that do not vote, if it lacks a quorum without them and the validator in
// `own_seat` has accounts left to sweep. Otherwise empty. `current` is a survey of the newest committee. Sends no query
// if the voting members that have kept their seats are that quorum.
[[nodiscard]] Task<std::vector<std::string>> find_missed_members(Executor& executor, net::Transport& transport,
                                                                 const protocol::Network& network,
                                                                 const client::NetworkFile& file,
                                                                 const client::CommitteeStatus& current,
                                                                 std::size_t own_seat, Duration time_max);

}  // namespace zef::inspection
