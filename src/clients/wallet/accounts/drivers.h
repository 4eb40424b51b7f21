// A wallet's connection to the network, and the one AccountDriver of each of its accounts. Internal. Thread rule: the
// executor's thread.
#pragma once

#include <map>
#include <unordered_map>

#include "client/connection/priority_semaphore.h"
#include "wallet/file/storage_failure.h"
#include "wallet/file/wallet_file.h"
#include "wallet/keys.h"

namespace zef::wallet {

inline constexpr const char* not_connected = "the wallet is not connected to a network";
[[nodiscard]] Error not_here(const Uid& uid);

class Drivers {
 public:
  Drivers(WalletFile& file, Keys& keys, Executor& executor, const Network& network, SigningPolicy policy)
      : file_(file), keys_(keys), executor_(executor), network_(network), policy_(std::move(policy)) {}
  ~Drivers();
  Drivers(const Drivers&) = delete;
  Drivers& operator=(const Drivers&) = delete;

  void connect(QuorumDriver& quorum);
  [[nodiscard]] bool is_connected() const { return quorum_ != nullptr; }
  [[nodiscard]] QuorumDriver& quorum() const {
    ZEF_CHECK(is_connected());
    return *quorum_;
  }
  [[nodiscard]] Executor& executor() const { return executor_; }
  [[nodiscard]] const Network& network() const { return network_; }
  [[nodiscard]] const SigningPolicy& policy() const { return policy_; }

  // Makes the account's driver from the file when it is first needed. Keep no pointer across a wait outside the driver,
  // because forget_idle() may replace it.
  [[nodiscard]] Outcome<AccountDriver*> driver_of(const Uid& uid);
  // The same for operations that sign.
  [[nodiscard]] Outcome<AccountDriver*> signer_of(const Uid& uid);
  // The driver is made again, with the key that fits, when it is next needed. A busy one stays, because a task is inside.
  void forget_idle(const Uid& uid);
  void forget_all_idle();
  // Payments of one account run in turn, because each is made for one sequence number.
  [[nodiscard]] Task<PrioritySemaphore::Pass> turn_to_pay(const Uid& from) { return turns_of(from).enter(false); }
  [[nodiscard]] PrioritySemaphore& turns_of(const Uid& from) {
    return paying_.try_emplace(from, executor_, 1).first->second;
  }
  // AccountDriver::is_awaited(), without making a driver.
  [[nodiscard]] bool is_awaited(const Uid& uid) const;

 private:
  Outcome<AccountDriver*> with_membership(AccountDriver& driver);

  WalletFile& file_;
  Keys& keys_;
  Executor& executor_;
  const Network& network_;
  SigningPolicy policy_;
  QuorumDriver* quorum_ = nullptr;
  std::unordered_map<Uid, std::unique_ptr<AccountDriver>> drivers_;
  std::map<Uid, PrioritySemaphore> paying_;
};

}  // namespace zef::wallet
