// zef_sim: simulates whole networks, seed after seed, and prints what went wrong. Not part of the shipped program.
//
// The last line is one JSON object. Exit code 1: a violation, or a mutant that was not caught.
#include <fmt/core.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <iterator>

#include "base/check.h"
#include "base/keyed_hash.h"
#include "base/log.h"
#include "sim/mutant_check.h"
#include "sim/runner.h"

// Read by jemalloc when it starts: what a world gives back stays mapped for the next one. A page fault costs as much as
// the work on a page.
extern "C" const char* malloc_conf;  // NOLINT(readability-identifier-naming)
const char* malloc_conf =
    "narenas:1,thp:always,dirty_decay_ms:-1,muzzy_decay_ms:-1";  // NOLINT(misc-use-internal-linkage)

namespace {

using namespace zef::sim;

struct Flags {
  RunOptions run;
  std::uint64_t minutes = 0;
  bool json = false;
  bool all_mutants = false;
  bool search_all = false;
  bool all_controls = false;
  bool list_mutants = false;
  std::optional<std::uint64_t> hash_key;
};

std::string replay_command(const WorldOptions& world) {
  return fmt::format("replay: zef_sim --first {} --operations {}{}{}{} --trace", world.seed, world.operations,
                     world.validators ? fmt::format(" --validators {}", world.validators) : "",
                     world.scenario.empty() ? "" : " --scenario " + world.scenario,
                     world.mutant.empty() ? "" : " --mutant " + world.mutant);
}

void print_violations(const WorldResult& result, const Flags& flags) {
  for (const std::string& line : result.trace) fmt::print("  {}\n", line);
  for (const Violation& violation : result.violations)
    fmt::print("VIOLATION of {} at {:.3f} s: {}\n", violation.invariant,
               std::chrono::duration<double>(violation.at).count(), violation.what);
  WorldOptions world = flags.run.world;
  world.seed = result.seed;
  fmt::print("{}\n", replay_command(world));
}

int run_plain(const Flags& flags) {
  std::map<std::string, std::uint64_t> counters;
  std::uint64_t count = 0;
  const RunSummary summary = run_seeds(flags.run, [&](const WorldResult& result) {
    ++count;
    for (const auto& [name, value] : result.counters) counters[name] += value;
    if (!flags.json && (flags.run.seeds <= 20 || count % 20 == 0 || !result.violations.empty()))
      fmt::print("seed {}: {} operations, {} faults, {:.1f} s of virtual time, digest {:016x}\n", result.seed,
                 result.operations, result.faults, std::chrono::duration<double>(result.virtual_time).count(),
                 result.digest);
    if (!result.violations.empty() || flags.run.world.traced) print_violations(result, flags);
    std::fflush(stdout);
  });
  if (!flags.json)
    for (const auto& [name, value] : counters) fmt::print("  {:<44} {}\n", name, value);
  const auto per_second = [&](double seconds) { return static_cast<double>(summary.operations) / seconds; };
  fmt::print(
      "{{\"seeds\":{},\"operations\":{},\"faults\":{},\"violations\":{},\"seconds\":{:.1f},\"operations_per_second\":"
      "{:.0f},\"operations_per_cpu_second\":{:.0f}}}\n",
      summary.seeds, summary.operations, summary.faults, summary.violations, summary.seconds,
      per_second(summary.seconds), per_second(summary.cpu_seconds));
  return summary.violations == 0 ? 0 : 1;
}

void list_mutants() {
  for (const Mutant& mutant : mutants())
    fmt::print(
        "{}\t{}\t{}\n", mutant.name,
        mutant.unit_test.empty() ? std::string(mutant.world.invariant) : fmt::format("test {}", mutant.unit_test),
        mutant.fault);
}

void print_mutant(const MutantResult& result) {
  const Mutant& mutant = result.mutant;
  const PinnedWorld& world = mutant.world;
  switch (result.outcome) {
    case MutantResult::Outcome::caught:
      fmt::print("caught  {:<30} seed {:<3}  {}\n", mutant.name, result.seed, result.violation);
      if (result.seed != world.seed)
        fmt::print("STALE   {} seed {} replaces {}; run `make repin`\n", mutant.name, result.seed, world.seed);
      return;
    case MutantResult::Outcome::missed:
      fmt::print("MISSED  {}: no seed from 1 to {} violates {} with \"{}\"{}\n", mutant.name, mutant_seeds_max,
                 world.invariant, world.message, result.violation.empty() ? "" : "; also seen: " + result.violation);
      return;
    case MutantResult::Outcome::search_cut_off:
      fmt::print("MISSED  {}: seed {} does not violate {} with \"{}\"; `make repin` searches further\n", mutant.name,
                 world.seed, world.invariant, world.message);
      return;
    case MutantResult::Outcome::control_failed:
      fmt::print("FAILED  {}: its seed has a violation without the mutant: {}\n{}\n", mutant.name, result.violation,
                 replay_command(pinned_world(world, result.seed)));
      return;
  }
}

int run_mutants(const Flags& flags) {
  std::vector<Mutant> selected;
  std::ranges::copy_if(mutants(), std::back_inserter(selected), [&](const Mutant& mutant) {
    return mutant.unit_test.empty() && (flags.run.world.mutant.empty() || mutant.name == flags.run.world.mutant);
  });
  if (selected.empty()) {
    fmt::print(stderr, "zef_sim: a unit test catches '{}': use `make mutants`\n", flags.run.world.mutant);
    return 2;
  }
  const auto run = [&](std::span<const WorldOptions> worlds) { return run_worlds(worlds, flags.run.jobs); };
  const auto announce = [](const Mutant& mutant) {
    fmt::print("seed {} misses {}; searching for another\n", mutant.world.seed, mutant.name);
    std::fflush(stdout);
  };
  std::size_t caught = 0;
  std::size_t stale = 0;
  const std::uint64_t operations_max = flags.search_all ? UINT64_MAX : search_operations_max;
  const Controls controls = flags.all_controls ? Controls::of_all_seeds : Controls::of_new_seeds;
  for (const MutantResult& result : check_mutants(selected, run, operations_max, controls, announce)) {
    print_mutant(result);
    if (result.outcome != MutantResult::Outcome::caught) continue;
    ++caught;
    stale += result.seed != result.mutant.world.seed ? 1 : 0;
  }
  fmt::print("{{\"mutants\":{},\"caught\":{},\"stale_seeds\":{}}}\n", selected.size(), caught, stale);
  return caught == selected.size() ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  CLI::App app("Deterministic simulation of whole Zefchain networks");
  Flags flags;
  app.add_option("--seeds", flags.run.seeds, "How many seeds")->capture_default_str();
  app.add_option("--first", flags.run.world.seed, "The first seed")->capture_default_str();
  app.add_option("--operations", flags.run.world.operations, "Of each seed")->capture_default_str();
  app.add_option("--validators", flags.run.world.validators, "4 to 10; 0: by the seed")
      ->check(CLI::Range(0, 10))
      ->capture_default_str();
  app.add_option("--scenario", flags.run.world.scenario,
                 "calm, beyond_f, epochs, copies, single, collectors, pool, fleet, groups, rounds, flood, "
                 "storage, cooling, handover, contention, healing; by default everything")
      ->check(CLI::IsMember({"calm", "beyond_f", "epochs", "copies", "single", "collectors", "pool", "fleet", "groups",
                             "rounds", "flood", "storage", "cooling", "handover", "contention", "healing"}));
  app.add_option("--jobs", flags.run.jobs, "Seeds at a time; 0: as many as there are cores")->capture_default_str();
  app.add_option("--minutes", flags.minutes, "Soak: seed after seed for that long");
  app.add_flag("--trace", flags.run.world.traced, "Print what happened");
  app.add_option("--about", flags.run.world.about,
                 "Of the trace, only the lines with this, as in --about 'account 7 '");
  app.add_flag("--json", flags.json, "Print the last line only");
  app.add_option("--mutant", flags.run.world.mutant, "Break this rule; with --mutants, check only this mutant");
  app.add_flag("--mutants", flags.all_mutants, "Check that each mutant's pinned seed catches it");
  app.add_flag("--controls", flags.all_controls, "With --mutants, also check that each seed passes without its mutant");
  app.add_flag("--search-all", flags.search_all, "With --mutants, try 400 seeds for each mutant that its seed misses");
  app.add_flag("--list-mutants", flags.list_mutants, "Print each mutant with the invariant or test that catches it");
  app.add_option("--hash-key", flags.hash_key, "Of hash tables: a seed is the same run with any");
  CLI11_PARSE(app, argc, argv);
  if (flags.hash_key) zef::set_hash_key({*flags.hash_key, 0});
  zef::log::set_level(zef::log::Level::none);
  if (flags.list_mutants) {
    list_mutants();
    return 0;
  }
  if (flags.minutes > 0) {
    flags.run.time_max = std::chrono::minutes(flags.minutes);
    flags.run.seeds = ~std::uint64_t{0};
  }
  WorldOptions& world = flags.run.world;
  if (!mutants_built() && (flags.all_mutants || !world.mutant.empty())) {
    fmt::print(stderr, "zef_sim: this build has no mutants: use `make mutants`\n");
    return 2;
  }
  // Costly checks would stop many mutants before these reach the oracle under test.
  if (flags.all_mutants || !world.mutant.empty()) zef::costly_checks_enabled = false;
  if (!world.mutant.empty()) {
    const Mutant* mutant = find_mutant(world.mutant);
    if (!mutant) {
      fmt::print(stderr, "zef_sim: there is no mutant '{}': see --list-mutants\n", world.mutant);
      return 2;
    }
    if (world.scenario.empty()) world.scenario = mutant->world.scenario;
  }
  return flags.all_mutants ? run_mutants(flags) : run_plain(flags);
}
