#include "daemon/anchor_setup.h"

#include <filesystem>

#include "ledger/external_anchor.h"
#include "ledger/rollback.h"
#include "net/flow.h"
#include "net/system_rng.h"
#include "store/conformance_probe.h"
#include "store/open_store.h"

namespace zef::daemon {
namespace {

// One spelling for each place: a directory's path is normalised, and a prefix ends with a slash.
std::string normalised_url(const std::string& url) {
  if (const auto directory = store::directory_of_store(url))
    return "file://" + (std::filesystem::path(*directory) / "").lexically_normal().string();
  const std::size_t settings = std::min(url.find('?'), url.size());
  const std::string place = url.substr(0, settings);
  return place + (place.ends_with('/') ? "" : "/") + url.substr(settings);
}

bool lies_inside(const std::string& inner, const std::string& outer) {
  const auto settings = [](const std::string& url) { return url.substr(std::min(url.find('?'), url.size())); };
  return inner.starts_with(outer.substr(0, outer.find('?'))) && settings(inner) == settings(outer);
}

ledger::AnchorPair pair_of(Executor& executor, store::ServerStore& server) {
  return {executor, server.without_companion(), server.companion()->store(), normalised_url(server.url())};
}

}  // namespace

void add_anchor_option(CLI::App& app, std::string& url) {
  app.add_option("--anchor", url,
                 "URL of the external anchor in which the store is enrolled, which detects a restored backup (see 'zef "
                 "store anchor')")
      ->envname("ZEF_ANCHOR");
}

Result<void> attach_anchor(Executor& executor, Rng& rng, store::ServerStore& server, const std::string& url) {
  if (url.empty()) return {};
  if (url.starts_with("memory:") || lies_inside(normalised_url(url), normalised_url(server.url())))
    return terminal::invalid_usage(
        "the anchor must be durable and lie outside the store, so that no backup of the store includes it");
  ZEF_TRY_ASSIGN(auto& anchor, terminal::attributed_to("--anchor", store::ServerStore::open(executor, rng, url, 1)));
  auto joined = std::make_unique<ledger::ExternalAnchor>(server.store(), anchor->store());
  server.join(std::move(anchor), std::move(joined));
  return {};
}

Task<Result<void>> check_anchor(Executor& executor, store::ServerStore& server) {
  if (server.companion() != nullptr) co_return co_await ledger::check_enrolment(pair_of(executor, server));
  ZEF_CO_TRY(co_await ledger::read_owners(server.store()));
  co_return Result<void>{};
}

// A copy of the store includes an internal anchor, so only an external one can expose it.
Task<Result<void>> admit_anchored(Executor& executor, store::ServerStore& server, std::string worker) {
  ZEF_CO_TRY(co_await check_anchor(executor, server));
  if (server.companion() == nullptr) co_return Result<void>{};
  co_return co_await ledger::check_not_rolled_back(executor, server.store(), std::move(worker));
}

Result<void> enrol_store(const std::string& store_url, const std::string& anchor_url, bool same_objects) {
  if (anchor_url.empty()) return terminal::invalid_usage("the anchor's URL is empty");
  net::Loop loop;
  net::SystemRng rng;
  ZEF_TRY_ASSIGN(const auto& server, store::ServerStore::open(loop, rng, store_url));
  ZEF_TRY(attach_anchor(loop, rng, *server, anchor_url));
  ZEF_TRY(net::run_flow(loop, server->reach()));
  ZEF_TRY(net::run_flow(loop, ledger::check_initialised(server->store())));
  auto usable = net::run_flow(loop, server->companion()->reach());
  if (!usable) usable.error().message.erase(0, usable.error().message.find(": ") + 2);  // its advice is about --store
  if (usable) usable = net::run_flow(loop, store::probe(server->companion()->store(), loop, rng, ledger::probe_prefix));
  if (!usable)
    return fail(usable.error().kind,
                "the anchor cannot be used; check its URL and credentials: " + usable.error().message);
  return net::run_flow(loop, ledger::enrol(pair_of(loop, *server), rng, same_objects));
}

}  // namespace zef::daemon
