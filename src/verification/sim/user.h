// Honest clients: the real quorum and account drivers, with storage that survives crashes. A user drives several
// accounts concurrently: it pays singly and in batches, opens and closes accounts, rotates keys, passes on
// certificates, and proposes and joins swaps and settlements. It always completes what it released, and never saves
// two requests for one number. Every third user is the sole signer of the accounts that it does not share.
//
// Thread rule: the simulation's thread.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "client/account_driver.h"
#include "client/instance_driver.h"
#include "sim/client_process.h"
#include "sim/liveness.h"
#include "sim/reports.h"
#include "sim/workload.h"

namespace zef::sim {

// Survives the crashes of its user.
struct Disk {
  struct Saved {
    client::ChainState chain;
    std::optional<client::SavedOrder> pending;
    std::optional<protocol::Proof> proof;
    std::optional<protocol::Certificate> lock;  // of `pending`, a LockInto
    bool begun = false;                         // `pending` counts as an operation of the workload
  };
  std::map<protocol::Uid, Saved> accounts;
  std::map<protocol::PublicKey, KeySeed> keys;
  // What was released or signed as a fast order. Nothing else may be executed.
  struct Signed {
    protocol::Hash hash;
    bool locks = false;  // an instance decides what is executed in its place
  };
  std::map<std::pair<protocol::Uid, protocol::SequenceNumber>, Signed> signed_requests;
};

class User {
 public:
  struct World {
    Schedule& schedule;
    Network& network;
    const protocol::Genesis& genesis;
    const std::vector<net::Address>& validators;  // of the genesis
    Workload& workload;
    Reports& reports;
    Liveness& liveness;
    Journal& journal;
  };
  User(World world, SimRng rng, std::size_t number);
  User(const User&) = delete;
  User& operator=(const User&) = delete;
  ~User();

  // Before start().
  void add_account(const client::ChainState& chain, const KeySeed& seed);
  // Before start(). Another user has the same account and key, as on a second machine. Both only pay, so neither locks
  // the other out.
  void share_account(const protocol::Uid& uid) { shared_.insert(uid); }
  void start();
  // Once it is idle: one more payment from each account that can afford it.
  void pay_once_more();
  // The process crashes, and restarts from its disk after `down`.
  void crash(Duration down);
  // Nothing is pending and it has stopped taking operations.
  [[nodiscard]] bool idle() const;
  [[nodiscard]] std::string state() const;  // what it waits for, as text
  [[nodiscard]] Site site() const { return site_; }
  [[nodiscard]] const Disk& disk() const { return disk_; }
  void jump_clock(Duration by);

 private:
  struct Process;
  class Storage;

  Task<void> live(Process& process, protocol::Uid uid);
  Task<void> pay_last(Process& process, client::AccountDriver& driver);
  Task<bool> finish(client::AccountDriver& driver);
  Task<void> operate(Process& process, client::AccountDriver& driver);
  Task<client::Outcome<void>> run_one(Process& process, client::AccountDriver& driver);
  Task<void> read_mail(Process& process);
  Task<client::Outcome<void>> propose(Process& process, client::AccountDriver& driver);
  Task<std::vector<protocol::Participant>> invite(Process& process, const protocol::Uid& proposer);
  Task<void> follow_invitation(Process& process, client::AccountDriver& driver);
  Task<void> consider_offers(Process& process, client::AccountDriver& driver);
  Task<bool> get_out(Process& process, client::AccountDriver& driver, std::size_t attempts);
  void receive_account(Process& process, const client::InstanceView& view, std::size_t index);
  void settle(client::AccountDriver& driver, const client::Outcome<void>& outcome);
  void adopt_children(Process& process);
  void begin(Process& process, const protocol::Uid& uid);
  [[nodiscard]] KeySeed new_key(Process& process);
  [[nodiscard]] protocol::Address recipient(Process& process);

  World world_;
  SimRng rng_;
  std::size_t number_;
  Site site_;
  SimExecutor& machine_;
  const protocol::Network rules_;  // and the epochs that it has heard of, which a wallet keeps
  Disk disk_;
  std::set<protocol::Uid> shared_;
  std::unique_ptr<Process> process_;
};

}  // namespace zef::sim
