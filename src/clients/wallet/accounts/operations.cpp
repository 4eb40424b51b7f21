// The operations of an account other than payments, and changes of its owner that the wallet learns of.
#include <fmt/core.h>

#include "client/account/groups.h"
#include "wallet/accounts.h"
#include "wallet/accounts/drivers.h"
#include "wallet/accounts/openings.h"
#include "wallet/accounts/recovery.h"

namespace zef::wallet {

Task<Outcome<Opened>> Accounts::open_account(Uid from, Amount funding, std::string label,
                                             std::optional<PublicKey> owner) {
  ZEF_CO_TRY_ASSIGN(const auto& driver, drivers_.signer_of(from));
  if (owner) ZEF_CO_TRY(refuse_group_key(*owner));
  if (!owner) {  // the key is saved before any request names it
    ZEF_CO_TRY_ASSIGN(const auto& key, or_storage(keys_.new_key()));
    owner = key.public_key();
  }
  ZEF_CO_TRY_ASSIGN(auto& completed, co_await driver->open(*owner, funding));
  const Uid uid = std::get<OpenAccount>(completed.request.operation).new_id;
  if (!label.empty())
    if (const auto set = file_.set_label(uid, label); !set && set.error().kind != ErrorKind::not_found)
      co_return std::unexpected(storage(set.error()));
  co_return Opened{uid, std::move(completed)};
}

Task<Outcome<Completed>> Accounts::rotate(Uid account) {
  ZEF_CO_TRY_ASSIGN(const auto& driver, drivers_.signer_of(account));
  if (driver->is_member())
    co_return failed(FailureKind::invalid,
                     fmt::format("account {} is shared, so a key is replaced by changing its group", account.text()));
  ZEF_CO_TRY_ASSIGN(auto& key, or_storage(keys_.new_key()));
  co_return co_await driver->rotate(std::move(key));
}

Task<Outcome<Completed>> Accounts::give(Uid account, PublicKey new_owner) {
  ZEF_CO_TRY(co_await finish_incoming(account));
  ZEF_CO_TRY_ASSIGN(const auto& driver, drivers_.signer_of(account));
  ZEF_CO_TRY(refuse_group_key(new_owner));
  auto completed = co_await driver->run(ChangeOwner{new_owner});
  drivers_.forget_idle(account);  // the new owner may be another key of this wallet
  co_return completed;
}

Task<Outcome<AccountView>> Accounts::adopt(Uid account, std::string label) {
  ZEF_CO_TRY_ASSIGN(auto& added, co_await take_in(account, std::move(label)));
  if (added.group) ZEF_CO_TRY(or_storage(file_.accept_group(account, added.chain.owner)));
  added.outvoted = false;
  co_return std::move(added);
}

Task<Outcome<AccountView>> Accounts::take_in(Uid account_uid, std::string label) {
  if (!drivers_.is_connected()) co_return failed(FailureKind::unavailable, not_connected);
  ZEF_CO_TRY_ASSIGN(const auto& summary, co_await read_open_account(drivers_.quorum(), account_uid));
  ZEF_CO_TRY_ASSIGN(const auto& mine, co_await learn_owner(account_uid, summary.next, *summary.owner));
  if (!mine)
    co_return failed(FailureKind::not_owner,
                     fmt::format("account {} belongs to a key that is not in this wallet", account_uid.text()));
  ZEF_CO_TRY(or_storage(file_.put_account(unsynced_chain(account_uid, summary), label)));
  drivers_.forget_idle(account_uid);
  co_return or_storage(view(account_uid));
}

Task<Outcome<void>> Accounts::confirm_phrase() {
  ZEF_CO_TRY_ASSIGN(auto& views, or_storage(all()));
  std::erase_if(
      views, [](const AccountView& view) { return !view.owned || !view.by_phrase || !view.announced || view.pending; });
  const auto richest = std::ranges::max_element(views, {}, [](const AccountView& view) { return view.chain.balance; });
  if (richest != views.end())
    if (auto read = co_await follow_owner(richest->uid); !read && read.error().kind != FailureKind::not_found)
      co_return read;
  const auto checked = keys_.check_phrase();
  if (checked || checked.error().kind != ErrorKind::refused) co_return or_storage(checked);
  co_return failed(FailureKind::not_owner, checked.error().message);
}

Outcome<void> Accounts::refuse_group_key(const PublicKey& owner) {
  ZEF_TRY(refuse_network_id(drivers_.network().id, ChangeOwner{owner}));
  ZEF_TRY_ASSIGN(const auto& stored, or_storage(file_.group(owner)));
  if (!stored) return {};
  return failed(FailureKind::invalid,
                "the new owner is a group; use 'zef wallet share' or 'zef wallet open --member', which record its "
                "description on the ledger first");
}

Task<Outcome<bool>> Accounts::learn_owner(Uid account, SequenceNumber next, PublicKey owner) {
  ZEF_CO_TRY_ASSIGN(const bool known, or_storage(keys_.acts_for(owner)));
  if (known) co_return true;
  ZEF_CO_TRY_ASSIGN(const auto& group, co_await find_owning_group(drivers_.quorum(), std::move(account), next, owner));
  co_return group ? or_storage(keys_.recognise_group(*group)) : Outcome<bool>(false);
}

Task<Outcome<void>> Accounts::follow_owner(Uid account) {
  ZEF_CO_TRY(drivers_.driver_of(account));
  ZEF_CO_TRY_ASSIGN(const auto& found, co_await drivers_.quorum().query_account(account));
  ZEF_CO_TRY_ASSIGN(const auto& driver, drivers_.driver_of(account));
  const ChainState known = driver->chain();
  if (!found.owner || *found.owner == known.owner || found.next <= known.next) co_return Outcome<void>{};
  if (driver->pending()) ZEF_CO_TRY(co_await driver->refresh());  // finds out what became of it
  ZEF_CO_TRY(co_await learn_owner(account, found.next, *found.owner));
  ZEF_CO_TRY(or_storage(file_.put_account(unsynced_chain(account, found), "")));
  drivers_.forget_idle(account);
  co_return Outcome<void>{};
}

}  // namespace zef::wallet
