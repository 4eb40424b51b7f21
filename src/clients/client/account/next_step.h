// The wallet's procedure for one sequence number, as a pure function (docs/reference/protocol.md, section 7).
// sdk/js/src/account/next_step.js is the same function, and both pass the table in next_step_cases.json.
//
// A wallet signs an *attempt* for its request in round 0. If a quorum prepares it, the wallet *releases* it, and the
// validators answer with final votes. Without rivals, that is all.
//
// Another copy of the key, or another member of the group, may want the same number. Then neither may get a quorum, and
// validators report their round and what they are committed to: a *vote lock*, which is a released attempt, or a fast
// order.
//
// - Without a commitment, the wallet waits for a random time, and tries again in a later round. The waits double, so one
//   of the rivals soon has a round to itself.
// - A commitment may be certified already, so validators prepare no other request. The wallet completes the highest one,
//   and moves its own request to the next number. If the lock's round is still open, it only resends the lock, which
//   needs no key and does not disturb a rival that is about to finish.
// - A commitment that a quorum does not hold is not certified yet. The wallet then gives its own request one more round,
//   so that it can cancel an abandoned order.
//
// Safety does not depend on any of this: validators certify one request per number, whatever wallets send. These steps
// are for liveness. Each failed round reveals a higher round or a higher lock, and the highest lock overrides all others.
#pragma once

#include <cstdint>
#include <optional>

namespace zef::client {

// What the wallet can sign for the account.
enum class Signing {
  any_round,    // it has the owner's key, or enough keys of the group
  one_attempt,  // it has an approved attempt from an order file, and has not sent it yet
  nothing,
};

// The highest verified lock, including the wallet's own release.
struct KnownLock {
  bool is_own = false;    // the wallet has saved its request
  bool is_open = false;   // no later round of its epoch is known, or it is of an earlier epoch
  bool was_sent = false;  // the wallet has sent it, and got no quorum
};

// The verified fast order that the most validators can vote for, or the wallet's own one.
struct KnownOrder {
  bool is_own = false;
  bool was_sent = false;
};

struct Situation {
  Signing signing = Signing::any_round;
  bool has_request = false;  // the wallet wants this number for a request of its own
  std::optional<KnownLock> lock{};
  std::optional<KnownOrder> order{};
  bool is_quorum_free = false;  // in the last poll, a quorum reported no commitment
  bool has_insisted = false;    // the wallet has already tried its own request beside a known commitment
  bool is_split = false;        // fast votes leave no quorum for any request
  bool must_wait = false;       // the last poll has failed, and the wallet has not waited since
  bool is_late = false;         // the operation's time is over
};

enum class Step {
  attempt_own,    // sign the own request for the next round, and release it with a quorum
  attempt_lock,   // do the same for the lock's request, and carry its certificate
  attempt_order,  // do the same for the fast order's request
  resend_lock,
  resend_order,
  wait,
  leave,           // nothing needs to be completed
  fail_contended,  // only a new signature for a later round can help
  fail_split,
  fail_late,
};

[[nodiscard]] Step next_step(const Situation& situation);

}  // namespace zef::client
