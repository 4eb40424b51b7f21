#include "protocol/address.h"

#include <fmt/core.h>

#include "base/text.h"

namespace zef::protocol {
namespace {

constexpr std::array<std::uint8_t, 4> customer_marker{0xff, 'c', 'u', 's'};
constexpr std::size_t customer_field_bytes = customer_marker.size() + sizeof(Customer);
constexpr std::size_t memo_field_bytes_max = decltype(Payment::memo)::max_size_allowed;
static_assert(deposit_memo_bytes_max + customer_field_bytes == memo_field_bytes_max);

}  // namespace

std::string Payee::text() const { return customer ? fmt::format("{}.{}", account.text(), *customer) : account.text(); }

std::optional<Payee> Payee::parse(std::string_view text) {
  const std::size_t dot = text.find('.');
  auto account = Uid::parse(text.substr(0, dot));
  if (!account) return std::nullopt;
  if (dot == std::string_view::npos) return Payee{std::move(*account)};
  const auto customer = parse_integer<Customer>(text.substr(dot + 1));
  if (!customer) return std::nullopt;
  return Payee{std::move(*account), customer};
}

Result<Payment> payment_to(const Payee& payee, Amount amount, std::string_view memo) {
  const std::size_t limit = payee.customer ? deposit_memo_bytes_max : memo_field_bytes_max;
  if (memo.size() > limit)
    return fail(ErrorKind::invalid_input, fmt::format("the memo has {} bytes; the limit is {}{}", memo.size(), limit,
                                                      payee.customer ? " for a deposit address" : ""));
  Payment payment{.recipient = Account{payee.account}, .amount = amount, .memo = {}};
  if (payee.customer) {
    payment.memo.assign(customer_marker.begin(), customer_marker.end());
    for (int shift = 56; shift >= 0; shift -= 8)
      payment.memo.push_back(static_cast<std::uint8_t>(*payee.customer >> shift));
  }
  payment.memo.insert(payment.memo.end(), memo.begin(), memo.end());
  if (customer_of(payment) != payee.customer)
    return fail(
        ErrorKind::invalid_input,
        "the memo starts with the bytes that mark a customer's number; pay a deposit address, or change the memo");
  return payment;
}

std::optional<Payee> payee_of(const Payment& payment) {
  const auto* to = std::get_if<Account>(&payment.recipient);
  if (to == nullptr) return std::nullopt;
  return Payee{to->uid, customer_of(payment)};
}

std::optional<Customer> customer_of(const Payment& payment) {
  const ByteView field(payment.memo);
  if (!std::holds_alternative<Account>(payment.recipient) || field.size() < customer_field_bytes ||
      !std::ranges::equal(field.first(customer_marker.size()), customer_marker))
    return std::nullopt;
  Customer customer = 0;
  for (const std::uint8_t byte : field.subspan(customer_marker.size(), sizeof(Customer)))
    customer = customer << 8U | byte;
  return customer;
}

ByteView memo_of(const Payment& payment) {
  return ByteView(payment.memo).subspan(customer_of(payment) ? customer_field_bytes : 0);
}

}  // namespace zef::protocol
