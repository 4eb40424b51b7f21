// Reads public objects: GET only, counted, with errors that name the object. Thread rule: that of the store.
#pragma once

#include <cstdint>

#include "base/result.h"
#include "base/task.h"
#include "store/object_store.h"

namespace zef::audit {

// One bucket of one validator. It may be a mirror, so nothing in it is believed before it is checked.
class PublicReader {
 public:
  // `name`: of the bucket, for people: "certified". The store must outlive this.
  PublicReader(store::ObjectStore& store, std::string name) : store_(store), name_(std::move(name)) {}

  // not_found, corrupt: the copy is not whole. Others: the store does not answer, or refuses.
  Task<Result<Bytes>> get(std::string key, std::optional<store::Range> range = std::nullopt);
  // For an object that need not exist. A bucket that forbids listing denies access to missing objects, so a denial counts
  // as "missing" once any object has been read.
  Task<Result<std::optional<Bytes>>> probe(std::string key);
  // The denial behind the last probe's "missing", if there was one.
  [[nodiscard]] const std::optional<Error>& denial() const { return denial_; }
  [[nodiscard]] std::string path_of(std::string_view key) const { return name_ + "/" + std::string(key); }
  // The error, with the object's path before its message.
  [[nodiscard]] std::unexpected<Error> about(std::string_view key, const Error& error) const {
    return fail(error.kind, path_of(key) + ": " + error.message);
  }

  [[nodiscard]] std::uint64_t gets() const { return gets_; }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

 private:
  store::ObjectStore& store_;
  std::string name_;
  std::uint64_t gets_ = 0;
  std::uint64_t bytes_ = 0;
  std::optional<Error> denial_;
};

// Whether the copy is to blame, not the way to it.
[[nodiscard]] inline bool is_damage(const Error& error) {
  return error.kind == ErrorKind::corrupt || error.kind == ErrorKind::not_found;
}

}  // namespace zef::audit
