// What the programs share that try a network out for a long time. The seed decides who is killed and when, not what the
// machine makes of it; the last line of the output is one JSON object; exit status 1 if anything did not hold.
//
// Thread rule: the main thread.
#pragma once

#include <fmt/core.h>

#include <string_view>

#include "net/flow.h"
#include "rig.h"
#include "terminal/command.h"

namespace zef::networks {

struct TrialFlags {
  std::uint64_t seed = net::SystemRng().below(1'000'000'000);
  bool keep = false;

  void add_to(CLI::App& app) {
    app.add_option("--seed", seed, "Who is killed and when; without it, at random");
    app.add_flag("--keep", keep, "Leave the folder, with the logs, where it is");
  }
};

// Starts a network in a directory of its own and runs a Test(rig, flags) on it, which has run(), metrics() and problems().
// `options_in` says which network, told the directory.
template <class Test, class Flags, class Options>
int run_trial(std::string_view program, const Flags& flags, Options options_in) {
  TempDirectory directory;
  if (flags.keep) directory.keep();
  terminal::print_err(fmt::format("seed {}; the network is in {}\n", flags.seed, directory.path().string()));
  auto rig = Rig::open(directory.path() / "net", options_in(directory.path()));
  const auto started = rig ? net::run_flow((*rig)->loop, (*rig)->network->start()) : std::unexpected(rig.error());
  if (!started) {
    terminal::print_err(started.error().message + "\n");
    return 1;
  }
  Test test(**rig, flags);
  const bool held = net::run_flow((*rig)->loop, test.run());
  for (const std::string& problem : test.problems()) terminal::print_err("FAILED: " + problem + "\n");
  if (!held) terminal::print_err(fmt::format("the same once more: {} --seed {} --keep\n", program, flags.seed));
  terminal::print_json(test.metrics());
  return held ? 0 : 1;
}

}  // namespace zef::networks
