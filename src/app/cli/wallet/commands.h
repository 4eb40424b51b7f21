// `zef wallet ...`. Each file of this directory registers its own commands.
#pragma once

#include "wallet_app/account_names.h"

namespace zef::cli {

void add_wallet_views(terminal::Program& program, CLI::App& wallet);       // show, history, export
void add_wallet_operations(terminal::Program& program, CLI::App& wallet);  // transfer, open, rotate, give, close
void add_wallet_sync(terminal::Program& program, CLI::App& wallet);        // adopt, sync
void add_wallet_share(terminal::Program& program, CLI::App& wallet);       // share, group
void add_wallet_approve(terminal::Program& program, CLI::App& wallet);
void add_wallet_watch(terminal::Program& program, CLI::App& wallet);
void add_wallet_serve(terminal::Program& program, CLI::App& wallet);
void add_wallet_receipts(terminal::Program& program, CLI::App& wallet);  // receipt, verify
void add_wallet_names(terminal::Program& program, CLI::App& wallet);
void add_wallet_keys(terminal::Program& program, CLI::App& wallet);   // create, key, phrase, backup, mark
void add_wallet_rekey(terminal::Program& program, CLI::App& wallet);  // rekey, passphrase
void add_wallet_faucet(terminal::Program& program, CLI::App& wallet);
void add_wallet_restore(terminal::Program& program, CLI::App& wallet);
void add_wallet_import(terminal::Program& program, CLI::App& wallet);
void add_wallet_instances(terminal::Program& program, CLI::App& wallet);  // swap, settle
void add_wallet_cheques(terminal::Program& program, CLI::App& wallet);

// Prints a new recovery phrase with instructions; on anything but a terminal only if `wanted`.
void present_phrase(const crypto::RecoveryPhrase& phrase, bool wanted);
inline constexpr const char* show_phrase_help =
    "Show the recovery phrase even with --json or when stdout is not a terminal";

inline constexpr const char* all_accounts_help =
    "Add up to 100,000 accounts per key. Default: add up to 1,024 per key, of which at most 20 are too poor to pay a "
    "fee";
inline constexpr const char* sole_signer_help =
    "Pay with fast orders, which need one round of votes instead of two. If another wallet signs for the account at "
    "the "
    "same time, the account can freeze permanently";

// A flag of release 0.5.0 that is hidden from the help, and fails with what to do instead.
inline void add_removed_flag(CLI::App& command, const std::string& name, const std::string& remedy) {
  command.add_flag_callback(name, [=] { throw CLI::ValidationError(name, remedy); }, "Removed: " + remedy)->group("");
}
inline constexpr const char* new_account_remedy =
    "only open accounts are paid; open the account first with 'zef wallet open', or pay its owner's key as key:KEY";

inline void add_wallet_commands(terminal::Program& program) {
  CLI::App& wallet = terminal::add_group(program.app, "wallet", "Manage accounts and keys, and make payments");
  for (const auto add :
       {add_wallet_views, add_wallet_operations, add_wallet_share, add_wallet_approve, add_wallet_sync,
        add_wallet_watch, add_wallet_serve, add_wallet_receipts, add_wallet_names, add_wallet_keys, add_wallet_rekey,
        add_wallet_faucet, add_wallet_restore, add_wallet_import, add_wallet_instances, add_wallet_cheques})
    add(program, wallet);
}

// The flags of a set of commands, of which only one runs, and `add(name, description, action)`, which registers one of them
// with the common wallet flags. If `Flags` has replace_names(), account names are replaced by account IDs before `action`
// runs. Flags and commands live as long as the program.
template <class Flags>
auto wallet_commands(terminal::Program& program, CLI::App& parent) {
  const auto flags = std::make_shared<Flags>();
  const auto add = [&program, &parent, flags](std::string name, std::string description, auto action) {
    CLI::App& app = terminal::add_command(program, parent, name, description, [=]() -> Result<terminal::ExitCode> {
      ZEF_TRY(flags->load_genesis());
      if constexpr (requires { &Flags::replace_names; })
        ZEF_TRY(flags->replace_names(wallet_app::AccountNames(*flags)));
      return wallet_app::conclude(action(*flags), *flags);
    });
    flags->add_to(app);
    return &app;
  };
  return std::make_pair(std::ref(*flags), add);
}

}  // namespace zef::cli
