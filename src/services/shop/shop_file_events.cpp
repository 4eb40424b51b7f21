// The part of ShopFile that stores events and the state of their webhook deliveries.
#include <fmt/format.h>

#include <algorithm>

#include "base/unix_time.h"
#include "crypto/sha256.h"
#include "shop/shop_file.h"
#include "shop/shop_rows.h"

namespace zef::shop {

using codec::Json;
using sqlite::Statement;

namespace {

constexpr std::string_view select_deliveries =
    "SELECT id, key, json, delivery, attempts, next_attempt_ms, error FROM events";

Result<ShopEvent> event_of(const Statement& row) {
  const std::string rest = row.text(2);
  if (!rest.starts_with('{')) return damaged_row("event");
  return ShopEvent{number_at(row, 0), row.text(1),
                   fmt::format(R"({{"id":{},"key":"{}",{})", number_at(row, 0), row.text(1), rest.substr(1))};
}

Result<WebhookDelivery> delivery_of(const Statement& row) {
  ZEF_TRY_ASSIGN(auto& event, event_of(row));
  return WebhookDelivery{.event = std::move(event),
                         .status = static_cast<DeliveryStatus>(row.integer(3)),
                         .attempts = number_at(row, 4),
                         .next_attempt = WallTime(std::chrono::milliseconds(row.integer(5))),
                         .error = row.text(6)};
}

}  // namespace

Result<bool> ShopFile::has_event(std::string_view type, const std::string& subject) {
  return has_row(*database_, "SELECT id FROM events WHERE type = ? AND subject = ?", type, subject);
}

Result<void> ShopFile::add_event(std::string_view type, const std::string& subject, Json data, WallTime now) {
  constexpr std::size_t key_digits = 32;
  // A restored file notices that it lacks incoming payments before it issues an id, and a settlement only follows another
  // event. It cannot do so for the other types.
  if (type != payment_received && type != invoice_settled) ZEF_TRY(skip_event_ids());
  ZEF_TRY_ASSIGN(const auto& clock_ids, setting("clock_ids"));
  ZEF_TRY_ASSIGN(const auto& newest, database_->first("SELECT coalesce(max(id), 0) FROM events", first_number));
  const auto clock = std::chrono::floor<std::chrono::microseconds>(now).time_since_epoch().count();
  const std::uint64_t id = std::max(newest.value_or(0) + 1, clock_ids.empty() ? 0 : static_cast<std::uint64_t>(clock));
  const std::string key =
      "evt_" +
      crypto::sha256(network_.view(), as_bytes(fmt::format("{} {}", type, subject))).hex().substr(0, key_digits);
  const auto account = data.at("account").get<std::string>();
  currency_.add_displays(data);
  const Json event{{"type", type},
                   {"timestamp", rfc3339(microseconds_of(now) / microseconds_per_second)},
                   {"data", std::move(data)}};
  // A memo may hold any bytes.
  return database_->run("INSERT INTO events(id, key, type, subject, account, json) VALUES(?,?,?,?,?,?)", id, key, type,
                        subject, account, codec::json_line(event));
}

Result<std::vector<ShopEvent>> ShopFile::events(std::uint64_t after, std::uint64_t limit) {
  return database_->all("SELECT id, key, json FROM events WHERE id > ? ORDER BY id LIMIT ?", event_of, after, limit);
}

// A reader may also subtract 1 from an id, to read that event again.
Result<bool> ShopFile::knows_cursor(std::uint64_t after) {
  if (after == 0 || after > Paging::start) return after == 0;
  return has_row(*database_, "SELECT id FROM events WHERE id IN (?, ?)", after, after + 1);
}

Result<std::vector<std::string>> ShopFile::accounts_with_pending() {
  return database_->all("SELECT DISTINCT account FROM events INDEXED BY events_pending WHERE delivery = 0", first_text);
}

Result<std::optional<WebhookDelivery>> ShopFile::first_pending(const std::string& account) {
  return database_->first(
      fmt::format("{} INDEXED BY events_pending WHERE delivery = 0 AND account = ? ORDER BY id", select_deliveries),
      delivery_of, account);
}

Result<std::optional<WebhookDelivery>> ShopFile::first_due_retry(WallTime now, Duration delay_max) {
  const auto first_that_is = [this](std::string_view comparison, WallTime time) {
    return database_->first(
        fmt::format(
            "{} INDEXED BY events_retrying WHERE delivery = 2 AND next_attempt_ms {} ? ORDER BY next_attempt_ms, id",
            select_deliveries, comparison),
        delivery_of, to_unix_ms(time));
  };
  auto due = first_that_is("<=", now);
  if (!due || *due) return due;
  return first_that_is(">", now + delay_max);
}

Result<void> ShopFile::save(const WebhookDelivery& delivery) {
  return database_->run("UPDATE events SET delivery = ?, attempts = ?, next_attempt_ms = ?, error = ? WHERE id = ?",
                        static_cast<std::int64_t>(delivery.status), delivery.attempts,
                        to_unix_ms(delivery.next_attempt), delivery.error, delivery.event.id);
}

Result<std::vector<WebhookDelivery>> ShopFile::deliveries(std::optional<DeliveryStatus> status, Paging page) {
  return database_->all(fmt::format("{} WHERE delivery IN ({}) AND id < ? ORDER BY id DESC LIMIT ?", select_deliveries,
                                    status ? std::to_string(static_cast<int>(*status)) : "0, 2, 3"),
                        delivery_of, page.below, page.limit);
}

Result<std::uint64_t> ShopFile::replay(std::uint64_t first, std::uint64_t last, bool delivered_too) {
  ZEF_TRY(database_->run(fmt::format("UPDATE events SET delivery = 2, attempts = 0, next_attempt_ms = 0"
                                     " WHERE delivery IN ({}) AND id BETWEEN ? AND ?",
                                     delivered_too ? "1, 2, 3" : "2, 3"),
                         first, last));
  return static_cast<std::uint64_t>(database_->changed_rows());
}

}  // namespace zef::shop
