#include "shop/event_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "shop/queries.h"
#include "shop/requests.h"

namespace zef::shop {

using codec::Json;
using rest::problem;
using rest::Response;

namespace {

constexpr std::uint64_t events_per_page = 100;
constexpr std::uint64_t events_per_feed = 1000;
constexpr std::array<std::string_view, 4> delivery_status_names{"pending", "delivered", "retrying", "failed"};
constexpr std::array<std::string_view, 3> receiver_state_names{"active", "paused", "disabled"};

Json delivery_json(const WebhookDelivery& delivery) {
  const bool retrying = delivery.status == DeliveryStatus::retrying;
  return {{"id", delivery.event.id},
          {"key", delivery.event.key},
          {"status", delivery_status_names.at(static_cast<std::size_t>(delivery.status))},
          {"attempts", delivery.attempts},
          {"error", delivery.error},
          {"next_attempt_at", retrying ? Json(unix_seconds(delivery.next_attempt)) : Json(nullptr)}};
}

std::unexpected<Problem> no_receiver() {
  return problem(409, "NoWebhook", "this server sends no webhooks: start it with --webhook");
}

}  // namespace

Result<void> EventApi::start_webhooks(Rng& rng, Webhooks::Options options) {
  // Plain HTTP goes directly, because a proxy could acknowledge an event that the receiver never gets.
  const bool is_https = options.url.starts_with("https://");
  ZEF_TRY_SET(http_, http::Client::make(executor_, {.external_url = is_https ? options.url : ""}));
  webhooks_ = std::make_unique<Webhooks>(executor_, rng, file_, *http_, std::move(options));
  return webhooks_->start();
}

void EventApi::publish() {
  if (webhooks_) webhooks_->wake();
  std::erase_if(readers_, [](const Reader& reader) { return !reader.stream.open(); });
  for (Reader& reader : readers_) feed(reader);
}

void EventApi::end_revoked_streams(const Rights& rights) {
  std::erase_if(readers_, [&](const Reader& reader) { return rights.find(reader.authorization) == nullptr; });
}

void EventApi::feed(Reader& reader) {
  if (const auto found = file_.events(reader.after, events_per_feed)) {
    for (const ShopEvent& event : *found) {
      reader.stream.send(rest::event_text(event.id, "", event.json));
      reader.after = event.id;
    }
  }
  reader.stream.keep_alive();
}

std::expected<void, Problem> EventApi::check_cursor(std::uint64_t after) {
  ZEF_TRY_ASSIGN(const bool known, or_problem(file_.knows_cursor(after)));
  if (known) return {};
  return problem(409, "ForeignCursor",
                 fmt::format("there is no event {}: the state file was restored from a backup or replaced. Read again "
                             "from after=0, and skip the events whose key you know",
                             after));
}

void EventApi::events(const rest::Request& request, rest::Reply reply) {
  const bool stream = net::wants_event_stream(request);
  const auto cursor = rest::cursor_in(request, stream);
  if (!cursor) return reply.send(std::unexpected(cursor.error()));
  const std::uint64_t after = cursor->value_or(0);
  if (const auto known = check_cursor(after); !known) return reply.send(std::unexpected(known.error()));
  if (stream)
    return feed(
        readers_.emplace_back(Reader{{executor_, reply.begin_events()}, after, request.header("authorization")}));
  reply.send(page_after(after));
}

Response EventApi::page_after(std::uint64_t after) {
  ZEF_TRY_ASSIGN(const auto& found, or_problem(file_.events(after, events_per_page)));
  std::string body = "{\"events\":[";
  for (const ShopEvent& event : found) body += (body.back() == '[' ? "" : ",") + event.json;
  body += fmt::format("],\"next\":{}}}\n", found.empty() ? after : found.back().id);
  return net::Page{.content_type = "application/json", .body = std::move(body)};
}

Response EventApi::deliveries(const rest::Request& request) {
  if (!webhooks_) return no_receiver();
  ZEF_TRY_ASSIGN(const Paging page, paging_in(request));
  std::optional<DeliveryStatus> status;
  if (const auto given = request.parameters.find("status"); given != request.parameters.end()) {
    const auto* name = std::ranges::find(delivery_status_names, std::string_view(given->second));
    if (name == delivery_status_names.end())
      return rest::bad_request(
          fmt::format("status is '{}': give pending, delivered, retrying or failed", given->second));
    status = static_cast<DeliveryStatus>(name - delivery_status_names.begin());
  }
  ZEF_TRY_ASSIGN(const auto& found, or_problem(file_.deliveries(status, page)));
  Json items = Json::array();
  for (const WebhookDelivery& delivery : found) items.push_back(delivery_json(delivery));
  Json json = list_json("deliveries", std::move(items), page, found.empty() ? 0 : found.back().event.id);
  json["receiver"] = receiver_state_names.at(static_cast<std::size_t>(webhooks_->state()));
  return rest::json_page(json);
}

Response EventApi::replay(const rest::Request& request) {
  if (!webhooks_) return no_receiver();
  ZEF_TRY_ASSIGN(const Replay wanted, replay_in(request));
  if (wanted.after) ZEF_TRY(check_cursor(*wanted.after));
  const std::uint64_t first = wanted.id.value_or(wanted.after.value_or(0) + 1);
  if (wanted.id) {
    ZEF_TRY_ASSIGN(const auto& found, or_problem(file_.events(first - 1, 1)));
    if (found.empty() || found.front().id != first)
      return problem(404, "NotFound", fmt::format("there is no event {}: /v1/webhooks lists the ids", first));
  }
  ZEF_TRY_ASSIGN(const std::uint64_t count,
                 or_problem(file_.replay(first, wanted.id.value_or(Paging::start), wanted.id || wanted.after)));
  ZEF_TRY(or_problem(webhooks_->resume()));
  return rest::json_page({{"replayed", count}});
}

}  // namespace zef::shop
