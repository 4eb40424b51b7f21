// The signer of a validator: a key in this process (SigningKey, crypto/keys.h), or a slower one in another process, an
// HSM or a cloud KMS (module `signer`).
#pragma once

#include <functional>

#include "base/result.h"
#include "crypto/types.h"

namespace zef::crypto {

class Signer {
 public:
  virtual ~Signer() = default;

  [[nodiscard]] virtual const PublicKey& public_key() const = 0;

  // Calls `then` exactly once: within this call if the key is at hand, else later, on the thread of the caller's
  // executor. Errors: refused (it does not sign this, or not for us), unavailable (it may sign it later).
  using Signed = std::move_only_function<void(Result<Signature>)>;
  virtual void request(ByteView message, Signed then) const = 0;

 protected:
  Signer() = default;
  Signer(const Signer&) = default;
  Signer(Signer&&) noexcept = default;
  Signer& operator=(const Signer&) = default;
  Signer& operator=(Signer&&) noexcept = default;
};

}  // namespace zef::crypto
