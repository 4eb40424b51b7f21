// The oracle for what wallets and shops tell their users: each payment reported as done or received happened exactly
// once, and no payment to a shop is missed.
//
// Thread rule: the simulation's thread.
#pragma once

#include <map>
#include <set>
#include <tuple>
#include <vector>

#include "protocol/messages.h"
#include "sim/journal.h"

namespace zef::sim {

class Reports {
 public:
  explicit Reports(Journal& journal) : journal_(journal) {}

  // ---- what happened
  // By an honest validator.
  void executed(const protocol::Request& request);
  // At rest: by the validators of the newest committee.
  void settled(const protocol::Request& request);

  // ---- what was reported
  // A wallet reports one of its payments as done.
  void done(const protocol::Request& request);
  // A wallet reports that this signed request did not happen.
  void failed(const protocol::Request& request) { failed_.push_back(request); }
  // A client reports that a quorum has executed a request of any owner.
  void acknowledged(const protocol::Request& request);
  // A receipt for this request was accepted.
  void proven(const protocol::Request& request) { proven_.push_back(request); }
  // A shop watches this account from the genesis on.
  void watch(const protocol::Uid& account) { watched_.insert(account); }
  void received(const protocol::Uid& account, const protocol::ReceivedCredit& credit);

  // Whether the shop has reported all settled payments.
  [[nodiscard]] bool complete() const { return due_.empty(); }
  void finish();

 private:
  using Number = std::pair<protocol::Uid, protocol::SequenceNumber>;
  using Payment = std::pair<protocol::Uid, Number>;  // recipient, and the sender's request

  Journal& journal_;
  std::map<Number, protocol::Request> executed_;
  std::set<Number> done_;
  std::vector<protocol::Request> proven_;
  std::vector<protocol::Request> failed_;
  std::set<protocol::Uid> watched_;
  std::map<Payment, protocol::Amount> received_;
  std::set<Payment> due_;
};

}  // namespace zef::sim
