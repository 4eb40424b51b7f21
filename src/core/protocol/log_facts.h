// What service logs tell of messages of clients: by the same names and with the same id in the logs of balancers and
// workers, of all validators.
//
//   request           16 hexadecimal digits. Of what an account does, they begin the hash of its request, which wallets
//                     show, certificates contain, and accounts have as their head; of any other message, its SHA-256
//   account, instance whom it is about
//   sequence_number   of the request
//
// Pure. To be called only when a line is written: it decodes and hashes.
#pragma once

#include <vector>

#include "base/log_line.h"
#include "protocol/messages.h"

namespace zef::protocol {

using LogFacts = std::vector<log::Field>;

// "0123456789abcdef"
[[nodiscard]] std::string log_id(const Hash& hash);

// Of a message as it was sent. `network`: nullptr if it is not known yet; requests have no id then.
[[nodiscard]] LogFacts facts_of_query(const NetworkId* network, ByteView query);
// The subject of a response. Empty if the response identifies none, as with refusals.
[[nodiscard]] LogFacts facts_of_answer(const NetworkId& network, const Answer& answer);

// "InsufficientFunds"
[[nodiscard]] std::string_view name_of(const Refusal& refusal);
[[nodiscard]] std::string_view name_of(const Answer& answer);

}  // namespace zef::protocol
