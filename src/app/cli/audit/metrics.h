// The metrics of `zef audit --watch` (docs/operate/auditing.md).
#pragma once

#include <set>

#include "audit/verdict.h"
#include "metrics/exposition.h"

namespace zef::cli {

// `now` and `passed_at` are Unix seconds.
inline void describe_audit(metrics::Exposition& page, const audit::AuditResult& report, std::uint64_t passed_at,
                           std::uint64_t now) {
  page.gauge("zef_audit_last_pass_timestamp_seconds",
             "Unix time at which the auditor last finished a pass; 0 during the first", passed_at);
  page.gauge("zef_audit_quorum", "1 if the sources with a clean verdict are a quorum of the committee; otherwise 0",
             report.quorum);
  std::set<std::string_view> urls;
  for (const audit::SourceReport& source : report.sources) {
    if (!urls.insert(source.url).second) continue;
    const audit::Statistics& statistics = source.statistics;
    const auto gauge = [&](std::string_view name, std::string_view help, metrics::Sample value) {
      page.gauge(name, help, value, {{"source", source.url}, {"peer", source.name}});
    };
    gauge("zef_audit_clean",
          "1 if the source's published history is proven, even if its publication has stopped; otherwise 0",
          source.verdict() == audit::AuditVerdict::clean);
    gauge("zef_audit_readable", "1 if the last pass could read the source; otherwise 0", !source.error);
    gauge("zef_audit_newest_head", "Number of the source's newest public head", statistics.newest_head);
    gauge("zef_audit_proven_head", "Number of the source's newest proven public head; 0 if there is none",
          statistics.proven_head);
    gauge("zef_audit_behind_requests", "Requests of the ledger that the source has not published", statistics.behind);
    if (!source.proven_read_at) continue;
    gauge("zef_audit_proven_age_rounds", "Publication rounds from the source's proven public head to its newest",
          statistics.age);
    gauge("zef_audit_proven_age_seconds",
          "Seconds since the auditor first read the source's proven public head; grows at rest too",
          now - std::min(now, *source.proven_read_at));
  }
}

}  // namespace zef::cli
