#include "drills/strangers.h"

#include <fmt/core.h>

#include "net/frame_parser.h"
#include "net/rpc_frame.h"

namespace zef::drills {

using namespace std::chrono_literals;

namespace {

Bytes frames_of(const protocol::Query& query, std::size_t count) {
  Bytes all;
  Bytes frame;
  for (std::size_t i = 1; i <= count; ++i) {
    net::write_rpc_frame(frame, i, codec::encode(query));
    net::append_frame(all, frame);
  }
  return all;
}

}  // namespace

void Strangers::keep_asking(const protocol::Query& query, std::size_t connections, std::size_t under_way) {
  query_ = codec::encode(query);
  for (std::size_t i = 0; i < connections; ++i) {
    net::RpcClient& client =
        *clients_.emplace_back(std::make_unique<net::RpcClient>(executor_, transport_, validator_));
    for (std::size_t k = 0; k < under_way; ++k) ask(client);
  }
}

void Strangers::ask(net::RpcClient& client) {
  client.call(query_, 60s, [this, &client](const Result<Bytes>& answer) {
    const auto decoded = answer ? codec::decode<protocol::Answer>(*answer) : std::unexpected(codec::DecodeError{});
    const auto* refused = decoded ? std::get_if<protocol::Refused>(&*decoded) : nullptr;
    if (!decoded)
      ++answers_.failed;
    else if (refused != nullptr && std::holds_alternative<protocol::Overloaded>(refused->why))
      ++answers_.overloaded;
    else
      ++answers_.served;
    if (decoded) ask(client);
  });
}

void Strangers::ask_and_not_read(const protocol::Query& query, std::size_t connections, std::size_t queries) {
  send_from(connections, frames_of(query, queries));
}

void Strangers::flood_every_way(const protocol::Query& query, const net::Address& gateway) {
  const Bytes body = codec::encode(query);
  const auto frames = std::make_shared<const std::string>(as_text(frames_of(query, 16)));
  const auto request = std::make_shared<const std::string>(fmt::format(
      "POST /v1/queries HTTP/1.1\r\nHost: a\r\nContent-Type: application/octet-stream\r\nContent-Length: {}\r\n\r\n{}",
      body.size(), as_text(body)));
  for (const bool reads : {true, false}) {
    senders_.emplace_back(validator_,
                          RawFlood::Plan{.connections = 16, .bytes = frames, .repeats = true, .reads = reads});
    senders_.emplace_back(gateway,
                          RawFlood::Plan{.connections = 32, .bytes = request, .repeats = true, .reads = reads});
  }
}

void Strangers::send_half_frames(std::size_t connections) {
  constexpr std::uint32_t announced = 4U << 20;
  Bytes half;
  for (int shift = 0; shift < 32; shift += 8) half.push_back(static_cast<std::uint8_t>(announced >> shift));
  half.resize(announced / 2);
  send_from(connections, half);
}

void Strangers::send_from(std::size_t connections, const Bytes& bytes) {
  senders_.emplace_back(validator_, RawFlood::Plan{connections, std::make_shared<const std::string>(as_text(bytes))});
}

void Strangers::stop() {
  clients_.clear();
  senders_.clear();
}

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
