// A whole network in one process, for tests of this and higher modules. Its validators run the real rules of the shard
// module, are reached over memory connections, and can be made to misbehave. They have no WAL and no worker, and keep
// their state in memory. The network is deterministic on a ManualExecutor.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>

#include "base/testing/manual_executor.h"
#include "base/testing/seeded_rng.h"
#include "client/account_driver.h"
#include "client/quorum_driver.h"
#include "net/testing/memory_transport.h"
#include "protocol/testing/fixture.h"
#include "shard/shard.h"

namespace zef::client::testing {

using protocol::testing::TestNetwork;
using protocol::testing::TestNetworkOptions;

enum class Fault {
  none,
  silent,           // takes every question, answers none
  garbage,          // answers with bytes that are no answer
  wrong_value,      // votes for another value than asked
  bad_signature,    // votes and states carry a wrong signature
  bad_path,         // votes and states with Merkle paths of a wrong length
  other_validator,  // shows the votes of another index
  old_states,       // signs the state of the beginning, with the nonce asked for
  usurping,         // signs states in which a further operation gave the account to an unknown key
  poor,             // refuses every order for lack of funds
  generous,         // signs states with more money than there is
  busy,             // always Overloaded
  inventing,        // reports invented credits, an endless chain and unreached rounds
  ahead,            // claims one more executed request in its standings, and never responds to QueryExecuted
  forgetful,        // lists no credits and no history
  obliging,         // votes for whatever is proposed to an instance, twice if asked
  secretive,        // shows nothing of an instance but its start
};

class TestValidator {
 public:
  // `from`: the epoch in whose committee its key is the first time.
  TestValidator(Executor& executor, net::Transport& transport, const TestNetwork& network, std::size_t index,
                Epoch from = first_epoch);

  [[nodiscard]] const net::Address& address() const { return address_; }
  void set_fault(Fault fault) { fault_ = fault; }
  // Each question waits for so long before it is looked at, as on its way or in a queue; by default not at all.
  void set_delays(std::function<Duration()> delays) { delays_ = std::move(delays); }
  // Changes every page of received credits before it is sent; nullptr: none.
  using PageForger = std::function<void(const QueryReceived&, ReceivedPage&)>;
  void forge_pages(PageForger forger) { forger_ = std::move(forger); }
  // Responds in the validator's place to each query for which it returns an answer; nullptr: none.
  using Interceptor = std::function<std::optional<Answer>(const Query&)>;
  void intercept(Interceptor interceptor) { interceptor_ = std::move(interceptor); }
  // Refuses every query of this type. It replaces the interceptor.
  template <class Kind>
  void refuse(Refusal why) {
    intercept([why](const Query& query) -> std::optional<Answer> {
      if (!std::holds_alternative<Kind>(query)) return std::nullopt;
      return Refused{why};
    });
  }
  // Refuses releases from now on, or no longer. With more than f such validators, a wallet's payment stays pending.
  void refuse_releases(bool refuses) { refuses ? refuse<SubmitRelease>(Unavailable{"down"}) : intercept(nullptr); }
  // Effects stay in the outboxes until told otherwise.
  void hold_effects(bool hold);
  // From now on it shows this proof as one that it has executed, and bears it out.
  void pretend(const Proof& proof) { took({shard::Executed{proof}}); }
  // From now on it tells this decision of the instance, and none of its locks.
  void pretend(const Certificate& decision) { decision_ = decision; }
  // While set, its votes lack the owner's signature, like those that an upgraded store of format 1 holds.
  void set_early(bool early) { early_ = early; }

  [[nodiscard]] std::optional<AccountState> account(const Uid& uid);
  [[nodiscard]] Totals totals() const;
  // Of what I3 compares, over all accounts that it has heard of.
  [[nodiscard]] std::map<Uid, Hash> digests();
  // Every value that it signed a vote for, by account and sequence number: at most one each, whatever happens.
  [[nodiscard]] const std::map<std::pair<Uid, SequenceNumber>, std::set<Hash>>& voted() const { return voted_; }
  // The requests whose fast orders or releases it was shown, likewise: what an owner cannot take back.
  [[nodiscard]] const std::map<std::pair<Uid, SequenceNumber>, std::set<Hash>>& seen_orders() const { return seen_; }
  [[nodiscard]] std::uint64_t answered() const { return answered_; }
  [[nodiscard]] std::optional<InstanceState> instance(const Uid& uid);
  // Every decision that a vote of it was for, by instance and round of the PreCommit: at most one each.
  [[nodiscard]] const std::map<std::pair<Uid, Round>, std::set<std::size_t>>& precommitted() const {
    return precommitted_;
  }

  // What it says, as a call would.
  [[nodiscard]] std::optional<Answer> answer(const Query& query);

 private:
  Answer on(const SubmitOrder& query);
  Answer on(const SubmitAttempt& query);
  Answer on(const SubmitRelease& query);
  // What a fault or a missing seat makes of any query for a vote on this request.
  std::optional<Answer> before_voting(const Request& request);
  Answer round_answer(const shard::ShardOutput& outcome);
  Answer on(const SubmitProof& query) { return execute(query.proof, nullptr); }
  Answer on(const SubmitTestified& query) { return execute(query.proof, &query.testimonies); }
  Answer execute(const Proof& proof, const Testimonies* testimonies);
  Answer on(const AskTestimony& query);
  Answer on(const QueryAccount& query);
  Answer on(const QueryExecuted& query);
  Answer on(const QueryReceived& query);
  Answer on(const AwaitReceived& query) { return on(QueryReceived{query.account, query.from, 1}); }
  Answer on(const QueryNetwork& query);
  Answer on(const QueryTotals& query);
  Answer on(const QueryInstance& query);
  Answer on(const QueryTimeout& query) { return shard_of_account(query.instance).last_timeout(query.instance); }
  Answer on(const AskEpochs& query);
  Answer on(const ShowEpochs& query);
  Answer on(const AskStanding& query);
  Answer on(const ShowStandings& query);
  Answer on(const ShowLockedStandings& query);
  Answer enter(Epoch left, const RuleResult<VerifiedStandings>& standings);
  Answer on(const QueryBehind& query);
  Answer on(const QueryBound& query);
  Answer on(const QueryBatch& query);
  Answer on(const QueryListing& query);
  Answer on(const QueryHistories& query);
  Answer on(const QueryChanges& query);
  Answer on(const QueryAsPeer& query);
  static Answer on(const QueryReport&) { return Refused{NotFound{}}; }
  static Answer on(const QueryContacts&) { return KnownContacts{}; }
  Answer on(const QueryOwned& query);
  Answer on(const AskPending& query);
  Answer on(const SubmitProposal& message) { return on_instance(message); }
  Answer on(const SubmitInstanceCertificate& message) { return on_instance(message); }
  Answer on(const AskTimeout& message) { return on_instance(message); }
  Answer on(const ShowLocks& message) { return on_instance(message); }
  Answer on(const EndInstance& message) { return on_instance(message); }
  Answer on_instance(InstanceMessage message);

  shard::Shard& shard_of_account(const Uid& uid) { return shard_at(shard_of(uid)); }
  shard::Shard& shard_at(ShardId id);
  void took(const std::vector<shard::Record>& records);
  void deliver_effects();
  [[nodiscard]] Answer signed_state(AccountState state);
  void spoil(BatchSignature& signature) const;
  void on_call(net::ConnectionId connection, std::uint64_t id, ByteView body);
  [[nodiscard]] Vote make_vote(const Value& value);

  Executor& executor_;
  [[nodiscard]] const crypto::SigningKey& key() const { return network_->validator_key(index_, from_); }
  [[nodiscard]] bool has_seat(Epoch epoch) const;

  const TestNetwork* network_;
  Network rules_;  // of its own, as it learns of epochs for itself
  std::size_t index_;
  Epoch from_;
  Fault fault_ = Fault::none;
  std::optional<Certificate> decision_;
  bool hold_ = false;
  bool early_ = false;
  std::function<Duration()> delays_;
  PageForger forger_;
  Interceptor interceptor_;
  RootCaches caches_;
  std::vector<std::vector<std::uint64_t>> genesis_;
  std::map<ShardId, shard::Shard> shards_;
  std::map<Uid, std::map<SequenceNumber, std::shared_ptr<const Proof>>> executed_;  // by every request they vouch for
  std::map<Uid, std::vector<ReceivedCredit>> received_;
  std::map<std::pair<Uid, SequenceNumber>, std::set<Hash>> voted_;
  std::map<std::pair<Uid, SequenceNumber>, std::set<Hash>> seen_;
  std::map<std::pair<Uid, Round>, std::set<std::size_t>> precommitted_;
  std::vector<std::tuple<net::ConnectionId, std::uint64_t, AwaitReceived>> held_;
  std::uint64_t answered_ = 0;
  std::unique_ptr<net::RpcServer> server_;
  net::Address address_;
};

class LocalNetwork {
 public:
  explicit LocalNetwork(const TestNetworkOptions& options = {});

  [[nodiscard]] TestValidator& operator[](std::size_t index) { return *validators[index]; }
  [[nodiscard]] std::vector<net::Address> addresses() const;
  [[nodiscard]] std::unique_ptr<QuorumDriver> driver(DriverOptions options = {});
  // Cuts its connections and lets none in, or lets them in again.
  void set_away(std::size_t index, bool away);

  // Decides the next epoch, with new, empty validators at these indexes. Only the test knows the decision so far.
  Adoption change(const std::vector<std::size_t>& replaced, const std::optional<FeeSchedule>& fees = std::nullopt);

  template <class T>
  T run(Task<T> task) {
    return executor.run_until(std::move(task));
  }
  // An unused genesis account with its own key.
  [[nodiscard]] std::unique_ptr<AccountDriver> account(QuorumDriver& quorum, std::size_t index,
                                                       AccountStorage* storage = nullptr, SigningPolicy policy = {});
  // A copy of a key of the genesis.
  [[nodiscard]] crypto::SigningKey key(std::size_t account) const;

  TestNetwork network;
  zef::testing::ManualExecutor executor;
  zef::testing::SeededRng rng{7};
  net::testing::MemoryNetwork wires{executor};
  std::unique_ptr<net::Transport> transport = wires.transport();
  std::vector<std::unique_ptr<TestValidator>> validators;
  std::vector<std::size_t> committee;  // of the newest epoch: places in `validators`
  std::deque<Network> clients;
};

[[nodiscard]] std::vector<Payment> to(const Uid& recipient, std::uint64_t amount);

}  // namespace zef::client::testing
