// Several short queries in one HTTP request to a gateway (docs/integrate/gateway.md). Pure; any thread.
#pragma once

#include "protocol/messages.h"

namespace zef::protocol {

inline constexpr std::size_t batch_request_queries_max = 16;

// Each item is an encoded Query. In the response, it is the encoded Answer at the same position, or it is empty and the
// query must be sent alone.
struct EncodedBatch {
  codec::Bounded<Bytes, 1, batch_request_queries_max> items;
  static constexpr auto fields = codec::fields<&EncodedBatch::items>;
};

// Whether a batch request takes the encoded query: a short one of those that a payment needs.
[[nodiscard]] inline bool may_share_request(ByteView query) {
  constexpr std::size_t bytes_max = 4096;
  const auto is = [&]<class Kind>(std::in_place_type_t<Kind> kind) {
    static const std::size_t index = Query(kind).index();
    return query.front() == index;
  };
  return !query.empty() && query.size() <= bytes_max &&
         (is(std::in_place_type<SubmitOrder>) || is(std::in_place_type<SubmitAttempt>) ||
          is(std::in_place_type<SubmitRelease>) || is(std::in_place_type<SubmitProof>) ||
          is(std::in_place_type<QueryAccount>) || is(std::in_place_type<AskEpochs>));
}

}  // namespace zef::protocol
