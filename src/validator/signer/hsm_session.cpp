#include "signer/hsm_session.h"

#include <fmt/format.h>
#include <p11-kit/p11-kit.h>

#include <algorithm>
#include <array>
#include <span>
#include <utility>
#include <vector>

#include "base/log.h"
#include "crypto/passphrase.h"

namespace zef::signer {
namespace {

constexpr std::size_t slots_max = 1024;
constexpr CK_SLOT_ID any_slot = ~CK_SLOT_ID{0};
constexpr CK_FLAGS failure_flags = CKF_USER_PIN_COUNT_LOW | CKF_USER_PIN_FINAL_TRY | CKF_USER_PIN_LOCKED;

// A text field of PKCS#11, which is padded with spaces.
std::string unpadded(ByteView field) {
  std::string text(as_text(field));
  text.erase(text.find_last_not_of(std::string_view(" \0", 2)) + 1);
  return text;
}

// Decodes CKA_EC_POINT: 32 bytes, bare or wrapped as an OCTET STRING.
std::optional<crypto::PublicKey> key_of_point(ByteView point) {
  if (point.size() == crypto::PublicKey::size + 2 && point[0] == 0x04 && point[1] == crypto::PublicKey::size)
    point = point.subspan(2);
  return crypto::PublicKey::from(point);
}

}  // namespace

std::unexpected<Error> hsm_error(CK_RV code, std::string_view what) {
  return fail(ErrorKind::unavailable, fmt::format("the HSM failed to {}: {}", what, p11_kit_strerror(code)));
}

Result<crypto::PublicKey> HsmSession::open() {
  close();
  auto key = try_open();
  if (!key) close();
  return key;
}

Result<crypto::PublicKey> HsmSession::try_open() {
  if (refusal_) return std::unexpected(*refusal_);
  ZEF_TRY_ASSIGN(const auto& token, find_token());
  if (const CK_RV code = functions_->C_OpenSession(token.slot, CKF_SERIAL_SESSION, nullptr, nullptr, &session_);
      code != CKR_OK)
    return hsm_error(code, "open a session");
  open_ = true;
  ZEF_TRY(log_in(token));
  ZEF_TRY_SET(key_, find(CKO_PRIVATE_KEY));
  ZEF_TRY_ASSIGN(const auto& public_key, find(CKO_PUBLIC_KEY));
  return read_point(public_key);
}

Result<crypto::Signature> HsmSession::sign(ByteView message) {
  if (!open_) ZEF_TRY(open());
  CK_MECHANISM mechanism{CKM_EDDSA, nullptr, 0};
  CK_RV code = functions_->C_SignInit(session_, &mechanism, key_);
  crypto::Signature signature;
  CK_ULONG size = signature.bytes.size();
  if (code == CKR_OK)
    code = functions_->C_Sign(session_, const_cast<std::uint8_t*>(message.data()), message.size(),
                              signature.bytes.data(), &size);
  if (code == CKR_OK && size == signature.bytes.size()) return signature;
  close();
  if (code == CKR_OK) return fail(ErrorKind::refused, "the HSM returned a signature of the wrong length");
  return hsm_error(code, "sign");
}

void HsmSession::close() {
  if (std::exchange(open_, false)) functions_->C_CloseSession(session_);
}

Result<HsmSession::Token> HsmSession::find_token() {
  CK_INFO library{};
  if (const CK_RV code = functions_->C_GetInfo(&library); code != CKR_OK)
    return hsm_error(code, "describe its library");
  if (p11_kit_uri_match_module_info(url_, &library) != 1)
    return fail(ErrorKind::not_found, "the PKCS#11 library does not match the library- attributes of the key URL");
  std::vector<CK_SLOT_ID> slots(slots_max);
  CK_ULONG count = slots.size();
  if (const CK_RV code = functions_->C_GetSlotList(CK_TRUE, slots.data(), &count); code != CKR_OK)
    return hsm_error(code, "list its tokens");
  const CK_SLOT_ID wanted = p11_kit_uri_get_slot_id(url_);
  const bool identified = !token_name_.empty() || p11_kit_uri_get_token_info(url_)->serialNumber[0] != 0;
  std::vector<Token> matching;
  std::vector<std::string> names;
  for (const CK_SLOT_ID slot : std::span(slots).first(count)) {
    if (wanted != any_slot && slot != wanted) continue;
    CK_SLOT_INFO about{};
    CK_TOKEN_INFO info{};
    CK_RV code = functions_->C_GetSlotInfo(slot, &about);
    if (code == CKR_OK && p11_kit_uri_match_slot_info(url_, &about) != 1) continue;
    if (code == CKR_OK) code = functions_->C_GetTokenInfo(slot, &info);
    if (code == CKR_TOKEN_NOT_PRESENT || code == CKR_TOKEN_NOT_RECOGNIZED || (code != CKR_OK && identified)) continue;
    // The unreadable token might match too.
    if (code != CKR_OK) return hsm_error(code, fmt::format("describe the token in slot {}", slot));
    if ((info.flags & CKF_TOKEN_INITIALIZED) == 0 || p11_kit_uri_match_token_info(url_, &info) != 1) continue;
    std::string name = fmt::format("'{}' (serial {})", unpadded(info.label), unpadded(info.serialNumber));
    if (!token_name_.empty() && name != token_name_) continue;
    names.push_back(fmt::format("{} in slot {}", name, slot));
    matching.push_back({slot, info.flags, std::move(name)});
  }
  if (matching.size() == 1) return std::move(matching.front());
  if (matching.size() > 1)
    return fail(ErrorKind::invalid_input,
                fmt::format("the key URL matches several tokens, so the PIN was not sent: select one of {} with "
                            "serial= or slot-id=",
                            fmt::join(names, ", ")));
  if (!token_name_.empty()) return fail(ErrorKind::unavailable, "the HSM no longer has the token " + token_name_);
  return fail(ErrorKind::not_found, "the HSM has no token that matches the key URL");
}

Result<void> HsmSession::log_in(const Token& token) {
  if ((token.flags & CKF_USER_PIN_LOCKED) != 0)
    return fail(ErrorKind::refused,
                fmt::format("the PIN of the token {} is locked: have its security officer reset the PIN", token.name));
  if ((token.flags & CKF_USER_PIN_FINAL_TRY) != 0)
    return fail(ErrorKind::refused,
                fmt::format("one more wrong PIN would lock the token {}, so the PIN was not sent: log in once with the "
                            "vendor's tool, which resets the count",
                            token.name));
  if ((token.flags & CKF_USER_PIN_COUNT_LOW) != 0)
    log::warning("signer", "the token {} has refused a PIN since its last login; more failures may lock it",
                 token.name);
  const CK_RV code =
      functions_->C_Login(session_, CKU_USER, const_cast<std::uint8_t*>(pin_.view().data()), pin_.size());
  if (code == CKR_OK || code == CKR_USER_ALREADY_LOGGED_IN) {
    token_name_ = token.name;
    return {};
  }
  // Some libraries report a wrong PIN with a code of their own; the token's flags then show it.
  CK_TOKEN_INFO after{};
  const bool counted =
      functions_->C_GetTokenInfo(token.slot, &after) == CKR_OK && (after.flags & ~token.flags & failure_flags) != 0;
  constexpr std::array<CK_RV, 5> refusals{CKR_PIN_INCORRECT, CKR_PIN_INVALID, CKR_PIN_LEN_RANGE, CKR_PIN_EXPIRED,
                                          CKR_PIN_LOCKED};
  if (!counted && std::ranges::find(refusals, code) == refusals.end()) return hsm_error(code, "check the PIN");
  refusal_ = Error{ErrorKind::refused,
                   fmt::format("the token {} refused the PIN ({}), and this process will not send it again, because "
                               "repeated failures lock a token: correct the PIN before you restart{}",
                               token.name, p11_kit_strerror(code), crypto::doubts_about(pin_))};
  if (on_refused_) on_refused_();
  return std::unexpected(*refusal_);
}

Result<CK_OBJECT_HANDLE> HsmSession::find(CK_OBJECT_CLASS kind) {
  CK_ULONG count = 0;
  const CK_ATTRIBUTE* named = p11_kit_uri_get_attributes(url_, &count);
  std::vector<CK_ATTRIBUTE> wanted;
  std::ranges::copy_if(std::span(named, count), std::back_inserter(wanted),
                       [](const CK_ATTRIBUTE& attribute) { return attribute.type != CKA_CLASS; });
  wanted.push_back({CKA_CLASS, &kind, sizeof kind});
  CK_RV code = functions_->C_FindObjectsInit(session_, wanted.data(), wanted.size());
  std::array<CK_OBJECT_HANDLE, 2> found{};
  if (code == CKR_OK) {
    code = functions_->C_FindObjects(session_, found.data(), found.size(), &count);
    functions_->C_FindObjectsFinal(session_);
  }
  if (code != CKR_OK) return hsm_error(code, "search for the key");
  const std::string_view what = kind == CKO_PRIVATE_KEY ? "private" : "public";
  if (count == 0)
    return fail(ErrorKind::not_found, fmt::format("the token has no {} key that matches the key URL", what));
  if (count > 1)
    return fail(ErrorKind::invalid_input,
                fmt::format("the token has several matching {} keys: select one with object= or id=", what));
  return found[0];
}

Result<crypto::PublicKey> HsmSession::read_point(CK_OBJECT_HANDLE object) {
  std::array<std::uint8_t, 128> point{};
  CK_ATTRIBUTE attribute{CKA_EC_POINT, point.data(), point.size()};
  if (functions_->C_GetAttributeValue(session_, object, &attribute, 1) == CKR_OK)
    if (const auto key = key_of_point(ByteView(point).first(attribute.ulValueLen))) return *key;
  return fail(ErrorKind::refused, "the HSM's key is not an Ed25519 key, which validators require");
}

}  // namespace zef::signer
