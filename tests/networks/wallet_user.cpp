#include "wallet_user.h"

#include <fmt/core.h>

#include "terminal/command.h"

namespace zef::networks {
namespace {

using namespace std::chrono_literals;

constexpr int unavailable = static_cast<int>(terminal::ExitCode::unavailable);
constexpr Duration blocked_after = 600s;

}  // namespace

WalletUser::WalletUser(Rig& rig, std::uint64_t account)
    : rig_(rig), account_(protocol::Uid::genesis(account)), file_(rig.network->dir() / "user.sqlite") {
  make_wallet(rig, file_, account, problems_);
}

Task<std::optional<int>> WalletUser::run(std::optional<Duration> kill_after) {
  const std::uint64_t amount = next_amount_++;
  started_.insert(amount);
  const WalletRun ended = co_await run_wallet(rig_, file_, {"transfer", account_.text(), "0", std::to_string(amount)},
                                              kill_after, problems_);
  if (ended.killed) ++killed_;
  if (ended.status == 0)
    succeeded_.insert(amount);
  else if (ended.status && ended.status != unavailable)
    problems_.push_back(fmt::format("the wallet ended with status {}: {}", *ended.status, ended.last_words));
  co_return ended.status;
}

Task<void> WalletUser::pay_and_be_killed(Duration after) { co_await run(after); }

Task<void> WalletUser::pay() {
  const MonotonicTime give_up = rig_.loop.now() + blocked_after;
  while (true) {
    const auto status = co_await run(std::nullopt);
    if (status != unavailable) co_return;
    if (rig_.loop.now() >= give_up) {
      problems_.emplace_back("the wallet is blocked: validators never answer it in time");
      co_return;
    }
  }
}

Task<void> WalletUser::check(demo::DemoBook& book) {
  const std::multiset<std::uint64_t> paid = co_await paid_amounts(rig_, account_, book, problems_);
  payments_ = paid.size();
  if (!problems_.empty()) co_return;  // the test has failed, and a partial history would show every payment as lost
  for (const std::uint64_t amount : succeeded_)
    if (!paid.contains(amount)) problems_.push_back(fmt::format("the wallet's payment of {} was lost", amount));
  for (const std::uint64_t amount : paid) {
    if (!started_.contains(amount)) problems_.push_back(fmt::format("nobody told the wallet to pay {}", amount));
    if (paid.count(amount) > 1) problems_.push_back(fmt::format("the wallet paid {} twice", amount));
  }
  co_await check_wallet(rig_, file_, account_, problems_);
}

}  // namespace zef::networks
