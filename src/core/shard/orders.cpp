// Rules R and P5: from a fast order to a vote. The first failed check, in the order of docs/reference/protocol.md, is the
// refusal.
#include "base/mutant.h"
#include "protocol/refusal_prefixes.h"
#include "protocol/votes.h"
#include "shard/state.h"

namespace zef::shard {

namespace {

// R5: the vote made before, or the same value to be signed again if the signature was lost in a restart. Never another
// value: the request is the pending one.
std::variant<VoteToSign, Vote> repeated_vote(const AccountRecord& account) {
  const Pending& pending = *account.pending;
  Value value = value_of(pending.request, Epoch(account.epoch));
  if (pending.vote) return Vote{std::move(value), pending.vote->validator, pending.vote->signature};
  return VoteToSign{.value = std::move(value), .leaf = {}, .request = pending.hash};
}

}  // namespace

RuleResult<AccountRecord*> Shard::State::check_at_next(const RequestOrder& order) {
  const Request& request = order.request;
  if (auto ok = check_shape(request); !ok) return refuse(std::move(ok.error()));  // R1: size limits
  if (network->find(request.epoch) == nullptr) return refuse(WrongEpoch{network->newest().epoch});
  if (order.proof && !std::holds_alternative<LockInto>(request.operation))  // R1: nothing would check or keep it
    return refuse(Malformed{"only an order that locks an account may carry a proof"});

  AccountRecord* account = find(request.account);  // R2: only an open account gets votes
  if (account != nullptr && account->closed) return refuse(AccountClosed{account->next, account->head});
  if (account == nullptr || !account->owner) return refuse(InactiveAccount{request.account});

  const AccountFacts facts = account->facts();
  if (auto ok = check_owner(facts, order); !ok) return refuse(std::move(ok.error()));       // R3: the owner's key
  if (auto ok = check_position(facts, request); !ok) return refuse(std::move(ok.error()));  // R4: extends the head
  return account;
}

// Clients of earlier releases send fast orders, so only the refusals that they know are used.
RuleResult<> Shard::State::check_fast_vote(const AccountRecord& account, const Request& request) const {
  ZEF_TRY(check_epoch(account, request));
  if (const Release* lock = account.highest_lock(); lock != nullptr && !mutant("fast_vote_beside_lock"))
    return refuse(PreviousRequestPending{lock->request()});
  if (const auto bound = account.bound(); bound.size() > 1 || (bound.size() == 1 && bound[0].request != request))
    return refuse(PreviousRequestPending{bound[0].request});
  if (account.rounds && account.rounds->prepared && !mutant("fast_vote_after_prepare"))
    return refuse(Unavailable{std::string(permanent_refusal_prefix) +
                              "a newer wallet has used this sequence number for an attempt: upgrade this wallet"});
  return {};
}

RuleResult<> Shard::State::check_content(const AccountRecord& account, const RequestOrder& order,
                                         Balance balance) const {
  const Request& request = order.request;
  AccountFacts facts = account.facts();
  facts.balance = balance;
  ZEF_TRY(check_operation(*network, facts, request));  // R6: funds and limits
  const auto* lock = std::get_if<LockInto>(&request.operation);
  if (lock == nullptr) return {};
  if (request.epoch.value() == account.epoch)  // L2: the instance must list this request
    return check_lock(*network, facts, request, order.proof ? find_start(*order.proof, lock->instance) : nullptr);
  // E6: a lock of an earlier epoch is executed as a Skip (protocol::Late), whose fee needs funds. Not in
  // check_operation, which also judges old logs.
  return mutant("late_lock_unfunded") ? RuleResult<>() : check_operation(*network, facts, aborted_request(request));
}

RuleResult<AccountRecord*> Shard::State::check_order(const RequestOrder& order) {
  const Request& request = order.request;
  ZEF_TRY_ASSIGN(AccountRecord* const account, check_at_next(order));
  const bool repeats = account->pending && account->pending->request == request;
  if (!repeats) ZEF_TRY(check_fast_vote(*account, request));
  // R5 prevents equivocation: a second request at this sequence number gets no vote.
  if (account->pending && !repeats && !mutant("skip_pending_check"))
    return refuse(PreviousRequestPending{account->pending->request});
  return account;
}

std::optional<std::variant<Refusal, VoteToSign, Vote>> Shard::look_up(const RequestOrder& order) const {
  using Early = std::variant<Refusal, VoteToSign, Vote>;
  const auto account = state_->check_order(order);
  if (!account) {
    // The pending request is private: handle() discloses it only after verifying the owner's signature (R3).
    if (std::holds_alternative<PreviousRequestPending>(account.error())) return std::nullopt;
    return Early(account.error());
  }
  if (!(*account)->pending || mutant("skip_pending_check")) return std::nullopt;
  if (!(*account)->pending->by_owner) return std::nullopt;  // it comes with this order
  return std::visit([]<class V>(V&& vote) { return Early(std::forward<V>(vote)); }, repeated_vote(**account));
}

bool Shard::affordable(const RequestOrder& order) const {
  const auto* lock = std::get_if<LockInto>(&order.request.operation);
  if (lock == nullptr || !order.proof) return true;
  const AccountRecord* account = state_->find(order.request.account);
  if (account == nullptr) return true;
  if (account->pending && !mutant("skip_pending_check")) return false;  // R5 refuses it, whatever it can pay
  if (order.request.epoch.value() != account->epoch) return false;      // too late to lock anything
  return check_lock(*state_->network, account->facts(), order.request, find_start(*order.proof, lock->instance))
      .has_value();
}

ShardOutput Shard::handle(const VerifiedOrder& order) {
  const Request& request = order.request();
  auto checked = state_->check_order(order.order());
  if (!checked) return {.answer = std::move(checked.error())};
  AccountRecord& account = **checked;

  ShardOutput outcome;
  if (account.pending && !mutant("skip_pending_check")) {  // R5: the same request gets the same vote
    std::visit([&]<class V>(V&& vote) { outcome.answer = std::forward<V>(vote); }, repeated_vote(account));
    // A vote of an earlier release, which has never voted for a group order.
    if (!account.pending->by_owner && !order.order().approved) {
      state_->touch(account);
      account.pending->by_owner = order.order().signature;
      outcome.records.emplace_back(OrderVoted{request, order.order().signature});
    }
    return outcome;
  }
  if (auto ok = state_->check_content(account, order.order(), account.balance); !ok)
    return {.answer = std::move(ok.error())};
  const bool locks = std::holds_alternative<LockInto>(request.operation) && request.epoch.value() == account.epoch;
  // Funds have arrived since affordable() returned false, so the proof was not verified. The client must retry.
  if (locks && order.start() == nullptr) return {.answer = Refusal(Overloaded{1})};

  // Nothing below can fail. The vote leaves only once its record is durable (R7).
  Value value = value_of(request, Epoch(account.epoch));
  std::optional<Hash> leaf;
  if (!std::holds_alternative<Late>(value.kind)) leaf = order.vote_leaf();
  outcome.answer = VoteToSign{.value = std::move(value), .leaf = leaf, .request = order.request_hash()};
  state_->record_vote(account, order, outcome);
  // E9. A start among the proof's earlier requests needs no keeping: a quorum has voted after it, and so has executed
  // it.
  if (locks && !mutant("sweep_skips_bound")) {
    const Certificate& certificate = order.order().proof->certificate;
    if (certifies_start_of(certificate, request)) {
      state_->revise_rules(outcome);
      StartKept record{request.account, certificate};
      state_->apply_kept_start(record, account);
      outcome.records.emplace_back(std::move(record));
    }
  }
  return outcome;
}

void Shard::attach_signature(const Uid& uid, const Hash& request, Epoch epoch, ValidatorIndex validator,
                             const BatchSignature& signature) {
  AccountRecord* account = state_->find(uid);
  if (account == nullptr || !account->pending || account->pending->hash != request) return;
  if (account->epoch != epoch.value() && !mutant("signature_of_any_epoch")) return;
  account->pending->vote.emplace(Pending::Signed{validator, signature});
}

void Shard::attach_signature(const Uid& uid, SequenceNumber at, const Vote& vote) {
  const AccountRecord* account = state_->find(uid);
  if (account == nullptr || !account->pending || account->next != at) return;
  if (vote.value == value_of(account->pending->request, Epoch(account->epoch)))
    attach_signature(uid, account->pending->hash, epoch_of(vote.value), vote.validator, vote.signature);
}

void Shard::State::apply_vote(AccountRecord& account, const Request& request, const Hash& hash,
                              std::optional<BatchSignature> by_owner) {
  ZEF_CHECK(account.owner.has_value());                // R2: only an open account gets votes
  ZEF_CHECK(request.sequence_number == account.next);  // R4: no number is skipped or reused
  ZEF_CHECK(request.previous == account.head);         // R4: the request extends the executed history
  ZEF_CHECK(!account.pending);                         // R5: a second vote would be equivocation
  ZEF_CHECK(!has_left(account));                       // E3: the account's standing must name every vote of its epoch
  ZEF_CHECK(request.epoch.value() <= account.epoch);   // E6: a request may be late, but never early
  const auto bound = account.bound();
  ZEF_CHECK(bound.size() < 2);  // E5: either request of a pair may be certified, so neither gets a vote
  ZEF_CHECK(bound.empty() || bound[0].request == request);  // E5: the bound request may be certified
  ZEF_CHECK(!account.rounds);                               // P5: round 0 is unused, and there is no lock
  touch(account);
  accounts.change_orders(account, [&] {
    account.pending = std::make_unique<Pending>(Pending{request, hash, std::nullopt, std::move(by_owner)});
  });
}

void Shard::State::apply_group_vote(AccountRecord& account, const GroupVoted& record, const Hash& hash) {
  ZEF_CHECK(revised);  // replay refuses GroupVoted before RulesRevised
  apply_vote(account, record.request, hash, zero_signature());
  accounts.change_orders(account, [&] { account.pending->approved = record.approved; });
}

void Shard::State::record_vote(AccountRecord& account, const VerifiedOrder& order, ShardOutput& outcome) {
  const Request& request = order.request();
  if (const auto& approved = order.order().approved) {  // S3: a standing must be able to show the approvals
    revise_rules(outcome);
    GroupVoted record{request, *approved};
    apply_group_vote(account, record, order.request_hash());
    outcome.records.emplace_back(std::move(record));
  } else {
    apply_vote(account, request, order.request_hash(), order.order().signature);
    outcome.records.emplace_back(OrderVoted{request, order.order().signature});
  }
}

void Shard::State::apply_kept_start(const StartKept& record, AccountRecord& account) {
  // E9: a sweep uses this certificate to end the instance into which the vote locks the account.
  ZEF_CHECK(account.pending && certifies_start_of(record.start, account.pending->request));
  touch(account);
  accounts.change_orders(account, [&] { account.pending->start = record.start; });
}

bool certifies_start_of(const Certificate& certificate, const Request& lock) {
  const auto* into = std::get_if<LockInto>(&lock.operation);
  const Request* certified = request_in(certificate.value);
  const auto* start = certified != nullptr ? std::get_if<StartInstance>(&certified->operation) : nullptr;
  return into != nullptr && start != nullptr && start->new_id == into->instance;
}

}  // namespace zef::shard
