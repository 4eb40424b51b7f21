#include "sim/members.h"

#include <algorithm>
#include <numeric>

#include "crypto/verify.h"
#include "sim/group_judge.h"

namespace zef::sim {

using namespace protocol;

namespace {

// Not std::shuffle, whose result depends on the standard library.
std::vector<std::size_t> honest_members_shuffled(SimRng& rng) {
  std::vector<std::size_t> members(Members::honest_count);
  std::iota(members.begin(), members.end(), 0);
  for (std::size_t i = 1; i < members.size(); ++i) std::swap(members[i], members[rng.pick(i + 1)]);
  return members;
}

}  // namespace

Members::Members(SimRng& rng) : seeds_(honest_count + 1) {
  for (KeySeed& seed : seeds_) {
    rng.fill(seed);
    keys_.push_back(crypto::SigningKey::from_seed(seed));
  }
}

crypto::SigningKey Members::copy_of_key(std::size_t member) const {
  return crypto::SigningKey::from_seed(seeds_.at(member));
}

client::Membership Members::membership(std::size_t member, const Group& group) const {
  client::Membership made{.group = group, .keys = {}};
  made.keys.push_back(copy_of_key(member));
  return made;
}

Group Members::some_group(SimRng& rng) const {
  std::vector<std::size_t> chosen = honest_members_shuffled(rng);
  chosen.resize(rng.chance(600'000) ? 2 : rng.between(3, honest_count));
  const bool with_dishonest = rng.chance(850'000);
  const std::size_t threshold = rng.between(with_dishonest ? 2 : 1, chosen.size());
  if (with_dishonest) chosen.push_back(dishonest);
  std::vector<PublicKey> keys;
  for (const std::size_t member : chosen) keys.push_back(key(member).public_key());
  return make_group(std::move(keys), threshold).value();
}

Group Members::group_with_repeated_key() const {
  Group group{.threshold = 2, .keys = {}, .salt = 0};
  for (const std::size_t member : {dishonest, dishonest, std::size_t{0}})
    group.keys.push_back(key(member).public_key());
  std::ranges::sort(group.keys);
  while (!crypto::is_usable(group_key(group))) ++group.salt;
  return group;
}

std::vector<std::size_t> Members::honest_in(const Group& group, SimRng& rng) const {
  std::vector<std::size_t> members = honest_members_shuffled(rng);
  std::erase_if(members, [&](std::size_t member) { return !member_index(group, key(member).public_key()); });
  return members;
}

RequestOrder Members::approve(GroupJudge& judge, const NetworkId& network, const std::vector<std::size_t>& members,
                              const Group& group, const Request& request, const std::optional<Attempt>& attempt) const {
  const Hash approved = attempt ? hash_of(network, *attempt) : hash_of(network, request);
  std::vector<MemberApproval> approvals;
  for (const std::size_t member : members) {
    approvals.push_back(protocol::approve(network, group, approved, key(member)).value());
    judge.approved(key(member).public_key(), group, request, attempt);
  }
  return attempt ? group_order(network, request, *attempt, group, std::move(approvals)).value().order
                 : group_order(network, request, group, std::move(approvals)).value();
}

}  // namespace zef::sim
