// The oracle for progress: once the faults have stopped, every sweep ends and every honest owner can pay, within a bounded
// number of attempts. Byzantine participants continue meanwhile.
//
// Thread rule: the simulation's thread.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "protocol/certificate.h"
#include "sim/journal.h"

namespace zef::sim {

class Liveness {
 public:
  static constexpr int sweeps_max = 12;
  static constexpr int payments_max = 40;

  static constexpr int payments_before_excuse = 3;  // a faulty validator may help after all

  // RivalJudge::excuses.
  using Excuses = std::function<bool(const protocol::Uid&)>;
  explicit Liveness(Journal& journal, Excuses excuses = {}) : journal_(journal), excuses_(std::move(excuses)) {}

  void faults_stopped() { counts_ = true; }
  [[nodiscard]] bool is_calm() const { return counts_; }

  // `account`: one that stays behind.
  void sweep_failed(protocol::Epoch epoch, const std::string& account, const std::string& why) {
    if (counts_ && ++sweeps_[epoch] == sweeps_max)
      journal_.violation("sweep", account, fmt::format("the sweep into epoch {} does not end: {}", epoch.value(), why));
  }
  void payment_failed(const protocol::Uid& account, const std::string& why) {
    journal_.event("account {} cannot pay: {}", account.text(), why);
    if (counts_ && ++payments_[account] == payments_max)
      journal_.violation("stuck", account.text(),
                         fmt::format("the honest owner of account {} cannot pay: {}", account.text(), why));
  }
  // After payment_failed(): whether the owner may wait for the next epoch.
  [[nodiscard]] bool excuses(const protocol::Uid& account) {
    if (payments_[account] < payments_before_excuse || !excuses_(account)) return false;
    journal_.count("owners excused for an epoch");
    payments_[account] = payments_before_excuse;
    return true;
  }
  void paid(const protocol::Uid& account) { payments_.erase(account); }

 private:
  Journal& journal_;
  Excuses excuses_;
  bool counts_ = false;
  std::map<protocol::Epoch, int> sweeps_;
  std::map<protocol::Uid, int> payments_;
};

}  // namespace zef::sim
