#include "client/account_driver.h"

#include <fmt/core.h>

#include "base/log.h"
#include "base/mutant.h"
#include "base/parallel.h"
#include "client/account/contest.h"
#include "client/account/groups.h"
#include "client/tags.h"
#include "protocol/request_rules.h"
#include "protocol/votes.h"

namespace zef::client {
namespace {

Task<void> warn_if_recipient_closed(QuorumDriver& quorum, const Request& request, const Payment& payment) {
  const auto* recipient = std::get_if<Account>(&payment.recipient);
  if (recipient == nullptr) co_return;
  const auto state = co_await quorum.query_account(recipient->uid);
  if (state && state->closed)
    log::warning("client", "completing operation {} of account {} destroys {} units, because account {} is closed",
                 request.sequence_number.value(), request.account.text(), payment.amount.value(),
                 recipient->uid.text());
}

Task<Outcome<Operation>> as_built(Outcome<Operation> operation) { co_return operation; }

// Fills in what depends on the account's position.
Task<Outcome<Operation>> at_position(const Network& network, const ChainState& chain, Operation operation) {
  ZEF_CO_TRY_ASSIGN(auto& request, next_request(network, chain, std::move(operation)));
  co_return std::move(request.operation);
}

}  // namespace

ChainState genesis_chain(const Genesis& genesis, const Network& network, std::uint64_t index, bool synced) {
  const GenesisAccount& account = genesis.accounts.at(index);
  Hash head;
  head.bytes = network.id.bytes;  // a genesis account's head is the NetworkId
  return {.account = Uid::genesis(index),
          .owner = account.owner,
          .next = SequenceNumber(0),
          .head = head,
          .balance = static_cast<Balance>(account.balance.value()),
          .synced = synced};
}

Balance cost_of(const Network& network, const Request& request) {
  const auto spent = amount_spent(request);
  return static_cast<Balance>(spent ? spent->value() : Amount::max) +
         static_cast<Balance>(fee_of(network, request).value());
}

ChainState chain_after(const Network& network, ChainState chain, const Request& request) {
  chain.next = SequenceNumber(request.sequence_number.value() + 1);
  chain.head = hash_of(network.id, request);
  chain.balance -= cost_of(network, request);
  if (const auto* change = std::get_if<ChangeOwner>(&request.operation)) chain.owner = change->new_owner;
  if (std::holds_alternative<CloseAccount>(request.operation)) {
    chain.closed = true;
    chain.balance = 0;
  }
  return chain;
}

Result<void> AccountStorage::check_order(const Request& /*request*/) { return {}; }
Task<Result<void>> AccountStorage::drop_order(Request /*lost*/) { co_return Result<void>{}; }
Task<Result<void>> AccountStorage::save_lock(Certificate /*lock*/) { co_return Result<void>{}; }

AccountDriver::AccountDriver(QuorumDriver& quorum, ChainState chain, std::optional<crypto::SigningKey> key,
                             AccountStorage* storage)
    : quorum_(quorum), chain_(std::move(chain)), key_(std::move(key)), storage_(storage) {}

Task<AccountDriver::Turn> AccountDriver::take_turn() {
  if (busy_) {
    const auto mine = std::make_shared<Event>(quorum_.executor());
    waiting_.push_back(mine);
    co_await mine->wait();
  }
  busy_ = true;
  co_return Turn(*this);
}

void AccountDriver::end_turn() {
  while (!waiting_.empty()) {
    const auto next = waiting_.front().lock();
    waiting_.pop_front();
    if (!next) continue;  // its task is gone
    next->set();          // busy_ stays set, so no other task can overtake it
    return;
  }
  busy_ = false;
}

void AccountDriver::restore(SavedOrder pending, std::optional<Proof> proof,
                            std::optional<crypto::SigningKey> next_key) {
  pending_ = std::move(pending);
  proof_ = std::move(proof);
  next_key_ = std::move(next_key);
}

std::optional<Uid> AccountDriver::locked_into() const {
  if (!pending_ || proof_) return std::nullopt;
  const auto* lock = std::get_if<LockInto>(&pending_->request.operation);
  return lock ? std::optional(lock->instance) : std::nullopt;
}

Request AccountDriver::make_request(Operation operation) const {
  return {quorum_.network().epoch, chain_.account, chain_.next, chain_.head, std::move(operation)};
}

// ---- what callers run

Task<Outcome<Completed>> AccountDriver::run(Operation operation, LastCheck check) {
  const Turn turn = co_await take_turn();
  const bool may_repeat = !reported_ || mutant("reported_is_repeat");
  if (pending_ && !pending_lock() && may_repeat && is_signed_for(pending_->request.operation, operation)) {
    ZEF_CO_TRY(co_await check_pending_loss());
    auto done = co_await complete_pending();
    if (done || done.error().kind != FailureKind::out_of_date || pending_) co_return done;
  }
  co_return co_await run_new([&] { return as_built(operation); }, std::move(check));
}

Task<Outcome<Completed>> AccountDriver::skip(SequenceNumber number) {
  const Turn turn = co_await take_turn();
  if (chain_.next < number) ZEF_CO_TRY(co_await adopt_network());
  const bool cancels_own =
      pending_ && !proof_ && !pending_lock() && !std::holds_alternative<Skip>(pending_->request.operation);
  if (!cancels_own) {
    const auto used = failed(FailureKind::out_of_date, fmt::format("operation {} is not the next one of account {}",
                                                                   number.value(), uid().text()));
    auto done = co_await run_new([&] { return as_built(chain_.next == number ? Outcome<Operation>(Skip{}) : used); });
    if (done || done.error().kind != FailureKind::out_of_date || chain_.next <= number) co_return done;
    co_return co_await find_skip(quorum_, uid(), number);
  }
  // The file has one order for each number, so this Skip is not saved. An interrupted one leaves the order pending.
  ZEF_CO_TRY(check_signer(true));
  if (chain_.next != number) co_return co_await find_skip(quorum_, uid(), number);
  const Request request = make_request(Skip{});
  auto certificate = co_await decide({.request = request});
  if (!certificate && certificate.error().kind != FailureKind::out_of_date)
    co_return std::unexpected(certificate.error());
  if (!certificate || !*certificate) {
    if (proof_) ZEF_CO_TRY(co_await execute_earlier());
    co_return co_await find_skip(quorum_, uid(), number);  // this may repeat an interrupted Skip
  }
  co_return co_await complete_unsaved(std::move(**certificate));
}

Task<Outcome<Completed>> AccountDriver::transfer(std::vector<Payment> payments, LastCheck check) {
  constexpr std::size_t payments_max = decltype(Transfer::payments)::max_size_allowed;
  if (payments.empty() || payments.size() > payments_max)
    co_return failed(FailureKind::invalid,
                     fmt::format("a transfer carries 1 to {} payments, not {}", payments_max, payments.size()));
  Transfer transfer;
  for (Payment& payment : payments) transfer.payments.push_back(std::move(payment));
  co_return co_await run(std::move(transfer), std::move(check));
}

Task<Outcome<Completed>> AccountDriver::open(PublicKey owner, Amount funding) {
  const Turn turn = co_await take_turn();
  co_return co_await run_new([&] { return at_position(quorum_.network(), chain_, OpenAccount{{}, owner, funding}); });
}

Task<Outcome<Completed>> AccountDriver::rotate(crypto::SigningKey new_key) {
  const Turn turn = co_await take_turn();
  ZEF_CO_TRY(co_await prepare());  // a pending ChangeOwner needs its own next key
  const ChangeOwner change{new_key.public_key()};
  next_key_ = std::move(new_key);
  co_return co_await run_new([&] { return as_built(change); });
}

Task<Outcome<Operation>> AccountDriver::closing_of_empty_account() {
  ZEF_CO_TRY(co_await adopt_network(Fresh::credits));
  if (chain_.balance <= cost_of(quorum_.network(), make_request(CloseAccount{}))) co_return CloseAccount{};
  co_return failed(
      FailureKind::invalid,
      fmt::format("account {} holds more than the closing fee: transfer the balance first, or destroy it with --burn",
                  uid().text()));
}

Task<Outcome<Completed>> AccountDriver::close(bool burn_balance) {
  const Turn turn = co_await take_turn();
  if (consent_.save)
    if (const auto saved = consent_.save(uid(), burn_balance); !saved)
      co_return std::unexpected(as_failure(saved.error()));
  co_return co_await run_new([&] { return burn_balance ? as_built(CloseAccount{}) : closing_of_empty_account(); });
}

Task<Outcome<Proof>> AccountDriver::certify(Operation operation) {
  const Turn turn = co_await take_turn();
  ZEF_CO_TRY(co_await certify_new([&] { return as_built(operation); }));
  co_return *proof_;
}

Task<Outcome<Completed>> AccountDriver::start_instance(Functionality functionality, std::vector<Participant> accounts) {
  const Turn turn = co_await take_turn();
  StartInstance start{{}, std::move(functionality), {}};
  for (Participant& participant : accounts) start.accounts.push_back(std::move(participant));
  co_return co_await run_new([&] { return at_position(quorum_.network(), chain_, start); });
}

Task<Outcome<Certificate>> AccountDriver::lock_into(Uid instance, SequenceNumber number, PublicKey delegate,
                                                    Proof start) {
  const Turn turn = co_await take_turn();
  const auto at_its_number = [&]() -> Outcome<Operation> {
    if (chain_.next == number) return LockInto{instance, delegate};
    return failed(FailureKind::invalid,
                  fmt::format("instance {} names operation {} of account {}, whose next operation is {}: {}",
                              instance.text(), number.value(), uid().text(), chain_.next.value(),
                              chain_.next > number ? "it is too late to join" : "synchronise first"));
  };
  if (locked_into() != instance) {
    if (!pending_ && chain_.next < number) ZEF_CO_TRY(co_await complete_others());
    ZEF_CO_TRY(co_await certify_new([&] { return as_built(at_its_number()); }, nullptr, std::move(start)));
  }
  co_return co_await certify_lock(std::move(instance));
}

Task<Outcome<Certificate>> AccountDriver::certify_lock(Uid instance) {
  ZEF_CO_TRY(co_await certify_pending());
  if (!lock_)
    co_return failed(FailureKind::out_of_date,
                     fmt::format("instance {} has already been decided for account {}", instance.text(), uid().text()));
  co_return *lock_;
}

Task<Outcome<std::optional<Certificate>>> AccountDriver::find_lock(Uid instance, Proof start) {
  const Turn turn = co_await take_turn();
  std::optional<Certificate> none;
  if (pending_ || (!key_ && !membership_)) co_return none;
  ZEF_CO_TRY_ASSIGN(auto& found, co_await quorum_.query_account(uid()));
  if (!found.pending || !acts_for(found.owner)) co_return none;
  auto other = co_await signed_elsewhere(found);
  const auto* lock = other ? std::get_if<LockInto>(&other->request.operation) : nullptr;
  if (lock == nullptr || lock->instance != instance) co_return none;
  Contender contender{.request = other->request, .start = std::move(start), .saved = std::move(other)};
  if (can_sign()) contender.sign = std::bind_front(&AccountDriver::sign, this);
  auto contested = co_await contest_number(quorum_, uid(), contender);
  if (!contested && is_contended(contested.error())) co_return none;  // the members must approve it again
  ZEF_CO_TRY_ASSIGN(auto& certificate, std::move(contested));
  co_return certificate->value == value_of(*contender.request) ? std::move(certificate) : none;
}

Task<Outcome<ExecutionSummary>> AccountDriver::settle(Proof proof) {
  const Turn turn = co_await take_turn();
  const auto requests = requests_of(quorum_.network(), proof);
  if (!requests || proof.account != uid())
    co_return failed(FailureKind::invalid,
                     fmt::format("the proof is malformed, or is not for account {}", uid().text()));
  const SequenceNumber at = requests->back().request->sequence_number;
  if (pending_lock() && pending_->request.sequence_number == at) ZEF_CO_TRY(co_await adopt_certified(proof));
  if (proof_ && pending_->request.sequence_number == at) co_return co_await execute_pending();
  co_return co_await quorum_.execute(std::move(proof));  // settled before
}

Task<Outcome<void>> AccountDriver::finish_pending() {
  const Turn turn = co_await take_turn();
  if (!pending_) co_return Outcome<void>{};
  ZEF_CO_TRY(co_await check_pending_loss());
  ZEF_CO_TRY(co_await certify_pending());
  if (!pending_ || pending_lock()) co_return Outcome<void>{};
  co_return co_await execute_earlier();
}

Task<Outcome<void>> AccountDriver::finish_others(Others which) {
  const Turn turn = co_await take_turn();
  if (is_member()) co_await quorum_.learn_epochs();  // only a new validator may hold the order
  co_return pending_ ? Outcome<void>{} : co_await complete_others(which);
}

Task<Outcome<AccountSummary>> AccountDriver::refresh(Fresh fresh) {
  const Turn turn = co_await take_turn();
  co_return co_await adopt_network(fresh);
}

// ---- steps

void AccountDriver::note_finished(const Request& request) const {
  if (on_finished_) on_finished_(request);
}

// Reports what a closing, or a group's transfer, destroys by what has happened since it was signed. `may_refuse`: the
// request has no certificate here, so a closing can be left for another wallet to cancel.
Task<Outcome<void>> AccountDriver::check_loss(Request request, bool may_refuse) {
  constexpr std::size_t queries_at_once = 32;
  const bool closes = std::holds_alternative<CloseAccount>(request.operation);
  const auto* transfer = is_member() ? std::get_if<Transfer>(&request.operation) : nullptr;
  if (!consent_.load || (!closes && transfer == nullptr)) co_return Outcome<void>{};
  const bool needs_consent = closes && may_refuse && !consent_.load(uid());
  const auto found = co_await quorum_.read_account(uid(), closes ? Fresh::credits : Fresh::owner);
  if (!found && needs_consent) co_return failed(FailureKind::unavailable, found.error().message);
  if (!found || found->next != request.sequence_number) co_return Outcome<void>{};
  if (found->pending && *found->pending != hash_of(quorum_.network().id, request)) co_return Outcome<void>{};
  if (transfer != nullptr) {
    co_await in_parallel(quorum_.executor(), transfer->payments.size(), queries_at_once, [&](std::size_t i) {
      return warn_if_recipient_closed(quorum_, request, transfer->payments[i]);
    });
    co_return Outcome<void>{};
  }
  const Balance loss = found->proven_balance - cost_of(quorum_.network(), request);
  if (loss <= 0) co_return Outcome<void>{};
  if (needs_consent && !found->pending)
    co_return failed(FailureKind::other_pending,
                     fmt::format("the unfinished closing of account {0} would now destroy {1} units; agree with 'zef "
                                 "wallet close {0} --burn', or cancel it with 'zef wallet skip {0}'",
                                 uid().text(), loss));
  log::warning("client", "completing the closing of account {} destroys {} units", uid().text(), loss);
  co_return Outcome<void>{};
}

Task<Outcome<void>> AccountDriver::check_pending_loss() { return check_loss(pending_->request, !proof_); }

// A certified request is final, so it is reported even if its execution fails.
Task<Outcome<void>> AccountDriver::execute_earlier() {
  note_finished(pending_->request);
  ZEF_CO_TRY(co_await execute_pending());
  co_return Outcome<void>{};
}

Task<Outcome<void>> AccountDriver::prepare() {
  // A sweep (E9) or another copy of the key may have ended a lock.
  const bool late_lock = pending_lock() && pending_->request.epoch < quorum_.network().epoch;
  if (late_lock) (void)co_await certify_pending();
  if (pending_lock()) (void)co_await adopt_network();
  if (const auto instance = locked_into())
    co_return failed(FailureKind::other_pending,
                     fmt::format("account {} is locked into instance {}: confirm or abort that first", uid().text(),
                                 instance->text()));
  if (pending_) {
    ZEF_CO_TRY(co_await check_pending_loss());
    const auto certified = co_await certify_pending();
    if (!certified)
      co_return failed(certified.error().kind,
                       fmt::format("an earlier operation of account {} {}: {}", chain_.account.text(),
                                   pending_ ? "is not finished" : "did not happen", certified.error().message),
                       certified.error().refusal);
    ZEF_CO_TRY(co_await execute_earlier());
  }
  if (!chain_.synced) {
    ZEF_CO_TRY(co_await adopt_network());
    if (!chain_.synced)
      co_return failed(FailureKind::not_found, fmt::format("account {} has no owner yet: too few validators have "
                                                           "executed the operation that opens it; try again later",
                                                           uid().text()));
  }
  co_return Outcome<void>{};
}

Task<Outcome<void>> AccountDriver::certify_new(Build build, LastCheck check, std::optional<Proof> start) {
  constexpr int numbers_max = 256;  // that other signers may take first
  for (int number = 1;; ++number) {
    ZEF_CO_TRY(co_await prepare());
    ZEF_CO_TRY(check_signer(true));
    ZEF_CO_TRY_ASSIGN(auto& operation, co_await build());
    ZEF_CO_TRY(tag(operation));
    const Request request = make_request(std::move(operation));
    auto certified = co_await try_request(request, check, start);
    const bool has_moved = chain_.next != request.sequence_number || chain_.head != request.previous ||
                           quorum_.network().epoch != request.epoch;
    if (certified || certified.error().kind != FailureKind::out_of_date || pending_ || !has_moved ||
        number == numbers_max)
      co_return certified;
  }
}

Task<Outcome<Completed>> AccountDriver::run_new(Build build, LastCheck check) {
  const bool had_pending = pending_.has_value();
  const SequenceNumber earlier = had_pending ? pending_->request.sequence_number : SequenceNumber();
  const auto certified = co_await certify_new(std::move(build), std::move(check));
  auto completed = certified ? co_await complete_pending() : std::unexpected(certified.error());
  if (!completed && completed.error().kind == FailureKind::unavailable && pending_ &&
      (!had_pending || pending_->request.sequence_number != earlier))
    completed.error().message = fmt::format(
        "operation {} of account {} is signed, and not confirmed yet: {}. It stays pending until that number is "
        "decided; repeating the command resumes it and does not execute it twice",
        pending_->request.sequence_number.value(), uid().text(), completed.error().message);
  co_return completed;
}

Task<Outcome<Completed>> AccountDriver::complete_unsaved(Certificate certificate) {
  Request request = *request_in(certificate.value);
  Proof proof{uid(), {}, std::move(certificate), std::nullopt};
  ZEF_CO_TRY_ASSIGN(auto& summary, co_await quorum_.execute(proof));
  (void)co_await adopt_network();  // the next operation repeats a failed read
  const Amount fee = fee_of(quorum_.network(), request);
  co_return Completed{std::move(request), std::move(proof), fee, std::move(summary.acknowledged)};
}

Task<Outcome<Completed>> AccountDriver::complete_pending() {
  Completed completed{.request = pending_->request, .proof = {}, .fee = {}, .acknowledged = {}};
  ZEF_CO_TRY(co_await certify_pending());
  completed.fee = fee_of(quorum_.network(), completed.request);
  if (on_certified_ && proof_) on_certified_({completed.request, *proof_, completed.fee, {}});
  if (mutant("done_before_executed")) co_return Completed{completed.request, *proof_, completed.fee, {}};
  ZEF_CO_TRY_ASSIGN(auto& summary, co_await execute_pending(&completed.proof));
  completed.acknowledged = std::move(summary.acknowledged);
  co_return completed;
}

}  // namespace zef::client
