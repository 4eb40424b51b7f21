// A key that stays in an HSM and is used through its maker's PKCS#11 library, which is loaded at run time.
//
//   pkcs11:token=validator;object=key?module-path=/usr/lib/softhsm/libsofthsm2.so     (RFC 7512)
//
// The library's calls block, so they run sequentially on a separate thread. Every signature is verified before use.
// After a transient error, such as a disconnection or logout, it retries with a new session.
//
// Thread rule: the executor's thread.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/executor.h"
#include "crypto/keys.h"

namespace zef::signer {

class HsmSigner final : public crypto::Signer {
 public:
  // Blocks while it finds the key. Errors: invalid_input (no such URL), not_found (no such token or key), refused (the
  // PIN, or a key that is not Ed25519), io (the library cannot be loaded), unavailable. `on_refused` is called, on
  // any thread, if the token refuses the PIN, which is then never sent again (signer/hsm_session.h).
  [[nodiscard]] static Result<std::unique_ptr<HsmSigner>> open(Executor& executor, const std::string& url,
                                                               crypto::SecretBytes pin,
                                                               std::function<void()> on_refused = {});
  ~HsmSigner() override;

  [[nodiscard]] const crypto::PublicKey& public_key() const override;
  void request(ByteView message, Signed then) const override;

 private:
  struct State;
  explicit HsmSigner(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

// What HsmSigner::open() would find wrong with the URL itself. It loads no library.
[[nodiscard]] Result<void> check_hsm_url(const std::string& url);

}  // namespace zef::signer
