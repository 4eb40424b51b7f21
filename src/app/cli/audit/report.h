// What an audit found, for programs and for people. Pure; any thread.
#pragma once

#include <string>

#include "audit/auditor.h"
#include "codec/json.h"
#include "terminal/command.h"

namespace zef::cli {

struct AuditReport : audit::AuditResult {
  std::string network;       // its id, hexadecimal
  std::string network_name;  // for people
  double seconds = 0;
  std::optional<std::uint64_t> now;  // in Unix seconds, if ages are also shown in seconds

  [[nodiscard]] std::uint64_t faults() const { return sum(&audit::Statistics::faults) + conflicts.size(); }
  // Set if there is nothing to report but errors.
  [[nodiscard]] std::optional<Error> total_failure() const;
};

// A fault outranks an unreadable source, which outranks what is unproven.
[[nodiscard]] terminal::ExitCode exit_code_for(const audit::AuditResult& report);

// "alpha  [#####---------------]  25 %  12 MB/s  0:40 left"; `done` and `total` count bytes.
[[nodiscard]] std::string progress_line(const std::string& what, std::uint64_t done, std::uint64_t total,
                                        double seconds);

[[nodiscard]] codec::Json to_json(const AuditReport& report);
[[nodiscard]] std::string to_text(const AuditReport& report, bool with_votes = false);
// A self-contained page. Untrusted text is escaped.
[[nodiscard]] std::string to_html(const AuditReport& report);
[[nodiscard]] std::string to_html(const Error& why);  // in place of a report

// Of one account.
[[nodiscard]] codec::Json to_json(const AuditReport& report, const audit::ProvenAccount& proof);
[[nodiscard]] std::string to_text(const AuditReport& report, const audit::ProvenAccount& proof);

}  // namespace zef::cli
