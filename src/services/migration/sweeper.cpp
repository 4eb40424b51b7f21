#include "migration/sweeper.h"

#include <algorithm>
#include <array>
#include <bitset>

#include "base/parallel.h"
#include "migration/batch_migration.h"
#include "migration/member_listing.h"
#include "migration/pace.h"
#include "migration/unusual_accounts.h"

namespace zef::migration {
namespace {

constexpr std::size_t passes_max = Uid::depth_max + 4;  // a member that lags may get one generation of accounts in each
constexpr std::size_t listing_lanes = 32;               // shards at a time; a balancer serves as many for one client
constexpr std::size_t unusual_max = 100'000;            // of one listing; further ones wait for the next pass
constexpr Duration shard_wait = std::chrono::milliseconds(20);

enum class Work { count, bounds, all };

// One member's part in a pass.
struct Lister : MemberListings::Member {
  std::uint64_t listed = 0;
  std::uint64_t migrated = 0;
  std::vector<Uid> unusual{};  // listed, and not migrated in a batch
  std::vector<Uid> bound{};
  std::size_t fruitless = 0;  // accounts in a row

  [[nodiscard]] ValidatorConnection& validator() const { return link->validator(); }
};

// The migrations of one shard's pages. They make other members' listings of that shard outdated.
struct Migrations {
  std::uint32_t running = 0;
  std::uint32_t ended = 0;
};

struct SweepPass {
  SweepPass(QuorumDriver& quorum, Work work_in, bool insists_in)
      : listings(quorum, listing_lanes), work(work_in), insists(insists_in) {}

  MemberListings listings;
  Work work;
  bool insists;  // accounts move even if they become stuck
  std::vector<Lister> listers;
  std::array<Migrations, shard_count> migrations{};
  std::bitset<shard_count> done;
  std::set<Uid> handled;        // one at a time
  std::size_t fingerprint = 0;  // of the listed accounts
};

}  // namespace

struct Sweeper::Impl {
  Impl(QuorumDriver& quorum_in, BatchLinks* own_links, ValidatorConnection* own_in, Options options_in)
      : quorum(quorum_in),
        own(own_in),
        options(std::move(options_in)),
        plain_links(quorum),
        links(own_links != nullptr ? *own_links : plain_links),
        pace(quorum.executor(), options.accounts_per_second),
        batches(links),
        unusual(quorum, options, report) {}

  std::unique_ptr<SweepPass> begin_pass(Work work, bool insists = false);
  Task<void> run_pass(SweepPass& pass);
  Task<void> read_member(SweepPass& pass, Lister& lister);
  Task<void> read_shard(SweepPass& pass, Lister& lister, ShardId shard);
  Task<std::optional<ListingPage>> read_unswept(SweepPass& pass, Lister& lister, ShardId shard,
                                                std::optional<Uid> after);
  Task<void> migrate_page(SweepPass& pass, Lister& lister, ShardId shard, std::span<const Uid> accounts);
  Task<void> handle_unusual(SweepPass& pass, Lister& lister, Uid account);
  Task<void> handle_bound(SweepPass& pass, Lister& lister, Uid account);
  void note_done(SweepPass& pass, ShardId shard);
  void note_unheard();
  // An owner can leave any number of stuck accounts, and they must not hide others from the validator's own sweep.
  [[nodiscard]] bool is_full(const std::vector<Uid>& bound) const {
    return own == nullptr && bound.size() >= unusual_max;
  }
  // Without a change of seats, an account that opens during a pass is idle, and so needs no migration.
  [[nodiscard]] bool have_seats_changed(Epoch epoch) const {
    return same_seats_since(quorum.network(), epoch) > options.swept;
  }
  void show_progress() const {
    if (options.progress) options.progress(report);
  }

  QuorumDriver& quorum;
  ValidatorConnection* own;  // null: the sweep reads all listings
  Options options;
  BatchLinks plain_links;
  BatchLinks& links;
  Pace pace;
  BatchMigration batches;
  SweepReport report;
  UnusualAccounts unusual;
};

// A member that was silent in an earlier pass is not waited for again.
std::unique_ptr<SweepPass> Sweeper::Impl::begin_pass(Work work, bool insists) {
  auto pass = std::make_unique<SweepPass>(quorum, work, insists);
  report.epoch = pass->listings.epoch();
  for (BatchLink* link : own != nullptr ? std::vector{&links.to(*own)} : links.members(report.epoch)) {
    Lister& lister = pass->listers.emplace_back();
    lister.link = link;
    lister.is_silent = std::ranges::count(report.silent, link->validator().info().name) > 0;
  }
  for (const auto list : {&SweepReport::left, &SweepReport::unfinished, &SweepReport::stuck}) (report.*list).clear();
  report.silent.clear();
  report.lagging.clear();
  report.awaited.clear();
  return pass;
}

Task<void> Sweeper::Impl::run_pass(SweepPass& pass) {
  Executor& executor = quorum.executor();
  const std::size_t count = pass.listers.size();
  co_await in_parallel(executor, count, count, [&](std::size_t i) { return read_member(pass, pass.listers[i]); });
  for (Lister& lister : pass.listers) {
    if (lister.is_silent) report.silent.push_back(lister.validator().info().name);
    if (lister.unusual.size() >= unusual_max || is_full(lister.bound)) ++report.lagging[lister.validator().info().name];
    std::ranges::sort(lister.unusual);
    co_await in_parallel(executor, lister.unusual.size(), options.at_once,
                         [&](std::size_t i) { return handle_unusual(pass, lister, lister.unusual[i]); });
  }
  for (Lister& lister : pass.listers) {
    std::ranges::sort(lister.bound);
    co_await in_parallel(executor, lister.bound.size(), options.at_once,
                         [&](std::size_t i) { return handle_bound(pass, lister, lister.bound[i]); });
  }
}

Task<void> Sweeper::Impl::read_member(SweepPass& pass, Lister& lister) {
  // An opening in flight could reach a shard after its listing.
  if (pass.work == Work::all && have_seats_changed(pass.listings.epoch()))
    co_await in_parallel(quorum.executor(), shard_count, listing_lanes,
                         [&](std::size_t i) { return pass.listings.await_openings(lister, spread_shard(i)); });
  const std::size_t seats = quorum.network().in(pass.listings.epoch()).committee.size();
  const std::size_t first = std::size_t{shard_count} * lister.validator().index().value() / seats;
  co_await in_parallel(quorum.executor(), shard_count, listing_lanes, [&](std::size_t i) {
    return read_shard(pass, lister, spread_shard((first + i) % shard_count));
  });
  pass.listings.note_end(lister);
}

Task<void> Sweeper::Impl::read_shard(SweepPass& pass, Lister& lister, ShardId shard) {
  std::optional<Uid> after;
  for (bool more = pass.work != Work::bounds; more && !lister.is_silent && lister.unusual.size() < unusual_max;) {
    auto page = co_await read_unswept(pass, lister, shard, after);
    if (!page) co_return;
    lister.listed += page->accounts.size();
    for (const Uid& account : page->accounts) pass.fingerprint += std::hash<Uid>()(account);
    if (pass.work == Work::all) co_await migrate_page(pass, lister, shard, page->accounts);
    after = std::move(page->more_after);
    more = after.has_value();
  }
  after.reset();
  for (bool more = pass.work != Work::count; more && !is_full(lister.bound);) {
    auto page = co_await pass.listings.read(lister, shard, list_bound, after);
    if (!page) co_return;
    std::ranges::move(page->accounts, std::back_inserter(lister.bound));
    after = std::move(page->more_after);
    more = after.has_value();
  }
  if (!lister.is_silent) note_done(pass, shard);
}

// An outdated page is read again, but only once, because a faulty member can cause migrations at will.
Task<std::optional<ListingPage>> Sweeper::Impl::read_unswept(SweepPass& pass, Lister& lister, ShardId shard,
                                                             std::optional<Uid> after) {
  const Migrations& migrations = pass.migrations[shard.value()];
  const std::uint32_t ended_before = migrations.ended;
  auto page = co_await pass.listings.read(lister, shard, list_unswept, after);
  if (!page || page->accounts.empty() || (migrations.running == 0 && migrations.ended == ended_before)) co_return page;
  for (const std::uint32_t ended = migrations.ended; migrations.running > 0 && migrations.ended == ended;)
    co_await sleep_for(quorum.executor(), shard_wait);
  co_return co_await pass.listings.read(lister, shard, list_unswept, std::move(after));
}

Task<void> Sweeper::Impl::migrate_page(SweepPass& pass, Lister& lister, ShardId shard, std::span<const Uid> accounts) {
  if (accounts.empty()) co_return;
  Migrations& migrations = pass.migrations[shard.value()];
  ++migrations.running;
  while (!accounts.empty()) {
    const auto batch = accounts.first(std::min(accounts.size(), pace.burst(batch_queries_max)));
    accounts = accounts.subspan(batch.size());
    co_await pace.turns(batch.size());
    const std::vector<std::size_t> moved = co_await batches.migrate(shard, batch);
    for (std::size_t i = 0; i < batch.size(); ++i)
      if (moved[i] == 0) lister.unusual.push_back(batch[i]);
    const auto count = batch.size() - static_cast<std::size_t>(std::ranges::count(moved, 0U));
    report.moved += count;
    lister.migrated += count;
    pass.listings.note_migrated(lister, count);
    show_progress();
  }
  --migrations.running;
  ++migrations.ended;
}

Task<void> Sweeper::Impl::handle_unusual(SweepPass& pass, Lister& lister, Uid account) {
  if (pass.handled.contains(account)) co_return;
  if (lister.fruitless >= options.at_once) {
    ++report.lagging[lister.validator().info().name];
    co_return;
  }
  pass.handled.insert(account);
  co_await pace.turn();
  const auto result = co_await unusual.migrate(lister.validator(), std::move(account), pass.insists);
  lister.fruitless = result == Handled::fruitless || result == Handled::lags ? lister.fruitless + 1 : 0;
  if (result == Handled::lags) ++report.lagging[lister.validator().info().name];
  lister.migrated += result == Handled::migrated ? 1 : 0;
  show_progress();
}

// Only a faulty member lists bounds of accounts that the others do not know.
Task<void> Sweeper::Impl::handle_bound(SweepPass& pass, Lister& lister, Uid account) {
  if (lister.fruitless >= options.at_once || !pass.handled.insert(account).second) co_return;
  co_await pace.turn();
  if (co_await unusual.settle_bound(std::move(account)) == Handled::fruitless) ++lister.fruitless;
  show_progress();
}

// A healer assumes that those of the other members advance like itself.
void Sweeper::Impl::note_done(SweepPass& pass, ShardId shard) {
  constexpr double assumed_max = 0.95;
  pass.done.set(shard.value());
  const double share = static_cast<double>(pass.done.count()) / shard_count;
  const double assumed = own != nullptr ? std::min(share * static_cast<double>(quorum.voters()), assumed_max) : 0;
  report.share_done = std::max({report.share_done, share, assumed});
  show_progress();
}

void Sweeper::Impl::note_unheard() {
  QuorumDriver& before = quorum.in(Epoch(report.epoch.value() - 1));
  for (std::size_t seat = 0; seat < before.size(); ++seat) {
    const ValidatorConnection& member = before.validator(seat);
    if (batches.has_missed(member) && !quorum.network().committee.is_member(member.info().public_key))
      report.unheard.insert(member.info().name);
  }
}

Sweeper::Sweeper(QuorumDriver& quorum, Options options)
    : impl_(std::make_unique<Impl>(quorum, nullptr, nullptr, std::move(options))) {}
Sweeper::Sweeper(BatchLinks& links, ValidatorConnection& own, Options options)
    : impl_(std::make_unique<Impl>(links.quorum(), &links, &own, std::move(options))) {}
Sweeper::Sweeper(Sweeper&&) noexcept = default;
Sweeper::~Sweeper() = default;

// A migration or a finished request may open accounts in any shard, so the last pass must have changed nothing. An empty
// listing is then complete: a member migrates a parent only after executing all that a quorum has acknowledged (E4).
// A healer does not see the migrations by the others, so it confirms such a pass with a second one.
Task<SweepReport> Sweeper::run() {
  SweepReport& report = impl_->report = {};
  co_await impl_->quorum.learn_epochs();
  std::optional<std::size_t> fingerprint;
  std::optional<Epoch> completed;  // by the pass before
  for (std::size_t number = 1;; ++number) {
    // The second pass insists, so that one careless owner cannot keep the previous committee running.
    const std::unique_ptr<SweepPass> pass = impl_->begin_pass(Work::all, number > 1);
    const std::uint64_t changes_before = report.finished + report.ended;
    co_await impl_->run_pass(*pass);
    report.share_done = 1;
    report.is_settled = report.finished + report.ended == changes_before &&
                        std::ranges::all_of(pass->listers, [](const Lister& it) { return it.migrated == 0; });
    const bool is_complete = report.is_settled && ((report.left.empty() && report.lagging.empty()) || pass->insists);
    const bool may_miss_child = impl_->own != nullptr && report.is_swept() && impl_->have_seats_changed(report.epoch);
    if (is_complete && (completed == report.epoch || !may_miss_child)) break;
    completed = is_complete ? std::optional(report.epoch) : std::nullopt;
    if (is_complete) continue;
    const bool repeats = pass->insists && std::exchange(fingerprint, pass->fingerprint) == pass->fingerprint;
    if (!repeats && number < passes_max) continue;
    for (const Lister& lister : pass->listers)
      if (lister.migrated > 0) report.lagging[lister.validator().info().name] += lister.migrated;
    break;
  }
  if (report.epoch != first_epoch) impl_->note_unheard();
  impl_->show_progress();
  co_return report;
}

Task<std::vector<std::optional<std::uint64_t>>> Sweeper::count() {
  impl_->report = {};
  co_await impl_->quorum.learn_epochs();
  const std::unique_ptr<SweepPass> pass = impl_->begin_pass(Work::count);
  std::vector<std::optional<std::uint64_t>> counts(impl_->quorum.size());
  co_await impl_->run_pass(*pass);
  for (const Lister& lister : pass->listers)
    if (!lister.is_silent) counts[lister.validator().index().value()] = lister.listed;
  co_return counts;
}

Task<SweepReport> Sweeper::settle_bounds() {
  impl_->report = {};
  const std::unique_ptr<SweepPass> pass = impl_->begin_pass(Work::bounds);
  if (impl_->report.epoch != first_epoch) co_await impl_->run_pass(*pass);
  co_return impl_->report;
}

}  // namespace zef::migration
