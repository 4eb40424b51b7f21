#include "wallet/accounts/known_recipients.h"

#include "wallet/recipients.h"

namespace zef::wallet {

Task<client::Outcome<void>> KnownRecipients::check(client::QuorumDriver& quorum,
                                                   std::vector<protocol::Uid> recipients) {
  constexpr std::size_t known_max = 4096;
  const Read now{quorum.executor().now(), quorum.executor().wall_now()};
  std::erase_if(recipients, [&](const protocol::Uid& uid) {
    const auto read = reads_.find(uid);
    return read != reads_.end() && now.monotonic - read->second.monotonic <= recipient_age_max &&
           now.wall - read->second.wall <= recipient_age_max;
  });
  ZEF_CO_TRY(co_await check_recipients(quorum, recipients));
  if (reads_.size() + recipients.size() > known_max) reads_.clear();
  for (protocol::Uid& uid : recipients) reads_.insert_or_assign(std::move(uid), now);
  co_return client::Outcome<void>{};
}

void KnownRecipients::forget(const std::vector<protocol::Uid>& recipients) {
  for (const protocol::Uid& uid : recipients) reads_.erase(uid);
}

}  // namespace zef::wallet
