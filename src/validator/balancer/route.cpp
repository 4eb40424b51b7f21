#include "balancer/route.h"

#include "protocol/refusal_prefixes.h"

namespace zef::balancer {
namespace {

using namespace protocol;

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

template <class... Kinds>
constexpr auto kinds_of(std::type_identity<std::variant<Kinds...>>) {
  return std::array<std::uint32_t, sizeof...(Kinds)>{index_in<Kinds, Query>()...};
}
constexpr auto bulk_kinds = kinds_of(std::type_identity<BulkQuery>());

// Leaves the reader at the fields of the query, or of the one inside a QueryAsPeer.
std::uint32_t read_kind(codec::Reader& reader) {
  const std::uint32_t index = reader.uleb();
  if (!reader.error() && index >= std::variant_size_v<Query>) reader.fail(codec::DecodeError::unknown_variant);
  if (!is_kind<QueryAsPeer>(index)) return index;
  const std::uint32_t inner = reader.uleb();
  if (!reader.error() && inner >= bulk_kinds.size()) reader.fail(codec::DecodeError::unknown_variant);
  return reader.error() ? index : bulk_kinds.at(inner);
}

template <class Reason>
bool is_refused_as(ByteView answer) {
  return answer.size() >= 2 && is_refusal(answer) && answer[1] == index_in<Reason, Refusal>();
}

}  // namespace

std::expected<Route, codec::DecodeError> route_of(ByteView query) {
  codec::Reader reader(query);
  const std::uint32_t index = read_kind(reader);
  if (reader.error()) return std::unexpected(*reader.error());
  if (is_kind<QueryTotals, QueryOwned, QueryChanges>(index)) return ToAllWorkers{};
  if (is_kind<QueryNetwork, AskEpochs, ShowEpochs>(index)) return ToAnyWorker{};
  if (is_kind<QueryReport, QueryContacts>(index)) return ToShard{.shard = report_shard};
  if (is_kind<QueryBehind, QueryBound, QueryBatch, QueryListing, QueryHistories>(index)) {
    const auto shard = codec::read<ShardId>(reader);
    if (reader.error()) return std::unexpected(*reader.error());
    return ToShard{
        .shard = shard, .is_history = is_kind<QueryHistories>(index), .is_batch = is_kind<QueryBatch>(index)};
  }
  // All other queries start with a UID, which follows the epoch in these five.
  if (is_kind<SubmitOrder, SubmitAttempt, SubmitRelease, SubmitProposal, EndInstance>(index))
    codec::read<Epoch>(reader);
  const Uid uid = Uid::decode(reader);
  if (reader.error()) return std::unexpected(*reader.error());
  return ToShard{.shard = shard_of(uid),
                 .is_history = is_kind<QueryExecuted, QueryReceived, AskTestimony>(index),
                 .begins = is_kind<SubmitOrder, SubmitAttempt>(index)};
}

std::size_t kind_of(ByteView query) {
  codec::Reader reader(query);
  return read_kind(reader);
}

Queueing queueing_of(std::size_t kind) {
  if (is_kind<QueryExecuted, QueryReceived, AskTestimony, QueryOwned, QueryHistories>(kind)) return Queueing::page;
  if (is_kind<AskEpochs, ShowEpochs, QueryInstance, QueryTimeout, QueryBehind, QueryBound, QueryTotals, QueryBatch,
              QueryListing, QueryChanges, QueryContacts>(kind))
    return Queueing::listing;
  return Queueing::none;
}

bool is_long_poll(ByteView query) { return !query.empty() && is_kind<AwaitReceived>(kind_of(query)); }

bool is_background(std::size_t kind) {
  return is_kind<QueryBatch, QueryHistories, QueryChanges, QueryReport, QueryContacts>(kind);
}

bool echoes_stored_values(std::size_t kind) {
  return is_kind<SubmitProposal, SubmitInstanceCertificate, AskTimeout, ShowLocks, EndInstance, AskStanding, AskPending,
                 QueryReport>(kind);
}

bool is_overloaded(ByteView answer) { return is_refused_as<Overloaded>(answer); }

bool is_refusal(ByteView answer) { return !answer.empty() && answer[0] == index_in<Refused, Answer>(); }

std::optional<std::string> cause_of_unavailable(ByteView answer) {
  if (!is_refused_as<Unavailable>(answer)) return std::nullopt;
  return codec::decode<Unavailable>(answer.subspan(2)).value_or(Unavailable{}).why;
}

bool asks_for_another_try(ByteView answer) {
  // A refusal has no field for its cause, so the protocol specifies this prefix.
  if (const auto cause = cause_of_unavailable(answer)) return !cause->starts_with(protocol::permanent_refusal_prefix);
  return is_refused_as<Moved>(answer);
}

}  // namespace zef::balancer
