// The oracle for shared accounts (rules S1 to S5). Members tell it what they sign, so it counts real approvals and never
// relies on the checks of a validator. It also sees executed requests, stored bounds, and the frames of honest validators.
//
// Thread rule: the simulation's thread.
#pragma once

#include <map>
#include <set>
#include <unordered_map>

#include "protocol/messages.h"
#include "sim/epoch_entry.h"
#include "sim/journal.h"
#include "sim/network.h"
#include "sim/request_key.h"

namespace zef::sim {

class GroupJudge {
 public:
  // The rules know each epoch at once, and outlive it.
  GroupJudge(const protocol::Genesis& genesis, const protocol::Network& rules, Journal& journal);

  // ---- what participants do
  // Before the group owns an account. It may be malformed.
  void add_group(const protocol::Group& group);
  // The owner of this ordinary account signs no request.
  void add_dormant(const protocol::Uid& account) { dormant_.insert(account); }
  // A member releases its approval of the request or of an attempt at it, on this network and for this group.
  void approved(const protocol::PublicKey& member, const protocol::Group& group, const protocol::Request& request,
                const std::optional<protocol::Attempt>& attempt = std::nullopt);

  // ---- what validators do
  void executed(const protocol::Request& request);
  // An honest validator has entered the epoch at this number, or has narrowed its bound there.
  void entered(std::size_t validator, const EpochEntry& entry);
  // A frame between a client and the balancer of an honest validator.
  void sent(std::size_t validator, const Sent& sent);

  // ---- what it knows
  struct Position {
    protocol::SequenceNumber next;
    protocol::Hash head;
    protocol::PublicKey owner;
  };
  // After the last request that any validator has executed. The account must exist.
  [[nodiscard]] const Position& position(const protocol::Uid& account) const { return positions_.at(account); }
  // Null: no known group owns the account at this number.
  [[nodiscard]] const protocol::Group* group_at(const RequestKey& key) const;
  // Two requests have enough approvals.
  [[nodiscard]] bool is_contested(const RequestKey& key) const;
  // Only one order has enough approvals, and honest members of the newest committee with more than f weight have cast final
  // votes for it.
  [[nodiscard]] bool has_unrivalled_votes(const RequestKey& key) const;
  // A validator has returned its order for this number to a member.
  [[nodiscard]] bool was_disclosed(const RequestKey& key) const;

 private:
  struct Approvers {
    // The members, by the group key that they named and the hash that they approved.
    std::map<std::pair<protocol::PublicKey, protocol::Hash>, std::set<protocol::PublicKey>> members;
    bool locks = false;
  };
  // One sequence number of an account.
  struct Number {
    protocol::PublicKey owner;
    std::map<protocol::Hash, Approvers> requests;
    std::map<protocol::Epoch, std::map<protocol::ValidatorIndex, protocol::Hash>> votes;  // of honest validators
    bool disclosed = false;
  };
  [[nodiscard]] const Number* find(const RequestKey& key) const;
  // How many orders for this request have enough approvals.
  [[nodiscard]] std::size_t complete_orders(const Number& number, const Approvers& approvers) const;
  [[nodiscard]] bool is_approved(const protocol::Request& request) const;
  void move_to(const protocol::Uid& account, const Position& position);
  void check_approvals(std::size_t validator, const protocol::Request& request);
  void check_vote(std::size_t validator, const protocol::Vote& vote);
  void check_disclosure(std::size_t validator, const protocol::AskPending& query, const protocol::RequestOrder& order);
  void violation(std::string rule, const RequestKey& key, std::string_view what);

  const protocol::Network& rules_;
  Journal& journal_;
  std::map<protocol::PublicKey, protocol::Group> groups_;
  std::set<protocol::Uid> dormant_;
  std::map<protocol::Uid, Position> positions_;
  std::unordered_map<RequestKey, Number, RequestKeyHash> numbers_;
  std::map<protocol::Hash, protocol::Request> attempted_;  // by its hash, which is all that a Prepare vote names
  std::map<std::pair<std::uint64_t, Bytes>, protocol::AskPending> asked_;  // by connection and request id
};

}  // namespace zef::sim
