// A validator's key that another process holds: signatures take up to 60 ms, and a few never come. Thread rule: the
// simulation's thread.
#pragma once

#include <utility>

#include "crypto/keys.h"
#include "sim/random.h"
#include "sim/schedule.h"

namespace zef::sim {

class SlowSigner final : public crypto::Signer {
 public:
  SlowSigner(SimExecutor& executor, SimRng rng, const crypto::SigningKey& key)
      : executor_(executor), rng_(rng), key_(key) {}

  [[nodiscard]] const crypto::PublicKey& public_key() const override { return key_.public_key(); }
  void request(ByteView message, Signed then) const override {
    Result<crypto::Signature> signature = key_.sign(message);
    if (rng_.chance(10'000)) signature = fail(ErrorKind::unavailable, "the signer is away");
    executor_.after(rng_.between(std::chrono::microseconds(100), std::chrono::milliseconds(60)),
                    [then = std::move(then), signature = std::move(signature)]() mutable { then(signature); });
  }

 private:
  SimExecutor& executor_;
  mutable SimRng rng_;
  const crypto::SigningKey& key_;
};

}  // namespace zef::sim
