#include "balancer/route.h"

#include "ledger/lasting_refusal.h"

#include <array>

#include "base/overload.h"

namespace zef::balancer {
namespace {

using namespace protocol;

// What stands before the UID in each alternative of Query.
enum class Before { nothing, epoch, no_uid, only_shard };

template <class Alternative>
constexpr Before before_uid() {
  if constexpr (OneOf<Alternative, SubmitOrder, SubmitProposal, EndInstance>)
    return Before::epoch;  // Request and Proposal begin with their epoch
  else if constexpr (OneOf<Alternative, QueryBehind, QueryBound>)
    return Before::only_shard;
  else if constexpr (OneOf<Alternative, QueryNetwork, QueryTotals, AskEpochs, ShowEpochs, QueryOwned>)
    return Before::no_uid;
  else
    return Before::nothing;
}

template <std::size_t... I>
constexpr auto table_of(std::index_sequence<I...>) {
  return std::array{before_uid<std::variant_alternative_t<I, Query>>()...};
}
constexpr auto before_uid_of = table_of(std::make_index_sequence<std::variant_size_v<Query>>());

template <class T, class Variant, std::size_t I = 0>
constexpr std::uint8_t index_in() {
  static_assert(I < std::variant_size_v<Variant>);
  if constexpr (std::same_as<T, std::variant_alternative_t<I, Variant>>)
    return I;
  else
    return index_in<T, Variant, I + 1>();
}

template <class... Kinds>
constexpr bool is_kind(std::size_t kind) {
  return ((kind == index_in<Kinds, Query>()) || ...);
}

}  // namespace

std::expected<Route, codec::DecodeError> route_of(ByteView query) {
  codec::Reader reader(query);
  const std::uint32_t index = reader.uleb();
  if (!reader.error() && index >= before_uid_of.size()) reader.fail(codec::DecodeError::unknown_variant);
  if (reader.error()) return std::unexpected(*reader.error());
  if (is_kind<QueryTotals, QueryOwned>(index)) return ToAllWorkers{};
  if (before_uid_of[index] == Before::no_uid) return ToAnyWorker{};
  if (before_uid_of[index] == Before::only_shard) {
    const auto shard = codec::read<ShardId>(reader);
    if (reader.error()) return std::unexpected(*reader.error());
    return ToShard{.shard = shard};
  }
  if (before_uid_of[index] == Before::epoch) codec::read<Epoch>(reader);
  const Uid uid = Uid::decode(reader);
  if (reader.error()) return std::unexpected(*reader.error());
  return ToShard{.shard = shard_of(uid),
                 .is_history = is_kind<QueryExecuted, QueryReceived, AskTestimony>(index),
                 .begins = index == index_in<SubmitOrder, Query>()};
}

Queueing queueing_of(std::size_t kind) {
  if (is_kind<QueryExecuted, QueryReceived, AskTestimony, QueryOwned>(kind)) return Queueing::page;
  if (is_kind<AskEpochs, ShowEpochs, QueryInstance, QueryTimeout, QueryBehind, QueryBound, QueryTotals>(kind))
    return Queueing::listing;
  return Queueing::none;
}

bool is_long_poll(ByteView query) { return !query.empty() && is_kind<AwaitReceived>(kind_of(query)); }

bool echoes_stored_values(std::size_t kind) {
  return is_kind<SubmitProposal, SubmitInstanceCertificate, AskTimeout, ShowLocks, EndInstance, AskStanding,
                 AskPending>(kind);
}

bool is_overloaded(ByteView answer) {
  return answer.size() >= 2 && is_refusal(answer) && answer[1] == index_in<Overloaded, Refusal>();
}

bool is_malformed(ByteView answer) {
  return answer.size() >= 2 && is_refusal(answer) && answer[1] == index_in<Malformed, Refusal>();
}

bool is_refusal(ByteView answer) { return !answer.empty() && answer[0] == index_in<Refused, Answer>(); }

std::optional<std::string> cause_of_unavailable(ByteView answer) {
  if (answer.size() < 2 || !is_refusal(answer) || answer[1] != index_in<Unavailable, Refusal>()) return std::nullopt;
  return codec::decode<Unavailable>(answer.subspan(2)).value_or(Unavailable{}).why;
}

bool asks_for_another_try(ByteView answer) {
  if (const auto cause = cause_of_unavailable(answer)) return !cause->starts_with(ledger::lasting_refusal_prefix);
  return answer.size() >= 2 && is_refusal(answer) && answer[1] == index_in<Moved, Refusal>();
}

}  // namespace zef::balancer
