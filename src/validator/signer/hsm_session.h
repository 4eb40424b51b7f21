// A session with one token of an HSM, and the RFC 7512 URL that selects the token and its key.
//
// Tokens lock after a few wrong PINs, so the PIN is sent only if
//   - exactly one token matches the URL, and it is the token of the first login;
//   - the token does not report that its next failure locks it; and
//   - the token has never refused the PIN of this session.
//
// Thread rule: one thread at a time. Every call blocks. The PKCS#11 header defines many macros: include this one last,
// and only in files that are compiled apart.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/result.h"
#include "crypto/keys.h"
// clang-format off
#include <p11-kit/pkcs11.h>
#include <p11-kit/uri.h>
// clang-format on

namespace zef::signer {

using HsmUrl = std::unique_ptr<P11KitUri, decltype(&p11_kit_uri_free)>;

// Every attribute of the result is honoured. invalid_input names the attribute that would not be, never a value.
[[nodiscard]] Result<HsmUrl> parse_hsm_url(const std::string& text);
// unavailable: "the HSM failed to <what>: ...".
[[nodiscard]] std::unexpected<Error> hsm_error(CK_RV code, std::string_view what);

class HsmSession {
 public:
  // The arguments outlive the session.
  HsmSession(CK_FUNCTION_LIST* functions, P11KitUri* url, const crypto::SecretBytes& pin,
             std::function<void()> on_refused)
      : functions_(functions), url_(url), pin_(pin), on_refused_(std::move(on_refused)) {}
  HsmSession(const HsmSession&) = delete;
  HsmSession& operator=(const HsmSession&) = delete;
  ~HsmSession() { close(); }

  [[nodiscard]] Result<crypto::PublicKey> open();
  // Opens the session again after a failure.
  [[nodiscard]] Result<crypto::Signature> sign(ByteView message);

 private:
  struct Token {
    CK_SLOT_ID slot = 0;
    CK_FLAGS flags = 0;
    std::string name;  // label and serial number
  };
  void close();
  [[nodiscard]] Result<crypto::PublicKey> try_open();
  [[nodiscard]] Result<Token> find_token();
  [[nodiscard]] Result<void> log_in(const Token& token);
  [[nodiscard]] Result<CK_OBJECT_HANDLE> find(CK_OBJECT_CLASS kind);
  [[nodiscard]] Result<crypto::PublicKey> read_point(CK_OBJECT_HANDLE object);

  CK_FUNCTION_LIST* functions_;
  P11KitUri* url_;
  const crypto::SecretBytes& pin_;
  std::function<void()> on_refused_;
  std::string token_name_;  // of the first login
  std::optional<Error> refusal_;
  CK_SESSION_HANDLE session_ = 0;
  CK_OBJECT_HANDLE key_ = 0;
  bool open_ = false;
};

}  // namespace zef::signer
