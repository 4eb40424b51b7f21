#include "inspection/doctor_report.h"

#include <unistd.h>

#include <algorithm>
#include <utility>

#include "files/files.h"

namespace zef::inspection {

using namespace terminal;

namespace {

constexpr unsigned last_words_seconds = 10;  // for printing and the bundle after the deadline; then SIGALRM

std::string doctor_text(const health::Findings& findings) {
  std::string text;
  for (const health::Finding& one : findings) {
    const std::string_view result = one.severity == health::Severity::failure ? "FAILURE" : name_of(one.severity);
    text += fmt::format("{:<8} {:<13} {}\n", result, name_of(one.check), visible(one.message));
    if (one.cause != health::Cause::none) text += fmt::format("{:<22} {}.\n", "", fix_for(one.cause));
  }
  return text;
}

}  // namespace

DoctorReport::~DoctorReport() {
  if (!watchdog_.joinable()) return;
  {
    const std::lock_guard lock(ending_mutex_);
    ended_ = true;
  }
  ending_.notify_one();
  watchdog_.join();
}

void DoctorReport::end_process_after(std::chrono::seconds limit) {
  watchdog_ = std::thread([this, limit] { watch(limit); });
}

void DoctorReport::watch(std::chrono::seconds limit) {
  if (std::unique_lock lock(ending_mutex_); ending_.wait_for(lock, limit, [this] { return ended_; })) return;
  ::alarm(last_words_seconds);
  {
    const std::lock_guard lock(mutex_);
    findings_.push_back(
        health::failure(health::Cause::timeout, fmt::format("still {} after {} s", activity_, limit.count())));
    findings_.back().check = check_;
  }
  ::_exit(static_cast<int>(conclude()));
}

void DoctorReport::begin(health::Check check, std::string activity) {
  const std::lock_guard lock(mutex_);
  check_ = check;
  activity_ = std::move(activity);
}

bool DoctorReport::add(health::Finding finding) {
  const std::lock_guard lock(mutex_);
  findings_.push_back(std::move(finding));
  return findings_.back().severity != health::Severity::failure;
}

bool DoctorReport::has_failure() {
  const std::lock_guard lock(mutex_);
  return health::root_failure(findings_) != nullptr;
}

void DoctorReport::attach(const std::string& name, codec::Json section) {
  const std::lock_guard lock(mutex_);
  sections_[name] = std::move(section);
}

health::Findings DoctorReport::complete_findings() const {
  health::Findings all = findings_;
  for (health::Finding& one : all) one.message = options_.redactor.text(one.message);
  for (int i = 0; i <= std::to_underlying(health::Check::publication); ++i)
    if (std::ranges::count(all, health::Check{i}, &health::Finding::check) == 0)
      all.push_back(health::skipped(health::Check{i}, "another check failed first"));
  return health::by_check(std::move(all));
}

ExitCode DoctorReport::conclude() {
  const std::lock_guard lock(mutex_);
  if (concluded_) return *concluded_;
  const health::Findings findings = complete_findings();
  const health::Finding* root = health::root_failure(findings);
  codec::Json result = {{"ok", root == nullptr}};
  if (root != nullptr)
    result.update({{"error", "failed"}, {"cause", name_of(root->cause)}, {"message", root->message}});
  result["checks"] = health::json_of(findings);
  if (options_.json)
    print_json(result);
  else
    print_out(doctor_text(findings));
  if (root != nullptr) print_err("zef: {}\n", visible(root->message));
  concluded_ = root == nullptr ? ExitCode::ok : ExitCode::failed;
  if (!wants_bundle()) return *concluded_;

  codec::Json bundle = {{"format", 1}, {"doctor", std::move(result)}};
  bundle.update(options_.redactor.json(sections_));
  const std::string text = bundle.dump(1, ' ', false, codec::Json::error_handler_t::replace) + "\n";
  if (const auto written = files::write_file(options_.bundle, as_bytes(text), 0600); !written) {
    print_err("zef: cannot write the bundle: {}\n", visible(written.error().message));
    concluded_ = ExitCode::io;
  } else {
    print_err("wrote {}: it contains addresses and service logs, but no keys or credentials\n",
              visible(options_.bundle.string()));
  }
  return *concluded_;
}

}  // namespace zef::inspection
