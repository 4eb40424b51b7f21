#include "audit/auditor.h"

#include <algorithm>

#include "audit/account_proof.h"
#include "audit/ledger_visit.h"
#include "audit/legacy_state.h"
#include "audit/source.h"
#include "base/parallel.h"

namespace zef::audit {

using namespace protocol;

struct Auditor::State {
  State(Environment environment, const Options& options) : work(environment, options.state_file, options.progress) {}

  Source* source_at(std::string_view url) {
    const auto found = std::ranges::find(sources, without_final_slashes(url),
                                         [](const Source& it) { return without_final_slashes(it.url()); });
    return found == sources.end() ? nullptr : &*found;
  }

  Source* source_of(const SourceState& state) {
    const auto found = std::ranges::find(sources, &state, &Source::state);
    return found == sources.end() ? nullptr : &*found;
  }

  Task<> locate_all() {
    const Epoch known = work.network.newest().epoch;
    co_await in_parallel(work.executor, sources.size(), sources.size(),
                         [this](std::size_t i) { return sources[i].locate(); });
    // One source may publish the epoch that adopts another's key.
    for (Source& source : sources)
      if (source.has_unknown_key() && work.network.newest().epoch != known) co_await source.locate();
  }

  Knowledge knowledge_of(const Claim& claim, const SourceState& source) {
    if (claim.kind == Claim::Kind::sent) return {};
    if (claim.kind == Claim::Kind::fees)
      return {.fees = source.replay.fees.share_of(work.network, claim.account),
              .ledger_fees = work.header.ledger.fees.share_of(work.network, claim.account),
              .supply = work.supply};
    if (!sender || sender->key.account != claim.sender) sender = work.accounts.load(account_key_of(claim.sender));
    if (claim.number >= sender->facts.size) return {.impossible = work.accounts.has_ended(*sender)};
    const View* view = sender->view_of(claim.source);
    const bool published = view != nullptr && claim.number < view->requests;
    return {.cause = work.accounts.fact(*sender, claim.number), .published = published, .paired = published};
  }

  Task<bool> keep(const Claim& claim) {
    const auto state =
        std::ranges::find(work.sources, claim.source, [](const SourceState& it) { return it.replay.id; });
    if (state == work.sources.end()) co_return false;  // its replay has started again
    Source* source = source_of(*state);
    if (source == nullptr) co_return true;
    if (work.only) co_return source->judge(claim, co_await single.knowledge_of(claim, *source));
    co_return source->judge(claim, knowledge_of(claim, *state));
  }

  Task<Result<void>> review() {
    if (!work.only) ZEF_CO_TRY(co_await work.ledger.settle(work.pace));
    sender.reset();
    for (Source& source : sources)
      if (source.state() != nullptr) source.begin_review();
    ZEF_CO_TRY(co_await work.claims.review(work.pace, [this](const Claim& claim) { return keep(claim); }));
    auto waiting = work.ledger.waiting();
    for (Source& source : sources)
      if (source.state() != nullptr) source.end_review(waiting[source.state()->replay.id]);
    is_reviewed = true;
    co_return work.file.status();
  }

  Report report() {
    Report report{.ledger_requests = work.header.ledger.requests};
    for (const std::string& url : urls) report.sources.emplace_back(source_at(url)->report()).url = url;
    const Committee& committee = work.network.newest().committee;
    unsigned __int128 weight = 0;
    for (const ValidatorInfo& member : committee.validators()) {
      const auto is_clean = [&](const SourceReport& it) {
        return it.key == member.public_key && it.verdict() == Verdict::clean;
      };
      if (std::ranges::any_of(report.sources, is_clean)) weight += member.weight;
    }
    report.quorum = weight >= committee.quorum();
    return report;
  }

  Workspace work;
  std::vector<std::string> urls;  // as given; some may name one source
  std::deque<Source> sources;
  AccountAudit single{work, sources};
  std::optional<AccountRecord> sender;  // of the last claim
  bool is_reviewed = false;
};

Auditor::Auditor(std::unique_ptr<State> state) : state_(std::move(state)) {}
Auditor::Auditor(Auditor&&) noexcept = default;
Auditor::~Auditor() = default;

Result<Auditor> Auditor::open(Executor& executor, const Genesis& genesis, const Network& network,
                              std::vector<Location> locations, Options options) {
  ZEF_CHECK(options.state_file.empty() || !options.account);
  const Environment environment{executor, genesis, network};
  if (!options.state_file.empty()) ZEF_TRY(migrate_legacy_state(environment, options.state_file));
  auto state = std::make_unique<State>(environment, options);
  ZEF_TRY(state->work.load());
  if (locations.size() > 1) state->work.delay_max = options.delay_max;
  if (options.account) state->work.only = account_key_of(*options.account);
  for (Location& location : locations) {
    state->urls.push_back(location.url);
    if (state->source_at(location.url) == nullptr) state->sources.emplace_back(state->work, std::move(location));
  }
  return Auditor(std::move(state));
}

bool Auditor::has_lasting_fault() const { return std::ranges::any_of(state_->sources, &Source::has_faults); }

Task<Result<Report>> Auditor::advance() {
  State& state = *state_;
  co_await state.locate_all();
  bool has_news = !state.is_reviewed;
  for (Source& source : state.sources) has_news |= co_await source.read();
  for (Source& source : state.sources)
    for (SourceState& other : state.work.sources) {
      Source* named = state.source_of(other);
      co_await source.link_with(other, named != nullptr ? named->reader() : nullptr);
    }
  if (has_news) ZEF_CO_TRY(co_await state.review());
  bool restarted = false;
  for (Source& source : state.sources) restarted |= co_await source.read_further_back();
  if (restarted) ZEF_CO_TRY(co_await state.review());
  for (Source& source : state.sources) source.clear_caches();
  if (has_news || restarted || has_lasting_fault()) ZEF_CO_TRY(state.work.commit());
  ZEF_CO_TRY(state.work.file.status());
  co_return state.report();
}

Task<Result<books::AccountRow>> Auditor::prove_account(Report& report) {
  ZEF_CO_TRY_ASSIGN(auto& proof, co_await state_->single.prove());
  report = state_->report();
  if (report.verdict() != Verdict::faulty) report.gaps = std::move(proof.gaps);
  if (!proof.is_known && report.verdict() == Verdict::clean)
    co_return fail(ErrorKind::not_found, "no data is published for account " + proof.state.account.text() + " yet");
  co_return std::move(proof.state);
}

Task<Result<void>> Auditor::visit_ledger(LedgerVisitor visitor) {
  const SourceState* first = state_->sources.front().state();
  return audit::visit_ledger(state_->work, first != nullptr ? first->replay.id : 0, std::move(visitor));
}

}  // namespace zef::audit
