#include "shop/custody.h"

#include <fmt/format.h>

#include <array>

#include "wallet/file/storage_failure.h"

namespace zef::shop {

using client::AccountSummary;
using client::FailureKind;
using client::Outcome;
using protocol::Uid;

namespace {

std::unexpected<client::Failure> owner_is_changing(const Uid& account) {
  return client::failed(FailureKind::unavailable,
                        fmt::format("the owner of account {} is changing; retry shortly", account.text()));
}

// Whether the wallet itself has signed away the account, and has not completed that operation yet.
bool is_leaving(wallet::Wallet& ours, const wallet::AccountView& view) {
  if (!view.pending) return false;
  const auto* change = std::get_if<protocol::ChangeOwner>(&view.pending->operation);
  return change != nullptr ? !ours.keys().has_key(change->new_owner).value_or(false)
                           : std::holds_alternative<protocol::CloseAccount>(view.pending->operation);
}

}  // namespace

std::string_view name_of(Custody custody) {
  constexpr std::array<std::string_view, 5> names{"owned", "shared", "watched", "taken", "closed"};
  return names.at(static_cast<std::size_t>(custody));
}

Custody custody_of(const wallet::AccountView& view) {
  if (view.chain.closed) return Custody::closed;
  if (!view.is_ours()) return Custody::taken;
  if (view.group) return Custody::shared;
  return view.watched ? Custody::watched : Custody::owned;
}

Task<Outcome<Holding>> CustodyCheck::read(Uid account) {
  auto state = co_await session_.quorum->read_account(account, client::Fresh::operations);
  co_return co_await judge(std::move(account), std::move(state));
}

Task<Outcome<Holding>> CustodyCheck::read_settled(Uid account) {
  auto state = co_await session_.quorum->read_account(account, client::Fresh::operations);
  ZEF_CO_TRY_ASSIGN(const auto& view, wallet::or_storage(session_.wallet->accounts().view(account)));
  if (is_leaving(*session_.wallet, view)) co_return owner_is_changing(account);
  const bool foreign = state && state->pending && !view.pending && state->next >= view.chain.next;
  if (foreign && state->pending != unfinishable_[account]) {
    const protocol::Hash pending = *state->pending;
    const auto synced = co_await session_.wallet->accounts().sync(account);
    state = co_await session_.quorum->read_account(account, client::Fresh::operations);
    if (state && state->pending == pending) {
      if (!synced && synced.error().kind == FailureKind::unavailable) co_return std::unexpected(synced.error());
      unfinishable_[account] = pending;
    }
  }
  co_return co_await judge(std::move(account), std::move(state));
}

Task<Outcome<Holding>> CustodyCheck::judge(Uid account, Outcome<AccountSummary> state) {
  if (!state && state.error().kind != FailureKind::not_found) co_return std::unexpected(state.error());
  ZEF_CO_TRY_ASSIGN(const auto& view, wallet::or_storage(session_.wallet->accounts().view(account)));
  Verdict verdict{view.chain.owner, {custody_of(view), view.chain.next}};
  // Otherwise the wallet knows more than the validators that responded, as while the account is being opened.
  if (state && (state->owner || state->closed) && state->next >= view.chain.next) {
    const auto known = verdicts_.find(account);
    const bool as_before = known != verdicts_.end() && known->second.owner == state->owner &&
                           state->closed == (known->second.holding.custody == Custody::closed);
    if (as_before) {
      verdict.holding.custody = known->second.holding.custody;
    } else if (state->closed || state->owner != view.chain.owner || is_lost(verdict.holding.custody)) {
      ZEF_CO_TRY_SET(verdict.holding.custody, co_await examine_new_owner(*state));
    }
    verdict.owner = state->owner;
    verdict.holding.next = state->next;
  }
  Verdict& newest = verdicts_.try_emplace(account, verdict).first->second;
  if (verdict.holding.next >= newest.holding.next) newest = verdict;
  co_return newest.holding;
}

// Synchronising recognises further keys of the phrase, and take_in() finds the description of a group.
Task<Outcome<Custody>> CustodyCheck::examine_new_owner(AccountSummary state) {
  wallet::Wallet& ours = *session_.wallet;
  const auto synced = co_await ours.accounts().sync(state.account);
  if (state.closed) co_return Custody::closed;
  ZEF_CO_TRY_ASSIGN(const auto& view, wallet::or_storage(ours.accounts().view(state.account)));
  if (view.chain.next >= state.next && !is_lost(custody_of(view))) co_return custody_of(view);
  if (!synced && view.pending) co_return std::unexpected(synced.error());
  const auto adopted = co_await ours.accounts().take_in(state.account);
  if (adopted && adopted->chain.next >= state.next) co_return custody_of(*adopted);
  if (adopted) co_return owner_is_changing(state.account);
  if (adopted.error().kind == FailureKind::closed) co_return Custody::closed;
  if (adopted.error().kind == FailureKind::not_owner && !ours.keys().has_key(state.owner.value()).value_or(true))
    co_return Custody::taken;
  co_return std::unexpected(adopted.error());
}

}  // namespace zef::shop
