#include "signer/gate.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/testing/temp_folder.h"
#include "crypto/batch_signer.h"
#include "crypto/verify.h"
#include "ledger/seal.h"
#include "ledger/takeover.h"
#include "net/asio_transport.h"
#include "net/flow.h"
#include "net/system_rng.h"
#include "protocol/testing/fixture.h"
#include "signer/remote_signer.h"
#include "store/memory_store.h"

namespace zef::signer {
namespace {

using namespace protocol;
using namespace std::chrono_literals;
using ::testing::HasSubstr;
using ::testing::Pair;
using ::testing::UnorderedElementsAre;

// A real signer on loopback, and workers with certificates of its validator.
struct GateTest : ::testing::Test {
  protocol::testing::TestNetwork net;
  net::Loop loop;
  net::SystemRng rng;
  zef::testing::TempFolder folder;
  std::unique_ptr<store::ObjectStore> store = store::make_memory_store(loop);
  std::unique_ptr<net::Transport> transport = transport_of("signer");
  Gate gate{{loop, *store, *transport, net.id(), net.validator_key(0)}, options()};
  net::Address address = *gate.start();

  static Gate::Options options() { return {.address = {"127.0.0.1", 0}, .look_every = 0ms, .refusal_delay = 0ms}; }
  GateTest() {
    const auto made =
        net::run_flow(loop, ledger::initialise_store(*store, rng, {net.id(), ValidatorIndex(0)}, {"w0", "w1"}));
    EXPECT_TRUE(made);
  }
  std::unique_ptr<net::Transport> transport_of(const std::string& name) {
    EXPECT_TRUE(net::make_internal_ca(folder.path()));
    const auto files = net::make_node_certificate(folder.path(), name);
    EXPECT_TRUE(files);
    return std::move(*net::make_tls_transport(loop, *files));
  }
  ledger::WorkerIdentity begin(const std::string& name) {
    ledger::WorkerIdentity self;
    self.name = name;
    self.client_address = "127.0.0.1:1";
    self.internal_address = "127.0.0.1:2";
    rng.fill(self.id.bytes);
    EXPECT_TRUE(net::run_flow(loop, ledger::begin_worker(loop, *store, rng, self)));
    return self;
  }
  Result<crypto::Signature> ask(const std::string& certificate, const ledger::WorkerId& worker, ByteView message) {
    const auto internal = transport_of(certificate);
    const RemoteSigner signer(loop, *internal, address, [&] { return worker; }, {.patience = 0ms});
    std::optional<Result<crypto::Signature>> signature;
    signer.request(message, [&](Result<crypto::Signature> made) { signature.emplace(std::move(made)); });
    while (!signature) loop.turn();
    return *signature;
  }
  Bytes root() { return crypto::root_message(batch_root_prefix(net.id()), Hash()); }
};

TEST_F(GateTest, signs_for_a_worker_of_the_validator_and_counts) {
  const auto worker = begin("w0");
  const auto signature = ask("w0", worker.id, root());
  ASSERT_TRUE(signature) << signature.error().message;
  EXPECT_TRUE(crypto::verify(net.validator_key(0).public_key(), root(), *signature));
  EXPECT_TRUE(ask("w0", worker.id, root()));
  EXPECT_THAT(gate.signatures(), UnorderedElementsAre(Pair("w0", 2)));
}

TEST_F(GateTest, names_its_key) {
  const auto internal = transport_of("w0");
  RemoteSigner signer(loop, *internal, address, [] { return ledger::WorkerId(); });
  ASSERT_TRUE(net::run_flow(loop, signer.open()));
  EXPECT_EQ(signer.public_key(), net.validator_key(0).public_key());
}

TEST_F(GateTest, refuses_a_worker_whose_log_is_sealed) {
  const auto worker = begin("w0");
  ASSERT_TRUE(ask("w0", worker.id, root()));
  begin("w0");  // takes it over
  std::optional<Error> refused;
  for (int i = 0; i < 100 && !refused; ++i)  // what was known is looked at again behind an answer
    if (const auto signature = ask("w0", worker.id, root()); !signature) refused = signature.error();
  ASSERT_TRUE(refused);
  EXPECT_EQ(refused->kind, ErrorKind::refused);
  EXPECT_THAT(refused->message, HasSubstr("is sealed"));
}

TEST_F(GateTest, refuses_who_is_another_worker_or_none) {
  const auto worker = begin("w0");
  const auto another = ask("w1", worker.id, root());
  ASSERT_FALSE(another);
  EXPECT_EQ(another.error().kind, ErrorKind::refused);
  const auto nobody = ask("w0", ledger::WorkerId(), root());
  ASSERT_FALSE(nobody);
  EXPECT_EQ(nobody.error().kind, ErrorKind::refused);
  EXPECT_EQ(gate.refusals(), 2U);
  EXPECT_TRUE(gate.signatures().empty());
}

TEST_F(GateTest, refuses_what_a_validator_does_not_sign) {
  const auto worker = begin("w0");
  const auto refused = ask("w0", worker.id, signed_message(net.id(), protocol::Request()));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().kind, ErrorKind::refused);
  EXPECT_TRUE(gate.signatures().empty());
}

}  // namespace
}  // namespace zef::signer
