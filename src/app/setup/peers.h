// A validator's network as a client sees it, from the files that the validator's configuration names.
//
// Thread rule: one thread; blocking.
#pragma once

#include "protocol/epochs.h"
#include "setup/validator_directory.h"
#include "wallet/session.h"

namespace zef::setup {

class Peers : public wallet::Session {
 public:
  [[nodiscard]] static Result<std::unique_ptr<Peers>> open(const ValidatorDirectory& directory);

  // Errors: unavailable (no quorum responded, so there may be later epochs).
  [[nodiscard]] Result<void> learn_epochs();
  [[nodiscard]] bool is_member(const protocol::PublicKey& key) const;
  // A next epoch that changes nothing.
  [[nodiscard]] protocol::NewEpoch unchanged() const;
  // Why the validator at this index of `next` could not vote; empty if it could.
  [[nodiscard]] std::string why_not_ready(protocol::NewEpoch next, protocol::ValidatorIndex index);
  // Runs the event loop for this time.
  void pause(Duration time);

 private:
  using Session::Session;

  std::vector<std::string> addresses_;  // of the genesis committee
};

}  // namespace zef::setup
