#include "setup/peers.h"

#include "client/connection/endpoints.h"
#include "client/genesis_file.h"
#include "reconfig/readiness.h"

namespace zef::setup {

Result<std::unique_ptr<PeerSession>> PeerSession::open(const ValidatorDirectory& directory) {
  for (const auto& path : {directory.genesis_path(), directory.network_path()})
    if (!is_present(path))
      return fail(ErrorKind::not_found, path.string() + " is missing: copy it from another operator");
  ZEF_TRY_ASSIGN(auto& genesis, client::read_known_genesis(directory.genesis_path()));
  std::unique_ptr<PeerSession> peers(new PeerSession(std::move(genesis)));
  ZEF_TRY_SET(peers->file_, client::read_network_file(directory.network_path(), peers->network));
  ZEF_TRY(peers->connect(directory.network_path()));
  return peers;
}

Result<void> PeerSession::learn_epochs() {
  if (run(quorum->learn_epochs(quorum->options().query_time_max))) return {};
  return fail(ErrorKind::unavailable,
              "too few validators responded to determine the current epoch, and a recovery needs a quorum: retry, or "
              "get an up-to-date network.json.epochs file from another operator");
}

bool PeerSession::is_member(const protocol::PublicKey& key) const { return network.newest().committee.is_member(key); }

protocol::NewEpoch PeerSession::unchanged() const { return client::current_seats(network, file_); }

std::string PeerSession::why_not_ready(protocol::NewEpoch next, protocol::ValidatorIndex index) {
  for (std::size_t i = 0; i < next.seats.size(); ++i)  // only seats with weight are queried
    next.seats[i].validator.weight = i == index.value() ? 1 : 0;
  return run(reconfig::ask_if_ready(loop, *transport, network.newest(), std::move(next))).at(0).error;
}

void PeerSession::pause(Duration time) {
  Event never(loop);
  (void)run(never.wait_for(time));
}

}  // namespace zef::setup
