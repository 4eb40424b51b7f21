// What a wallet has learnt about the orders that compete for one sequence number. Pure; any thread.
#pragma once

#include "client/account/next_step.h"
#include "client/quorum/commitments.h"
#include "client/quorum/saved_order.h"
#include "client/quorum/verdict.h"

namespace zef::client {

class Rivals {
 public:
  // Records the wallet's own saved order.
  void add_own(const SavedOrder& order);
  // Records a release that the wallet has made, and is about to send.
  void add_lock(Release lock);
  // Records the reports of a poll that has failed.
  void add(const Committee& committee, std::vector<Commitment> reports, WallTime now);
  // Records a round that the wallet uses.
  void use(Round round) { round_ = std::max(round_.value_or(round), round); }
  // Rounds restart in a new epoch, and its committee has not seen what the wallet has sent.
  void start_epoch();
  // The last poll has failed for another reason than a rival, so everything may be sent again.
  void repeat();
  void mark_lock_sent() { lock_was_sent_ = true; }
  void mark_order_sent() { sent_.push_back(order_->request); }
  void avoid_order() { avoids_order_ = true; }  // it counts as sent from now on
  // Validators refuse this request for what it is, so its fast order cannot have a certificate.
  void drop_order();

  [[nodiscard]] const std::optional<Release>& lock() const { return lock_; }
  [[nodiscard]] const std::optional<RequestOrder>& order() const { return order_; }
  [[nodiscard]] const std::vector<Commitment>& split() const { return split_; }  // the reports, if they show one
  [[nodiscard]] bool is_own(const Request& request) const { return own_ == request; }
  // Whether another signer has made this request certifiable, so that the wallet can only help with it.
  [[nodiscard]] bool is_anothers(const Request& request) const;
  [[nodiscard]] Round next_round() const { return round_ ? Round(round_->value() + 1) : Round(0); }
  // The highest certificate for this request, which an attempt must carry.
  [[nodiscard]] codec::Rare<RoundCertificate> certificate_for(const Request& request) const;
  // Fills in what concerns the rivals.
  void describe(Epoch epoch, Situation& situation) const;

 private:
  void choose_order(const Committee& committee, const std::vector<Commitment>& reports);

  std::optional<Request> own_;
  std::optional<Release> own_release_;
  std::optional<Round> round_;  // the highest that is used in this epoch
  std::optional<Release> lock_;
  bool lock_was_sent_ = false;
  std::optional<RequestOrder> order_;
  std::vector<Request> sent_;     // as fast orders
  std::vector<Request> dropped_;  // by drop_order()
  bool has_doubted_ = false;      // it has ignored the highest rounds of one poll
  bool avoids_order_ = false;
  bool is_quorum_free_ = false;
  std::vector<Commitment> split_;
};

}  // namespace zef::client
