#include "shop/operations.h"

#include "protocol/verification.h"
#include "wallet/accounts/history_pages.h"

namespace zef::shop {

Task<client::Outcome<std::vector<protocol::Request>>> read_operations(wallet::Session& session, protocol::Uid account,
                                                                      std::uint64_t first, std::uint64_t end) {
  using protocol::SequenceNumber;
  ZEF_CHECK(first < end);
  const std::uint64_t count = std::min(end - first, operations_at_once);
  std::vector<protocol::Request> requests;
  for (std::size_t before = 0; before < count; before = requests.size()) {
    const auto proof = session.wallet->accounts().find_proof(account, SequenceNumber(first + before));
    if (!proof) break;
    const auto items = protocol::form_of(*proof);
    ZEF_CHECK(items);  // the wallet stores verified proofs only
    for (const auto& item : *items)
      if (requests.size() < count && item.request->sequence_number.value() == first + requests.size())
        requests.push_back(*item.request);
    if (requests.size() == before) break;
  }
  if (!requests.empty()) co_return requests;
  co_return co_await wallet::fetch_operations(*session.quorum, account, SequenceNumber(first), SequenceNumber(end));
}

}  // namespace zef::shop
