// What `zef doctor` has found so far, and the one place where it is printed and bundled.
//
// A disk, an HSM or a name lookup can block the main thread for any time. A second thread therefore ends the process at
// the deadline, with the report as far as it has come.
//
// Thread rule: the main thread calls the methods.
#pragma once

#include <condition_variable>
#include <filesystem>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "base/executor.h"
#include "health/finding.h"
#include "health/redactor.h"
#include "terminal/command.h"

namespace zef::inspection {

class DoctorReport {
 public:
  struct Options {
    bool json = false;
    std::filesystem::path bundle;  // empty: none is written
    health::Redactor redactor;     // for everything that leaves
  };
  explicit DoctorReport(Options options) : options_(std::move(options)) {}
  ~DoctorReport();
  DoctorReport(const DoctorReport&) = delete;
  DoctorReport& operator=(const DoctorReport&) = delete;

  // Once. The deadline holds until destruction, so it also covers closing what hangs.
  void end_process_after(std::chrono::seconds limit);
  // Names what the main thread does next, such as "reading the certificates".
  void begin(health::Check check, std::string activity);
  // False if it is a failure.
  bool add(health::Finding finding);
  [[nodiscard]] bool has_failure();
  [[nodiscard]] bool wants_bundle() const { return !options_.bundle.empty(); }
  void attach(const std::string& name, codec::Json section);

  // Prints the report and writes the bundle, unless that has been done.
  terminal::ExitCode conclude();

 private:
  void watch(std::chrono::seconds limit);
  [[nodiscard]] health::Findings complete_findings() const;

  const Options options_;
  std::mutex mutex_;  // for the next five
  health::Findings findings_;
  codec::Json sections_ = codec::Json::object();
  health::Check check_ = health::Check::files;
  std::string activity_;
  std::optional<terminal::ExitCode> concluded_;
  std::mutex ending_mutex_;  // apart, as the main thread may hang in conclude()
  std::condition_variable ending_;
  bool ended_ = false;
  std::thread watchdog_;
};

}  // namespace zef::inspection
