// The oracle for progress: once the faults have stopped, every sweep ends and every honest owner can pay, within a bounded
// number of attempts. Byzantine participants continue meanwhile.
//
// Thread rule: the simulation's thread.
#pragma once

#include <map>
#include <string>

#include "protocol/types.h"
#include "sim/journal.h"

namespace zef::sim {

class Liveness {
 public:
  static constexpr int sweeps_max = 12;
  static constexpr int payments_max = 40;

  explicit Liveness(Journal& journal) : journal_(journal) {}

  void faults_stopped() { counts_ = true; }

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
  void paid(const protocol::Uid& account) { payments_.erase(account); }

 private:
  Journal& journal_;
  bool counts_ = false;
  std::map<protocol::Epoch, int> sweeps_;
  std::map<protocol::Uid, int> payments_;
};

}  // namespace zef::sim
