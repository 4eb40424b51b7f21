#include "balancer/fan_out.h"

#include "balancer/route.h"
#include "protocol/owned_pages.h"

namespace zef::balancer {

using namespace protocol;

namespace {

constexpr std::size_t changes_bytes_max = 1U << 20;  // no further page is added beyond

// The healer asks again for the shards that are left out, so one worker that fails holds up no other.
std::optional<Bytes> combine_changes(std::span<const Result<Bytes>> responses) {
  ChangesPages all;
  std::size_t bytes = 0;
  std::optional<Bytes> refusal;
  for (const Result<Bytes>& response : responses) {
    if (!response || bytes >= changes_bytes_max) continue;
    if (is_refusal(*response) && !asks_for_another_try(*response)) refusal = *response;
    auto answer = codec::decode<Answer>(*response);
    auto* part = answer ? std::get_if<ChangesPages>(&*answer) : nullptr;
    if (part == nullptr || part->pages.size() != 1) continue;
    bytes += response->size();
    all.pages.push_back(std::move(part->pages.front()));
  }
  if (all.pages.empty()) return refusal;
  return codec::encode(Answer(std::move(all)));
}

}  // namespace

std::optional<Bytes> combine_responses(ByteView query, std::span<const Result<Bytes>> responses) {
  const auto decoded = codec::decode<Query>(query);
  if (!decoded) return codec::encode(Answer(Refused{Malformed{std::string(to_string(decoded.error()))}}));
  if (kind_of(query) == Query(std::in_place_type<QueryChanges>).index()) return combine_changes(responses);
  const auto* owned = std::get_if<QueryOwned>(&*decoded);
  Totals totals;
  OwnedPages pages;
  for (const Result<Bytes>& response : responses) {
    if (!response) return std::nullopt;
    // The client must learn at once of a blocked shard, or of a query that a worker refuses.
    if ((owned != nullptr || !is_overloaded(*response)) && is_refusal(*response) && !asks_for_another_try(*response))
      return *response;
    auto answer = codec::decode<Answer>(*response);
    if (!answer) return std::nullopt;
    if (owned == nullptr) {
      const auto* part = std::get_if<Totals>(&*answer);
      if (part == nullptr) return std::nullopt;
      add_to(totals, *part);
    } else {
      auto* part = std::get_if<OwnedPages>(&*answer);
      if (part == nullptr || !has_shape_for(*owned, *part)) return std::nullopt;
      merge_owned_pages(*owned, pages, std::move(*part));
    }
  }
  if (owned == nullptr) return codec::encode(Answer(totals));
  if (pages.shards != shard_count) return std::nullopt;
  return codec::encode(Answer(std::move(pages)));
}

}  // namespace zef::balancer
