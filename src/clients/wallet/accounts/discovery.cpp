#include "wallet/accounts/discovery.h"

#include <set>

#include "protocol/effects.h"
#include "wallet/accounts.h"
#include "wallet/accounts/drivers.h"
#include "wallet/accounts/recovery.h"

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

Task<Outcome<Discovery>> Accounts::discover(bool all) {
  std::vector<ChainState> outside;
  ZEF_CO_TRY_ASSIGN(auto& discovery, co_await (all ? discover_up_to(all_accounts_max)
                                                   : discover_up_to(dust_accounts_max, routine_keys_ahead, &outside)));
  // The validators keep an interrupted move, and the next search finds the account under either key.
  for (const ChainState& chain : outside) {
    ZEF_CO_TRY_ASSIGN(auto& key, or_storage(keys_.find_key(chain.owner)));
    AccountDriver driver(drivers_.quorum(), chain, std::move(key));
    ZEF_CO_TRY(co_await move_to_phrase(&driver, discovery));
    if (std::ranges::count(discovery.moved, chain.account) > 0) discovery.added.push_back(chain.account);
  }
  ZEF_CO_TRY_ASSIGN(const auto& inside, or_storage(exposed_accounts()));
  for (const Uid& account : inside) {
    ZEF_CO_TRY_ASSIGN(const auto& driver, drivers_.signer_of(account));
    ZEF_CO_TRY(co_await move_to_phrase(driver, discovery));
  }
  co_return std::move(discovery);
}

// Failed attempts do not use the receiving key up, so they leave no gap among the phrase's keys.
Task<Outcome<void>> Accounts::move_to_phrase(AccountDriver* driver, Discovery& discovery) {
  const Uid account = driver->uid();
  ZEF_CO_TRY_ASSIGN(const auto& owner, or_storage(keys_.receiving_key()));
  ZEF_CO_TRY_ASSIGN(auto& key, or_storage(keys_.find_key(owner)));
  if (auto moved = co_await driver->rotate(std::move(key.value())); !moved) {
    discovery.exposed.push_back({account, std::move(moved.error())});
    co_return Outcome<void>{};
  }
  discovery.moved.push_back(account);
  co_return or_storage(file_.put_account(driver->chain(), ""));
}

Task<Outcome<Discovery>> Accounts::discover_up_to(std::size_t dust_max, KeyNumber keys_ahead,
                                                  std::vector<ChainState>* exposed) {
  if (!drivers_.is_connected()) co_return failed(FailureKind::unavailable, not_connected);
  if (!keys_.is_unlocked()) co_return failed(FailureKind::invalid, still_locked);
  Discovery discovery;
  std::set<PublicKey> queried;
  for (std::size_t round = 0; round < discovery_rounds_max; ++round) {
    ZEF_CO_TRY_ASSIGN(auto& keys, or_storage(file_.public_keys()));
    ZEF_CO_TRY_ASSIGN(const auto& groups, or_storage(file_.groups()));
    for (const Group& group : groups) keys.push_back(group_key(group));
    ZEF_CO_TRY_ASSIGN(const auto& unused, or_storage(keys_.next_keys(keys_ahead)));
    keys.insert(keys.end(), unused.begin(), unused.end());
    std::erase_if(keys, [&](const PublicKey& key) { return !queried.insert(key).second; });
    if (keys.empty()) co_return discovery;

    ZEF_CO_TRY_ASSIGN(auto& owned,
                      co_await find_owned_accounts(drivers_.quorum(), std::move(keys), listed_max(dust_max)));
    ZEF_CO_TRY_ASSIGN(const auto& accounts, or_storage(file_.accounts()));
    AccountsPerKey held;
    std::set<Uid> known;
    for (const StoredAccount& one : accounts) {
      known.insert(one.chain.account);
      if (!one.chain.closed) ++held[one.chain.owner];
    }
    // Also for known accounts: a key of the phrase that is in use extends the search.
    for (const AccountSummary& one : owned.accounts) ZEF_CO_TRY(or_storage(keys_.recognise(*one.owner)));
    std::erase_if(owned.accounts, [&](const AccountSummary& one) { return known.contains(one.account); });
    for (const AccountSummary& one : select_accounts(drivers_.network(), std::move(owned), held, dust_max, discovery)) {
      ZEF_CO_TRY_ASSIGN(const bool is_retired, or_storage(keys_.is_retired(*one.owner)));
      if (is_retired && exposed != nullptr) {
        exposed->push_back(unsynced_chain(one.account, one));
        continue;
      }
      ZEF_CO_TRY(or_storage(file_.put_account(unsynced_chain(one.account, one), "")));
      discovery.added.push_back(one.account);
    }
  }
  discovery.coverage = Coverage::partial;
  co_return discovery;
}

}  // namespace zef::wallet
