// One client's stream of server-sent events.
//
// Thread rule: the executor's thread.
#pragma once

#include <fmt/format.h>

#include <memory>
#include <string>

#include "base/executor.h"
#include "net/http_server.h"

namespace zef::rest {

// Every event has an id, so that a client can resume after any of them. `data` is one line; `type` may be empty.
[[nodiscard]] inline std::string event_text(std::uint64_t id, std::string_view type, std::string_view data) {
  if (type.empty()) return fmt::format("id: {}\ndata: {}\n\n", id, data);
  return fmt::format("id: {}\nevent: {}\ndata: {}\n\n", id, type, data);
}

class EventStream {
 public:
  EventStream(Executor& executor, std::unique_ptr<net::HttpStream> stream)
      : executor_(&executor), stream_(std::move(stream)), last_sent_(executor.now()) {}

  void send(std::string_view text) {
    if (stream_) stream_->send(text);
    last_sent_ = executor_->now();
  }
  // Call it regularly: proxies close a connection that stays silent.
  void keep_alive() {
    if (executor_->now() - last_sent_ >= std::chrono::seconds(15)) send(":\n\n");
  }
  void end() { stream_.reset(); }
  [[nodiscard]] bool open() const { return stream_ && stream_->open(); }

 private:
  Executor* executor_;
  std::unique_ptr<net::HttpStream> stream_;
  MonotonicTime last_sent_;
};

}  // namespace zef::rest
