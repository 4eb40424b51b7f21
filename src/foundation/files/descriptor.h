// A file descriptor that is closed when its owner goes, and whole reads and writes on it.
#pragma once

#include <unistd.h>

#include <cstdint>
#include <optional>
#include <span>
#include <utility>

#include "base/bytes.h"

namespace zef::files {

class Descriptor {
 public:
  Descriptor() = default;
  explicit Descriptor(int fd) : fd_(fd) {}
  Descriptor(Descriptor&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  Descriptor& operator=(Descriptor&& other) noexcept {
    if (this != &other) {
      close();
      fd_ = std::exchange(other.fd_, -1);
    }
    return *this;
  }
  ~Descriptor() { close(); }

  [[nodiscard]] bool valid() const { return fd_ >= 0; }
  [[nodiscard]] int get() const { return fd_; }
  // Gives the descriptor away.
  [[nodiscard]] int release() { return std::exchange(fd_, -1); }

 private:
  void close() {
    if (fd_ >= 0) ::close(fd_);
    fd_ = -1;
  }
  int fd_ = -1;
};

// Writes all of `content`. On failure, returns false and sets errno.
[[nodiscard]] bool write_all(const Descriptor& file, ByteView content);
// Reads until `out` is full or the file ends, and returns the size. On failure, returns nothing and sets errno.
[[nodiscard]] std::optional<std::size_t> read_up_to(const Descriptor& file, std::span<std::uint8_t> out);

}  // namespace zef::files
