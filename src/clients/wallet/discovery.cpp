#include "wallet/discovery.h"

#include <set>

#include "protocol/effects.h"
#include "wallet/recovery.h"
#include "wallet/wallet_impl.h"

namespace zef::wallet {

Balance owner_change_fee(const Network& network, const Uid& account) {
  const Network& newest = network.newest();
  return fee_of(newest, {newest.epoch, account, SequenceNumber(0), {}, ChangeOwner{}}).value();
}

std::vector<AccountSummary> select_accounts(const Network& network, OwnedAccounts owned, AccountsPerKey& held,
                                            std::size_t dust_max, Discovery& discovery) {
  if (owned.coverage == Coverage::partial) discovery.coverage = Coverage::partial;
  discovery.truncated |= !owned.truncated.empty();
  std::vector<AccountSummary> selected;
  for (AccountSummary& one : owned.accounts) {
    std::size_t& count = held[*one.owner];
    const bool dust = one.proven_balance <= 0 || one.proven_balance < owner_change_fee(network, one.account);
    if (dust && count >= dust_max) {
      ++discovery.left_out;
      continue;
    }
    ++count;
    selected.push_back(std::move(one));
  }
  return selected;
}

Task<Outcome<Discovery>> Wallet::discover(bool all) {
  return all ? impl_->discover(all_accounts_max) : impl_->discover(dust_accounts_max, routine_keys_ahead);
}

Task<Outcome<Discovery>> Wallet::Impl::discover(std::size_t dust_max, KeyNumber keys_ahead) {
  if (!quorum) co_return failed(FailureKind::unavailable, not_connected);
  if (!vault) co_return failed(FailureKind::invalid, still_locked);
  Discovery discovery;
  std::set<PublicKey> queried;
  for (std::size_t round = 0; round < discovery_rounds_max; ++round) {
    ZEF_CO_TRY(or_storage(look_ahead()));
    ZEF_CO_TRY_ASSIGN(auto& keys, or_storage(file->public_keys()));
    ZEF_CO_TRY_ASSIGN(const auto& groups, or_storage(file->groups()));
    for (const Group& group : groups) keys.push_back(group_key(group));
    if (search) std::ranges::copy(search->nearest_keys(keys_ahead), std::back_inserter(keys));
    for (const RetiredKeys& old : *retired)
      std::ranges::copy(old.search.nearest_keys(keys_ahead), std::back_inserter(keys));
    std::erase_if(keys, [&](const PublicKey& key) { return !queried.insert(key).second; });
    if (keys.empty()) co_return discovery;

    ZEF_CO_TRY_ASSIGN(auto& owned, co_await find_owned_accounts(*quorum, std::move(keys), listed_max(dust_max)));
    ZEF_CO_TRY_ASSIGN(const auto& accounts, or_storage(file->accounts()));
    AccountsPerKey held;
    std::set<Uid> known;
    for (const StoredAccount& one : accounts) {
      known.insert(one.chain.account);
      if (!one.chain.closed) ++held[one.chain.owner];
    }
    // Also for known accounts: a key of the phrase that is in use extends the search.
    for (const AccountSummary& one : owned.accounts) ZEF_CO_TRY(or_storage(recognise(*one.owner)));
    std::erase_if(owned.accounts, [&](const AccountSummary& one) { return known.contains(one.account); });
    for (const AccountSummary& one : select_accounts(network, std::move(owned), held, dust_max, discovery)) {
      ZEF_CO_TRY(or_storage(file->put_account(unsynced_chain(one.account, one), "")));
      discovery.added.push_back(one.account);
    }
  }
  discovery.coverage = Coverage::partial;
  co_return discovery;
}

}  // namespace zef::wallet
