#include "audit/verdict.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace zef::audit {

std::string_view name_of(Verdict verdict) {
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
  note(statistics.unproven_fees, "rows that claim more fees than the audited requests have paid");
  note(statistics.evidence, "evidence records that show equivocation by more than a third of the committee");
  note(statistics.oversized, "table rows with a balance above the supply");
  return gaps;
}

Verdict SourceReport::verdict() const {
  if (statistics.faults > 0) return Verdict::faulty;
  return statistics.proven_head > 0 && gaps.empty() && !error ? Verdict::clean : Verdict::incomplete;
}

Verdict Report::verdict() const {
  Verdict worst = sources.empty() || !gaps.empty() ? Verdict::incomplete : Verdict::clean;
  for (const SourceReport& source : sources) worst = std::max(worst, source.verdict());
  return worst;
}

std::uint64_t Report::sum(std::uint64_t Statistics::* counter) const {
  std::uint64_t sum = 0;
  for (const SourceReport& source : sources) sum += source.statistics.*counter;
  return sum;
}

std::optional<Error> Report::error() const {
  for (const SourceReport& source : sources)
    if (source.error) return Error{source.error->kind, source.url + ": " + source.error->message};
  return std::nullopt;
}

}  // namespace zef::audit
