// The part of an AccountDriver that takes one order from its checks to its execution (account_driver.h).
#include <fmt/core.h>

#include <array>

#include "base/concurrent.h"
#include "base/log.h"
#include "base/mutant.h"
#include "client/account_driver.h"
#include "client/first_signer.h"
#include "client/groups.h"
#include "client/quorum_impl.h"
#include "crypto/batch_signer.h"
#include "protocol/request_rules.h"

namespace zef::client {
namespace {

// The request's number is used, and the validators that have its certificate are offline.
Failure unknown_fate(const Request& signed_here) {
  return {FailureKind::unavailable,
          fmt::format("operation {} of account {} was executed, but no reachable validator can show whether it is the "
                      "one that this wallet signed",
                      signed_here.sequence_number.value(), signed_here.account.text()),
          std::nullopt};
}

// Whether validators refuse the request for what it is, rather than for their own state.
bool is_final(const Failure& why) {
  return why.kind == FailureKind::invalid && why.refusal &&
         holds_any<Malformed, InvalidSignature, InvalidOperation>(*why.refusal);
}

// The highest balance that a quorum reported at this sequence number; 0 if fewer validators are there.
Balance balance_of_quorum(const Committee& committee, const AccountSummary& found, SequenceNumber next) {
  std::map<Balance, Weight> weights;
  for (const auto& [index, state] : found.answers)
    if (const ValidatorInfo* validator = committee.find(index); validator != nullptr && state.next == next)
      weights[state.balance] += validator->weight;
  return highest_reached(weights, committee.quorum()).value_or(0);
}

Outcome<void> as_outcome(const Result<void>& saved) {
  if (!saved) return std::unexpected(as_failure(saved.error()));
  return {};
}

}  // namespace

// Checks the rules before signing, because a signed request that validators refuse would block the account.
Task<Outcome<void>> AccountDriver::check_against_rules(Request request, const std::optional<Proof>& start) {
  ZEF_CO_TRY(check_signer(false));
  if (const auto shape = check_shape(request); !shape)
    co_return failed(kind_of(shape.error()), describe(shape.error()), shape.error());
  const MonotonicTime give_up = quorum_.executor().now() + quorum_.options().credit_time_max;
  for (int attempt = 0;; ++attempt) {
    const auto checked = check_rules(quorum_.network(), chain_, request, start);
    if (checked) co_return co_await await_quorum_funds(request, start);
    const auto* funds = std::get_if<InsufficientFunds>(&checked.error());
    if (!funds) co_return failed(kind_of(checked.error()), describe(checked.error()), checked.error());
    bool seen_by_somebody = attempt == 0;
    ZEF_CO_TRY_ASSIGN(const auto& summary, co_await adopt_network(attempt == 1 ? Fresh::credits : Fresh::owner));
    if (chain_.next != request.sequence_number || chain_.head != request.previous)
      co_return failed(FailureKind::out_of_date,
                       fmt::format("account {} was changed by another wallet; try again", uid().text()));
    for (const auto& [index, state] : summary.answers) seen_by_somebody |= state.balance >= funds->needed;
    // A credit that some validator has applied already is on its way in the others.
    if (attempt > 0 && (!seen_by_somebody || quorum_.executor().now() >= give_up))
      co_return failed(FailureKind::insufficient_funds, describe(checked.error()), checked.error());
    if (attempt > 0) co_await sleep_for(quorum_.executor(), quorum_.options().retry_delay_min);
  }
}

// The balance of the chain is proven, but a quorum must have it before a request can be certified.
Task<Outcome<void>> AccountDriver::await_quorum_funds(const Request& request, const std::optional<Proof>& start) {
  if (!of_quorum_ || of_quorum_->next != chain_.next || mutant("signs_without_quorum_funds")) co_return Outcome<void>{};
  const auto checked = check_rules(quorum_.network(), *of_quorum_, request, start);
  const auto* funds = checked ? nullptr : std::get_if<InsufficientFunds>(&checked.error());
  if (funds == nullptr) co_return Outcome<void>{};
  co_return co_await quorum_.await_funds(uid(), chain_.next, funds->needed);
}

RequestOrder AccountDriver::sign(Request request, std::optional<Proof> start) const {
  const NetworkId& network = quorum_.network().id;
  const std::array<Hash, 1> leaves{signing_leaf(network, request)};
  auto signatures = crypto::sign_batch(*key_, leaves, batch_root_prefix(network));
  return {std::move(request), key_->public_key(), std::move(signatures.front()), std::move(start)};
}

// E8: a new account gets no votes for requests of an epoch before the one that opened it, and a request is never signed again
// for another epoch. A verified certificate of the opening proves that its epoch is known here.
Task<Outcome<void>> AccountDriver::learn_opening_epoch() {
  const auto parent = uid().parent();
  if (!parent || chain_.next != SequenceNumber(0)) co_return Outcome<void>{};
  const Epoch known = quorum_.network().epoch;
  const auto fetch_opening = [&] { return quorum_.fetch_proof(*parent, SequenceNumber(uid().parts().back())); };
  Concurrent opening(quorum_.executor(), fetch_opening());
  if (co_await quorum_.learn_epochs(quorum_.options().query_time_max) &&
      co_await (quorum_.network().epoch == known ? opening.result() : fetch_opening()))
    co_return Outcome<void>{};
  co_return failed(FailureKind::unavailable,
                   fmt::format("too few validators report the epoch in which account {} was opened; nothing was "
                               "signed, try again",
                               uid().text()));
}

Task<Outcome<void>> AccountDriver::sign_and_save(Operation operation, std::optional<Proof> start) {
  ZEF_CHECK(!pending_ && !proof_ && !lock_);
  ZEF_CO_TRY(check_signer(true));
  ZEF_CO_TRY(co_await learn_opening_epoch());
  ZEF_CO_TRY(tag(operation));
  Request request = make_request(std::move(operation));
  ZEF_CO_TRY(co_await check_against_rules(request, start));
  const bool may_cancel = shared_ && has_other_signer_ && std::holds_alternative<Skip>(request.operation);
  if (rivals_ || may_cancel) ZEF_CO_TRY(co_await check_rivals(request));
  if (is_member()) co_return co_await make_pending(approve_alone(std::move(request), std::move(start)));
  BatchSignature signature;
  if (signs_uniquely_)
    signature = unique_signature(quorum_.network().id, *key_, request, quorum_.rng());
  else
    signature = co_await quorum_.sign(*key_, request);
  ZEF_CO_TRY(co_await make_pending({std::move(request), key_->public_key(), std::move(signature), std::move(start)}));
  skips_claim_ = sole_signer_ && !has_other_signer_;
  co_return Outcome<void>{};
}

// On disk before it is sent: an honest owner never signs two requests for one number.
Task<Outcome<void>> AccountDriver::make_pending(RequestOrder order) {
  if (storage_) ZEF_CO_TRY(as_outcome(co_await storage_->save_order(order)));
  pending_ = std::move(order);
  co_return Outcome<void>{};
}

Task<Outcome<void>> AccountDriver::certify_pending() {
  if (proof_ || lock_) co_return Outcome<void>{};
  auto certificate = co_await (shared_ ? race_for_number() : quorum_.submit(*pending_));
  if (!certificate) co_return co_await settle_refused(std::move(certificate.error()));
  if (std::holds_alternative<Lock>(certificate->value.kind)) {
    if (storage_) ZEF_CO_TRY(as_outcome(co_await storage_->save_lock(*certificate)));
    lock_ = std::move(*certificate);
    co_return Outcome<void>{};
  }
  co_return co_await adopt_certified(Proof{chain_.account, {}, std::move(*certificate), std::nullopt});
}

// For a lock, any request certified at its number counts, because the instance decides it.
const Request* AccountDriver::find_ours(const ProvenRequests& requests) const {
  for (const auto& item : requests) {
    if (item.request->sequence_number != pending_->request.sequence_number) continue;
    return *item.request == pending_->request || pending_lock() ? item.request : nullptr;
  }
  return nullptr;
}

// The proof vouches for the pending request, or for what was executed in place of a pending lock.
Task<Outcome<void>> AccountDriver::adopt_certified(Proof proof) {
  const auto requests = requests_of(quorum_.network(), proof);
  ZEF_CHECK(requests);
  const Request* ours = find_ours(*requests);
  ZEF_CHECK(ours);
  Request certified = *ours;
  ChainState after = chain_after(quorum_.network(), chain_, certified);
  if (storage_) ZEF_CO_TRY(as_outcome(co_await storage_->save_certified(proof, certified.sequence_number, after)));
  if (shared_ && of_quorum_ && of_quorum_->next == chain_.next)
    of_quorum_ = chain_after(quorum_.network(), std::move(*of_quorum_), certified);
  chain_ = std::move(after);
  proof_ = std::move(proof);
  pending_->request = std::move(certified);
  lock_.reset();
  if (next_key_ && next_key_->public_key() == chain_.owner) {
    key_ = std::move(*next_key_);
    next_key_.reset();
  }
  co_return Outcome<void>{};
}

// Handles a refusal of the pending request. A proof may show that it was executed before a crash, or by a copy of this
// wallet. If another request has its number, it is void (I1).
Task<Outcome<void>> AccountDriver::settle_refused(Failure why) {
  const bool number_used =
      why.kind == FailureKind::out_of_date || why.kind == FailureKind::closed || why.kind == FailureKind::not_owner;
  if (!number_used) {
    if (why.kind == FailureKind::invalid) co_await drop_refused();
    co_return std::unexpected(is_final(why) || !pending_ ? std::move(why) : as_undecided(std::move(why)));
  }
  const Request request = pending_->request;
  auto proof = co_await quorum_.fetch_proof(request.account, request.sequence_number);
  if (!proof && why.kind == FailureKind::out_of_date)  // the validators that executed it are offline
    co_return std::unexpected(unknown_fate(request));
  if (!proof) co_return std::unexpected(as_undecided(std::move(why)));
  const auto requests = requests_of(quorum_.network(), *proof);
  ZEF_CHECK(requests);  // fetch_proof verified it
  if (find_ours(*requests)) co_return co_await adopt_certified(std::move(*proof));
  log::warning("client", "another request was certified: account={} number={}", request.account.text(),
               request.sequence_number.value());
  ZEF_CO_TRY(co_await adopt_network());
  co_return failed(FailureKind::out_of_date,
                   fmt::format("operation {} of account {} was used by another request (from a copy of this wallet?); "
                               "this request did not happen and never will",
                               request.sequence_number.value(), request.account.text()),
                   std::move(why.refusal));
}

Task<Outcome<ExecutionSummary>> AccountDriver::execute_pending(Proof* executed) {
  const SequenceNumber at = pending_->request.sequence_number;
  auto summary = co_await quorum_.execute(*proof_);
  if (!summary) co_return std::unexpected(as_undecided(std::move(summary.error())));
  if (storage_) ZEF_CO_TRY(as_outcome(co_await storage_->save_executed(chain_.account, at)));
  if (executed != nullptr) *executed = std::move(*proof_);
  forget_pending();
  co_return summary;
}

// Adopts the state on which more than f weight agrees, if it is ahead of the chain.
Task<Outcome<AccountSummary>> AccountDriver::adopt_network(Fresh fresh) {
  auto summary = co_await quorum_.read_account(chain_.account, fresh);
  if (summary && summary->pending && !pending_ && quorum_.network().epoch > first_epoch) {  // E12: perhaps a bound
    (void)co_await quorum_.migrate_to_newest(uid());
    summary = co_await quorum_.read_account(chain_.account, fresh);
  }
  if (!summary) co_return std::unexpected(std::move(summary.error()));
  co_return co_await adopt(std::move(*summary));
}

Task<Outcome<AccountSummary>> AccountDriver::adopt(AccountSummary found) {
  offered_.reset();
  if (!pending_ && has_votes(found)) note_other_signer();
  ChainState chain = chain_;
  chain.balance = found.proven_balance;
  const bool ahead = found.next > chain.next;
  // E6: another copy may have used up the late window of a newer epoch. No saved state is ahead of the known epochs.
  if ((ahead || !chain.synced) && !co_await quorum_.learn_epochs(quorum_.options().query_time_max))
    co_return failed(FailureKind::unavailable, "too few validators responded about the current epoch: try again");
  // Credits may reach an account before its opening does. Until then, validators do not know its head.
  const bool opened = found.owner.has_value() || found.closed;
  if (ahead || (opened && found.next == chain.next && !pending_)) {
    chain.next = found.next;
    chain.head = found.head;
    chain.closed = found.closed;
    if (found.owner) chain.owner = *found.owner;
  } else if (found.next < chain.next || !opened) {
    // Lagging validators still report money that was spent. Keep the local balance, unless they lack only the pending
    // request.
    const bool one_behind = proof_ && found.next == pending_->request.sequence_number;
    chain.balance = one_behind ? chain.balance - cost_of(quorum_.network(), pending_->request) : chain_.balance;
  }
  if (!pending_ && found.pending && found.next == chain.next)
    co_return failed(FailureKind::other_pending,
                     fmt::format("account {} has an unfinished operation that this wallet did not sign (a copy of the "
                                 "wallet, or an older backup?): finish it in the wallet that started it",
                                 chain.account.text()));
  chain.synced |= opened;
  if (pending_ && !proof_ && chain.next > pending_->request.sequence_number) {
    // The certificate shows whether the pending request won.
    auto proof = co_await quorum_.fetch_proof(chain.account, pending_->request.sequence_number);
    if (!proof) co_return std::unexpected(unknown_fate(pending_->request));
    const auto requests = requests_of(quorum_.network(), *proof);
    ZEF_CHECK(requests);
    if (find_ours(*requests)) {
      ZEF_CO_TRY(co_await adopt_certified(std::move(*proof)));
    } else {
      forget_pending();
    }
  }
  if (chain.next > chain_.next) note_other_signer();
  if (chain != chain_) {
    if (storage_) ZEF_CO_TRY(as_outcome(co_await storage_->save_chain(chain)));
    chain_ = std::move(chain);
  }
  of_quorum_ = chain_;
  of_quorum_->balance = balance_of_quorum(quorum_.network().committee, found, chain_.next);
  co_return found;
}

}  // namespace zef::client
