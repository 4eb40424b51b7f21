#include "client/quorum/old_bound.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <vector>

#include "base/parallel.h"
#include "client/quorum/verdict.h"
#include "protocol/entering.h"

namespace zef::client {
namespace {

// Only one page is read, since a faulty validator could send pages endlessly.
Task<void> add_if_bound(ValidatorConnection& validator, Uid account, Epoch epoch, Duration timeout, Weight& sum) {
  const auto answer = co_await validator.ask(QueryBound{shard_of(account), epoch, std::nullopt}, timeout);
  const auto* page = answer ? std::get_if<Behind>(&*answer) : nullptr;
  if (page != nullptr && std::ranges::count(page->accounts, account) > 0) sum += validator.weight();
}

// Whether more than f of the weight lists the account as bound in this epoch. Silent validators are not asked again.
Task<bool> is_listed_as_bound(QuorumDriver& quorum, const AccountSummary& found, Epoch epoch) {
  Weight sum = 0;
  co_await in_parallel(quorum.executor(), found.answers.size(), found.answers.size(), [&](std::size_t i) {
    return add_if_bound(quorum.validator(found.answers[i].first.value()), found.account, epoch,
                        quorum.options().query_time_max, sum);
  });
  co_return sum > quorum.network().committee.faulty_max();
}

Task<void> read_kept_standing(ValidatorConnection& member, Uid account, Epoch left, Duration timeout,
                              std::optional<SignedStanding>& kept, bool& has_lock) {
  if (member.weight() == 0) co_return;
  const auto answer = co_await member.ask(AskStanding{account, left, {}}, timeout);
  has_lock |= answer && std::holds_alternative<StandingWithLock>(*answer);
  const auto* given = answer ? std::get_if<SignedStanding>(&*answer) : nullptr;
  if (given != nullptr && given->validator == member.index() && given->standing.epoch == left) kept = *given;
}

// The account has left that epoch at an honest member. The others repeat their standings, or leave it now, as they
// would for anyone (E3). All standings together imply the narrowest bound (E12).
Task<PairBound> judge_kept_standings(QuorumDriver& quorum, const AccountSummary& found, PublicKey owner, Epoch left) {
  QuorumDriver& members = quorum.in(left);
  std::vector<std::optional<SignedStanding>> by_seat(members.size());
  bool has_lock = false;
  co_await in_parallel(quorum.executor(), by_seat.size(), by_seat.size(), [&](std::size_t i) {
    return read_kept_standing(members.validator(i), found.account, left, quorum.options().query_time_max, by_seat[i],
                              has_lock);
  });
  if (has_lock) co_return PairBound::no;  // P7
  std::vector<SignedStanding> heard;
  bool is_complete = true;
  for (std::size_t i = 0; i < by_seat.size(); ++i) {
    if (const auto& kept = by_seat[i])
      heard.push_back(*kept);
    else if (members.validator(i).weight() > 0)
      is_complete = false;
  }
  const Network& network = quorum.network();
  RootCaches caches = make_caches(network.committee, 1, 1, 0);
  const auto verified = VerifiedStandings::check(network, caches, found.account, heard);
  if (!verified) co_return PairBound::possible;
  if (verified->highest() > found.next || verified->bound(network, found.next, found.head, owner).size() < 2)
    co_return PairBound::no;
  co_return is_complete ? PairBound::certain : PairBound::possible;
}

}  // namespace

Task<PairBound> read_pair_bound(QuorumDriver& quorum, AccountSummary found) {
  if (!found.pending || !found.owner) co_return PairBound::no;
  const PublicKey owner = *found.owner;
  constexpr std::uint64_t epochs_max = 2;  // until the sweep, the account may be in the epoch before the newest
  const std::uint64_t newest = quorum.network().epoch.value();
  for (std::uint64_t back = 0; back < std::min(epochs_max, newest); ++back) {
    const bool is_bound = co_await is_listed_as_bound(quorum, found, Epoch(newest - back));
    if (is_bound) co_return co_await judge_kept_standings(quorum, found, owner, Epoch(newest - back - 1));
  }
  co_return PairBound::no;
}

std::string pair_bound_text(const Uid& account, SequenceNumber at, bool is_shared) {
  return fmt::format(
      "account {} is stuck: {} several requests for its operation {}, and an earlier epoch may have certified either "
      "of two; only a wallet that has the certificate can free the account",
      account.text(), is_shared ? "its members have approved" : "copies of its key have signed", at.value());
}

}  // namespace zef::client
