#include "inspection/healer_host.h"

#include "base/log.h"
#include "base/unix_time.h"
#include "client/connection/endpoints.h"
#include "client/connection/transport.h"
#include "health/redactor.h"
#include "inspection/own_route.h"
#include "ledger/identity/formats.h"
#include "ledger/identity/store_identity.h"
#include "migration/contact_duty.h"
#include "migration/healer.h"
#include "migration/seat_link.h"
#include "migration/sweep_duty.h"
#include "net/http_address.h"
#include "reconfig/duties.h"
#include "store/errors.h"
#include "store/public_store.h"
#include "terminal/command.h"

namespace zef::inspection {
namespace {

constexpr Duration healer_start_period = std::chrono::seconds(2);
// Opening a bucket takes about twenty requests, and it lacks the newest history.
constexpr std::uint64_t published_requests_min = 10'000;

migration::PublishedHistory::Options published_options(const HealerHost::Parts& parts) {
  return {
      .urls = parts.flags.history_from,
      .open = [&parts](
                  const std::string& url) { return store::open_public_store(parts.loop, parts.rng, url, "certified"); },
      .on_unreadable =
          [](const std::string& url, const Error& why) {
            log::warning("healer", "skipping {}: {}", health::Redactor().text(url), why.message);
          },
      .on_avoided =
          [](const std::string& url, const std::string& why) {
            log::warning("healer", "avoiding {} for a while: {}", health::Redactor().text(url), why);
          },
      .requests_min = published_requests_min};
}

}  // namespace

void HealingFlags::add_to(CLI::App& app) {
  terminal::add_nonempty(app, "--history-from", history_from,
                         "Public directory or bucket URL of another validator. A long catch-up, such as a join, reads "
                         "history there before it asks the committee");
  const auto check_gateway = [](const std::string& url) -> std::string {
    if (url == "none") return "";
    if (!net::is_http(url)) return "write a URL such as https://node.example.com, or 'none'";
    const auto parsed = net::parse_public_address(url);
    return parsed ? "" : parsed.error().message;
  };
  app.add_option("--gateway-url", gateway_url,
                 "Public URL of this validator's gateway, which clients learn from the committee directory, or 'none'. "
                 "Default: the validator's address if that is a URL, or else, for 'zef validator', the host of that "
                 "address with the port of --http-listen")
      ->check(check_gateway);
  app.add_flag("--no-healing", off, "For tests: do not catch up, sweep or adopt epochs")->group("");
}

struct HealerHost::Running {
  Running(const Parts& parts, const protocol::PublicKey& key, protocol::ValidatorIndex index)
      : transport(client::make_transport(parts.loop)),
        route(
            {*transport, parts.own.transport, parts.own.balancer, parts.network.network(), parts.network.file(), key}),
        quorum(parts.loop, parts.rng, route, parts.network.network(), client::addresses_of(parts.network.file())),
        own(parts.loop, parts.own.transport, parts.network.network(), index,
            {.name = "this validator", .public_key = key}, parts.own.balancer),
        published(parts.loop, parts.network.network(), published_options(parts)),
        healer({quorum, own.connection(), parts.own.call_worker, parts.store, &published, parts.on_store_used}) {
    migration::add_contact_duty(healer, {parts.flags.gateway_url, parts.http_listener});
    migration::add_sweep_duty(healer);
    reconfig::add_epoch_duties(healer, *transport, parts.own.rests);
  }
  Running(const Running&) = delete;
  Running& operator=(const Running&) = delete;
  ~Running() { healer.stop(); }

  std::unique_ptr<net::Transport> transport;
  OwnRoute route;
  client::QuorumDriver quorum;
  migration::SeatLink own;
  migration::PublishedHistory published;
  migration::Healer healer;
};

HealerHost::HealerHost(Parts parts) : parts_(std::move(parts)) {}
HealerHost::~HealerHost() = default;

Task<> HealerHost::probe_soon(migration::Reach reach) {
  if (running_) co_return running_->healer.probe_soon(reach);
  if (parts_.flags.off || parts_.loop.now() < next_start_) co_return;
  next_start_ = MonotonicTime::max();
  const auto started = co_await start();
  next_start_ = parts_.loop.now() + healer_start_period;
  if (parts_.on_store_used) parts_.on_store_used();
  if (!started && !store::is_store_outage(started.error()))
    log::debug("healer", "cannot start: {}", started.error().message);
  if (running_) running_->healer.probe_soon(reach);
}

// In format 5, workers of release 0.5.0 may still serve, and know none of a healer's queries.
Task<Result<void>> HealerHost::start() {
  ZEF_CO_TRY_ASSIGN(const bool is_upgraded, co_await ledger::is_upgraded(parts_.store));
  if (!is_upgraded) co_return Result<void>{};
  if (!parts_.network.own_key()) ZEF_CO_TRY(co_await parts_.network.follow(parts_.store));
  const std::optional<protocol::PublicKey> key = parts_.network.own_key();
  if (!key) co_return Result<void>{};
  ZEF_CO_TRY_ASSIGN(const auto& identity, co_await ledger::read_identity(parts_.store));
  auto running = std::make_unique<Running>(parts_, *key, identity.validator);
  ZEF_CO_TRY(co_await running->healer.load());
  running_ = std::move(running);
  co_return Result<void>{};
}

Task<> HealerHost::save() {
  if (running_) co_await running_->healer.save();
}

void HealerHost::stop() {
  if (running_) running_->healer.stop();
}

const migration::HealerStatus* HealerHost::status() const { return running_ ? &running_->healer.status() : nullptr; }

void show_healer(const migration::HealerStatus* status, WallTime now, StatusView& view) {
  view.healer = status != nullptr ? std::optional(*status) : std::nullopt;
  view.seen.lag.reset();
  view.seen.sweep.reset();
  // The others may have decided the epoch since.
  const bool vote_fails = status != nullptr && status->vote_fails && (!view.network || !view.proposals.empty());
  view.seen.failed_vote = vote_fails ? status->adoption_awaits : "";
  if (const auto* sweep = status != nullptr ? &status->sweep : nullptr; sweep != nullptr && sweep->swept < sweep->epoch)
    view.seen.sweep = {.idle_for = now - from_unix_ms(sweep->advanced_ms),
                       .obstacle = sweep->obstacles.empty() ? "" : sweep->obstacles.front()};
  if (status == nullptr || status->lag.behind_ms == 0) return;
  const migration::LagStatus& lag = status->lag;
  view.seen.lag = {
      .is_member = lag.is_member, .behind_for = now - from_unix_ms(lag.behind_ms), .obstacle = lag.obstacle};
  if (lag.advanced_ms != 0) view.seen.lag->first_pass_idle_for = now - from_unix_ms(lag.advanced_ms);
}

void describe_healer(metrics::Exposition& page, const StatusView& view) {
  page.gauge("zef_outgoing",
             "1 if the key has lost its seat, and that seat is vacant or its new member votes; otherwise 0",
             view.seen.is_outgoing);
  page.gauge("zef_healer_overdue",
             "1 if a member is not level two minutes after a quorum responded, and no first pass advances; otherwise 0",
             view.seen.lag && view.seen.lag->is_overdue());
  page.gauge("zef_healer_sweep_stalled", "1 if an unfinished sweep has made no progress for two minutes; otherwise 0",
             view.seen.sweep && view.seen.sweep->is_stalled());
  if (!view.healer) return;
  const migration::SweepStatus& sweep = view.healer->sweep;
  page.gauge("zef_healer_swept_epoch", "The newest epoch whose sweep the validator has completed", sweep.swept.value());
  page.gauge("zef_healer_stuck_accounts", "Accounts that the validator's last sweep has found stuck", sweep.stuck);
  page.gauge("zef_healer_may_stop", "1 if the validator has left the committee and is no longer needed; otherwise 0",
             sweep.may_stop == true);
  const migration::LagStatus& lag = view.healer->lag;
  page.gauge("zef_healer_level_timestamp_seconds",
             "Unix time before which the validator has executed every acknowledged request; 0 if it has not been level",
             lag.level_ms / 1000);
  page.gauge("zef_healer_missing_requests", "Requests that a long catch-up has yet to execute; 0 if none is running",
             lag.goal - lag.executed);
  page.gauge("zef_healer_skipped_entries",
             "Changes of peers that the validator cannot execute, and that a quorum has not executed", lag.skipped);
}

}  // namespace zef::inspection
