// Moves all accounts of a wallet to a new recovery phrase, possibly while a thief uses the old one.
//
// The new phrase is durable before any account moves, and the file is the only state: an account is left to do while its
// key is in the wallet and not derived from the phrase. Known accounts move first, richest first; slower work (aborting
// instances, searching for further accounts, funding fees) follows.
#include <fmt/core.h>

#include <algorithm>

#include "base/backoff.h"
#include "base/parallel.h"
#include "client/tags.h"
#include "wallet/accounts/discovery.h"
#include "wallet/accounts/drivers.h"
#include "wallet/accounts/recovery.h"
#include "wallet/cheques/cheques.h"
#include "wallet/file/phrase_keys.h"
#include "wallet/rekey.h"

namespace zef::wallet {
namespace {

constexpr std::size_t moves_at_once = 16;
constexpr int move_attempts_max = 8;  // another wallet may win the sequence number
constexpr int rekey_rounds_max = 64;  // a round may bring further accounts to light

Failure loss_of(const AccountView& view) {
  if (view.chain.closed)
    return {FailureKind::closed, fmt::format("another wallet has closed account {}", view.uid.text()), std::nullopt};
  if (view.outvoted) {
    const bool can_take_back = !view.needs_approvals();
    return {
        can_take_back ? FailureKind::other_pending : FailureKind::not_owner,
        fmt::format("this wallet has not accepted the account's group: another wallet chose it, or this one was "
                    "restored. Check the members with 'zef wallet show {0}'. If you trust them all, run 'zef wallet "
                    "adopt {0}' and 'zef wallet rekey'. Otherwise {1}",
                    view.uid.text(),
                    can_take_back ? fmt::format("take the account back at once: run 'zef wallet key', then 'zef "
                                                "wallet give {} KEY'",
                                                view.uid.text())
                                  : "the account is lost"),
        std::nullopt};
  }
  return {FailureKind::not_owner,
          fmt::format("another wallet has given account {} to key {}, which this wallet lacks", view.uid.text(),
                      view.chain.owner.hex()),
          std::nullopt};
}

// Cancels the cheques of replaced phrases. One that cannot pay the fee stays open and is no failure, because the old phrase
// cannot claim it either.
Task<Outcome<void>> cancel_retired(Cheques& book, Accounts& accounts, RekeyReport& report) {
  auto all = co_await book.refresh();
  if (!all) {
    report.discovery.coverage = Coverage::partial;
    all = or_storage(book.known());
  }
  if (!all) co_return std::unexpected(std::move(all.error()));
  ZEF_CO_TRY_ASSIGN(auto& cheques, or_storage(book.exposed(std::move(*all))));
  std::ranges::sort(cheques, std::greater<>(), [](const Cheque& it) { return std::tie(it.amount, it.uid); });
  std::optional<Failure> outage;  // spares the remaining cheques their time limits
  for (const Cheque& cheque : cheques) {
    auto end = outage ? std::unexpected(*outage) : co_await book.cancel(cheque.uid);
    if (end && end->is_new) report.fees += end->fee.value();
    const auto account = accounts.view(cheque.uid);
    if (!end) {
      if (end.error().kind == FailureKind::insufficient_funds) continue;
      if (end.error().kind == FailureKind::unavailable) outage = end.error();
      end.error().message.insert(0, "it is a cheque of the old phrase, and could not be cancelled: ");
      report.unmoved.push_back({cheque.uid, std::move(end.error())});
    } else if (end->leftover > 0) {
      report.unmoved.push_back(
          {cheque.uid, {FailureKind::out_of_date, "this cheque still holds money that the old phrase can take", {}}});
      ZEF_CO_TRY(or_storage(book.acknowledge(cheque.uid)));
    } else if (end->kind == ChequeEnd::Kind::taken || end->kind == ChequeEnd::Kind::spent) {
      report.unmoved.push_back(
          {cheque.uid, {FailureKind::not_owner, "a holder of its link has just claimed or spent this cheque", {}}});
    } else if (account && account->owned && !account->by_phrase) {
      report.unmoved.push_back(
          {cheque.uid, {FailureKind::out_of_date, "another wallet has just given this cheque to an old key", {}}});
    } else {
      report.cancelled_cheques.push_back(cheque.uid);
      ZEF_CO_TRY(or_storage(book.acknowledge(cheque.uid)));
    }
  }
  co_return Outcome<void>{};
}

class Rekey {
 public:
  Rekey(Wallet& wallet, Duration time)
      : file_(wallet.file()),
        keys_(wallet.keys()),
        drivers_(wallet.drivers()),
        accounts_(wallet.accounts()),
        payments_(wallet.payments()),
        instances_(wallet.instances()),
        time_(time) {}

  Task<Outcome<RekeyReport>> run() {
    int round = 0;
    for (; round < rekey_rounds_max; ++round) {
      ZEF_CO_TRY_ASSIGN(const auto& accounts, accounts_to_move());
      if (!accounts.empty())
        co_await in_parallel(drivers_.executor(), accounts.size(), moves_at_once,
                             [&](std::size_t i) { return move(accounts[i]); });
      else if (!locks_.empty())
        co_await release_locks();
      else if (std::exchange(search_due_, false))
        ZEF_CO_TRY(co_await search());
      else if (!std::exchange(funded_, true))
        ZEF_CO_TRY(co_await fund_fees());
      else
        break;
    }
    ZEF_CO_TRY(report_losses());
    ZEF_CO_TRY(report_shared());
    if (round == rekey_rounds_max) report_.discovery.coverage = Coverage::partial;
    for (auto& [account, why] : failures_) report_.unmoved.push_back({account, std::move(why)});
    std::ranges::sort(report_.moved);
    co_return std::move(report_);
  }

 private:
  Outcome<std::vector<Uid>> accounts_to_move() {
    ZEF_TRY_ASSIGN(auto& views, or_storage(accounts_.all()));
    std::ranges::sort(views, [](const AccountView& a, const AccountView& b) {
      return a.chain.balance != b.chain.balance ? a.chain.balance > b.chain.balance : a.uid < b.uid;
    });
    std::vector<Uid> accounts;
    for (const AccountView& view : views) {
      const bool changing = view.pending && std::holds_alternative<ChangeOwner>(view.pending->operation);
      if (view.owned && view.announced && (!view.by_phrase || changing) && tried_.insert(view.uid).second)
        accounts.push_back(view.uid);
    }
    return accounts;
  }

  // Includes the losses that the wallet knew before, as from a sync, a running shop or an interrupted rekey.
  Outcome<void> report_losses() {
    ZEF_TRY_ASSIGN(const auto& lost, or_storage(accounts_.lost_accounts()));
    for (const AccountView& view : lost) {
      failures_.insert_or_assign(view.uid, loss_of(view));
      ZEF_TRY(or_storage(file_.mark_loss_reported(view.chain)));
    }
    return {};
  }

  // Replacing a member's key needs the approval of the group. A group that is not accepted may be a thief's or a
  // partner's, so only the user can decide to take the account back.
  Outcome<void> report_shared() {
    ZEF_TRY_ASSIGN(const auto& views, or_storage(accounts_.all()));
    for (const AccountView& view : views)
      if (view.outvoted && !view.needs_approvals())
        failures_.insert_or_assign(view.uid, loss_of(view));
      else if (view.is_ours() && view.group && !view.by_phrase)
        failures_.insert_or_assign(
            view.uid,
            Failure{FailureKind::other_pending,
                    fmt::format("the account is shared, and this wallet's key in its group is not of the new "
                                "phrase; run 'zef wallet rotate {} --out FILE' and have the members approve it",
                                view.uid.text()),
                    std::nullopt});
    return {};
  }

  void retry(const Uid& account) {
    tried_.erase(account);
    failures_.erase(account);
  }

  Task<void> move(Uid account) {
    auto done = co_await try_to_move(account);
    for (int attempt = 1; attempt < move_attempts_max && !done && lost_race(account, done.error()); ++attempt)
      done = co_await try_to_move(account);
    if (!done) failures_.insert_or_assign(account, std::move(done.error()));
    search_due_ = true;
  }

  // The winner may have handed the account to another key of the old phrase, which the next attempt recognises.
  bool lost_race(const Uid& account, const Failure& failure) const {
    return failure.kind == FailureKind::out_of_date ||
           (failure.kind == FailureKind::not_owner && !taken_.contains(account));
  }

  Task<Outcome<void>> try_to_move(Uid account) {
    ZEF_CO_TRY_ASSIGN(const auto& before, or_storage(accounts_.view(account)));
    if (before.locked_into) co_return locked(account, *before.locked_into);
    if (before.pending) {
      ZEF_CO_TRY_ASSIGN(const auto& driver, drivers_.signer_of(account));
      ZEF_CO_TRY(co_await driver->finish_pending());
      drivers_.forget_idle(account);
      ZEF_CO_TRY_ASSIGN(const auto& after, or_storage(accounts_.view(account)));
      if (after.owned && after.by_phrase) report_.moved.push_back(account);
      if (!after.owned || after.by_phrase) co_return Outcome<void>{};  // as this wallet's owner had ordered
    }
    ZEF_CO_TRY(co_await catch_up(account));
    ZEF_CO_TRY_ASSIGN(const auto& view, or_storage(accounts_.view(account)));
    if (!view.owned) {
      taken_.insert(account);
      co_return std::unexpected(loss_of(view));
    }
    if (view.by_phrase) co_return Outcome<void>{};  // by a copy that has the new phrase
    co_return co_await change_key(account);
  }

  // Takes in what other wallets did with the account. Fails if one of them has locked it.
  Task<Outcome<void>> catch_up(Uid account) {
    ZEF_CO_TRY_ASSIGN(auto& found, co_await drivers_.quorum().query_account(account));
    ZEF_CO_TRY_ASSIGN(const auto& view, or_storage(accounts_.view(account)));
    if (found.owner && *found.owner != view.chain.owner && found.next > view.chain.next) {
      ZEF_CO_TRY(or_storage(keys_.recognise(*found.owner)));
      ZEF_CO_TRY(or_storage(file_.put_account(unsynced_chain(account, found), "")));
      drivers_.forget_idle(account);
    }
    ZEF_CO_TRY_ASSIGN(const auto& driver, drivers_.signer_of(account));
    if (found.owner && !driver->owned()) co_return Outcome<void>{};
    SyncReport ignored;
    const auto synced = co_await accounts_.sync_state(account, ignored, Accounts::SyncFor::signing);
    if (synced) co_return Outcome<void>{};
    ZEF_CO_TRY_ASSIGN(const auto& signer, drivers_.signer_of(account));
    if (synced.error().kind == FailureKind::other_pending && signer->owned())
      if (const auto other = co_await signer->signed_elsewhere(std::move(found)))
        if (const auto* lock = std::get_if<LockInto>(&other->request.operation))
          co_return locked(account, lock->instance);
    co_return std::unexpected(synced.error());
  }

  // A key that was not signed for is used for the next account, so that failures leave no gap among the phrase's keys.
  Task<Outcome<void>> change_key(Uid account) {
    ZEF_CO_TRY_ASSIGN(const auto& driver, drivers_.signer_of(account));
    if (spare_keys_.empty()) {
      ZEF_CO_TRY_ASSIGN(const auto& fresh, or_storage(keys_.new_key()));
      spare_keys_.push_back(fresh.public_key());
    }
    const PublicKey owner = spare_keys_.back();
    spare_keys_.pop_back();
    ZEF_CO_TRY_ASSIGN(auto& key, or_storage(keys_.find_key(owner)));
    const auto done = co_await driver->rotate(std::move(key.value()));
    if (!done) {
      if (!driver->pending()) spare_keys_.push_back(owner);
      co_return std::unexpected(done.error());
    }
    report_.moved.push_back(account);
    report_.fees += done->fee.value();
    co_return Outcome<void>{};
  }

  std::unexpected<Failure> locked(const Uid& account, const Uid& instance) {
    if (!released_.contains(instance)) locks_[instance].push_back(account);
    return failed(FailureKind::other_pending,
                  fmt::format("account {} is locked into instance {}", account.text(), instance.text()));
  }

  // The old phrase derives the keys that act for the locked accounts, so their instances cannot be left open.
  Task<void> release_locks() {
    for (const auto& [instance, accounts] : std::exchange(locks_, {})) {
      released_.insert(instance);
      const auto driven = co_await abort(instance);
      for (const Uid& account : accounts) {
        // The instance may have ended long ago, under a committee that no longer responds.
        if (!driven && co_await is_unlocked(account)) {
          retry(account);
        } else if (!driven) {
          Failure& failure = failures_.at(account);
          failure.message += ", which could not be aborted: " + driven.error().message;
          if (driven.error().kind == FailureKind::unavailable) failure.kind = FailureKind::unavailable;
        } else if (std::ranges::find(driven->given, account) != driven->given.end()) {
          failures_.erase(account);  // the swap was confirmed already; the received account is moved instead
        } else {
          retry(account);
        }
      }
    }
  }

  // Reads the account if the file has it as locked. A lock of another copy is not known to have ended.
  Task<bool> is_unlocked(Uid account) {
    const auto before = accounts_.view(account);
    if (!before || !before->locked_into || !co_await catch_up(account)) co_return false;
    const auto after = accounts_.view(account);
    co_return after && !after->locked_into;
  }

  Task<Outcome<DriveReport>> abort(Uid instance) {
    ZEF_CO_TRY_ASSIGN(const auto& about,
                      co_await instances_.inspect(instance));  // takes over the locks of other copies
    auto driven = co_await instances_.drive(instance, DesiredDecision::abort, time_);
    if (!driven && driven.error().kind == FailureKind::invalid)
      co_return failed(FailureKind::other_pending,
                       "the key that acts for the account there is not in this wallet, so "
                       "another participant must abort");
    if (driven && !driven->finished) co_return failed(FailureKind::unavailable, driven->why);
    if (driven && !about.decided && driven->decided == Decision(Aborted{})) report_.aborted.push_back(instance);
    co_return driven;
  }

  // Histories show what other copies opened or swapped for, even where validators have no owner index.
  Task<Outcome<void>> search() {
    ZEF_CO_TRY_ASSIGN(auto& views, or_storage(accounts_.all()));
    std::erase_if(views,
                  [&](const AccountView& view) { return !view.announced || !searched_.insert(view.uid).second; });
    co_await in_parallel(drivers_.executor(), views.size(), moves_at_once,
                         [&](std::size_t i) { return read_history(views[i].uid); });
    // Moved accounts no longer count against their old key, so later searches take no dust.
    const bool first = !std::exchange(discovered_, true);
    const auto found = co_await accounts_.discover_up_to(first ? dust_accounts_max : 0);
    Discovery& all = report_.discovery;
    if (found) {
      all.added.insert(all.added.end(), found->added.begin(), found->added.end());
      all.left_out = found->left_out;
      all.truncated = found->truncated;
    }
    if (all.coverage != Coverage::partial) all.coverage = found ? found->coverage : Coverage::partial;
    co_return Outcome<void>{};
  }

  Task<void> read_history(Uid account) {
    SyncReport synced;
    const auto done = co_await accounts_.sync_operations(account, synced);
    if (!done && !failures_.contains(account) && done.error().kind != FailureKind::other_pending)
      report_.discovery.coverage = Coverage::partial;
    report_.discovery.added.insert(report_.discovery.added.end(), synced.found.begin(), synced.found.end());
  }

  // An empty account still receives payments, so the richest moved account sends it the fee, in one transfer.
  Task<Outcome<void>> fund_fees() {
    ZEF_CO_TRY_ASSIGN(const auto& views, or_storage(accounts_.all()));
    const Balance least = drivers_.network().newest().fees.min_credit.value();
    const AccountView* payer = nullptr;
    std::vector<Payment> payments;
    Balance sum = 0;
    for (const AccountView& view : views) {
      if (view.owned && view.by_phrase && !view.pending && (!payer || view.chain.balance > payer->chain.balance))
        payer = &view;
      const auto failure = failures_.find(view.uid);
      if (failure == failures_.end() || failure->second.kind != FailureKind::insufficient_funds ||
          payments.size() == tagged_payments_max)
        continue;
      const Balance fee = owner_change_fee(drivers_.network(), view.uid);
      // A balance that covers the fee has not reached a quorum, or the account would have moved.
      const Balance missing = std::max({view.chain.balance >= fee ? fee : fee - view.chain.balance, least, Balance{1}});
      payments.push_back({Account{view.uid}, Amount(static_cast<std::uint64_t>(missing)), {}});
      sum += missing;
    }
    if (payer == nullptr || payments.empty() || payer->chain.balance <= sum) co_return Outcome<void>{};
    const auto paid = co_await completed(payments_.pay({payer->uid, payments}));
    if (!paid) co_return Outcome<void>{};  // the accounts stay in the report
    report_.fees += fee_with_tag(paid->fee, paid->request.operation).value();
    co_await await_credits(payments);
    for (const Payment& payment : payments) retry(std::get<Account>(payment.recipient).uid);
    co_return Outcome<void>{};
  }

  Task<void> await_credits(std::vector<Payment> payments) {
    const DriverOptions& options = drivers_.quorum().options();
    const MonotonicTime give_up = drivers_.executor().now() + options.operation_time_max;
    Backoff delays(options.retry_delay_min, options.retry_delay_max);
    while (!payments.empty() && drivers_.executor().now() < give_up) {
      const Uid account = std::get<Account>(payments.back().recipient).uid;
      const auto found = co_await drivers_.quorum().query_account(account);
      if (found && found->proven_balance >= owner_change_fee(drivers_.network(), account))
        payments.pop_back();
      else
        co_await sleep_for(drivers_.executor(), delays.take());
    }
  }

  WalletFile& file_;
  Keys& keys_;
  Drivers& drivers_;
  Accounts& accounts_;
  Payments& payments_;
  Instances& instances_;
  Duration time_;
  RekeyReport report_;
  std::set<Uid> tried_;
  std::set<Uid> taken_;     // by a key that the wallet lacks
  std::set<Uid> searched_;  // accounts whose histories were read
  std::set<Uid> released_;  // instances whose abort was attempted
  std::map<Uid, Failure> failures_;
  std::map<Uid, std::vector<Uid>> locks_;  // instances to abort, with the accounts that they hold
  std::vector<PublicKey> spare_keys_;
  bool search_due_ = true;
  bool discovered_ = false;
  bool funded_ = false;
};

}  // namespace

Task<Outcome<RekeyReport>> finish_rekey(Wallet& wallet, Duration time) {
  if (!wallet.drivers().is_connected()) co_return failed(FailureKind::unavailable, not_connected);
  if (!wallet.keys().is_unlocked()) co_return failed(FailureKind::invalid, still_locked);
  ZEF_CO_TRY_ASSIGN(const auto& keys, or_storage(wallet.keys().keys_of_phrase()));
  if (keys == nullptr)
    co_return failed(FailureKind::invalid, "the wallet has no recovery phrase to move its accounts to");
  Cheques cheques(wallet);
  std::vector<AccountFailure> contended;
  const auto claims = co_await cheques.finish_pending(&contended);  // they name keys of the old phrase
  Rekey rekey(wallet, time);
  ZEF_CO_TRY_ASSIGN(auto& report, co_await rekey.run());
  if (!claims && (claims.error().kind == FailureKind::unavailable || claims.error().kind == FailureKind::storage))
    report.discovery.coverage = Coverage::partial;
  ZEF_CO_TRY(co_await cancel_retired(cheques, wallet.accounts(), report));
  // A contended claim can still be completed with its link. One that fast orders have blocked may never finish.
  for (auto& one : contended)
    if (std::ranges::count(report.cancelled_cheques, one.account) == 0) report.unmoved.push_back(std::move(one));
  if (report.finished()) ZEF_CO_TRY(or_storage(wallet.file().put_setting(setting::rekeying, std::nullopt)));
  co_return std::move(report);
}

}  // namespace zef::wallet
