// The bytes of an HTTP/1 response. For this module only. Pure; any thread.
#pragma once

#include <optional>
#include <string>

#include "net/http_server.h"

namespace zef::net {

struct ResponseForm {
  unsigned version = 11;  // HTTP/1.1
  bool keep_alive = false;
  bool head_only = false;
  bool streamed = false;  // the body ends with the connection
};

// Logs the cause and returns nothing if HTTP cannot express the page.
[[nodiscard]] std::optional<std::string> encode_response(const Page& page, ResponseForm form);

}  // namespace zef::net
