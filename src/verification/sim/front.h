// A proxy that makes a validator Byzantine. It listens at the validator's address and holds its key. It forwards the
// real response, votes for anything or for another value, corrupts signatures, returns stale or invented data, invents rounds and
// locks, hides its lock, or stays silent. It may also mutate any field of the real response (generator.h) and sign the result. It favours no side and
// never stops.
//
// Thread rule: the simulation's thread.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "net/rpc.h"
#include "sim/generator.h"
#include "sim/journal.h"
#include "sim/validator.h"

namespace zef::sim {

class Front {
 public:
  // All outlive it. `accomplice`: the key of an attacker's accounts.
  Front(Schedule& schedule, Network& network, SimRng rng, const protocol::Network& rules, const Validator& validator,
        const Pool& pool, const crypto::SigningKey& accomplice, Journal& journal);
  Front(const Front&) = delete;
  Front& operator=(const Front&) = delete;
  ~Front();

  // Sets the chance of forwarding a query honestly.
  void set_honest_chance(std::uint64_t millionths) { honest_chance_ = millionths; }
  // From now on it follows the rounds of instances, and never votes in them. The spoiler votes with its key instead.
  void withhold_instance_votes() { withholds_ = true; }
  // With more than f of the weight, this certifies both sides of a double spend.
  void vote_for_every_order() { votes_always_ = true; }
  // From now on it names invented group orders in standings: often, and for the account `target` always and without delay.
  // That genesis account must be unused.
  using InventOrder = std::function<protocol::RequestOrder(const protocol::Standing&)>;
  void name_group_orders(InventOrder invent, const protocol::Uid& target) {
    invent_group_order_ = std::move(invent);
    target_ = target;
  }

 private:
  void on_query(net::ConnectionId connection, std::uint64_t id, ByteView body);
  enum class Twist { none, broken, generated, group_order };
  void forward(net::ConnectionId connection, std::uint64_t id, ByteView body, Twist twist);
  struct Caller {
    net::ConnectionId connection;
    std::uint64_t id;
    Twist twist;
    protocol::Uid subject;
  };
  // False: the query is left to the other lies.
  bool vote_blindly(net::ConnectionId connection, std::uint64_t id, ByteView body);
  bool withhold_vote(net::ConnectionId connection, std::uint64_t id, ByteView body);
  bool lie_with_group_order(net::ConnectionId connection, std::uint64_t id, ByteView body);
  [[nodiscard]] Bytes with_group_order(protocol::Standing standing) const;
  void make_up_standing(const Caller& caller, protocol::Epoch epoch);
  void respond(const Caller& caller, Bytes answer);
  [[nodiscard]] Bytes generate_lie(ByteView answer, const protocol::Uid& subject);
  // A forged response, if it has one for this query.
  std::optional<protocol::Answer> lie(const protocol::Query& query);
  std::optional<protocol::Answer> lie_to(const protocol::SubmitOrder& query);
  std::optional<protocol::Answer> lie_to(const protocol::SubmitAttempt& query);
  std::optional<protocol::Answer> lie_to(const protocol::SubmitRelease& query);
  std::optional<protocol::Answer> lie_to(const protocol::SubmitProof& query);
  std::optional<protocol::Answer> lie_to(const protocol::QueryAccount& query);
  std::optional<protocol::Answer> lie_to(const protocol::QueryExecuted& query);
  std::optional<protocol::Answer> lie_to(const protocol::QueryReceived& query);
  std::optional<protocol::Answer> lie_to(const protocol::SubmitProposal& query);
  std::optional<protocol::Answer> lie_to(const protocol::SubmitInstanceCertificate& query);
  std::optional<protocol::Answer> lie_to(const protocol::AskTimeout& query);
  std::optional<protocol::Answer> lie_to(const protocol::AskStanding& query);
  std::optional<protocol::Answer> lie_to(const protocol::QueryListing& query);
  std::optional<protocol::Answer> lie_to(const protocol::QueryBatch& query);
  std::optional<protocol::Answer> lie_to(const protocol::AskTestimony& query);
  template <class Other>
  std::optional<protocol::Answer> lie_to(const Other&) {
    return std::nullopt;
  }
  template <class T>
  [[nodiscard]] protocol::BatchSignature sign(const T& value) const;
  [[nodiscard]] std::optional<protocol::Answer> blind_vote(const protocol::Query& query);
  [[nodiscard]] protocol::Answer invent_contention(const protocol::RoundOrder& order);
  [[nodiscard]] protocol::Answer twist_lock(protocol::StandingWithLock standing);
  void invent_pending(protocol::Answer& answer);
  [[nodiscard]] protocol::Epoch some_epoch();
  [[nodiscard]] protocol::Answer vote(protocol::Value value);
  [[nodiscard]] protocol::Answer state(protocol::AccountState state);

  SimRng rng_;
  const protocol::Network& rules_;
  const Validator& validator_;
  Journal& journal_;
  Generator generator_;
  std::uint64_t habit_;  // seeds the choice of a field, so that one lie is repeated
  SimExecutor& process_;
  std::unique_ptr<net::Transport> transport_;
  std::unique_ptr<net::RpcClient> inner_;
  std::unique_ptr<net::RpcServer> server_;
  std::uint64_t honest_chance_ = 400'000;
  bool votes_always_ = false;
  bool withholds_ = false;
  InventOrder invent_group_order_;
  protocol::Uid target_;
  std::map<protocol::Uid, std::vector<protocol::Release>> releases_;  // that it was sent for the latest number
};

}  // namespace zef::sim
