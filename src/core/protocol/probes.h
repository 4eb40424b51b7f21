// The queries with which monitoring tests a validator. They change nothing, and validators do not count them as clients'
// activity: otherwise idle validators that monitor each other would never rest. Pure.
#pragma once

#include <algorithm>
#include <limits>

#include "protocol/messages.h"

namespace zef::protocol {

inline constexpr Epoch probe_epoch{std::numeric_limits<std::uint64_t>::max()};

// The epoch never begins, so this is refused: as Unavailable by a validator that has lost votes, and as Malformed or
// NotSupportedYet by one that takes no attempts. Any other refusal comes from one that works.
[[nodiscard]] inline SubmitAttempt attempt_probe() {
  SubmitAttempt query{};
  query.order.order.request = {probe_epoch, Uid::genesis(0), SequenceNumber(0), {}, Skip{}};
  return query;
}

// Reveals the lost votes of a validator that takes no attempts.
[[nodiscard]] inline AskStanding vote_probe() { return {Uid::genesis(0), probe_epoch, {}}; }

// The response is signed. The nonce is the time, so that a recorded response does not count.
[[nodiscard]] inline QueryAccount key_probe(std::uint64_t time) {
  QueryAccount query{.account = Uid::genesis(0), .nonce = {}};
  std::ranges::copy(codec::encode(time), query.nonce.bytes.begin());
  return query;
}

[[nodiscard]] inline bool is_probe(const Query& query) {
  if (const auto* attempt = std::get_if<SubmitAttempt>(&query))
    return attempt->order.order.request.epoch == probe_epoch;
  if (const auto* standing = std::get_if<AskStanding>(&query)) return standing->epoch == probe_epoch;
  if (const auto* read = std::get_if<QueryAccount>(&query))
    return read->account == Uid::genesis(0) &&
           std::ranges::all_of(read->nonce.view().subspan(sizeof(std::uint64_t)), [](auto byte) { return byte == 0; });
  if (const auto* report = std::get_if<QueryReport>(&query)) return !report->fresh;
  if (const auto* contacts = std::get_if<QueryContacts>(&query)) return !contacts->shown.empty();  // a healer's
  return std::holds_alternative<QueryTotals>(query) || std::holds_alternative<QueryNetwork>(query) ||
         std::holds_alternative<AskEpochs>(query);
}

}  // namespace zef::protocol
