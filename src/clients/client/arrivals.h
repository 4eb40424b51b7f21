// Arrivals reports each payment that a set of accounts receives exactly once, also across restarts. It needs no key and
// no wallet. Call next() and wait() in a loop, and save state() after handling each result. After a crash before that
// save, the same arrivals are reported again.
//
// The validators' lists of credits are only hints, and each credit is verified by its certificate (credit_reader.h).
// Reported credits are remembered by sender and sequence number (known_credits.h), so any validator's list can be read
// from its start, even after validators were replaced.
//
// Use it only on the executor's thread. Tasks must not outlive it, and it must not outlive the driver.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "client/quorum_driver.h"
#include "protocol/payment_id.h"

namespace zef::client {

class CreditAlerts;
class CreditReader;

// A verified credit to one of the followed accounts.
struct Arrival {
  Uid account;
  ReceivedCredit credit;  // sender, sequence number and amount
  std::vector<Payment>
      payments;  // the parts of the credit, which customer_of() and memo_of() read (protocol/address.h)
  // The credit's median position in the validators' lists. A stable sort of an account's arrivals by rank approximates
  // the order in which they were paid, and keeps each sender's order.
  std::uint64_t rank = 0;
  std::vector<PaymentId> ids{};              // one for each of `payments`, or that of an opening's funding
  std::optional<std::uint64_t> stated_at{};  // the Unix seconds that the payer states; nothing verifies them
};

class Arrivals {
 public:
  // Follows these accounts. Unless resume() is called, credits received before the first successful next() are not
  // reported.
  Arrivals(QuorumDriver& quorum, std::vector<Uid> accounts);
  Arrivals(Arrivals&&) noexcept;
  ~Arrivals();
  // How resume() treats an account that the saved state lacks: `begin_now` reports only its future credits, and
  // `are_told_whole` all credits that it has ever received.
  enum class Others { begin_now, are_told_whole };
  // Resumes from the result of state() or changes(). Fails with `invalid_input` if the text is malformed, and with
  // `refused` if it belongs to another network.
  [[nodiscard]] Result<void> resume(std::string_view state, Others others = Others::begin_now);
  // Returns the progress of all accounts as JSON, for resume(). That includes resumed accounts that are not followed.
  [[nodiscard]] std::string state() const;

  // Returns the new credits, up to about 100,000 per account. Fails with `unavailable` if none were found and no quorum
  // responds.
  [[nodiscard]] Task<Outcome<std::vector<Arrival>>> next();
  // Pauses between calls of next(). Returns true as soon as validators announce a credit, and false after `limit`. Up
  // to 16 accounts are watched: first those that expect() names, then the others in order. With a limit above 5 s the
  // call only sleeps, so that validators can scale to zero.
  [[nodiscard]] Task<bool> wait(Duration limit);
  // Sets a callback that receives each announced credit, which at least one honest validator has applied. Set it before
  // the first wait().
  void on_announced(std::function<void(const Uid& account, const CreditId&)> callback) {
    on_announced_ = std::move(callback);
  }
  // Returns the credits of a certified request that next() has not reported yet. next() will still report them.
  [[nodiscard]] std::vector<Arrival> unreported(const Request& request);
  // Returns whether the last next() missed no payment that a quorum had executed when that call began.
  [[nodiscard]] bool complete() const { return complete_; }
  // Returns whether any of the accounts is known to have received a credit, reported or not.
  [[nodiscard]] bool knows_credits() const;

  // ---- For following many accounts. These calls limit the reads to the accounts that have changed.

  static constexpr std::size_t few_accounts_max = 16;
  static constexpr Duration alerted_limit_max = std::chrono::seconds(5);  // see wait()
  // Names the accounts that are likely to be paid soon, the likeliest first. wait() prefers them, and scan() probes
  // them more often.
  void expect(std::vector<Uid> accounts);
  // Tells it that QuorumDriver::learn_epochs() has just succeeded, which saves the reads of the next 5 s a round trip.
  void note_epochs_learnt();
  // Probes all accounts for new credits, at about 1,000 per second. wait() and next_due() may be called meanwhile. The
  // following next() skips the accounts that are unchanged or were read since the scan began, and complete() then
  // refers to the start of the scan. `on_probed` receives each account with a sequence number that no quorum had
  // executed. Returns false if no quorum responds or the epoch has changed.
  [[nodiscard]] Task<bool> scan(std::function<void(const Uid&, SequenceNumber)> on_probed);
  // Returns whether an announcement or a scan has found credits that next_due() has not read yet.
  [[nodiscard]] bool has_due() const { return !due_.empty(); }
  // Reads up to 16 of those accounts, the announced ones first, and returns their new credits. It must not run
  // concurrently with next().
  [[nodiscard]] Task<std::vector<Arrival>> next_due();
  // Works like state(), but covers only the accounts that changed since forget_changes(). To restore, resume() the
  // state of that moment and then this text. Empty if more than 256 accounts have changed; save state() instead.
  [[nodiscard]] std::optional<std::string> changes() const;
  void forget_changes() { changed_.clear(); }

 private:
  struct Followed;
  [[nodiscard]] Followed* find(const Uid& account);
  [[nodiscard]] bool is_current(const Followed& followed) const;
  void add_due(Followed& followed, bool is_urgent);
  void poll_likeliest();
  [[nodiscard]] std::string state_of(const std::vector<const Followed*>& accounts) const;

  // Switches to the newest committee. Returns false if the resumed state is of a later epoch than any known one.
  Task<bool> meet_committee();
  struct Reading {
    std::vector<Arrival> arrivals;
    bool answered = true;  // by a quorum, about every account
    bool complete = true;
  };
  Task<Reading> read(std::vector<Followed*> accounts);
  Task<void> follow(Followed& followed, CreditReader& reader, Reading& reading);

  QuorumDriver& quorum_;
  Epoch epoch_;  // of the committee that the positions in `followed_` belong to
  MonotonicTime next_refresh_{};
  std::vector<Followed> followed_;
  std::map<Uid, std::size_t> places_;   // in followed_
  std::map<Uid, Followed> unfollowed_;  // of the resumed state; never read, only saved again
  std::set<const Followed*> changed_;
  std::vector<Followed*> expected_;
  std::deque<Followed*> due_;
  std::optional<MonotonicTime> scanned_at_;  // the start of the scan that has ended since the last next()
  bool complete_ = false;
  std::function<void(const Uid&, const CreditId&)> on_announced_;
  std::shared_ptr<CreditAlerts> alerts_;
};

}  // namespace zef::client
