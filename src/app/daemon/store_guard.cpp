#include "daemon/store_guard.h"

#include "base/log.h"
#include "ledger/identity/formats.h"
#include "ledger/identity/reserved_store.h"
#include "store/errors.h"

namespace zef::daemon {
namespace {

// A reserved store has its id already. unavailable: it still awaits its initialisation.
Task<Result<void>> check_not_reserved(store::ObjectStore& store) {
  ZEF_CO_TRY_ASSIGN(const auto& reserved, co_await ledger::read_reservation(store));
  if (!reserved) co_return Result<void>{};
  co_return fail(
      ErrorKind::unavailable,
      fmt::format("this store is reserved, but has joined no network: run 'zef validator join', {}", join_caution));
}

Result<void> with_location(const store::ServerStore& server, Result<void> checked) {
  if (checked || checked.error().kind != ErrorKind::refused) return checked;
  if (const std::string missing = server.missing_directory(); !missing.empty())
    checked.error().message = fmt::format(
        "{} or 'store' in the configuration, and correct it if the directory was "
        "moved or renamed. Otherwise, {}",
        missing, checked.error().message);
  return checked;
}

}  // namespace

void StoreGuard::add_pin_to(CLI::App& app) {
  app.add_option("--store-id", id,
                 "Expected id of the store, as printed by 'zef store init' and 'zef store id'. Any other store is "
                 "refused. Required with a key or a signer")
      ->envname("ZEF_STORE_ID");
}

void StoreGuard::add_to(CLI::App& app) {
  add_pin_to(app);
  terminal::add_ranged(
      app, "--store-wait-s", wait_s, 0, 31'536'000,
      "Without --store-id: seconds to wait for 'zef store init' before exiting with status 4. 0: do not wait");
  app.add_flag(
      "--wait-for-store", wait_for_store,
      "At start, wait without a time limit until the store is reachable and initialised, instead of exiting. A "
      "store that does not have the id in --store-id is still refused");
}

Result<std::optional<ledger::StoreId>> StoreGuard::pinned() const {
  if (id.empty()) return std::nullopt;
  if (const auto parsed = ledger::StoreId::parse_hex(id)) return *parsed;
  return terminal::invalid_usage(
      "--store-id (or ZEF_STORE_ID): expected the 32 hexadecimal digits that 'zef store id' prints");
}

Task<Result<void>> StoreGuard::check_pin(store::ObjectStore& store) const {
  ZEF_CO_TRY_ASSIGN(const auto& pin, pinned());
  if (!pin) co_return Result<void>{};
  co_return co_await ledger::check_store_id(store, *pin);
}

Task<Result<void>> StoreGuard::admit(Executor& executor, store::ObjectStore& store) const {
  constexpr Duration poll_period = std::chrono::seconds(1);
  constexpr Duration log_period = std::chrono::minutes(1);
  constexpr std::string_view advice =
      "this store is not initialised. For a new validator, run 'zef store init' once. If this validator has run "
      "before, do not initialise the store: check --store";
  const MonotonicTime give_up = executor.now() + std::chrono::seconds(wait_s);
  std::optional<MonotonicTime> logged;
  for (bool first = true;; first = false) {
    if (!first) co_await sleep_for(executor, poll_period);
    Result<void> admitted;
    if (!id.empty()) {
      admitted = co_await check_pin(store);
      if (admitted && wait_for_store) admitted = co_await check_not_reserved(store);
    } else if (const auto initialised = co_await ledger::is_initialised(store); !initialised) {
      admitted = std::unexpected(initialised.error());
    } else if (!*initialised) {
      admitted = fail(ErrorKind::refused, std::string(advice));
    }
    const bool empty = !admitted && id.empty() && admitted.error().kind == ErrorKind::refused;
    if (admitted)
      if (const auto format = co_await ledger::check_format(executor, store); !format)
        admitted = std::unexpected(format.error());
    if (admitted) co_return admitted;
    const bool waits =
        wait_for_store ? empty || store::is_store_outage(admitted.error()) : empty && executor.now() < give_up;
    if (!waits) co_return admitted;
    if (logged && executor.now() < *logged + log_period) continue;
    logged = executor.now();
    log::warning("store", "waiting for {}: {}", wait_for_store ? "the store" : fmt::format("up to {} s", wait_s),
                 admitted.error().message);
  }
}

Task<Result<void>> StoreGuard::check_pin(store::ServerStore& server) const {
  co_return with_location(server, co_await check_pin(server.store()));
}

Task<Result<void>> StoreGuard::admit(Executor& executor, store::ServerStore& server) const {
  co_return with_location(server, co_await admit(executor, server.store()));
}

Result<void> StoreGuard::require_pin() const {
  ZEF_TRY_ASSIGN(const auto& pin, pinned());
  if (pin) return {};
  return fail(ErrorKind::refused,
              "no store id is pinned, so the key could sign twice on a second store: set --store-id, ZEF_STORE_ID or "
              "'store-id' to what 'zef store id' prints for the store with which this key has always voted");
}

}  // namespace zef::daemon
