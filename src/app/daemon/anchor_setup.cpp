#include "daemon/anchor_setup.h"

#include "base/log.h"
#include "daemon/destructive_rules.h"
#include "daemon/store_access.h"
#include "daemon/store_location.h"
#include "ledger/anchor/rollback.h"
#include "ledger/identity/formats.h"
#include "ledger/identity/store_id.h"
#include "ledger/identity/store_identity.h"
#include "ledger/objects/objects.h"
#include "ledger/objects/parallel.h"
#include "store/conformance_probe.h"
#include "store/errors.h"
#include "store/open_store.h"

namespace zef::daemon {
namespace {

ledger::AnchorPair pair_of(Executor& executor, store::ServerStore& server) {
  return {executor, server.without_companion(), server.companion()->store(), canonical_url(server.url())};
}

// `zef store init` enrols a store after it has initialised it.
Task<Result<bool>> awaits_enrolment(store::ServerStore& server) {
  if (server.companion() == nullptr) co_return false;
  ZEF_CO_TRY_ASSIGN(const auto& owners, co_await ledger::read_owners_or_marker(server.without_companion()));
  if (owners.value.is_marker()) co_return false;
  ZEF_CO_TRY_ASSIGN(const bool used, co_await ledger::has_had_workers(server.store()));
  co_return !used;
}

// One server may have several names, so the spelling of two URLs does not show that their buckets differ. This opens the
// anchor's prefix at the store's server. Null if the buckets' names differ.
Result<std::unique_ptr<store::ServerStore>> open_alias(Executor& executor, Rng& rng, const store::ServerStore& server,
                                                       const store::ServerStore& anchor) {
  const std::string url = anchor_in_bucket_of(anchor.url(), server.url());
  if (url.empty()) return nullptr;
  return store::ServerStore::open(executor, rng, url, 1);
}

// The store's credentials need not reach the anchor's prefix. Any other error proves nothing.
template <class T>
Result<T> unless_denied(store::StoreResult<T> read) {
  if (read) return std::move(*read);
  if (read.error().kind == store::StoreErrorKind::denied) return T{};
  return with_context("the store", store::to_error(std::move(read.error())));
}

std::unexpected<Error> shared_bucket() {
  return fail(ErrorKind::refused,
              "the anchor is in the store's own bucket, under another name of its server, so the key could sign twice "
              "if both are restored together: move the anchor to another bucket");
}

// For an anchor that is still empty. It lists, because the usual policies allow that in the whole bucket.
Task<Result<void>> probe_buckets_differ(Executor& executor, Rng& rng, store::ServerStore& server) {
  ZEF_CO_TRY_ASSIGN(const auto& alias, open_alias(executor, rng, server, *server.companion()));
  if (!alias) co_return Result<void>{};
  store::ObjectStore& anchor = server.companion()->store();
  const std::string key = fmt::format("{}/bucket-{:016x}", ledger::probe_prefix, rng.next_u64());
  ZEF_CO_TRY(co_await ledger::create_object(anchor, key, store::content(to_bytes("1"))));
  const auto listed = unless_denied(co_await alias->store().list(key, "", 1));
  (void)co_await anchor.del(key);
  ZEF_CO_TRY(listed);
  if (!listed->empty()) co_return shared_bucket();
  co_return Result<void>{};
}

// For credentials that may list the alias, but not read it. The keys after `owners` contain random IDs of workers.
Task<Result<void>> check_listings_differ(store::ObjectStore& alias, store::ObjectStore& anchor) {
  ZEF_CO_TRY_ASSIGN(const auto& keys, unless_denied(co_await alias.list(ledger::anchor_prefix, ledger::owners_key, 1)));
  if (keys.empty()) co_return Result<void>{};
  auto own = co_await anchor.get(keys.front());
  if (!own) co_return with_context("the anchor", store::to_error(std::move(own.error())));
  if (*own) co_return shared_bucket();
  co_return Result<void>{};
}

}  // namespace

void add_anchor_option(CLI::App& app, std::string& url) {
  app.add_option("--anchor", url,
                 "URL of the external anchor in which the store is enrolled, which detects a restored backup (see 'zef "
                 "store anchor')")
      ->envname("ZEF_ANCHOR");
}

void add_rollback_risk_flag(CLI::App& app, bool& accepted) {
  app.add_flag("--accept-rollback-risk", accepted,
               "Do without an external anchor, or allow one on the store's own device or in its bucket. The key then "
               "signs twice if the store is ever restored from a backup or snapshot");
}

Result<void> check_anchor_url(const std::string& url, const std::string& store_url) {
  if (url.empty()) return {};
  if (url.starts_with("memory:")) return terminal::invalid_usage("a memory: anchor would end with its process");
  ZEF_TRY(check_anchor_is_apart(url, store_url));
  return terminal::attributed_to("--anchor", store::check_store_url(url));
}

Result<void> check_rollback_protection(const std::string& url, const std::string& store_url, bool accept_risk) {
  ZEF_TRY(check_anchor_url(url, store_url));
  const std::string risk = accept_risk ? "" : rollback_risk(url, store_url);
  if (risk.empty()) return {};
  return fail(
      ErrorKind::refused,
      fmt::format("{}: {}. For a validator that guards nothing of value, set accept-rollback-risk instead "
                  "(docs/operate/object-stores.md#the-anchor)",
                  risk,
                  url.empty() ? "set --anchor to a directory on another disk, or to another bucket. A store that is in "
                                "use needs 'zef store anchor' first"
                              : "mount the anchor's disk, or keep the anchor on another disk or in another bucket"));
}

Result<void> attach_anchor(Executor& executor, Rng& rng, store::ServerStore& server, const std::string& url) {
  if (url.empty()) return {};
  ZEF_TRY(check_anchor_url(url, server.url()));
  ZEF_TRY_ASSIGN(auto& anchor, terminal::attributed_to("--anchor", store::ServerStore::open(executor, rng, url, 1)));
  auto joined = std::make_unique<ledger::ExternalAnchor>(server.store(), anchor->store());
  server.join(std::move(anchor), std::move(joined));
  return {};
}

Task<Result<void>> check_anchor(Executor& executor, store::ServerStore& server) {
  if (server.companion() != nullptr) co_return co_await ledger::check_enrolment(pair_of(executor, server));
  ZEF_CO_TRY_ASSIGN(const auto& owners, co_await ledger::read_owners(server.store()));
  if (!owners.intact && (co_await ledger::is_initialised(server.store())).value_or(false))
    log::warning("store", "{} is damaged or missing. If this store has an external anchor, restart with --anchor",
                 ledger::owners_key);
  co_return Result<void>{};
}

Task<Result<void>> check_buckets_differ(Executor& executor, Rng& rng, store::ServerStore& server,
                                        store::ServerStore& anchor) {
  ZEF_CO_TRY_ASSIGN(const auto& alias, open_alias(executor, rng, server, anchor));
  if (!alias) co_return Result<void>{};
  auto seen = co_await alias->store().get(ledger::owners_key);
  if (!seen && seen.error().kind == store::StoreErrorKind::denied)
    co_return co_await check_listings_differ(alias->store(), anchor.store());
  ZEF_CO_TRY_ASSIGN(const auto& object, unless_denied(std::move(seen)));
  const auto owners = object ? ledger::decode_owners(object->bytes) : std::nullopt;
  // If the anchor has the store's bucket name and prefix on another server, the alias is the store, with its marker.
  if (!owners || !owners->enrolment || owners->is_marker()) co_return Result<void>{};
  ZEF_CO_TRY_ASSIGN(const auto& marker, co_await ledger::read_owners_or_marker(server.without_companion()));
  if (marker.value.enrolment && marker.value.enrolment->id == owners->enrolment->id) co_return shared_bucket();
  co_return Result<void>{};
}

// A copy of the store includes an internal anchor, so only an external one can expose it.
Task<Result<void>> admit_anchored(Executor& executor, Rng& rng, store::ServerStore& server, Admission admission) {
  const std::size_t count = server.companion() == nullptr ? 1 : admission.accepts_risk ? 2 : 3;
  for (bool was_refused = false;;) {
    const auto checks = co_await ledger::gather_results<Result<void>>(executor, count, count, [&](std::size_t i) {
      if (i == 0) return check_anchor(executor, server);
      return i == 1 ? ledger::check_not_rolled_back(executor, server.store())
                    : check_buckets_differ(executor, rng, server, *server.companion());
    });
    const auto failed = std::ranges::find(checks, false, &Result<void>::has_value);
    if (failed == checks.end()) co_return Result<void>{};
    const Result<void>& admitted = *failed;
    if (!admission.waits) co_return admitted;
    if (!store::is_store_outage(admitted.error()) && !(co_await awaits_enrolment(server)).value_or(false)) {
      if (std::exchange(was_refused, true)) co_return admitted;
      continue;  // the enrolment may have ended since the check
    }
    log::warning("store", "waiting for the anchor: {}", admitted.error().message);
    co_await sleep_for(executor, std::chrono::seconds(5));
  }
}

Result<void> enrol_store(const std::string& store_url, const std::string& anchor_url,
                         ledger::OperatorConfirmation confirmed) {
  if (anchor_url.empty()) return terminal::invalid_usage("the anchor's URL is empty");
  StoreAccess access;
  ZEF_TRY(access.open(store_url));
  auto& [loop, rng, server] = access;
  ZEF_TRY(attach_anchor(loop, rng, *server, anchor_url));
  ZEF_TRY(access.run(server->reach()));
  ZEF_TRY(access.run(ledger::check_initialised(server->store())));
  ZEF_TRY(access.run(ledger::check_not_newer(loop, server->store())));
  auto usable = access.run(server->companion()->check_readable());
  if (usable) usable = access.run(store::probe(server->companion()->store(), loop, rng, ledger::probe_prefix));
  if (!usable) return with_context("the anchor cannot be used; check its URL and credentials", usable.error());
  ZEF_TRY(access.run(probe_buckets_differ(loop, rng, *server)));
  ZEF_TRY(terminal::attributed_to("the anchor", access.run(check_no_destructive_rule(loop, *server->companion()))));
  return access.run(ledger::enrol(pair_of(loop, *server), rng, confirmed));
}

}  // namespace zef::daemon
