#include "setup/recovery_reward.h"

#include <fmt/core.h>

#include "protocol/address.h"
#include "reconfig/review.h"

namespace zef::setup {
namespace {

// Why this operator could not spend from an account of `owner`; empty if nothing shows that.
std::string why_unspendable(const ValidatorDirectory& directory, const protocol::Network& newest,
                            const RecoveryRecord& record, const protocol::PublicKey& owner, bool is_named) {
  const bool new_key_is_file = record.new_key.flags(directory).is_file();
  if (owner == record.new_key.public_key && !new_key_is_file) return "its owner is the new key, in an HSM or a KMS";
  if (owner != record.old_key.public_key)
    return !is_named && reconfig::is_retired(newest, owner) ? "its owner is a retired key" : "";
  if (is_named && record.old_key.key.empty()) return "";  // the operator can fetch it from the signer
  if (const auto key = record.old_key.open(directory); !key)
    return "its owner, the old key, cannot hand it over: " + key.error().message;
  return is_named || new_key_is_file ? "" : "the old key cannot hand it to a key in an HSM or a KMS";
}

}  // namespace

Result<protocol::Uid> choose_reward_account(const ValidatorDirectory& directory, PeerSession& peers,
                                            const RecoveryRecord& record, const std::string& named) {
  protocol::Uid account = peers.unchanged().seats.at(record.seat.value()).validator.reward_account;
  if (!named.empty()) {
    const auto parsed = protocol::parse_address(peers.network.id, named);
    if (!parsed) return terminal::invalid_usage("--reward: {}", parsed.error().message);
    account = *parsed;
    if (account.parent() || account.parts()[0] >= peers.genesis.accounts.size())
      return terminal::invalid_usage("--reward {}: a reward account must be an account of the genesis", named);
  }
  const auto state = peers.run(peers.quorum->query_account(account));
  if (!state) return std::unexpected(client::as_error(state.error()));
  const std::string why = state->closed || !state->owner ? "it is closed"
                                                         : why_unspendable(directory, peers.network.newest(), record,
                                                                           *state->owner, !named.empty());
  if (why.empty()) return account;
  return fail(ErrorKind::refused,
              fmt::format("the fees would be lost in the reward account {}, because {}. Pass --reward with a genesis "
                          "account that you can spend from, or with another member's reward account",
                          account.text(), why));
}

}  // namespace zef::setup
