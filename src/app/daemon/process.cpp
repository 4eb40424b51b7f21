#include "daemon/process.h"

#include "controller/kubernetes_driver.h"
#include "controller/process_driver.h"
#include "net/asio_transport.h"

namespace zef::daemon {

Result<void> Process::join_validator(const std::filesystem::path& tls, const std::string& name) {
  ZEF_TRY_ASSIGN(auto& transport, open_internal(loop, tls, name));
  internal = std::move(transport);
  certificate = {tls / (name + ".pem"), tls / (name + ".key")};
  return {};
}

Result<void> Process::open_store(const StoreFlags& flags) {
  ZEF_TRY_ASSIGN(auto& opened, store::ServerStore::open(loop, rng, flags.url, flags.threads));
  store = std::move(opened);
  store->log_trouble();
  return {};
}

Result<void> Process::open_metrics(const MetricsFlags& flags, std::string role, std::string name, bool needs_store) {
  pages = std::make_unique<ServerPages>(
      ServerPages::Parts{loop, *store, std::move(role), std::move(name), certificate, needs_store});
  return pages->open(flags);
}

Result<std::unique_ptr<controller::Driver>> open_driver(net::Loop& loop, const std::filesystem::path& workers_file,
                                                        const std::string& stateful_set) {
  if (!workers_file.empty()) {
    if (!stateful_set.empty())
      return fail(ErrorKind::invalid_input, "give only one of --workers-file and --stateful-set");
    ZEF_TRY(controller::read_worker_count(workers_file));
    return std::make_unique<controller::ProcessDriver>(workers_file);
  }
  if (stateful_set.empty()) return nullptr;
  ZEF_TRY_ASSIGN(auto& options, controller::in_cluster_options(stateful_set));
  ZEF_TRY_ASSIGN(auto& driver, controller::KubernetesDriver::make(loop, std::move(options)));
  return std::move(driver);
}

Result<std::unique_ptr<net::Transport>> open_internal(net::Loop& loop, const std::filesystem::path& folder,
                                                      const std::string& name) {
  return net::make_tls_transport(
      loop, {.ca = folder / "ca.pem", .certificate = folder / (name + ".pem"), .key = folder / (name + ".key")});
}

}  // namespace zef::daemon
