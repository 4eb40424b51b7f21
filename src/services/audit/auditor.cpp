#include "audit/auditor.h"

#include <fmt/format.h>

#include <algorithm>

#include "audit/account_proof.h"
#include "audit/claim_knowledge.h"
#include "audit/ledger_visit.h"
#include "audit/legacy_state.h"
#include "audit/readers.h"

namespace zef::audit {

using namespace protocol;

namespace {

constexpr Duration reading_time_max = std::chrono::minutes(1);  // until a source that is still read is no longer clean

// Sources on an unconfirmed side are not clean. If two sides are confirmed, the committee has equivocated, and none is.
void note_conflicts(AuditResult& report) {
  for (SourceReport& source : report.sources) {
    const auto is_concerned = [&](const SourceConflict& conflict) {
      const auto is_its_loss = [&](const SourceConflict::Side& side) {
        return !side.confirmed && std::ranges::count(side.urls, without_final_slashes(source.url)) > 0;
      };
      return std::ranges::count(conflict.sides, true, &SourceConflict::Side::confirmed) > 1 ||
             std::ranges::any_of(conflict.sides, is_its_loss);
    };
    if (const auto conflict = std::ranges::find_if(report.conflicts, is_concerned); conflict != report.conflicts.end())
      source.gaps.push_back(fmt::format("the sources conflict in {}, so this history is in doubt", conflict->what));
  }
}

}  // namespace

struct Auditor::State {
  State(AuditEnvironment environment, const Options& options)
      : work(environment, options.state_file, options.progress) {}

  Source* source_at(std::string_view url) {
    const auto found = std::ranges::find(sources, without_final_slashes(url),
                                         [](const Source& it) { return without_final_slashes(it.url()); });
    return found == sources.end() ? nullptr : &*found;
  }

  Source* source_of(const SourceState& state) {
    const auto found = std::ranges::find(sources, &state, &Source::state);
    return found == sources.end() ? nullptr : &*found;
  }

  Task<bool> keep(const AccountClaim& claim, ClaimKnowledge& knowledge) {
    const auto state =
        std::ranges::find(work.sources, claim.source, [](const SourceState& it) { return it.replay.id; });
    if (state == work.sources.end()) co_return false;  // its replay has started again
    Source* source = source_of(*state);
    if (source == nullptr) co_return true;
    if (work.only) co_return source->judge(claim, co_await single.knowledge_of(claim, *source));
    co_return source->judge(claim, knowledge.of(claim, *state));
  }

  void set_witnesses() {
    std::map<SourceId, PublicKey> keys;
    for (const Source& source : sources)
      if (const SourceState* state = source.state(); state != nullptr && state->chain.key)
        keys.emplace(state->replay.id, *state->chain.key);
    work.witnesses.set_sources(std::move(keys));
    const Hash fingerprint = work.witnesses.fingerprint();
    has_new_witnesses |= std::exchange(work.header.witnesses, fingerprint) != fingerprint;
  }

  Task<Result<void>> review_claims() {
    ZEF_CO_TRY(co_await work.ledger.settle(work.pace));
    std::set<SourceId> dormant;
    for (const SourceState& state : work.sources) {
      if (Source* source = source_of(state))
        source->begin_review();
      else
        dormant.insert(state.replay.id);
    }
    ClaimKnowledge knowledge(work);
    ZEF_CO_TRY(co_await work.claims.review(work.pace, std::move(dormant),
                                           [&](const AccountClaim& claim) { return keep(claim, knowledge); }));
    outside = explain_waiting(work);
    for (Source& source : sources)
      if (source.state() != nullptr) source.end_review(outside.by_source[source.state()->replay.id]);
    co_return work.file.status();
  }

  // Judges and saves what was read. No source reads meanwhile.
  Task<Result<void>> review() {
    if (work.epochs_conflict) co_return work.file.status();
    const MonotonicTime began = work.executor.now();
    work.has_all_epochs = std::ranges::all_of(sources, &Source::has_shared_epochs);
    for (Source& source : sources)
      if (!readers->busy_for(source)) co_await source.check_links();
    bool has_news = !std::exchange(is_reviewed, true);
    for (Source& source : sources) has_news |= source.take_news();
    set_witnesses();
    if (std::exchange(has_new_witnesses, false)) {
      has_news = true;
      co_await work.ledger.reconsider_all(work.pace);
    }
    if (has_news) ZEF_CO_TRY(co_await review_claims());
    if (has_news || has_lasting_fault()) ZEF_CO_TRY(work.commit());
    readers->resume(work.executor.now() - began);
    co_return work.file.status();
  }

  [[nodiscard]] bool has_lasting_fault() const {
    return work.epochs_conflict || !outside.conflicts.empty() ||
           std::ranges::any_of(sources, &Source::has_lasting_fault);
  }

  // Signatures cannot tell which chain of epochs is real, so this is all that the audit reports.
  [[nodiscard]] AuditResult report_epoch_conflict() const {
    AuditResult report;
    for (const std::string& url : urls)
      report.sources.push_back({.url = url, .gaps = {"not audited, because the sources publish different epochs"}});
    for (std::size_t i = 0; report.conflicts.empty(); ++i) {
      SourceConflict conflict{.rule = "epoch", .what = fmt::format("epoch {}", i + 1)};
      if (i < saved_epochs.size()) conflict.add(hash_of(saved_epochs[i].what.next), std::string(saved_audit), false);
      for (const Source& source : sources)
        if (i < source.epochs().size()) conflict.add(hash_of(source.epochs()[i].what.next), source.url(), false);
      const auto& known = work.network.epochs->decisions();
      ZEF_CHECK(i < known.size());
      if (const Hash hash = hash_of(known[i].what.next);
          std::ranges::count(conflict.sides, hash, &SourceConflict::Side::hash) == 0)
        conflict.add(hash, "the known epochs", false);
      if (conflict.sides.size() > 1) report.conflicts.push_back(std::move(conflict));
    }
    return report;
  }

  // A pass begins by forgetting what was wrong in the previous one, so only its end can make a source clean again.
  SourceReport report_on(const Source& source) {
    SourceReport its = source.report();
    if (!readers->busy_for(source)) return finished.insert_or_assign(&source, std::move(its)).first->second;
    const auto earlier = finished.find(&source);
    if (earlier == finished.end() || earlier->second.verdict() == AuditVerdict::clean || its.statistics.faults > 0)
      return its;
    return earlier->second;
  }

  AuditResult report() {
    if (work.epochs_conflict) return report_epoch_conflict();
    AuditResult report{.conflicts = outside.conflicts,
                       .ledger_requests = work.header.ledger.requests,
                       .unconfirmed_requests = outside.unconfirmed};
    for (const std::string& url : urls) {
      const Source& source = *source_at(url);
      SourceReport& its = report.sources.emplace_back(report_on(source));
      its.url = url;
      if (const auto time = readers->busy_for(source);
          time && (time >= reading_time_max || its.verdict() == AuditVerdict::incomplete))
        its.gaps.push_back(fmt::format("still being read after {} s", *time / std::chrono::seconds(1)));
    }
    note_conflicts(report);
    std::vector<PublicKey> clean;
    for (const SourceReport& source : report.sources)
      if (source.key && source.verdict() == AuditVerdict::clean) clean.push_back(*source.key);
    const std::optional<std::uint64_t> since = quorum_since(work.network, clean);
    report.quorum = since.has_value();
    report.quorum_since_epoch = since.value_or(0);
    return report;
  }

  Workspace work;
  std::vector<std::string> urls;  // as given; some may name one source
  std::deque<Source> sources;
  AccountAudit single{work, sources};
  std::vector<Adoption> saved_epochs;
  OutsideLedger outside;                           // at the last review
  std::map<const Source*, SourceReport> finished;  // on each source's last pass that has ended
  bool is_reviewed = false;
  bool has_new_witnesses = false;  // since the ledger has settled
  std::optional<Readers> readers;  // last: its tasks use everything above
};

Auditor::Auditor(std::unique_ptr<State> state) : state_(std::move(state)) {}
Auditor::Auditor(Auditor&&) noexcept = default;
Auditor::~Auditor() = default;

Result<Auditor> Auditor::open(Executor& executor, const Genesis& genesis, const Network& network,
                              std::vector<Location> locations, Options options) {
  ZEF_CHECK((options.state_file.empty() && !options.delay_max) || !options.account);
  const AuditEnvironment environment{executor, genesis, network};
  if (!options.state_file.empty()) ZEF_TRY(migrate_legacy_state(environment, options.state_file));
  auto state = std::make_unique<State>(environment, options);
  ZEF_TRY(state->work.load());
  state->saved_epochs = state->work.header.epochs;
  if (options.account) {
    state->work.only = account_key_of(*options.account);
    state->work.ledger.ignore_effects();
  }
  for (Location& location : locations) {
    state->urls.push_back(location.url);
    if (state->source_at(location.url) == nullptr) state->sources.emplace_back(state->work, std::move(location));
  }
  state->set_witnesses();
  state->readers.emplace(state->work, state->sources, options.delay_max);
  return Auditor(std::move(state));
}

bool Auditor::has_lasting_fault() const { return state_->has_lasting_fault(); }

Task<Result<AuditResult>> Auditor::advance(Epoch confirmed) {
  State& state = *state_;
  ZEF_CHECK(confirmed <= state.work.network.newest().epoch);
  state.work.confirmed_epoch = confirmed;
  if (state.work.epochs_conflict) co_return state.report();
  co_await state.readers->read_news();
  ZEF_CO_TRY(co_await state.review());
  const auto is_fresh = [&](const Source& it) { return it.may_read_further_back() && !state.readers->busy_for(it); };
  if (std::ranges::any_of(state.sources, is_fresh)) {
    co_await state.readers->read_further_back();
    ZEF_CO_TRY(co_await state.review());
  }
  co_return state.report();
}

Task<Result<ProvenAccount>> Auditor::prove_account(AuditResult& report) {
  ZEF_CO_TRY(co_await state_->single.find_opening());
  report.validators_asked = std::exchange(report, state_->report()).validators_asked;
  ZEF_CO_TRY_ASSIGN(auto& proof, state_->single.prove(report));
  report.quorum_since_epoch = proof.quorum_since_epoch;
  if (report.verdict() != AuditVerdict::faulty) report.gaps = std::move(proof.gaps);
  if (!proof.is_known && report.verdict() == AuditVerdict::clean)
    co_return fail(ErrorKind::not_found,
                   "no data is published for account " + proof.account.state.account.text() + " yet");
  co_return std::move(proof.account);
}

Task<Result<void>> Auditor::visit_ledger(LedgerVisitor visitor) {
  const SourceState* first = state_->sources.front().state();
  return audit::visit_ledger(state_->work, first != nullptr ? first->replay.id : 0, std::move(visitor));
}

}  // namespace zef::audit
