// What validators vote for when they accept a request (R7, E6), and what a vote is about.
#pragma once

#include "protocol/certificate.h"

namespace zef::protocol {

// The value of a vote: Confirm, or Lock for a request that joins an instance, or Late in a later epoch than its own.
[[nodiscard]] inline Value value_of(const Request& request, Epoch epoch) {
  if (request.epoch != epoch) return Value{Late{epoch, request}};
  if (std::holds_alternative<LockInto>(request.operation)) return Value{Lock{request}};
  return Value{Confirm{request}};
}
[[nodiscard]] inline Value value_of(const Request& request) { return value_of(request, request.epoch); }

// Whose committee votes for the value.
[[nodiscard]] inline Epoch epoch_of(const Value& value) {
  struct Of {
    Epoch operator()(const Confirm& it) const { return it.request.epoch; }
    Epoch operator()(const Lock& it) const { return it.request.epoch; }
    Epoch operator()(const PreCommit& it) const { return it.epoch; }
    Epoch operator()(const Commit& it) const { return it.epoch; }
    Epoch operator()(const Timeout& it) const { return it.epoch; }
    Epoch operator()(const Late& it) const { return it.epoch; }
  };
  return std::visit(Of{}, value.kind);
}

// The owner's request that the value is about; nullptr: it is about an instance.
[[nodiscard]] inline const Request* request_in(const Value& value) {
  if (const auto* confirm = std::get_if<Confirm>(&value.kind)) return &confirm->request;
  if (const auto* lock = std::get_if<Lock>(&value.kind)) return &lock->request;
  if (const auto* late = std::get_if<Late>(&value.kind)) return &late->request;
  return nullptr;
}

}  // namespace zef::protocol
