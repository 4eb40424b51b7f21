// Responds to batch requests (protocol/batch_request.h). Each query goes upstream alone, so all limits count it.
//
// A slow query holds up the others only briefly, and a response stays short: the client sends the remaining queries again,
// alone. Thread rule: one executor.
#pragma once

#include <functional>
#include <memory>

#include "base/result.h"
#include "base/task.h"
#include "protocol/batch_request.h"

namespace zef::gateway {

class BatchRequests {
 public:
  static constexpr Duration straggler_time = std::chrono::milliseconds(500);  // after the first response
  static constexpr std::size_t response_bytes_max = 64U << 10;

  using Ask = std::function<Task<Result<Bytes>>(const std::string& peer, Bytes query)>;
  // Receives an error if the validator has responded to no query.
  using Respond = std::move_only_function<void(Result<protocol::EncodedBatch>)>;
  BatchRequests(Executor& executor, Ask ask) : executor_(executor), ask_(std::move(ask)) {}

  void serve(const std::string& peer, protocol::EncodedBatch queries, Respond respond);

 private:
  struct Open;
  Task<> collect(std::shared_ptr<Open> batch, std::size_t position, Task<Result<Bytes>> asking);

  Executor& executor_;
  Ask ask_;
  TaskScope scope_;
};

}  // namespace zef::gateway
