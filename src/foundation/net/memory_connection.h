// Connections inside one process: what the owner of one side sees (net/transport.h). Subclasses of MemoryEnd implement
// delivery, delay and loss.
//
// Thread rule: the executor's thread.
#pragma once

#include <fmt/core.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/check.h"
#include "net/transport.h"

namespace zef::net {

// One side. Shared by its handle and by pending callbacks.
class MemoryEnd : public std::enable_shared_from_this<MemoryEnd> {
 public:
  MemoryEnd(Executor& executor, const Limits& limits, std::string peer)
      : executor_(executor), limits_(limits), peer_(std::move(peer)) {}
  virtual ~MemoryEnd() = default;
  MemoryEnd(const MemoryEnd&) = delete;
  MemoryEnd& operator=(const MemoryEnd&) = delete;

  virtual void send(ByteView frame) = 0;
  [[nodiscard]] virtual std::uint64_t queued_bytes() const = 0;
  // Frames that have arrived, or the end of the other side, may be handed over now: if started() and not closed().
  virtual void wake() = 0;

  void start(Connection::Handlers handlers) {
    ZEF_CHECK(!started_);
    started_ = true;
    handlers_ = std::move(handlers);
    if (closed_) return report_close();
    wake();
  }
  void pause() { paused_ = true; }
  void resume() {
    paused_ = false;
    wake();
  }
  void finish(Error why = {ErrorKind::cancelled, "closed by this side"}) {
    if (closed_ || finishing_) return;
    finishing_ = true;
    tell_other_of_end();
    executor_.post([self = shared_from_this(), why = std::move(why)] { self->close(why); });
  }
  // The error is reported to the owner by a post.
  void close(Error why) {
    if (closed_) return;
    closed_ = true;
    why_ = std::move(why);
    drop_frames();
    report_close();
  }
  // The handle is gone.
  void abandon() {
    abandoned_ = true;
    if (!closed_) {
      closed_ = true;
      if (!finishing_) tell_other_of_end();
    }
    if (depth_ == 0) handlers_ = {};
  }

  [[nodiscard]] bool closed() const { return closed_; }
  [[nodiscard]] const std::string& peer() const { return peer_; }

 protected:
  // The other side still receives what was sent before.
  virtual void tell_other_of_end() = 0;
  // Frames that have arrived and were not handed over.
  virtual void drop_frames() = 0;

  // Hands over what next() gives, until it gives nothing, as one batch. False: the connection has ended meanwhile.
  template <class Next>
  bool hand_over(Next next) {
    bool any = false;
    while (!closed_ && !abandoned_ && !paused_) {
      const auto frame = next();  // optional Bytes or ByteView
      if (!frame) break;
      if (finishing_) continue;
      if (frame->size() > limits_.frame_bytes_max) {
        const Error why{ErrorKind::invalid_input,
                        fmt::format("a frame of {} bytes was announced, at most {} are allowed", frame->size(),
                                    limits_.frame_bytes_max)};
        if (any) call(handlers_.on_batch_end);
        call(handlers_.on_protocol_error, why);
        finish(why);
        return false;
      }
      any = true;
      call(handlers_.on_frame, ByteView(*frame));
    }
    if (any && !closed_) call(handlers_.on_batch_end);
    return !closed_ && !abandoned_;
  }
  void report_drained() {
    executor_.post([weak = weak_from_this()] {
      if (const auto self = weak.lock(); self && !self->closed_) self->call(self->handlers_.on_drained);
    });
  }

  [[nodiscard]] bool started() const { return started_; }
  [[nodiscard]] bool paused() const { return paused_; }
  [[nodiscard]] bool sends() const { return !closed_ && !finishing_; }
  [[nodiscard]] const Limits& limits() const { return limits_; }

 private:
  // A handler may destroy the handle, and with it the handlers: not before it returns.
  template <class Handler, class... Args>
  void call(Handler& handler, Args&&... args) {
    if (!handler || abandoned_) return;
    ++depth_;
    handler(std::forward<Args>(args)...);
    if (--depth_ == 0 && abandoned_) handlers_ = {};
  }
  void report_close() {
    executor_.post([self = shared_from_this()] {
      if (self->abandoned_ || !self->started_ || std::exchange(self->reported_, true)) return;
      auto on_closed = std::move(self->handlers_.on_closed);
      self->call(on_closed, self->why_);
    });
  }

  Executor& executor_;
  Limits limits_;
  std::string peer_;
  Connection::Handlers handlers_;
  Error why_;
  int depth_ = 0;
  bool started_ = false;
  bool paused_ = false;
  bool finishing_ = false;
  bool closed_ = false;
  bool abandoned_ = false;
  bool reported_ = false;
};

class MemoryConnection final : public Connection {
 public:
  explicit MemoryConnection(std::shared_ptr<MemoryEnd> end) : end_(std::move(end)) {}
  ~MemoryConnection() override { end_->abandon(); }
  void start(Handlers handlers) override { end_->start(std::move(handlers)); }
  void send(ByteView frame) override { end_->send(frame); }
  [[nodiscard]] std::uint64_t queued_bytes() const override { return end_->queued_bytes(); }
  void pause_reading() override { end_->pause(); }
  void resume_reading() override { end_->resume(); }
  void finish() override { end_->finish(); }
  [[nodiscard]] const std::string& peer() const override { return end_->peer(); }

 private:
  std::shared_ptr<MemoryEnd> end_;
};

}  // namespace zef::net
