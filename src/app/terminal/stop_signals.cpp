#include "terminal/stop_signals.h"

#include <unistd.h>

#include <csignal>
#include <cstdlib>

#include "base/error_output.h"
#include "base/log.h"
#include "base/mutant.h"
#include "terminal/command.h"

namespace zef::terminal {

StopSignals::StopSignals(net::Loop& loop, std::function<void()> on_asked)
    : StopSignals(loop, {SIGINT, SIGTERM, SIGHUP}, std::move(on_asked)) {}

StopSignals::StopSignals(net::Loop& loop, const std::vector<int>& signals, std::function<void()> on_asked)
    : asked_(loop), on_asked_(std::move(on_asked)) {
  loop.on_signals(signals, [this](int signal) {
    if (asked_.is_set()) ::_exit(128 + signal);
    asked_.set();
    if (on_asked_) on_asked_();
  });
}

ServerSignals::ServerSignals(net::Loop& loop)
    : StopSignals(loop, {SIGTERM, SIGINT}, [this] {
        if (!serving_) ::_exit(EXIT_SUCCESS);
      }) {
  (void)std::signal(SIGHUP, SIG_IGN);
  log::never_block();
}

void ServerSignals::exit_within(std::chrono::seconds limit) {
  (void)std::signal(SIGALRM, [](int /*signal*/) {
    write_last_words(
        "zef: the shutdown did not finish in time. Run 'zef doctor' to check that the store has kept this "
        "process's last writes\n");
    ::_exit(static_cast<int>(ExitCode::unavailable));
  });
  if (!mutant("shutdown_without_deadline")) ::alarm(static_cast<unsigned>(limit.count()));
}

}  // namespace zef::terminal
