#include "wallet/accounts/history_pages.h"

#include <fmt/core.h>

#include "protocol/verification.h"

namespace zef::wallet {

Task<Outcome<std::vector<Proof>>> fetch_history_page(QuorumDriver& quorum, Uid account, SequenceNumber from,
                                                     SequenceNumber to, const char* advice) {
  // No proof crosses a multiple of proof_requests_max.
  const std::uint64_t start = from.value() - from.value() % protocol::proof_requests_max;
  const SequenceNumber end(std::min(to.value(), start + history_page_requests_max));
  auto proofs = co_await quorum.fetch_executed(account, from, end);
  if (!proofs || !proofs->empty()) co_return proofs;
  co_return failed(FailureKind::unavailable, fmt::format("no reachable validator has operation {} of account {}{}",
                                                         from.value(), account.text(), advice));
}

Task<Outcome<std::vector<Request>>> fetch_operations(QuorumDriver& quorum, Uid account, SequenceNumber from,
                                                     SequenceNumber to) {
  ZEF_CO_TRY_ASSIGN(const auto& proofs, co_await fetch_history_page(quorum, account, from, to, "; try again later"));
  std::vector<Request> requests;
  for (const Proof& proof : proofs) {
    const auto items = form_of(proof);
    ZEF_CHECK(items);  // verified by the driver
    for (const auto& item : *items)
      if (const SequenceNumber number = item.request->sequence_number;
          number.value() == from.value() + requests.size() && number < to)
        requests.push_back(*item.request);
  }
  co_return requests;
}

}  // namespace zef::wallet
