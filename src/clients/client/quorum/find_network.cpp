#include "client/find_network.h"

#include <fmt/core.h>

#include "base/private_address.h"
#include "client/connection/download.h"
#include "client/quorum/directory_follower.h"
#include "crypto/verify_check.h"
#include "http/client.h"
#include "net/flow.h"
#include "net/http_address.h"
#include "net/system_rng.h"

namespace zef::client {
namespace {

// Validators that have just started are still exchanging their contacts.
constexpr Duration contacts_time_max = std::chrono::seconds(10);
constexpr Duration contacts_pause = std::chrono::milliseconds(300);
constexpr Duration other_directories_time_max = std::chrono::seconds(1);

Task<Result<Genesis>> download_genesis(Executor& executor, std::string url, NetworkId id) {
  ZEF_CO_TRY_ASSIGN(const auto& bytes, co_await download(executor, url, "/v1/genesis", AllowedHosts::any));
  if (crypto::sha256(bytes).hex() != id.hex())
    co_return fail(
        ErrorKind::refused,
        fmt::format("{} does not serve the network with the ID {}; check the URL and the ID", url, id.hex()));
  auto genesis = codec::decode<Genesis>(bytes);
  if (!genesis || !check_genesis(*genesis))
    co_return fail(ErrorKind::refused, fmt::format("the network {} has an invalid genesis; check the ID", id.hex()));
  co_return std::move(*genesis);
}

Task<Result<void>> locate_quorum(Executor& executor, DirectoryFollower& follower, std::string url) {
  for (const MonotonicTime deadline = executor.now() + contacts_time_max;;) {
    ZEF_CO_TRY(co_await follower.read_first());
    co_await follower.read_all(other_directories_time_max);
    if (follower.locates_quorum()) co_return Result<void>{};
    if (executor.now() >= deadline) break;
    co_await sleep_for(executor, contacts_pause);
  }
  co_return fail(ErrorKind::unavailable,
                 fmt::format("the directory of {} lists too few validators for a quorum; try again, or use another "
                             "validator's gateway",
                             url));
}

}  // namespace

Result<FoundNetwork> find_network(std::string_view url, const PinnedId& id, const FoundNetwork* known) {
  if (!net::is_http(url))
    return fail(ErrorKind::invalid_input, "a network is named by a gateway's URL, such as https://node.example.com");
  ZEF_TRY_ASSIGN(const auto& gateway, net::parse_public_address(url));
  ZEF_TRY(crypto::check_verification());
  net::Loop loop;
  FoundNetwork found = known != nullptr ? *known : FoundNetwork{};
  if (known == nullptr)
    ZEF_TRY_SET(found.genesis, net::run_flow(loop, download_genesis(loop, gateway.host, id.network)));
  found.saved.url = gateway.host;
  found.saved.is_private = resolves_to_private(http::host_of(gateway.host));
  found.saved.directory.network = id.network;

  const Network network(found.genesis);
  ZEF_TRY_ASSIGN(const auto& follower, DirectoryFollower::open(loop, network, found.saved));
  ZEF_TRY(net::run_flow(loop, locate_quorum(loop, *follower, gateway.host)));
  net::SystemRng rng;
  const auto transport = make_transport(loop, follower->allowed_hosts());
  QuorumDriver quorum(loop, rng, *transport, network, follower->first_addresses());
  follower->follow(quorum, {});
  const bool is_confirmed = net::run_flow(loop, quorum.confirm_committee());
  if (!id.is_reached_by(network))
    return fail(ErrorKind::refused,
                fmt::format("the directory of {} does not lead to the epoch that the ID names, so it is outdated or "
                            "forged; check the ID, or use another validator's gateway",
                            gateway.host));
  if (!is_confirmed)
    return fail(ErrorKind::unavailable,
                fmt::format("no quorum of the validators in the directory of {} responds{}; try again, or use another "
                            "validator's gateway",
                            gateway.host, found.saved.is_private ? "" : " at a public address"));
  found.saved = follower->saved();
  return found;
}

}  // namespace zef::client
