// Intercepts the file-system calls of one thread. Only for zef_store_tests, which is linked with the wrappers of
// file_calls_test.cpp.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>

namespace zef::store::testing {

struct FileCall {
  enum class Kind : std::uint8_t { read, lock, create, change, write, sync };  // `create` and `write` may need space
  std::string_view name;
  Kind kind;
  int fd = -1;               // of a write or sync
  std::uint64_t offset = 0;  // of a write
  std::uint64_t size = 0;
};

// A verdict: a write takes half of its bytes, and any other call proceeds.
inline constexpr int short_write = -1;

// While it exists, it is asked before each call of its thread, but not about its own calls. It returns 0 to let the
// call proceed, an errno, or short_write. Syncs never reach the disk.
class FileCallHook {
 public:
  explicit FileCallHook(std::function<int(const FileCall&)> judge = [](const FileCall&) { return 0; })
      : judge_(std::move(judge)), outer_(std::exchange(current, this)) {}
  FileCallHook(const FileCallHook&) = delete;
  ~FileCallHook() { current = outer_; }

  [[nodiscard]] static bool is_active() { return current != nullptr; }
  [[nodiscard]] static int verdict_on(const FileCall& call) {
    const FileCallHook* hook = current;
    if (hook == nullptr) return 0;
    const FileCallHook permissive;
    return hook->judge_(call);
  }

 private:
  static inline thread_local const FileCallHook* current = nullptr;
  std::function<int(const FileCall&)> judge_;
  const FileCallHook* outer_;
};

}  // namespace zef::store::testing
