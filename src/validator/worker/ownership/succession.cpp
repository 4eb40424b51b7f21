#include "worker/ownership/succession.h"

#include <fmt/core.h>

#include "ledger/balancer_calls.h"
#include "ledger/peer_messages.h"
#include "net/rpc.h"
#include "protocol/messages.h"

namespace zef::worker {
namespace {

constexpr Duration own_response_time_max = std::chrono::seconds(10);

// The response to QueryNetwork. A worker that is not the addressee closes the connection instead.
Task<Result<Bytes>> ask_client_port(const Successor& successor, std::string address, ledger::WorkerId worker,
                                    Duration wait) {
  ZEF_CO_TRY_ASSIGN(const auto& parsed, net::parse_address(address));
  net::RpcClient client(successor.executor, successor.client_transport, parsed);
  client.call(ledger::encode_addressee(worker), wait, [](const Result<Bytes>& /*response*/) {});
  co_return co_await client.call(codec::encode(protocol::Query(protocol::QueryNetwork{})), wait);
}

Task<Result<void>> ask_internal_port(const Successor& successor, std::string address, ledger::WorkerId worker) {
  using namespace ledger::peer;
  ZEF_CO_TRY_ASSIGN(const auto& parsed, net::parse_address(address));
  net::RpcClient client(successor.executor, successor.internal_transport, parsed);
  const Bytes request = codec::encode(PeerRequest(AskReport{}));
  ZEF_CO_TRY_ASSIGN(const auto& report,
                    decode_answer<LoadReport>(co_await client.call(request, own_response_time_max)));
  if (report.worker != worker) co_return fail(ErrorKind::refused, "another worker responds there");
  co_return Result<void>{};
}

// Its address may belong to a worker of another validator by now.
bool is_worker_of(const Result<Bytes>& response, const ledger::StoreIdentity& validator) {
  if (!response) return false;
  const auto answer = codec::decode<protocol::Answer>(*response);
  const auto* info = answer ? std::get_if<protocol::NetworkInfo>(&*answer) : nullptr;
  if (info == nullptr) return false;
  const auto& [network, index, software] = *info;
  return network == validator.network && index == validator.validator;
}

}  // namespace

Task<Result<void>> check_succession(Successor successor, ledger::StoreIdentity validator, ledger::WorkerIdentity self,
                                    ledger::WorkerHead running) {
  if (!is_worker_of(co_await ask_client_port(successor, running.client_address, running.worker, successor.wait),
                    validator))
    co_return Result<void>{};
  const auto refuse = [&](std::string_view what, const Error& why, std::string_view advice) {
    return fail(ErrorKind::refused,
                fmt::format("worker {} is serving at {}, and this process does not replace it, because {} ({}). {}",
                            running.name, running.client_address, what, why.message, advice));
  };
  if (const auto met = co_await ask_internal_port(successor, running.internal_address, running.worker); !met) {
    // It may have ended since its first response.
    if (!co_await ask_client_port(successor, running.client_address, running.worker, successor.wait))
      co_return Result<void>{};
    co_return refuse("the two cannot talk over mutual TLS", met.error(),
                     "Check that --tls has this validator's CA and a valid certificate. If the running worker's "
                     "certificate is the wrong one, stop that worker first");
  }
  if (const auto own = co_await ask_internal_port(successor, self.internal_address, self.id); !own)
    co_return refuse("it cannot be reached at " + self.internal_address, own.error(), "Check --internal-advertise");
  if (const auto own = co_await ask_client_port(successor, self.client_address, self.id, own_response_time_max); !own)
    co_return refuse("it cannot be reached at " + self.client_address, own.error(), "Check --advertise");
  if (const auto made = co_await successor.test_signature(); !made)
    co_return refuse("it cannot sign", made.error(), "Check --key or --signer, and the key's permissions");
  co_return Result<void>{};
}

}  // namespace zef::worker
