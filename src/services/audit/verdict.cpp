#include "audit/verdict.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace zef::audit {

std::string_view name_of(AuditVerdict verdict) {
  constexpr std::array names{"clean", "incomplete", "faulty"};
  return names.at(static_cast<std::size_t>(verdict));
}

std::vector<std::string> gaps_of(const Statistics& statistics) {
  std::vector<std::string> gaps;
  const auto note = [&](std::uint64_t count, std::string_view what) {
    if (count > 0) gaps.push_back(fmt::format("{}: {}", what, count));
  };
  note(statistics.unpublished, "shards that are not published");
  note(statistics.without_row, "genesis accounts that are missing from the tables");
  note(statistics.open, "credits or accounts whose certified cause is not published");
  note(statistics.under_way, "credits that were sent but are not published as received");
  note(statistics.late, "of those, credits that are older than the recipient's newest book set");
  note(statistics.overdrawn, "accounts that have spent more than they received in the published history");
  note(statistics.unconfirmed,
       "requests that retired keys may have forged, unless members with more than f of the weight publish them");
  note(statistics.unproven_fees, "rows that claim more fees than the audited requests have paid");
  note(statistics.evidence,
       "records, which no audit verifies, in which this validator reports conflicting certificates");
  note(statistics.oversized, "table rows with a balance above the supply");
  return gaps;
}

void SourceConflict::add(const protocol::Hash& hash, std::string url, bool confirmed) {
  auto side = std::ranges::lower_bound(sides, hash, {}, &Side::hash);
  if (side == sides.end() || side->hash != hash) side = sides.insert(side, {hash, {}, confirmed});
  const auto place = std::ranges::lower_bound(side->urls, url);
  if (place == side->urls.end() || *place != url) side->urls.insert(place, std::move(url));
}

AuditVerdict SourceReport::verdict() const {
  if (statistics.faults > 0) return AuditVerdict::faulty;
  return statistics.proven_head > 0 && gaps.empty() && !error ? AuditVerdict::clean : AuditVerdict::incomplete;
}

AuditVerdict AuditResult::verdict() const {
  if (!conflicts.empty()) return AuditVerdict::faulty;
  AuditVerdict worst = sources.empty() || !gaps.empty() ? AuditVerdict::incomplete : AuditVerdict::clean;
  for (const SourceReport& source : sources) worst = std::max(worst, source.verdict());
  return worst;
}

std::uint64_t AuditResult::sum(std::uint64_t Statistics::* counter) const {
  std::uint64_t sum = 0;
  for (const SourceReport& source : sources) sum += source.statistics.*counter;
  return sum;
}

std::optional<Error> AuditResult::error() const {
  std::optional<Error> least;
  for (const SourceReport& source : sources) {
    if (!source.error) continue;
    Error error{source.error->kind, source.url + ": " + source.error->message};
    if (!least || std::tie(error.kind, error.message) < std::tie(least->kind, least->message)) least = std::move(error);
  }
  return least;
}

}  // namespace zef::audit
