#include "cli/audit/session.h"

#include <fmt/format.h>

#include <algorithm>

#include "audit/verifier.h"
#include "client/epochs_file.h"
#include "client/genesis_file.h"
#include "store/public_store.h"

namespace zef::cli {

using namespace terminal;

Result<AuditPlan> plan_of(std::vector<std::string> urls, const std::filesystem::path& dir,
                          std::filesystem::path genesis) {
  if (!dir.empty()) {
    const std::size_t named = urls.size();
    if (genesis.empty()) genesis = dir / "genesis.json";
    std::error_code error;
    if (genesis == dir / "genesis.json" && !std::filesystem::exists(genesis, error)) genesis = dir / "genesis.bcs";
    for (std::size_t i = 0;; ++i) {
      const auto validator = dir / fmt::format("validator-{}", i);
      if (!std::filesystem::is_directory(validator, error)) break;
      urls.push_back((validator / "public").string());
    }
    const auto exists = [&](const std::string& url) { return std::filesystem::exists(url, error); };
    if (urls.size() > named && std::none_of(urls.begin() + static_cast<std::ptrdiff_t>(named), urls.end(), exists))
      return fail(ErrorKind::not_found,
                  fmt::format("{} has not published anything yet: start it with 'zef net up --public'", dir.string()));
  }
  if (urls.empty())
    return invalid_usage(
        "nothing to audit: specify a validator's public directory or bucket, or a local network with --dir");
  if (genesis.empty()) return invalid_usage("--genesis is required: name the file that defines the network");
  ZEF_TRY_ASSIGN(auto& read, client::read_genesis(genesis));
  return AuditPlan{std::move(urls), std::move(read), std::move(genesis), dir};
}

AuditSession::AuditSession(AuditPlan plan)
    : Session(std::move(plan.genesis)),
      urls_(std::move(plan.urls)),
      genesis_file_(std::move(plan.genesis_file)),
      dir_(std::move(plan.dir)),
      audited_(audit::without_epochs(Session::network)) {}

Result<void> AuditSession::find_committee(const CommitteeFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& file, flags.network_file(dir_, genesis_file_));
  ZEF_TRY(flags.offline ? client::read_epochs_file(client::epochs_path(file), Session::network) : connect(file));
  return share_epochs();
}

Task<Result<void>> AuditSession::ask_for_epochs() {
  if (quorum && !co_await quorum->confirm_committee())
    co_return fail(ErrorKind::unavailable, std::string(committee_is_unknown));
  co_return share_epochs();
}

Result<void> AuditSession::share_epochs() {
  for (const protocol::Adoption& decision : Session::network.epochs->decisions())
    if (!protocol::learn(audited_, decision))
      return fail(ErrorKind::refused,
                  fmt::format("the audit has read another epoch {} than the validators have, so a source has forged "
                              "it: delete any --resume file, and audit again",
                              decision.what.next.number.value()));
  return {};
}

Result<void> AuditSession::open(audit::Auditor::Options options) {
  const Duration timeout = options.delay_max.value_or(std::chrono::minutes(1));
  std::vector<audit::Location> locations;
  for (const std::string& url : urls_) {
    const auto open_bucket = [this, url, timeout](std::string_view bucket) {
      return store::open_public_store(loop(), rng, url, bucket, timeout);
    };
    // A directory may appear later, but a malformed URL never gets better.
    if (const auto tried = open_bucket("certified"); !tried && tried.error().kind == ErrorKind::invalid_input)
      return std::unexpected(tried.error());
    locations.push_back({url, open_bucket});
  }
  options.progress = [this](std::string_view step, std::uint64_t done, std::uint64_t total) {
    if (std::exchange(step_, step) != step || !progress_) progress_.emplace(loop(), visible(step), progress_line);
    progress_->update(done, total);
  };
  ZEF_TRY_ASSIGN(auto& opened,
                 audit::Auditor::open(loop(), genesis(), audited_, std::move(locations), std::move(options)));
  auditor_.emplace(std::move(opened));
  return {};
}

Result<AuditReport> AuditSession::advance() {
  ZEF_TRY(run(ask_for_epochs()));
  ZEF_TRY_ASSIGN(auto& found, run(auditor().advance(Session::network.newest().epoch)));
  found.validators_asked = quorum != nullptr;
  return AuditReport{std::move(found), audited_.id.hex(), genesis().network_name,
                     std::chrono::duration<double>(loop().now() - began_).count()};
}

bool AuditSession::pause(Duration time) { return !net::run_flow(loop(), stop_.asked().wait_for(time)); }

}  // namespace zef::cli
