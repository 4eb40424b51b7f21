// `zef wallet close`: one transfer of everything, after which the wallet archives the account. The account stays open on the
// ledger, so a payment that arrives later is still its owner's.
#include <fmt/core.h>

#include "wallet/payments/payment_draft.h"
#include "wallet_app/amounts.h"
#include "wallet_app/operations.h"

namespace zef::wallet_app {

using namespace terminal;

namespace {

std::string closing_note(const protocol::Uid& account) {
  return fmt::format(
      "Account {} is closed. Payers cannot see that, so keep your recovery phrase: a later payment is still yours.\n",
      account.text());
}

// For an account that has nothing to transfer. Any other one is refused, and `why` says what to do.
Exit close_without_transfer(const SigningAccount& signing, const std::string& why) {
  WalletSession& session = *signing.session;
  const OperationFlags& flags = signing.flags;
  ZEF_TRY_ASSIGN(const auto& state, session.query("querying the balance", session.quorum->read_account(
                                                                              signing.uid, client::Fresh::operations)));
  const std::string holds =
      fmt::format("account {} holds {}", signing.uid.text(), flags.currency.format(state.balance));
  if (state.balance >= wallet::least_spendable(session.network, signing.uid))
    return reject({client::FailureKind::invalid, holds + why});
  const std::string text = holds + ", which is too little to transfer";
  if (flags.dry_run)
    return flags.print({{"ok", true}, {"dry_run", true}, {"fee_text", "0"}, {"burned_text", "0"}, {"message", text}},
                       fmt::format("dry run, nothing was signed: {}\n", text));
  ZEF_TRY(session.run("synchronising the account", session.wallet->accounts().sync(signing.uid)));
  ZEF_TRY(session.wallet->accounts().archive(signing.uid));
  return flags.print(session.with_addresses({{"ok", true}, {"account", signing.uid.text()}, {"closed", true}}),
                     (state.balance > 0 ? text + "\n" : "") + closing_note(signing.uid));
}

// What the transfer of a payment that is made has paid.
std::optional<protocol::Amount> amount_sent(const wallet::PaymentResult& result) {
  const auto* paid = std::get_if<wallet::Paid>(&result);
  if (paid == nullptr) return std::nullopt;
  return std::get<protocol::Transfer>(paid->completed.request.operation).payments.front().amount;
}

}  // namespace

Exit close_account(const OperationFlags& flags) {
  client::Payment payment{.recipient = protocol::Burn{}, .amount = {}, .memo = {}};
  if (!flags.recipient.empty()) {
    ZEF_TRY_ASSIGN(const auto& recipient, parse_recipient(flags.recipient));
    if (recipient.account == parse_account(flags.account))
      return invalid_usage("--to must differ from the account being closed");
    ZEF_TRY_SET(payment, protocol::payment_to(recipient, {}));
  }
  ZEF_TRY_ASSIGN(auto& signing, open_signing_account(flags));
  WalletSession& session = *signing.session;
  // This delivers the credits that too few validators have.
  if (!flags.dry_run)
    ZEF_TRY(session.run("reading the credits", session.wallet->accounts().sync_received(signing.uid)));
  if (flags.recipient.empty() && !flags.burn)
    return close_without_transfer(signing, "; transfer that with --to ACCOUNT, or destroy it with --burn");
  const wallet::PaymentRequest request = signing.with_flags({.from = {}, .payments = {payment}, .everything = true});
  const auto is_too_little = [](const auto& outcome) {
    return !outcome && outcome.error().kind == client::FailureKind::insufficient_funds;
  };
  const std::string too_little = ", which is too little for this transfer; choose another recipient, or use --burn";

  if (flags.dry_run) {
    const auto quote = session.run("querying the balance", session.wallet->payments().quote(request));
    if (is_too_little(quote)) return close_without_transfer(signing, too_little);
    if (!quote) return reject(quote.error());
    if (flags.burn) signing.more["burned_text"] = codec::to_decimal(quote->total - quote->fee);
    return signing.print_quote(in_words(protocol::Transfer{{quote->payments.front()}}, flags.currency), *quote);
  }
  auto result = session.run("transferring the balance", session.wallet->payments().pay(request));
  if (is_too_little(result)) return close_without_transfer(signing, too_little);
  if (result) ZEF_TRY(session.wallet->accounts().archive(signing.uid));  // which shows once the account is empty
  if (const auto sent = result ? amount_sent(*result) : std::nullopt) {
    signing.more["closed"] = true;
    if (flags.burn) signing.more["burned_text"] = codec::to_decimal(sent->value());
    signing.note = closing_note(signing.uid);
  }
  return signing.report(std::move(result));
}

}  // namespace zef::wallet_app
