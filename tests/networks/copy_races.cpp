// zef_copy_races: people whose wallet is in two places, and both places pay from the same account at one moment, race
// after race, while workers and balancers are stopped, killed and started again, one validator at a time. No account may
// be frozen, and each payment that a copy called done must have happened exactly once.
//
//   zef_copy_races [--races 20] [--people 4] [--seed N] [--keep]
//
// See trial.h for its output and the seed.
#include <fmt/core.h>

#include <iterator>
#include <memory>

#include "base/parallel.h"
#include "copied_wallet.h"
#include "killer.h"
#include "program.h"
#include "rig.h"
#include "trial.h"

namespace zef::networks {
namespace {

using namespace std::chrono_literals;

constexpr Duration serve_time_max = 600s;
constexpr std::uint64_t races_told = 20;  // of so many, one is printed

struct Flags : TrialFlags {
  std::uint64_t races = 20;
  std::uint64_t people = 4;  // account 0 is paid
};

class CopyRaces {
 public:
  CopyRaces(Rig& rig, const Flags& flags)
      : rig_(rig),
        flags_(flags),
        rng_(flags.seed),
        book_(rig.network->genesis(), rig.network->network()),
        killer_(rig, rng_.next_u64()),
        left_alone_(rig.loop) {
    for (std::uint64_t i = 0; i < flags.people; ++i)
      people_.push_back(std::make_unique<CopiedWallet>(rig, i + 1, rng_.next_u64()));
  }

  Task<bool> run() {
    began_ = rig_.loop.now();
    TaskScope scope;
    scope.spawn(make_error());
    co_await in_parallel(rig_.loop, people_.size(), people_.size(),
                         [this](std::size_t i) { return live(*people_[i]); });
    seconds_ = std::chrono::duration<double>(rig_.loop.now() - began_).count();
    co_await left_alone_.wait();
    if (!co_await rig_.network->wait_until_serving(serve_time_max))
      problems_.emplace_back("not all processes serve again");
    co_await in_parallel(rig_.loop, people_.size(), people_.size(),
                         [this](std::size_t i) { return people_[i]->check(book_); });
    const auto check = co_await settle_and_compare(rig_, book_, problems_);
    supply_ok_ = check.supply_ok;
    heads_equal_ = check.heads_equal && check.balances_equal;
    co_await rig_.network->stop();
    co_return held();
  }

  [[nodiscard]] codec::Json metrics() const {
    CopiedWallet::Metrics sum;
    for (const auto& person : people_) {
      const CopiedWallet::Metrics& one = person->metrics();
      sum.payments += one.payments;
      sum.equal += one.equal;
      sum.repeated += one.repeated;
      sum.killed += one.killed;
      sum.restored += one.restored;
      sum.taken_over += one.taken_over;
      sum.frozen += one.frozen;
    }
    return {{"seed", flags_.seed},
            {"races", races_},
            {"seconds", seconds_},
            {"kills", killer_.killed()},
            {"stops", killer_.stopped()},
            {"payments", sum.payments},
            {"taken_over", sum.taken_over},
            {"repeated", sum.repeated},
            {"wallet_kills", sum.killed},
            {"wallets_restored", sum.restored},
            {"frozen", sum.frozen},
            {"supply_ok", supply_ok_},
            {"heads_equal", heads_equal_},
            {"equal_races", sum.equal},
            {"ok", held()}};
  }
  [[nodiscard]] Problems problems() const {
    Problems all = problems_;
    for (const auto& person : people_) std::ranges::copy(person->problems(), std::back_inserter(all));
    return all;
  }

 private:
  [[nodiscard]] bool held() const { return problems().empty() && supply_ok_ && heads_equal_; }

  // Until no copy pays any more.
  Task<void> make_error() {
    while (racing_ > 0) co_await killer_.attack_one_validator();
    left_alone_.set();
  }

  Task<void> live(CopiedWallet& person) {
    while (begun_ < flags_.races && problems().empty()) {
      ++begun_;
      co_await person.race();
      if (++races_ % races_told == 0)
        terminal::print_err(fmt::format("{} races in {:.0f} s; {} processes killed and {} stopped\n", races_,
                                        std::chrono::duration<double>(rig_.loop.now() - began_).count(),
                                        killer_.killed(), killer_.stopped()));
    }
    --racing_;
  }

  Rig& rig_;
  Flags flags_;
  zef::testing::SeededRng rng_;
  demo::DemoBook book_;
  Killer killer_;
  std::vector<std::unique_ptr<CopiedWallet>> people_;
  std::uint64_t racing_ = flags_.people;
  Event left_alone_;
  MonotonicTime began_;
  std::uint64_t begun_ = 0;
  std::uint64_t races_ = 0;
  double seconds_ = 0;
  bool supply_ok_ = false;
  bool heads_equal_ = false;
  Problems problems_;
};

int run_copy_races(const Flags& flags) {
  return run_trial<CopyRaces>("zef_copy_races", flags,
                              [&flags](const std::filesystem::path&) { return small_network(flags.people + 1); });
}

}  // namespace
}  // namespace zef::networks

int main(int argc, char** argv) {
  if (const auto status = zef::networks::run_if_program(argc, argv)) return *status;
  zef::networks::Flags flags;
  CLI::App app("Two copies of a wallet pay at one moment, race after race, while processes are stopped and killed");
  app.add_option("--races", flags.races, "How many")->check(CLI::Range(1, 1'000'000))->capture_default_str();
  app.add_option("--people", flags.people, "Whose wallets race at a time")
      ->check(CLI::Range(1, 64))
      ->capture_default_str();
  flags.add_to(app);
  CLI11_PARSE(app, argc, argv);
  return zef::networks::run_copy_races(flags);
}
