#include "protocol/payment_id.h"

#include <fmt/core.h>

#include "base/text.h"
#include "protocol/operations.h"

namespace zef::protocol {

static_assert(decltype(Transfer::payments)::max_size_allowed - 1 == std::numeric_limits<std::uint8_t>::max());

std::string PaymentId::text() const { return fmt::format("{}:{}:{}", account.text(), sequence_number.value(), index); }

std::optional<PaymentId> PaymentId::parse(std::string_view text) {
  const std::size_t first = text.find(':');
  const std::size_t last = text.rfind(':');
  if (first == last) return std::nullopt;
  auto account = Uid::parse(text.substr(0, first));
  const auto number = parse_integer<std::uint64_t>(text.substr(first + 1, last - first - 1));
  const auto index = parse_integer<std::uint8_t>(text.substr(last + 1));
  if (!account || !number || !index) return std::nullopt;
  PaymentId id{std::move(*account), SequenceNumber(*number), *index};
  return id.text() == text ? std::optional(std::move(id)) : std::nullopt;
}

}  // namespace zef::protocol
