// Writing cheques, and what the other parts of Cheques share.
//
// A draft is durable before its opening is signed, and stays until the link is delivered. The opening itself is an
// ordinary pending operation of the writing account.
#include "wallet/cheques/cheques.h"

#include <fmt/core.h>

#include "base/mutant.h"
#include "base/unix_time.h"
#include "client/quorum/verdict.h"
#include "protocol/effects.h"
#include "protocol/verification.h"
#include "wallet/accounts/cheque_stubs.h"
#include "wallet/accounts/discovery.h"
#include "wallet/accounts/openings.h"
#include "wallet/cheques/cheque_file.h"
#include "wallet/file/phrase_keys.h"

namespace zef::wallet {
namespace {

Outcome<Amount> cheque_funding(const Network& network, const Uid& cheque, Amount amount) {
  const auto funding = amount.checked_add(Amount(static_cast<std::uint64_t>(owner_change_fee(network, cheque))));
  if (amount == Amount(0) || !funding)
    return failed(FailureKind::invalid,
                  fmt::format("a cheque of {} is not allowed; the amount must be at least 1, and together with the fee "
                              "for claiming at most {}",
                              amount.value(), std::uint64_t{Amount::max}));
  if (const Amount least = network.newest().fees.min_credit; *funding < least)
    return failed(FailureKind::invalid, fmt::format("a cheque of {} is too small for this network; write at least {}",
                                                    amount.value(), amount.value() + least.value() - funding->value()));
  return *funding;
}

// A cheque that follows its stub may be signed in a later epoch than the one whose fee its funding includes.
bool was_written_for(const Network& network, const Request& opening, Amount amount) {
  const auto& open = std::get<OpenAccount>(opening.operation);
  for (std::uint64_t epoch = first_epoch.value(); epoch <= opening.epoch.value(); ++epoch) {
    const Amount claim_fee = fee_of(network, {Epoch(epoch), open.new_id, SequenceNumber(0), {}, ChangeOwner{}});
    if (open.funding.checked_sub(claim_fee) == amount) return true;
  }
  return false;
}

}  // namespace

std::string_view to_string(ChequeState state) {
  switch (state) {
    case ChequeState::open: return "open";
    case ChequeState::claimed: return "claimed";
    case ChequeState::cancelled: return "cancelled";
    case ChequeState::spent: return "spent";
    case ChequeState::pending: return "pending";
  }
  return "unknown";
}

Outcome<void> Cheques::check_ready() const {
  if (!drivers_.is_connected()) return failed(FailureKind::unavailable, not_connected);
  if (!keys_.is_unlocked()) return failed(FailureKind::invalid, still_locked);
  return {};
}

Outcome<ChequeLink> Cheques::link_of(const Uid& cheque, const PublicKey& owner) {
  if (!keys_.is_unlocked()) return failed(FailureKind::invalid, still_locked);
  ZEF_TRY_ASSIGN(const auto& phrases, or_storage(keys_.all_phrases()));
  for (const PhraseKeys* keys : phrases)
    if (auto key = keys->find_cheque_key(drivers_.network().id, cheque, owner))
      return ChequeLink{cheque, std::move(*key)};
  return failed(FailureKind::not_found,
                fmt::format("account {} is not a cheque that this wallet's recovery phrase wrote", cheque.text()));
}

Outcome<Cheque> Cheques::record(const Request& opening) {
  const auto& open = std::get<OpenAccount>(opening.operation);
  const Amount claim_fee =
      fee_of(drivers_.quorum().network(), {opening.epoch, open.new_id, SequenceNumber(0), {}, ChangeOwner{}});
  Cheque cheque{.uid = open.new_id,
                .owner = open.new_owner,
                .amount = open.funding.checked_sub(claim_fee).value_or(Amount(0)),
                .at_ms = to_unix_ms(drivers_.executor().wall_now())};
  ZEF_TRY(or_storage(ChequeFile(file_).add(cheque)));
  return cheque;
}

Outcome<Request> Cheques::request_in(const Proof& proof, SequenceNumber at) const {
  if (const Request* request = vouched_request(proof, at)) return *request;
  if (const auto requests = requests_of(drivers_.quorum().network(), proof))
    for (const auto& item : *requests)
      if (item.request->sequence_number == at) return *item.request;
  return failed(FailureKind::unavailable,
                fmt::format("no reachable validator has operation {} of account {}", at.value(), proof.account.text()));
}

Outcome<ChequeEnd::Kind> Cheques::kind_of_end(const Request& request, const PublicKey& link_key) {
  if (const auto* change = std::get_if<ChangeOwner>(&request.operation)) {
    if (change->new_owner == link_key) return ChequeEnd::Kind::spent;
    ZEF_TRY_ASSIGN(const bool mine, or_storage(keys_.recognise(change->new_owner)));
    return mine ? ChequeEnd::Kind::ours : ChequeEnd::Kind::taken;
  }
  const auto* transfer = std::get_if<Transfer>(&request.operation);
  const protocol::Address writer = Account{request.account.parent().value()};
  const auto to_writer = [&](const Payment& payment) { return payment.recipient == writer; };
  return transfer != nullptr && std::ranges::all_of(transfer->payments, to_writer) ? ChequeEnd::Kind::refunded
                                                                                   : ChequeEnd::Kind::spent;
}

Balance Cheques::leftover_of(const AccountSummary& summary, const PublicKey& link_key) const {
  const bool ended = summary.next > SequenceNumber(0) && !summary.closed && summary.owner == link_key;
  const Balance fee = owner_change_fee(drivers_.quorum().network(), summary.account);
  return ended && summary.proven_balance > fee ? summary.proven_balance : 0;
}

Task<Outcome<Cheque>> Cheques::fetch_state(Cheque cheque) {
  const auto summary = co_await drivers_.quorum().query_account(cheque.uid);
  if (!summary && summary.error().kind != FailureKind::not_found) co_return std::unexpected(summary.error());
  if (!summary) co_return cheque;  // its opening is in flight
  cheque.leftover = leftover_of(*summary, cheque.owner);
  if (has_ended(cheque.state)) co_return cheque;
  if (summary->next == SequenceNumber(0)) {
    const Committee& committee = drivers_.quorum().network().committee;
    Weight voted = 0;
    for (const auto& [index, state] : summary->answers)
      if (const auto* member = committee.find(index); member != nullptr && state.pending) voted += member->weight;
    cheque.state = voted > committee.faulty_max() ? ChequeState::pending : ChequeState::open;
    co_return cheque;
  }
  const auto proof = co_await drivers_.quorum().fetch_proof(cheque.uid, SequenceNumber(0));
  if (!proof) co_return failed(FailureKind::unavailable, proof.error().message);
  ZEF_CO_TRY_ASSIGN(const auto& first, request_in(*proof, SequenceNumber(0)));
  ZEF_CO_TRY_ASSIGN(const auto kind, kind_of_end(first, cheque.owner));
  cheque.state = state_after(kind);
  co_return cheque;
}

Task<Outcome<ChequeQuote>> Cheques::quote(Uid from, Amount amount) {
  if (!drivers_.is_connected()) co_return failed(FailureKind::unavailable, not_connected);
  ZEF_CO_TRY_ASSIGN(const auto& child, sample_child(from));
  ZEF_CO_TRY(co_await require_newest_epoch(drivers_.quorum()));
  ZEF_CO_TRY_ASSIGN(const auto& summary, co_await drivers_.quorum().read_account(from, Fresh::operations));
  const Network& network = drivers_.quorum().network();
  ZEF_CO_TRY(cheque_funding(network, child, amount));
  // A locked wallet lacks the stub key, and counts a stub unless it has recorded one.
  ZEF_CO_TRY_ASSIGN(const auto& recorded, or_storage(file_.read_setting(setting::stub(from))));
  co_return ChequeQuote{summary.balance, (recorded ? 1 : 2) * opening_fee(network, child),
                        owner_change_fee(network, child)};
}

Task<Outcome<std::optional<PublicKey>>> Cheques::missing_stub(Uid account) {
  ZEF_CO_TRY_ASSIGN(const auto& keys, or_storage(keys_.keys_of_phrase()));
  if (keys == nullptr)
    co_return failed(FailureKind::invalid,
                     "this wallet has no recovery phrase to derive a cheque's key from; run 'zef wallet phrase --new'");
  const PublicKey key = keys->stub_key();
  ZEF_CO_TRY_ASSIGN(const auto& recorded, or_storage(file_.read_setting(setting::stub(account))));
  if (recorded == key.hex() || mutant("cheque_without_stub")) co_return std::nullopt;
  const auto writers = co_await find_cheque_writers(drivers_.quorum(), {key});
  if (!writers || !writers->contains(account)) co_return key;  // a second stub is harmless
  ZEF_CO_TRY(or_storage(file_.put_setting(setting::stub(account), key.hex())));
  co_return std::nullopt;
}

// The account has no pending opening, so a draft without an executed one was never signed, or has lost its number.
Task<Outcome<std::optional<WrittenCheque>>> Cheques::resume_writing(Uid from, Amount amount) {
  ChequeFile file(file_);
  ZEF_CO_TRY_ASSIGN(const auto& drafts, or_storage(file.drafts()));
  for (const auto& [uid, owner] : drafts) {
    if (uid.parent() != from) continue;
    ZEF_CO_TRY_ASSIGN(auto& opening, executed_opening(file_, uid));
    // A backup may hold the draft of a cheque that only the original went on to sign.
    if (opening && opening->order && std::get<OpenAccount>(opening->request.operation).new_owner == owner) {
      ZEF_CO_TRY_ASSIGN(const auto& cheque, record(opening->request));
      if (!was_written_for(drivers_.quorum().network(), opening->request, amount)) continue;
      ZEF_CO_TRY_ASSIGN(const auto& now, co_await fetch_state(cheque));
      if (!has_ended(now.state)) {
        ZEF_CO_TRY_ASSIGN(auto& link, link_of(uid, owner));
        const Amount fee = fee_of(drivers_.quorum().network(), opening->request);
        co_return WrittenCheque{std::move(link), cheque.amount, std::move(opening->request), fee, /*resumed=*/true};
      }
    }
    ZEF_CO_TRY(or_storage(file.remove_draft(uid)));
  }
  co_return std::nullopt;
}

Task<Outcome<WrittenCheque>> Cheques::write(Uid from, Amount amount) {
  ZEF_CO_TRY(check_ready());
  ZEF_CO_TRY_ASSIGN(const auto& sample, sample_child(from));
  ZEF_CO_TRY(cheque_funding(drivers_.quorum().network(), sample, amount));
  const PrioritySemaphore::Pass turn = co_await drivers_.turn_to_pay(from);
  ZEF_CO_TRY(co_await accounts_.finish_own(from));
  ZEF_CO_TRY(co_await require_newest_epoch(drivers_.quorum()));
  ZEF_CO_TRY_ASSIGN(auto& earlier, co_await resume_writing(from, amount));
  if (earlier) co_return std::move(*earlier);

  constexpr int numbers_max = 32;  // that other copies may take first
  for (int attempt = 0; attempt < numbers_max; ++attempt) {
    SyncReport ignored;
    ZEF_CO_TRY_ASSIGN(const SequenceNumber next,
                      co_await accounts_.sync_state(from, ignored, Accounts::SyncFor::signing));
    auto written = co_await sign_cheque(from, amount, next);
    if (written || written.error().kind != FailureKind::out_of_date) co_return written;
  }
  co_return failed(FailureKind::unavailable,
                   fmt::format("another copy of this wallet keeps using account {}", from.text()));
}

Task<Outcome<WrittenCheque>> Cheques::sign_cheque(Uid from, Amount amount, SequenceNumber next) {
  constexpr std::uint64_t variants = 256;
  ZEF_CO_TRY_ASSIGN(const auto& stub_key, co_await missing_stub(from));
  const Network& network = drivers_.quorum().network();
  const Uid uid = from.child(SequenceNumber(next.value() + (stub_key ? 1 : 0)));
  ZEF_CO_TRY_ASSIGN(const Amount funding, cheque_funding(network, uid, amount));
  const Balance fee = (stub_key ? 2 : 1) * opening_fee(network, uid);
  ZEF_CO_TRY(drivers_.policy().check_fee(fee));
  ZEF_CO_TRY_ASSIGN(const auto& keys, or_storage(keys_.keys_of_phrase()));
  crypto::SigningKey key =
      keys->cheque_key(network.id, uid, static_cast<std::uint8_t>(drivers_.quorum().rng().below(variants)));
  ZEF_CO_TRY(or_storage(ChequeFile(file_).put_draft(uid, key.public_key())));

  const Operation opening = OpenAccount{uid, key.public_key(), funding};
  ZEF_CO_TRY_ASSIGN(const auto& driver, drivers_.signer_of(from));
  auto run = stub_key
                 ? driver->run(OpenAccount{from.child(next), *stub_key, Amount(0)}, {.at = next, .sequel = opening})
                 : driver->run(opening, {.at = next});
  ZEF_CO_TRY_ASSIGN(auto& done, co_await std::move(run));
  if (stub_key) ZEF_CO_TRY(or_storage(file_.put_setting(setting::stub(from), stub_key->hex())));
  ZEF_CO_TRY_ASSIGN(const auto& cheque, record(done.request));
  co_return WrittenCheque{
      {uid, std::move(key)}, cheque.amount, std::move(done.request), Amount(static_cast<std::uint64_t>(fee))};
}

Result<void> Cheques::delivered(const Uid& cheque) { return ChequeFile(file_).remove_draft(cheque); }

}  // namespace zef::wallet
