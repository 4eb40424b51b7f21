#include "cli/admin/network_access.h"

#include "client/genesis_file.h"
#include "net/asio_transport.h"

namespace zef::cli {

NetworkAccess::NetworkAccess(net::Loop& loop, const protocol::Genesis& genesis, const client::NetworkFile& file)
    : network(genesis),
      transport(net::make_tcp_transport(loop)),
      survey(loop, *transport, network, client::addresses_of(file)) {}

Result<std::unique_ptr<NetworkAccess>> NetworkAccess::open(net::Loop& loop, const std::filesystem::path& genesis,
                                                           const std::filesystem::path& network) {
  if (genesis.empty() != network.empty())
    return fail(ErrorKind::invalid_input, "--genesis and --network belong together: give both");
  if (genesis.empty()) return nullptr;
  ZEF_TRY_ASSIGN(const auto& read, client::read_known_genesis(genesis));
  ZEF_TRY_ASSIGN(const auto& file, client::read_network_file(network, protocol::Network(read)));
  return std::unique_ptr<NetworkAccess>(new NetworkAccess(loop, read, file));
}

}  // namespace zef::cli
