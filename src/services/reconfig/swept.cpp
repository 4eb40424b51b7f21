#include "reconfig/swept.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace zef::reconfig {

Task<Result<void>> check_swept(client::QuorumDriver& quorum, std::function<void(const std::string&)> warn) {
  migration::Sweeper sweeper(quorum, {});
  auto counts = co_await sweeper.count();
  const protocol::Network& newest = quorum.network().newest();
  counts.resize(newest.committee.size());  // an epoch may have begun meanwhile
  unsigned __int128 weight = 0;
  std::uint64_t most = 0;
  for (std::size_t i = 0; i < counts.size(); ++i) {
    const protocol::ValidatorInfo& validator = newest.committee.validators()[i];
    if (validator.weight == 0 || counts[i] == 0) continue;
    weight += validator.weight;
    most = std::max(most, counts[i].value_or(0));
    warn(counts[i] ? fmt::format("{} has {} accounts in earlier epochs", validator.name, fmt::group_digits(*counts[i]))
                   : validator.name + " did not report whether it has accounts in earlier epochs");
  }
  if (weight <= newest.committee.faulty_max()) co_return Result<void>{};
  if (most == 0)
    co_return fail(ErrorKind::unavailable,
                   "too few validators reported whether all accounts are in the current epoch: retry");
  co_return fail(
      ErrorKind::refused,
      fmt::format(
          "{} accounts are not in epoch {} yet: wait for the sweep, or run 'zef epoch sweep' first, because a swap or "
          "settlement left in an earlier epoch might never be decided. If the remaining accounts only "
          "wait for owners who never finish a payment, add --leave-behind",
          fmt::group_digits(most), newest.epoch.value()));
}

std::string bound_accounts_hazard(const migration::SweepReport& report) {
  const std::size_t count = report.unfinished.size() + report.stuck.size();
  if (count == 0) return "";
  return fmt::format(
      "{} accounts are still bound to requests of an earlier epoch, and may be unable to pay after the next one "
      "begins: 'zef epoch sweep' lists them",
      fmt::group_digits(count));
}

Task<Result<std::vector<client::AccountSummary>>> read_reward_accounts(client::QuorumDriver& quorum, std::size_t seat) {
  const protocol::Network& newest = quorum.network().newest();
  const protocol::Uid present = newest.committee.validators().at(seat).reward_account;
  std::set<protocol::Uid> accounts{present};
  for (std::uint64_t epoch = 0; epoch < newest.epoch.value(); ++epoch) {
    const auto& then = newest.in(protocol::Epoch(epoch)).committee.validators();
    if (seat < then.size()) accounts.insert(then[seat].reward_account);
  }
  std::vector<client::AccountSummary> found;
  for (const protocol::Uid& account : accounts) {
    const auto state = co_await quorum.query_account(account);
    if (!state) co_return std::unexpected(client::as_error(state.error()));
    if (!state->closed && (account == present || state->proven_balance > 0)) found.push_back(*state);
  }
  co_return found;
}

}  // namespace zef::reconfig
