// With a real PKCS#11 library, SoftHSM2, whose tokens are files in a directory of the test's own.
#include "signer/hsm_signer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>

#include "base/testing/temp_directory.h"
#include "crypto/verify.h"
#include "net/loop.h"
#include "signer/pin_guard.h"
// clang-format off
#include "signer/hsm_session.h"
#include <p11-kit/p11-kit.h>
// clang-format on

namespace zef::signer {
namespace {

using ::testing::HasSubstr;

constexpr const char* library = "/usr/lib/softhsm/libsofthsm2.so";

struct HsmSignerTest : ::testing::Test {
  zef::testing::TempDirectory directory;
  net::Loop loop;

  HsmSignerTest() {
    std::filesystem::create_directory(directory.path() / "tokens");
    const std::string settings = (directory.path() / "softhsm2.conf").string();
    std::ofstream(settings) << "directories.tokendir = " << (directory.path() / "tokens").string()
                            << "\nlog.level = ERROR\n";
    ::setenv("SOFTHSM2_CONF", settings.c_str(), 1);
    run("softhsm2-util --init-token --free --label validator --pin 1234 --so-pin 4321");
  }
  void run(const std::string& command) {
    const std::string log = (directory.path() / "log").string();
    const int status = std::system((command + " >" + log + " 2>&1").c_str());
    std::ifstream said(log);
    EXPECT_EQ(status, 0) << command << ": " << std::string(std::istreambuf_iterator<char>(said), {});
  }
  void import(const std::string& algorithm, const std::string& name, const std::string& id) {
    const std::string file = (directory.path() / (name + ".pem")).string();
    run("openssl genpkey " + algorithm + " -out " + file);
    run("softhsm2-util --import " + file + " --token validator --pin 1234 --label " + name + " --id " + id);
  }
  Result<std::unique_ptr<HsmSigner>> open(const std::string& name, std::string_view pin = "1234") {
    crypto::SecretBytes secret(pin.size());
    std::ranges::copy(pin, secret.data());
    return HsmSigner::open(loop, "pkcs11:token=validator;object=" + name + "?module-path=" + library,
                           std::move(secret));
  }
  Result<crypto::Signature> sign(const HsmSigner& signer, ByteView message) {
    std::optional<Result<crypto::Signature>> signature;
    signer.request(message, [&](Result<crypto::Signature> made) { signature.emplace(std::move(made)); });
    EXPECT_FALSE(signature) << "it takes its time on another thread";
    while (!signature) loop.turn();
    return *signature;
  }
};

TEST_F(HsmSignerTest, signs_with_a_key_that_stays_in_the_token) {
  import("-algorithm ed25519", "key", "01");
  import("-algorithm ed25519", "other", "02");
  const auto signer = open("key");
  ASSERT_TRUE(signer) << signer.error().message;
  for (const std::string_view text : {"one message", "another one"}) {
    const auto signature = sign(**signer, as_bytes(text));
    ASSERT_TRUE(signature) << signature.error().message;
    EXPECT_TRUE(crypto::verify((*signer)->public_key(), as_bytes(text), *signature));
  }
}

TEST_F(HsmSignerTest, says_what_is_wrong) {
  import("-algorithm ed25519", "key", "01");
  import("-algorithm EC -pkeyopt ec_paramgen_curve:P-256", "nist", "02");
  const auto expect = [&](const auto& opened, ErrorKind kind, const std::string& words) {
    ASSERT_FALSE(opened);
    EXPECT_EQ(opened.error().kind, kind) << opened.error().message;
    EXPECT_THAT(opened.error().message, HasSubstr(words));
  };
  expect(open("key", "9999"), ErrorKind::refused, "PIN");
  expect(open("nothing"), ErrorKind::not_found, "no private key that matches");
  expect(open("nist"), ErrorKind::refused, "not an Ed25519 key");
  const auto with = [&](const std::string& url) { return HsmSigner::open(loop, url, crypto::SecretBytes(4)); };
  expect(with("pkcs11:token=validator;object=key"), ErrorKind::invalid_input, "module-path");
  expect(with("pkcs11:token=validator?module-path=/nowhere.so"), ErrorKind::io, "/nowhere.so");
  expect(with(std::string("pkcs11:token=validator?pin-value=1234&module-path=") + library), ErrorKind::invalid_input,
         "--passphrase-file");
  expect(with(std::string("pkcs11:token=elsewhere?module-path=") + library), ErrorKind::not_found,
         "no token that matches");
}

// SoftHSM behind a function list that counts logins, and that can fail as a real device does.
struct HsmSessionTest : HsmSignerTest {
  static inline CK_FUNCTION_LIST* real = nullptr;
  static inline int logins = 0;
  static inline CK_FLAGS more_flags = 0;
  CK_FUNCTION_LIST functions{};
  crypto::SecretBytes pin{4};
  HsmUrl url{nullptr, p11_kit_uri_free};
  std::optional<HsmSession> session;
  int refusals = 0;

  HsmSessionTest() {
    import("-algorithm ed25519", "key", "01");
    std::ranges::copy(std::string_view("1234"), pin.data());
  }
  ~HsmSessionTest() override {
    session.reset();
    p11_kit_module_finalize(real);
    p11_kit_module_release(std::exchange(real, nullptr));
  }
  void load() {
    real = p11_kit_module_load(library, 0);
    ASSERT_EQ(p11_kit_module_initialize(real), CKR_OK);
    logins = 0;
    more_flags = 0;
    functions = *real;
    functions.C_Login = [](CK_SESSION_HANDLE handle, CK_USER_TYPE user, unsigned char* text, CK_ULONG size) {
      ++logins;
      return real->C_Login(handle, user, text, size);
    };
    functions.C_GetTokenInfo = [](CK_SLOT_ID slot, CK_TOKEN_INFO* info) {
      const CK_RV code = real->C_GetTokenInfo(slot, info);
      info->flags |= more_flags;
      return code;
    };
  }
  Result<crypto::PublicKey> open_session(const std::string& attributes) {
    session.reset();
    ZEF_TRY_ASSIGN(auto& parsed, parse_hsm_url("pkcs11:" + attributes + "?module-path=" + library));
    url = std::move(parsed);
    session.emplace(&functions, url.get(), pin, [this] { ++refusals; });
    return session->open();
  }
  void expect_unsent(const std::string& attributes, ErrorKind kind, const std::string& words) {
    const int before = logins;
    const auto key = open_session(attributes);
    ASSERT_FALSE(key) << attributes;
    EXPECT_EQ(key.error().kind, kind) << attributes;
    EXPECT_THAT(key.error().message, HasSubstr(words));
    EXPECT_EQ(logins, before) << attributes;
  }
};

TEST_F(HsmSessionTest, sends_a_pin_that_has_become_wrong_once) {
  load();
  ASSERT_TRUE(open_session("token=validator"));
  pin.data()[0] = '9';
  functions.C_SignInit = [](CK_SESSION_HANDLE, CK_MECHANISM*, CK_OBJECT_HANDLE) -> CK_RV { return CKR_DEVICE_ERROR; };
  EXPECT_EQ(session->sign(as_bytes("a root")).error().kind, ErrorKind::unavailable);
  for (int i = 0; i < 10; ++i) EXPECT_EQ(session->sign(as_bytes("a root")).error().kind, ErrorKind::refused);
  EXPECT_EQ(logins, 2);
  EXPECT_EQ(refusals, 1);
}

TEST_F(HsmSessionTest, leaves_the_last_attempt_to_the_operator) {
  load();
  more_flags = CKF_USER_PIN_FINAL_TRY;
  expect_unsent("token=validator", ErrorKind::refused, "would lock");
  more_flags = CKF_USER_PIN_LOCKED;
  expect_unsent("token=validator", ErrorKind::refused, "is locked");
  more_flags = CKF_USER_PIN_COUNT_LOW;
  EXPECT_TRUE(open_session("token=validator")) << "a corrected PIN must get through";
}

TEST_F(HsmSessionTest, sends_the_pin_to_the_one_token_that_matches_every_attribute) {
  run("softhsm2-util --init-token --free --label other --pin 5678 --so-pin 4321");
  load();
  expect_unsent("object=key", ErrorKind::invalid_input, "several tokens");
  for (const std::string wrong :
       {"slot-id=999", "slot-description=x", "slot-manufacturer=x", "serial=1", "model=x", "manufacturer=x",
        "library-manufacturer=x", "library-description=x", "library-version=99.1"})
    expect_unsent("token=validator;" + wrong, ErrorKind::not_found, "match");
  for (const std::string unsupported : {"colour=red", "slot-id=0x1", "slot-id=-1", "type=cert", "token=other",
                                        "pin-source=/pin", "module-name=softhsm2", "x-vendor=1", "object=a b"})
    expect_unsent("token=validator;" + unsupported, ErrorKind::invalid_input, "invalid key URL");

  std::array<CK_SLOT_ID, 8> slots{};
  CK_ULONG count = slots.size();
  ASSERT_EQ(real->C_GetSlotList(CK_TRUE, slots.data(), &count), CKR_OK);
  int opened = 0;
  for (const CK_SLOT_ID slot : std::span(slots).first(count))
    opened += open_session("token=validator;id=%01;type=private;slot-id=" + std::to_string(slot)) ? 1 : 0;
  EXPECT_EQ(opened, 1);
  EXPECT_EQ(logins, 1);
}

TEST(PinGuard, holds_a_refused_pin_back_until_its_file_changes) {
  const zef::testing::TempDirectory directory;
  const PinGuard guard{directory.path() / "refused", directory.path() / "pin"};
  std::ofstream(guard.pin_file) << "9999";
  EXPECT_TRUE(guard.check());
  guard.note_refusal();
  EXPECT_EQ(guard.check().error().kind, ErrorKind::refused);
  const PinGuard other{guard.refusal_file, directory.path() / "other"};
  std::ofstream(other.pin_file) << "1234";
  std::filesystem::last_write_time(other.pin_file, std::filesystem::last_write_time(guard.pin_file));
  EXPECT_TRUE(other.check());
  other.note_refusal();
  EXPECT_FALSE(other.check());
  EXPECT_FALSE(guard.check());
  std::filesystem::last_write_time(guard.pin_file,
                                   std::filesystem::last_write_time(guard.pin_file) - std::chrono::hours(1));
  EXPECT_TRUE(guard.check());
  EXPECT_EQ((PinGuard{directory.path() / "absent" / "refused", {}}).check().error().kind, ErrorKind::io);
}

}  // namespace
}  // namespace zef::signer
