// The program `zef-drills`: all of `zef`, and the commands that `zef` leaves to it (cli/drills_program.h).
#include "cli/program.h"
#include "drills/commands.h"

int main(int argc, char** argv) { return zef::cli::run_process(argc, argv, zef::drills::add_drills); }
