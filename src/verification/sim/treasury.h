// The honest members of one shared account, with the real account driver. They pay, change their group, hand the account
// to one key and share it again, open accounts for other groups, and lock into instances.
//
// One member at a time drafts an order file and submits it. It may die at any moment of a submission, and before each epoch
// change it abandons an order with some of its votes. The next member does not have that order: if it has no rival and may
// be certified, that member must finish it through AskPending (S4). Otherwise the members approve another round. The
// dishonest member gets the first file of each request, and none of the later ones.
//
// Thread rule: the simulation's thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "sim/group_judge.h"
#include "sim/members.h"

namespace zef::sim {

class Treasury {
 public:
  struct World {
    User::World clients;
    const protocol::Network& rules;  // knows each epoch at once
    Members& members;
    GroupJudge& judge;
    std::function<void(const client::ChainState&, const protocol::Group&)> on_opened;  // empty: it opens no account
    std::function<void(const client::ApprovedAttempt&)> on_first_file;
  };
  // If the group does not own the account yet, honest member 0 does.
  Treasury(World world, client::ChainState chain, protocol::Group group, SimRng rng);
  Treasury(const Treasury&) = delete;
  Treasury& operator=(const Treasury&) = delete;
  ~Treasury();

  [[nodiscard]] const protocol::Uid& account() const { return chain_.account; }
  void start();
  // Once it is idle: one more order.
  void order_once_more();
  [[nodiscard]] bool idle() const { return !process_ || finished_; }

 private:
  struct Process;
  // The request in progress. All members know it, as from an order file without approvals.
  struct File {
    protocol::Request request;
    std::optional<protocol::Proof> start{};           // of a lock
    std::optional<protocol::Group> new_group{};       // of ChangeOwner and OpenAccount
    std::optional<client::ApprovedOrder> approved{};  // until its round is spoilt or its submitter dies
    std::optional<protocol::Request> locked{};        // a rival that must be completed instead
    protocol::Round round{};                          // the highest that is known to be used
    bool submitted = false;
    bool lost = false;  // its submitter has died
  };

  void replace_submitter();
  Task<void> live(Process& process);
  Task<client::Outcome<void>> step(Process& process);
  Task<client::Outcome<void>> share(Process& process);
  Task<client::Outcome<void>> draft(Process& process, client::AccountDriver& driver);
  // True: a request has been executed at the file's number, and the file is closed.
  Task<client::Outcome<bool>> recover(client::AccountDriver& driver);
  [[nodiscard]] client::ApprovedOrder collect_approvals(Process& process, bool is_fast);
  Task<void> abandon(Process& process, client::ApprovedOrder order);
  Task<client::Outcome<void>> submit(Process& process, client::AccountDriver& driver, client::ApprovedOrder order);
  Task<client::Outcome<void>> lock_and_abort(Process& process, client::AccountDriver& driver,
                                             client::ApprovedOrder order);
  // Null: another request has its number.
  void close_file(const client::Completed* completed);
  [[nodiscard]] RequestKey key() const { return {account(), file_->request.sequence_number}; }

  World world_;
  SimRng rng_;
  Site site_;
  SimExecutor& machine_;
  const protocol::Network rules_;  // with the epochs that the members have heard of
  client::ChainState chain_;
  protocol::Group group_;
  std::optional<File> file_;
  std::optional<client::Completed> started_;  // an instance that the next request locks into
  std::uint64_t orders_left_;                 // in this epoch
  bool finished_ = false;
  std::unique_ptr<Process> process_;
};

}  // namespace zef::sim
