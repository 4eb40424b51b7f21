// Finds refunds in the operations of the wallet's accounts, and adds them to the state file. A refund is a payment whose
// memo satisfies is_refund_memo(), so the totals follow from the ledger whatever backup was restored.
//
// Thread rule: the loop's thread.
#pragma once

#include <map>

#include "client/connection/priority_semaphore.h"
#include "shop/shop_file.h"
#include "wallet/session.h"

namespace zef::shop {

class RefundIndex {
 public:
  RefundIndex(wallet::Session& session, ShopFile& file) : session_(session), file_(file) {}

  // Reads all operations of the account that the wallet knows of, and all below `at_least`. Those that the wallet lacks
  // come from the validators. unavailable: retry.
  [[nodiscard]] Task<client::Outcome<void>> update(protocol::Uid account,
                                                   protocol::SequenceNumber at_least = protocol::SequenceNumber(0));
  // Whatever pays back from an account holds its lock, so that each decision includes the refunds before it.
  [[nodiscard]] Task<client::PrioritySemaphore::Pass> lock(const protocol::Uid& account) {
    return locks_.try_emplace(account, session_.loop, 1).first->second.enter(false);
  }

 private:
  wallet::Session& session_;
  ShopFile& file_;
  std::map<protocol::Uid, std::uint64_t> read_until_;  // may be ahead of the file's, which is saved less often
  std::map<protocol::Uid, client::PrioritySemaphore> locks_;
};

}  // namespace zef::shop
