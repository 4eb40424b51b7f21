// Hands out the shop's events: as a list, as server-sent events and as webhooks. The caller has checked the token.
//
// Thread rule: the executor's thread.
#pragma once

#include <memory>
#include <vector>

#include "rest/event_stream.h"
#include "rest/router.h"
#include "shop/rights.h"
#include "shop/webhooks.h"

namespace zef::shop {

class EventApi {
 public:
  EventApi(Executor& executor, ShopFile& file) : executor_(executor), file_(file) {}

  [[nodiscard]] Result<void> start_webhooks(Rng& rng, Webhooks::Options options);
  // Sends new events. Call it regularly, as it also keeps streams alive.
  void publish();
  // Ends the streams whose token has been removed.
  void end_revoked_streams(const Rights& rights);
  // nullptr: no receiver is configured.
  [[nodiscard]] const Webhooks* webhooks() const { return webhooks_.get(); }

  void events(const rest::Request& request, rest::Reply reply);
  [[nodiscard]] rest::Response deliveries(const rest::Request& request);
  [[nodiscard]] rest::Response replay(const rest::Request& request);

 private:
  struct Reader {
    rest::EventStream stream;
    std::uint64_t after = 0;
    std::string authorization;
  };
  void feed(Reader& reader);
  std::expected<void, rest::Problem> check_cursor(std::uint64_t after);
  rest::Response page_after(std::uint64_t after);

  Executor& executor_;
  ShopFile& file_;
  std::vector<Reader> readers_;  // at most one per connection
  std::unique_ptr<http::Client> http_;
  std::unique_ptr<Webhooks> webhooks_;
};

}  // namespace zef::shop
