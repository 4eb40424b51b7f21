// Transfers to accounts and to keys.
#include <fmt/core.h>

#include "client/tags.h"
#include "protocol/checked_key.h"
#include "protocol/signing.h"
#include "wallet/payments/payment_link.h"
#include "wallet_app/amounts.h"
#include "wallet_app/operations.h"
#include "wallet_app/owner_keys.h"

namespace zef::wallet_app {

using namespace terminal;

namespace {

using protocol::Uid;

constexpr std::string_view key_prefix = "key:";

std::unexpected<Rejection> reject_expired_link() {
  return reject("expired",
                "the link has expired, and this account has no payment with its reference; unless you have paid it in "
                "another way, ask the recipient for a new link");
}

Result<wallet::PaymentRequest> parse_request(const OperationFlags& flags) {
  wallet::PaymentRequest request;
  if (pays_key(flags.payments)) {
    if (flags.wait == "certificate")
      return invalid_usage("--wait certificate needs an account as the recipient, not a key");
    ZEF_TRY_SET(request, parse_key_payment(flags.payments, flags.currency));
    request.payments.front().memo.assign(flags.memo.begin(), flags.memo.end());
    return request;
  }
  std::vector<std::string> words = flags.payments;
  request.everything = words.size() == 2 && words[1] == "everything";
  if (request.everything) words[1] = flags.currency.format(protocol::Amount(1));  // the wallet replaces it
  ZEF_TRY_SET(request.payments, parse_payments(words, flags.memo, flags.currency));
  return request;
}

Exit print_dry_run(SigningAccount& signing, const wallet::PaymentRequest& request) {
  const OperationFlags& flags = signing.flags;
  WalletSession& session = *signing.session;
  const auto quote = session.run("checking the payment", session.wallet->payments().quote(request));
  if (!quote) return reject(in_currency(quote.error(), flags.currency));
  if (const auto& earlier = quote->earlier) {
    const protocol::Request& before = earlier->request;
    const std::string text =
        fmt::format("the reference belongs to this payment, so {}: operation {} of account {}, which {}",
                    earlier->is_final ? "nothing more would be paid" : "its unfinished order would be completed",
                    before.sequence_number.value(), before.account.text(), in_words(before.operation, flags.currency));
    codec::Json json = request_json(before);
    if (earlier->is_final) json["id"] = earlier->id().text();
    return flags.print(json_with({{"ok", true}, {"dry_run", true}, {"repeated", true}, {"message", text}}, json),
                       fmt::format("dry run, nothing was signed: {}\n", text));
  }
  if (flags.link_has_expired) return reject_expired_link();
  if (request.key)
    return signing.print_quote(fmt::format("pays {} to a new account of key {}",
                                           flags.currency.format(quote->payments.front().amount), request.key->hex()),
                               *quote);
  const protocol::Transfer transfer{.payments = {quote->payments.begin(), quote->payments.end()}};
  signing.note = addresses_line(session.network.id, transfer);
  return signing.print_quote(in_words(transfer, flags.currency), *quote);
}

// `made` is Paid or AlreadyPaid, for a transfer into the key's new account.
Exit print_key_paid(const SigningAccount& signing, const protocol::PublicKey& key, const auto& made) {
  WalletSession& session = *signing.session;
  const Currency& currency = signing.flags.currency;
  const protocol::Request& request = made.completed.request;
  const client::Payment& paid = std::get<protocol::Transfer>(request.operation).payments.front();
  const Uid& account = std::get<protocol::Account>(paid.recipient).uid;
  constexpr bool repeated = std::is_same_v<decltype(made), const wallet::AlreadyPaid&>;
  codec::Json json = json_with({{"ok", true}}, certified_json(request));
  json["new_account"] = account.text();
  json["new_owner"] = key.hex();
  put_amount(json, "amount", paid.amount);
  put_amount(json, "fee", made.fee);
  json["request_hash"] = protocol::hash_of(session.network.id, request).hex();
  if (repeated) json["repeated"] = true;
  signing.flags.print(
      session.with_addresses(std::move(json)),
      fmt::format("{}: account {} pays {} to key {}; operation {}, fee {}. The payment is final.\n"
                  "address of the new account: {}\n"
                  "The key's owner finds it with 'zef wallet sync'. Send further payments to that address.\n",
                  repeated ? "already done, not repeated" : "done", request.account.text(),
                  currency.format(paid.amount), key.hex(), grouped(request.sequence_number.value()),
                  currency.format(made.fee), session.address(account)));
  session.update_other_validators();
  return ExitCode::ok;
}

// An expired link's payment is completed or reported, but not signed.
Task<client::Outcome<void>> refuse_expired(bool& is_refused) {
  is_refused = true;
  co_return client::failed(client::FailureKind::invalid, "the link has expired");
}

}  // namespace

Result<void> OperationFlags::replace_names(AccountNames names) {
  if (payments_are_adjacent) payments = with_codes_joined(payments);
  ZEF_TRY(names.check_recipient(recipient));
  ZEF_TRY(names.replace(account));
  ZEF_TRY(names.replace_payee(recipient));
  if (pays_key(payments) || std::ranges::any_of(payments, wallet::is_payment_link)) return {};
  if (payments.size() != 2 || payments[0].contains(':')) return names.replace(payments, 1);
  ZEF_TRY(names.check_recipient(payments[0]));
  return names.replace_payee(payments[0]);
}

bool pays_key(const std::vector<std::string>& words) {
  if (words.size() == 2 && words[0].starts_with(key_prefix) && !words[1].contains(':')) return true;
  return std::ranges::any_of(words, [](const std::string& word) {
    return word.starts_with(key_prefix) &&
           (std::ranges::count(word, ':') > 1 ||
            protocol::read_key(word.substr(key_prefix.size())) != std::unexpected(protocol::KeyError::malformed));
  });
}

Result<wallet::PaymentRequest> parse_key_payment(const std::vector<std::string>& words, const Currency& currency) {
  const bool apart = words.size() == 2 && !words[1].contains(':');
  const std::string text = apart ? words[0] + ":" + words[1] : words.front();
  const std::size_t colon = text.rfind(':');
  if ((!apart && words.size() > 1) || !text.starts_with(key_prefix) || colon < key_prefix.size())
    return invalid_usage("a payment to a key is written 'key:KEY AMOUNT', and cannot be combined with other payments");
  ZEF_TRY_ASSIGN(const auto& key, parse_key(text.substr(key_prefix.size(), colon - key_prefix.size())));
  const std::string amount = text.substr(colon + 1);
  wallet::PaymentRequest request{
      .from = {}, .payments = {client::Payment{}}, .key = key, .everything = amount == "everything"};
  if (!request.everything) ZEF_TRY_SET(request.payments.front().amount, parse_amount(amount, currency));
  return request;
}

Exit make_transfer(const OperationFlags& flags) {
  if (!flags.file.empty()) return pay_file(flags);
  if (flags.payments.empty()) return invalid_usage("payments is required: give TO AMOUNT, or --file");
  if (std::ranges::any_of(flags.payments, wallet::is_payment_link)) return pay_link(flags);
  ZEF_TRY_ASSIGN(const auto& parsed, parse_request(flags));
  ZEF_TRY_ASSIGN(auto& signing, open_signing_account(flags));
  WalletSession& session = *signing.session;
  wallet::PaymentRequest request = signing.with_flags(parsed);
  if (request.key) {
    const std::string written = flags.payments.front().substr(key_prefix.size());
    ZEF_TRY(refuse_unchecked_keys({written.substr(0, written.find(':'))}, session.wallet.get()));
  }
  if (flags.dry_run) return print_dry_run(signing, request);

  bool has_expired = false;
  if (flags.link_has_expired) request.check = [&] { return refuse_expired(has_expired); };
  auto result = session.run("transferring", session.wallet->payments().pay(request));
  if (!result && has_expired && result.error().kind != client::FailureKind::unavailable) return reject_expired_link();
  if (const auto* earlier = result ? std::get_if<wallet::AlreadyPaid>(&*result) : nullptr)  // perhaps in a batch
    signing.more["id"] = wallet::referenced_id(session.network.id, earlier->completed.request, flags.reference).text();
  if (result && request.key) {
    if (const auto* earlier = std::get_if<wallet::AlreadyPaid>(&*result))
      return print_key_paid(signing, *request.key, *earlier);
    const auto* paid = std::get_if<wallet::Paid>(&*result);
    if (paid != nullptr && std::holds_alternative<protocol::Transfer>(paid->completed.request.operation))
      return print_key_paid(signing, *request.key, *paid);
  }
  return signing.report(std::move(result));
}

}  // namespace zef::wallet_app
