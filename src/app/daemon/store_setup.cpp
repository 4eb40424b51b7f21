#include "daemon/store_setup.h"

#include <fmt/core.h>

#include "books/public_files.h"
#include "controller/kubernetes_api.h"
#include "daemon/anchor_setup.h"
#include "daemon/destructive_rules.h"
#include "daemon/store_access.h"
#include "ledger/identity/epochs.h"
#include "ledger/identity/formats.h"
#include "ledger/identity/seat.h"
#include "ledger/objects/objects.h"
#include "store/conformance_probe.h"
#include "store/errors.h"
#include "store/open_store.h"
#include "store/signing.h"

namespace zef::daemon {
namespace {

constexpr const char* recorded_id_key = "store-id";

struct NewStore : StoreAccess {
  // The pin is checked before anything is written.
  Task<Result<void>> open_and_check(const StoreFlags& flags, const StoreGuard& guard) {
    ZEF_CO_TRY(open(flags.url, flags.threads));
    ZEF_CO_TRY(co_await server->reach());
    ZEF_CO_TRY(co_await guard.check_pin(*server));
    ZEF_CO_TRY(co_await ledger::check_format(loop, store()));
    ZEF_CO_TRY_ASSIGN(const auto& exposure, co_await exposure_of_new(*server, rng, flags.url));
    if (exposure == store::Exposure::open) co_return fail(ErrorKind::refused, store::too_open(flags.url));
    // A deployment may repeat its set-up at every start, and stopping a store that is in use would save nothing.
    ZEF_CO_TRY_ASSIGN(const bool used, co_await ledger::has_had_workers(store()));
    if (!used) ZEF_CO_TRY(co_await check_no_destructive_rule(loop, *server));
    co_return co_await store::probe(server->store(), loop, rng, "probe");
  }

  Task<Result<ledger::StoreId>> set_up(const StoreSetup& setup) {
    ZEF_CO_TRY(co_await open_and_check(setup.store, setup.guard));
    std::vector<std::string> names;
    for (std::uint64_t i = 0; i < setup.workers; ++i) names.push_back(fmt::format("w{}", i));
    if (setup.newcomer) ZEF_CO_TRY(co_await ledger::mark_newcomer_store(store(), setup.epochs->newest().epoch));
    ZEF_CO_TRY_ASSIGN(const auto& id, co_await ledger::set_up_store(store(), rng, setup.identity, std::move(names)));
    if (setup.epochs != nullptr) ZEF_CO_TRY(co_await ledger::write_epochs(store(), *setup.epochs));
    co_return id;
  }

  Result<void> enrol_if_unused(const StoreSetup& setup) {
    ZEF_TRY_ASSIGN(const bool used, run(ledger::has_had_workers(server->store())));
    if (!used) return enrol_store(setup.store.url, setup.anchor);
    ZEF_TRY(attach_anchor(loop, rng, *server, setup.anchor));
    return run(check_anchor(loop, *server));
  }
};

}  // namespace

Task<Result<store::Exposure>> exposure_of_new(store::ServerStore& server, Rng& rng, std::string url) {
  if (!store::is_remote_store(url)) co_return store::Exposure::unknown;
  const std::string key = fmt::format("probe-{:016x}", rng.next_u64());
  const auto made = co_await server.store().put_if_absent(key, store::content(to_bytes("who may read this?")));
  if (!made) co_return std::unexpected(store::to_error(made.error()));
  const store::Exposure exposure = co_await server.exposure(key);
  (void)co_await server.store().del(key);  // harmless if it stays
  co_return exposure;
}

Result<void> check_new_store(const StoreFlags& flags) {
  NewStore checked;
  const StoreGuard unpinned;
  return checked.run(checked.open_and_check(flags, unpinned));
}

Result<void> check_empty_store(const std::string& url) {
  constexpr std::size_t listed_max = 1000;
  if (url.starts_with("memory:")) return terminal::invalid_usage("a memory: store ends with its process");
  StoreAccess access;
  ZEF_TRY(access.reach(url));
  ZEF_TRY_ASSIGN(const auto& keys, access.run(ledger::list_objects(access.store(), "", "", listed_max)));
  for (const std::string& key : keys)
    if (!key.starts_with("probe"))  // left by an interrupted check
      return fail(ErrorKind::refused,
                  fmt::format("this location is not empty (it holds '{}'): name a new bucket, prefix or directory",
                              terminal::visible(key)));
  return check_new_store({.url = url});
}

Result<ledger::StoreId> initialise(const StoreSetup& setup) {
  ZEF_CHECK(!setup.newcomer || setup.epochs != nullptr);
  NewStore made;
  ZEF_TRY_ASSIGN(const auto& id, made.run(made.set_up(setup)));
  if (!setup.anchor.empty()) ZEF_TRY(made.enrol_if_unused(setup));
  return id;
}

Result<void> check_setup_window(const std::string& until, WallTime now) {
  if (until.empty()) return {};
  const auto day = until.size() == 10 ? store::parse_time(until + "T00:00:00Z") : std::nullopt;
  if (!day) return terminal::invalid_usage("--until {}: expected a date as YYYY-MM-DD", until);
  if (*day > now + setup_window_max)
    return terminal::invalid_usage("--until {}: the date must be at most {} days ahead", until,
                                   setup_window_max.count());
  if (now < *day + std::chrono::days(1)) return {};
  return fail(ErrorKind::refused,
              fmt::format("the permission to initialise a store ended on {} (--until). If this validator has run "
                          "before, pin its store's id instead, and never initialise another store for its key "
                          "(docs/incidents/lost-store.md). For a new key, set today's date",
                          until));
}

Result<ledger::StoreId> initialise(StoreSetup setup, const UnattendedSetup& unattended) {
  net::Loop loop;
  std::optional<controller::KubernetesApi> cluster;
  if (!unattended.config_map.empty()) {
    ZEF_TRY_ASSIGN(auto& options, terminal::attributed_to("--config-map", controller::in_cluster_options("")));
    ZEF_TRY_SET(cluster, controller::KubernetesApi::make(loop, std::move(options)));
    ZEF_TRY_ASSIGN(const auto& recorded,
                   net::run_flow(loop, cluster->read_config_map(unattended.config_map, recorded_id_key)));
    if (recorded && setup.guard.id.empty()) setup.guard.id = *recorded;
  }
  if (setup.guard.id.empty()) ZEF_TRY(check_setup_window(unattended.until, loop.wall_now()));
  ZEF_TRY_ASSIGN(const auto& id, initialise(setup));
  if (cluster)
    ZEF_TRY(net::run_flow(loop, cluster->create_config_map(unattended.config_map, recorded_id_key, id.hex())));
  return id;
}

Task<Result<void>> check_public_bucket(store::ServerStore& bucket, ledger::StoreIdentity identity) {
  ZEF_CO_TRY_ASSIGN(const bool is_store, co_await ledger::is_initialised(bucket.store()));
  if (is_store) co_return fail(ErrorKind::refused, "it is a validator's private store; publish in another bucket");
  ZEF_CO_TRY_ASSIGN(const auto& head, co_await ledger::get_object(bucket.store(), std::string(books::newest_head_key)));
  co_return head ? books::check_publisher(head->bytes, identity.network, identity.validator) : Result<void>();
}

}  // namespace zef::daemon
