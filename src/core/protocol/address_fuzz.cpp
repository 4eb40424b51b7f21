// Whatever a user types as an account, a key or an amount: parsing ends, an accepted address is the payee's own, its
// messages are short and printable, and an accepted key, amount or payment ID reads back the same when printed.
#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "protocol/address.h"
#include "protocol/checked_key.h"
#include "protocol/currency.h"
#include "protocol/payment_id.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace zef;
  using namespace zef::protocol;
  const NetworkId network;
  const std::string_view text = as_text({data, size});
  const auto written = split_payee(text);
  const auto parsed = parse_payee(network, text);
  if (parsed) {
    ZEF_CHECK(written && written->payee == *parsed);
    ZEF_CHECK(!written->check || format_address(network, *parsed) == parsed->text() + '-' + *written->check);
  } else {
    const AddressError& error = parsed.error();
    ZEF_CHECK(written.has_value() == (error.kind != AddressError::Kind::malformed));
    ZEF_CHECK(error.message.size() < 1000);
    ZEF_CHECK(std::ranges::all_of(error.message, [](char c) { return c >= ' ' && c <= '~'; }));
  }
  if (written) ZEF_CHECK(parse_payee(network, format_address(network, written->payee)).value() == written->payee);
  ZEF_CHECK(parse_address(network, text).has_value() == (parsed && !parsed->customer));
  for (const Payee& payee : {Payee{}, Payee{Uid(), size}})
    if (const auto payment = payment_to(payee, Amount(1), text))
      ZEF_CHECK(payee_of(*payment) == payee && as_text(memo_of(*payment)) == text);
  if (const auto id = PaymentId::parse(text)) ZEF_CHECK(id->text() == text);
  if (const auto key = read_key(text)) ZEF_CHECK(read_key(checked_key(key->key)).value().key == key->key);
  const Currency currency{"EUR", static_cast<unsigned>(size % 10)};
  if (const auto amount = currency.read(text)) ZEF_CHECK(currency.read(currency.format(*amount)).value() == *amount);
  return 0;
}
