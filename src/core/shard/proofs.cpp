// Rules C: from a certificate to its execution (docs/reference/protocol.md, section 5).
//
// judge() decides, and apply_execution() executes. A proof that contradicts a certified request is evidence of
// equivocation (C5): a different request at an executed number, a different `previous`, or a request after a close,
// even one in the same proof. No part of such a proof is executed, because a Byzantine quorum vouches for nothing. A
// request that is impossible by itself makes the certificate invalid, at every validator alike.
#include "base/mutant.h"
#include "protocol/votes.h"
#include "shard/state.h"

namespace zef::shard {

namespace {

// I2: a UID is created at most once, by the request that it spells out. A function of the request alone; what else
// execution needs (amounts that fit, operations that are supported) every VerifiedProof has. Balance and fees do not
// matter (C3).
RuleResult<> check_new_uid(const Request& request) {
  const auto* open = std::get_if<OpenAccount>(&request.operation);
  const auto* start = std::get_if<StartInstance>(&request.operation);
  if ((open == nullptr && start == nullptr) || mutant("uid_unchecked")) return {};
  if (!check_child(request, open != nullptr ? open->new_id : start->new_id))
    return refuse(InvalidCertificate{"the new UID does not match the request"});
  return {};
}

SequenceNumber after(SequenceNumber number) { return SequenceNumber(number.value() + 1); }

}  // namespace

// Only the newest committee can contradict the history of a closed account.
Epoch Shard::State::trusted_from(const AccountRecord& account) const {
  return account.closed ? network->newest().epoch : Epoch(account.epoch);
}

Admissibility Shard::State::judge(const Uid& uid, std::span<const VerifiedProof::Item> items, Epoch certified) {
  ZEF_CHECK(!items.empty());
  AccountRecord* account = find(uid);
  if (account == nullptr || (!account->owner && !account->closed))
    return Refusal(InactiveAccount{uid});  // C2: not opened yet
  const SequenceNumber first = items.front().request->sequence_number;
  if (certified < trusted_from(*account) && !mutant("old_certificates")) return judge_old(*account, items);
  if (first > account->next) {  // C2: requests are executed in sequence
    if (account->closed) return Conflict{first};
    return Refusal(MissingOperations{account->next});
  }

  std::size_t from = 0;
  for (; from < items.size() && items[from].request->sequence_number < account->next; ++from) {  // C1: already done?
    const SequenceNumber at = items[from].request->sequence_number;
    const Fingerprint* executed = account->executed_at(at);
    // T6: the hash of a later request covers the forgotten ones.
    if (executed == nullptr && (from + 1 == items.size() || mutant("forgotten_skips_proof")))
      return AlreadyDone{.forgotten = true};
    if (executed == nullptr || *executed == fingerprint_of(items[from].hash)) continue;
    if (mutant("c5_executes")) return Executable{account, from};
    return Conflict{at};  // C5: a different request was executed at this number
  }
  if (from == items.size()) return AlreadyDone{};

  const Request& newest = *items[from].request;
  if (account->closed || (newest.previous != account->head && !mutant("ignore_previous")))
    return Conflict{newest.sequence_number};  // C5: it follows a close, or a different history
  for (std::size_t i = from; i < items.size(); ++i) {
    const Request& request = *items[i].request;
    if (auto ok = check_new_uid(request); !ok) return std::move(ok.error());
    if (std::holds_alternative<CloseAccount>(request.operation) && i + 1 < items.size())
      return Conflict{after(request.sequence_number)};  // C5: no request can follow a close
  }
  return Executable{account, from};
}

// E7: the account has left this committee's epoch, so its keys are not trusted. The only new request that it can
// certify is one that the bound allows, or that of the inherited lock (P7).
Admissibility Shard::State::judge_old(AccountRecord& account, std::span<const VerifiedProof::Item> items) {
  const auto none = [] {
    return Refusal(
        InvalidCertificate{"the account has left this certificate's epoch: collect votes in the newest epoch"});
  };
  std::size_t from = 0;
  for (; from < items.size() && items[from].request->sequence_number < account.next; ++from) {
    const Fingerprint* executed = account.executed_at(items[from].request->sequence_number);
    if (executed == nullptr && from + 1 < items.size()) continue;  // T6: a later hash covers it
    if (executed == nullptr) return AlreadyDone{.forgotten = !mutant("old_numbers_unverified")};
    if (*executed != fingerprint_of(items[from].hash)) return none();
  }
  if (from == items.size()) return AlreadyDone{};
  const Request& request = *items[from].request;
  const auto executes = [&](const Request& voted) {
    return request == (std::holds_alternative<LockInto>(voted.operation) ? aborted_request(voted) : voted);
  };
  const Release* inherited = mutant("inherited_lock_unlisted") ? nullptr : account.inherited_lock();
  const bool allowed = from + 1 == items.size() && request.sequence_number == account.next &&
                       (std::ranges::any_of(account.bound(), executes, &RequestOrder::request) ||
                        (inherited != nullptr && executes(inherited->request())));
  if (!allowed) return none();
  if (auto ok = check_new_uid(request); !ok) return std::move(ok.error());
  return Executable{&account, from};
}

std::optional<std::variant<Refusal, AccountState>> Shard::look_up(const Proof& proof) const {
  using Early = std::variant<Refusal, AccountState>;
  const auto* confirm = std::get_if<Confirm>(&proof.certificate.value.kind);
  const AccountRecord* account = state_->find(proof.account);
  if (account == nullptr || (!account->owner && !account->closed))
    return Early(Refusal(InactiveAccount{proof.account}));
  // The common case costs no hash: the newest request is not executed yet, so the signatures must be looked at.
  if (confirm != nullptr && confirm->request.sequence_number >= account->next &&
      confirm->request.epoch.value() >= account->epoch) {
    const Request& first = proof.earlier.empty() ? confirm->request : proof.earlier.front();
    if (first.sequence_number > account->next && !account->closed)
      return Early(Refusal(MissingOperations{account->next}));
    return std::nullopt;
  }
  const auto items = requests_of(*state_->network, proof);
  if (!items) return Early(items.error());
  const Admissibility verdict =
      state_->judge(proof.account, *items, epoch_of(proof.certificate.value));  // changes nothing
  if (const auto* done = std::get_if<AlreadyDone>(&verdict); done != nullptr && !done->forgotten)
    return Early(state_->account_state(*account));
  return std::nullopt;  // a conflict, or perhaps one, if the signatures are valid
}

ShardOutput Shard::execute(const VerifiedProof& proof, const Reliance& reliance) {
  const Uid& uid = proof.proof().account;
  const std::span<const VerifiedProof::Item> items = proof.requests();
  // E11 replaces E7 while the account is in a retired epoch. A testimony covers only the request, and old keys may have
  // certified a genuine one in a later epoch than its successors.
  const AccountRecord* known = reliance.from > first_epoch ? state_->find(uid) : nullptr;
  const bool in_retired_epoch = known != nullptr && !known->closed && known->epoch < reliance.from.value();
  const Epoch certified = epoch_of(proof.proof().certificate.value);
  Admissibility verdict = state_->judge(uid, items, in_retired_epoch ? reliance.from : certified);
  if (auto* refusal = std::get_if<Refusal>(&verdict)) return {.answer = std::move(*refusal)};
  // Also for a request that the bound allows: the same keys may have forged the standings behind that bound.
  if (!reliance.believed && !std::holds_alternative<AlreadyDone>(verdict) && !mutant("believes_retired_keys"))
    return {.answer = Refusal(TestimonyNeeded{reliance.from})};

  // E7: retired keys can forge both a bound and its certificate, so that request needs R6. A true one passed it at a
  // quorum.
  if (const auto* old = std::get_if<Executable>(&verdict);
      old != nullptr && !in_retired_epoch && certified < state_->trusted_from(*old->account) &&
      !speaks_for_itself(*state_->network, state_->network->newest().epoch, proof.proof().certificate) &&
      !mutant("old_certificates"))
    if (auto ok = check_operation(*state_->network, old->account->facts(), *items.back().request); !ok)
      return {.answer = std::move(ok.error())};

  ShardOutput outcome;
  if (const auto* conflict = std::get_if<Conflict>(&verdict)) {  // C5: log the evidence, and execute nothing
    outcome.answer = Refusal(ConflictingCertificate{conflict->at});
    if (state_->note_equivocation(uid, conflict->at)) outcome.records.emplace_back(ConflictSeen{proof.proof()});
    return outcome;
  }
  if (const auto* done = std::get_if<AlreadyDone>(&verdict);
      done != nullptr && done->forgotten) {  // C1: the worker must compare it with the history
    outcome.forgotten = reliance.believed && certified >= state_->trusted_from(*state_->find(uid));
    outcome.unconfirmed = !outcome.forgotten;
  }
  if (const auto* executable = std::get_if<Executable>(&verdict)) {
    const auto opens = [](const auto& item) { return std::holds_alternative<OpenAccount>(item.request->operation); };
    // E8: only the revised rules open a child without a late window.
    if (executable->account->epoch > 0 && std::ranges::any_of(items, opens)) state_->revise_rules(outcome);
    state_->apply_execution(*executable->account, proof.shared_proof(), items.subspan(executable->from));
    outcome.records.emplace_back(Executed{proof.shared_proof()});
    outcome.executed_from = items[executable->from].request->sequence_number;
  }
  const AccountRecord& account =
      std::holds_alternative<Executable>(verdict) ? *std::get<Executable>(verdict).account : *state_->find(uid);
  outcome.answer = state_->account_state(account);
  return outcome;
}

namespace {

// E8, for a request that only a later certificate vouches for, so the epoch of its own certificate is unknown. The
// child starts in the earliest possible epoch, or this validator could not accept the child's certificates from then.
OpeningPosition earliest_position(const OpeningPosition& before, const Request& request) {
  if (request.epoch > before.epoch) return {request.epoch, false};
  return before;
}

}  // namespace

// E8. Only a request that the bound or the inherited lock allows can have been certified in an earlier epoch, unnoticed by the child's owner.
// No other child gets a late window, or each could open the next one at the prices of any earlier epoch.
OpeningPosition Shard::State::position_of_child(const AccountRecord& parent, const Request& request) const {
  OpeningPosition position = parent.position();
  if (!revised || parent.epoch == 0 || mutant("children_get_old_prices")) return position;
  const auto bound = parent.bound();
  const Release* inherited = parent.inherited_lock();
  position.window = bound.size() == 2 || (bound.size() == 1 && bound[0].request == request) ||
                    (inherited != nullptr && inherited->request() == request);
  return position;
}

void Shard::State::apply_execution(AccountRecord& account, const std::shared_ptr<const Proof>& proof,
                                   std::span<const VerifiedProof::Item> items) {
  ZEF_CHECK(!items.empty());  // C1: a proof without a new request makes no record, and must not clear the vote
  const auto conserved = conserved_sum();
  const std::uint64_t executed_before = totals.executed;
  touch(account);
  const Value& value = proof->certificate.value;
  const Epoch certified = epoch_of(value);
  const bool moves = std::holds_alternative<Confirm>(value.kind) || std::holds_alternative<Late>(value.kind);
  const bool moved = moves && certified.value() > account.epoch;
  const OpeningPosition before = account.position();
  if (moved) {  // E7: a later committee's certificate shows that the account has entered its epoch
    account.epoch = static_cast<std::uint32_t>(certified.value());
    account.left = false;
  }
  for (const VerifiedProof::Item& item : items) {
    // A proof that moves the account does not tell when its requests were first certified: those children get a window.
    const OpeningPosition position = !moved                   ? position_of_child(account, *item.request)
                                     : &item == &items.back() ? account.position()
                                                              : earliest_position(before, *item.request);
    apply_request(account, proof, item, position);
  }
  if (stamps_from) {
    account.stamp = totals.executed;
    recent.add(account, executed_before);
  }
  accounts.change_orders(account, [&] {
    if (moved && !account.closed) account.epoch_entry = std::make_unique<EpochEntry>(EpochEntry{account.next, {}});
    if (account.epoch_entry && account.next.value() > account.epoch_entry->at.value() + 1) account.epoch_entry.reset();
    if (!mutant("pending_not_cleared")) account.pending.reset();
    account.rounds.reset();
  });
  ZEF_CHECK(conserved_sum() == conserved);  // I4: each debit becomes an effect, a fee or a burn
}

// C3: the local effect, whatever the balance, and the remote effects into the outboxes.
void Shard::State::apply_request(AccountRecord& account, const std::shared_ptr<const Proof>& proof,
                                 const VerifiedProof::Item& item, const OpeningPosition& position) {
  const Request& request = *item.request;
  ZEF_CHECK(account.owner.has_value());                  // C2, C4: neither an unopened account nor a tombstone executes
  ZEF_CHECK(request.sequence_number == account.next);    // C2: each request is executed once, in sequence
  ZEF_COSTLY_CHECK(check_new_uid(request).has_value());  // I2: no other request can create the same UID
  const Balance fee = fee_of(*network, request).value();
  const Balance burned = amount_burned(request);
  Balance caused = 0;
  std::uint32_t ordinal = 0;
  for (const Effect& effect : effects_of(request, item.hash)) {
    caused += amount_of(effect).value();
    outboxes.push(shard_of(target_of(effect)),
                  {.effect = CertifiedEffect{.sequence_number = request.sequence_number, .ordinal = ordinal++},
                   .proof = proof,
                   .position = std::holds_alternative<Open>(effect) ? position : OpeningPosition{}});
  }

  const Balance cost = caused + burned + fee;
  accounts.set_balance(account, account.balance - cost);
  totals.balances -= cost;
  totals.caused += caused;
  totals.burned += burned;
  totals.fees += fee;
  if (const std::uint64_t epoch = request.epoch.value(); epoch > 0 && !mutant("fees_to_first_committee")) {
    // E10: the fee belongs to the committee of the request's epoch.
    if (later_fees.size() < epoch) later_fees.resize(epoch);
    later_fees[epoch - 1] += fee;
  }
  if (const auto* change = std::get_if<ChangeOwner>(&request.operation)) {
    update_listing(account, 0);  // at once, as clients tolerate few false hints
    accounts.set_owner(account, change->new_owner);
  }
  if (std::holds_alternative<CloseAccount>(request.operation)) {  // C4: the balance is burned, even if negative
    update_listing(account, 0);
    accounts.set_owner(account, std::nullopt);
    account.closed = !mutant("forget_tombstones");
    totals.balances -= account.balance;
    totals.burned += account.balance;
    accounts.set_balance(account, 0);
  }
  if (forgets && account.next.value() % proof_requests_max == 0)
    account.executed = std::vector<Fingerprint>();  // frees its memory
  account.remember(fingerprint_of(item.hash));
  account.next = after(account.next);
  account.head = item.hash;
  ++totals.executed;
}

}  // namespace zef::shard
