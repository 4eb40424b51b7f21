// A receipt is a small file that proves a payment offline. It holds the request's certificate, which is verified
// against the committee in the genesis file.
//
//   { "format": "zefchain-receipt-1", "network": hex, "sequence_number": 3, "proof": hex of BCS(Proof) }
//
// After epoch 0, the format is "zefchain-receipt-2", and a further member, "epochs": hex of BCS([Adoption]), proves the
// committee. These functions do no I/O. A Network is not thread-safe, so call them on the thread that uses it.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "protocol/genesis.h"
#include "protocol/messages.h"

namespace zef::client {

// Returns the text of a receipt for request `at`, for a certificate of epoch 0. The proof must vouch for that request.
// Its earlier requests are omitted.
[[nodiscard]] std::string write_receipt(const protocol::NetworkId& network, protocol::Proof proof,
                                        protocol::SequenceNumber at);

// Returns whether `network` knows the epoch of the proof. It may not if the wallet's file of epochs was lost.
[[nodiscard]] bool can_write_receipt(const protocol::Network& network, const protocol::Proof& proof);

// Returns the text of a receipt for a certificate of any epoch. Requires can_write_receipt().
[[nodiscard]] std::string write_receipt(const protocol::Network& network, protocol::Proof proof,
                                        protocol::SequenceNumber at);

// Verifies a receipt and returns its certified request. Any new epochs that the receipt proves are added to `network`.
// Fails with `invalid_input` if the text is not a receipt, with `refused` if it belongs to another network, and with
// `corrupt` if its signatures or hashes are wrong.
[[nodiscard]] Result<protocol::Request> check_receipt(const protocol::Network& network, std::string_view text);

struct CheckedReceipt {
  protocol::Request request;
  protocol::Proof proof;
};
// Works like check_receipt(), and also returns the proof. Retired keys can forge a receipt, so pass the proof to
// execute_foreign() to check it against the current validators (docs/reference/epoch-rules.md, E11).
// Such keys can forge its epochs too, so a client that goes on using `network` ignores them, and asks the validators.
enum class ReceiptEpochs { learn, ignore };
[[nodiscard]] Result<CheckedReceipt> open_receipt(const protocol::Network& network, std::string_view text,
                                                  ReceiptEpochs epochs);

}  // namespace zef::client
