// What a faucet gave in the last day, and to whom.
//
// Values only; any thread.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>

#include "base/executor.h"
#include "protocol/types.h"

namespace zef::shop {

struct Grant {
  std::string target;  // an account, or the public key that got a new one
  protocol::Uid account;
  protocol::SequenceNumber number;  // of the faucet's operation
  protocol::Amount amount;
  WallTime at;
  protocol::Amount fee{};
  [[nodiscard]] protocol::Balance cost() const { return protocol::Balance{amount.value()} + fee.value(); }
};

class Grants {
 public:
  static constexpr Duration period = std::chrono::hours(24);

  void add(Grant grant);  // of an operation that is known already: changes nothing
  // All that was given, in the order of time.
  void replace(std::deque<Grant> grants);
  // The grant to this key or account, including one that opened the account.
  [[nodiscard]] const Grant* find(const std::string& target, WallTime now);
  [[nodiscard]] protocol::Balance sum(WallTime now);  // fees included
  [[nodiscard]] std::size_t size() const { return grants_.size(); }

  // Counts a grant for an address; how long it has to wait if it had `most` already.
  [[nodiscard]] std::optional<Duration> count(const std::string& address, std::size_t most, WallTime now);
  // The newest of an address: nothing came of it.
  void take_back(const std::string& address);

 private:
  void forget(WallTime now);

  std::deque<Grant> grants_;
  protocol::Balance sum_ = 0;
  std::map<std::string, std::deque<WallTime>> addresses_;
  WallTime swept_{};
};

}  // namespace zef::shop
