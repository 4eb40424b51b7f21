#include "cli/wallet/commands.h"

namespace zef::cli {

using namespace terminal;

void add_wallet_commands(Program& program) {
  CLI::App& wallet = add_group(program.app, "wallet", "Accounts, their keys, and money");
  add_wallet_views(program, wallet);
  add_wallet_operations(program, wallet);
  add_wallet_watch(program, wallet);
  add_wallet_serve(program, wallet);
  add_wallet_receipts(program, wallet);
  add_wallet_names(program, wallet);
  add_wallet_keys(program, wallet);
  add_wallet_restore(program, wallet);
  add_wallet_import(program, wallet);
  add_wallet_instances(program, wallet);
}

}  // namespace zef::cli
