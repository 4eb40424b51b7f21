#include "wallet/shared/shared_accounts.h"

#include <fmt/core.h>

#include <algorithm>

#include "client/account/groups.h"
#include "protocol/signing.h"
#include "wallet/accounts/drivers.h"
#include "wallet/accounts/openings.h"
#include "wallet/shared/drafting.h"

namespace zef::wallet {

Task<Outcome<AccountView>> SharedAccounts::refresh(Uid account) {
  ZEF_CO_TRY(co_await accounts_.follow_owner(account));
  co_return or_storage(accounts_.view(account));
}

Task<Outcome<AccountView>> SharedAccounts::peek(Uid account) {
  ZEF_CO_TRY_ASSIGN(auto& view, or_storage(accounts_.view(account)));
  ZEF_CO_TRY_ASSIGN(const auto& found, co_await drivers_.quorum().query_account(account));
  if (!found.owner || *found.owner == view.chain.owner || found.next <= view.chain.next) co_return std::move(view);
  view.watched = false;
  view.members.clear();
  ZEF_CO_TRY_SET(view.owned, or_storage(keys_.has_key(*found.owner)));
  ZEF_CO_TRY_SET(view.group, co_await find_owning_group(drivers_.quorum(), account, found.next, *found.owner));
  for (std::size_t member = 0; view.group && member < view.group->keys.size(); ++member) {
    ZEF_CO_TRY_ASSIGN(const bool is_own, or_storage(keys_.has_key(view.group->keys[member])));
    if (is_own) view.members.push_back(static_cast<std::uint8_t>(member));
  }
  if (view.members.empty()) view.group.reset();
  co_return std::move(view);
}

Task<Outcome<AccountView>> SharedAccounts::adopt(Uid account, Group group, std::string label) {
  ZEF_CO_TRY_ASSIGN(const auto& found, co_await read_open_account(drivers_.quorum(), account));
  if (found.owner != group_key(group))
    co_return failed(FailureKind::not_owner,
                     fmt::format("account {} does not belong to these members with this threshold", account.text()));
  ZEF_CO_TRY(or_storage(keys_.recognise_group(group)));
  co_return co_await accounts_.adopt(std::move(account), std::move(label));
}

// ---- plans

Task<Outcome<std::vector<Step>>> SharedAccounts::plan_sharing(Uid account, Group group) {
  const PublicKey owner = group_key(group);
  return plan(std::move(account), std::move(group), ChangeOwner{owner});
}

Task<Outcome<std::vector<Step>>> SharedAccounts::plan_opening(Uid parent, Group group, Amount funding) {
  const PublicKey owner = group_key(group);
  return plan(std::move(parent), std::move(group), OpenAccount{{}, owner, funding});
}

Task<Outcome<std::vector<Step>>> SharedAccounts::plan(Uid account, Group group, Operation giving) {
  QuorumDriver& quorum = drivers_.quorum();
  ZEF_CO_TRY(refuse_network_id(drivers_.network().id, giving, group));
  if (std::holds_alternative<ChangeOwner>(giving)) ZEF_CO_TRY(co_await accounts_.finish_incoming(account));
  ZEF_CO_TRY_ASSIGN(const auto& driver, drivers_.signer_of(account));
  if (const auto finished = co_await driver->finish_pending(); !finished && driver->pending())
    co_return std::unexpected(finished.error());
  ZEF_CO_TRY_ASSIGN(const auto& view, co_await refresh(account));
  ZEF_CO_TRY_ASSIGN(const auto& found, co_await quorum.read_account(account, Fresh::operations));
  const PublicKey owner = group_key(group);
  const bool stays = std::holds_alternative<ChangeOwner>(giving) && found.owner == owner;
  if (found.closed) co_return failed(FailureKind::closed, fmt::format("account {} is closed", account.text()));
  if (!view.held() && !view.watched && !stays)
    co_return failed(FailureKind::not_owner,
                     fmt::format("account {} belongs to a key that is not in this wallet", account.text()));
  ZEF_CO_TRY_ASSIGN(const auto& described,
                    co_await (stays ? find_owning_group(quorum, account, found.next, owner)
                                    : find_description(quorum, account, found.next, owner, recent_pages)));
  std::vector<Step> steps;
  if (!described) steps.push_back({description_of(group)});
  if (!stays) steps.push_back({std::move(giving), group});
  // The description is not paid for if what follows it would be refused.
  ChainState chain{account, view.chain.owner, found.next, found.head, found.proven_balance};
  for (const Step& step : steps) ZEF_CO_TRY(advance(quorum.network(), chain, step));
  ZEF_CO_TRY(or_storage(keys_.recognise_group(group)));
  co_return steps;
}

Task<Outcome<std::vector<Step>>> SharedAccounts::plan_instance(Uid from, std::vector<Uid> accounts,
                                                               Functionality functionality) {
  ZEF_CO_TRY_ASSIGN(auto& terms, co_await instances_.terms_for(from, std::move(accounts), std::move(functionality)));
  co_return std::vector<Step>(1, Step{std::move(terms)});
}

Task<Outcome<std::vector<Step>>> SharedAccounts::plan_lock(Uid instance, Uid account) {
  if (const auto view = accounts_.view(account); view && view->watched)
    co_return failed(FailureKind::invalid,
                     "a lock needs a key that is online, so a watch-only wallet cannot propose it");
  ZEF_CO_TRY_ASSIGN(const auto& delegate, co_await instances_.delegate_for(instance, account));
  co_return std::vector<Step>(1, Step{LockInto{instance, delegate}});
}

Task<Outcome<Step>> SharedAccounts::plan_skip(Uid account) {
  ZEF_CO_TRY_ASSIGN(const auto& view, or_storage(accounts_.view(account)));
  ZEF_CO_TRY_ASSIGN(const auto& found, co_await drivers_.quorum().query_account(account));
  if (!view.pending || view.locked_into)
    co_return Step{.operation = Skip{}, .number = std::max(found.next, view.chain.next)};
  co_return Step{.operation = Skip{}, .number = view.sequel.value_or(*view.pending).sequence_number};
}

Task<Outcome<Completed>> SharedAccounts::run(Uid account, Step step) {
  const PrioritySemaphore::Pass turn = co_await drivers_.turn_to_pay(account);
  ZEF_CO_TRY_ASSIGN(const auto& driver, drivers_.signer_of(account));
  if (step.number) co_return co_await driver->skip(*step.number);
  const auto* open = std::get_if<OpenAccount>(&step.operation);
  auto completed =
      co_await (open != nullptr ? driver->open(open->new_owner, open->funding) : driver->run(step.operation));
  drivers_.forget_idle(account);
  co_return completed;
}

// ---- orders

Outcome<Membership> SharedAccounts::membership(const Uid& account, const PublicKey& owner) {
  ZEF_TRY_ASSIGN(auto& found, or_storage(keys_.membership_of(owner)));
  if (!found)
    return failed(FailureKind::not_owner,
                  fmt::format("account {} does not belong to a group with a key of this wallet", account.text()));
  return std::move(*found);
}

Task<Outcome<std::optional<Proof>>> SharedAccounts::start_for(Operation operation) {
  const auto* lock = std::get_if<LockInto>(&operation);
  if (lock == nullptr) co_return std::nullopt;
  co_return co_await instances_.driver().start_proof(lock->instance);
}

Task<Outcome<std::vector<DraftOrder>>> SharedAccounts::propose(Uid account, std::vector<Step> steps) {
  ZEF_CHECK(!steps.empty());
  for (const Step& step : steps) ZEF_CO_TRY(refuse_network_id(drivers_.network().id, step.operation, step.new_group));
  ZEF_CO_TRY_ASSIGN(const auto& view, co_await refresh(account));
  if (view.watched) co_return co_await propose_unsigned(account, std::move(steps));
  ZEF_CO_TRY_ASSIGN(const auto& start, co_await start_for(steps.front().operation));
  ZEF_CO_TRY_ASSIGN(const auto& drafter, drivers_.signer_of(account));
  ZEF_CO_TRY_ASSIGN(auto& request, co_await drafter->draft(steps.front().operation, start));
  ZEF_CO_TRY(co_await check_number(drivers_.quorum(), steps.front(), account, request.sequence_number));
  ZEF_CO_TRY_ASSIGN(const auto& driver, drivers_.signer_of(account));
  const Network& network = drivers_.quorum().network();
  ChainState chain = driver->chain();
  ZEF_CO_TRY_ASSIGN(const auto& member, membership(account, chain.owner));
  std::vector<DraftOrder> orders;
  for (Step& step : steps) {
    if (const PublicKey* owner = new_owner_of(step.operation); owner != nullptr && !step.new_group)
      ZEF_CO_TRY(accounts_.refuse_group_key(*owner));
    if (!orders.empty()) {
      chain = chain_after(network, chain, orders.back().request);
      ChainState after = chain;
      ZEF_CO_TRY_SET(request, advance(network, after, step));
    }
    ZEF_CO_TRY_SET(request, as_approved_before(file_, request));
    ZEF_CO_TRY(drivers_.policy().check_fee(drivers_.network(), request));
    orders.push_back({request,
                      member.group,
                      {},
                      orders.empty() ? start : std::nullopt,
                      std::move(step.new_group),
                      draft_round(drivers_.executor().wall_now(), drivers_.quorum().rng())});
  }
  for (DraftOrder& order : orders) ZEF_CO_TRY(sign(order));
  co_return orders;
}

Task<Outcome<std::optional<Completed>>> SharedAccounts::approve(DraftOrder& order) {
  const Uid account = order.request.account;
  for (const auto& group : {std::optional(order.group), order.new_group, described_by(order.request.operation)})
    if (group && group->keys.size() > 1) ZEF_CO_TRY(or_storage(keys_.recognise_group(*group)));
  ZEF_CO_TRY_ASSIGN(const auto& stored, or_storage(file_.account(account)));
  ZEF_CO_TRY_ASSIGN(const auto& view, co_await (stored ? refresh(account) : accounts_.take_in(account)));
  ZEF_CO_TRY_SET(order.start, co_await start_for(order.request.operation));  // the file's is not verified
  ZEF_CO_TRY_ASSIGN(const auto& driver, drivers_.signer_of(account));
  ZEF_CO_TRY_ASSIGN(auto& executed, co_await driver->examine(order.request, order.start));
  if (executed) co_return std::move(executed);
  ZEF_CO_TRY(sign(order));
  if (!stored && view.group == order.group) ZEF_CO_TRY(or_storage(file_.accept_group(account, view.chain.owner)));
  co_return std::nullopt;
}

DraftOrder SharedAccounts::renewed(DraftOrder order, const Contended& contended) {
  const Round earlier = std::max(order.attempt.value_or(DraftRound{}).round, contended.round);
  if (const auto& lock = contended.lock; lock && lock->request() != order.request)
    order = {.request = lock->request(), .group = order.group, .start = lock->order.order.proof};
  order.approvals.clear();
  order.attempt = draft_round(drivers_.executor().wall_now(), drivers_.quorum().rng());
  order.attempt->round = std::max(order.attempt->round, Round(earlier.value() + 1));
  return order;
}

Task<Outcome<std::optional<Completed>>> SharedAccounts::submit(DraftOrder order) {
  const Uid account = order.request.account;
  ZEF_CO_TRY_ASSIGN(const auto& keys, keys_for(order));
  if (keys.empty()) ZEF_CO_TRY_SET(order.start, co_await start_for(order.request.operation));
  ZEF_CO_TRY_ASSIGN(auto& complete, signed_order(order, drivers_.network().id));
  // Without a key, the wallet records nothing: the order file is enough to resume.
  std::optional<AccountDriver> keyless;
  if (keys.empty()) keyless.emplace(drivers_.quorum(), ChainState{.account = account}, std::nullopt);
  ZEF_CO_TRY_ASSIGN(const auto& driver, keyless ? &*keyless : drivers_.signer_of(account));
  if (const auto* lock = std::get_if<LockInto>(&order.request.operation)) {
    ZEF_CO_TRY_ASSIGN(const auto& certificate, co_await driver->submit_lock(std::move(complete)));
    ZEF_CO_TRY(co_await instances_.driver().show_locks(lock->instance, std::vector<Certificate>(1, certificate)));
    co_return std::nullopt;
  }
  ZEF_CO_TRY_ASSIGN(auto& completed, co_await driver->submit(std::move(complete)));
  drivers_.forget_idle(account);  // the new owner may be a key of this wallet
  co_return std::move(completed);
}

Task<Outcome<bool>> SharedAccounts::is_dispensable(DraftOrder order) {
  const Request& request = order.request;
  ZEF_CO_TRY_ASSIGN(const auto& approved, or_storage(file_.approved(request.account, request.sequence_number)));
  const auto view = accounts_.view(request.account);
  const bool is_signed_elsewhere = view && view->watched && !order.approvals.empty();
  if (!is_signed_elsewhere && std::ranges::find(approved, request) != approved.end()) co_return true;
  ZEF_CO_TRY_ASSIGN(const auto& found, co_await drivers_.quorum().query_account(request.account));
  co_return found.next > request.sequence_number;
}

}  // namespace zef::wallet
