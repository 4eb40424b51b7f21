// Sums validators' refusals by weight. A refusal of more than f weight includes an honest validator's, so no faulty
// validator can end an operation. Pure; any thread.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "client/connection/outcome.h"
#include "protocol/genesis.h"
#include "protocol/signing.h"

namespace zef::client {

using Weight = unsigned __int128;

// The failure that a trusted refusal causes.
[[nodiscard]] FailureKind kind_of(const Refusal& refusal);

// The failure to report for an order that is signed and may still be executed.
[[nodiscard]] Failure as_undecided(Failure why);

class Verdict {
 public:
  explicit Verdict(const Network& network) : network_(&network) {}

  // Records a validator's final refusal. Refusals of one kind count together, except that PreviousRequestPending must
  // also name the same request.
  void add(Weight weight, const Refusal& refusal);
  // Records a validator that returned no usable response before the deadline.
  void add_silent(std::string why) { last_silence_ = std::move(why); }

  // The refusal on which more than f weight agrees, if any.
  [[nodiscard]] std::optional<Failure> decided() const;
  // The failure once all queries have ended: decided(), or else `unavailable` with one reported reason.
  [[nodiscard]] Failure without_quorum(std::string_view what) const;

 private:
  struct Reason {
    Refusal refusal;
    Weight weight = 0;
  };
  const Network* network_;
  std::vector<Reason> reasons_;
  std::string last_silence_;
};

}  // namespace zef::client
