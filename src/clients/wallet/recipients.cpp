#include "wallet/recipients.h"

#include <fmt/core.h>

#include "wallet/openings.h"

namespace zef::wallet {

using namespace client;

Task<Outcome<void>> check_recipient(QuorumDriver& quorum, Uid recipient, bool allow_unopened) {
  const auto summary = co_await quorum.query_account(recipient);
  if (summary && summary->closed)
    co_return failed(FailureKind::closed,
                     fmt::format("account {} is closed, and money sent there would be destroyed", recipient.text()));
  if (!summary && summary.error().kind != FailureKind::not_found)
    co_return failed(FailureKind::unavailable, summary.error().message + "; nothing was signed");
  if ((summary && summary->owner) || allow_unopened || co_await is_being_opened(quorum, recipient))
    co_return Outcome<void>{};
  co_return failed(
      FailureKind::not_found,
      fmt::format("account {} is not open, and money sent there may be lost permanently", recipient.text()));
}

}  // namespace zef::wallet
