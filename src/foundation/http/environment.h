// The proxy and the CAs that the environment prescribes for a URL. Pure, but for the default lookup; any thread.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace zef::http {

// The value of a variable; empty if it is not set.
using Variables = std::function<std::string(const char* name)>;
[[nodiscard]] std::string process_variable(const char* name);

struct Proxy {
  std::string url;       // without the user and the password, so messages may show it
  std::string user;      // decoded; empty: none
  std::string password;  // decoded
  friend bool operator==(const Proxy&, const Proxy&) = default;
};

// Reads the same variables as curl. A password need not be percent-encoded. libcurl applies NO_PROXY itself.
// A loopback URL has no proxy, which would take it for its own machine.
[[nodiscard]] std::optional<Proxy> proxy_for(std::string_view url, const Variables& variable = process_variable);
// SSL_CERT_FILE if the server or its proxy uses https; empty: the system's CAs.
[[nodiscard]] std::string ca_file_for(std::string_view url, const Variables& variable = process_variable);

}  // namespace zef::http
