// Ed25519 public keys as others write them: SubjectPublicKeyInfo (RFC 8410), in DER or PEM. Any thread.
#pragma once

#include <string_view>

#include "base/result.h"
#include "crypto/types.h"

namespace zef::signer {

// refused: it is of another kind.
[[nodiscard]] Result<crypto::PublicKey> key_from_der(ByteView der);
[[nodiscard]] Result<crypto::PublicKey> key_from_pem(std::string_view pem);

}  // namespace zef::signer
