// The checks of `zef doctor`: each does the real thing, and adds what health/diagnosis.h makes of the outcome to the report.
// The only writes are test objects, which are deleted, and a request to the leading controller to renew its lease.
//
// Thread rule: the main thread.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/concurrent.h"
#include "daemon/anchor_setup.h"
#include "daemon/store_guard.h"
#include "daemon/validator_key.h"
#include "inspection/doctor_report.h"
#include "inspection/status_reader.h"
#include "net/certificates.h"
#include "net/flow.h"

namespace zef::inspection {

struct DoctorFlags : InspectionFlags {
  daemon::StoreGuard guard;
  daemon::KeyFlags key;
  std::string signer;
  bool newcomer = false;
  std::vector<net::PublicTlsFiles> public_certificates;
  std::filesystem::path bundle;
  std::uint64_t timeout_s = 60;
};

class Doctor {
 public:
  // The flags are complete. The report outlives the doctor.
  Doctor(DoctorFlags flags, DoctorReport& report) : flags_(std::move(flags)), report_(report) {}

  // `secret`: the key's passphrase or PIN, if a prompt has already supplied it.
  void examine(std::optional<Result<daemon::KeyFlags::Secret>> secret);

  // For the bundle. Null unless the store is readable; nothing unless the status could be read.
  [[nodiscard]] FleetAccess* access() const { return store_readable_ ? access_.get() : nullptr; }
  [[nodiscard]] const std::optional<StatusView>& view() const { return view_; }

 private:
  void check_files();
  void check_certificates();
  bool check_store_reads();
  void check_store_writes();
  void check_validator();
  bool check_anchor();
  void check_objects();
  void check_rules(store::ServerStore& bucket, const std::string& name);
  bool request_scrub();
  void check_signature(std::optional<Result<daemon::KeyFlags::Secret>> secret);
  void check_key(const crypto::Signer& key, health::Cause if_it_fails);
  void check_publication();
  [[nodiscard]] health::Finding check_bucket(const std::string& url, store::ServerStore& bucket, bool has_head);
  [[nodiscard]] net::Loop& loop() { return access_ ? access_->loop : own_loop_; }

  DoctorFlags flags_;
  DoctorReport& report_;
  net::Loop own_loop_;  // for the key, if the store cannot be opened
  std::optional<protocol::Genesis> genesis_;
  std::unique_ptr<FleetAccess> access_;
  bool store_readable_ = false;
  std::optional<StatusView> view_;
};

// The task's result; `unavailable` if it takes longer than `limit`, at which it is dropped.
template <class T>
[[nodiscard]] Result<T> run_within(net::Loop& loop, std::chrono::seconds limit, Task<Result<T>> task) {
  std::optional<Result<T>> result;
  TaskScope scope;
  if (net::run_flow(loop, spawn_and_wait(loop, scope, net::detail::keep_result(std::move(task), result), limit)))
    return std::move(*result);
  return fail(ErrorKind::unavailable, fmt::format("no response within {} s", limit.count()));
}

}  // namespace zef::inspection
