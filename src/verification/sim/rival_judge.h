// The oracle for rival orders. It alone may excuse an honest owner who cannot pay, and only by a limit that
// docs/reference/epoch-rules.md states under "Split votes": the votes or bounds of honest validators block the number,
// and a faulty validator or a client that does not claim has had a part in that.
//
// Thread rule: the simulation's thread.
#pragma once

#include <map>
#include <set>
#include <span>

#include "client/verdict.h"
#include "sim/committees.h"
#include "sim/request_key.h"

namespace zef::sim {

class RivalJudge {
 public:
  // All outlive it.
  RivalJudge(const Committees& committees, const std::vector<bool>& byzantine, Journal& journal)
      : committees_(committees), byzantine_(byzantine), journal_(journal) {}

  // Only wallets sign for this account, so each order waits for the funds at a quorum, and claims its number.
  void watch_wallets(const protocol::Uid& account) { wallets_.insert(account); }
  // One wallet at a time signs for this account, and may have lost its earlier orders.
  void watch_restores(const protocol::Uid& account) { restored_.insert(account); }
  void faults_stopped() { is_calm_ = true; }

  // ---- what honest validators do
  void sent(std::size_t validator, const Sent& sent);  // a frame between a client and a balancer
  void logged(std::size_t validator, const protocol::Request& request, protocol::Epoch epoch);
  void voted(std::size_t validator, const protocol::Request& request, protocol::Epoch epoch);
  void bound(std::size_t validator, const RequestKey& key, protocol::Epoch epoch,
             std::span<const protocol::RequestOrder> orders);
  void executed(const protocol::Request& request);

  // Whether the account may be unable to pay in the newest epoch. `own`: the order in the caller's wallet, or null.
  [[nodiscard]] bool excuses(const protocol::Uid& account, const protocol::Request* own) const;
  // After an undisturbed sweep: it has offered each transfer that standings disclose to the new committee.
  void check_swept(const std::function<bool(const protocol::Uid&)>& has_honest_owner);

 private:
  using Weights = std::map<protocol::Hash, client::Weight>;
  // One unexecuted sequence number in one epoch.
  struct Votes {
    std::map<std::size_t, protocol::Hash> cast;    // by validator
    std::map<std::size_t, protocol::Hash> logged;  // includes votes that were never sent
    std::map<std::size_t, MonotonicTime> cast_at;
    std::map<std::size_t, std::vector<protocol::Hash>> bounds;
    bool unclaimed = false;  // a hostile client has submitted an order
  };
  struct Number {
    std::map<protocol::Epoch, Votes> epochs;
    // A wallet that has lost such a request recovers it from a single vote.
    std::map<protocol::Hash, protocol::Transfer> transfers;  // a skip counts as an empty one
    std::set<protocol::Hash> group_orders;
    std::set<protocol::Hash> submitted;
    std::map<std::size_t, protocol::Balance> balances;  // the highest that each validator has reported
  };
  struct Chain {
    protocol::SequenceNumber next;
    std::map<protocol::SequenceNumber, Number> numbers;
  };

  Number& number_at(const RequestKey& key) { return chains_[key.account].numbers[key.at]; }
  [[nodiscard]] bool has_claimed(const Number& number, const protocol::Hash& request) const;
  void check_claim(std::size_t validator, const protocol::Request& request, const Votes& votes);
  [[nodiscard]] MonotonicTime last_read(const protocol::Uid& account, Site client);
  void check_no_rival(const protocol::Request& request, Number& number, MonotonicTime read_at);
  void check_funds(const protocol::Request& request);
  [[nodiscard]] bool must_complete(const Number& number, const protocol::Hash& abandoned) const;
  [[nodiscard]] bool is_blocked(const Number& number, const protocol::Request* own, bool by_bounds) const;
  [[nodiscard]] bool is_undecidable(const Votes& votes, protocol::Epoch epoch) const;
  [[nodiscard]] client::Weight faulty_weight(protocol::Epoch epoch) const;
  [[nodiscard]] const protocol::Network& rules() const { return committees_.rules(); }

  const Committees& committees_;
  const std::vector<bool>& byzantine_;
  Journal& journal_;
  std::map<protocol::Uid, Chain> chains_;
  std::set<protocol::Uid> closed_;
  std::set<protocol::Uid> wallets_;
  std::set<protocol::Uid> restored_;
  // When a client last asked each validator for the state of such an account.
  std::map<std::pair<protocol::Uid, Site>, std::map<std::size_t, MonotonicTime>> reads_;
  bool is_calm_ = false;
};

}  // namespace zef::sim
