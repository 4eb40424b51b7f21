// Registration of the commands of `zef`. Each function is defined in the file that implements its commands.
#pragma once

#include "terminal/command.h"

namespace zef::cli {

// server/: long-running processes (daemon/server_flags.h).
void add_worker_command(terminal::Program& program);
void add_balancer_command(terminal::Program& program);
void add_controller_commands(terminal::Program& program);
void add_signer_command(terminal::Program& program);
void add_gateway_command(terminal::Program& program);
void add_faucet_command(terminal::Program& program);

// validator/: the single process and its subcommands.
void add_validator_command(terminal::Program& program);
void add_catch_up_command(terminal::Program& program, CLI::App& group);
void add_validator_init(terminal::Program& program, CLI::App& group);
void add_validator_join(terminal::Program& program, CLI::App& group);
void add_validator_recover(terminal::Program& program, CLI::App& group);

// admin/: setting up and operating networks and validators.
void add_net_commands(terminal::Program& program);
void add_genesis_commands(terminal::Program& program);
void add_config_commands(terminal::Program& program);
void add_keys_commands(terminal::Program& program);
void add_store_commands(terminal::Program& program);
void add_status_command(terminal::Program& program);
void add_operator_commands(terminal::Program& program);  // workers, shards
void add_logs_command(terminal::Program& program);
void add_costs_commands(terminal::Program& program);  // costs, prices
void add_doctor_command(terminal::Program& program);

// epoch/: reconfiguration.
void add_epoch_commands(terminal::Program& program);
void add_ready_command(terminal::Program& program, CLI::App& group);
void add_sweep_commands(terminal::Program& program, CLI::App& group);  // sweep, status

// audit/: reading what validators publish.
void add_audit_commands(terminal::Program& program);

// The commands that describe the program: completion, manual, help and version.
void add_shell_commands(terminal::Program& program);

}  // namespace zef::cli
