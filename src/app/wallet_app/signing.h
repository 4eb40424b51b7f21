// Signing for one account. A command completes the interrupted operation that it repeats, writes an order for other keys,
// or signs directly. Any other pending operation of the account is completed first, and reported.
//
// Thread rule: the main thread; blocking.
#pragma once

#include "wallet_app/account_names.h"
#include "wallet_app/orders.h"

namespace zef::wallet_app {

struct OperationFlags : WalletFlags {
  std::string account;
  std::vector<std::string> payments;
  bool payments_are_adjacent = true;  // no flag stands between them, whose value a currency code could belong to
  std::string memo;
  std::string funding = "0";
  std::string label;
  std::string owner;
  bool burn = false;
  std::string recipient;  // of a closed account's money
  std::string reference;
  std::string max_fee;
  std::string file;  // of payouts
  std::string wait = "execution";
  bool sole_signer = false;
  bool dry_run = false;
  bool link_has_expired = false;  // the reference's payment may be completed or reported, but not signed
  GroupOptions group;
  OrderOptions order;

  Result<void> replace_names(AccountNames names);
};

[[nodiscard]] codec::Json completed_json(const WalletSession& session, const client::Completed& completed);
[[nodiscard]] std::string completed_text(const client::Completed& completed, const Currency& currency,
                                         bool is_early = false);

// The unlocked wallet, and the account that a command signs for.
struct SigningAccount {
  const OperationFlags& flags;
  std::unique_ptr<WalletSession> session;
  protocol::Uid uid;
  std::optional<protocol::Amount> max_fee;
  bool by_order = false;  // other keys must approve
  Resumed resumed{};      // set if the command repeats an interrupted one: it only reports this outcome
  codec::Json more = codec::Json::object();  // further members of the JSON result
  std::string note{};                        // further lines of the text

  // Applies --max-fee and --sole-signer. A dry run needs neither the wallet's lock nor its keys.
  [[nodiscard]] static Result<SigningAccount> open(const OperationFlags& flags);

  // Sees the outcome before it is printed, and may set `more` and `note`.
  using Inspect = std::function<Result<void>(const client::Outcome<client::Completed>&)>;
  // Reports the resumed operation, or writes `steps` as orders, or else runs `direct`, which must sign nothing until
  // it is awaited. `what` names it in the progress line.
  [[nodiscard]] Exit run(std::string what, const std::vector<wallet::Step>& steps,
                         Task<client::Outcome<client::Completed>> direct, const Inspect& inspect = {}) const;
  // Runs the first of two operations, unless orders are written. Its JSON result goes under `key`.
  [[nodiscard]] Attempt<> run_first(std::string what, const char* key, Task<client::Outcome<client::Completed>> direct);
  [[nodiscard]] Exit finish(const client::Outcome<client::Completed>& outcome, const Inspect& inspect = {}) const;
  // The output of --dry-run, for `what` such as "pays 500 to account 1". `failed` if the payment would be refused.
  [[nodiscard]] terminal::ExitCode print_quote(const std::string& what, const wallet::Quote& quote) const;
  // Fills in the paying account, and the choices of --reference, --max-fee and --wait.
  [[nodiscard]] wallet::PaymentRequest with_flags(wallet::PaymentRequest request) const;
  // Prints what became of a payment, or writes its order file. A payment that is final but not executed is then
  // delivered, and a failure to do so does not fail the command.
  [[nodiscard]] Exit report(client::Outcome<wallet::PaymentResult> result);
  [[nodiscard]] Exit propose(const std::vector<wallet::Step>& steps) const {
    return write_orders(*session, flags, flags.order, uid, steps, more, note);
  }
};

// Opens the wallet, decides how the command signs, and warns if the account has something to complete first.
// `repeats`: recognises the command's own operation, which is then completed (SigningAccount::resumed). A payment
// needs none.
// `wanted`: if this group owns the account already, the command needs no --out.
[[nodiscard]] Result<SigningAccount> open_signing_account(const OperationFlags& flags, const Repeats& repeats = nullptr,
                                                          const std::optional<protocol::Group>& wanted = {});
// For a command that always signs the same operation.
[[nodiscard]] Repeats repeats_exactly(protocol::Operation operation);

}  // namespace zef::wallet_app
