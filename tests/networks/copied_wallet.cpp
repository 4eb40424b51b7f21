#include "copied_wallet.h"

#include <fmt/core.h>

#include <fstream>

#include "base/parallel.h"
#include "terminal/command.h"

namespace zef::networks {
namespace {

using namespace std::chrono_literals;

constexpr int unavailable = static_cast<int>(terminal::ExitCode::unavailable);
constexpr Duration frozen_after = 300s;
constexpr std::uint64_t head_start_max_ms = 40;  // about the time until the first vote
constexpr std::uint64_t kill_moment_max_ms = 400;
constexpr std::uint64_t kill_one_in = 16;
constexpr std::uint64_t restore_one_in = 16;

std::filesystem::path wallet_in(const std::filesystem::path& directory) { return directory / "wallet.sqlite"; }

std::uint64_t taken_over_by(const std::filesystem::path& file) {
  std::ifstream lines(file.string() + ".log");
  std::uint64_t count = 0;
  for (std::string line; std::getline(lines, line);)
    count += line.contains("finished an operation that another copy") ? 1 : 0;
  return count;
}

}  // namespace

CopiedWallet::CopiedWallet(Rig& rig, std::uint64_t account, std::uint64_t seed)
    : rig_(rig), account_(protocol::Uid::genesis(account)), rng_(seed) {
  const std::filesystem::path home = rig.network->dir().parent_path() / ("person-" + account_.text());
  backup_ = home / "backup";
  const std::filesystem::path original = home / "original";
  files_ = {wallet_in(original), wallet_in(home / "copy")};
  std::filesystem::create_directories(original);
  make_wallet(rig, files_[0], account, problems_);
  for (const std::filesystem::path& directory : {backup_, files_[1].parent_path()})
    std::filesystem::copy(original, directory, std::filesystem::copy_options::recursive);
}

CopiedWallet::Plan CopiedWallet::plan_payment(std::size_t copy, std::uint64_t amount) {
  Plan plan{.copy = copy,
            .amount = amount,
            .later = std::chrono::milliseconds(rng_.below(head_start_max_ms)),
            .kill_after = {}};
  if (rng_.below(kill_one_in) == 0) plan.kill_after = std::chrono::milliseconds(rng_.below(kill_moment_max_ms));
  return plan;
}

Task<void> CopiedWallet::race() {
  if (rng_.below(restore_one_in) == 0) restore(rng_.below(files_.size()));
  const bool equal = rng_.below(2) == 0;
  metrics_.equal += equal ? 1 : 0;
  const std::array<Plan, 2> plans{plan_payment(0, next_amount_), plan_payment(1, next_amount_ + (equal ? 0 : 1))};
  next_amount_ += 2;
  co_await in_parallel(rig_.loop, plans.size(), plans.size(), [&](std::size_t i) { return pay(plans[i]); });
}

Task<void> CopiedWallet::pay(Plan plan) {
  co_await sleep_for(rig_.loop, plan.later);
  std::vector<std::string> command{"transfer", account_.text(), "0", std::to_string(plan.amount)};
  // Who is killed cannot know whether it was done. A reference makes the same command safe to repeat.
  if (plan.kill_after)
    command.insert(command.end(), {"--reference", fmt::format("payment {} of copy {}", plan.amount, plan.copy)});
  const MonotonicTime give_up = rig_.loop.now() + frozen_after;
  while (true) {
    const WalletRun run =
        co_await run_wallet(rig_, files_[plan.copy], command, std::exchange(plan.kill_after, {}), problems_);
    if (run.status == 0) break;
    if (run.killed)
      ++metrics_.killed;
    else if (run.status == unavailable)
      ++metrics_.repeated;
    else
      co_return problems_.push_back(fmt::format("account {}, copy {}: its payment of {} ended with status {}: {}",
                                                account_.text(), plan.copy, plan.amount, run.status.value_or(-1),
                                                run.last_words));
    if (rig_.loop.now() >= give_up) {
      ++metrics_.frozen;
      co_return problems_.push_back(fmt::format("account {} is frozen: copy {} cannot pay {}: {}", account_.text(),
                                                plan.copy, plan.amount, run.last_words));
    }
  }
  ++metrics_.payments;
  done_.insert(plan.amount);
}

// As a person does who finds an old disk: with the wallet as it was before its first payment.
void CopiedWallet::restore(std::size_t copy) {
  for (const char* part : {"-wal", "-shm"}) std::filesystem::remove(files_[copy].string() + part);
  std::filesystem::copy_file(wallet_in(backup_), files_[copy], std::filesystem::copy_options::overwrite_existing);
  ++metrics_.restored;
}

Task<void> CopiedWallet::synchronise(std::size_t copy) {
  const WalletRun run = co_await run_wallet(rig_, files_[copy], {"sync", account_.text()}, std::nullopt, problems_);
  if (run.status != 0)
    problems_.push_back(
        fmt::format("account {}, copy {}: it cannot be synchronised: {}", account_.text(), copy, run.last_words));
}

Task<void> CopiedWallet::check(demo::DemoBook& book) {
  for (std::size_t copy = 0; copy < files_.size(); ++copy) co_await pay({.copy = copy, .amount = next_amount_++});
  for (std::size_t copy = 0; copy < files_.size(); ++copy) {
    co_await synchronise(copy);
    co_await check_wallet(rig_, files_[copy], account_, problems_);
    metrics_.taken_over += taken_over_by(files_[copy]);
  }
  const std::multiset<std::uint64_t> paid = co_await paid_amounts(rig_, account_, book, problems_);
  std::set<std::uint64_t> amounts(paid.begin(), paid.end());
  amounts.insert(done_.begin(), done_.end());
  for (const std::uint64_t amount : amounts)
    if (paid.count(amount) != done_.count(amount))
      problems_.push_back(fmt::format("account {}: {} payments of {} were reported as done, and {} happened",
                                      account_.text(), done_.count(amount), amount, paid.count(amount)));
}

}  // namespace zef::networks
