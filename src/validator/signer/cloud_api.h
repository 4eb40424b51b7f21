// What the clients of cloud key services share. Thread rule: that of the HTTP client.
#pragma once

#include <nlohmann/json.hpp>
#include <span>

#include "crypto/types.h"
#include "http/client.h"
#include "store/store_url.h"

namespace zef::signer {

// scheme://place/name?setting=value, parsed like a store's URL. StoreUrl::prefix is `name`, without a final '/'.
[[nodiscard]] Result<store::StoreUrl> parse_key_url(std::string_view url, std::span<const std::string_view> known);
[[nodiscard]] Result<std::unique_ptr<http::Client>> make_client(Executor& executor, const store::StoreUrl& url);
[[nodiscard]] http::Request post_request(std::string url, std::string content_type, std::string_view body);

struct JsonResponse {
  int status = 0;
  nlohmann::json json;
  [[nodiscard]] bool succeeded() const { return status == 200 && json.is_object(); }
  [[nodiscard]] bool transient() const { return status >= 500 || status == 429; }
};
// `service` is its name in errors.
Task<Result<JsonResponse>> send_to(std::string_view service, http::Client& client, http::Request request);

[[nodiscard]] Result<crypto::Signature> signature_from_base64(std::string_view service, const std::string& text);
// From SubjectPublicKeyInfo (RFC 8410). refused: not an Ed25519 key.
[[nodiscard]] Result<crypto::PublicKey> key_from_der(ByteView der);
[[nodiscard]] Result<crypto::PublicKey> key_from_pem(std::string_view pem);

}  // namespace zef::signer
