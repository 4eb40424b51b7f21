#include "migration/history_upload.h"

#include "client/quorum/quorum_impl.h"
#include "migration/batch_testimonies.h"

namespace zef::migration {
namespace {

constexpr int submissions_max = 4;    // of one page, while the validator asks for epochs or testimonies
constexpr int useless_pages_max = 2;  // from one source, in one upload
constexpr Duration avoided_min = std::chrono::seconds(10);
constexpr Duration avoided_max = std::chrono::minutes(5);

// Counts a read for as long as it runs, even if it is cancelled.
class Reading {
 public:
  explicit Reading(std::size_t& reads) : reads_(++reads) {}
  Reading(const Reading&) = delete;
  Reading& operator=(const Reading&) = delete;
  ~Reading() { --reads_; }

 private:
  std::size_t& reads_;
};

}  // namespace

// One read from one source.
struct HistoryUpload::Page {
  Source* source;
  std::vector<HistoryGoal*> goals{};
  std::vector<Proof> proofs{};
  std::vector<HistoryGoal*> owners{};  // of each proof
  bool failed = false;
};

HistoryUpload::HistoryUpload(BatchLinks& links, ValidatorConnection& target,
                             const std::vector<HistorySource*>& preferred, const std::vector<HistorySource*>& others,
                             UploadCounts& counts, OnAvoided on_avoided)
    : links_(links), target_(links.to(target)), counts_(counts), on_avoided_(std::move(on_avoided)) {
  for (HistorySource* source : preferred) sources_.push_back({source, true});
  for (HistorySource* source : others) sources_.push_back({source, false});
}

Task<Result<void>> HistoryUpload::read_states(ShardId shard, std::span<HistoryGoal> goals) {
  std::vector<BatchedQuery> queries;
  for (const HistoryGoal& goal : goals) queries.emplace_back(QueryAccount{goal.account, {}});
  const Batch batch(shard, std::move(queries));
  ZEF_CO_TRY_ASSIGN(auto& answers, co_await target_.ask(batch));
  for (std::size_t i = 0; i < goals.size(); ++i) {
    if (auto* state = std::get_if<SignedAccountState>(&answers[i])) goals[i].known = std::move(*state);
    if (auto* refused = std::get_if<Refused>(&answers[i]); refused && is_transient(refused->why))
      goals[i].refusal = std::move(refused->why);
  }
  co_return Result<void>{};
}

// Every page advances an account or rules out a source for it, so this ends.
Task<Result<void>> HistoryUpload::upload(ShardId shard, std::span<HistoryGoal> goals) {
  std::vector<std::vector<bool>> tried(sources_.size(), std::vector<bool>(goals.size()));
  std::vector<int> useless_pages(sources_.size());
  while (auto page = next_page(goals, tried)) {
    std::vector<SequenceNumber> before;
    for (const HistoryGoal* goal : page->goals) before.push_back(goal->known->state.next);
    co_await read(shard, *page);
    if (!page->proofs.empty()) ZEF_CO_TRY(co_await submit(shard, *page));
    // A source may skip any account when it runs out of budget, so only an empty page shows that it lacks them. One that
    // keeps sending useless proofs would be asked once for each account, and so counts as failed.
    const auto number = static_cast<std::size_t>(page->source - sources_.data());
    const auto has_advanced = [&](std::size_t i) { return page->goals[i]->known->state.next > before[i]; };
    bool is_useful = false;
    for (std::size_t i = 0; i < before.size(); ++i) is_useful |= has_advanced(i);
    if (!page->owners.empty() && !is_useful) page->failed = ++useless_pages[number] >= useless_pages_max;
    for (std::size_t i = 0; i < before.size(); ++i) {
      HistoryGoal* goal = page->goals[i];
      const bool was_supplied = std::ranges::binary_search(page->owners, goal);
      counts_.requests += goal->known->state.next.value() - before[i].value();
      if (has_advanced(i))
        goal->advanced = true;
      else if (page->failed || page->owners.empty() || was_supplied)
        tried[number][static_cast<std::size_t>(goal - goals.data())] = true;
    }
  }
  co_return Result<void>{};
}

// The least busy source gets the page, so a slow one gets few.
std::optional<HistoryUpload::Page> HistoryUpload::next_page(std::span<HistoryGoal> goals,
                                                            std::vector<std::vector<bool>>& tried) {
  const MonotonicTime now = links_.quorum().executor().now();
  const auto rank = [now](const Source& it) {
    return std::tuple(now < it.avoided_until, !it.preferred, it.reads, it.last_turn);
  };
  std::optional<Page> best;
  for (std::size_t number = 0; number < sources_.size(); ++number) {
    if (best && rank(*best->source) <= rank(sources_[number])) continue;
    Page page{&sources_[number]};
    for (std::size_t i = 0; i < goals.size() && page.goals.size() < batch_queries_max; ++i)
      if (goals[i].is_open() && !goals[i].is_reached() && !tried[number][i]) page.goals.push_back(&goals[i]);
    if (!page.goals.empty()) best = std::move(page);
  }
  if (best) best->source->last_turn = ++turns_;
  return best;
}

// Keeps the proofs that were asked for, and that continue each other by their numbers.
Task<void> HistoryUpload::read(ShardId shard, Page& page) {
  Executor& executor = links_.quorum().executor();
  std::vector<HistoryCursor> cursors;
  for (const HistoryGoal* goal : page.goals) cursors.push_back({goal->account, goal->known->state.next});
  const MonotonicTime began = executor.now();
  const Reading reading(page.source->reads);
  auto proofs = co_await page.source->history->read(shard, cursors);
  if (!proofs || executor.now() - began > links_.quorum().options().query_time_max)
    avoid(*page.source, proofs ? "it is slow" : proofs.error().message);
  if (!proofs) {
    page.failed = true;
    source_error_ = std::move(proofs.error());
    co_return;
  }
  std::size_t at = 0;
  for (Proof& proof : *proofs) {
    while (at < cursors.size() && cursors[at].account < proof.account) ++at;
    if (at == cursors.size()) break;
    const auto form = form_of(proof);
    SequenceNumber& next = cursors[at].from;
    if (!form || cursors[at].account != proof.account || next >= page.goals[at]->end ||
        form->front().request->sequence_number > next || form->back().request->sequence_number < next)
      continue;
    next = SequenceNumber(form->back().request->sequence_number.value() + 1);
    page.proofs.push_back(std::move(proof));
    page.owners.push_back(page.goals[at]);
  }
}

Task<Result<void>> HistoryUpload::submit(ShardId shard, Page& page) {
  std::vector<BatchedQuery> queries;
  for (Proof& proof : page.proofs) queries.emplace_back(SubmitProof{std::move(proof)});
  counts_.proofs += queries.size();
  for (int submissions = 1;; ++submissions) {
    const Epoch trusted_from = trusted_from_;
    co_await add_testimonies(links_, shard, trusted_from, queries);
    Batch batch(shard, std::move(queries));
    ZEF_CO_TRY_ASSIGN(auto& answers, co_await target_.ask(batch));
    std::optional<Refusal> curable, earlier;
    for (std::size_t i = 0; i < answers.size(); ++i) {
      HistoryGoal& goal = *page.owners[i];
      if (i == 0 || page.owners[i - 1] != &goal) earlier = std::exchange(goal.refusal, std::nullopt);
      auto* state = std::get_if<SignedAccountState>(&answers[i]);
      if (state != nullptr && state->state.next > goal.known->state.next) earlier.reset();
      if (state != nullptr && state->state.next >= goal.known->state.next) goal.known = std::move(*state);
      auto* refused = std::get_if<Refused>(&answers[i]);
      if (refused == nullptr || goal.refusal) continue;
      if (holds_any<WrongEpoch, TestimonyNeeded>(refused->why)) curable = refused->why;
      const bool is_invalid = holds_any<InvalidCertificate, Malformed>(refused->why);
      if (is_invalid) avoid(*page.source, describe(refused->why));
      // A forged proof must not hide why a valid one was refused.
      goal.refusal = is_invalid && earlier ? *earlier : std::move(refused->why);
    }
    if (!curable || submissions == submissions_max || !co_await learn_from(*curable, trusted_from))
      co_return Result<void>{};
    queries = std::move(batch.queries);
  }
}

// Whether another submission may succeed. `trusted_from`: for which the refused one had testimonies.
Task<bool> HistoryUpload::learn_from(const Refusal& refusal, Epoch trusted_from) {
  QuorumDriver& quorum = links_.quorum();
  if (const auto* needed = std::get_if<TestimonyNeeded>(&refusal)) {
    if (needed->from > quorum.network().newest().epoch) co_await quorum.learn_epochs();
    trusted_from_ = std::clamp(needed->from, trusted_from_, quorum.network().newest().epoch);
    co_return trusted_from_ > trusted_from;
  }
  const Epoch known = std::get<WrongEpoch>(refusal).current;
  if (known >= quorum.network().newest().epoch) co_return false;
  target_.validator().knows_at_most(known);
  if (!co_await quorum.teach(target_.validator())) co_return false;
  co_await sleep_for(quorum.executor(), quorum.options().straggler_time);  // its other workers check their store
  co_return true;
}

// The pages that were in flight together count once.
void HistoryUpload::avoid(Source& source, const std::string& why) {
  const MonotonicTime now = links_.quorum().executor().now();
  if (now < source.avoided_until) return;
  if (source.preferred && on_avoided_) on_avoided_(*source.history, why);
  const bool is_relapse = now < source.avoided_until + avoided_max;
  source.avoided_for = std::clamp(is_relapse ? 2 * source.avoided_for : Duration::zero(), avoided_min, avoided_max);
  source.avoided_until = now + source.avoided_for;
}

Task<std::optional<std::uint64_t>> HistoryUpload::wait_for_openings() {
  Executor& executor = links_.quorum().executor();
  const DriverOptions& options = links_.quorum().options();
  const bool is_member = links_.quorum().network().committee.is_member(target_.validator().info().public_key);
  std::optional<std::uint64_t> least;
  const auto stall_max = [&] { return least && !is_member ? options.operation_time_max : 2 * options.effect_time_max; };
  for (MonotonicTime shrunk = executor.now(); executor.now() - shrunk < stall_max();) {
    const auto totals = co_await target_.validator().totals(options.query_time_max);
    if (totals && (!least || totals->effects_waiting < *least)) {
      least = totals->effects_waiting;
      shrunk = executor.now();
    }
    if (least == 0) break;
    co_await sleep_for(executor, std::chrono::milliseconds(50));
  }
  co_return least;
}

}  // namespace zef::migration
