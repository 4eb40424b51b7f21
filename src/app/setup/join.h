// Binds a reserved store (init.h) to a seat in a network. Only an operator does this, never a server, so that an old
// copy of a reserved store is never initialised unnoticed.
//
// Thread rule: the main thread; blocking.
#pragma once

#include "ledger/identity/store_identity.h"
#include "setup/validator_directory.h"
#include "wallet_app/session.h"

namespace zef::setup {

struct JoinRequest {
  std::filesystem::path genesis;
  std::filesystem::path network;  // empty: beside the genesis
  // A file or an ID. Empty: the validator is in the genesis, or else the members report a proposal with its key.
  std::filesystem::path proposal;
};

struct JoinResult {
  ledger::StoreIdentity identity;
  std::string network_name;
  protocol::ValidatorInfo validator;
  bool newcomer = false;
  std::string proposal{};  // the ID of the open proposal that has its seat, if the members reported one
};

// Idempotent. Errors: refused (no seat, another network, a lost or restored store), not_found, unavailable.
[[nodiscard]] Result<JoinResult> join_network(const ValidatorDirectory& directory, const JoinRequest& request);
[[nodiscard]] std::unexpected<Error> not_set_up(const std::filesystem::path& directory);

// A newcomer that missed an epoch would trust a retired committee. Errors: unavailable.
[[nodiscard]] Result<void> check_epoch_is_current(const wallet_app::WalletSession& session);

}  // namespace zef::setup
