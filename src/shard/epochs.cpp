// Accounts between epochs: rules E3 to E6 (docs/epochs.md). What a later certificate does (E7) stands in proofs.cpp.
#include <algorithm>

#include "base/mutant.h"
#include "shard/state.h"

namespace zef::shard {

// E5, E6. A vote that was made before is given again whatever this says.
Ruled<> Shard::State::check_epoch(const AccountRecord& account, const Request& request) const {
  const Epoch here(account.epoch);
  const bool is_late =
      request.epoch < here && account.entrance && request.sequence_number.value() <= account.entrance->at.value() + 1;
  if ((account.left && !mutant("leaving_binds_not")) ||
      (request.epoch != here && (!is_late || mutant("old_requests_refused"))))
    return refuse(WrongEpoch{Epoch(account.epoch + (account.left ? 1U : 0U))});
  const auto bound = account.bound();
  if (bound.empty()) return {};
  if (bound.size() == 1 && bound[0].request == request) return {};
  return refuse(PreviousRequestPending{bound[0].request});
}

namespace {

// E9: an account that is locked in its epoch stays there until it is certain what becomes of the lock.
bool is_held(const Pending& pending, const AccountRecord& account, const Commit* aborted) {
  const auto* lock = std::get_if<LockInto>(&pending.request.operation);
  if (lock == nullptr || account.left || pending.request.epoch.value() != account.epoch) return false;
  return aborted == nullptr || aborted->epoch != pending.request.epoch ||
         aborted->proposal.instance != lock->instance || !std::holds_alternative<Aborted>(aborted->proposal.decision);
}

}  // namespace

Outcome Shard::leave(const Uid& uid, Epoch epoch, const Commit* aborted) {
  AccountRecord* account = state_->find(uid);
  if (state_->network->newest().epoch <= epoch) return {.answer = Refusal(WrongEpoch{state_->network->newest().epoch})};
  if (account != nullptr && account->closed) return {.answer = Refusal(AccountClosed{account->next, account->head})};
  if (account == nullptr || !account->owner) return {.answer = Refusal(InactiveAccount{uid})};
  if (account->epoch < epoch.value()) return {.answer = Refusal(WrongEpoch{Epoch(account->epoch)})};

  Outcome outcome;
  Standing standing{.account = uid, .epoch = epoch, .next = account->next, .head = account->head, .pending = {}};
  if (const Pending* pending = account->pending.get(); pending != nullptr && !mutant("pending_unsaid")) {
    // Without it the next committee would have to believe this validator.
    if (!pending->by_owner) return {.answer = Refusal(PreviousRequestPending{pending->request})};
    RequestOrder order{
        .request = pending->request, .owner = *account->owner, .signature = *pending->by_owner, .proof = {}};
    if (account->epoch == epoch.value() && is_held(*pending, *account, aborted) && !mutant("locked_leaves"))
      return {.answer = Refusal(AccountLocked{std::move(order)})};
    standing.pending.push_back(std::move(order));
  } else {
    const auto bound = account->bound();
    standing.pending.assign(bound.begin(), bound.end());
  }
  if (account->epoch == epoch.value() && !account->left) {
    state_->apply_leaving(uid, *account);
    outcome.records.emplace_back(Left{uid});
  }
  outcome.answer = std::move(standing);
  return outcome;
}

Outcome Shard::enter(const VerifiedStandings& standings) {
  const Uid& uid = standings.account();
  const Epoch next(standings.left().value() + 1);
  AccountRecord* account = state_->find(uid);
  if (account != nullptr && account->closed) return {.answer = state_->account_state(uid, *account)};
  if (account == nullptr || !account->owner) return {.answer = Refusal(InactiveAccount{uid})};
  if (account->epoch >= next.value()) return {.answer = state_->account_state(uid, *account)};
  if (standings.highest() > account->next && !mutant("behind"))
    return {.answer = Refusal(MissingOperations{account->next})};
  if (account->epoch < standings.left().value() && !standings.vouch_for(*state_->network, account->next, account->head))
    return {.answer =
                Refusal(Unavailable{"members of the epoch that is left do not agree on this account's past yet"})};

  std::vector<RequestOrder> bound = standings.bound(*state_->network, account->next, account->head, *account->owner);
  if (mutant("bound_ignored")) bound.clear();
  Outcome outcome;
  Entered record{.account = uid, .epoch = next, .bound = {}};
  record.bound.assign(bound.begin(), bound.end());
  state_->apply_entrance(uid, *account, next, std::move(bound));
  outcome.records.emplace_back(std::move(record));
  outcome.answer = state_->account_state(uid, *account);
  return outcome;
}

void Shard::State::apply_leaving(const Uid& uid, AccountRecord& account) {
  touch(uid, account);
  account.left = true;
}

// Votes of the old epoch are forgotten: whoever asks for the standing there is told the bound.
void Shard::State::apply_entrance(const Uid& uid, AccountRecord& account, Epoch epoch,
                                  std::vector<RequestOrder> bound) {
  touch(uid, account);
  account.epoch = static_cast<std::uint32_t>(epoch.value());
  account.left = false;
  account.pending.reset();
  account.entrance = std::make_unique<Entrance>(Entrance{account.next, std::move(bound)});
}

Epoch Shard::votes_in(const Uid& uid) const {
  const AccountRecord* account = state_->find(uid);
  return account == nullptr ? first_epoch : Epoch(account->epoch + (account->left ? 1U : 0U));
}

std::vector<Uid> Shard::behind(Epoch epoch, const std::optional<Uid>& after, std::size_t limit) const {
  std::vector<Uid> found;
  for (const auto& [uid, account] : state_->accounts)
    if (account.owner && account.epoch < epoch.value() && (!after || *after < uid)) found.push_back(uid);
  const std::size_t count = std::min(limit, found.size());
  std::ranges::partial_sort(found, found.begin() + static_cast<std::ptrdiff_t>(count));
  found.resize(count);
  return found;
}

void Shard::keep_signatures() { state_->keeps_signatures = true; }

}  // namespace zef::shard
