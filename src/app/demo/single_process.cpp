#include "demo/single_process.h"

#include <fmt/core.h>

#include <csignal>

#include "codec/json.h"
#include "localnet/ports.h"
#include "net/system_rng.h"
#include "terminal/command.h"

namespace zef::demo {
namespace {

constexpr Duration single_process_timeout = std::chrono::minutes(1);
constexpr Duration single_process_poll = std::chrono::milliseconds(20);

std::string text_in(std::string_view json, const char* key) {
  const auto parsed = codec::Json::parse(json, nullptr, false);
  return parsed.is_object() ? parsed.value(key, std::string()) : std::string();
}

}  // namespace

Result<std::unique_ptr<SingleProcess>> SingleProcess::start(net::Loop& loop, http::Client& http,
                                                            const localnet::NetworkDirectory& directory,
                                                            std::vector<std::string> flags,
                                                            const std::vector<std::string>& environment) {
  net::SystemRng rng;
  ZEF_TRY_ASSIGN(const auto& ports, localnet::free_ports(1, rng));
  const std::string address = fmt::format("127.0.0.1:{}", ports.front());
  flags.insert(flags.begin(), {"validator", "--accept-rollback-risk", "--http-listen", address, "--genesis",
                               directory.genesis_path().string(), "--key", directory.key_path(0).string(),
                               "--passphrase-file", directory.passphrase_path().string()});
  ZEF_TRY_ASSIGN(auto& child, localnet::ChildProcess::spawn(flags, directory.log_path(0, "validator"), environment));
  return std::make_unique<SingleProcess>(loop, http, std::move(child), "http://" + address);
}

Task<Result<void>> SingleProcess::stop() {
  child_.signal(SIGTERM);
  const MonotonicTime give_up = loop_.now() + single_process_timeout;
  while (!child_.reap() && loop_.now() < give_up) co_await sleep_for(loop_, single_process_poll);
  if (child_.reap() && child_.reap()->exit_status == 0) co_return Result<void>{};
  co_return fail(ErrorKind::unavailable, "'zef validator' did not exit cleanly after SIGTERM: " + child_.last_words());
}

Task<std::optional<std::string>> SingleProcess::fetch(std::string url) {
  const auto response = co_await http_.send({.url = std::move(url)});
  if (!response || response->status != 200) co_return std::nullopt;
  co_return std::string(as_text(response->body));
}

Task<std::string> SingleProcess::state() {
  co_return text_in((co_await fetch(url_ + "/v1/status")).value_or(""), "state");
}

Task<Result<void>> SingleProcess::wait_for_state(std::string wanted) {
  const MonotonicTime give_up = loop_.now() + single_process_timeout;
  while (co_await state() != wanted) {
    if (child_.reap() || loop_.now() >= give_up)
      co_return fail(ErrorKind::unavailable,
                     fmt::format("'zef validator' did not reach the state '{}': {}", wanted, child_.last_words()));
    co_await sleep_for(loop_, single_process_poll);
  }
  co_return Result<void>{};
}

Task<Result<std::map<std::string, double>>> SingleProcess::metrics() {
  if (metrics_url_.empty()) (void)co_await check_health();
  const auto text = co_await fetch(metrics_url_ + "/metrics");
  if (!text) co_return fail(ErrorKind::unavailable, "'zef validator' serves no metrics: " + child_.last_words());
  std::map<std::string, double> samples;
  for (const std::string& line : terminal::split_value(*text, '\n')) {
    if (line.starts_with('#') || !line.contains(' ')) continue;
    const std::string name = line.substr(0, line.find_first_of("{ "));
    const double value = std::strtod(line.c_str() + line.rfind(' '), nullptr);
    samples[name] += value;
    const auto quoted = terminal::split_value(line, '"');
    for (std::size_t i = 1; i < quoted.size(); i += 2) samples[fmt::format("{} {}", name, quoted[i])] += value;
  }
  co_return samples;
}

Task<bool> SingleProcess::check_health() {
  if (const auto ready = metrics_url_.empty() ? child_.take_line() : std::nullopt)
    metrics_url_ = "http://" + text_in(*ready, "metrics");
  if (metrics_url_.empty()) co_return false;
  const std::vector<std::string> urls{url_ + "/healthz", url_ + "/readyz", url_ + "/v1/status",
                                      metrics_url_ + "/readyz", metrics_url_ + "/metrics"};
  bool healthy = true;
  for (const std::string& url : urls) healthy &= (co_await fetch(url)).has_value();
  co_return healthy;
}

}  // namespace zef::demo
