// The register of a validator's processes, in its store: who runs or ran lately, since when, what others want to know of
// them, and what all processes have used, by hour and by day. It is for people, metrics and bills: nothing depends on it.
//
// It has 16 pages, the objects processes/<0 to f>. A process's role and name select its page, so each page has few
// writers, which use compare-and-set. Usage is added as the difference from the page's record of the process, so an
// ambiguous write can simply be repeated.
//
// Format (BCS): see registry_page.cpp. Each page lists the names of its quantities once, so that later releases can add
// some. Writers preserve unknown quantities, and unknown facts about a process.
//
// Bounds: hours are kept for 3 days, then they are added to their days; days for 400. Processes that ended or fell
// silent stay for a week, and at most `processes_max` are in a page.
//
// Pure; time is the caller's.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/executor.h"
#include "base/fixed_bytes.h"
#include "base/result.h"
#include "codec/fields.h"
#include "costs/usage.h"

namespace zef::costs {

using ProcessId = FixedBytes<struct ProcessIdTag, 16>;  // random, new at each start

// The role of `zef validator`, which registers once for each wake.
inline constexpr std::string_view single_role = "validator";

struct ProcessInfo {
  ProcessId id;
  std::string role;  // "worker", "balancer", "controller"
  std::string name;  // "w0"
  WallTime began{};
  WallTime seen{};                             // when it wrote this
  bool ended = false;                          // it reported its exit; a killed process does not
  std::map<std::string, std::string> facts{};  // text by name, such as where its metrics are
  Usage used{};                                // since it began
};

// What all processes of a role used in an hour or a day (of UTC).
struct UsagePeriod {
  std::string role;
  WallTime from{};
  std::chrono::hours length{1};
  Usage used{};
};

class RegistryPage {
 public:
  static constexpr std::size_t count = 16;
  static constexpr std::size_t processes_max = 256;
  [[nodiscard]] static std::string key_of(std::string_view role, std::string_view name);
  static constexpr std::string_view prefix = "processes/";

  // Errors: refused (of a later release: leave it alone), corrupt.
  [[nodiscard]] static Result<RegistryPage> decode(std::string_view key, ByteView bytes);
  RegistryPage();
  // `nonce`: of this write, so that no two writes are the same bytes.
  [[nodiscard]] Bytes encode(const ProcessId& nonce) const;

  // Updates the process's record, and adds its usage since that record. `reported`: its previous total, for a page that
  // has dropped the record.
  void note(const ProcessInfo& process, const Usage& reported);

  [[nodiscard]] std::vector<ProcessInfo> processes() const;
  [[nodiscard]] std::vector<UsagePeriod> history() const;

 private:
  struct Process {
    ProcessId id;
    std::string role, name;
    std::uint64_t began_ms = 0, seen_ms = 0;
    bool ended = false;
    std::vector<std::pair<std::string, std::string>> facts;
    std::vector<std::uint64_t> used;  // in the order of `names_`; what is missing at the end is 0
    static constexpr auto fields = codec::fields<&Process::id, &Process::role, &Process::name, &Process::began_ms,
                                                 &Process::seen_ms, &Process::ended, &Process::facts, &Process::used>;
  };
  struct Period {
    std::string role;
    std::uint64_t from_ms = 0;
    std::uint32_t hours = 1;
    std::vector<std::uint64_t> used;
    static constexpr auto fields = codec::fields<&Period::role, &Period::from_ms, &Period::hours, &Period::used>;
  };
  struct Stored {
    std::uint32_t version = 1;
    ProcessId nonce;  // of the last write
    std::vector<std::string> names;
    std::vector<Process> processes;
    std::vector<Period> history;
    static constexpr auto fields =
        codec::fields<&Stored::version, &Stored::nonce, &Stored::names, &Stored::processes, &Stored::history>;
  };
  [[nodiscard]] std::vector<std::uint64_t> to_row(const Usage& used) const;
  [[nodiscard]] Usage from_row(const std::vector<std::uint64_t>& row) const;
  void add(const std::string& role, std::uint64_t from_ms, std::uint32_t hours, const std::vector<std::uint64_t>& more);
  void forget_old(std::uint64_t now_ms);

  Stored stored_;
};

}  // namespace zef::costs
