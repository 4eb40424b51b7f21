// A person with one wallet in two places: the original, and a copy of its directory. Both pay from the same account at one
// moment, in half of the races the same amount. Each race has amounts of its own, so its payments can be counted in the chain.
// A command that ends with "try again" is repeated until it is done. Now and then a wallet is killed in the middle (-9), or
// replaced by the oldest backup.
//
// Thread rule: the loop's thread.
#pragma once

#include <array>
#include <filesystem>
#include <set>
#include <string>

#include "base/testing/seeded_rng.h"
#include "wallet_file_user.h"

namespace zef::networks {

class CopiedWallet {
 public:
  struct Metrics {
    std::uint64_t payments = 0;    // that a copy called done
    std::uint64_t equal = 0;       // races in which both paid the same amount
    std::uint64_t repeated = 0;    // commands that ended without an answer of enough validators
    std::uint64_t killed = 0;      // commands
    std::uint64_t restored = 0;    // copies, from the oldest backup
    std::uint64_t taken_over = 0;  // payments of one copy that the other one finished; after check()
    std::uint64_t frozen = 0;      // payments that were never done
  };

  // Makes the directories beside the network's, with one genesis account of a network without a wallet.
  CopiedWallet(Rig& rig, std::uint64_t account, std::uint64_t seed);

  // Returns when both copies have paid.
  [[nodiscard]] Task<void> race();
  // Each copy pays once more, and brings itself up to date. Then compares the account's certified chain with what was
  // called done, enters it into the book, and looks into both files.
  [[nodiscard]] Task<void> check(demo::DemoBook& book);

  [[nodiscard]] const Metrics& metrics() const { return metrics_; }
  [[nodiscard]] const Problems& problems() const { return problems_; }

 private:
  struct Plan {
    std::size_t copy = 0;
    std::uint64_t amount = 0;
    Duration later{};
    std::optional<Duration> kill_after;
  };
  [[nodiscard]] Plan plan_payment(std::size_t copy, std::uint64_t amount);
  Task<void> pay(Plan plan);
  Task<void> synchronise(std::size_t copy);
  void restore(std::size_t copy);

  Rig& rig_;
  protocol::Uid account_;
  zef::testing::SeededRng rng_;
  std::filesystem::path backup_;
  std::array<std::filesystem::path, 2> files_;
  std::uint64_t next_amount_ = 1;
  std::multiset<std::uint64_t> done_;
  Metrics metrics_;
  Problems problems_;
};

}  // namespace zef::networks
