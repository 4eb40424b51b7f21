#include "inspection/previous_committee.h"

#include "base/parallel.h"
#include "client/connection/endpoints.h"

namespace zef::inspection {
namespace {

// A validator that does not respond has other findings, so that ends the search.
Task<> look_for_unswept(client::ValidatorConnection& own, protocol::QueryListing query, Duration time_max,
                        std::optional<bool>& found) {
  while (!found) {
    const auto answer = co_await own.ask(query, time_max);
    const auto* page = answer ? std::get_if<protocol::ListingPage>(&*answer) : nullptr;
    if (page == nullptr || !page->accounts.empty()) found = found == true || page != nullptr;
    if (page == nullptr || page->more_after <= query.after) co_return;
    query.after = page->more_after;
  }
}

Task<bool> has_unswept_accounts(Executor& executor, net::Transport& transport, const protocol::Network& newest,
                                std::size_t seat, net::Address address, Duration time_max) {
  constexpr std::size_t shards_at_once = 32;
  protocol::RootCaches caches = protocol::make_caches(newest.committee, 1, 1, 0);
  client::ValidatorConnection own(executor, transport, newest, caches,
                                  protocol::ValidatorIndex(static_cast<std::uint16_t>(seat)), std::move(address));
  std::optional<bool> found;
  co_await in_parallel(executor, protocol::shard_count, shards_at_once, [&](std::size_t i) {
    const protocol::ShardId shard(static_cast<std::uint16_t>(i));
    return look_for_unswept(own, {shard, protocol::list_unswept, newest.epoch, std::nullopt}, time_max, found);
  });
  co_return found == true;
}

}  // namespace

Task<std::vector<std::string>> find_missed_members(Executor& executor, net::Transport& transport,
                                                   const protocol::Network& network, const client::NetworkFile& file,
                                                   const client::CommitteeStatus& current, std::size_t own_seat,
                                                   Duration time_max) {
  const protocol::Network& newest = network.newest();
  std::vector<std::string> missed;
  if (protocol::same_seats_since(network, newest.epoch) != newest.epoch || newest.epoch == protocol::first_epoch ||
      current.validators.size() != newest.committee.size() || !current.validators.at(own_seat).votes())
    co_return missed;
  const protocol::Network& before = network.in(protocol::Epoch(newest.epoch.value() - 1));
  const std::vector<net::Address> today = client::addresses_of(client::current_seats(network, file));
  std::vector<net::Address> addresses =
      before.epoch == protocol::first_epoch
          ? client::addresses_of(file)
          : client::addresses_of(network.epochs->decisions().at(before.epoch.value() - 1).what.next);
  unsigned __int128 kept = 0;
  for (std::size_t seat = 0; const protocol::ValidatorInfo& old : before.committee.validators()) {
    if (newest.committee.is_member(old.public_key)) {
      addresses.at(seat) = today.at(seat);
      kept += current.validators[seat].votes() ? old.weight : 0;
    }
    ++seat;
  }
  if (kept >= before.committee.quorum()) co_return missed;
  client::Survey survey(executor, transport, before, addresses);
  const client::CommitteeStatus previous = co_await survey.probe(time_max, {.awaits_starts = true});
  if (previous.quorum ||
      !co_await has_unswept_accounts(executor, transport, newest, own_seat, today[own_seat], time_max))
    co_return missed;
  for (const client::ValidatorStatus& old : previous.validators)
    if (!old.vacant && !old.votes()) missed.push_back(old.name);
  co_return missed;
}

}  // namespace zef::inspection
