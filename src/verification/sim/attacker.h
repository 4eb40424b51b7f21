// A scripted Byzantine client with its own accounts. It double-spends by equivocation, forges certificates, breaks
// chains, overdraws, signs for other owners, replays captured queries and sends garbage. It runs until stopped, even
// after the faults end.
//
// Thread rule: the simulation's thread.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "net/rpc.h"
#include "protocol/entering.h"
#include "protocol/votes.h"
#include "sim/committees.h"
#include "sim/user.h"
#include "sim/witness.h"

namespace zef::sim {

class Attacker {
 public:
  struct World {
    Schedule& schedule;
    Network& network;
    const Committees& committees;
    const std::vector<net::Address>& validators;  // of all epochs
    Workload& workload;                           // recipients and invitations
    const Witness& witness;                       // captured queries
    Journal& journal;
  };
  Attacker(World world, SimRng rng);
  Attacker(const Attacker&) = delete;
  Attacker& operator=(const Attacker&) = delete;
  ~Attacker();

  void add_account(const client::ChainState& chain, const KeySeed& seed);
  void start();
  void stop();
  [[nodiscard]] Site site() const { return site_; }

 private:
  struct Purse {
    protocol::Uid account;
    protocol::SequenceNumber next;
    protocol::Hash head;
    KeySeed seed;
    protocol::Epoch epoch;  // the account's last known epoch
  };
  struct Process;
  using Votes = std::vector<std::pair<protocol::ValidatorIndex, protocol::BatchSignature>>;

  Task<void> live(Process& process, std::size_t purse);
  Task<void> spend_twice(Process& process, Purse& purse);
  Task<void> go_on(Process& process, Purse& purse);
  Task<void> break_rules(Process& process, Purse& purse);
  Task<void> look_up(Process& process, Purse& purse);
  // Attacks on epoch changes (attacker_epochs.cpp).
  struct Bid {
    protocol::Request request;
    std::map<protocol::Epoch, Votes> votes{};
    std::vector<protocol::Certificate> certificates{};
  };
  Task<void> straddle(Process& process, Purse& purse);
  Task<void> bid(Process& process, const Purse& purse, Bid& one, protocol::Epoch epoch, std::vector<std::size_t> whom);
  Task<void> use_child(Process& process, const Purse& purse, const Bid& opened, protocol::Epoch old);
  Task<std::vector<protocol::SignedStanding>> leave(Process& process, const Purse& purse);
  Task<void> enter(Process& process, Purse& purse, std::vector<protocol::SignedStanding> standings);
  Task<void> teach(Process& process);
  // On instances (attacker_instances.cpp).
  struct Seat {
    protocol::Uid account;
    KeySeed delegate;
    protocol::Certificate lock;
  };
  // The goal of colluding owners.
  enum class Plan {
    chance,
    second_decision,  // one certified and committed in each round
    old_certificate,  // the first one is kept, the second one committed, then the first one is carried
  };
  struct Plot {
    Plan plan = Plan::chance;
    protocol::Uid instance;
    protocol::Proof start;
    std::vector<Seat> seats{};
    std::vector<protocol::Certificate> locks{};       // others' too
    std::vector<protocol::Certificate> precommits{};  // withheld so far
    std::vector<protocol::Certificate> decided{};     // Commit certificates
    [[nodiscard]] protocol::Epoch epoch() const { return protocol::epoch_of(start.certificate.value); }
  };
  Task<void> meddle(Process& process, Purse& purse);
  Task<void> conspire(Process& process, Purse& one, Purse& other);
  Task<std::optional<protocol::Proof>> start_of(Process& process, protocol::Uid instance);
  Task<bool> lock_in(Process& process, Purse& purse, Plot& plot);
  Task<void> propose(Process& process, Plot& plot, const Seat& seat, protocol::Proposal proposal,
                     std::vector<std::size_t> whom);
  Task<void> commit(Process& process, Plot& plot, protocol::Certificate precommit, std::vector<std::size_t> whom);
  Task<void> end_round(Process& process, Plot& plot, protocol::Round round, std::vector<std::size_t> whom);
  // The votes returned for a message, grouped by value.
  struct Ballot {
    protocol::Value value;
    Votes votes;
  };
  Task<std::vector<Ballot>> poll(Process& process, protocol::Query query, std::vector<std::size_t> whom);
  [[nodiscard]] std::vector<std::size_t> some(Process& process) const;
  [[nodiscard]] std::size_t anybody(Process& process) const;
  static void drop_repeated(Votes& votes);
  void move_on(Purse& purse, const protocol::Request& done) const;  // the next one follows it
  template <class T>
  [[nodiscard]] protocol::BatchSignature sign_with(const T& value, const KeySeed& seed) const;
  Task<void> aim_at(Process& process, protocol::Request& request);
  Task<void> disturb(Process& process);
  // Requests votes on the order from those validators; keeps the valid ones.
  Task<void> gather(Process& process, protocol::RequestOrder order, protocol::Value value,
                    std::vector<std::size_t> whom, Votes& votes);
  Task<void> ask_one(Process& process, std::size_t validator, std::shared_ptr<const Bytes> query,
                     std::shared_ptr<const protocol::Value> value, Votes& votes, std::size_t& left,
                     std::shared_ptr<Event> all);
  // Sends the certificate to these validators. True if any executed it.
  Task<bool> show(Process& process, protocol::Certificate certificate, std::vector<std::size_t> whom);
  Task<void> forge(Process& process, const protocol::Value& value, const Votes& votes);
  [[nodiscard]] bool is_certified(const protocol::Value& value, const Votes& votes) const;
  [[nodiscard]] const protocol::Network& rules() const { return world_.committees.rules(); }
  // Whether that validator signed it.
  [[nodiscard]] bool is_vote_of(Process& process, std::size_t validator, const protocol::Vote& vote) const;
  [[nodiscard]] protocol::Request make_request(Process& process, const Purse& purse);
  [[nodiscard]] protocol::RequestOrder sign(const protocol::Request& request, const KeySeed& seed) const;
  [[nodiscard]] std::vector<std::size_t> everybody() const { return world_.committees.recent(); }
  [[nodiscard]] static protocol::Certificate certificate_of(const protocol::Value& value, const Votes& votes);

  World world_;
  SimRng rng_;
  Site site_;
  std::vector<Purse> purses_;
  std::optional<protocol::PublicKey> victim_owner_;
  std::unique_ptr<Process> process_;
};

}  // namespace zef::sim
