// Reads an account's certified history from the validators, a page at a time. Thread rule: the executor's thread.
#pragma once

#include "client/quorum_driver.h"

namespace zef::wallet {

using namespace client;

inline constexpr std::uint64_t history_page_requests_max = 16 * protocol::proof_requests_max;

// The verified proofs of one page of history, from `from` towards `to`. unavailable, with `advice`: there are none.
[[nodiscard]] Task<Outcome<std::vector<Proof>>> fetch_history_page(QuorumDriver& quorum, Uid account,
                                                                   SequenceNumber from, SequenceNumber to,
                                                                   const char* advice);

// The account's certified requests from `from` on and before `to`: at least one, and at most a page. unavailable: no
// validator has the first one.
[[nodiscard]] Task<Outcome<std::vector<Request>>> fetch_operations(QuorumDriver& quorum, Uid account,
                                                                   SequenceNumber from, SequenceNumber to);

}  // namespace zef::wallet
