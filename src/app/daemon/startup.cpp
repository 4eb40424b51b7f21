#include "daemon/startup.h"

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <vector>

#include "base/error_output.h"
#include "base/log.h"
#include "net/descriptor_limit.h"
#include "net/own_address.h"

namespace zef::daemon {
namespace {

bool need_same_port(const net::Address& one, const net::Address& other) {
  if (one.port == 0 || one.port != other.port || one.host.contains(':') != other.host.contains(':')) return false;
  return one.host == other.host || net::is_every_address(one.host) || net::is_every_address(other.host);
}

}  // namespace

Result<std::unique_ptr<ServerLogs>> Startup::open_logs(const LogFlags& flags, log::Process who) const {
  if (dry_run) {
    log::set_level(log::Level::warning);
    std::error_code error;
    if (flags.keep == "store" &&
        (std::filesystem::is_regular_file(flags.spool, error) || error == std::errc::not_a_directory))
      return terminal::invalid_usage("--log-spool is not a directory");
    return nullptr;
  }
  ZEF_TRY_ASSIGN(auto& logs, ServerLogs::open(flags, std::move(who)));
  for (const std::string& warning : unused.warnings) log::warning("cli", "{}", terminal::visible(warning));
  if (!unused.of_other_roles.empty())
    log::info("cli", "this role ignores the settings {}", fmt::format("{}", fmt::join(unused.of_other_roles, ", ")));
  return std::move(logs);
}

void print_server_line(const codec::Json& line) {
  if (pollfd out{.fd = STDOUT_FILENO, .events = POLLOUT, .revents = 0}; ::poll(&out, 1, 100) != 0)
    return terminal::print_json(line);
  static ErrorOutput* const stalled = new ErrorOutput(STDOUT_FILENO);  // its destructor would wait for the reader
  stalled->never_block([](std::uint64_t /*dropped*/) { return std::string(); });
  stalled->write(codec::json_line(line) + "\n");
}

std::size_t fit_max_connections(std::size_t wanted, std::size_t servers) {
  const std::size_t fitting = net::connections_that_fit(wanted, servers);
  if (fitting < wanted)
    log::warning("cli",
                 "--max-connections {} is lowered to {} to fit the limit of {} open files: raise the hard limit "
                 "(ulimit -Hn, LimitNOFILE)",
                 wanted, fitting, net::descriptor_limit());
  return fitting;
}

Result<void> check_listeners(std::initializer_list<ListenFlag> listeners) {
  std::vector<std::pair<std::string_view, net::Address>> taken;
  for (const ListenFlag& listener : listeners) {
    if (listener.address.empty() || listener.address == "off") continue;
    ZEF_TRY_ASSIGN(auto& address, listen_address(listener.flag, listener.address));
    for (const auto& [flag, other] : taken)
      if (need_same_port(address, other))
        return terminal::invalid_usage("{} and {} both use port {}: give each a port of its own", flag, listener.flag,
                                       address.port);
    taken.emplace_back(listener.flag, std::move(address));
  }
  return {};
}

}  // namespace zef::daemon
