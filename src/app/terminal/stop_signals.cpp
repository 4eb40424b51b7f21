#include "terminal/stop_signals.h"

#include <unistd.h>

#include <csignal>
#include <cstdlib>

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
      }) {}

}  // namespace zef::terminal
