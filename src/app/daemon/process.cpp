#include "daemon/process.h"

#include "controller/kubernetes_driver.h"
#include "controller/process_driver.h"
#include "daemon/process_usage.h"
#include "net/asio_transport.h"
#include "store/open_store.h"

namespace zef::daemon {
namespace {

// A local directory beside a cloud store must not be priced like that store.
costs::Usage billed_by_bucket(const store::ServerStore& bucket) {
  return store::is_remote_store(bucket.url()) ? costs::asked_of_store(bucket.metrics()) : costs::Usage();
}

}  // namespace

std::shared_ptr<store::ServerStore> PublicBuckets::add(std::unique_ptr<store::ServerStore> bucket) {
  std::shared_ptr<store::ServerStore> shared(bucket.release(), [this](store::ServerStore* released) {
    const std::unique_ptr<store::ServerStore> closed(released);
    of_closed_ += billed_by_bucket(*closed);
  });
  std::erase_if(open_, [](const auto& weak) { return weak.expired(); });
  open_.push_back(shared);
  return shared;
}

std::string PublicBuckets::known_outage() const {
  for (const auto& weak : open_)
    if (const auto bucket = weak.lock(); bucket && !bucket->known_outage().empty()) return bucket->known_outage();
  return {};
}

costs::Usage PublicBuckets::usage() const {
  costs::Usage used = of_closed_;
  for (const auto& weak : open_)
    if (const auto bucket = weak.lock()) used += billed_by_bucket(*bucket);
  return used;
}

void ProcessFlags::add_to(CLI::App& app) {
  store.add_to(app);
  guard.add_to(app);
  log.add_to(app);
  metrics.add_to(app);
}

Result<void> ServerProcess::join_validator(const std::filesystem::path& tls, const std::string& name) {
  ZEF_TRY_SET(internal, open_internal(loop, tls, name));
  certificates.push_back({tls / (name + ".pem"), tls / (name + ".key")});
  return {};
}

Result<void> ServerProcess::open_store(const StoreFlags& flags, const std::string& anchor) {
  ZEF_TRY_SET(store, store::ServerStore::open(loop, rng, flags.url, flags.threads));
  store->log_outages();
  return attach_anchor(loop, rng, *store, anchor);
}

Result<void> ServerProcess::open_metrics(const MetricsFlags& flags, std::string role, std::string name,
                                         bool needs_store) {
  pages = std::make_unique<ServerPages>(
      ServerPages::Parts{loop, *store, std::move(role), std::move(name), certificates, needs_store});
  return pages->open(flags);
}

ServerRole::ServerRole(ServerProcess& process, std::string role, std::string name, std::function<ServerWork()> work,
                       std::optional<costs::Usage> earlier)
    : process_(process),
      work_(std::move(work)),
      earlier_(earlier.value_or(costs::Usage())),
      recorded_(earlier_),
      sampled_(process.loop.now()),
      record_(process.loop, process.rng, process.store->without_retries(),
              {.role = std::move(role), .name = std::move(name), .usage = [this] { return usage(); }}) {
  if (const std::string metrics = process.pages->address(); !metrics.empty()) record_.set_fact("metrics", metrics);
  if (earlier) record_.set_fact("mode", "single");
  record_.start();
}

costs::Usage ServerRole::usage() {
  const ServerWork work = work_ ? work_() : ServerWork{};
  const MonotonicTime now = process_.loop.now();
  kept_mb_s_ += static_cast<double>(work.stored_bytes) / 1e6 *
                std::chrono::duration<double>(now - std::exchange(sampled_, now)).count();
  costs::Usage used = costs::asked_of_store(process_.store->metrics());
  if (const store::ServerStore* anchor = process_.store->companion())
    used += store::is_remote_store(process_.store->url()) ? billed_by_bucket(*anchor)
                                                          : costs::asked_of_store(anchor->metrics());
  used += process_.public_buckets.usage();
  used.bytes_sent = work.bytes_sent;
  used.cpu_us =
      static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(processor_time()).count());
  used.kept_mb_s = earlier_.kept_mb_s + static_cast<std::uint64_t>(kept_mb_s_);
  used.operations = work.operations;
  used.fees = work.fees;
  used.cold_hits = work.cold_hits;
  used.cold_misses = work.cold_misses;
  used.kms_signatures = work.kms_signatures;
  recorded_ = used;
  return costs::since(earlier_, used);
}

Result<std::unique_ptr<controller::Driver>> open_driver(net::Loop& loop, const std::filesystem::path& workers_file,
                                                        const std::string& stateful_set) {
  if (!workers_file.empty()) {
    if (!stateful_set.empty())
      return terminal::invalid_usage("--workers-file and --stateful-set cannot be used together");
    ZEF_TRY(controller::read_worker_count(workers_file));
    return std::make_unique<controller::ProcessDriver>(workers_file);
  }
  if (stateful_set.empty()) return nullptr;
  ZEF_TRY_ASSIGN(auto& options, controller::in_cluster_options(stateful_set));
  return controller::KubernetesDriver::make(loop, std::move(options));
}

Result<std::unique_ptr<net::Transport>> open_internal(net::Loop& loop, const std::filesystem::path& directory,
                                                      const std::string& name) {
  return net::make_tls_transport(
      loop,
      {.ca = directory / "ca.pem", .certificate = directory / (name + ".pem"), .key = directory / (name + ".key")});
}

}  // namespace zef::daemon
