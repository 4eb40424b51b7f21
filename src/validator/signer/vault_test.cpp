#include "signer/vault.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/wait.h>

#include <csignal>
#include <filesystem>
#include <fstream>

#include "crypto/batch_signer.h"
#include "crypto/verify.h"
#include "net/flow.h"
#include "protocol/signing.h"
#include "signer/sandbox.h"

namespace zef::signer {
namespace {

using namespace protocol;
using ::testing::HasSubstr;

struct VaultTest : ::testing::Test {
  net::Loop loop;
  NetworkId network = *NetworkId::from(Bytes(NetworkId::size, 1));
  crypto::PublicKey key = crypto::SigningKey::from_seed(Bytes(32, 5)).public_key();

  std::unique_ptr<Vault> start() {
    auto vault =
        Vault::start(network, [] { return Result<crypto::SigningKey>(crypto::SigningKey::from_seed(Bytes(32, 5))); });
    EXPECT_TRUE(vault) << vault.error().message;
    return vault ? std::move(*vault) : nullptr;
  }
  Result<crypto::Signature> sign(const Vault& vault, ByteView message) {
    std::optional<Result<crypto::Signature>> signature;
    vault.request(message, [&](Result<crypto::Signature> made) { signature.emplace(std::move(made)); });
    while (!signature) loop.turn();
    return *signature;
  }
};

// A line of /proc/<pid>/status.
std::string status_of(pid_t pid, std::string_view name) {
  std::ifstream lines("/proc/" + std::to_string(pid) + "/status");
  for (std::string line; std::getline(lines, line);)
    if (line.starts_with(name)) return line;
  return {};
}

TEST_F(VaultTest, signs_roots_and_nothing_else) {
  const auto vault = start();
  ASSERT_TRUE(vault);
  vault->serve(loop, [] { ADD_FAILURE() << "it has ended"; });
  EXPECT_EQ(vault->public_key(), key);
  for (std::uint8_t i = 0; i < 100; ++i) {
    const Bytes root = crypto::root_message(batch_root_prefix(network), *Hash::from(Bytes(Hash::size, i)));
    const auto signature = sign(*vault, root);
    ASSERT_TRUE(signature);
    EXPECT_TRUE(crypto::verify(key, root, *signature));
  }
  const auto refused = sign(*vault, signed_message(network, protocol::Request()));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().kind, ErrorKind::refused);
}

TEST_F(VaultTest, is_a_process_with_one_socket_and_no_other_rights) {
  const auto vault = start();
  ASSERT_TRUE(vault);
  EXPECT_THAT(status_of(vault->pid(), "Seccomp:"), HasSubstr("2"));
  EXPECT_THAT(status_of(vault->pid(), "NoNewPrivs:"), HasSubstr("1"));
  const std::filesystem::directory_iterator open("/proc/" + std::to_string(vault->pid()) + "/fd");
  EXPECT_EQ(std::distance(begin(open), end(open)), 1);
}

TEST_F(VaultTest, says_why_the_key_does_not_open) {
  const auto vault = Vault::start(
      network, [] { return Result<crypto::SigningKey>(fail(ErrorKind::refused, "the passphrase is wrong")); });
  ASSERT_FALSE(vault);
  EXPECT_EQ(vault.error().kind, ErrorKind::refused);
  EXPECT_EQ(vault.error().message, "the passphrase is wrong");
}

TEST_F(VaultTest, tells_when_its_process_has_gone) {
  const auto vault = start();
  ASSERT_TRUE(vault);
  bool gone = false;
  vault->serve(loop, [&] { gone = true; });
  ::kill(vault->pid(), SIGKILL);
  while (!gone) loop.turn();
}

// What a child does that has bound itself ends it.
template <class Try>
int signal_of(Try what) {
  const pid_t child = ::fork();
  if (child == 0) {
    what();
    ::_exit(0);
  }
  int status = 0;
  ::waitpid(child, &status, 0);
  return WIFSIGNALED(status) ? WTERMSIG(status) : 0;
}

TEST(Sandbox, kills_a_process_that_opens_a_file_or_uses_another_descriptor) {
  const auto bound = [](auto then) {
    return [then] {
      const int pipe = ::open("/dev/null", O_RDWR);
      if (!allow_only(pipe)) ::_exit(1);
      then(pipe);
    };
  };
  const auto wrote = [](int descriptor) { (void)!::write(descriptor, "x", 1); };
  EXPECT_EQ(signal_of(bound(wrote)), 0);
  EXPECT_EQ(signal_of(bound([&](int descriptor) { wrote(descriptor + 1); })), SIGSYS);
  EXPECT_EQ(signal_of(bound([](int) { (void)::open("/dev/null", O_RDONLY); })), SIGSYS);
}

TEST(Sandbox, keeps_a_process_from_starting_programs) {
  EXPECT_EQ(signal_of([] {
              if (!keep_to_itself()) ::_exit(1);
              char name[] = "/bin/true";
              char* const arguments[] = {name, nullptr};
              ::execv(name, arguments);
            }),
            SIGSYS);
}

}  // namespace
}  // namespace zef::signer
