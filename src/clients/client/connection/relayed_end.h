// The base of a client's connections that are not one socket. For this module only. Thread rule: the executor's thread.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "base/reuse.h"
#include "net/memory_connection.h"

namespace zef::client {

// The owner's handlers run in posts only, so they may destroy the connection.
class RelayedEnd : public net::MemoryEnd {
 protected:
  template <class Call>
  auto if_alive(Call call) {
    return [weak = weak_from_this(), call = std::move(call)](auto... arguments) mutable {
      if (const auto self = weak.lock()) call(std::move(arguments)...);
    };
  }

 public:
  RelayedEnd(Executor& executor, const net::Limits& limits, const net::Address& address)
      : MemoryEnd(executor, limits, net::to_string(address)), executor_(executor) {}

  void wake() override {
    if (!started() || closed() || std::exchange(scheduled_, true)) return;
    executor_.post(if_alive([this] { deliver(); }));
  }

 protected:
  void receive(ByteView frame) {
    append(incoming_.bytes, frame);
    incoming_.ends.push_back(incoming_.bytes.size());
    wake();
  }
  // Closes after the frames that were received.
  void end(Error why) {
    if (!end_) end_ = std::move(why);
    wake();
  }
  [[nodiscard]] bool ended() const { return end_.has_value() || !sends(); }
  [[nodiscard]] Executor& executor() const { return executor_; }

 private:
  // Frames in one buffer, which is reused.
  struct Frames {
    Bytes bytes;
    std::vector<std::size_t> ends;
    std::size_t delivered = 0;

    [[nodiscard]] bool empty() const { return delivered == ends.size(); }
    ByteView take() {
      const std::size_t begin = delivered == 0 ? 0 : ends[delivered - 1];
      const std::size_t end = ends[delivered++];
      return ByteView(bytes).subspan(begin, end - begin);
    }
  };

  void deliver() {
    scheduled_ = false;
    const bool open = hand_over([this]() -> std::optional<ByteView> {
      if (in_delivery_.empty()) {
        empty_for_reuse(in_delivery_.bytes);
        empty_for_reuse(in_delivery_.ends);
        in_delivery_.delivered = 0;
        std::swap(in_delivery_, incoming_);
      }
      return in_delivery_.empty() ? std::nullopt : std::optional(in_delivery_.take());
    });
    if (open && in_delivery_.empty() && incoming_.empty() && end_) close(*end_);
  }
  void drop_frames() override {
    incoming_ = {};
    in_delivery_.delivered = in_delivery_.ends.size();
  }

  Executor& executor_;
  Frames incoming_;
  Frames in_delivery_;  // apart, because a handler may cause receive() while it reads its frame
  std::optional<Error> end_;
  bool scheduled_ = false;
};

}  // namespace zef::client
