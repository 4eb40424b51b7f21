// How a wallet learns of the groups that its keys belong to, and acts for their accounts.
#include <fmt/core.h>

#include "client/account/groups.h"
#include "wallet/drafting.h"
#include "wallet/recovery.h"
#include "wallet/shared_accounts.h"
#include "wallet/wallet_impl.h"

namespace zef::wallet {

Result<std::optional<StoredGroup>> group_of(WalletFile& file, const Uid& account) {
  ZEF_TRY_ASSIGN(const auto& stored, file.account(account));
  if (!stored || stored->has_key) return std::nullopt;
  return file.group(stored->chain.owner);
}

std::unexpected<Failure> no_swaps(const Uid& account) {
  return failed(FailureKind::invalid,
                fmt::format("account {} is shared and cannot join a swap, which would deliver the other account to a "
                            "single key; use a settlement",
                            account.text()));
}

Result<bool> Wallet::Impl::recognise_group(const Group& group) {
  bool member = false;
  for (const PublicKey& key : group.keys) {
    ZEF_TRY_ASSIGN(const bool mine, recognise(key));
    member |= mine;
  }
  if (member) ZEF_TRY(file->put_group(group));
  return member;
}

Result<bool> Wallet::Impl::acts_for(const PublicKey& owner) {
  ZEF_TRY_ASSIGN(const bool mine, recognise(owner));
  if (mine) return true;
  ZEF_TRY_ASSIGN(const auto& stored, file->group(owner));
  return stored.has_value();
}

Result<std::optional<Membership>> Wallet::Impl::membership_of(const PublicKey& owner) {
  ZEF_TRY_ASSIGN(const auto& stored, file->group(owner));
  if (!stored || !vault) return std::nullopt;
  Membership membership{stored->group, {}};
  for (const std::uint8_t member : stored->members) {
    ZEF_TRY_ASSIGN(auto& key, find_key(stored->group.keys[member]));
    membership.keys.push_back(std::move(key.value()));
  }
  return membership;
}

Outcome<AccountDriver*> Wallet::Impl::with_membership(AccountDriver& driver) {
  if (driver.owned() || driver.is_member() || driver.busy()) return &driver;
  ZEF_TRY_ASSIGN(auto& membership, or_storage(membership_of(driver.chain().owner)));
  if (membership) driver.join(std::move(*membership));
  return &driver;
}

Outcome<void> Wallet::Impl::refuse_group_key(const PublicKey& owner) {
  ZEF_TRY(refuse_network_id(network.id, ChangeOwner{owner}));
  ZEF_TRY_ASSIGN(const auto& stored, or_storage(file->group(owner)));
  if (!stored) return {};
  return failed(FailureKind::invalid,
                "the new owner is a group; use 'zef wallet share' or 'zef wallet open --member', which record its "
                "description on the ledger first");
}

Task<Outcome<bool>> Wallet::Impl::learn_owner(Uid account, SequenceNumber next, PublicKey owner) {
  ZEF_CO_TRY_ASSIGN(const bool known, or_storage(acts_for(owner)));
  if (known) co_return true;
  ZEF_CO_TRY_ASSIGN(const auto& group, co_await find_owning_group(*quorum, std::move(account), next, owner));
  co_return group ? or_storage(recognise_group(*group)) : Outcome<bool>(false);
}

Task<Outcome<void>> Wallet::Impl::follow_owner(Uid account) {
  ZEF_CO_TRY(driver_of(account));
  ZEF_CO_TRY_ASSIGN(const auto& found, co_await quorum->query_account(account));
  ZEF_CO_TRY_ASSIGN(const auto& driver, driver_of(account));
  const ChainState known = driver->chain();
  if (!found.owner || *found.owner == known.owner || found.next <= known.next) co_return Outcome<void>{};
  if (driver->pending()) ZEF_CO_TRY(co_await driver->refresh());  // finds out what became of it
  ZEF_CO_TRY(co_await learn_owner(account, found.next, *found.owner));
  ZEF_CO_TRY(or_storage(file->put_account(unsynced_chain(account, found), "")));
  forget_idle(account);
  co_return Outcome<void>{};
}

}  // namespace zef::wallet
