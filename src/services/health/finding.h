// The result of one check of a validator: what was found, how serious it is, and what to do. `zef status`, `zef doctor`
// and the controller's pages print the same findings. Pure; any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "codec/json.h"

namespace zef::health {

// In the order in which `zef doctor` lists them.
enum class Check {
  files,
  store,
  credentials,
  signature,
  votes,
  certificates,
  workers,
  lease,
  clock,
  peers,
  publication
};

enum class Severity { ok, skipped, warning, failure };

// Scripts read these names (docs/operate/monitoring.md#causes). A cause precedes those that it can bring about.
enum class Cause {
  none,
  bad_file,
  store_unreachable,
  store_not_initialised,
  store_foreign,
  anchor_unusable,
  store_damaged,
  store_refuses_object,
  store_refuses_writes,
  store_unsafe,
  store_open,
  bucket_rule,
  upgrade_unfinished,
  upgrade_due,
  credentials_refused,
  credentials_expire,
  key_retired,
  lost_votes,
  equivocation,
  rollback_unprotected,
  key_unusable,
  signer_unavailable,
  no_approver,
  fees_unspendable,
  certificate_unusable,
  certificate_expires,
  tls_mismatch,
  process_down,
  worker_fault,
  not_started,
  shards_unserved,
  worker_silent,
  lease_flapping,
  no_controller,
  no_healer,
  clock_skew,
  no_seat,
  own_address_silent,
  no_quorum,
  peer_down,
  vote_fails,
  sweep_stalled,
  validator_lags,
  publication_failed,
  timeout,
};

struct Finding {
  Check check = Check::files;
  Severity severity = Severity::ok;
  Cause cause = Cause::none;
  std::string message;  // one line
};
using Findings = std::vector<Finding>;

[[nodiscard]] Finding passed(Check check, std::string message);
[[nodiscard]] Finding skipped(Check check, std::string why);
[[nodiscard]] Finding warning(Cause cause, std::string message);
[[nodiscard]] Finding failure(Cause cause, std::string message);

[[nodiscard]] std::string_view name_of(Check check);
[[nodiscard]] std::string_view name_of(Severity severity);
[[nodiscard]] std::string_view name_of(Cause cause);
// What the operator should do; empty for Cause::none.
[[nodiscard]] std::string_view fix_for(Cause cause);

// The failure that best explains the others; nullptr if there is no failure.
[[nodiscard]] const Finding* root_failure(const Findings& findings);
// Only the warnings and failures: failures first, each kind in the order of Cause.
[[nodiscard]] Findings problems_in(Findings findings);
// In the order of Check. A check with a warning or a failure loses its other lines, and one that ran is not skipped.
[[nodiscard]] Findings by_check(Findings findings);

[[nodiscard]] codec::Json json_of(const Findings& findings);

}  // namespace zef::health
