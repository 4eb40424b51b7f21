// What the shop records of the ledger: incoming payments, and the outgoing ones that pay them back. Values only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "protocol/types.h"

namespace zef::shop {

// One payment within an incoming transfer.
struct IncomingPayment {
  std::uint64_t number = 0;  // in order of arrival
  std::string id;            // account:sender:sequence number:position among the payments to the account
  std::string payment_id;    // empty for a payment of an earlier release, until its account's statement is open
  std::string account;
  std::string sender;
  std::string sequence_number;
  protocol::Amount amount;
  std::string memo;
  std::int64_t received_at = 0;    // Unix seconds, when the shop learned of it
  std::string invoice;             // its reference; empty: unmatched
  bool returned = false;           // or being returned
  std::uint64_t refunds_from = 0;  // the account's operations below this number preceded the payment
  protocol::Amount excess_sent;    // what the ledger's transfers with its excess_memo() took, fees included
  bool unwanted = false;           // when it arrived, its invoice was cancelled, or closed and refunded
  // The smallest excess that the shop can send back to the sender. Empty if it sends none.
  std::optional<protocol::Amount> excess_min;

  [[nodiscard]] protocol::Amount remaining() const { return protocol::Amount(amount.value() - excess_sent.value()); }
};

// An outgoing payment whose memo satisfies is_refund_memo().
struct Refund {
  std::uint64_t sequence_number = 0;
  std::uint64_t index = 0;  // within the transfer
  std::string memo;
  std::string recipient;
  protocol::Amount amount;   // for returned excess, with its fee
  std::int64_t made_at = 0;  // Unix seconds, as the transfer states; 0 if it does not
};

}  // namespace zef::shop
