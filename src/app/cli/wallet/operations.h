// Shared by the commands that sign for one account: operations.cpp, share.cpp and approve.cpp.
//
// Thread rule: the main thread; blocking.
#pragma once

#include "cli/wallet/account_names.h"
#include "cli/wallet/orders.h"
#include "cli/wallet/pay_key.h"
#include "wallet/spending.h"

namespace zef::cli {

struct OperationFlags : wallet_app::WalletFlags {
  std::string account;
  std::vector<std::string> payments;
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
  bool new_account = false;
  GroupOptions group;
  OrderOptions order;

  Result<void> replace_names(AccountNames names) {
    for (std::string* text : {&account, &recipient}) ZEF_TRY(names.replace(*text));
    if (pays_key(payments)) return {};
    return payments.size() == 2 && !payments[0].contains(':') ? names.replace(payments[0]) : names.replace(payments, 1);
  }
};

[[nodiscard]] codec::Json completed_json(const wallet_app::WalletSession& session, const client::Completed& completed);
[[nodiscard]] std::string completed_text(const client::Completed& completed, bool is_early = false);

// The unlocked wallet, and the account that a command signs for.
struct Signing {
  const OperationFlags& flags;
  std::unique_ptr<wallet_app::WalletSession> session;
  protocol::Uid uid;
  std::optional<protocol::Amount> max_fee;
  bool by_order = false;  // other members must approve: the command calls propose() instead of executing
  Resumed resumed{};      // set if the command repeats an interrupted one: it only reports this outcome

  [[nodiscard]] wallet::Spending spending() const {
    return {
        *session->wallet, *session->quorum, uid, {.referenced = !flags.reference.empty(), .dry_run = flags.dry_run}};
  }
  // `more`: further members of the JSON result. `note`: further lines of the text.
  terminal::ExitCode finish(const client::Outcome<client::Completed>& outcome,
                            const codec::Json& more = codec::Json::object(), const std::string& note = {}) const;
  [[nodiscard]] Result<terminal::ExitCode> propose(const std::vector<wallet::Step>& steps,
                                                   bool everything = false) const {
    return write_orders(*session, flags, flags.order, uid, steps,
                        {.reference = flags.reference, .everything = everything});
  }
};

// Also warns if the account has something to complete first. A dry run needs neither the wallet's lock nor its keys.
// `repeats`: recognises the command's own operation, which is then completed (Signing::resumed).
// `wanted`: if this group owns the account already, the command needs no --out.
[[nodiscard]] Result<Signing> prepare(const OperationFlags& flags, const Repeats& repeats,
                                      const std::optional<protocol::Group>& wanted = {});
// For a command that always signs the same operation.
[[nodiscard]] Repeats repeats_exactly(protocol::Operation operation);
// --max-fee, --out and --instead.
void add_signing_options(CLI::App& command, OperationFlags& flags);

// ---- pay_file.cpp
[[nodiscard]] Result<terminal::ExitCode> pay_file(const OperationFlags& flags);

// ---- share.cpp
[[nodiscard]] Result<terminal::ExitCode> open_for_group(const Signing& signing, const protocol::Group& group,
                                                        protocol::Amount funding);
// Replaces the wallet's keys in the account's group by new ones.
[[nodiscard]] Result<terminal::ExitCode> rotate_member(const Signing& signing, const wallet::AccountView& view);

}  // namespace zef::cli
