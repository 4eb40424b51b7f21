// The oracle for rival orders. No two requests for one sequence number may both be certifiable.
//
// It alone may excuse an honest owner who cannot pay, and only for the price of fast orders: the owner has signed two of
// them, or one beside a rival lock at an epoch change, and the honest validators can now prepare no request. Nothing
// excuses an owner who signs only attempts.
//
// Thread rule: the simulation's thread.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <unordered_map>

#include "client/quorum/verdict.h"
#include "sim/committees.h"
#include "sim/epoch_entry.h"
#include "sim/journal.h"

namespace zef::sim {

class RivalJudge {
 public:
  // All outlive it.
  RivalJudge(const Committees& committees, const std::vector<bool>& byzantine, Journal& journal)
      : committees_(committees), byzantine_(byzantine), journal_(journal) {}

  // ---- what honest validators log
  void logged_fast_vote(std::size_t validator, const protocol::Request& request, protocol::Epoch epoch);
  void logged_attempt(std::size_t validator, const RequestKey& key);
  void logged_lock(std::size_t validator, const RequestKey& key, const protocol::RoundVote& lock);
  void entered(std::size_t validator, const EpochEntry& entry);
  void executed(const protocol::Request& request);
  // ---- what they send
  void cast_final_vote(std::size_t validator, const protocol::Request& request, protocol::Epoch epoch);

  // Whether the account may be unable to pay in the newest epoch.
  [[nodiscard]] bool excuses(const protocol::Uid& account) const;
  // After an undisturbed sweep: it has offered the new committee each request that all of its members have inherited.
  void check_swept(const std::function<bool(const protocol::Uid&)>& has_honest_owner);

 private:
  // One sequence number in one epoch. The maps are by validator.
  struct Votes {
    std::map<std::size_t, protocol::Hash> fast;
    std::map<std::size_t, std::vector<protocol::Hash>> bounds;
    std::map<std::size_t, protocol::Hash> inherited;  // the request of its single bound, or else of its lock
    bool has_attempt = false;
  };
  struct Number {
    std::map<protocol::Epoch, Votes> epochs;
    std::map<std::size_t, protocol::RoundVote> locks;  // the highest of each validator
    std::set<protocol::Hash> fast_orders;
    std::map<std::size_t, protocol::Epoch> entered;
  };
  struct Finals {
    std::map<std::pair<protocol::Epoch, protocol::Hash>, std::set<std::size_t>> voters;
    std::optional<protocol::Hash> certifiable;
  };

  [[nodiscard]] const Number* open_number(const protocol::Uid& account) const;
  [[nodiscard]] bool would_prepare(const Number& number, std::size_t validator, const protocol::Hash& request,
                                   bool by_bounds) const;
  [[nodiscard]] bool is_blocked(const Number& number, bool by_bounds) const;
  [[nodiscard]] bool is_undecidable(const Votes& votes, protocol::Epoch epoch) const;
  [[nodiscard]] client::Weight faulty_weight(protocol::Epoch epoch) const;
  [[nodiscard]] const protocol::Network& rules() const { return committees_.rules(); }

  const Committees& committees_;
  const std::vector<bool>& byzantine_;
  Journal& journal_;
  std::map<protocol::Uid, protocol::SequenceNumber> next_;
  std::set<protocol::Uid> inheriting_;
  std::unordered_map<RequestKey, Number, RequestKeyHash> numbers_;
  std::unordered_map<RequestKey, Finals, RequestKeyHash> finals_;
};

}  // namespace zef::sim
