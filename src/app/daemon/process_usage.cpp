#include "daemon/process_usage.h"

#include <fmt/core.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>

#include "net/loop_probe.h"

namespace zef::daemon {
namespace {

Duration read_clock(clockid_t clock) {
  timespec time{};
  ::clock_gettime(clock, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

std::uint64_t thread_processor_ns() { return static_cast<std::uint64_t>(read_clock(CLOCK_THREAD_CPUTIME_ID).count()); }

std::uint64_t ticks() {
#if defined(__x86_64__)
  return __builtin_ia32_rdtsc();
#else
  return static_cast<std::uint64_t>(std::chrono::steady_clock::now().time_since_epoch().count());
#endif
}

std::uint64_t other_threads_ns() {
  static std::uint64_t highest = 0;  // the two clocks are read one after the other, and a counter must not fall
  const auto process = static_cast<std::uint64_t>(processor_time().count());
  return highest = std::max(highest, process - std::min(process, thread_processor_ns()));
}

struct ClockPair {
  MonotonicTime time;
  std::uint64_t ticks = 0;
};

// Both clocks at one moment. A reading that was interrupted is repeated.
ClockPair read_clock_pair() {
  constexpr int attempts_max = 100;
  for (int attempt = 1;; ++attempt) {
    const ClockPair pair{std::chrono::steady_clock::now(), ticks()};
    if (std::chrono::steady_clock::now() - pair.time < std::chrono::microseconds(2) || attempt == attempts_max)
      return pair;
  }
}

double measure_ns_per_tick() {
  const ClockPair first = read_clock_pair();
  ClockPair last = first;
  while (last.time - first.time < std::chrono::microseconds(200)) last = read_clock_pair();
  return static_cast<double>((last.time - first.time).count()) /
         static_cast<double>(std::max<std::uint64_t>(last.ticks - first.ticks, 1));
}

worker::Stage stage_of(net::Activity activity) {
  switch (activity) {
    case net::Activity::poll: return worker::Stage::poll;
    case net::Activity::sockets: return worker::Stage::sockets;
    case net::Activity::tls: return worker::Stage::tls;
    case net::Activity::callbacks: return worker::Stage::background;
    case net::Activity::other: break;
  }
  return worker::Stage::rest;
}

}  // namespace

Duration processor_time() { return read_clock(CLOCK_PROCESS_CPUTIME_ID); }

Duration kernel_time() {
  rusage used{};
  ::getrusage(RUSAGE_SELF, &used);
  return std::chrono::seconds(used.ru_stime.tv_sec) + std::chrono::microseconds(used.ru_stime.tv_usec);
}

double thread_processor_us() { return static_cast<double>(thread_processor_ns()) / 1000; }

std::uint64_t memory_bytes(pid_t process) {
  std::ifstream statm(process > 0 ? fmt::format("/proc/{}/statm", process) : "/proc/self/statm");
  std::uint64_t size = 0, resident = 0;
  statm >> size >> resident;
  return resident * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

ProcessLimits process_limits() {
  ProcessLimits limits;
  rlimit descriptors{};
  if (::getrlimit(RLIMIT_NOFILE, &descriptors) == 0) limits.descriptors_max = descriptors.rlim_cur;
  std::error_code ignored;
  for (std::filesystem::directory_iterator entry("/proc/self/fd", ignored), end; !ignored && entry != end;
       entry.increment(ignored))
    ++limits.open_descriptors;
  // Field 22 of /proc/self/stat is the start in clock ticks since the machine's; the program's name may have spaces.
  std::ifstream stat("/proc/self/stat");
  std::string text((std::istreambuf_iterator<char>(stat)), {});
  std::istringstream fields(text.substr(std::min(text.rfind(')'), text.size() - 1) + 1));
  std::string field;
  for (int i = 3; i <= 22; ++i) fields >> field;
  const double booted = std::chrono::duration<double>(read_clock(CLOCK_REALTIME) - read_clock(CLOCK_BOOTTIME)).count();
  limits.started = booted + std::strtod(field.c_str(), nullptr) / static_cast<double>(::sysconf(_SC_CLK_TCK));
  return limits;
}

worker::StageClock::Clocks stage_clocks() {
  static const double ns_per_tick = measure_ns_per_tick();
  return {.ticks = &ticks,
          .ns_per_tick = ns_per_tick,
          .processor_ns = &thread_processor_ns,
          .other_threads_ns = &other_threads_ns};
}

LoopStages::LoopStages(net::Loop& loop, worker::StageClock& stages) : loop_(loop) {
  net::observe(loop, [&stages](net::Activity activity) { stages.enter(stage_of(activity)); });
}

LoopStages::~LoopStages() { net::observe(loop_, nullptr); }

}  // namespace zef::daemon
