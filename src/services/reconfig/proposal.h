// A proposal file: the next epoch and the votes for it (docs/operate/reconfiguration.md). Each operator adds one vote
// and passes the file on; diverged copies can be merged. Pure, except for reading and writing the file.
#pragma once

#include <filesystem>
#include <string>

#include "base/result.h"
#include "protocol/epochs.h"

namespace zef::reconfig {

struct EpochProposal {
  using Votes = codec::Bounded<std::pair<protocol::ValidatorIndex, protocol::BatchSignature>, 0,
                               protocol::committee_size_max>;  // by validator index
  protocol::NetworkId network;
  protocol::Round round;
  protocol::NewEpoch next;
  Votes approved;
  Votes adopted;
  std::optional<protocol::Approval> carried;  // by a quorum, in an earlier round
  static constexpr auto fields =
      codec::fields<&EpochProposal::network, &EpochProposal::round, &EpochProposal::next, &EpochProposal::approved,
                    &EpochProposal::adopted, &EpochProposal::carried>;

  // Adds the votes of another file. invalid_input: it is about something else.
  [[nodiscard]] Result<void> merge(const EpochProposal& other);
  // Begins a later round; what a quorum approved is carried there.
  void enter(protocol::Round later, const protocol::Network& network);

  // Nothing without a quorum.
  [[nodiscard]] std::optional<protocol::Approval> approval(const protocol::Network& network) const;
  [[nodiscard]] std::optional<protocol::Adoption> decision(const protocol::Network& network) const;
};
void add_vote(EpochProposal::Votes& votes, protocol::ValidatorIndex validator, protocol::BatchSignature signature);

// Votes that are not valid are an error that names them.
[[nodiscard]] Result<EpochProposal> read_proposal(const std::filesystem::path& path, const protocol::Network& newest);
[[nodiscard]] Result<void> write_proposal(const std::filesystem::path& path, const EpochProposal& proposal);

// Whose votes are missing, by name: "validator-1, validator-2".
[[nodiscard]] std::string missing_from(const EpochProposal::Votes& votes, const protocol::Committee& committee);

}  // namespace zef::reconfig
