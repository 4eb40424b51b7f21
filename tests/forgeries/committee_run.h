// What really happened to a committee of 4 or 7 whose keys changed: a seeded list of certified requests in three epochs.
// The retired keys and the faulty members together are a quorum of epoch 0.
#pragma once

#include "real_run.h"
#include "sim/random.h"

namespace zef::forgeries {

// What a validator has executed and received, by account.
struct Holding {
  std::vector<protocol::Proof> proofs;
  std::vector<protocol::ReceivedCredit> credits;
};
using Holdings = std::map<Uid, Holding>;

class CommitteeRun {
 public:
  // The forger owns accounts 0 and 1, which pass a large sum back and forth at the end.
  static constexpr std::uint64_t forgers_accounts = 2;
  struct Event {
    protocol::Request request;
    protocol::Hash hash;
    protocol::Proof proof;
  };
  explicit CommitteeRun(std::uint64_t seed);

  [[nodiscard]] const TestNetwork& net() const { return net_; }
  [[nodiscard]] std::size_t size() const { return net_.genesis().validators.size(); }
  [[nodiscard]] std::size_t faulty() const { return (size() - 1) / 3; }  // the last seats
  [[nodiscard]] const std::vector<std::size_t>& replaced() const { return replaced_; }
  [[nodiscard]] std::vector<std::size_t> leaked_quorum() const;

  // A *time* is a number of events.
  [[nodiscard]] const std::vector<Event>& events() const { return events_; }
  [[nodiscard]] std::size_t start_of(protocol::Epoch epoch) const { return starts_.at(epoch.value()); }
  [[nodiscard]] const Event* find(const Uid& account, std::uint64_t number) const;
  [[nodiscard]] std::vector<Uid> accounts() const;
  // With the effects of exactly these events, and without fee income.
  [[nodiscard]] Balance balance(const Uid& account, const std::function<bool(std::size_t)>& has_event) const;

  // Adds the request and its credits.
  static void execute(const protocol::Proof& proof, Holdings& holdings);

 private:
  void act(const Uid& account, protocol::Operation operation);
  void act_at_random();

  sim::SimRng random_;
  TestNetwork net_;
  std::vector<std::size_t> replaced_;
  std::vector<Event> events_;
  std::vector<std::size_t> starts_;
};

[[nodiscard]] const protocol::Request& request_of(const protocol::Proof& proof);

// One head that covers all shards. Its tables have the genesis, which is old but true.
[[nodiscard]] Publication publication_of(const TestNetwork& net, std::size_t seat, const Holdings& holdings);

}  // namespace zef::forgeries
