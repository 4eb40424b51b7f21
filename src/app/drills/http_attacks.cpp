#include "drills/http_attacks.h"

#include <fmt/core.h>

namespace zef::drills {

std::vector<HttpAttack> http_attacks() {
  const auto post = [](std::size_t length) {
    return fmt::format(
        "POST /v1/orders HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nContent-Length: {}\r\n\r\n", length);
  };
  const auto attack = [](std::string name, std::size_t connections, std::string bytes, bool repeats) {
    return HttpAttack{std::move(name), {connections, std::make_shared<const std::string>(std::move(bytes)), repeats}};
  };
  constexpr std::size_t long_body_bytes = 9U << 20;
  std::string object = "{";
  for (int i = 0; i < 200'000; ++i) object += fmt::format("\"{:05x}\":0,", i);
  object.back() = '}';
  std::string array = "[";
  for (int i = 0; i < 20'000; ++i) array += "{},";
  array.back() = ']';
  std::string pipelined;
  for (int i = 0; i < 100; ++i) pipelined += "GET /v1/openapi.json HTTP/1.1\r\nHost: a\r\n\r\n";
  return {attack("silent requests", 400, post(long_body_bytes), false),
          attack("unfinished bodies", 100, post(long_body_bytes) + std::string(long_body_bytes - 1, ' '), false),
          attack("large JSON objects", 16, post(object.size()) + object, true),
          attack("many JSON arrays", 400, post(array.size()) + array, true),
          attack("unread responses", 100, pipelined, false),
          attack("endless trailers", 100,
                 "POST /v1/orders HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\nX: " + std::string(1U << 20, 'a'),
                 true)};
}

}  // namespace zef::drills
