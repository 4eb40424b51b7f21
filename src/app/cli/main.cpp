// The one program, `zef`.
#include <csignal>
#include <cstdio>

#include "base/keyed_hash.h"
#include "cli/program.h"
#include "crypto/keys.h"
#include "net/system_rng.h"

// Has jemalloc, if it is linked, use huge pages, because a worker accesses a large state at random.
extern "C" const char* malloc_conf = "thp:always,metadata_thp:auto";  // NOLINT(readability-identifier-naming)

int main(int argc, char** argv) {
  if (const auto protected_now = zef::crypto::protect_process(); !protected_now) {
    std::fprintf(stderr, "zef: %s\n", protected_now.error().message.c_str());
    return static_cast<int>(zef::terminal::exit_code_of(protected_now.error().kind));
  }
  zef::net::SystemRng rng;
  zef::set_hash_key({rng.next_u64(), rng.next_u64()});
  std::signal(SIGPIPE, SIG_IGN);  // a closed socket or pipe fails one write, not the process
  return zef::cli::run_program(argc, argv);
}
