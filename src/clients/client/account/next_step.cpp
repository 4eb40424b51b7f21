#include "client/account/next_step.h"

#include "base/check.h"

namespace zef::client {
namespace {

// A wallet that cannot sign another round must not use up the round of a lock, so it first resends all that may have a
// certificate.
Step without_key(const Situation& it) {
  if (it.lock && it.lock->is_open && !it.lock->was_sent && (it.lock->is_own || !it.is_quorum_free))
    return Step::resend_lock;
  if (it.order && !it.order->was_sent && (it.order->is_own || !it.is_quorum_free || !it.has_request))
    return Step::resend_order;
  if (it.signing == Signing::one_attempt) return Step::attempt_own;
  if (it.is_split) return Step::fail_split;
  return it.has_request || ((it.lock || it.order) && !it.is_quorum_free) ? Step::fail_contended : Step::leave;
}

Step with_key(const Situation& it) {
  const bool can_resend = it.lock && it.lock->is_open && !it.lock->was_sent;
  if (can_resend && it.lock->is_own) return Step::resend_lock;
  if (!it.lock && it.order && it.order->is_own && !it.order->was_sent) return Step::resend_order;
  if (!it.has_request && (it.is_quorum_free || (!it.lock && !it.order))) return Step::leave;
  if (it.is_split) return Step::fail_split;
  const bool insists = it.has_request && it.is_quorum_free && !it.has_insisted;
  if (can_resend && !insists) return Step::resend_lock;
  if (it.must_wait) return Step::wait;
  if (insists || (!it.lock && !it.order)) return Step::attempt_own;
  return it.lock ? Step::attempt_lock : Step::attempt_order;
}

}  // namespace

Step next_step(const Situation& situation) {
  ZEF_CHECK(situation.has_request || situation.signing != Signing::one_attempt);
  ZEF_CHECK(!situation.is_split || !situation.lock);  // a lock overrides fast votes
  if (situation.is_late) return Step::fail_late;
  return situation.signing == Signing::any_round ? with_key(situation) : without_key(situation);
}

}  // namespace zef::client
