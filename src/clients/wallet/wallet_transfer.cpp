// Payments, and how a payment with a reference happens once, however often and from whichever copy it is requested.
//
// A transfer carries a tag (client/tags.h) derived from its reference, and the file indexes the tags of all certified
// requests. That index decides whether a reference has paid:
//
//   tag = the first 8 bytes of SHA-256("zefchain-reference-1", network id, BCS of the account, reference)
//
// A transfer of the whole balance has the tag's last bit inverted, because no amount shows later that it was everything.
// Both forms count as the reference's tag. The shop pays its key R under the reference "/R" (shop/payer.h), so a search
// for either spelling also finds the other.
//
// Invariant: a tagged order for sequence number n is saved, and so sent, only if the file has all of the account's
// requests below n and none of them has the tag (may_sign). At most one request is certified per number, so at most one
// certified request has the tag. A transfer with no space for a tag must instead differ from all fetched requests.
//
// The table of references adds what no tag shows: pending orders, untagged transfers, and references of other accounts.
// An order never changes its reference, and a payment without one never resumes an order that has one.
#include <fmt/core.h>

#include "base/at_exit.h"
#include "client/tags.h"
#include "crypto/sha256.h"
#include "protocol/effects.h"
#include "wallet/openings.h"
#include "wallet/payouts.h"
#include "wallet/shared_accounts.h"
#include "wallet/spending.h"
#include "wallet/wallet_impl.h"

namespace zef::wallet {

// "/R" for R, and R for "/R". Empty for "//R", because the shop's keys "/R" and R differ.
std::optional<std::string> other_spelling(const std::string& reference) {
  if (reference.starts_with("//")) return std::nullopt;
  return reference.starts_with('/') ? reference.substr(1) : "/" + reference;
}

Payment reference_tag(const NetworkId& network, const Uid& account, const std::string& reference) {
  Bytes context = to_bytes(std::string_view("zefchain-reference-1"));
  append(context, network.view());
  codec::encode_into(context, account);
  const Hash hash = crypto::sha256(context, as_bytes(reference));
  return {.recipient = Burn{}, .amount = tag_amount, .memo = {hash.bytes.begin(), hash.bytes.begin() + tag_bytes}};
}

Payment tag_of_everything(Payment tag) {
  tag.memo.back() ^= 1U;
  return tag;
}

Result<std::optional<SequenceNumber>> find_either_tag(WalletFile& file, const Uid& account, const Payment& tag) {
  auto found = file.find_tag(account, tag.memo);
  return !found || *found ? std::move(found) : file.find_tag(account, tag_of_everything(tag).memo);
}

// The payment that this request makes under the reference.
ReferencedPayment referenced_part(const NetworkId& network, Request request, const std::string& reference, bool done) {
  if (!is_batch(request.operation)) return {std::move(request), done};
  const auto& payments = std::get<Transfer>(request.operation).payments;
  const auto tag = std::ranges::find(payments, reference_tag(network, request.account, reference));
  if (tag == payments.end()) return {std::move(request), done};
  Request part{request.epoch, request.account, request.sequence_number, request.previous, Transfer{{*(tag - 1), *tag}}};
  return {std::move(part), done, std::make_shared<const Request>(std::move(request))};
}

Result<std::optional<Request>> find_tagged_payment(Wallet::Impl& impl, const Uid& account,
                                                   const std::string& reference) {
  for (const auto& spelling : {std::optional(reference), other_spelling(reference)}) {
    if (!spelling) continue;
    const Payment tag = reference_tag(impl.network.id, account, *spelling);
    ZEF_TRY_ASSIGN(const auto& number, find_either_tag(*impl.file, account, tag));
    if (!number) continue;
    ZEF_TRY_ASSIGN(auto& stored, impl.file->request(account, *number));
    if (stored) return referenced_part(impl.network.id, std::move(stored->request), *spelling, true).request;
  }
  return std::nullopt;
}

bool is_tagged_for(const NetworkId& network, const Request& request, const std::string& reference) {
  const Payment tag = reference_tag(network, request.account, reference);
  return std::ranges::any_of(tags_of(request.operation),
                             [&](const Payment* it) { return *it == tag || *it == tag_of_everything(tag); });
}

Result<bool> may_sign(WalletFile& file, const Request& request, const std::optional<Payment>& tag) {
  ZEF_TRY_ASSIGN(const auto& missing, file.first_missing(request.account, request.sequence_number));
  if (missing != request.sequence_number) return false;
  if (!tag) {
    ZEF_TRY_ASSIGN(const bool fetched, file.has_fetched(request.account, request.operation));
    return !fetched;
  }
  ZEF_TRY_ASSIGN(const auto& earlier, find_either_tag(file, request.account, *tag));
  return !earlier;
}

Task<Outcome<Completed>> sign_referenced(Wallet::Impl& impl, Uid from, Transfer transfer,
                                         std::vector<std::string> references, std::optional<SequenceNumber> only_at,
                                         bool& behind) {
  behind = false;
  auto check = [&](const Request& request) -> Result<void> {
    std::vector<std::optional<Payment>> tags;
    if (is_tagged_for(impl.network.id, request, references.back()))
      for (const Payment* tag : tags_of(request.operation)) tags.emplace_back(*tag);
    if (tags.empty()) tags.emplace_back();
    behind = only_at && only_at != request.sequence_number;
    for (const auto& tag : tags) {
      ZEF_TRY_ASSIGN(const bool allowed, may_sign(*impl.file, request, tag));
      behind |= !allowed;
    }
    for (const std::string& reference : references) {
      const auto other = other_spelling(reference);
      if (!other) continue;
      const Payment tag = reference_tag(impl.network.id, from, *other);
      ZEF_TRY_ASSIGN(const auto& earlier, find_either_tag(*impl.file, from, tag));
      behind |= earlier.has_value();
    }
    if (behind) return fail(ErrorKind::refused, "the account's history must be searched for this payment first");
    return {};
  };
  ZEF_CO_TRY_ASSIGN(const auto& driver, impl.signer_of(from));
  driver->tag_transfers(false);
  impl.file->refer(from, WalletFile::Reference{references, transfer, std::move(check)});
  const AtExit referring([&] { impl.file->refer(from, std::nullopt); });
  co_return co_await driver->run(transfer);
}

Outcome<void> refuse_unreferenced_twin(Wallet& wallet, const Uid& from, const Operation& wanted) {
  ZEF_TRY_ASSIGN(const auto& view, or_storage(wallet.account(from)));
  const std::optional<Request>& open = view.pending ? view.pending : view.approved;
  if (!open || !is_signed_for(open->operation, wanted)) return {};
  ZEF_TRY_ASSIGN(const auto& twin, SharedAccounts(wallet).unfinished(from));
  if (!twin || twin->has_reference || (!view.pending && twin->may_have_reference)) return {};
  return failed(
      FailureKind::other_pending,
      fmt::format("operation {} of account {} is the same payment without this reference, and is unfinished; "
                  "nothing new was signed. 'zef wallet {}' completes it, and repeating this command then "
                  "makes a second payment",
                  twin->request.sequence_number.value(), from.text(), view.pending ? "sync" : "approve FILE"));
}

namespace {

// An attempt fails if another copy of the wallet has used a sequence number since the history was fetched.
constexpr int referenced_attempts_max = 32;
constexpr const char* possibly_paid =
    "a transfer of 256 payments has no tag for its reference, and may be paid already from another copy of this "
    "wallet: check with 'zef wallet sync' and 'zef wallet history ACCOUNT --csv', and split it if still due";

// One call of transfer_once(), during its account's turn. A driver is never kept across a wait outside of it, because
// synchronising may replace it.
struct ReferencedTransfer {
  Task<Outcome<Completed>> run() {
    for (int attempt = 0; attempt < referenced_attempts_max; ++attempt) {
      ZEF_CO_TRY(co_await finish_equal_order());
      ZEF_CO_TRY_ASSIGN(auto& earlier, co_await finish_earlier());
      if (earlier) co_return std::move(*earlier);
      if (history_check) ZEF_CO_TRY(co_await check_history());
      auto done = co_await sign();
      if (done || done.error().kind == FailureKind::unavailable) co_return done;
      ZEF_CO_TRY_ASSIGN(const auto& saved, or_storage(wallet.find_reference(from, reference)));
      if (saved) co_return done;
      // The payment itself, made by another copy, may be why the account lacks funds or is closed.
      ZEF_CO_TRY_ASSIGN(const auto& recalled, co_await wallet.recall_reference(from, reference));
      if (!recalled && !behind) co_return done;
    }
    co_return failed(
        FailureKind::unavailable,
        fmt::format("another copy of this wallet keeps using account {}; retry with the same reference", from.text()));
  }

  // The driver would take an equal pending order for this payment.
  Task<Outcome<void>> finish_equal_order() {
    ZEF_CO_TRY_ASSIGN(const auto& pending, or_storage(impl.file->unfinished(from)));
    if (!pending || !is_signed_for(pending->request.operation, wanted)) co_return Outcome<void>{};
    ZEF_CO_TRY_ASSIGN(const auto& known, or_storage(wallet.find_reference(from, reference)));
    if (known) co_return Outcome<void>{};
    ZEF_CO_TRY(refuse_unreferenced_twin(wallet, from, wanted));
    co_return co_await finish_pending_of(impl, from);
  }

  // The payment that the file has under the reference, completed if necessary.
  Task<Outcome<std::optional<Completed>>> finish_earlier() {
    ZEF_CO_TRY_ASSIGN(auto& before, or_storage(wallet.find_reference(from, reference)));
    if (before && before->request.account != from)  // a copy may have used it for this account too
      ZEF_CO_TRY_SET(before, co_await wallet.recall_reference(from, reference));
    if (before && (before->request.account != from || !is_signed_for(before->request.operation, wanted)))
      co_return failed(FailureKind::invalid, reference_conflict(reference, before->request));
    if (before && !before->done) {
      ZEF_CO_TRY_ASSIGN(const auto& driver, impl.signer_of(from));
      const auto finished = co_await driver->finish_pending();
      ZEF_CO_TRY_SET(before, or_storage(wallet.find_reference(from, reference)));  // nothing if another request has won
      if (!finished && before) co_return std::unexpected(finished.error());
    }
    if (!before) co_return std::nullopt;
    auto proof = impl.file->find_proof(from, before->request.sequence_number);
    if (!proof)
      co_return std::unexpected(
          storage({ErrorKind::corrupt, "the wallet is missing a certificate; run 'zef wallet sync'"}));
    if (before->batch) before->request = *before->batch;
    const Amount fee = fee_of(impl.network, before->request);
    co_return Completed{std::move(before->request), std::move(*proof), fee, {}};
  }

  Task<Outcome<void>> check_history() {
    ZEF_CO_TRY_ASSIGN(const auto& view, or_storage(wallet.account(from)));
    ZEF_CO_TRY_SET(checked, or_storage(impl.file->first_missing(from, view.chain.next)));
    co_return co_await history_check();
  }

  Task<Outcome<Completed>> sign() {
    behind = false;
    Transfer transfer = std::get<Transfer>(wanted);
    if (transfer.payments.size() <= tagged_payments_max) {
      Payment tag = reference_tag(impl.network.id, from, reference);
      if (everything) tag = tag_of_everything(std::move(tag));
      if (tag.memo == transfer.payments.front().memo)  // no search would find this tag
        co_return failed(FailureKind::invalid, "the memo equals the tag of the reference; change either");
      transfer.payments.push_back(std::move(tag));
    } else {
      ZEF_CO_TRY_ASSIGN(const bool fetched, or_storage(impl.file->has_fetched(from, wanted)));
      if (fetched || impl.file->is_copy()) co_return failed(FailureKind::invalid, possibly_paid);
    }
    co_return co_await sign_referenced(impl, from, std::move(transfer), {reference}, checked, behind);
  }

  Wallet& wallet;
  Wallet::Impl& impl;
  Uid from;
  Operation wanted;
  std::string reference;
  bool everything;
  Wallet::HistoryCheck history_check;
  std::optional<SequenceNumber> checked{};  // the end of the history on which history_check has passed
  bool behind = false;                      // may_sign() refused the last attempt
};

Task<Outcome<Completed>> run_referenced(Wallet& wallet, Wallet::Impl& impl, Uid from, std::vector<Payment> payments,
                                        std::string reference, bool everything, Wallet::HistoryCheck check = {}) {
  ZEF_CO_TRY_ASSIGN(auto& transfer, transfer_of(payments));
  if (!impl.references_under_way.insert(reference).second)
    co_return failed(FailureKind::unavailable,
                     fmt::format("the payment '{}' is in progress; retry in a moment", reference));
  const AtExit under_way([&] { impl.references_under_way.erase(reference); });
  const PrioritySemaphore::Pass turn = co_await impl.turn_to_pay(from);
  ZEF_CO_TRY(impl.signer_of(from));
  ReferencedTransfer payment{wallet,    impl,       std::move(from), std::move(transfer),
                             reference, everything, std::move(check)};
  co_return co_await payment.run();
}

// Wallet::find_reference() for exactly this spelling.
Result<std::optional<ReferencedPayment>> find_spelling(Wallet& wallet, Wallet::Impl& impl, const Uid& from,
                                                       const std::string& reference) {
  WalletFile& file = *impl.file;
  ZEF_TRY_ASSIGN(auto& recorded, wallet.find_reference(reference));
  if (recorded && recorded->done && recorded->request.account == from) return std::move(recorded);  // it may lack a tag
  ZEF_TRY_ASSIGN(const auto& number, find_either_tag(file, from, reference_tag(impl.network.id, from, reference)));
  if (!number) {
    ZEF_TRY_ASSIGN(auto& pending, file.unfinished(from));  // that of an order file has no row
    if (!pending || !is_tagged_for(impl.network.id, pending->request, reference)) return std::move(recorded);
    return referenced_part(impl.network.id, std::move(pending->request), reference, false);
  }
  ZEF_TRY_ASSIGN(auto& stored, file.request(from, *number));
  if (!stored) return fail(ErrorKind::corrupt, "the wallet is missing a tagged request; restore it from a backup");
  if (!recorded && file.is_writable()) ZEF_TRY(file.put_reference(reference, stored->request));  // for references_of()
  return referenced_part(impl.network.id, std::move(stored->request), reference,
                         stored->state == RequestState::executed);
}

}  // namespace

Task<PrioritySemaphore::Pass> Wallet::Impl::turn_to_pay(const Uid& from) {
  auto& turns = paying[from];
  if (!turns) turns = std::make_unique<PrioritySemaphore>(executor, 1);
  return turns->enter(false);
}

Task<Outcome<Completed>> Wallet::transfer(Uid from, std::vector<Payment> payments, LastCheck check) {
  const PrioritySemaphore::Pass turn = co_await impl_->turn_to_pay(from);
  ZEF_CO_TRY_ASSIGN(const auto& pending, or_storage(impl_->file->unfinished(from)));
  ZEF_CO_TRY_ASSIGN(const bool referenced,
                    or_storage(pending ? impl_->file->may_have_reference(pending->request) : false));
  if (referenced) ZEF_CO_TRY(co_await finish_pending_of(*impl_, from));  // so that an equal payment does not resume it
  ZEF_CO_TRY_ASSIGN(const auto& driver, impl_->signer_of(from));
  driver->tag_transfers(is_copy());
  co_return co_await driver->transfer(std::move(payments), std::move(check));
}

Task<Outcome<Proof>> Wallet::transfer_unconfirmed(Uid from, std::vector<Payment> payments) {
  const PrioritySemaphore::Pass turn = co_await impl_->turn_to_pay(from);
  ZEF_CO_TRY_ASSIGN(const auto& driver, impl_->signer_of(from));
  ZEF_CO_TRY_ASSIGN(auto& transfer, transfer_of(payments));
  driver->tag_transfers(is_copy());
  co_return co_await driver->certify(std::move(transfer));
}

Result<std::optional<ReferencedPayment>> Wallet::find_reference(const std::string& reference) {
  ZEF_TRY_ASSIGN(const auto& known, impl_->file->referenced(reference));
  if (!known) return std::nullopt;
  ZEF_TRY_ASSIGN(auto& stored, impl_->file->request(known->account, known->number));
  if (!stored || stored->state == RequestState::over) return std::nullopt;  // it never happened, and never will
  return referenced_part(impl_->network.id, std::move(stored->request), reference,
                         stored->state == RequestState::executed);
}

Result<std::optional<ReferencedPayment>> Wallet::find_reference(const Uid& from, const std::string& reference) {
  ZEF_TRY_ASSIGN(auto& exact, find_spelling(*this, *impl_, from, reference));
  const auto spelling = other_spelling(reference);
  if (!spelling || (exact && exact->request.account == from)) return std::move(exact);
  ZEF_TRY_ASSIGN(auto& other, find_spelling(*this, *impl_, from, *spelling));
  if (other && (!exact || other->request.account == from)) return std::move(other);
  return std::move(exact);
}

Task<Outcome<std::optional<ReferencedPayment>>> Wallet::recall_reference(Uid from, std::string reference) {
  if (auto known = or_storage(find_reference(from, reference)); !known || (*known && (*known)->request.account == from))
    co_return known;
  ZEF_CO_TRY(co_await catch_up(from));
  co_return or_storage(find_reference(from, reference));
}

Task<Outcome<std::optional<ReferencedPayment>>> Wallet::peek_reference(Uid from, std::string reference) {
  ZEF_CO_TRY_ASSIGN(auto& found, co_await peek_references(std::move(from), {std::move(reference)}));
  co_return std::move(found.front());
}

Task<Outcome<std::vector<std::optional<ReferencedPayment>>>> Wallet::peek_references(
    Uid from, std::vector<std::string> references) {
  if (!impl_->quorum) co_return failed(FailureKind::unavailable, not_connected);
  const auto state = co_await impl_->quorum->read_account(from, Fresh::operations);
  if (!state && state.error().kind != FailureKind::not_found) co_return std::unexpected(state.error());
  const SequenceNumber end = state ? state->next : SequenceNumber(0);
  WalletFile& file = *impl_->file;
  std::vector<std::optional<ReferencedPayment>> found(references.size());
  std::map<Bytes, std::pair<std::size_t, bool>> wanted;  // by both forms of a tag: the index, and whether it is exact
  std::size_t exact_found = 0;
  const auto search = [&](const Request& request) {
    std::shared_ptr<const Request> batch;  // kept once for all its payments
    for (const Payment* tag : tags_of(request.operation)) {
      const auto entry = wanted.extract(tag->memo);
      if (!entry) continue;
      wanted.erase(tag_of_everything(*tag).memo);
      const auto [index, is_exact] = entry.mapped();
      if (!is_exact && found[index]) continue;
      if (is_exact) ++exact_found;
      const std::string spelling = is_exact ? references[index] : other_spelling(references[index]).value();
      auto& one = found[index].emplace(referenced_part(impl_->network.id, request, spelling, true));
      one.batch = batch = batch ? batch : one.batch;
    }
  };
  std::set<SequenceNumber> in_file;
  const auto want = [&](const std::string& spelling, std::size_t index, bool is_exact) -> Outcome<void> {
    const Payment tag = reference_tag(impl_->network.id, from, spelling);
    wanted[tag.memo] = wanted[tag_of_everything(tag).memo] = std::pair(index, is_exact);
    ZEF_TRY_ASSIGN(const auto& number, or_storage(find_either_tag(file, from, tag)));
    if (number) in_file.insert(*number);
    return {};
  };
  for (std::size_t i = 0; i < references.size(); ++i)
    if (const auto other = other_spelling(references[i])) ZEF_CO_TRY(want(*other, i, false));
  for (std::size_t i = 0; i < references.size(); ++i) ZEF_CO_TRY(want(references[i], i, true));
  for (const SequenceNumber number : in_file) {
    ZEF_CO_TRY_ASSIGN(const auto& stored, or_storage(file.request(from, number)));
    if (stored) search(stored->request);
  }
  // Beside another process, the file may lack the index that first_missing() creates.
  for (SequenceNumber next = file.first_missing(from, end).value_or(SequenceNumber(0));
       next < end && exact_found < references.size();) {
    ZEF_CO_TRY_ASSIGN(const auto& page, co_await fetch_operations(*impl_->quorum, from, next, end));
    next = SequenceNumber(page.back().sequence_number.value() + 1);
    std::ranges::for_each(page, search);
  }
  co_return found;
}

Task<Outcome<Completed>> Wallet::transfer_once(Uid from, std::vector<Payment> payments, std::string reference) {
  return run_referenced(*this, *impl_, std::move(from), std::move(payments), std::move(reference), false);
}

Task<Outcome<Completed>> Wallet::transfer_once(Uid from, std::vector<Payment> payments, std::string reference,
                                               HistoryCheck check) {
  return run_referenced(*this, *impl_, std::move(from), std::move(payments), std::move(reference), false,
                        std::move(check));
}

Task<Outcome<Completed>> Wallet::transfer_all_once(Uid from, Payment payment, std::string reference) {
  return run_referenced(*this, *impl_, std::move(from), {std::move(payment)}, std::move(reference), true);
}

bool is_tagged_as_everything(const NetworkId& network, const Request& request, const std::string& reference) {
  const Payment* tag = tag_of(request.operation);
  return tag != nullptr && *tag == tag_of_everything(reference_tag(network, request.account, reference));
}

std::string reference_conflict(const std::string& reference, const Request& other) {
  return fmt::format(
      "the reference '{}' belongs to another payment, operation {} of account {}; use a new reference for a new "
      "payment",
      reference, other.sequence_number.value(), other.account.text());
}

}  // namespace zef::wallet
