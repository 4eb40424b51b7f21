#include "migration/sweeper.h"

#include <algorithm>
#include <iterator>

#include "base/parallel.h"
#include "migration/scope_sweep.h"

namespace zef::migration {
namespace {

constexpr int passes_max = 4;              // the last one only reports
constexpr std::size_t left_max = 100'000;  // a pass gives up after so many failures
constexpr std::size_t lanes_max = 16;
constexpr std::uint64_t active_first_from = 2048;         // accounts; a smaller network is swept within seconds
constexpr std::uint64_t active_accounts_max = 2'000'000;  // about what a worker keeps in memory by default

}  // namespace

Sweeper::Sweeper(QuorumDriver& quorum, Options options)
    : context_(std::make_unique<SweepContext>(quorum, std::move(options))) {}
Sweeper::Sweeper(Sweeper&&) noexcept = default;
Sweeper::~Sweeper() = default;

Task<std::vector<std::optional<std::uint64_t>>> Sweeper::count() {
  QuorumDriver& quorum = context_->quorum;
  co_await quorum.learn_epochs();
  co_return co_await count_accounts(quorum, quorum.network().epoch);
}

// An account of one scope may open one in another scope and an earlier epoch. So the last pass must have changed nothing.
Task<SweepReport> Sweeper::run() {
  SweepReport& report = context_->report;
  co_await context_->quorum.learn_epochs();
  std::uint64_t accounts = co_await context_->settle_effects();
  if (accounts >= active_first_from && context_->quorum.network().epoch > first_epoch) {
    co_await run_pass(std::min(accounts, active_accounts_max), &ScopeSweep::sweep_active);
    const Committee& committee = context_->quorum.network().committee;
    Weight unheard = 0;
    for (const ValidatorInfo& it : committee.validators())
      unheard += std::ranges::count(report.silent, it.name) > 0 ? it.weight : 0;
    report.active_done = unheard <= committee.faulty_max();
    context_->show_progress();
  }
  for (int pass = 1; pass < passes_max; ++pass) {
    const std::uint64_t before = context_->changes + report.finished;
    const std::size_t scopes = co_await run_pass(accounts, &ScopeSweep::sweep, pass == 1);
    report.share_done = 1;
    if (scopes == 1 || context_->changes + report.finished == before) co_return report;
    accounts = co_await context_->settle_effects();
  }
  co_await report_remaining(accounts);
  co_return report;
}

Task<SweepReport> Sweeper::settle_bounds() {
  co_await run_pass(0, &ScopeSweep::finish_bound_accounts);
  co_return context_->report;
}

// A silent validator is waited for once in a pass.
Task<std::size_t> Sweeper::run_pass(std::uint64_t accounts, Step step, bool counts_progress) {
  SweepReport& report = context_->report;
  for (const auto list : {&SweepReport::left, &SweepReport::unfinished, &SweepReport::stuck}) (report.*list).clear();
  report.silent.clear();
  report.lagging.clear();
  report.awaits_old_members = false;
  const std::uint64_t in_memory = context_->options.accounts_in_memory;
  const auto scopes = split_shards(accounts, accounts < in_memory ? in_memory : in_memory / lanes_max);
  const std::size_t lanes =
      std::clamp<std::uint64_t>(in_memory / (accounts / scopes.size() + 1), 1, std::min(lanes_max, scopes.size()));
  std::vector<CensusScope> spread;  // so that the scopes in progress lie far apart
  const std::size_t stride = (scopes.size() + lanes - 1) / lanes;
  for (std::size_t first = 0; first < stride; ++first)
    for (std::size_t i = first; i < scopes.size(); i += stride) spread.push_back(scopes[i]);
  const double weight = counts_progress ? 1.0 / static_cast<double>(scopes.size()) : 0;
  co_await in_parallel(context_->quorum.executor(), spread.size(), lanes,
                       [&](std::size_t i) { return run_scope(spread[i], lanes, step, weight); });
  co_return scopes.size();
}

Task<void> Sweeper::run_scope(CensusScope scope, std::size_t lanes, Step step, double weight) {
  SweepReport& all = context_->report;
  if (all.left.size() >= left_max) co_return;
  scope.skipped = all.silent;
  ScopeSweep sweep(*context_, std::move(scope), lanes, weight);
  co_await (sweep.*step)();
  SweepReport& found = sweep.found();
  for (const auto list : {&SweepReport::left, &SweepReport::unfinished, &SweepReport::stuck})
    std::ranges::move(found.*list, std::back_inserter(all.*list));
  for (const auto& [name, count] : found.lagging) all.lagging[name] += count;
  for (std::string& name : found.silent)
    if (std::ranges::count(all.silent, name) == 0) all.silent.push_back(std::move(name));
  all.awaits_old_members |= found.awaits_old_members;
}

// Keeps the findings of the last pass, which have better reasons.
Task<void> Sweeper::report_remaining(std::uint64_t accounts) {
  SweepReport last = context_->report;
  co_await run_pass(accounts, &ScopeSweep::list_remaining);
  std::set<Uid> reported;
  for (const SweepReport::Left& it : last.left) reported.insert(it.account);
  for (SweepReport::Left& it : context_->report.left)
    if (!reported.contains(it.account)) last.left.push_back(std::move(it));
  for (std::string& name : context_->report.silent)
    if (std::ranges::count(last.silent, name) == 0) last.silent.push_back(std::move(name));
  context_->report = std::move(last);
}

}  // namespace zef::migration
