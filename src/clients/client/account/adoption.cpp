// The part of an AccountDriver that takes in what the validators have decided (account_driver.h).
#include <fmt/core.h>

#include "base/log.h"
#include "base/mutant.h"
#include "client/account/contest.h"
#include "client/account/groups.h"
#include "client/account/order_failures.h"
#include "client/account_driver.h"
#include "client/quorum/quorum_impl.h"
#include "protocol/votes.h"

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

}  // namespace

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
  chain_ = std::move(after);
  reports_.clear();
  proof_ = std::move(proof);
  pending_->request = std::move(certified);
  lock_.reset();
  if (next_key_ && next_key_->public_key() == chain_.owner) {
    key_ = std::move(*next_key_);
    next_key_.reset();
  }
  co_return Outcome<void>{};
}

// Handles the failure of a contest. A proof may show that the pending request was executed before a crash, or by a copy of this
// wallet. If another request has its number, it is void (I1).
Task<Outcome<void>> AccountDriver::settle_refused(Failure why) {
  const bool number_used =
      why.kind == FailureKind::out_of_date || why.kind == FailureKind::closed || why.kind == FailureKind::not_owner;
  if (!pending_) {  // nothing was released, so nothing can happen later
    const ChainState before = chain_;
    // The quorum of this read may include only one of the validators that have refused.
    if (number_used && !(why.refusal && std::holds_alternative<WrongEpoch>(*why.refusal)))
      ZEF_CO_TRY(co_await adopt_network(mutant("used_number_read_stale") ? Fresh::owner : Fresh::operations));
    if (chain_.next != before.next || chain_.head != before.head) co_return lost_number(uid(), before.next);
    co_return std::unexpected(std::move(why));
  }
  if (!number_used)
    co_return std::unexpected(is_final(why) || is_contended(why) ? std::move(why) : as_undecided(std::move(why)));
  const Request request = pending_->request;
  auto proof = co_await quorum_.fetch_proof(request.account, request.sequence_number);
  if (!proof && why.kind == FailureKind::out_of_date)  // the validators that executed it are offline
    co_return std::unexpected(unknown_fate(request));
  if (!proof) co_return std::unexpected(as_undecided(std::move(why)));
  const auto requests = requests_of(quorum_.network(), *proof);
  ZEF_CHECK(requests);  // fetch_proof verified it
  if (find_ours(*requests)) co_return co_await adopt_certified(std::move(*proof));
  log::info("client", "another request was certified: account={} number={}", request.account.text(),
            request.sequence_number.value());
  ZEF_CO_TRY(co_await adopt_network());
  co_return lost_number(uid(), request.sequence_number);
}

// The sequel's number is used. If a backup of the wallet has signed the sequel there, it becomes the pending order.
Task<Outcome<void>> AccountDriver::adopt_sequel() {
  const Sequel sequel = *sequel_;
  if (chain_.head != sequel.request.previous) co_return Outcome<void>{};
  auto proof = co_await quorum_.fetch_proof(uid(), sequel.request.sequence_number);
  if (!proof) co_return std::unexpected(unknown_fate(sequel.request));
  const Request* executed = vouched_request(*proof, sequel.request.sequence_number);
  if (executed == nullptr || executed->operation != sequel.request.operation) co_return Outcome<void>{};
  if (pending_ && storage_)
    ZEF_CO_TRY(as_outcome(co_await storage_->save_executed(uid(), pending_->request.sequence_number)));
  forget_pending();
  // The certificate stands in for the signature.
  ZEF_CO_TRY(co_await make_pending(RequestOrder{*executed, chain_.owner, {}, {}}, {.references = sequel.references}));
  co_return co_await adopt_certified(std::move(*proof));
}

// Adopts the state on which more than f weight agrees, if it is ahead of the chain.
Task<Outcome<AccountSummary>> AccountDriver::adopt_network(Fresh fresh) {
  ZEF_CO_TRY_ASSIGN(auto& found, co_await quorum_.read_account(chain_.account, fresh));
  if (!pending_ && has_votes(found)) note_other_signer();
  has_read_ = true;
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
  if (sequel_ && chain.next > sequel_->request.sequence_number) ZEF_CO_TRY(co_await adopt_sequel());
  if (chain.next > chain_.next) note_other_signer();
  if (chain.head != chain_.head) reports_.clear();
  if (chain != chain_) {
    if (storage_) ZEF_CO_TRY(as_outcome(co_await storage_->save_chain(chain)));
    chain_ = std::move(chain);
  }
  if (sequel_ && chain_.next >= sequel_->request.sequence_number && chain_.head != sequel_->request.previous)
    ZEF_CO_TRY(co_await drop_sequel());
  co_return std::move(found);
}

}  // namespace zef::client
