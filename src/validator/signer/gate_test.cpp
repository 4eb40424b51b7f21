#include "signer/gate.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/testing/temp_directory.h"
#include "books/public_files.h"
#include "crypto/batch_signer.h"
#include "crypto/verify.h"
#include "ledger/ownership/fencing.h"
#include "ledger/ownership/takeover.h"
#include "ledger/pool.h"
#include "ledger/reports.h"
#include "ledger/voting.h"
#include "net/asio_transport.h"
#include "net/flow.h"
#include "net/system_rng.h"
#include "protocol/testing/fixture.h"
#include "protocol/verification.h"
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
  zef::testing::TempDirectory directory;
  std::unique_ptr<store::ObjectStore> store = store::make_memory_store(loop);
  std::unique_ptr<net::Transport> transport = transport_of("signer");
  crypto::SigningKey approver = crypto::SigningKey::generate();
  std::optional<Gate> running{std::in_place, Gate::Parts{loop, *store, *transport, net.id(), net.validator_key(0)},
                              options()};
  Gate& gate = *running;
  net::Address address = *gate.start();

  static Gate::Options options() { return {.address = {"127.0.0.1", 0}, .poll_period = 0ms, .refusal_delay = 0ms}; }
  GateTest() {
    const auto made =
        net::run_flow(loop, ledger::initialise_store(*store, rng, {net.id(), ValidatorIndex(0)}, {"w0", "w1"}));
    EXPECT_TRUE(made);
  }
  std::unique_ptr<net::Transport> transport_of(const std::string& name) {
    EXPECT_TRUE(net::make_internal_ca(directory.path()));
    const auto files = net::make_node_certificate(directory.path(), name);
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
    const RemoteSigner signer(loop, *internal, address, [&] { return worker; }, {.timeout = 0ms});
    std::optional<Result<crypto::Signature>> signature;
    signer.request(message, [&](Result<crypto::Signature> made) { signature.emplace(std::move(made)); });
    while (!signature) loop.turn();
    return *signature;
  }
  void restart(void (*change)(Gate::Options&, const crypto::PublicKey& approver), const crypto::Signer* key = nullptr) {
    Gate::Options changed = options();
    change(changed, approver.public_key());
    running.emplace(Gate::Parts{loop, *store, *transport, net.id(), key != nullptr ? *key : net.validator_key(0)},
                    changed);
    address = *gate.start();
  }
  std::unique_ptr<RemoteSigner> connect(const std::string& certificate, ledger::WorkerId worker = {}) {
    auto signer = std::make_unique<RemoteSigner>(
        loop, *transports.emplace_back(transport_of(certificate)), address, [worker] { return worker; },
        RemoteSignerOptions{30s, 0ms});
    EXPECT_TRUE(net::run_flow(loop, signer->open()));
    return signer;
  }
  // As a worker does it.
  Result<crypto::BatchSignature> sign_leaves(const crypto::Signer& signer, std::vector<Hash> leaves) {
    const crypto::MerkleTree tree = ledger::batch_tree(signer, std::move(leaves));
    std::optional<Result<crypto::Signature>> signature;
    ledger::request_batch(signer, batch_root_prefix(net.id()), tree,
                          [&](Result<crypto::Signature> made) { signature.emplace(std::move(made)); });
    while (!signature) loop.turn();
    ZEF_TRY(*signature);
    return crypto::batch_of(tree, **signature).front();
  }
  std::vector<std::unique_ptr<net::Transport>> transports;
  Bytes head() { return signed_message(net.id(), books::Head{.network = net.id()}); }
};

TEST_F(GateTest, signs_for_a_worker_of_the_validator_and_counts) {
  const auto worker = begin("w0");
  const auto signature = ask("w0", worker.id, head());
  ASSERT_TRUE(signature) << signature.error().message;
  EXPECT_TRUE(crypto::verify(net.validator_key(0).public_key(), head(), *signature));
  EXPECT_TRUE(ask("w0", worker.id, head()));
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
  ASSERT_TRUE(ask("w0", worker.id, head()));
  begin("w0");  // takes it over
  std::optional<Error> refused;
  for (int i = 0; i < 100 && !refused; ++i)  // what was known is looked at again behind an answer
    if (const auto signature = ask("w0", worker.id, head()); !signature) refused = signature.error();
  ASSERT_TRUE(refused);
  EXPECT_EQ(refused->kind, ErrorKind::refused);
  EXPECT_THAT(refused->message, HasSubstr("is sealed"));
}

TEST_F(GateTest, refuses_who_is_another_worker_or_none) {
  const auto worker = begin("w0");
  const auto another = ask("w1", worker.id, head());
  ASSERT_FALSE(another);
  EXPECT_EQ(another.error().kind, ErrorKind::refused);
  const auto nobody = ask("w0", ledger::WorkerId(), head());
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

void permit_approver(Gate::Options& options, const crypto::PublicKey& approver) { options.approvers = {approver}; }

TEST_F(GateTest, signs_batches_of_any_size_by_the_children_of_their_root) {
  const auto signer = connect("w0", begin("w0").id);
  std::vector<Hash> leaves;
  for (std::uint8_t size = 1; size <= 9; ++size) {
    leaves.push_back(crypto::leaf_hash(Bytes{size}));
    const auto signature = sign_leaves(*signer, leaves);
    ASSERT_TRUE(signature) << signature.error().message;
    crypto::RootCache roots(1);
    EXPECT_TRUE(verify_leaf(net.id(), roots, signer->public_key(), leaves.front(), *signature)) << size;
  }
}

TEST_F(GateTest, serves_a_pool_only_if_told_to_and_only_with_its_certificate) {
  const std::string pool(ledger::pool_certificate);
  const auto worker = begin(ledger::pool_worker_name(rng));
  const auto untold = ask(pool, worker.id, head());
  ASSERT_FALSE(untold);
  EXPECT_THAT(untold.error().message, HasSubstr("--pool"));

  restart([](Gate::Options& options, const crypto::PublicKey&) { options.pool = true; });
  EXPECT_TRUE(ask(pool, worker.id, head()));
  EXPECT_FALSE(ask("w0", worker.id, head()));
  EXPECT_FALSE(ask(pool, begin("w0").id, head()));
  EXPECT_THAT(gate.signatures(), UnorderedElementsAre(Pair(pool, 1)));
}

TEST_F(GateTest, checks_health_without_a_signature_and_probes_for_any_certificate) {
  const auto signer = connect("w0", begin("w0").id);
  EXPECT_TRUE(net::run_flow(loop, signer->check()));
  EXPECT_EQ(signer->pace().period, 4ms);
  EXPECT_FALSE(net::run_flow(loop, connect("w1")->check())) << "the store has no such worker";
  EXPECT_TRUE(net::run_flow(loop, ledger::probe_key(*connect("controller"), net.id(), Hash())));
  EXPECT_TRUE(gate.signatures().empty());

  running.reset();
  const auto dead = net::run_flow(loop, signer->check());
  ASSERT_FALSE(dead);
  EXPECT_THAT(dead.error().message, HasSubstr("does not respond"));
}

TEST_F(GateTest, tells_workers_its_pace_and_each_billed_signature_once) {
  const WatchedKey key(loop, std::make_unique<crypto::SigningKey>(crypto::SigningKey::generate()),
                       {.billed = true,
                        .signatures_per_second_max = 50,
                        .free_signatures_per_second_max = 2,
                        .success_lasts = std::chrono::hours(1)});
  restart([](Gate::Options&, const crypto::PublicKey&) {}, &key);
  const auto first = connect("w0", begin("w0").id);
  const auto second = connect("w1", begin("w1").id);
  for (const auto* signer : {first.get(), second.get(), first.get()}) ASSERT_TRUE(sign_leaves(*signer, {Hash()}));
  EXPECT_EQ(key.billed(), 4U);
  EXPECT_EQ(first->billed() + second->billed(), 4U);
  EXPECT_EQ(first->pace().period, 20ms);
  EXPECT_EQ(first->pace().free_period, 500ms);
  running.reset();
}

TEST_F(GateTest, signs_the_stored_vote_on_an_epoch_for_an_approver) {
  restart(permit_approver);
  const auto signer = connect("controller");
  ASSERT_TRUE(net::run_flow(loop, signer->act_for(net.id(), approver)));
  const Approve approve{Round(0), net.next_epoch({1}).what.next};
  const auto vote = net::run_flow(loop, ledger::approve_epoch({*store, *signer, net.network()}, approve, std::nullopt));
  ASSERT_TRUE(vote) << vote.error().message;
  EXPECT_EQ(vote->second, net.sign(approve, net.validator_key(0)));

  for (const Hash& unrecorded : {signing_leaf(net.id(), Adopt{approve.round, approve.next}),
                                 signing_leaf(net.id(), Approve{Round(1), approve.next}), Hash()}) {
    std::optional<Result<crypto::Signature>> signature;
    signer->request(crypto::root_message(batch_root_prefix(net.id()), unrecorded),
                    [&](Result<crypto::Signature> made) { signature.emplace(std::move(made)); });
    while (!signature) loop.turn();
    ASSERT_FALSE(*signature);
    EXPECT_THAT(signature->error().message, HasSubstr("does not record this vote"));
  }
  EXPECT_EQ(gate.metrics().ballots, 1U);
}

TEST_F(GateTest, a_consent_lets_a_worker_adopt_that_proposal_and_round_only) {
  restart(permit_approver);
  const auto worker = connect("w0", begin("w0").id);
  const ledger::EpochVoter as_worker{*store, *worker, net.network()};
  const auto approval_of = [&](const Approve& what) {
    Approval approval{what, {}};
    for (std::uint16_t i = 1; i < 4; ++i)
      approval.votes.emplace_back(ValidatorIndex(i), net.sign(what, net.validator_key(i)));
    return approval;
  };
  const Approve what{Round(5), net.next_epoch({1}).what.next};
  const Consent terms{what, UINT64_MAX, false, {}, {}};
  ASSERT_TRUE(net::run_flow(loop, ledger::give_consent({*store, net.validator_key(0), net.network()}, terms, {})));
  const auto unpermitted = net::run_flow(loop, ledger::adopt_consented(as_worker, approval_of(what), {}));
  EXPECT_THAT(unpermitted.error().message, HasSubstr("--approver-key"));

  const auto operator_signer = connect("controller");
  ASSERT_TRUE(net::run_flow(loop, operator_signer->act_for(net.id(), approver)));
  ASSERT_TRUE(net::run_flow(loop, ledger::give_consent({*store, *operator_signer, net.network()}, terms, {})));
  ASSERT_TRUE(net::run_flow(loop, ledger::adopt_consented(as_worker, approval_of(what), {})));
  ledger::StoredConsent stored = net::run_flow(loop, ledger::read_consent(*store)).value().value();
  EXPECT_EQ(stored.consent.adopted, net.sign(Adopt{what.round, what.next}, net.validator_key(0)));

  // A compromised worker can write the consent and the ballot, but not the permission.
  stored.consent = {{Round(6), net.next_epoch({2}).what.next}, UINT64_MAX, false, {}, {}};
  ASSERT_TRUE(net::run_flow(loop, ledger::write_consent(*store, stored)));
  const auto forged = net::run_flow(loop, ledger::adopt_consented(as_worker, approval_of(stored.consent.what), {}));
  EXPECT_THAT(forged.error().message, HasSubstr("the approver's signature is not valid"));
}

TEST_F(GateTest, a_consent_of_a_replaced_approver_takes_no_lock_and_can_be_withdrawn) {
  restart(permit_approver);
  const auto operator_signer = connect("controller");
  ASSERT_TRUE(net::run_flow(loop, operator_signer->act_for(net.id(), approver)));
  Approval approval{{Round(5), net.next_epoch({1}).what.next}, {}};
  for (std::uint16_t i = 1; i < 4; ++i)
    approval.votes.emplace_back(ValidatorIndex(i), net.sign(approval.what, net.validator_key(i)));
  const Consent terms{approval.what, UINT64_MAX, false, {}, {}};
  ASSERT_TRUE(net::run_flow(loop, ledger::give_consent({*store, *operator_signer, net.network()}, terms, {})));

  approver = crypto::SigningKey::generate();
  restart(permit_approver);
  const auto worker = connect("w0", begin("w0").id);
  const auto adopted = net::run_flow(loop, ledger::adopt_consented({*store, *worker, net.network()}, approval, {}));
  ASSERT_FALSE(adopted);
  EXPECT_THAT(adopted.error().message, HasSubstr("approve again"));
  EXPECT_EQ(net::run_flow(loop, ledger::withdraw_consent(*store, first_epoch)).value_or(std::nullopt), approval.what);
}

TEST_F(GateTest, gives_a_worker_no_vote_on_an_epoch) {
  restart(permit_approver);
  const auto worker = begin("w0");
  Adoption decision = net.next_epoch({1});
  const Hash leaf = signing_leaf(net.id(), decision.what);
  ASSERT_EQ(decision.votes.front().first, ValidatorIndex(0));
  ASSERT_TRUE(check_signed(net.network(), decision));

  const auto opaque = ask("w0", worker.id, crypto::root_message(batch_root_prefix(net.id()), leaf));
  ASSERT_FALSE(opaque);
  EXPECT_THAT(opaque.error().message, HasSubstr("opaque"));

  const auto batched = sign_leaves(*connect("w0", worker.id), {leaf});
  ASSERT_TRUE(batched);
  decision.votes.front().second = *batched;
  EXPECT_FALSE(check_signed(net.network(), decision)) << "a leaf of a larger batch is no vote";

  const auto own_key = crypto::SigningKey::generate();
  const auto permitted = net::run_flow(loop, connect("w0", worker.id)->act_for(net.id(), own_key));
  ASSERT_FALSE(permitted);
  EXPECT_THAT(permitted.error().message, HasSubstr("--approver"));

  net::RpcClient client(loop, *transports.back(), address);
  const SignBallot forged{std::nullopt, approver.public_key(),
                          own_key.sign(permission_message(net.id(), net.validator_key(0).public_key(), std::nullopt))};
  const auto said = net::run_flow(loop, client.call(codec::encode(signer::SignerRequest(forged)), 30s));
  ASSERT_TRUE(said);
  EXPECT_TRUE(std::holds_alternative<Declined>(*codec::decode<signer::SignerResponse>(*said)));
  EXPECT_EQ(gate.metrics().ballots, 0U);
}

TEST_F(GateTest, refuses_the_root_of_a_vote_on_an_epoch_under_default_options) {
  const auto worker = begin("w0");
  const Adopt adopt = net.next_epoch({1}).what;
  for (const Hash& leaf : {signing_leaf(net.id(), adopt), signing_leaf(net.id(), Approve{adopt.round, adopt.next})}) {
    const auto refused = ask("w0", worker.id, crypto::root_message(batch_root_prefix(net.id()), leaf));
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().kind, ErrorKind::refused);
    EXPECT_THAT(refused.error().message, HasSubstr("opaque"));
  }
  EXPECT_TRUE(gate.signatures().empty());
  EXPECT_TRUE(sign_leaves(*connect("w0", worker.id), {Hash()})) << "the worker's payments are still served";
}

}  // namespace
}  // namespace zef::signer
