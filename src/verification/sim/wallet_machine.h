// One machine of an honest owner, with the real wallet and its SQLite file. It pays invoices that the owner's other
// machines pay too, and payments of its own. While faults last, it is killed in mid-payment, and sometimes restarts from an
// old backup. After an interruption it reports to the oracle what the file shows, and may give up the payment.
//
// Thread rule: the simulation's thread.
#pragma once

#include <filesystem>

#include "sim/payment_judge.h"
#include "sim/user.h"

namespace zef::sim {

class WalletMachine {
 public:
  // All machines of the account share the judge, which outlives them. `number` 0 has the original file, and the others
  // have copies.
  WalletMachine(User::World world, PaymentJudge& judge, std::uint64_t account, const KeySeed& seed, std::size_t number,
                SimRng rng);
  WalletMachine(const WalletMachine&) = delete;
  WalletMachine& operator=(const WalletMachine&) = delete;
  ~WalletMachine();

  void start();
  // Once it is idle: one more invoice.
  void pay_once_more();
  [[nodiscard]] bool idle() const { return process_ && due_.empty(); }
  // A frame between any client and a validator.
  void overhear(const Sent& sent);

 private:
  struct Process;
  struct Due {
    std::string reference;
    bool is_private = false;  // no other file was asked to pay it
    bool was_tried = false;
  };

  Task<void> live(Process& process);
  // Whether the payment needs no further try.
  Task<bool> pay(Process& process, Due& due);
  [[nodiscard]] PaymentJudge::Report report(Process& process, const Due& due);
  void kill_after(Duration delay);
  void kill();

  User::World world_;
  PaymentJudge& judge_;
  protocol::Uid account_;
  std::size_t number_;
  SimRng rng_;
  Site site_;
  SimExecutor& machine_;
  const protocol::Network rules_;  // with the epochs that it has heard of
  std::filesystem::path directory_;
  std::deque<Due> due_;
  std::vector<std::string> since_backup_;  // the references that the backup may lack
  TimerId death_ = TimerId::none;
  std::unique_ptr<Process> process_;
};

}  // namespace zef::sim
