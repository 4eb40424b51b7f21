// A Byzantine client without a script. It sends generated queries of every kind, about its own accounts and those of
// others, to all validators or to some. Then it follows through on the answers as any client could, or withholds what it
// got: it releases attempts, makes certificates of votes, shows subsets of standings, joins its own instances and uses the accounts that it
// opens.
//
// It sends a burst at the start, when an epoch is decided, and when its sweep is over. In most worlds it continues in
// between. In the others it pauses, because it would sooner or later release whatever it withholds.
//
// Thread rule: the simulation's thread.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <vector>

#include "net/rpc.h"
#include "protocol/verification.h"
#include "sim/committees.h"
#include "sim/round_archive.h"
#include "sim/workload.h"

namespace zef::sim {

class GeneratedClient {
 public:
  struct World {
    Schedule& schedule;
    Network& network;
    const Committees& committees;
    const std::vector<net::Address>& validators;  // of all epochs
    Workload& workload;
    Pool& pool;
    Journal& journal;
  };
  GeneratedClient(World world, const Keyring& keys, const std::vector<protocol::Uid>& accounts, SimRng rng);
  GeneratedClient(const GeneratedClient&) = delete;
  GeneratedClient& operator=(const GeneratedClient&) = delete;
  ~GeneratedClient();

  void start();
  void stop() { scope_.clear(); }
  // The burst of this phase is over.
  [[nodiscard]] bool idle() const { return phase_ == phase() && burst_left_ == 0 && acting_ == 0; }

 private:
  using Agenda = std::deque<protocol::Query>;
  using Answers = HostileClient::Answers;

  [[nodiscard]] std::uint64_t phase() const;
  Task<void> live();
  Task<void> act();
  [[nodiscard]] const Shape& some_kind();
  Task<void> look_up(protocol::Uid account);
  [[nodiscard]] std::vector<std::size_t> audience();

  void follow(const protocol::Uid& subject, const Answers& answers, Agenda& agenda);
  void follow_vote(const protocol::Vote& vote);
  void follow_refusal(const protocol::Uid& subject, const protocol::Refusal& refusal, Agenda& agenda);
  void use(protocol::Certificate certificate, Agenda& agenda);
  void use(const protocol::Request& request, const protocol::Proof& proof, Agenda& agenda);
  [[nodiscard]] protocol::SubmitOrder order_of(const protocol::Request& request) const;
  [[nodiscard]] const protocol::Network& rules() const { return world_.committees.rules(); }

  World world_;
  SimRng rng_;
  const crypto::SigningKey& key_;
  Generator generator_;
  SimExecutor& process_;
  HostileClient client_;
  RoundArchive archive_;
  protocol::RootCaches caches_{crypto::RootCache(512), crypto::RootCache(16)};
  std::map<Bytes, std::map<protocol::ValidatorIndex, protocol::BatchSignature>> votes_;  // by encoded value
  std::map<std::pair<protocol::Uid, protocol::SequenceNumber>, protocol::Proof> released_;
  std::uint64_t phase_ = 0;
  bool pauses_;  // between bursts: silence is an attack too, as it leaves things half done
  std::uint64_t burst_left_;
  std::size_t acting_ = 0;
  TaskScope scope_;
};

}  // namespace zef::sim
