// The part of AccountDriver that handles concurrent copies of its key (account_driver.h). It reads before signing,
// completes the orders that validators hold, and claims each sequence number.
#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "base/backoff.h"
#include "base/log.h"
#include "base/mutant.h"
#include "client/account_driver.h"
#include "client/census.h"
#include "client/closed_recipients.h"
#include "client/first_signer.h"
#include "client/groups.h"
#include "client/instance_driver.h"
#include "client/old_bound.h"
#include "client/verdict.h"
#include "client/votes.h"
#include "protocol/request_rules.h"
#include "protocol/signing.h"

namespace zef::client {
namespace {

// Whether a quorum has responded without a vote for these requests. It is also true if a validator is ahead, because
// submitting an order then shows whether the number is used.
bool admits_new_order(const Committee& committee, const AccountSummary& found, const std::set<Hash>& rivals) {
  Weight weight = 0;
  for (const auto& [index, state] : found.answers) {
    if (state.next > found.next) return true;
    if (!state.pending || !rivals.contains(*state.pending)) weight += committee.find(index)->weight;
  }
  return weight >= committee.quorum();
}

// The same after asking the validators that the read lacks. They may be slow, or may not know the account yet.
Task<bool> admits_after_stragglers(QuorumDriver& quorum, AccountSummary found, std::set<Hash> rivals) {
  for (std::size_t i = 0; i < quorum.size() && !admits_new_order(quorum.network().committee, found, rivals); ++i) {
    ValidatorConnection& validator = quorum.validator(i);
    const auto is_its_answer = [&](const auto& answer) { return answer.first == validator.index(); };
    if (validator.weight() == 0 || std::ranges::any_of(found.answers, is_its_answer)) continue;
    Nonce nonce;
    quorum.rng().fill(nonce.bytes);
    const auto state = co_await validator.account(found.account, nonce, quorum.options().query_time_max);
    const auto* refusal = state ? nullptr : std::get_if<Refusal>(&state.error());
    if (state)
      found.answers.emplace_back(validator.index(), *state);
    else if (refusal != nullptr &&
             (std::holds_alternative<NotFound>(*refusal) || std::holds_alternative<InactiveAccount>(*refusal)))
      found.answers.emplace_back(validator.index(), AccountState());
  }
  co_return admits_new_order(quorum.network().committee, found, rivals);
}

// An explanation if validators refuse the order by naming its own request: it is one of two that bind the account (E5).
std::optional<std::string> why_bound_twice(const RequestOrder& order, const Failure& why) {
  const Request& request = order.request;
  const auto* pending = why.refusal ? std::get_if<PreviousRequestPending>(&*why.refusal) : nullptr;
  if (pending == nullptr || pending->pending != request) return std::nullopt;
  return pair_bound_text(request.account, request.sequence_number, order.approved.has_value());
}

// The outcome of finishing another copy's request, if it got no certificate.
Outcome<void> without_certificate(const RequestOrder& order, Failure why) {
  if (const auto stuck = why_bound_twice(order, why)) return failed(FailureKind::other_pending, *stuck);
  if (why.kind == FailureKind::out_of_date) return {};  // another client was faster
  return std::unexpected(why.kind == FailureKind::insufficient_funds ? as_undecided(std::move(why)) : std::move(why));
}

// Whether time or the end of a rival request may remove the obstacle.
bool may_pass(const Failure& why) {
  return why.kind == FailureKind::unavailable || why.kind == FailureKind::other_pending ||
         why.kind == FailureKind::insufficient_funds || why.kind == FailureKind::not_found ||
         (why.refusal && std::holds_alternative<WrongEpoch>(*why.refusal));
}

}  // namespace

Task<Outcome<void>> AccountDriver::execute_other(Request request, Certificate certificate) {
  note_finished(request);
  if (std::holds_alternative<Lock>(certificate.value.kind)) co_return Outcome<void>{};
  ZEF_CO_TRY(co_await check_loss(request, false));
  ZEF_CO_TRY(co_await quorum_.execute(std::move(certificate)));
  log::info("client", "finished an operation that another copy of this wallet started: account={} number={}",
            request.account.text(), request.sequence_number.value());
  co_return Outcome<void>{};
}

void AccountDriver::note_other_signer() {
  if (!std::exchange(has_other_signer_, true) && sole_signer_)
    log::warning("client", "another wallet signs for account {}, so this one no longer acts as its sole signer",
                 uid().text());
}

void AccountDriver::offer_read(std::optional<AccountSummary> found) {
  offered_.reset();
  if (found) offered_ = OfferedRead{std::move(*found), quorum_.network().epoch, quorum_.executor().now()};
}

Task<Outcome<void>> AccountDriver::read_before_signing(Abandoned abandoned) {
  rivals_.reset();
  auto read = std::exchange(offered_, std::nullopt);
  if (read && read->epoch == quorum_.network().epoch && quorum_.executor().now() - read->at <= offered_read_age_max) {
    const bool is_behind = read->found.next < chain_.next;
    if (is_behind && of_quorum_ && of_quorum_->next == chain_.next) co_return Outcome<void>{};
    if (!is_behind && !has_votes(read->found)) {
      ZEF_CO_TRY(co_await adopt(std::move(read->found)));
      co_return Outcome<void>{};
    }
  }
  co_return co_await refresh_state(abandoned);
}

// Which request can still win depends on every vote, and a further vote for another can make the split permanent. A faulty
// validator can invent a vote, so slow validators are awaited only if two orders are signed.
Task<Outcome<AccountSummary>> AccountDriver::read_votes() {
  ZEF_CO_TRY_ASSIGN(auto& summary, co_await quorum_.query_account(uid()));
  const Votes votes(quorum_.network().committee, summary);
  if (votes.are_split() && votes.silent > 0 && (co_await signed_orders(summary)).size() > 1)
    co_return co_await quorum_.query_votes(uid());
  co_return std::move(summary);
}

// Reads the account before anything new is signed, and finishes the request that more than f weight has voted for. A
// request with fewer votes is given time, as another copy may be claiming it, and is then taken as abandoned.
Task<Outcome<void>> AccountDriver::refresh_state(Abandoned abandoned) {
  constexpr int others_max = 16;
  const MonotonicTime give_up = quorum_.executor().now() + quorum_.options().credit_time_max;
  Backoff delays(quorum_.options().retry_delay_min, quorum_.options().retry_delay_max);
  std::optional<SequenceNumber> tried;     // by complete_abandoned()
  std::optional<SequenceNumber> examined;  // by signed_orders()
  Outcome<void> completed;
  for (int others = 0;;) {
    ZEF_CO_TRY_ASSIGN(auto& summary, co_await read_votes());
    if (has_votes(summary)) note_other_signer();
    if ((key_ || membership_) && summary.owner && !acts_for(summary.owner) && summary.next >= chain_.next) {
      summary.pending.reset();  // what a new owner has begun is no obstacle to learning that the account is gone
      ZEF_CO_TRY(co_await adopt(std::move(summary)));
      co_return Outcome<void>{};
    }
    const bool has_minority = has_votes(summary) && !summary.pending;
    if (has_minority && std::exchange(examined, summary.next) != summary.next &&
        (co_await signed_orders(summary)).empty())
      tried = summary.next;  // the votes may be invented
    if (has_minority && tried != summary.next && quorum_.executor().now() < give_up) {
      co_await sleep_for(quorum_.executor(), delays.take());
      continue;
    }
    // First, because moving the account discloses these orders and ends the votes that lead to them.
    if (has_minority && abandoned == Abandoned::complete && acts_for(summary.owner) && tried != summary.next &&
        others++ < others_max) {
      tried = summary.next;
      completed = co_await complete_abandoned(std::move(summary));
      continue;
    }
    ZEF_CO_TRY_ASSIGN(const auto& split, co_await leave_split_votes(summary, delays, give_up));
    if (split) continue;
    if (summary.pending && (owned() || membership_) && others++ < others_max) {
      ZEF_CO_TRY(co_await finish_other(std::move(summary)));
      continue;
    }
    if (!completed && tried == summary.next) co_return completed;
    ZEF_CO_TRY(co_await adopt(std::move(summary)));
    co_return Outcome<void>{};
  }
}

Task<std::vector<RequestOrder>> AccountDriver::held_orders(AccountSummary found) {
  const NetworkId& network = quorum_.network().id;
  const protocol::Asking asking{uid(), found.next};
  AskPending query = membership_ && found.owner == group_key_
                         ? ask_pending(network, membership_->group, asking, membership_->keys.front()).value()
                         : ask_pending(network, asking, *key_);
  co_return co_await quorum_.pending_orders(std::move(query), std::move(found));
}

Task<std::vector<RequestOrder>> AccountDriver::signed_orders(AccountSummary found) {
  if (!acts_for(found.owner)) co_return std::vector<RequestOrder>();
  found.pending.reset();
  co_return co_await held_orders(std::move(found));
}

// Any holder of two valid orders for one number can freeze the account, so the first is completed instead of signing a
// second. Fails if a new order would fare no better.
Task<Outcome<void>> AccountDriver::complete_abandoned(AccountSummary found) {
  if (mutant("abandoned_order_ignored")) co_return Outcome<void>{};
  abandoned_.clear();
  std::vector<RequestOrder> orders = co_await held_orders(found);
  if (!orders.empty()) rivals_ = Rivals{found, {}};
  for (const RequestOrder& order : orders) rivals_->requests.insert(hash_of(quorum_.network().id, order.request));
  const AccountFacts facts{found.owner, found.proven_balance, found.next, found.head};
  std::erase_if(orders, [&](const RequestOrder& order) {
    return (!order.approved && !completes_when_abandoned(order.request)) ||
           order.request.epoch > quorum_.network().epoch || !check_operation(quorum_.network(), facts, order.request);
  });
  for (auto order = orders.begin(); order != orders.end();) {
    bool burns = false;
    if (!order->approved)
      ZEF_CO_TRY_SET(burns, co_await pays_closed_account(quorum_.executor(), quorum_, order->request));
    order = burns ? orders.erase(order) : order + 1;
  }
  bool is_votable = false;  // some order is, at every validator without another vote
  for (RequestOrder& order : orders) {
    if (const auto* lock = std::get_if<LockInto>(&order.request.operation)) {
      InstanceDriver instances(quorum_);
      if (auto start = co_await instances.start_proof(lock->instance)) order.proof = std::move(*start);
    } else if (order.request.epoch < quorum_.network().epoch) {
      ZEF_CO_TRY(co_await leave_old_votes());
    } else {
      is_votable = true;
    }
  }
  if (orders.empty()) co_return Outcome<void>{};
  // Further votes for an order that cannot win could make a split permanent.
  ZEF_CO_TRY_ASSIGN(const auto& now, co_await read_votes());
  const Votes votes(quorum_.network().committee, now);
  std::erase_if(orders,
                [&](const auto& order) { return !votes.can_win(hash_of(quorum_.network().id, order.request)); });
  for (const RequestOrder& order : orders) abandoned_.push_back(order.request);
  for (const ClaimMode mode : {ClaimMode::yield, ClaimMode::insist})
    for (const RequestOrder& order : orders) {
      auto certificate = co_await quorum_.claim_and_submit(order, mode);
      if (!certificate && certificate.error().kind == FailureKind::out_of_date) co_return Outcome<void>{};
      if (certificate) co_return co_await execute_other(order.request, std::move(*certificate));
    }
  if (!is_votable) co_return Outcome<void>{};
  co_return failed(
      FailureKind::unavailable,
      fmt::format("operation {} of account {} was signed elsewhere and has no quorum yet; nothing new was signed",
                  found.next.value(), uid().text()));
}

// An order that cannot get a quorum would only split the votes, and permanently so if the silent validator is lost. Without
// that order, the rival can still be completed. Only the replacement of a stolen key is exempt, because its votes stop a thief.
Task<Outcome<void>> AccountDriver::check_rivals(Request request) {
  if (!rivals_) {  // a Skip, before which no abandoned order is completed
    ZEF_CO_TRY_ASSIGN(const auto& found, co_await quorum_.query_account(uid()));
    if (!has_votes(found)) co_return Outcome<void>{};
    const std::vector<RequestOrder> orders = co_await signed_orders(found);
    if (orders.empty()) co_return Outcome<void>{};
    rivals_ = Rivals{found, {}};
    for (const RequestOrder& order : orders) rivals_->requests.insert(hash_of(quorum_.network().id, order.request));
  }
  const Rivals rivals = *rivals_;
  const Hash own = hash_of(quorum_.network().id, request);
  if (rivals.found.next != request.sequence_number || rivals.requests.contains(own) ||
      admits_new_order(quorum_.network().committee, rivals.found, rivals.requests))
    co_return Outcome<void>{};
  if (quorum_.network().epoch > first_epoch) (void)co_await quorum_.migrate_to_newest(uid());  // old votes lapse (E5)
  ZEF_CO_TRY_ASSIGN(const auto& now, co_await quorum_.query_account(uid()));
  if (now.next != request.sequence_number || (now.pending && *now.pending != own))
    co_return failed(FailureKind::out_of_date,
                     fmt::format("account {} was changed by another wallet; try again", uid().text()));
  if (co_await admits_after_stragglers(quorum_, now, rivals.requests)) co_return Outcome<void>{};
  co_return failed(
      FailureKind::unavailable,
      fmt::format("operation {} of account {} was signed elsewhere, and too few validators are free to vote "
                  "for another; nothing was signed: finish it where it was started, or try again when all "
                  "validators respond",
                  now.next.value(), uid().text()));
}

// Votes count in one epoch only, so migration may free the account (E5). After the sweep, the standings may be gone. An
// honest validator that has migrated the account then shows that the previous committee has left it (E4).
Task<Outcome<void>> AccountDriver::leave_old_votes() {
  const Epoch newest = quorum_.network().epoch;
  if (moved_into_ >= newest) co_return Outcome<void>{};
  const auto moved = co_await quorum_.migrate_to_newest(uid());
  if (moved ? *moved == 0 : moved.error().kind == FailureKind::unavailable) {
    const Weight migrated = co_await migrated_weight(quorum_, uid());
    if (migrated <= quorum_.network().committee.faulty_max()) {
      if (!moved) co_return std::unexpected(moved.error());
      co_return failed(
          FailureKind::unavailable,
          fmt::format("too few validators respond to move account {} into the network's newest epoch: try again",
                      uid().text()));
    }
  }
  moved_into_ = newest;  // or what holds it is finished first
  co_return Outcome<void>{};
}

// Clients that are claiming the number get time before the account is reported as frozen.
Task<Outcome<bool>> AccountDriver::leave_split_votes(AccountSummary found, Backoff& delays, MonotonicTime give_up) {
  const Votes votes(quorum_.network().committee, found);
  if (!votes.are_split()) co_return false;
  if (moved_into_ < quorum_.network().epoch) {
    ZEF_CO_TRY(co_await leave_old_votes());
    co_return true;
  }
  const auto frozen = why_frozen(quorum_.network().committee, found, is_member());
  if (!frozen) co_return false;
  if (quorum_.executor().now() >= give_up) {
    moved_into_ = first_epoch;  // the next attempt shows the standings again (E12)
    co_return failed(FailureKind::other_pending, *frozen);
  }
  co_await sleep_for(quorum_.executor(), delays.take());
  co_return true;
}

Task<std::optional<Request>> AccountDriver::signed_elsewhere(AccountSummary found) {
  // A payment of 0 never gets a vote, and its refusal names the pending request. It must be in the account's epoch: the
  // newest, unless a lock or an earlier release's vote holds the account (QuorumDriver::migrate_to_newest).
  const auto ask_in = [&](Epoch epoch) {
    Transfer nothing;
    nothing.payments.push_back(Payment{.recipient = Burn{}, .amount = Amount(0), .memo = {}});
    return quorum_.find_pending(sign({epoch, uid(), found.next, found.head, std::move(nothing)}));
  };
  const std::uint64_t newest = quorum_.network().epoch.value();
  auto other = co_await ask_in(Epoch(newest));
  if (!other && newest > 0) other = co_await ask_in(Epoch(newest - 1));
  if (!other && newest > 1) other = co_await ask_in(first_epoch);
  if (other && (other->account != uid() || other->sequence_number != found.next || other->previous != found.head))
    other.reset();
  co_return other;
}

// More than f weight has voted for a request that is not known here, so its owner has signed it. To sign the same
// request again binds the account to nothing new.
Task<std::optional<RequestOrder>> AccountDriver::order_elsewhere(AccountSummary found) {
  if (membership_ && found.owner == group_key_) {
    auto orders = co_await held_orders(std::move(found));
    if (!orders.empty()) co_return std::move(orders.front());
  } else if (auto request = co_await signed_elsewhere(std::move(found))) {
    co_return sign(std::move(*request));
  }
  co_return std::nullopt;
}

Task<Outcome<void>> AccountDriver::finish_other(AccountSummary found) {
  if (!acts_for(found.owner))
    co_return failed(FailureKind::other_pending,
                     fmt::format("account {} has an unfinished operation, signed with a key that this wallet lacks: "
                                 "finish it in the wallet that started it",
                                 uid().text()));
  const auto other = co_await order_elsewhere(std::move(found));
  if (!other) co_return Outcome<void>{};
  const Request& request = other->request;
  if (signs_uniquely_ && std::holds_alternative<ChangeOwner>(request.operation))
    co_await yield_to_signer(quorum_, request);
  if (request.epoch < quorum_.network().epoch) {  // E12: it may be a bound that all standings together lift
    (void)co_await quorum_.migrate_to_newest(uid());
    const auto now = co_await quorum_.query_account(uid());
    if (now && now->pending != hash_of(quorum_.network().id, request)) co_return Outcome<void>{};
  }
  if (std::holds_alternative<LockInto>(request.operation)) co_return co_await finish_other_lock(*other);
  auto certificate = co_await quorum_.claim_and_submit(*other, ClaimMode::insist);
  if (!certificate) co_return without_certificate(*other, std::move(certificate.error()));
  co_return co_await execute_other(request, std::move(*certificate));
}

// A lock that can no longer take part in a confirmation becomes a Skip: by a late certificate once the account has left the
// lock's epoch (E9), and by the abort of its instance before that (L2). Any other lock is for its owner to confirm or abort.
Task<Outcome<void>> AccountDriver::finish_other_lock(RequestOrder order) {
  const Request& lock = order.request;
  const Uid instance = std::get<LockInto>(lock.operation).instance;
  const Epoch newest = quorum_.network().epoch;
  const bool late = lock.epoch < newest;
  const auto locked =
      failed(FailureKind::other_pending,
             fmt::format("account {} is locked into instance {}, by {}: confirm or abort that first{}", uid().text(),
                         instance.text(), order.approved ? "its members" : "another copy of this wallet",
                         late ? ", or wait for the sweep of the network's new epoch" : ""));
  if (mutant("restored_lock_stays")) co_return locked;
  Outcome<Certificate> certificate = locked;
  if (late) certificate = co_await quorum_.in(newest).claim_and_submit(order, ClaimMode::insist);
  std::optional<Proof> skip;
  if (!certificate && certificate.error().kind != FailureKind::out_of_date) {
    InstanceDriver instances(quorum_);
    ZEF_CO_TRY_ASSIGN(auto& view, co_await instances.query(instance));
    const auto index = view.index_of(uid());
    if (!index || view.decision() != Decision(Aborted{})) co_return locked;
    if (late) {
      (void)co_await quorum_.migrate_to_newest(uid(), view.decided);
      certificate = co_await quorum_.in(newest).claim_and_submit(order, ClaimMode::insist);
    } else if (!view.locks[*index]) {
      order.proof = view.start;
      certificate = co_await quorum_.in(newest).claim_and_submit(order, ClaimMode::insist);
      if (certificate) view.locks[*index] = *certificate;
    }
    if (!late || !certificate) skip = decided_proof(view, *index);
  }
  if (!skip && !certificate) co_return without_certificate(order, std::move(certificate.error()));
  if (!skip) skip = Proof{uid(), {}, std::move(*certificate), std::nullopt};
  ZEF_CO_TRY(co_await quorum_.execute(std::move(*skip)));
  log::info("client", "skipped a lock that another copy of this wallet signed: account={} number={}", uid().text(),
            lock.sequence_number.value());
  co_return Outcome<void>{};
}

// Whether a rival of the pending request is more than the word of a faulty validator.
Task<bool> AccountDriver::has_rival(AccountSummary found) {
  if (found.pending && found.pending != hash_of(quorum_.network().id, pending_->request)) co_return true;
  const auto orders = co_await signed_orders(std::move(found));
  co_return std::ranges::any_of(orders, [&](const RequestOrder& it) { return it.request != pending_->request; });
}

// The certificate of the pending request, which may have rivals. Fails with out_of_date once its number is used.
Task<Outcome<Certificate>> AccountDriver::race_for_number() {
  const MonotonicTime began = quorum_.executor().now();
  const MonotonicTime insist = began + quorum_.options().yield_time;
  const MonotonicTime give_up = began + quorum_.options().operation_time_max;
  Backoff delays(quorum_.options().retry_delay_min, quorum_.options().retry_delay_max);
  if (pending_->request.epoch < quorum_.network().epoch && !pending_lock()) ZEF_CO_TRY(co_await leave_old_votes());
  bool repaired = false;
  bool is_narrowed = false;  // the validators have seen all standings that can narrow a bound (E12)
  bool finished_other = false;
  bool all_moved = false;
  bool yields = true;
  while (true) {
    ClaimMode mode = yields && quorum_.executor().now() < insist ? ClaimMode::yield : ClaimMode::insist;
    if (std::exchange(skips_claim_, false)) mode = ClaimMode::sole_signer;
    auto certificate = co_await quorum_.claim_and_submit(*pending_, mode);
    if (certificate || !may_pass(certificate.error())) co_return certificate;
    // What still blocks after other copies had their time may be a request that only a few validators have executed, or a
    // bound at a few (E12).
    const bool repairs = quorum_.executor().now() >= insist && !std::exchange(repaired, true);
    if (repairs) {
      if (co_await quorum_.fetch_proof(uid(), pending_->request.sequence_number))
        (void)co_await quorum_.catch_up(uid());
      const auto migration = co_await quorum_.migrate_to_newest(uid());
      is_narrowed = migration || migration.error().kind != FailureKind::unavailable;
    }
    const Request& ours = pending_->request;
    auto summary = co_await read_votes();
    if (summary && summary->next > ours.sequence_number)
      co_return failed(FailureKind::out_of_date, fmt::format("account {} was changed by another wallet", uid().text()));
    if (const auto stuck = why_bound_twice(*pending_, certificate.error()); stuck && is_narrowed && !repairs) {
      certificate.error().message = *stuck;
      co_return std::unexpected(as_undecided(std::move(certificate.error())));
    }
    if (summary && mode != ClaimMode::insist && certificate.error().kind == FailureKind::other_pending)
      yields = co_await has_rival(*summary);
    // Two abandoned orders may each hold one of the votes that ours needs.
    if (repairs && summary && Votes(quorum_.network().committee, *summary).are_split() && !summary->pending &&
        acts_for(summary->owner)) {
      (void)co_await complete_abandoned(std::move(*summary));
      continue;
    }
    // WrongEpoch from validators that have all moved the account: the request has missed its late window (E6).
    if (summary && !has_votes(*summary) && certificate.error().kind == FailureKind::invalid) {
      if (all_moved) co_return certificate;
      const auto moved = co_await quorum_.migrate_to_newest(uid());
      all_moved = moved == quorum_.voters();
      if (moved && *moved == 0) {  // the previous committee may have stopped
        const Weight migrated = co_await migrated_weight(quorum_, uid());
        all_moved = migrated == quorum_.network().committee.total_weight();
      }
    }
    ZEF_CO_TRY_ASSIGN(const auto& split,
                      summary ? co_await leave_split_votes(*summary, delays, insist) : Outcome<bool>(false));
    if (split) continue;
    if (summary && summary->pending && *summary->pending != hash_of(quorum_.network().id, ours)) {
      if (auto other = co_await finish_other(std::move(*summary)); !other)
        co_return std::unexpected(as_undecided(std::move(other.error())));
      if (!std::exchange(finished_other, true)) continue;
    }
    // A faulty validator can prolong the repair, so one attempt follows it unless the network is down.
    if ((!repairs || !summary) && quorum_.executor().now() >= give_up)
      co_return std::unexpected(as_undecided(std::move(certificate.error())));
    co_await sleep_for(quorum_.executor(), delays.take());
  }
}

}  // namespace zef::client
