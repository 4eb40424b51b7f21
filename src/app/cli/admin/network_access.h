// The way to all validators of a network, for those who look at them from outside.
//
// Thread rule: the loop's thread, which outlives it.
#pragma once

#include <filesystem>
#include <memory>

#include "client/network_file.h"
#include "client/survey.h"
#include "net/loop.h"

namespace zef::cli {

struct NetworkAccess {
  // Nothing if both paths are empty. Errors: invalid_input, not_found, refused (files of different networks).
  [[nodiscard]] static Result<std::unique_ptr<NetworkAccess>> open(net::Loop& loop,
                                                                   const std::filesystem::path& genesis,
                                                                   const std::filesystem::path& network);

  protocol::Network network;
  std::unique_ptr<net::Transport> transport;
  client::Survey survey;

 private:
  NetworkAccess(net::Loop& loop, const protocol::Genesis& genesis, const client::NetworkFile& file);
};

}  // namespace zef::cli
