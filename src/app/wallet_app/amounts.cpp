#include "wallet_app/amounts.h"

namespace zef::wallet_app {

using namespace terminal;

namespace {

Result<protocol::Payment> parse_payment(const std::string& to, const std::string& amount, const std::string& memo,
                                        const Currency& currency) {
  std::optional<protocol::Payee> payee;
  if (to != "burn") ZEF_TRY_SET(payee, parse_recipient(to));
  ZEF_TRY_ASSIGN(const protocol::Amount paid, parse_paid_amount(amount, currency));
  if (payee) return protocol::payment_to(*payee, paid, memo);
  return protocol::Payment{protocol::Burn{}, paid, {memo.begin(), memo.end()}};
}

}  // namespace

std::string units_line(protocol::Balance units, const Currency& currency) {
  return fmt::format("{} {} = {}", grouped(units), units == 1 ? "unit" : "units", currency.format(units));
}

Result<protocol::Amount> parse_amount(const std::string& text, const Currency& currency) {
  const auto amount = currency.read(text);
  if (!amount && !currency && amount.error().kind == protocol::AmountError::Kind::other_currency)
    return invalid_usage(
        "'{}' needs a network with that currency; name it with --dir or --genesis, or use a whole number of the "
        "smallest unit",
        visible(text));
  if (!amount) return fail(ErrorKind::invalid_input, visible(amount.error().message));
  if (currency.decimals > 0 && amount->value() > 0 && protocol::split_amount(text).unit.empty())
    print_err("{}\n", units_line(amount->value(), currency));
  return *amount;
}

Result<protocol::Amount> parse_paid_amount(const std::string& text, const Currency& currency) {
  auto amount = parse_amount(text, currency);
  if (amount == protocol::Amount(0)) return invalid_usage("a payment of 0 is not allowed; give a positive amount");
  return amount;
}

Result<std::vector<client::Payment>> parse_payments(const std::vector<std::string>& words, const std::string& memo,
                                                    const Currency& currency) {
  constexpr std::size_t memo_max = decltype(protocol::Payment::memo)::max_size_allowed;
  constexpr std::size_t payments_max = decltype(protocol::Transfer::payments)::max_size_allowed;
  if (memo.size() > memo_max) return invalid_usage("the memo has {} bytes; the limit is {}", memo.size(), memo_max);
  if (words.empty() || words.size() > payments_max)
    return invalid_usage("a transfer carries 1 to {} payments, not {}; pay more with --file", payments_max,
                         words.size());
  std::vector<client::Payment> payments;
  if (words.size() == 2 && !words[0].contains(':') && !words[1].contains(':')) {
    ZEF_TRY_SET(payments.emplace_back(), parse_payment(words[0], words[1], memo, currency));
    return payments;
  }
  if (words.size() > 2 && std::ranges::none_of(words, [](const std::string& word) { return word.contains(':'); }))
    return invalid_usage("expected TO AMOUNT, but '{}' follows; write an amount as one word, such as {}",
                         visible(words[2]), currency ? "12" + currency.code : "1500");
  for (const std::string& word : words) {
    const auto colon = word.find(':');
    if (colon == std::string::npos)
      return invalid_usage("'{}' is not a valid payment; use TO AMOUNT, or TO:AMOUNT for each of several payments",
                           visible(word));
    const std::string place = fmt::format("payment {} ('{}')", payments.size() + 1, visible(word));
    ZEF_TRY_SET(payments.emplace_back(),
                attributed_to(place, parse_payment(word.substr(0, colon), word.substr(colon + 1), memo, currency)));
  }
  return payments;
}

std::vector<std::string> with_codes_joined(const std::vector<std::string>& words) {
  std::vector<std::string> joined;
  for (const std::string& word : words) {
    const bool is_code = word.size() >= 3 && word.size() <= 8 &&
                         lower(word).find_first_not_of("abcdefghijklmnopqrstuvwxyz") == std::string::npos;
    const std::string_view before = joined.empty() ? std::string_view() : joined.back();
    const bool follows_amount = !before.empty() && before.back() >= '0' && before.back() <= '9' &&
                                ((before.contains(':') && !before.contains('=')) || joined.size() == 2);
    if (is_code && follows_amount)
      joined.back() += ' ' + word;
    else
      joined.push_back(word);
  }
  return joined;
}

}  // namespace zef::wallet_app
