// Connections to the store and the workers of one validator. Thread rule: the loop's thread.
#pragma once

#include <memory>

#include "controller/fleet.h"
#include "net/loop.h"
#include "net/system_rng.h"
#include "net/transport.h"
#include "store/server_store.h"
#include "terminal/command.h"

namespace zef::inspection {

struct FleetFlags {
  std::filesystem::path dir{};  // of a local network; with `validator`, only for the title
  std::uint64_t validator = 0;
  std::string store;
  std::filesystem::path tls;
  std::string certificate = "controller";
  std::filesystem::path workers_file{};
  std::string stateful_set{};
};

// In the order of need.
struct FleetAccess {
  enum class Tls { required, optional };  // optional: without --tls, `internal` and `fleet` are null
  // Errors: invalid_input (flags), not_found, refused, io.
  [[nodiscard]] static Result<std::unique_ptr<FleetAccess>> open(const FleetFlags& flags, Tls tls = Tls::required);

  net::Loop loop;
  net::SystemRng rng;
  std::string title;  // which validator, for people
  std::unique_ptr<store::ServerStore> store;
  std::unique_ptr<net::Transport> internal;
  std::unique_ptr<controller::Driver> driver;  // if the flags, or the directory, name one
  std::unique_ptr<controller::Fleet> fleet;
};

}  // namespace zef::inspection
