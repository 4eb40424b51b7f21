#include "cli/wallet/pay_key.h"

#include <fmt/core.h>

#include <algorithm>

#include "cli/wallet/dry_run.h"
#include "protocol/signing.h"
#include "wallet_app/text.h"

namespace zef::cli {

using namespace terminal;
using namespace wallet_app;

namespace {

constexpr std::string_view key_prefix = "key:";

}  // namespace

bool pays_key(const std::vector<std::string>& words) {
  if (words.size() == 2 && words[0].starts_with(key_prefix) && !words[1].contains(':')) return true;
  return std::ranges::any_of(words, [](const std::string& word) {
    return word.starts_with(key_prefix) &&
           (std::ranges::count(word, ':') > 1 || protocol::PublicKey::parse_hex(word.substr(key_prefix.size())));
  });
}

Result<wallet::KeyPayment> parse_key_payment(const std::vector<std::string>& words) {
  const bool apart = words.size() == 2 && !words[1].contains(':');
  const std::string text = apart ? words[0] + ":" + words[1] : words.front();
  const std::size_t colon = text.rfind(':');
  if ((!apart && words.size() > 1) || !text.starts_with(key_prefix) || colon < key_prefix.size())
    return invalid_usage("a payment to a key is written 'key:KEY AMOUNT', and cannot be combined with other payments");
  ZEF_TRY_ASSIGN(const auto& key, public_key_from(text.substr(key_prefix.size(), colon - key_prefix.size())));
  wallet::KeyPayment payment{.from = {}, .key = key, .amount = std::nullopt};
  if (const std::string amount = text.substr(colon + 1); amount != "everything") {
    ZEF_TRY_ASSIGN(payment.amount, parse_amount(amount));
  }
  return payment;
}

ExitCode pay_key(const WalletFlags& flags, WalletSession& session, const wallet::KeyPayment& payment) {
  wallet::KeyPayments payments(*session.wallet);
  const auto paid = session.run("paying the key", payments.pay(payment));
  if (!paid) return report(paid.error(), flags.json);
  const protocol::Request& request = paid->completed.request;
  const bool repeated = paid->completed.acknowledged.empty();
  codec::Json json = json_with({{"ok", true}}, request_json(request));
  json["new_account"] = paid->account.text();
  json["new_owner"] = payment.key.hex();
  put_amount(json, "amount", paid->amount);
  put_amount(json, "fee", protocol::Amount(static_cast<std::uint64_t>(paid->fee)));
  json["request_hash"] = protocol::hash_of(session.network.id, request).hex();
  if (repeated) json["repeated"] = true;
  flags.print(session.with_addresses(std::move(json)),
              fmt::format("{}: account {} pays {} to key {}; operation {}, fee {}. The payment is final.\n"
                          "address of the new account: {}\n"
                          "The key's owner finds it with 'zef wallet sync'.\n",
                          repeated ? "already done, not repeated" : "done", request.account.text(),
                          grouped(paid->amount.value()), payment.key.hex(), grouped(request.sequence_number.value()),
                          grouped(paid->fee), session.address(paid->account)));
  session.update_other_validators();
  return ExitCode::ok;
}

ExitCode quote_key_payment(const WalletFlags& flags, WalletSession& session, const wallet::KeyPayment& payment) {
  wallet::KeyPayments payments(*session.wallet);
  const auto before = payments.find_referenced(payment);
  if (!before) return report_unsigned(before.error(), flags.json);
  if (*before) return print_earlier(flags, **before, /*same=*/true);
  const auto quote = session.run("querying the balance", payments.quote(payment));
  if (!quote) return report_unsigned(quote.error(), flags.json);
  const protocol::Balance amount = std::max<protocol::Balance>(quote->amount, 1);
  return print_dry_run(flags, session,
                       {.account = payment.from,
                        .what = fmt::format("pays {} to a new account of key {}", grouped(amount), payment.key.hex()),
                        .fee = quote->fee,
                        .total = amount + quote->fee,
                        .balance = quote->balance,
                        .fee_max = payment.fee_max});
}

}  // namespace zef::cli
