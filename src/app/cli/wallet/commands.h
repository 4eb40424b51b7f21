// `zef wallet ...`: a person's accounts. What only looks stands in wallet_views.cpp, what signs in
// wallet_operations.cpp, what several accounts do together in wallet_instances.cpp; new wallets, keys and backups in
// wallet_keys.cpp, what takes keys in in wallet_import.cpp, and what finds a wallet again in wallet_restore.cpp; names
// in wallet_names.cpp, what arrives in wallet_watch.cpp, what is shown to others in wallet_receipts.cpp.
#pragma once

#include "terminal/command.h"

namespace zef::cli {

void add_wallet_commands(terminal::Program& program);

// Its parts: show, history, export.
void add_wallet_views(terminal::Program& program, CLI::App& wallet);
// transfer, open, rotate, give, close, adopt, sync.
void add_wallet_operations(terminal::Program& program, CLI::App& wallet);
// create, key, phrase, backup.
void add_wallet_keys(terminal::Program& program, CLI::App& wallet);
// restore.
void add_wallet_restore(terminal::Program& program, CLI::App& wallet);
// receipt, verify.
void add_wallet_receipts(terminal::Program& program, CLI::App& wallet);
// watch.
void add_wallet_watch(terminal::Program& program, CLI::App& wallet);
void add_wallet_serve(terminal::Program& program, CLI::App& wallet);
// name.
void add_wallet_names(terminal::Program& program, CLI::App& wallet);
// import.
void add_wallet_import(terminal::Program& program, CLI::App& wallet);
// swap and settle, each with propose, accept, status, abort.
void add_wallet_instances(terminal::Program& program, CLI::App& wallet);

}  // namespace zef::cli
