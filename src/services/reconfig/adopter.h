// The healer's part in deciding an epoch (docs/reference/epoch-rules.md, E13): collects the members' votes, has its own
// validator adopt what its operator has consented to, and announces the decision.
//
// It keeps no state that matters, because the consent and all votes are in the reports. It is not trusted either: the
// worker checks the consent, and the ballot the vote. Without a consent it queries only its own validator.
//
// Thread rule: the executor's thread; one step at a time. The parts outlive it.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "migration/healer.h"
#include "reconfig/open_proposals.h"

namespace zef::reconfig {

class Adopter {
 public:
  struct Parts {
    client::QuorumDriver& quorum;
    net::Transport& transport;
    client::ValidatorConnection& own;
    std::function<Task<Result<void>>(protocol::Approval)> adopt;  // asks a worker of the own validator
  };
  explicit Adopter(Parts parts) : parts_(std::move(parts)) {}

  // A healer's duty. With Reach::unhosted, it queries hosted validators only after a prompt.
  Task<migration::Healer::Step> step(migration::Reach reach);
  [[nodiscard]] bool is_following() const { return followed_.has_value(); }  // an open consent
  // What the open consent waits for, as a phrase that may quote a proposal. Empty without one.
  [[nodiscard]] const std::string& awaited() const { return awaited_; }
  // Whether it waits for the validator's own vote, which was refused.
  [[nodiscard]] bool vote_fails() const { return vote_fails_; }

 private:
  Task<std::string> advance(protocol::ValidatorReport own);
  Task<std::string> obstacle_to(protocol::ValidatorReport own);
  Task<std::uint64_t> count_for_new_keys();
  Task<std::string> announce();
  [[nodiscard]] bool has_hosted_members(const protocol::NewEpoch& next) const;
  migration::Healer::Step close();

  Parts parts_;
  std::optional<protocol::Approve> followed_;
  std::uint64_t prompted_ms_ = 0;
  std::string awaited_;
  bool vote_fails_ = false;
  std::optional<std::pair<MonotonicTime, std::uint64_t>> counted_;  // the own executed requests
};

}  // namespace zef::reconfig
