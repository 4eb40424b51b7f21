// Tests the auditor against a validator that forges alone, and against conspiracies (docs/internals/testing.md, "Forged publications").
// A seed gives the same trial in any run, so a run can be split with --first.
#include <fmt/format.h>

#include <CLI/CLI.hpp>

#include "base/testing/temp_directory.h"
#include "conspiracy_trial.h"
#include "trials.h"

namespace zef::forgeries {
namespace {

constexpr std::uint64_t seeds_per_real_run = 100;
constexpr std::uint64_t seeds_per_committee_run = 10;

struct Flags {
  std::uint64_t first = 1;
  std::uint64_t count = 200;
  std::string only;
  std::string program;
  std::filesystem::path keep;
  bool verbose = false;
};

void print_counts(std::string_view title, const auto& counts) {
  std::string line;
  for (const auto& [key, count] : counts) line += fmt::format("{}{}: {}", line.empty() ? "" : ", ", key, count);
  fmt::print("{}\n  {}\n", title, line);
}

struct Run {
  const Flags& flags;
  zef::testing::TempDirectory scratch{};
  std::filesystem::path directory = scratch.path() / "trial";
  Commands commands{flags.program};
  std::uint64_t failures = 0;

  void attempt(std::uint64_t seed, const auto& trial, const std::function<void()>& body) {
    try {
      body();
      if (flags.verbose) fmt::print("seed {}: {}\n", seed, trial.description());
    } catch (const std::exception& error) {
      ++failures;
      fmt::print("FAILED seed {}: {}\n  {}\n  {}\n", seed, error.what(), trial.description(), commands.transcript());
      if (flags.keep.empty()) return;
      using enum std::filesystem::copy_options;
      std::filesystem::create_directories(flags.keep);
      std::filesystem::copy(directory, flags.keep / fmt::format("{}-seed-{}", failures, seed),
                            recursive | overwrite_existing);
    }
  }
};

void run_lone_forgers(Run& run) {
  const Flags& flags = run.flags;
  Tally tally;
  std::optional<Trials> trials;
  for (std::uint64_t seed = flags.first; seed < flags.first + flags.count; ++seed) {
    const bool starts_real_run = (seed - 1) % seeds_per_real_run == 0;
    if (starts_real_run || !trials) trials.emplace((seed - 1) / seeds_per_real_run, run.directory, run.commands, tally);
    if (starts_real_run) run.attempt(seed, *trials, [&] { trials->run_honest(seed); });
    run.attempt(seed, *trials, [&] { trials->run_forgery(seed); });
  }
  fmt::print("{} forgeries: {} lies detected, {} that only lag; {} audits of real heads\n", tally.forgeries, tally.lies,
             tally.lagging, tally.honest_audits);
  print_counts("lies by age at the last audit", tally.lies_by_age);
  print_counts("lies by rule", tally.lies_by_rule);
  if (flags.count < seeds_per_real_run || tally.lies >= flags.count / 3) return;
  ++run.failures;
  fmt::print("FAILED: fewer than a third of the forgeries are detected lies\n");
}

void run_conspiracies(Run& run) {
  const Flags& flags = run.flags;
  std::map<int, std::uint64_t> by_status;
  std::optional<CommitteeRun> real;
  for (std::uint64_t seed = flags.first; seed < flags.first + flags.count; ++seed) {
    if ((seed - 1) % seeds_per_committee_run == 0 || !real) real.emplace((seed - 1) / seeds_per_committee_run);
    ConspiracyTrial trial(*real, seed, run.directory, run.commands);
    run.attempt(seed, trial, [&] { ++by_status[trial.run()]; });
  }
  print_counts(fmt::format("{} conspiracies, by exit status", flags.count), by_status);
}

int run_all(const Flags& flags) {
  Run run{flags};
  if (flags.only != "conspiracies") run_lone_forgers(run);
  if (flags.only != "alone") run_conspiracies(run);
  fmt::print("{} commands; {} failures\n", run.commands.count(), run.failures);
  if (run.failures > 0) fmt::print("repeat one with --first SEED --count 1 --keep DIRECTORY\n");
  return run.failures > 0 ? 1 : 0;
}

}  // namespace
}  // namespace zef::forgeries

int main(int argc, char** argv) {
  zef::forgeries::Flags flags;
  CLI::App app("Audit forged publications, and compare the results with what really happened");
  app.option_defaults()->always_capture_default();
  app.add_option("--first", flags.first, "Seed of the first forgery")->check(CLI::PositiveNumber);
  app.add_option("--count", flags.count, "Number of forgeries");
  app.add_option("--only", flags.only, "Run one kind of trial")->check(CLI::IsMember({"alone", "conspiracies"}));
  app.add_option("--program", flags.program, "Start this zef for each command. Default: run commands in this process")
      ->check(CLI::ExistingFile);
  app.add_option("--keep", flags.keep, "Copy the files of each failed trial into this new directory")
      ->check(CLI::NonexistentPath);
  app.add_flag("--verbose", flags.verbose, "Print each trial that passes");
  CLI11_PARSE(app, argc, argv);
  if (::access("/dev/shm", W_OK) == 0) ::setenv("TMPDIR", "/dev/shm", 0);  // mirrors and exports sync every file
  return zef::forgeries::run_all(flags);
}
