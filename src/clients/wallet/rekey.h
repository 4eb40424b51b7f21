// Moves a wallet's accounts and cheques out of the reach of a recovery phrase that Keys::begin_rekey() has replaced.
// Thread rule: the executor's thread.
#pragma once

#include "wallet/wallet.h"

namespace zef::wallet {

// The result of finish_rekey().
struct RekeyReport {
  std::vector<Uid> moved;  // the accounts that now have a key of the new phrase
  // `not_owner` and `closed` mean that another wallet was faster. After any other kind, a retry may succeed.
  std::vector<AccountFailure> unmoved;
  std::vector<Uid> aborted;  // instances that were aborted to release an account
  Balance fees = 0;          // the total fees paid
  Discovery discovery;
  std::vector<Uid> cancelled_cheques;  // cheques whose keys were derived from the old phrase
  // An empty account can still be paid, so those that the search has left out count too. Accounts::discover() adds them.
  [[nodiscard]] bool has_left_out() const { return discovery.left_out > 0 || discovery.truncated; }
  [[nodiscard]] bool finished() const {
    return unmoved.empty() && discovery.coverage != Coverage::partial && !has_left_out();
  }
};

// Moves every account whose key is not derived from the recovery phrase to a key that is, richest first. For this it
// completes pending operations, aborts the instances that lock such accounts (waiting up to `time` for each),
// discovers further accounts, and funds those that cannot pay the fee. The report lists the accounts that did not
// move. The call is idempotent, also after a crash. Fails with `invalid` if the wallet has no phrase.
[[nodiscard]] Task<Outcome<RekeyReport>> finish_rekey(Wallet& wallet, Duration time);

}  // namespace zef::wallet
