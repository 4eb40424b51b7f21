// The program `zef_measure`. It has all commands of `zef` too, because a local network runs its servers from the program
// that started it.
#include "cli/program.h"
#include "measurements/commands.h"

namespace zef::measurements {
namespace {

void add_measurements(terminal::Program& program) {
  program.app.name("zef_measure");
  CLI::App& bench = *program.app.get_subcommand("bench");
  add_bench_accounts_command(program, bench);
  add_bench_core_command(program, bench);
  add_bench_history_command(program, bench);
  add_bench_scale_command(program, bench);
  add_bench_wallets_command(program, bench);
  CLI::App& drill = *program.app.get_subcommand("drill");
  add_epoch_drill(program, drill);
  add_flood_drill(program, drill);
  add_hosted_drill(program, drill);
}

}  // namespace
}  // namespace zef::measurements

int main(int argc, char** argv) { return zef::cli::run_process(argc, argv, zef::measurements::add_measurements); }
