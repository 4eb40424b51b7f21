// Long polls (AwaitReceived) that show when to read the lists of credits, and fetch the certificates meanwhile.
//
// An alert needs more than f weight, so a faulty validator can neither cause reads nor hold them up. Nothing depends on
// alerts but speed. Internal. Thread rule: the executor's thread; the driver outlives this.
#pragma once

#include "base/concurrent.h"
#include "client/quorum/credit_reader.h"

namespace zef::client {

class CreditAlerts {
 public:
  static constexpr std::size_t accounts_max = 16;  // over HTTP, each poll holds a connection

  // `on_credit`: an honest validator has applied this credit to that account.
  using OnCredit = std::function<void(const Uid&, const CreditId&)>;
  CreditAlerts(QuorumDriver& quorum, Epoch epoch, OnCredit on_credit)
      : quorum_(quorum), members_(quorum.in(epoch)), on_credit_(std::move(on_credit)) {}

  // `positions`: how far each validator's list was read. Idempotent.
  void follow(const Uid& account, const std::vector<std::uint64_t>& positions);
  // Stops following all other accounts.
  void keep_only(const std::set<Uid>& accounts);
  // The accounts with an alert since the last call.
  [[nodiscard]] std::set<Uid> take_alerted() { return std::exchange(alerted_, {}); }
  // Whether there was an alert since the last call, or is one within `limit`.
  [[nodiscard]] Task<bool> wait(Duration limit);
  [[nodiscard]] Task<Outcome<Proof>> fetch_proof(CreditId id);

 private:
  struct Watched {
    std::set<std::size_t> grown;           // validators, since the last alert
    std::map<std::size_t, CreditId> last;  // the credit that each validator announced last
    std::optional<CreditId> announced;
    std::shared_ptr<Concurrent<Outcome<Proof>>> proof;  // of `announced`
    TaskScope polls;
  };
  Task<void> poll(Uid account, std::size_t validator, std::uint64_t from);
  void note(const Uid& account, std::size_t validator, const ReceivedPage& page);

  QuorumDriver& quorum_;
  QuorumDriver& members_;
  OnCredit on_credit_;
  std::set<Uid> alerted_;
  Event alert_{quorum_.executor()};
  std::map<Uid, Watched> watched_;  // last: its tasks use all of the above
};

}  // namespace zef::client
