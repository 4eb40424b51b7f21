#include "reconfig/review.h"

#include <fmt/format.h>

#include <algorithm>

#include "costs/fee_plan.h"
#include "protocol/vacant_seats.h"
#include "reconfig/changes.h"

namespace zef::reconfig {
namespace {

std::string in_percent(double before, double after) {
  return before == 0 ? "" : fmt::format(" ({:+.1f} %)", 100 * (after / before - 1));
}

void compare_prices(const protocol::FeeSchedule& now, const protocol::FeeSchedule& next,
                    std::vector<std::string>& lines) {
  const auto compare = [&](std::string_view what, std::uint64_t before, std::uint64_t after) {
    if (before == after) return;
    const std::string change = in_percent(static_cast<double>(before), static_cast<double>(after));
    lines.push_back(fmt::format("the fee for {} changes from {} to {} per validator{}", what, fmt::group_digits(before),
                                fmt::group_digits(after), change));
  };
  compare("a request", now.base, next.base);
  compare("each byte of a request", now.per_byte, next.per_byte);
  compare("each recipient account", now.per_remote_effect, next.per_remote_effect);
  compare("a new account or instance", now.per_creation, next.per_creation);
  compare("each account of an instance", now.per_instance_account, next.per_instance_account);
  if (now.min_credit != next.min_credit)
    lines.push_back(fmt::format("the minimum payment changes from {} to {}", fmt::group_digits(now.min_credit.value()),
                                fmt::group_digits(next.min_credit.value())));
}

void compare_seats(const protocol::Seat& now, const protocol::Seat& next, std::vector<std::string>& lines) {
  const protocol::ValidatorInfo& before = now.validator;
  const protocol::ValidatorInfo& after = next.validator;
  const std::string& name = after.name;
  if (before.name != name) lines.push_back(fmt::format("{} is renamed to {}", before.name, name));
  if (before.public_key != after.public_key)
    lines.push_back(fmt::format("{} signs with the new key {}", name, after.public_key.hex()));
  if (after.weight == 0 && before.weight != 0)
    lines.push_back(fmt::format("{} leaves the committee", name));
  else if (before.weight != after.weight)
    lines.push_back(fmt::format("{} has weight {} instead of {}", name, after.weight, before.weight));
  if (now.address.empty())  // not known here
    lines.push_back(fmt::format("{} has the address {}", name, next.address));
  else if (now.address != next.address)
    lines.push_back(fmt::format("{} has the address {} instead of {}", name, next.address, now.address));
  if (before.reward_account != after.reward_account && after.weight == 0)
    lines.push_back(fmt::format("the fee share of {}'s vacant seat goes to account {} instead of {}", name,
                                after.reward_account.text(), before.reward_account.text()));
  else if (before.reward_account != after.reward_account)
    lines.push_back(fmt::format("fees of {} go to account {} instead of {}", name, after.reward_account.text(),
                                before.reward_account.text()));
}

std::string arrival_of(const protocol::Seat& seat) {
  const protocol::ValidatorInfo& added = seat.validator;
  return fmt::format("{} joins with {}key {} and address {}; its fees go to account {}", added.name,
                     added.weight == 1 ? "" : fmt::format("weight {}, ", added.weight), added.public_key.hex(),
                     seat.address, added.reward_account.text());
}

std::vector<protocol::ValidatorInfo> members_of(const protocol::NewEpoch& epoch) {
  std::vector<protocol::ValidatorInfo> members;
  for (const protocol::Seat& seat : epoch.seats)
    if (seat.validator.weight > 0) members.push_back(seat.validator);
  return members;
}

void compare_tolerance(const protocol::NewEpoch& now, const protocol::NewEpoch& next, std::vector<std::string>& lines) {
  if (members_of(next).empty()) return;
  const auto before = protocol::Committee(members_of(now)).faulty_max();
  const auto after = protocol::Committee(members_of(next)).faulty_max();
  if (after < before)
    lines.push_back(fmt::format("the committee tolerates faults of weight {} instead of {}{}", after, before,
                                after == 0 ? ", so one stopped validator halts all payments" : ""));
}

// With fewer than four members, no choice of weights tolerates every member's failure.
void warn_of_heavy_members(const protocol::NewEpoch& next, std::vector<std::string>& lines) {
  const std::vector<protocol::ValidatorInfo> members = members_of(next);
  if (members.size() < 4) return;
  const auto faulty_max = protocol::Committee(members).faulty_max();
  for (const protocol::ValidatorInfo& member : members)
    if (member.weight > faulty_max)
      lines.push_back(
          fmt::format("{} has weight {}, but the committee tolerates faults of weight {} at most, so that "
                      "validator alone could halt payments: change the weights (docs/operate/reconfiguration.md)",
                      member.name, member.weight, faulty_max));
}

// The tag and the time each burn a unit. A request pays one share for each seat (E10).
double price_of_payment(const protocol::NewEpoch& epoch) {
  return costs::fee_of(epoch.fees, tagged_payment) * static_cast<double>(epoch.seats.size()) + 2;
}

}  // namespace

std::vector<std::string> differences(const protocol::NewEpoch& now, const protocol::NewEpoch& next) {
  std::vector<std::string> lines;
  for (std::size_t i = 0; i < std::max(now.seats.size(), next.seats.size()); ++i) {
    if (i >= next.seats.size())
      lines.push_back(fmt::format("{} leaves the committee", now.seats[i].validator.name));
    else if (i >= now.seats.size())
      lines.push_back(arrival_of(next.seats[i]));
    else
      compare_seats(now.seats[i], next.seats[i], lines);
  }
  compare_tolerance(now, next, lines);
  compare_prices(now.fees, next.fees, lines);
  const double before = price_of_payment(now);
  const double after = price_of_payment(next);
  if (before != after)
    lines.push_back(
        fmt::format("a payment costs its sender {:.0f} instead of {:.0f}{}", after, before, in_percent(before, after)));
  return lines;
}

std::vector<std::string> hazards_of(const protocol::NewEpoch& next) {
  std::vector<std::string> lines;
  warn_of_heavy_members(next, lines);
  return lines;
}

bool is_retired(const protocol::Network& newest, const protocol::PublicKey& key) {
  if (newest.committee.is_member(key)) return false;
  for (std::uint64_t epoch = 0; epoch < newest.epoch.value(); ++epoch)
    if (newest.in(protocol::Epoch(epoch)).committee.is_member(key)) return true;
  return false;
}

Result<void> check_admissible(const protocol::Network& newest, const protocol::NewEpoch& next) {
  for (const protocol::Seat& seat : next.seats) {
    const protocol::ValidatorInfo& validator = seat.validator;
    if (protocol::earns_without_weight(next, seat))
      return fail(ErrorKind::refused,
                  fmt::format("{} has no weight, but its account {} would receive a share of every fee; draft the "
                              "proposal again with this release, which assigns that share to a member",
                              validator.name, validator.reward_account.text()));
    if (validator.weight > 0 && is_retired(newest, validator.public_key))
      return fail(ErrorKind::refused,
                  fmt::format("{} would rejoin with a retired key. The key may have leaked, and the validator's store "
                              "has missed every sweep since it left: use a new key and an empty store",
                              validator.name));
  }
  return {};
}

bool reward_needs_review(const protocol::NewEpoch& now, const protocol::NewEpoch& next, std::size_t index) {
  const protocol::ValidatorInfo& after = next.seats[index].validator;
  if (after.weight == 0) return false;
  if (index >= now.seats.size()) return true;
  const protocol::ValidatorInfo& before = now.seats[index].validator;
  return before.public_key != after.public_key || before.reward_account != after.reward_account;
}

Result<void> check_reward(const protocol::Network& newest, const protocol::Seat& seat,
                          const std::optional<protocol::PublicKey>& owner, const ValidatorDescriptor* descriptor,
                          bool is_named) {
  const auto refuse = [&](std::string_view which) {
    return fail(ErrorKind::refused,
                fmt::format("the fees of {0} would go to account {1}, which {2}: pass --reward {0}=ACCOUNT with a "
                            "genesis account that its operator can spend from, or another member's reward account",
                            seat.validator.name, seat.validator.reward_account.text(), which));
  };
  if (!owner) return refuse("is closed");
  const bool signs = *owner == seat.validator.public_key;
  if (signs && descriptor != nullptr && descriptor->remote_key) return refuse("a key in an HSM or KMS owns");
  if (is_named || (descriptor != nullptr && *owner == descriptor->reward_key)) return {};
  if (signs || newest.committee.is_member(*owner) || is_retired(newest, *owner))
    return refuse("a signing key owns that may be lost, destroyed, or in an HSM or KMS");
  return descriptor == nullptr ? Result<void>() : refuse("its reward key does not own");
}

}  // namespace zef::reconfig
