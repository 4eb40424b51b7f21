// Tests the auditor against a validator that forges its publications (docs/internals/simulation.md, "Forged publications").
// A seed gives the same trial in any run, so a run can be split with --first.
#include <fmt/format.h>

#include <CLI/CLI.hpp>

#include "base/testing/temp_directory.h"
#include "trials.h"

namespace zef::forgeries {
namespace {

constexpr std::uint64_t seeds_per_real_run = 100;

struct Flags {
  std::uint64_t first = 1;
  std::uint64_t count = 200;
  std::string program;
  std::filesystem::path keep;
  bool verbose = false;
};

void print_counts(std::string_view title, const auto& counts) {
  std::string line;
  for (const auto& [key, count] : counts) line += fmt::format("{}{}: {}", line.empty() ? "" : ", ", key, count);
  fmt::print("{}\n  {}\n", title, line);
}

int run(const Flags& flags) {
  const zef::testing::TempDirectory scratch;
  const std::filesystem::path directory = scratch.path() / "trial";
  Commands commands(flags.program);
  Tally tally;
  std::optional<Trials> trials;
  std::uint64_t failures = 0;
  const auto attempt = [&](void (Trials::*trial)(std::uint64_t), std::uint64_t seed) {
    try {
      (*trials.*trial)(seed);
      if (flags.verbose) fmt::print("seed {}: {}\n", seed, trials->description());
    } catch (const std::exception& error) {
      ++failures;
      fmt::print("FAILED seed {}: {}\n  {}\n  {}\n", seed, error.what(), trials->description(), commands.transcript());
      if (flags.keep.empty()) return;
      using enum std::filesystem::copy_options;
      std::filesystem::create_directories(flags.keep);
      std::filesystem::copy(directory, flags.keep / fmt::format("{}-seed-{}", failures, seed),
                            recursive | overwrite_existing);
    }
  };
  for (std::uint64_t seed = flags.first; seed < flags.first + flags.count; ++seed) {
    const bool starts_real_run = (seed - 1) % seeds_per_real_run == 0;
    if (starts_real_run || !trials) trials.emplace((seed - 1) / seeds_per_real_run, directory, commands, tally);
    if (starts_real_run) attempt(&Trials::run_honest, seed);
    attempt(&Trials::run_forgery, seed);
  }
  fmt::print("{} forgeries: {} lies detected, {} that only lag; {} audits of real heads; {} commands; {} failures\n",
             tally.forgeries, tally.lies, tally.lagging, tally.honest_audits, commands.count(), failures);
  print_counts("lies by age at the first audit with status 1", tally.lies_by_age);
  print_counts("lies by rule", tally.lies_by_rule);
  if (failures > 0) fmt::print("repeat one with --first SEED --count 1 --keep DIRECTORY\n");
  const bool is_too_tame = flags.count >= seeds_per_real_run && tally.lies < flags.count / 3;
  if (is_too_tame) fmt::print("FAILED: fewer than a third of the forgeries are detected lies\n");
  return failures > 0 || is_too_tame ? 1 : 0;
}

}  // namespace
}  // namespace zef::forgeries

int main(int argc, char** argv) {
  zef::forgeries::Flags flags;
  CLI::App app("Audit forged publications, and compare the results with what really happened");
  app.option_defaults()->always_capture_default();
  app.add_option("--first", flags.first, "Seed of the first forgery")->check(CLI::PositiveNumber);
  app.add_option("--count", flags.count, "Number of forgeries");
  app.add_option("--program", flags.program, "Start this zef for each command. Default: run commands in this process")
      ->check(CLI::ExistingFile);
  app.add_option("--keep", flags.keep, "Copy the files of each failed trial into this new directory")
      ->check(CLI::NonexistentPath);
  app.add_flag("--verbose", flags.verbose, "Print each trial that passes");
  CLI11_PARSE(app, argc, argv);
  if (::access("/dev/shm", W_OK) == 0) ::setenv("TMPDIR", "/dev/shm", 0);  // mirrors and exports sync every file
  return zef::forgeries::run(flags);
}
