#include "reconfig/left_behind.h"

#include <vector>

#include "base/parallel.h"

namespace zef::reconfig {
namespace {

// One member's list, which has a limit of its own so that a faulty member cannot crowd out the others.
struct MemberListing {
  client::ValidatorConnection* member = nullptr;
  LeftBehind found;
  bool failed = false;
};

Task<> list_shard_left_behind(client::QuorumDriver& committee, MemberListing& listing, protocol::ShardId shard,
                              std::size_t limit) {
  constexpr int pages_max = 1000;  // pages may be empty, so a faulty member could continue indefinitely
  protocol::QueryListing query{shard, protocol::list_unswept, committee.network().epoch, std::nullopt};
  for (int pages = 0; !listing.failed && !listing.found.more; ++pages) {
    const auto answer = co_await listing.member->ask(query, committee.options().answer_time_max);
    const auto* page = answer ? std::get_if<protocol::ListingPage>(&*answer) : nullptr;
    listing.failed |= page == nullptr || pages == pages_max;
    if (page == nullptr) co_return;
    for (const protocol::Uid& account : page->accounts) {
      listing.found.more |= listing.found.accounts.size() == limit;
      if (!listing.found.more) listing.found.accounts.insert(account);
    }
    if (!page->more_after) co_return;
    query.after = page->more_after;
  }
}

Task<> list_member_left_behind(client::QuorumDriver& committee, MemberListing& listing, std::size_t limit) {
  constexpr std::size_t shards_at_once = 16;
  co_await in_parallel(committee.executor(), protocol::shard_count, shards_at_once, [&](std::size_t shard) {
    return list_shard_left_behind(committee, listing, protocol::ShardId(static_cast<std::uint16_t>(shard)), limit);
  });
}

}  // namespace

Task<Result<LeftBehind>> list_left_behind(client::QuorumDriver& quorum, std::size_t limit) {
  client::QuorumDriver& committee = quorum.in(quorum.network().epoch);
  if (committee.network().epoch == protocol::first_epoch) co_return LeftBehind{};
  std::vector<MemberListing> listings;
  for (std::size_t i = 0; i < committee.size(); ++i)
    if (committee.validator(i).weight() > 0) listings.push_back({&committee.validator(i), {}, false});
  co_await in_parallel(committee.executor(), listings.size(), listings.size(),
                       [&](std::size_t i) { return list_member_left_behind(committee, listings[i], limit); });
  LeftBehind all;
  unsigned __int128 listed = 0;
  for (MemberListing& listing : listings) {
    if (!listing.failed) listed += listing.member->weight();
    all.accounts.merge(listing.found.accounts);
    all.more |= listing.found.more;
  }
  if (listed < committee.network().committee.quorum())
    co_return fail(ErrorKind::unavailable, "too few validators listed the accounts of earlier epochs: retry");
  co_return all;
}

}  // namespace zef::reconfig
