// Completes interrupted operations, and lets a repeated command recognise its own instead of signing a second one. The
// driver recognises an equal operation by itself, but a new key, UID or order makes the second one differ from the first.
#include <algorithm>

#include "base/mutant.h"
#include "base/parallel.h"
#include "client/account/groups.h"
#include "client/account/order_file.h"
#include "client/tags.h"
#include "net/flow.h"
#include "wallet/accounts.h"
#include "wallet/accounts/drivers.h"

namespace zef::wallet {
namespace {

// The group with this key, if it differs from `before` in all of the wallet's keys and in nothing else.
Result<std::optional<Group>> rotation_of(WalletFile& file, const Group& before, const PublicKey& owner) {
  ZEF_TRY_ASSIGN(const auto& old, file.group(group_key(before)));
  ZEF_TRY_ASSIGN(auto& next, file.group(owner));
  if (!old || !next || !next->by_phrase || next->group.threshold != before.threshold ||
      next->group.keys.size() != before.keys.size() || next->members.size() != old->members.size())
    return std::nullopt;
  for (std::size_t member = 0; member < before.keys.size(); ++member) {
    const bool own = std::ranges::find(old->members, member) != old->members.end();
    if (own == member_index(next->group, before.keys[member]).has_value()) return std::nullopt;
  }
  return std::move(next->group);
}

}  // namespace

Outcome<std::optional<Unfinished>> Accounts::unfinished(const Uid& account) {
  ZEF_TRY_ASSIGN(const auto& view, or_storage(this->view(account)));
  ZEF_TRY_ASSIGN(const auto& stored, or_storage(file_.unfinished(account)));
  if (view.sequel) {
    ZEF_TRY_ASSIGN(const auto& sequel, or_storage(file_.sequel(account)));
    const bool is_unpaid = stored && view.chain.next == stored->request.sequence_number;
    const Balance cost =
        cost_of(drivers_.network(), *view.sequel) + (is_unpaid ? cost_of(drivers_.network(), stored->request) : 0);
    const bool referenced = !sequel.value().references.empty();
    return Unfinished{.request = *view.sequel,
                      .group = view.group,
                      .empties = view.chain.balance <= cost,
                      .has_reference = referenced,
                      .may_have_reference = referenced};
  }
  if (!stored && !view.approved) return std::nullopt;
  Unfinished found{.request = stored ? stored->request : *view.approved, .group = view.group};
  const Request& request = found.request;
  ZEF_TRY_ASSIGN(const bool reported, or_storage(file_.is_reported(request)));
  if (reported && !mutant("reported_is_repeat")) return std::nullopt;
  if (drivers_.is_awaited(account)) return std::nullopt;  // its own call is about to report it
  // The order of a lock keeps its operation when the instance's decision takes its place.
  if (std::holds_alternative<LockInto>((stored ? stored->order->request : request).operation)) return std::nullopt;
  if (stored) found.group = stored->order->approved ? std::optional(stored->order->approved->group) : std::nullopt;
  ZEF_TRY_SET(found.has_reference, or_storage(file_.has_reference(request)));
  ZEF_TRY_SET(found.may_have_reference, or_storage(file_.may_have_reference(request)));
  const bool debited = view.chain.next > request.sequence_number;
  found.empties = view.chain.balance <= (debited ? 0 : cost_of(drivers_.network(), request));
  if (const PublicKey* owner = new_owner_of(request.operation))
    ZEF_TRY_SET(found.for_own_key, or_storage(keys_.has_key(*owner)));
  const auto* change = std::get_if<ChangeOwner>(&request.operation);
  const auto described = described_by(request.operation);
  if (found.group && (change != nullptr || described)) {
    const PublicKey owner = described ? group_key(*described) : change->new_owner;
    ZEF_TRY_SET(found.rotated, or_storage(rotation_of(file_, *found.group, owner)));
  }
  return found;
}

Task<Outcome<std::optional<Completed>>> Accounts::resume(Request request) {
  const Uid account = request.account;
  ZEF_CO_TRY_ASSIGN(const auto& driver, drivers_.signer_of(account));
  const bool is_sequel = driver->sequel() && driver->sequel()->request == request;
  if (!is_sequel && !driver->pending()) co_return co_await resume_approved(std::move(request));
  if (!is_sequel && driver->pending()->request != request) co_return std::nullopt;
  auto done = co_await (is_sequel ? driver->run_sequel() : driver->submit(SavedOrder(*driver->pending())));
  const bool lost = !done && done.error().kind == FailureKind::out_of_date && !driver->pending();
  drivers_.forget_idle(account);  // the new owner may be a key of this wallet
  if (lost) co_return std::nullopt;
  co_return done;
}

// Another member may have been interrupted while it submitted the order.
Task<Outcome<std::optional<Completed>>> Accounts::resume_approved(Request request) {
  ZEF_CO_TRY_ASSIGN(const auto& found, co_await drivers_.quorum().query_account(request.account));
  if (found.next != request.sequence_number || !has_votes(found)) co_return std::nullopt;
  ZEF_CO_TRY_ASSIGN(const auto& driver, drivers_.signer_of(request.account));
  ZEF_CO_TRY(co_await driver->finish_others());
  if (driver->chain().next <= request.sequence_number) co_return std::nullopt;
  drivers_.forget_idle(request.account);
  auto done = co_await find_executed(drivers_.quorum(), std::move(request));
  if (!done && done.error().kind == FailureKind::out_of_date) co_return std::nullopt;
  co_return done;
}

Task<Outcome<void>> Accounts::finish_others(Uid account) {
  ZEF_CO_TRY_ASSIGN(const auto& driver, drivers_.driver_of(account));
  co_return co_await driver->finish_others();
}

Task<Outcome<void>> Accounts::finish_own(Uid account) {
  ZEF_CO_TRY_ASSIGN(const auto& driver, drivers_.driver_of(account));
  auto finished = co_await driver->finish_pending();
  // "Never happened" is an end as well.
  co_return !finished && finished.error().kind == FailureKind::out_of_date ? Outcome<void>{} : std::move(finished);
}

Task<Outcome<void>> Accounts::finish_incoming(Uid account) {
  ZEF_CO_TRY_ASSIGN(const auto& payers, or_storage(file_.unfinished_accounts()));
  for (const Uid& payer : payers) {
    ZEF_CO_TRY_ASSIGN(const auto& stored, or_storage(file_.unfinished(payer)));
    ZEF_CO_TRY_ASSIGN(const auto& sequel, or_storage(file_.sequel(payer)));
    const Request* request = sequel ? &sequel->request : stored ? &stored->request : nullptr;
    if (payer != account && request != nullptr && !payments_of(request, account).empty())
      ZEF_CO_TRY(co_await finish_own(payer));
  }
  co_return Outcome<void>{};
}

Task<Outcome<std::size_t>> Accounts::finish_pending() {
  if (!drivers_.is_connected()) co_return failed(FailureKind::unavailable, not_connected);
  ZEF_CO_TRY_ASSIGN(auto& accounts, or_storage(file_.unfinished_accounts()));
  // What is locked waits for its instance.
  std::erase_if(accounts, [&](const Uid& uid) {
    const auto driver = drivers_.driver_of(uid);
    return driver && (*driver)->locked_into() && (*driver)->lock();
  });
  constexpr std::size_t accounts_at_once = 64;
  std::vector<std::optional<Outcome<void>>> outcomes(accounts.size());
  co_await in_parallel(drivers_.executor(), accounts.size(), accounts_at_once,
                       [&](std::size_t i) { return net::detail::keep_result(finish_own(accounts[i]), outcomes[i]); });
  for (const auto& outcome : outcomes) ZEF_CO_TRY(*outcome);
  co_return accounts.size();
}

}  // namespace zef::wallet
