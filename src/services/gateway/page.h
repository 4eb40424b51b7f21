// The web UI: its embedded files and its network configuration. The UI verifies the responses of all validators in the
// browser, and finds their gateways in the committee directory. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/data_file.h"
#include "net/http_server.h"

namespace zef::gateway {

// The web UI and the JavaScript library, with names such as "page/dom.js" and "sdk/index.js".
extern const DataFiles data_files;

struct PageOptions {
  std::string genesis;                // canonical bytes; empty: there is no page
  std::vector<std::string> gateways;  // a fixed list in place of the directory, by seat; "": that validator has none
  std::string faucet{};               // URL of a faucet of this network; "": there is none
  bool operator_view = false;         // this gateway has one
  std::string network{};              // the ID of the genesis, in hexadecimal
};

// Empty if no file of the page has this path.
[[nodiscard]] std::optional<net::Page> page_at(std::string_view path, const PageOptions& options);

}  // namespace zef::gateway
