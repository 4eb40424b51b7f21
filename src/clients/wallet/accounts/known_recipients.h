// The recipients that payments have just found open, so that a run of payments to one account does not read it each time.
// They are soon forgotten, because other software can close an account for good. Internal. Thread rule: the executor's thread.
#pragma once

#include <unordered_map>

#include "client/quorum_driver.h"

namespace zef::wallet {

inline constexpr Duration recipient_age_max = std::chrono::seconds(10);

class KnownRecipients {
 public:
  // Works like check_recipients(), but skips those that have passed it within `recipient_age_max`.
  [[nodiscard]] Task<client::Outcome<void>> check(client::QuorumDriver& quorum, std::vector<protocol::Uid> recipients);
  void forget(const std::vector<protocol::Uid>& recipients);

 private:
  // When a read began. The monotonic clock may stop while a machine sleeps, and the wall clock may be set back.
  struct Read {
    MonotonicTime monotonic;
    WallTime wall;
  };
  std::unordered_map<protocol::Uid, Read> reads_;
};

}  // namespace zef::wallet
