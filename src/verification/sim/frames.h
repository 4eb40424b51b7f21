// Reads the frames between clients and validators, for oracles that see all of them. Pure.
#pragma once

#include <optional>

#include "net/rpc.h"
#include "protocol/messages.h"
#include "sim/network.h"

namespace zef::sim {

// For digests: the id holds a flow tag, which depends on the key of hash tables.
[[nodiscard]] inline ByteView without_request_id(ByteView frame) {
  return frame.subspan(std::min(frame.size(), net::request_id_bytes));
}

// The frame's query or answer, if it is of this kind. Other kinds are not decoded.
template <class Kind>
[[nodiscard]] std::optional<Kind> message_in(const Sent& sent) {
  constexpr bool is_query = std::constructible_from<protocol::Query, std::in_place_type_t<Kind>>;
  using Message = std::conditional_t<is_query, protocol::Query, protocol::Answer>;
  static const std::size_t index = Message(std::in_place_type<Kind>).index();
  if (sent.to_listener != is_query || sent.frame.size() <= net::request_id_bytes ||
      sent.frame[net::request_id_bytes] != index)
    return std::nullopt;
  auto message = codec::decode<Message>(sent.frame.subspan(net::request_id_bytes));
  return message ? std::optional(std::get<Kind>(std::move(*message))) : std::nullopt;
}

}  // namespace zef::sim
