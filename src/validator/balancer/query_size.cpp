#include "balancer/query_size.h"

#include <array>

#include "base/result.h"
#include "codec/size_max.h"
#include "protocol/messages.h"

template <>
struct zef::codec::SizeMax<zef::protocol::Uid> {
  static constexpr std::uint64_t value = sequence_size_max(protocol::Uid::depth_max, sizeof(std::uint64_t));
};

namespace zef::balancer {
namespace {

template <class... Kinds>
constexpr auto sizes_of(std::type_identity<std::variant<Kinds...>>) {
  return std::array{codec::size_max<Kinds>...};
}
// By the index in Query, which is not counted.
constexpr auto kind_bytes_max = sizes_of(std::type_identity<protocol::Query>());

}  // namespace

std::expected<void, codec::DecodeError> check_query_size(ByteView query) {
  codec::Reader reader(query);
  const std::uint32_t kind = reader.uleb();
  if (const auto error = reader.error()) return std::unexpected(*error);
  if (kind >= kind_bytes_max.size()) return std::unexpected(codec::DecodeError::unknown_variant);
  if (reader.rest().size() > kind_bytes_max[kind]) return std::unexpected(codec::DecodeError::too_long);
  if (query.size() <= small_query_bytes_max) return {};
  ZEF_TRY(codec::decode<protocol::Query>(query));
  return {};
}

}  // namespace zef::balancer
