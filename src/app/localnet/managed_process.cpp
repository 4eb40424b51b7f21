#include "localnet/managed_process.h"

#include <fmt/core.h>

#include <csignal>

#include "terminal/command.h"

namespace zef::localnet {

void ManagedProcess::want() {
  if (std::exchange(wanted_, true)) return;
  failed_starts_ = 0;
  delay_ = first_delay_;
  if (!child_) launch();
}

void ManagedProcess::release() {
  wanted_ = false;
  loop_.cancel(std::exchange(restart_, TimerId::none));
}

bool ManagedProcess::signal(int number) {
  if (child_ && (!dying_ || number == SIGKILL)) {
    child_->signal(number);
    dying_ |= number == SIGKILL || number == SIGTERM || number == SIGINT;
  }
  return running();
}

void ManagedProcess::launch() {
  restart_ = TimerId::none;
  ready_ = dying_ = false;
  launched_ = loop_.now();
  ++launches_;
  auto child = ChildProcess::spawn(plan.arguments, plan.log, {}, plan.program);
  if (child) {
    child_.emplace(std::move(*child));
    return on_launch_();
  }
  failure_ = child.error();
  ++failed_starts_;
  launch_later();
}

void ManagedProcess::launch_later() {
  constexpr Duration delay_max = std::chrono::seconds(5);
  restart_ = loop_.after(delay_, [this] { launch(); });
  delay_ = std::min(delay_ * 2, std::max(first_delay_, delay_max));
}

void ManagedProcess::read_lines() {
  while (const auto line = child_->take_line()) {
    const auto json = codec::Json::parse(*line, nullptr, false);
    if (!json.is_object()) continue;
    if (json.value("ready", false)) {
      ready_ = true;
      failed_starts_ = 0;
      address_ = json.value("client", address_);
      metrics_ = json.value("metrics", std::string());
    }
    used_.store_puts += json.value("store_puts", std::uint64_t{0});
    if (const auto stages = json.find("stages_us"); stages != json.end())
      for (const auto& [stage, us] : stages->items()) used_.stages_us[stage] += us.get<std::uint64_t>();
    if (const auto counts = json.find("counts"); counts != json.end())
      for (const auto& [name, count] : counts->items()) used_.counts[name] += count.get<std::uint64_t>();
  }
}

std::optional<std::string> ManagedProcess::poll() {
  if (!child_) return std::nullopt;
  const auto ended = child_->reap();
  read_lines();
  if (!ended) return std::nullopt;
  used_.cpu_us += ended->processor_us;
  const bool was_ready = std::exchange(ready_, false);
  metrics_.clear();
  std::string words = child_->last_words();
  if (constexpr std::string_view prefix = "zef: "; words.starts_with(prefix)) words.erase(0, prefix.size());
  child_.reset();
  if (!wanted_) return std::nullopt;
  const std::string how = ended->signal != 0 ? fmt::format("was killed by signal {}", ended->signal)
                                             : fmt::format("exited with status {}", ended->exit_status);
  if (!was_ready) {
    ++failed_starts_;
    failure_ = {terminal::kind_of_exit(ended->exit_status).value_or(ErrorKind::unavailable),
                fmt::format("{} {} during start-up; last message: {} (log: {})", title, how,
                            words.empty() ? "none" : words, plan.log.string())};
  }
  if (loop_.now() - launched_ >= std::chrono::seconds(10)) delay_ = first_delay_;  // it was stable
  launch_later();
  return fmt::format("{} {}; restarting it{}", title, how,
                     was_ready || words.empty() ? "" : " (last message: " + words + ")");
}

// A process gets a few tries if the reason may pass: the predecessor of a killed network may still hold a port.
std::optional<Error> ManagedProcess::start_failure() const {
  const ErrorKind kind = failure_.kind;
  const bool may_pass = kind == ErrorKind::io || kind == ErrorKind::unavailable || kind == ErrorKind::fenced;
  return failed_starts_ >= (may_pass ? 3 : 1) ? std::optional(failure_) : std::nullopt;
}

ProcessView ManagedProcess::view() const {
  return {plan.name, child_ ? child_->pid() : -1, address_, metrics_, launches_ > 0 ? launches_ - 1 : 0};
}

void ManagedProcess::add_usage_to(ProcessUsage& sum) const {
  sum.cpu_us += used_.cpu_us + (child_ ? child_->processor_us() : 0);
  sum.store_puts += used_.store_puts;
  for (const auto& [stage, us] : used_.stages_us) sum.stages_us[stage] += us;
  for (const auto& [name, count] : used_.counts) sum.counts[name] += count;
}

}  // namespace zef::localnet
