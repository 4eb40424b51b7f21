#include "protocol/payment_id.h"

#include <fmt/core.h>

#include "base/text.h"
#include "protocol/operations.h"

namespace zef::protocol {

static_assert(decltype(Transfer::payments)::max_size_allowed - 1 == std::numeric_limits<std::uint8_t>::max());

std::string PaymentId::text() const {
  return fmt::format("pay_{}_{}_{}", account.text(), sequence_number.value(), index);
}

std::optional<PaymentId> PaymentId::parse(std::string_view text) {
  if (std::ranges::count(text, '_') != 3) return std::nullopt;
  const auto parts = split(text, '_');
  if (parts.size() != 4) return std::nullopt;
  auto account = Uid::parse(parts[1]);
  const auto number = parse_integer<std::uint64_t>(parts[2]);
  const auto index = parse_integer<std::uint8_t>(parts[3]);
  if (!account || !number || !index) return std::nullopt;
  PaymentId id{std::move(*account), SequenceNumber(*number), *index};
  return id.text() == text ? std::optional(std::move(id)) : std::nullopt;
}

}  // namespace zef::protocol
