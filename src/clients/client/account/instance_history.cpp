// Instances of earlier epochs (docs/reference/epoch-rules.md, E11). Their committee may have stopped and its keys may
// have leaked, so only what the current validators have executed counts.
#include <fmt/core.h>

#include "base/parallel.h"
#include "client/account/instance_impl.h"

namespace zef::client {

namespace {

// The state comes first, because a listing also omits accounts that the validator lacks. Only one page is read, since a
// faulty validator could send pages endlessly. After a sweep that page is empty.
Task<void> add_if_migrated(QuorumDriver& quorum, ValidatorConnection& validator, Uid account, Epoch epoch,
                           Weight& sum) {
  if (validator.weight() == 0) co_return;
  const Duration timeout = quorum.options().query_time_max;
  Nonce nonce;
  quorum.rng().fill(nonce.bytes);
  const auto state = co_await validator.account(account, nonce, timeout);
  if (!state || (!state->owner && !state->closed)) co_return;
  if (!state->closed) {
    const auto answer = co_await validator.ask(QueryBehind{shard_of(account), epoch, std::nullopt}, timeout);
    const auto* behind = answer ? std::get_if<Behind>(&*answer) : nullptr;
    if (behind == nullptr || behind->more || std::ranges::count(behind->accounts, account) > 0) co_return;
  }
  sum += validator.weight();
}

// The weight of the members that report the account as closed, or as open in an epoch after `past` that has today's
// seats. Idle accounts skip later ones (H11). It needs no member of an earlier committee. The reports are unverified, so
// only more than f of the weight proves a migration.
Task<Weight> migrated_weight(QuorumDriver& quorum, Uid account, Epoch past) {
  const Epoch epoch = quorum.network().epoch;
  const Epoch since = std::max(same_seats_since(quorum.network(), epoch), Epoch(past.value() + 1));
  QuorumDriver& members = quorum.in(epoch);
  Weight sum = 0;
  co_await in_parallel(quorum.executor(), members.size(), members.size(), [&](std::size_t index) {
    return add_if_migrated(members, members.validator(index), account, since, sum);
  });
  co_return quorum.network().epoch == epoch ? sum : Weight{0};
}

// Whether a confirmation of these terms can have these requests, whatever the locks were.
bool fulfil(const StartInstance& terms, const std::vector<Request>& requests) {
  if (requests.size() != terms.accounts.size()) return false;
  std::vector<Request> locks = requests;
  std::vector<const Request*> in_order;
  for (std::size_t index = 0; index < locks.size(); ++index) {
    const auto* received = std::get_if<ChangeOwner>(&requests[received_index(terms, index)].operation);
    locks[index].account = terms.accounts[index].account;
    locks[index].sequence_number = terms.accounts[index].sequence_number;
    locks[index].operation = LockInto{terms.new_id, received != nullptr ? received->new_owner : PublicKey{}};
    in_order.push_back(&locks[index]);
  }
  return confirmed_requests(terms, in_order) == requests;
}

// Whether a confirmation of these terms can have this request at this index.
bool may_confirm(const StartInstance& terms, std::size_t index, const Request& request) {
  const auto* given = std::get_if<ChangeOwner>(&request.operation);
  Request lock = request;
  lock.operation = LockInto{terms.new_id, given != nullptr ? given->new_owner : PublicKey{}};
  std::vector<Request> locks(terms.accounts.size(), lock);
  std::vector<const Request*> in_order;
  for (std::size_t i = 0; i < locks.size(); ++i) {
    locks[i].account = terms.accounts[i].account;
    locks[i].sequence_number = terms.accounts[i].sequence_number;
    in_order.push_back(&locks[i]);
  }
  return confirmed_requests(terms, in_order)[index] == request;
}

}  // namespace

// Whether every account has executed the request that the terms specify.
Task<bool> InstanceDriver::Impl::is_confirmed(InstanceView view) {
  const Commit& commit = commit_of(*view.decided);
  if (!std::holds_alternative<Confirmed>(commit.proposal.decision) || !fulfil(view.terms, commit.requests))
    co_return false;
  for (std::size_t index = 0; index < view.locks.size(); ++index)
    if (!co_await quorum.bear_out(*decided_proof(view, index))) co_return false;
  co_return true;
}

// E9: a locked account migrates only after the decision, and a confirmation is executed in the instance's epoch. So it is
// enough that all accounts have migrated, and that one has not used its number for a confirmation in that epoch.
// If all have, their requests are all that is left: validators drop the Commit certificate when they merge proofs.
Task<std::optional<InstanceView>> InstanceDriver::Impl::find_lapsed(Uid instance) {
  const auto start = co_await start_proof(instance);
  if (!start) co_return std::nullopt;
  const Epoch epoch = find_start(*start, instance)->epoch;
  if (epoch >= quorum.network().epoch) co_return std::nullopt;
  InstanceView view = empty_view(instance, *start);
  for (const Participant& one : view.terms.accounts) {
    const Weight migrated = co_await migrated_weight(quorum, one.account, epoch);
    if (migrated < quorum.network().committee.quorum()) co_return std::nullopt;
  }
  std::vector<Request> requests;
  for (std::size_t index = 0; index < view.terms.accounts.size(); ++index) {
    const Participant& one = view.terms.accounts[index];
    const auto deniers = co_await quorum.find_deniers(one.account, one.sequence_number);
    if (!deniers.empty()) co_return view;
    const auto proof = co_await quorum.fetch_proof(one.account, one.sequence_number);
    const Request* executed = proof ? vouched_request(*proof, one.sequence_number) : nullptr;
    if (executed != nullptr && (executed->epoch != epoch || !may_confirm(view.terms, index, *executed))) co_return view;
    if (executed != nullptr) requests.push_back(*executed);
  }
  if (requests.size() < view.terms.accounts.size()) co_return std::nullopt;
  view.executed = std::move(requests);
  co_return view;
}

Task<Outcome<InstanceView>> InstanceDriver::Impl::as_of_today(Uid instance, Outcome<InstanceView> reported) {
  const Network& today = quorum.network();
  if (reported && (!reported->decided || speaks_for_itself(today, today.epoch, *reported->decided))) co_return reported;
  const auto start = co_await start_proof(instance);
  if (!start || find_start(*start, instance)->epoch == today.epoch) co_return reported;
  InstanceView view = reported ? *reported : empty_view(instance, *start);
  std::vector<Certificate> decisions;
  for (std::size_t index = 0; index < view.locks.size(); ++index) {
    const Participant& one = view.terms.accounts[index];
    const auto proof = co_await quorum.fetch_proof(one.account, one.sequence_number);
    const auto* commit = proof ? std::get_if<Commit>(&proof->certificate.value.kind) : nullptr;
    if (commit == nullptr || commit->proposal.instance != instance) continue;
    decisions.push_back(proof->certificate);
    if (proof->lock) view.locks[index] = *proof->lock;
  }
  if (view.decided) decisions.push_back(*view.decided);
  // An abort leaves no trace in accounts that were not locked, so it is what remains.
  std::optional<Certificate> aborted;
  for (Certificate& decision : decisions) {
    view.decided = std::move(decision);
    if (co_await is_confirmed(view)) co_return view;
    if (!aborted && std::holds_alternative<Aborted>(*view.decision())) aborted = view.decided;
  }
  view.decided = std::move(aborted);
  if (view.decided) co_return view;
  if (!reported) co_return reported;
  co_return failed(FailureKind::unavailable, fmt::format("a retired committee reports that instance {} is confirmed, "
                                                         "but too few current validators attest it: try again",
                                                         instance.text()));
}

}  // namespace zef::client
