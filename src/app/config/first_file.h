// The text that `zef validator init`, `join` and `recover` write into a configuration file. Pure.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "config/file.h"

namespace zef::config {

// Top-level keys with their values, which are TOML already (toml_string).
using NewKeys = std::vector<std::pair<std::string, std::string>>;

struct Listeners {
  std::string clients;   // where the validator listens for clients
  std::string balancer;  // the same port, as a gateway on that machine reaches it
  std::string signer;    // empty: there is no signer
};

// A complete file. `draft` is what the operator has written already, which may be nothing.
[[nodiscard]] std::string first_file(const File& draft, const NewKeys& keys, const Listeners& listeners);
// What to append to `file` for a signer at this address: nothing if it is empty, or the file has the table.
[[nodiscard]] std::string signer_table(const File& file, const std::string& address);
// The text of `file` with further keys, which it does not have yet. The operator's lines are kept as they are.
[[nodiscard]] std::string with_keys(const File& file, const NewKeys& keys);
// The text of `file` with new values for `keys`, in every table that has them and at the top level. Listeners that are
// still as in `before` move to `after`. Errors: invalid_input (such a value does not have one line to itself).
[[nodiscard]] Result<std::string> with_changes(const File& file, NewKeys keys, const Listeners& before,
                                               const Listeners& after);

}  // namespace zef::config
