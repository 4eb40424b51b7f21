// The metrics of `zef signer` (docs/operate/signer.md).
#pragma once

#include "metrics/exposition.h"
#include "signer/gate.h"

namespace zef::daemon {

inline void describe_signer(metrics::Exposition& page, const signer::Gate::Metrics& now) {
  page.gauge("zef_signer_key_usable", "1 if the signer's newest signature with its key succeeded; otherwise 0",
             now.key_usable);
  page.counter("zef_signer_signatures_total", "Signatures that the signer made for workers", now.signatures);
  page.counter("zef_signer_refusals_total", "Requests that the signer refused because the caller lacked permission",
               now.refusals);
  page.counter("zef_signer_ballots_total", "Votes on epochs that the signer made for approvers", now.ballots);
  page.counter("zef_signer_kms_signatures_total", "Billed KMS signatures of the signer, including health checks",
               now.kms_signatures);
}

}  // namespace zef::daemon
