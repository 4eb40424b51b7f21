// Claiming and cancelling: the race for request 0 of a cheque.
//
// Invariant: a wallet file signs at most one order per sequence number of a cheque, and saves it before sending it
// (OneOrder). Whatever was asked for later, that order is the one that gets finished. Only the recovery of a leftover
// uses a number above 0.
#include <fmt/core.h>

#include "base/backoff.h"
#include "client/account/groups.h"
#include "protocol/effects.h"
#include "protocol/signing.h"
#include "wallet/accounts/openings.h"
#include "wallet/accounts/recovery.h"
#include "wallet/cheques/cheque_file.h"
#include "wallet/file/phrase_keys.h"

namespace zef::wallet {
namespace {

constexpr SequenceNumber first_request{0};

// The storage of a cheque's driver. The validators keep everything but the order.
class OneOrder final : public AccountStorage {
 public:
  explicit OneOrder(ChequeFile& file) : file_(file) {}

  Task<Result<void>> save_order(SavedOrder order, std::vector<std::string> /*references*/,
                                std::optional<Sequel> /*sequel*/) override {
    co_return file_.add_order(order);
  }
  Task<Result<void>> save_certified(Proof /*proof*/, SequenceNumber /*at*/, ChainState /*after*/) override {
    co_return Result<void>{};
  }
  Task<Result<void>> save_executed(Uid /*account*/, SequenceNumber /*at*/) override { co_return Result<void>{}; }
  Task<Result<void>> save_chain(ChainState /*chain*/) override { co_return Result<void>{}; }

 private:
  ChequeFile& file_;
};

// The driver would blame a copy of this wallet, but any holder of the link can sign.
std::string why_blocked(const Uid& cheque, const Failure& why, const std::optional<Request>& other) {
  if (const auto* lock = other ? std::get_if<LockInto>(&other->operation) : nullptr)
    return fmt::format(
        "a holder of its link has locked cheque {} into swap or settlement {}, so nothing was received. The cheque "
        "cannot be claimed; its writer can recover what is left once the lock has ended",
        cheque.text(), lock->instance.text());
  if (is_contended(why))
    return fmt::format(
        "another holder of the link has competed for cheque {}, so it must be signed for again: repeat 'zef wallet "
        "cheque claim' with its link, or 'zef wallet cheque cancel'",
        cheque.text());
  return fmt::format(
      "validators have voted for another request that a holder of the link signed for cheque {}, so nothing was "
      "received; try again later, or in the network's next epoch",
      cheque.text());
}

}  // namespace

// One attempt to end one cheque. load() comes first.
class Cheques::Ending {
 public:
  enum class Intent { claim, cancel, finish };

  Ending(Cheques& cheques, Uid cheque) : cheques_(cheques), cheque_file_(file_), cheque_(std::move(cheque)) {}

  // Fetches the certified request that opened the cheque.
  Task<Outcome<void>> load() {
    ZEF_CO_TRY(cheques_.check_ready());
    const auto missing = failed(FailureKind::not_found, fmt::format("there is no cheque {}", cheque_.text()));
    const auto writer = cheque_.parent();
    if (!writer || cheque_.parts().back() > sequence_number_last.value()) co_return missing;
    const SequenceNumber number(cheque_.parts().back());
    ZEF_CO_TRY(co_await require_newest_epoch(quorum()));
    auto proof = co_await quorum().fetch_proof(*writer, number);
    if (!proof) {
      const auto summary = co_await quorum().query_account(*writer);
      if (summary ? summary->next <= number : summary.error().kind == FailureKind::not_found) co_return missing;
      co_return failed(FailureKind::unavailable, proof.error().message);
    }
    ZEF_CO_TRY_SET(opening_, cheques_.request_in(*proof, number));
    opening_proof_ = std::move(*proof);
    if (!std::holds_alternative<OpenAccount>(opening_.operation)) co_return missing;
    co_return Outcome<void>{};
  }

  [[nodiscard]] const Request& opening() const { return opening_; }
  [[nodiscard]] const OpenAccount& terms() const { return std::get<OpenAccount>(opening_.operation); }

  // Intent::finish has no key: it completes the order that the file has.
  Task<Outcome<ChequeEnd>> run(Intent intent, const crypto::SigningKey* key, std::string label = {}) {
    ZEF_CO_TRY_SET(summary_, co_await await_open());
    const bool was_open = summary_.next == first_request;
    ZEF_CO_TRY_ASSIGN(auto& end, co_await decide(first_request, key, std::move(label)));
    if (intent == Intent::claim || (was_open && end.is_new)) co_return std::move(end);
    ZEF_CO_TRY_ASSIGN(const auto& saved, or_storage(cheque_file_.order(cheque_)));
    // A leftover that this wallet has recovered is an account, whose balance may still have to be moved.
    if (saved && (saved->stage == ChequeOrder::Stage::sent ||
                  (end.leftover == 0 && saved->order.request.sequence_number > first_request)))
      co_return co_await decide(saved->order.request.sequence_number, key, {});
    if (intent == Intent::cancel && end.leftover > 0) co_return co_await decide(summary_.next, key, {});
    co_return std::move(end);
  }

 private:
  [[nodiscard]] QuorumDriver& quorum() const { return drivers_.quorum(); }

  // The effect that opens the cheque may still be in flight, or its certificate not executed by a quorum.
  Task<Outcome<AccountSummary>> await_open() {
    const MonotonicTime give_up = drivers_.executor().now() + quorum().options().operation_time_max;
    Backoff delays(quorum().options().retry_delay_min, quorum().options().retry_delay_max);
    for (bool executed = false; drivers_.executor().now() < give_up; executed = true) {
      auto summary = co_await quorum().query_account(cheque_);
      if (summary ? summary->owner || summary->closed : summary.error().kind != FailureKind::not_found)
        co_return summary;
      if (!executed) ZEF_CO_TRY(co_await quorum().execute(opening_proof_));
      co_await sleep_for(drivers_.executor(), delays.take());
    }
    co_return failed(FailureKind::unavailable,
                     fmt::format("too few validators have opened cheque {} so far", cheque_.text()));
  }

  // Races for this sequence number unless it is used, and reports the request that has won it.
  Task<Outcome<ChequeEnd>> decide(SequenceNumber number, const crypto::SigningKey* key, std::string label) {
    Outcome<void> raced;
    if (summary_.next == number) raced = co_await race(key);
    const bool has_won = won_ && won_->request.sequence_number == number;
    auto proof = has_won ? Outcome<Proof>(won_->proof) : co_await quorum().fetch_proof(cheque_, number);
    if (!proof && !raced) co_return std::unexpected(explained(std::move(raced.error())));
    if (!proof) co_return failed(FailureKind::unavailable, proof.error().message);
    ZEF_CO_TRY_ASSIGN(const auto& winner, cheques_.request_in(*proof, number));
    if (!has_won) ZEF_CO_TRY(co_await quorum().execute(std::move(*proof)));  // the winner may have stopped halfway
    ZEF_CO_TRY_SET(summary_, co_await quorum().query_account(cheque_));
    co_return conclude(winner, label);
  }

  Task<Outcome<void>> race(const crypto::SigningKey* key) {
    OneOrder storage(cheque_file_);
    std::optional<crypto::SigningKey> own;
    if (key != nullptr) own = crypto::SigningKey::from_seed(key->seed());
    ChainState chain = unsynced_chain(cheque_, summary_);
    chain.synced = true;  // by that summary
    AccountDriver driver(quorum(), std::move(chain), std::move(own), &storage);
    auto done = co_await submit(&driver);
    if (!done && done.error().kind == FailureKind::other_pending) {
      const auto other = co_await driver.signed_elsewhere(summary_);
      done.error().message = why_blocked(cheque_, done.error(), other ? std::optional(other->request) : std::nullopt);
    }
    co_return done;
  }

  Task<Outcome<void>> submit(AccountDriver* driver) {
    ZEF_CO_TRY_ASSIGN(auto& saved, or_storage(cheque_file_.order(cheque_)));
    if (saved && saved->order.request.sequence_number >= summary_.next) {
      if (saved->order.request.sequence_number > summary_.next) co_return Outcome<void>{};  // the summary lags
      driver->restore(std::move(saved->order), std::nullopt, std::nullopt);
      co_return co_await driver->finish_pending();
    }
    if (saved) ZEF_CO_TRY(or_storage(cheque_file_.remove_order(cheque_)));
    // Lost attempts do not use this key up, so they leave no gap among the phrase's keys.
    ZEF_CO_TRY_ASSIGN(const auto& owner, or_storage(keys_.receiving_key()));
    ZEF_CO_TRY_ASSIGN(auto& done, co_await driver->run(ChangeOwner{owner}, {.at = summary_.next}));
    if (!done.acknowledged.empty()) won_ = std::move(done);
    co_return Outcome<void>{};
  }

  [[nodiscard]] Failure explained(Failure failure) const {
    if (failure.kind == FailureKind::insufficient_funds)
      failure.message = fmt::format("cheque {} cannot pay the current fee ({}); pay the difference into that account",
                                    cheque_.text(), failure.message);
    return failure;
  }

  // Records a request that a quorum has executed.
  Outcome<ChequeEnd> conclude(const Request& request, const std::string& label) {
    const bool first = request.sequence_number == first_request;
    ZEF_TRY_ASSIGN(const auto kind, cheques_.kind_of_end(request, terms().new_owner));
    ZEF_TRY_ASSIGN(const auto& saved, or_storage(cheque_file_.order(cheque_)));
    ChequeEnd end{.kind = kind, .request = request, .amount = {}, .fee = fee_of(quorum().network(), request)};
    end.is_new = saved && saved->order.request == request && saved->stage != ChequeOrder::Stage::acknowledged;
    if (summary_.next > request.sequence_number) end.leftover = cheques_.leftover_of(summary_, terms().new_owner);
    if (kind == ChequeEnd::Kind::refunded) end.amount = amount_spent(request).value_or(Amount(0));
    if (kind == ChequeEnd::Kind::ours) {
      const SequenceNumber next(request.sequence_number.value() + 1);
      Balance balance = first ? terms().funding.checked_sub(end.fee).value_or(Amount(0)).value() : 0;
      if (summary_.next == next) balance = std::clamp<Balance>(summary_.proven_balance, balance, Amount::max);
      end.amount = Amount(static_cast<std::uint64_t>(balance));
      ZEF_TRY_ASSIGN(const auto& known, or_storage(file_.account(cheque_)));
      const ChainState chain{cheque_, std::get<ChangeOwner>(request.operation).new_owner, next,
                             hash_of(drivers_.network().id, request), balance};
      if (!known || (end.is_new && !label.empty()))
        ZEF_TRY(or_storage(file_.put_account(known ? known->chain : chain, label)));
    }
    if (first) ZEF_TRY(or_storage(cheque_file_.set_state(cheque_, state_after(kind))));
    if (saved && saved->order.request.sequence_number == request.sequence_number)
      ZEF_TRY(or_storage(cheque_file_.advance(cheque_, ChequeOrder::Stage::ended)));
    return end;
  }

  Cheques& cheques_;
  WalletFile& file_ = cheques_.file_;
  Keys& keys_ = cheques_.keys_;
  Drivers& drivers_ = cheques_.drivers_;
  ChequeFile cheque_file_;
  Uid cheque_;
  Request opening_;
  Proof opening_proof_;
  AccountSummary summary_;        // as last read
  std::optional<Completed> won_;  // by this attempt
};

Task<Outcome<ChequeEnd>> Cheques::claim(ChequeLink link, std::string label) {
  Ending ending(*this, link.cheque);
  auto loaded = co_await ending.load();
  if (!loaded && loaded.error().kind == FailureKind::not_found)
    loaded.error().message += ", so the link is edited or was never valid; ask its writer for the link again";
  ZEF_CO_TRY(std::move(loaded));
  if (ending.terms().new_owner != link.key.public_key())
    co_return failed(FailureKind::invalid,
                     fmt::format("the key in the link does not open cheque {}, so the link is edited or was never "
                                 "valid; ask its writer for the link again",
                                 link.cheque.text()));
  // A cancellation that has signed nothing must not move the balance of this claim.
  ZEF_CO_TRY_ASSIGN(const auto& saved, or_storage(ChequeFile(file_).order(link.cheque)));
  if (!saved) ZEF_CO_TRY(or_storage(file_.put_setting(setting::cancelling(link.cheque), std::nullopt)));
  co_return co_await ending.run(Ending::Intent::claim, &link.key, std::move(label));
}

Task<Outcome<ChequeEnd>> Cheques::cancel(Uid cheque) {
  Ending ending(*this, cheque);
  ZEF_CO_TRY(co_await ending.load());
  ZEF_CO_TRY_ASSIGN(const auto& link, link_of(cheque, ending.terms().new_owner));
  ZEF_CO_TRY(record(ending.opening()));
  ZEF_CO_TRY(or_storage(file_.put_setting(setting::cancelling(cheque), "yes")));
  ZEF_CO_TRY_ASSIGN(auto& end, co_await ending.run(Ending::Intent::cancel, &link.key));
  co_return co_await move_balance(std::move(end));
}

Result<void> Cheques::acknowledge(const Uid& cheque) {
  return ChequeFile(file_).advance(cheque, ChequeOrder::Stage::acknowledged);
}

Task<Outcome<std::vector<ChequeEnd>>> Cheques::finish_pending(std::vector<AccountFailure>* contended) {
  ZEF_CO_TRY_ASSIGN(const auto& unfinished, or_storage(ChequeFile(file_).unfinished()));
  std::vector<ChequeEnd> ends;
  std::optional<Failure> first_failure;
  for (const Uid& cheque : unfinished) {
    Ending ending(*this, cheque);
    const auto loaded = co_await ending.load();
    auto end = loaded ? co_await ending.run(Ending::Intent::finish, nullptr) : std::unexpected(loaded.error());
    if (!end && contended != nullptr && is_contended(end.error())) contended->push_back({cheque, end.error()});
    if (end) end = co_await move_balance(std::move(*end));
    if (end)
      ends.push_back(std::move(*end));
    else if (!first_failure || end.error().kind == FailureKind::unavailable)
      first_failure = std::move(end.error());
  }
  if (first_failure) co_return std::unexpected(std::move(*first_failure));
  co_return ends;
}

Result<std::vector<Cheque>> Cheques::exposed(std::vector<Cheque> cheques) {
  ZEF_TRY_ASSIGN(const auto& keys, keys_.keys_of_phrase());
  std::erase_if(cheques, [&](const Cheque& cheque) {
    return (has_ended(cheque.state) && cheque.leftover == 0) ||
           (keys != nullptr && keys->find_cheque_key(drivers_.network().id, cheque.uid, cheque.owner));
  });
  return cheques;
}

}  // namespace zef::wallet
