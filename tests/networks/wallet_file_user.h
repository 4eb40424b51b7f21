// What people with wallets share, however many copies of the file they have: commands of `zef wallet` in processes of
// their own, and what the network and the file say about it in the end.
//
// Thread rule: the loop's thread.
#pragma once

#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "demo/demo_steps.h"
#include "rig.h"

namespace zef::networks {

// Problems are added to what the owner of the wallet collects.
using Problems = std::vector<std::string>;

// With one genesis account of a network without a wallet, and the passphrase of that network.
void make_wallet(Rig& rig, const std::filesystem::path& file, std::uint64_t account, Problems& problems);

struct WalletRun {
  std::optional<int> status;  // nothing if it was killed or did not start
  bool killed = false;        // as it was asked for
  std::string last_words;
};
// `zef wallet COMMAND...` on that file; killed (-9) after that time if it has not ended by then. One that never ends is a
// problem.
[[nodiscard]] Task<WalletRun> run_wallet(Rig& rig, std::filesystem::path file, std::vector<std::string> command,
                                         std::optional<Duration> kill_after, Problems& problems);

// The amounts that the account has paid by its certified chain, which is entered into the book. Anything but a
// single payment, with or without a tag, is a problem.
[[nodiscard]] Task<std::multiset<std::uint64_t>> paid_amounts(Rig& rig, protocol::Uid account, demo::DemoBook& book,
                                                              Problems& problems);

// The file agrees with the network, with nothing pending.
[[nodiscard]] Task<void> check_wallet(Rig& rig, std::filesystem::path file, protocol::Uid account, Problems& problems);

}  // namespace zef::networks
