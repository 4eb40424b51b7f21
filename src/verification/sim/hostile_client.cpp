#include "sim/hostile_client.h"

namespace zef::sim {

constexpr Duration hostile_timeout = std::chrono::milliseconds(400);

HostileClient::HostileClient(SimExecutor& process, Network& network, const std::vector<net::Address>& validators)
    : process_(process), transport_(network.transport(process, network.new_hostile_site())) {
  for (const net::Address& address : validators)
    validators_.push_back(std::make_unique<net::RpcClient>(process, *transport_, address));
}

Task<HostileClient::Answers> HostileClient::ask(protocol::Query query, std::vector<std::size_t> validators) {
  struct Waiting {
    Event done;
    std::size_t left;
    Answers answers;
  };
  const auto waiting = std::make_shared<Waiting>(Event(process_), validators.size(), Answers{});
  const Bytes bytes = codec::encode(query);
  for (const std::size_t validator : validators)
    validators_[validator]->call(bytes, hostile_timeout, [waiting, validator](const Result<Bytes>& reply) {
      if (reply)
        if (auto answer = codec::decode<protocol::Answer>(*reply))
          waiting->answers.emplace(validator, std::move(*answer));
      if (--waiting->left == 0) waiting->done.set();
    });
  if (!validators.empty()) co_await waiting->done.wait();
  co_return std::move(waiting->answers);
}

void HostileClient::send(const protocol::Query& query, std::size_t validator) {
  validators_[validator]->call(codec::encode(query), hostile_timeout, [](const Result<Bytes>& /*reply*/) {});
}

}  // namespace zef::sim
