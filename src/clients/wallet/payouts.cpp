#include "wallet/payouts.h"

#include "base/log.h"
#include "base/parallel.h"
#include "client/account/groups.h"
#include "client/tags.h"
#include "protocol/effects.h"
#include "protocol/request_rules.h"
#include "wallet/former_accounts.h"
#include "wallet/openings.h"
#include "wallet/spending.h"
#include "wallet/wallet_rows.h"

namespace zef::wallet {
namespace {

// The file keeps no history of a former account, so each search fetches all of it. An open one has another owner.
constexpr SequenceNumber former_operations_max{1024};

Task<Outcome<void>> peek_if_used(Wallet& wallet, QuorumDriver& quorum, Uid account,
                                 const std::vector<std::string>& references, Payouts::Found& found) {
  const auto state = co_await quorum.read_account(account, Fresh::operations);
  if (!state && state.error().kind != FailureKind::not_found) co_return std::unexpected(state.error());
  if (!state || state->next == SequenceNumber(0)) co_return Outcome<void>{};  // which saves hashing every reference
  if (!wallet.account(account) && (!state->closed || state->next > former_operations_max)) co_return Outcome<void>{};
  ZEF_CO_TRY_ASSIGN(auto& paid, co_await wallet.peek_references(account, references));
  for (std::size_t i = 0; i < paid.size(); ++i)
    if (auto& one = paid[i]) found.emplace(i, std::move(*one));
  co_return Outcome<void>{};
}

Result<Payouts::Found> find_in_tag_index(Wallet& wallet, Wallet::Impl& impl, const Uid& from,
                                         const std::vector<std::string>& references) {
  constexpr std::size_t searches_max = 4096;  // pairs of an account and a reference
  const std::uint64_t accounts_max = std::max(searched_accounts_max, searches_max / references.size());
  Payouts::Found found;
  Database& database = impl.file->database();
  ZEF_TRY_ASSIGN(const auto& others,
                 database.all("SELECT uid FROM accounts WHERE uid != ? AND EXISTS "
                              "(SELECT 1 FROM transfer_tags WHERE transfer_tags.uid = accounts.uid) LIMIT ?",
                              read_uid, from.text(), accounts_max));
  for (const Uid& account : others) {
    ZEF_TRY_ASSIGN(const auto& view, wallet.account(account));
    for (std::size_t i = 0; !view.watched && i < references.size(); ++i) {  // a watched account may be a stranger's
      ZEF_TRY_ASSIGN(auto& paid, find_tagged_payment(impl, account, references[i]));
      if (paid) found.emplace(i, ReferencedPayment{std::move(*paid), true});
    }
  }
  return found;
}

Task<void> keep_search_failure(Task<Outcome<void>> search, Outcome<void>& searched) {
  auto outcome = co_await std::move(search);
  if (!outcome) searched = std::move(outcome);
}

}  // namespace

void warn_of_unsearched_accounts(std::size_t count) {
  if (count == 0) return;
  log::warning("client",
               "this wallet is a copy, and searches only {} other accounts for a used reference, which leaves out {}; "
               "repeat a payment only from the account that made it",
               searched_accounts_max, count);
}

Request next_batch(const Network& network, const Uid& from, std::span<const Payout> payouts, Balance funds) {
  const ChainState chain{.account = from, .balance = funds};
  Request request{network.epoch, from, chain.next, chain.head, Transfer{}};
  auto& payments = std::get<Transfer>(request.operation).payments;
  for (const Payout& payout : payouts.first(std::min(payouts.size(), batch_payouts_max))) {
    payments.push_back(payout.payment);
    payments.push_back(reference_tag(network.id, from, payout.reference));
  }
  while (!payments.empty() && !(check_shape(request) && check_rules(network, chain, request, std::nullopt)))
    payments.resize(payments.size() - 2);
  return request;
}

std::optional<Refusal> broken_rule(const Network& network, const Uid& from, const Payment& payment) {
  const ChainState chain{.account = from, .balance = Amount::max};
  const Request request{network.epoch, from, chain.next, chain.head, Transfer{{payment}}};
  const auto checked = check_rules(network, chain, request, std::nullopt);
  return checked ? std::nullopt : std::optional(checked.error());
}

Amount fee_share(const Network& network, const ReferencedPayment& payment) {
  const Request& whole = payment.batch ? *payment.batch : payment.request;
  const Amount fee = fee_with_tag(fee_of(network, whole), whole.operation);
  if (!payment.batch) return fee;
  const auto tags = tags_of(whole.operation);
  const bool is_first = *tags.front() == std::get<Transfer>(payment.request.operation).payments.back();
  return Amount(fee.value() / tags.size() + (is_first ? fee.value() % tags.size() : 0));
}

Task<Outcome<void>> Payouts::finish_pending() { return finish_pending_of(impl_, from_); }

Result<KnownReferences> Payouts::known_references() {
  ZEF_TRY_ASSIGN(const auto& references, impl_.file->references_of(from_));
  return KnownReferences(impl_.network.id, from_, references);
}

Task<Outcome<Payouts::Found>> Payouts::find_in_other_accounts(std::vector<std::string> references) {
  Found found;
  if (references.empty()) co_return found;
  if (!wallet_.is_copy()) co_return or_storage(find_in_tag_index(wallet_, impl_, from_, references));
  ZEF_CO_TRY_ASSIGN(auto& stored, or_storage(impl_.file->accounts()));
  std::erase_if(stored, [&](const StoredAccount& it) { return it.chain.account == from_ || !it.announced; });
  ZEF_CO_TRY_ASSIGN(const auto& former, or_storage(former_accounts(*impl_.file)));
  std::vector<Uid> others;
  // Used accounts come first. In libstdc++ 12, std::stable_partition triggers a deprecation warning.
  for (const bool used : {true, false}) {
    for (const StoredAccount& one : stored)
      if ((one.chain.next > SequenceNumber(0)) == used) others.push_back(one.chain.account);
  }
  others.insert(others.end(), former.begin(), former.end());
  const std::size_t count = std::min(others.size(), searched_accounts_max);
  const std::size_t at_once = references.size() <= batch_payouts_max ? count : 1;  // each search keeps every tag
  Outcome<void> searched;
  co_await in_parallel(impl_.executor, count, at_once, [&](std::size_t i) {
    return keep_search_failure(peek_if_used(wallet_, *impl_.quorum, others[i], references, found), searched);
  });
  if (!searched) co_return std::unexpected(std::move(searched.error()));
  if (found.empty()) warn_of_unsearched_accounts(others.size() - count);
  co_return found;
}

Task<Outcome<void>> Payouts::visit_history(SequenceNumber end, std::function<void(const Request&)> visit) {
  const SequenceNumber missing = impl_.file->first_missing(from_, end).value_or(SequenceNumber(0));
  for (std::uint64_t number = 0; number < missing.value(); ++number) {
    ZEF_CO_TRY_ASSIGN(const auto& stored, or_storage(impl_.file->request(from_, SequenceNumber(number))));
    if (stored) visit(stored->request);
  }
  for (SequenceNumber next = missing; next < end;) {
    ZEF_CO_TRY_ASSIGN(const auto& page, co_await fetch_operations(*impl_.quorum, from_, next, end));
    next = SequenceNumber(page.back().sequence_number.value() + 1);
    std::ranges::for_each(page, visit);
  }
  ZEF_CO_TRY_ASSIGN(const auto& pending, or_storage(impl_.file->unfinished(from_)));
  if (pending && pending->request.sequence_number >= end) visit(pending->request);
  co_return Outcome<void>{};
}

Result<std::size_t> Payouts::count_unused(std::span<const Payout> payouts) {
  std::set<std::string_view> unused;
  for (const Payout& payout : payouts.first(std::min(payouts.size(), batch_payouts_max))) {
    ZEF_TRY_ASSIGN(const auto& earlier, wallet_.find_reference(from_, payout.reference));
    if (earlier || !unused.insert(payout.reference).second) break;
  }
  return unused.size();
}

Task<Outcome<std::optional<Completed>>> Payouts::pay_batch(std::span<const Payout> payouts, std::size_t& count) {
  constexpr int attempts_max = 32;
  const PrioritySemaphore::Pass turn = co_await impl_.turn_to_pay(from_);
  ZEF_CO_TRY(co_await finish_pending());
  for (int attempt = 0; attempt < attempts_max; ++attempt) {
    ZEF_CO_TRY_ASSIGN(const std::size_t unused, or_storage(count_unused(payouts)));
    if (unused < 2) break;
    ZEF_CO_TRY_ASSIGN(const auto& driver, impl_.signer_of(from_));
    // The known balance is a lower bound, so it limits the batch only after a failure has refreshed it.
    const Balance funds = attempt == 0 ? Balance{Amount::max} : driver->chain().balance;
    Request request = next_batch(impl_.quorum->network(), from_, payouts.first(unused), funds);
    if (!is_batch(request.operation)) break;
    count = std::get<Transfer>(request.operation).payments.size() / 2;
    bool behind = false;
    std::vector<std::string> references;
    for (const Payout& payout : payouts.first(count)) references.push_back(payout.reference);
    auto done = co_await sign_referenced(impl_, from_, std::get<Transfer>(std::move(request.operation)),
                                         std::move(references), std::nullopt, behind);
    if (done || done.error().kind == FailureKind::unavailable) co_return done;
    const FailureKind why = done.error().kind;
    // Another copy may have made some of the payouts, and then have emptied or closed the account.
    ZEF_CO_TRY(co_await wallet_.catch_up(from_));
    ZEF_CO_TRY_ASSIGN(const std::size_t still_unused, or_storage(count_unused(payouts)));
    if (!behind && still_unused == unused && why != FailureKind::insufficient_funds && why != FailureKind::out_of_date)
      co_return std::unexpected(std::move(done.error()));
  }
  co_return std::nullopt;
}

Task<Payouts::Step> Payouts::pay_some(std::span<const Payout> payouts) {
  std::size_t count = payouts.size();
  auto batch = co_await pay_batch(payouts, count);
  if (!batch) co_return Step{count, std::unexpected(std::move(batch.error()))};
  if (*batch) co_return Step{count, std::move(**batch)};
  const Payout& first = payouts.front();
  co_return Step{1, co_await wallet_.transfer_once(from_, {first.payment}, first.reference)};
}

Task<Outcome<void>> Payouts::pay(Payout payout) {
  co_return co_await from_callback<Outcome<void>>([&](auto done) {
    waiting_.push_back({std::move(payout), std::move(done)});
    if (scope_.running() == 0) scope_.spawn(pay_waiting());
  });
}

Task<void> Payouts::pay_waiting() {
  while (!waiting_.empty()) {
    co_await sleep_for(impl_.executor, Duration::zero());  // for the other callers of this iteration of the event loop
    std::vector<Payout> payouts;
    for (std::size_t i = 0; i < std::min(waiting_.size(), batch_payouts_max); ++i)
      payouts.push_back(waiting_[i].payout);
    const Step step = co_await pay_some(payouts);
    for (std::size_t i = 0; i < step.count; ++i) {
      auto done = std::move(waiting_.front().done);
      waiting_.pop_front();
      done(step.outcome ? Outcome<void>{} : std::unexpected(step.outcome.error()));
    }
  }
}

}  // namespace zef::wallet
