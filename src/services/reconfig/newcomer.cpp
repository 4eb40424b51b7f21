#include "reconfig/newcomer.h"

#include "client/connection/endpoints.h"

namespace zef::reconfig {
namespace {

struct NewcomerLink {
  NewcomerLink(client::QuorumDriver& quorum, net::Transport& transport, const protocol::NewEpoch& next,
               protocol::ValidatorIndex index)
      : proposed(with_seats(quorum.network().newest(), next)),
        caches(protocol::make_caches(proposed.committee, 1024, 1, 0)),
        connection(quorum.executor(), transport, proposed, caches, index,
                   client::address_of(next.seats.at(index.value()))) {}

  protocol::Network proposed;
  protocol::RootCaches caches;
  client::ValidatorConnection connection;
};

}  // namespace

protocol::Network with_seats(const protocol::Network& newest, const protocol::NewEpoch& next) {
  std::vector<protocol::ValidatorInfo> validators;
  validators.reserve(next.seats.size());
  for (const protocol::Seat& seat : next.seats) validators.push_back(seat.validator);
  protocol::Network proposed = newest;
  proposed.committee = protocol::Committee(std::move(validators));
  return proposed;
}

Task<client::Outcome<migration::CatchUpReport>> catch_up(client::QuorumDriver& quorum, net::Transport& transport,
                                                         protocol::NewEpoch next, protocol::ValidatorIndex index,
                                                         migration::CatchUpOptions options,
                                                         migration::CatchUpProgress progress) {
  NewcomerLink link(quorum, transport, next, index);
  TaskScope watching;
  watching.spawn(migration::watch_catch_up(quorum, link.connection, std::move(progress)));
  co_return co_await migration::catch_up_newcomer(quorum, link.connection, std::move(options));
}

Task<bool> show_epochs(client::QuorumDriver& quorum, net::Transport& transport, protocol::NewEpoch next,
                       protocol::ValidatorIndex index) {
  NewcomerLink link(quorum, transport, next, index);
  link.connection.set_knows(protocol::first_epoch);  // a new connection assumes the newest
  co_return co_await quorum.teach(link.connection);
}

}  // namespace zef::reconfig
