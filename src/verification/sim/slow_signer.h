// A simulated remote signer: signatures take up to 60 ms, and a few never arrive. Thread rule: the simulation's thread.
#pragma once

#include <utility>

#include "crypto/keys.h"
#include "ledger/external_key.h"
#include "sim/random.h"
#include "sim/schedule.h"

namespace zef::sim {

class SlowSigner final : public ledger::ExternalKey {
 public:
  SlowSigner(SimExecutor& executor, SimRng rng, const crypto::SigningKey& key, Duration free_period)
      : executor_(executor), rng_(rng), key_(key), free_period_(free_period) {}

  [[nodiscard]] Task<Result<void>> check() const override { co_return Result<void>{}; }
  [[nodiscard]] ledger::SigningPace pace() const override { return {.free_period = free_period_}; }
  [[nodiscard]] std::uint64_t billed() const override { return 0; }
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
  Duration free_period_;
};

}  // namespace zef::sim
