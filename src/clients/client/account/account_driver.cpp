#include "client/account_driver.h"

#include <fmt/core.h>

#include "base/mutant.h"
#include "client/account/contest.h"
#include "client/account/groups.h"
#include "client/tags.h"
#include "protocol/request_rules.h"
#include "protocol/votes.h"

namespace zef::client {
namespace {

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

Outcome<void> SigningPolicy::check_fee(Balance fee) const {
  if (!fee_max || fee <= fee_max->value()) return {};
  return failed(FailureKind::invalid, fmt::format("the fee is now {} units, above the limit of {}, so nothing was "
                                                  "signed; check the fee and try again",
                                                  fee, fee_max->value()));
}

Outcome<void> SigningPolicy::check_fee(const Network& network, const Request& request) const {
  return fee_max ? check_fee(fee_with_tag(fee_of(network, request), request.operation).value()) : Outcome<void>{};
}

Task<Result<void>> AccountStorage::drop_sequel(Uid /*account*/) { co_return Result<void>{}; }
Task<Result<void>> AccountStorage::drop_order(Request /*lost*/) { co_return Result<void>{}; }
Task<Result<void>> AccountStorage::save_lock(Certificate /*lock*/) { co_return Result<void>{}; }

AccountDriver::AccountDriver(QuorumDriver& quorum, ChainState chain, std::optional<crypto::SigningKey> key,
                             AccountStorage* storage, SigningPolicy policy)
    : quorum_(quorum), chain_(std::move(chain)), key_(std::move(key)), storage_(storage), policy_(std::move(policy)) {}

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

Task<Outcome<void>> AccountDriver::get_ready() {
  const Turn turn = co_await take_turn();
  co_return co_await finish_earlier();
}

Task<Outcome<Completed>> AccountDriver::skip(SequenceNumber number) {
  const Turn turn = co_await take_turn();
  const bool is_for_own = pending_ && !std::holds_alternative<Skip>(pending_->request.operation);
  auto done = co_await skip_only(number);
  if (done || done.error().kind != FailureKind::out_of_date || chain_.next <= number || is_for_own) co_return done;
  const auto proof = co_await quorum_.fetch_proof(uid(), number);
  if (!proof) co_return failed(FailureKind::unavailable, proof.error().message);
  const Request* winner = vouched_request(*proof, number);
  const auto* opening = winner != nullptr ? std::get_if<OpenAccount>(&winner->operation) : nullptr;
  if (opening == nullptr || opening->funding != Amount(0)) co_return done;
  co_return co_await skip_only(SequenceNumber(number.value() + 1));
}

Task<Outcome<Completed>> AccountDriver::skip_only(SequenceNumber number) {
  if (chain_.next < number) ZEF_CO_TRY(co_await adopt_network());
  if (sequel_ && sequel_->request.sequence_number == number) ZEF_CO_TRY(co_await drop_sequel());
  const bool cancels_own = pending_ && !proof_ && !pending_lock() && pending_->request.sequence_number >= number &&
                           !std::holds_alternative<Skip>(pending_->request.operation);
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
  std::optional<Turn> turn(co_await take_turn());
  if (pending_ && !is_claimed() &&
      is_signed_for(pending_->request.operation, Transfer{.payments = {payments.begin(), payments.end()}})) {
    auto done = co_await complete_pending();
    if (done || done.error().kind != FailureKind::out_of_date || pending_) co_return done;
  }
  ZEF_CO_TRY_ASSIGN(const auto& transfer, tagged(payments, random_tag(quorum_.rng()), quorum_.executor().wall_now()));
  RunOptions options{.check = std::move(check), .is_followed = [this] { return !waiting_.empty(); }};
  ZEF_CO_TRY_ASSIGN(auto& certified, co_await run_new([&] { return as_built(transfer); }, std::move(options)));
  turn.reset();
  co_return co_await deliver(std::move(certified), /*is_followed=*/true);
}

Task<Outcome<Completed>> AccountDriver::open(PublicKey owner, Amount funding) {
  const Turn turn = co_await take_turn();
  co_return co_await run_new([&] { return at_position(quorum_.network(), chain_, OpenAccount{{}, owner, funding}); });
}

Task<Outcome<Completed>> AccountDriver::rotate(crypto::SigningKey new_key) {
  const Turn turn = co_await take_turn();
  ZEF_CO_TRY(co_await finish_earlier());  // a pending ChangeOwner needs its own next key
  const ChangeOwner change{new_key.public_key()};
  next_key_ = std::move(new_key);
  co_return co_await run_new([&] { return as_built(change); });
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
    ZEF_CO_TRY(co_await certify_new([&] { return as_built(at_its_number()); }, {}, std::move(start)));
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

Task<Outcome<void>> AccountDriver::finish_others(Others which) {
  const Turn turn = co_await take_turn();
  if (is_member()) co_await quorum_.learn_epochs();  // only a new validator may hold the order
  co_return pending_ ? Outcome<void>{} : co_await complete_others(which);
}

Task<Outcome<AccountSummary>> AccountDriver::refresh(Fresh fresh) {
  const Turn turn = co_await take_turn();
  co_return co_await adopt_network(fresh);
}

Task<Outcome<Completed>> AccountDriver::complete_unsaved(Certificate certificate) {
  Request request = *request_in(certificate.value);
  Proof proof{uid(), {}, std::move(certificate), std::nullopt};
  ZEF_CO_TRY_ASSIGN(auto& summary, co_await quorum_.execute(proof));
  (void)co_await adopt_network();  // the next operation repeats a failed read
  const Amount fee = fee_of(quorum_.network(), request);
  co_return Completed{std::move(request), std::move(proof), fee, std::move(summary.acknowledged)};
}

}  // namespace zef::client
