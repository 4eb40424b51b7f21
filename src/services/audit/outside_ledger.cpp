#include "audit/outside_ledger.h"

#include <fmt/format.h>

namespace zef::audit {
namespace {

std::string url_of(const Workspace& work, SourceId id) {
  const auto source = std::ranges::find(work.sources, id, [](const SourceState& it) { return it.replay.id; });
  return source == work.sources.end() ? std::string(saved_audit) : source->url;
}

// At the first request in which two views differ.
std::optional<SourceConflict> find_conflict(Workspace& work, const AuditedAccount& record) {
  std::vector<const View*> views;
  for (const View& view : record.views)
    if (work.witnesses.counts(view)) views.push_back(&view);
  std::uint64_t number = UINT64_MAX;
  for (const View* one : views)
    for (const View* other : views)
      if (const std::uint64_t fork = work.accounts.common(record, record.chain_of(*one), *other);
          fork < std::min(one->requests, other->requests))
        number = std::min(number, fork);
  if (number == UINT64_MAX) return std::nullopt;
  SourceConflict conflict{.rule = "differ",
                          .account = record.key.account.text(),
                          .what = fmt::format("request {} of account {}", number, record.key.account.text())};
  for (const View* view : views) {
    if (view->requests <= number) continue;
    const AuditedChain& chain = record.chain_of(*view);
    const bool is_confirmed = work.witnesses.vouched(record, chain) > number;
    conflict.add(work.accounts.fact(record.key, chain, number).after.head, url_of(work, view->source), is_confirmed);
  }
  return conflict;
}

}  // namespace

OutsideLedger explain_waiting(Workspace& work) {
  OutsideLedger outside;
  for (auto record = work.ledger.next_waiting(); record; record = work.ledger.next_waiting(&*record)) {
    const std::uint64_t undisputed = work.witnesses.undisputed(*record);
    std::uint64_t unconfirmed_max = 0;
    for (const View& view : record->views) {
      const std::uint64_t confirmed = std::min(undisputed, work.accounts.common(*record, record->chain, view));
      const std::uint64_t accepted = std::min(confirmed, record->accepted());
      if (view.requests == accepted || !work.witnesses.counts(view)) continue;
      WaitingRequests& its = outside.by_source[view.source];
      its.requests += view.requests - accepted;
      its.unconfirmed += view.requests - confirmed;
      its.overdrawn += accepted < confirmed && record->opening ? 1 : 0;
      its.since = std::min(its.since, view.head_of_request(accepted));
      unconfirmed_max = std::max(unconfirmed_max, view.requests - confirmed);
    }
    outside.unconfirmed += unconfirmed_max;
    if (record->rivals.empty() || outside.conflicts.size() == Faults::listed_max) continue;
    if (auto conflict = find_conflict(work, *record)) outside.conflicts.push_back(std::move(*conflict));
  }
  return outside;
}

}  // namespace zef::audit
