// What the two ways of deciding an epoch share: by consent (consent.h), and by passing a file (commands.cpp).
#pragma once

#include "reconfig/changes.h"
#include "setup/epoch_votes.h"

namespace zef::cli {

// Of `zef epoch approve` and `zef epoch adopt`.
struct VoteFlags {
  setup::VoterFlags voter;
  std::filesystem::path file;  // or an ID
  std::vector<std::filesystem::path> others;
  std::optional<std::uint32_t> round;
  bool yes = false;
  bool force = false;
  bool leave_behind = false;
};

struct DraftedEpoch {
  protocol::NewEpoch next;
  std::vector<std::string> changes;
};
// The epoch after the session's newest, with these changes. Refuses one that no operator should approve.
[[nodiscard]] Result<DraftedEpoch> draft_next(wallet_app::WalletSession& session, const setup::NetworkFlags& flags,
                                              const reconfig::EpochChanges& changes);

[[nodiscard]] std::string indented_lines(const std::vector<std::string>& lines);
void print_hazards(const std::vector<std::string>& lines);
// Prints the hazards of `next`, and returns the lines with its changes.
[[nodiscard]] std::string review_of(const protocol::NewEpoch& now, const protocol::NewEpoch& next);
// Asks the operator, unless `yes` is set.
[[nodiscard]] Result<void> agree(bool yes);
[[nodiscard]] Result<void> copy_epochs(const protocol::Network& from, const protocol::Network& to);

void add_change_options(CLI::App& app, reconfig::EpochChanges& changes);
// The flags that lead to a validator's ballot. The second function adds those of its key.
void add_ballot_options(CLI::App& app, setup::VoterFlags& voter);
void add_voter_options(CLI::App& app, setup::VoterFlags& voter);

}  // namespace zef::cli
