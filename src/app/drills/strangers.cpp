#include "drills/strangers.h"

#include "net/frame_parser.h"
#include "net/rpc_frame.h"

namespace zef::drills {

using namespace std::chrono_literals;

void Strangers::keep_asking(const protocol::Query& query, std::size_t connections, std::size_t under_way) {
  question_ = codec::encode(query);
  for (std::size_t i = 0; i < connections; ++i) {
    net::RpcClient& client =
        *clients_.emplace_back(std::make_unique<net::RpcClient>(executor_, transport_, validator_));
    for (std::size_t k = 0; k < under_way; ++k) ask(client);
  }
}

void Strangers::ask(net::RpcClient& client) {
  client.call(question_, 60s, [this, &client](const Result<Bytes>& answer) {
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

void Strangers::ask_and_not_read(const protocol::Query& query, std::size_t connections, std::size_t questions) {
  Bytes all;
  Bytes frame;
  for (std::size_t i = 1; i <= questions; ++i) {
    net::write_rpc_frame(frame, i, codec::encode(query));
    net::append_frame(all, frame);
  }
  send_from(connections, all);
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

}  // namespace zef::drills
