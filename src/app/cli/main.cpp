// The program `zef`.
#include "cli/program.h"

int main(int argc, char** argv) { return zef::cli::run_process(argc, argv); }
