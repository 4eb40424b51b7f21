#include "signer/cloud_signer.h"

#include "crypto/verify.h"

namespace zef::signer {
namespace {

constexpr Duration first_kms_delay = std::chrono::milliseconds(50);

}  // namespace

Task<Result<void>> CloudSigner::open() {
  ZEF_CO_TRY_SET(key_, co_await retry(3 * timeout_, first_kms_delay, [&] { return service_->public_key(); }));
  ZEF_CO_TRY(co_await sign_within(to_bytes(trial_message), 3 * timeout_));
  co_return Result<void>{};
}

Task<Result<crypto::Signature>> CloudSigner::sign(Bytes message) const {
  return sign_within(std::move(message), timeout_);
}

Task<Result<crypto::Signature>> CloudSigner::sign_within(Bytes message, Duration timeout) const {
  auto signature = co_await retry(timeout, first_kms_delay, [&] { return service_->sign(message); });
  if (signature && !crypto::verify(*key_, message, *signature))
    co_return fail(ErrorKind::refused,
                   "the KMS returned an invalid signature: check that the key uses plain Ed25519, not Ed25519ph, and "
                   "that its alias has not been moved to another key");
  co_return signature;
}

}  // namespace zef::signer
