// The oracle for payments with a reference, as wallets report them. Each payment has its reference as its memo, by which
// the oracle recognises it in releases and in executed requests.
//
// - No reference is paid twice, whichever copies or backups of the wallet were asked to pay it.
// - A payment that its wallet does not report after an interruption is never paid later, unless it is requested again.
// - A released payment is reported as pending until its sequence number is used.
//
// Thread rule: the simulation's thread.
#pragma once

#include <map>
#include <set>
#include <string>

#include "protocol/messages.h"
#include "sim/journal.h"

namespace zef::sim {

class PaymentJudge {
 public:
  enum class Report { unknown, pending, done };

  PaymentJudge(protocol::Uid account, Journal& journal) : account_(std::move(account)), journal_(journal) {}

  // ---- what happens. Both ignore other accounts.
  // A wallet has sent an order that any holder can have executed: a release or a fast order.
  void released(const protocol::Request& request);
  void executed(const protocol::Request& request);

  // ---- what the owner does and sees
  void requested(const std::string& reference) { payments_[reference].is_disowned = false; }
  // By a wallet that was asked for this payment.
  void reported_done(const std::string& reference);
  // By the only wallet file that was ever asked for this payment, while no call is paying it.
  void reported(const std::string& reference, Report report);

 private:
  struct Payment {
    std::set<protocol::SequenceNumber> released_at;
    std::optional<protocol::SequenceNumber> paid_at;
    bool is_disowned = false;  // its wallet has reported that it is not pending
  };
  [[nodiscard]] std::vector<std::string> references_in(const protocol::Request& request) const;
  void violation(const std::string& reference, std::string_view what);

  protocol::Uid account_;
  Journal& journal_;
  std::map<std::string, Payment> payments_;
  protocol::SequenceNumber next_;
};

}  // namespace zef::sim
