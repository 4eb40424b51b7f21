// The common part of signers whose key is reached over the network. Thread rule: one executor.
#pragma once

#include "base/backoff.h"
#include "base/task.h"
#include "crypto/signer.h"

namespace zef::signer {

// What a key signs to show that it works. The message has no meaning in any protocol.
inline constexpr std::string_view trial_message = "zef tries whether this key signs";

// `Interface`: crypto::Signer, or a class that is derived from it.
template <class Interface>
class AsyncSigner : public Interface {
 public:
  [[nodiscard]] const crypto::PublicKey& public_key() const final {
    ZEF_CHECK(key_);
    return *key_;
  }
  void request(ByteView message, crypto::Signer::Signed then) const final {
    respond(sign(to_bytes(message)), std::move(then));
  }

 protected:
  explicit AsyncSigner(Executor& executor) : executor_(executor) {}
  virtual Task<Result<crypto::Signature>> sign(Bytes message) const = 0;
  void respond(Task<Result<crypto::Signature>> signature, crypto::Signer::Signed then) const {
    scope_.spawn(answer(std::move(signature), std::move(then)));
  }

  // Repeats `attempt`, which returns a Task<Result<T>>, while it fails with `unavailable`, for at most `timeout`.
  template <class Attempt>
  auto retry(Duration timeout, Duration first_delay, Attempt attempt) const -> decltype(attempt()) {
    const MonotonicTime give_up = executor_.now() + timeout;
    for (Backoff delays(first_delay, std::chrono::seconds(1));; co_await sleep_for(executor_, delays.take())) {
      auto result = co_await attempt();
      if (result || result.error().kind != ErrorKind::unavailable || executor_.now() >= give_up) co_return result;
    }
  }

  Executor& executor_;
  std::optional<crypto::PublicKey> key_;
  mutable TaskScope scope_;  // the derived destructor must clear it: its tasks use derived members

 private:
  static Task<> answer(Task<Result<crypto::Signature>> signature, crypto::Signer::Signed then) {
    then(co_await std::move(signature));
  }
};

}  // namespace zef::signer
