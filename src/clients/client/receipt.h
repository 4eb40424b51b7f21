// A receipt is a small file that proves a payment offline. It holds the request's certificate, which is verified
// against the committee in the genesis file.
//
//   { "format": "zefchain-receipt-1", "network": hex, "sequence_number": 3, "proof": hex of BCS(Proof) }
//
// After epoch 0, the format is "zefchain-receipt-2", and "epochs": hex of BCS([Adoption]) proves the committee.
// Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "protocol/genesis.h"
#include "protocol/messages.h"

namespace zef::client {

// The file's text. The proof must vouch for request `at`; earlier requests are omitted.
[[nodiscard]] std::string write_receipt(const protocol::NetworkId& network, protocol::Proof proof,
                                        protocol::SequenceNumber at);

// The same, for any epoch that the network knows.
[[nodiscard]] std::string write_receipt(const protocol::Network& network, protocol::Proof proof,
                                        protocol::SequenceNumber at);

// Returns the certified request. invalid_input: the text is not a receipt. refused: it belongs to another network.
// corrupt: its signatures or hashes are wrong.
[[nodiscard]] Result<protocol::Request> check_receipt(const protocol::Network& network, std::string_view text);

// The same with the proof, to check that its signers are still validators (docs/reference/epoch-rules.md, E11).
struct CheckedReceipt {
  protocol::Request request;
  protocol::Proof proof;
};
[[nodiscard]] Result<CheckedReceipt> open_receipt(const protocol::Network& network, std::string_view text);

}  // namespace zef::client
