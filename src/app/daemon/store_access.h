// How a command that is not a server opens a store. Thread rule: one thread; blocking.
#pragma once

#include "net/flow.h"
#include "net/system_rng.h"
#include "store/server_store.h"

namespace zef::daemon {

// One store with the event loop that drives it.
struct StoreAccess {
  net::Loop loop;
  net::SystemRng rng;
  std::unique_ptr<store::ServerStore> server;

  [[nodiscard]] Result<void> open(const std::string& url, std::size_t threads = store::FileOptions().threads) {
    ZEF_TRY_SET(server, store::ServerStore::open(loop, rng, url, threads));
    return {};
  }
  // Like open(), but fails within seconds if the store is unreachable.
  [[nodiscard]] Result<void> reach(const std::string& url, std::size_t threads = store::FileOptions().threads) {
    ZEF_TRY(open(url, threads));
    return run(server->reach());
  }
  [[nodiscard]] store::ObjectStore& store() const { return server->store(); }
  template <class T>
  [[nodiscard]] T run(Task<T> task) {
    return net::run_flow(loop, std::move(task));
  }
};

}  // namespace zef::daemon
