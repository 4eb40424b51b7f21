#include "signer/spki.h"

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include <memory>

namespace zef::signer {
namespace {

using OwnedKey = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>;

Result<crypto::PublicKey> raw(const OwnedKey& key) {
  crypto::PublicKey out;
  std::size_t size = out.bytes.size();
  if (!key || EVP_PKEY_get_id(key.get()) != EVP_PKEY_ED25519 ||
      EVP_PKEY_get_raw_public_key(key.get(), out.bytes.data(), &size) != 1 || size != out.bytes.size())
    return fail(ErrorKind::refused, "this is no Ed25519 key: validators sign with such ones only");
  return out;
}

}  // namespace

Result<crypto::PublicKey> key_from_der(ByteView der) {
  const std::uint8_t* at = der.data();
  return raw(OwnedKey(d2i_PUBKEY(nullptr, &at, static_cast<long>(der.size())), EVP_PKEY_free));
}

Result<crypto::PublicKey> key_from_pem(std::string_view pem) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> text(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())),
                                                       BIO_free);
  return raw(OwnedKey(PEM_read_bio_PUBKEY(text.get(), nullptr, nullptr, nullptr), EVP_PKEY_free));
}

}  // namespace zef::signer
