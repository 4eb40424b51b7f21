// Users of one local directory, in this process or in others.
#pragma once

#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/testing/manual_executor.h"
#include "store/file_store.h"

namespace zef::store::testing {

using zef::testing::ManualExecutor;

// One user of a directory: an executor and a store of its own.
struct DirectoryUser {
  ManualExecutor executor;
  std::unique_ptr<ObjectStore> store;

  explicit DirectoryUser(const std::string& path, FileOptions options = {}) {
    auto opened = make_file_store(executor, path, options);
    if (!opened) std::fprintf(stderr, "%s\n", opened.error().message.c_str());
    ZEF_CHECK(opened.has_value());
    store = std::move(*opened);
  }
  StoreResult<PutIfAbsent> create(const std::string& key, std::string_view text) {
    return executor.run_until(store->put_if_absent(key, content(to_bytes(text))));
  }
  StoreResult<PutIfAbsent> append(const std::string& key, std::string_view text) {
    return executor.run_until(store->append(key, content(to_bytes(text))));
  }
  StoreResult<PutIfMatch> replace(const std::string& key, std::string_view text, const Tag& tag) {
    return executor.run_until(store->put_if_match(key, content(to_bytes(text)), tag));
  }
  StoreResult<std::optional<Object>> get(const std::string& key) { return executor.run_until(store->get(key)); }
  bool del(const std::string& key) { return executor.run_until(store->del(key)).has_value(); }
  std::vector<std::string> list(const std::string& prefix, const std::string& after = "",
                                std::size_t limit = 1'000'000) {
    return executor.run_until(store->list(prefix, after, limit)).value();
  }
};

// Runs `body` in a process of its own; call it while this process has one thread. The exit code is what body returns.
inline pid_t start_process(const std::function<int()>& body) {
  const pid_t child = ::fork();
  ZEF_CHECK(child >= 0);
  if (child == 0) ::_exit(body());
  return child;
}
// The exit code, or minus the signal that ended it.
inline int end_of(pid_t child) {
  int status = 0;
  while (::waitpid(child, &status, 0) < 0) ZEF_CHECK(errno == EINTR);
  return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}
inline int in_process(const std::function<int()>& body) { return end_of(start_process(body)); }

}  // namespace zef::store::testing
