#include "wallet/accounts/drivers.h"

#include <fmt/core.h>

namespace zef::wallet {

Drivers::~Drivers() {
  if (quorum_ != nullptr) quorum_->set_proof_source(nullptr);
}

void Drivers::connect(QuorumDriver& quorum) {
  ZEF_CHECK(!is_connected());
  quorum_ = &quorum;
  quorum.set_proof_source(&file_);
}

Error not_here(const Uid& uid) {
  return {ErrorKind::not_found, fmt::format("account {} is not in this wallet", uid.text())};
}

Outcome<AccountDriver*> Drivers::driver_of(const Uid& uid) {
  if (!quorum_) return failed(FailureKind::unavailable, not_connected);
  if (const auto found = drivers_.find(uid); found != drivers_.end()) return with_membership(*found->second);
  ZEF_TRY_ASSIGN(auto& stored, or_storage(file_.account(uid)));
  if (!stored) return std::unexpected(as_failure(not_here(uid)));
  if (!stored->announced)
    return failed(FailureKind::not_found,
                  fmt::format("account {} is not open yet; complete the operation that opens it first", uid.text()));
  ZEF_TRY_ASSIGN(auto& key, or_storage(keys_.find_key(stored->chain.owner)));
  ZEF_TRY_ASSIGN(const auto& shared_key, or_storage(file_.read_setting(setting::other_signer(uid))));
  SigningPolicy signing = policy_;
  signing.sole_signer &= shared_key != stored->chain.owner.hex();
  auto driver = std::make_unique<AccountDriver>(*quorum_, stored->chain, std::move(key), &file_, std::move(signing));
  ZEF_TRY_ASSIGN(auto& sequel, or_storage(file_.sequel(uid)));
  if (sequel) driver->restore_sequel(std::move(*sequel));
  ZEF_TRY_ASSIGN(auto& unfinished, or_storage(file_.unfinished(uid)));
  if (unfinished) {
    StoredRequest& pending = *unfinished;
    std::optional<crypto::SigningKey> next_key;
    if (const auto* change = std::get_if<ChangeOwner>(&pending.request.operation))
      ZEF_TRY_SET(next_key, or_storage(keys_.find_key(change->new_owner)));
    pending.order->request = pending.request;  // of a lock that is decided: the request in its place
    driver->restore(std::move(*pending.order), std::move(pending.proof), std::move(next_key));
    if (const auto* lock = std::get_if<LockInto>(&pending.request.operation)) {
      ZEF_TRY_ASSIGN(auto& kept, or_storage(file_.instance(lock->instance)));
      for (StoredLock& one : kept ? kept->locks : std::vector<StoredLock>{})
        if (one.account == uid && one.certificate) driver->restore_lock(std::move(*one.certificate));
    }
  }
  return with_membership(*drivers_.emplace(uid, std::move(driver)).first->second);
}

Outcome<AccountDriver*> Drivers::with_membership(AccountDriver& driver) {
  if (driver.owned() || driver.is_member() || driver.busy()) return &driver;
  ZEF_TRY_ASSIGN(auto& membership, or_storage(keys_.membership_of(driver.chain().owner)));
  if (membership) driver.join(std::move(*membership));
  return &driver;
}

Outcome<AccountDriver*> Drivers::signer_of(const Uid& uid) {
  if (!keys_.is_unlocked()) return failed(FailureKind::invalid, still_locked);
  return driver_of(uid);
}

bool Drivers::is_awaited(const Uid& uid) const {
  const auto found = drivers_.find(uid);
  return found != drivers_.end() && found->second->is_awaited();
}

void Drivers::forget_idle(const Uid& uid) {
  const auto found = drivers_.find(uid);
  if (found != drivers_.end() && !found->second->busy()) drivers_.erase(found);
}

void Drivers::forget_all_idle() {
  std::erase_if(drivers_, [](const auto& one) { return !one.second->busy(); });
}

}  // namespace zef::wallet
