// `zef wallet watch`: prints each payment as it arrives. Needs no key, and no wallet where accounts are named.
#include <fmt/core.h>

#include <set>

#include "base/parallel.h"
#include "base/unix_time.h"
#include "cli/wallet/commands.h"
#include "client/arrivals.h"
#include "files/file_lock.h"
#include "files/files.h"
#include "terminal/stop_signals.h"
#include "wallet/file/saved_network.h"
#include "wallet_app/text.h"

namespace zef::cli {

using namespace terminal;
using namespace wallet_app;

namespace {

constexpr std::size_t cursor_bytes_max = 256 << 20;

struct WatchFlags : AccountFlags {
  std::filesystem::path cursor;
  double every = 1;
  bool once = false;
};

// Those that were named, or the wallet's.
Result<std::vector<protocol::Uid>> watched(const WatchFlags& flags) {
  if (!flags.accounts.empty()) return parse_account_list(flags.accounts);
  std::vector<protocol::Uid> uids;
  ZEF_TRY_ASSIGN(const auto& session, WalletSession::open(flags, Reach::offline, Keys::locked));
  ZEF_TRY_ASSIGN(const auto& views, session->wallet->accounts().all());
  for (const wallet::AccountView& view : views)
    if (view.is_ours())
      uids.push_back(view.uid);
    else if (view.outvoted)
      print_err(
          "warning: not watching account {0}, whose group this wallet has not accepted; check its members with 'zef "
          "wallet show {0}', and run 'zef wallet adopt {0}' only if you trust them\n",
          view.uid.text());
  if (uids.empty()) return invalid_usage("the wallet has no open accounts; specify the accounts to watch");
  return uids;
}

// Empty without a wallet of this network.
Result<std::filesystem::path> wallet_of(const WatchFlags& flags, const protocol::NetworkId& network) {
  const std::filesystem::path path = flags.with_directory().wallet;
  if (!path_exists(path)) return std::filesystem::path();
  ZEF_TRY_ASSIGN(const auto& saved, wallet::read_saved_network(path));
  return saved.id == network ? path : std::filesystem::path();
}

// The wallet's records of the accounts that were paid. It is open only briefly, as other commands need its lock.
Result<std::vector<wallet::AccountView>> paid_accounts(const std::filesystem::path& path, WalletSession& session,
                                                       const std::vector<client::Arrival>& arrivals) {
  std::vector<wallet::AccountView> views;
  if (arrivals.empty() || path.empty()) return views;
  ZEF_TRY_ASSIGN(const auto& own, wallet::Wallet::open(path, session.loop, session.network, {.only_look = true}));
  std::set<protocol::Uid> seen;
  for (const client::Arrival& arrival : arrivals) {
    if (!seen.insert(arrival.account).second) continue;
    auto view = own->account(arrival.account);
    if (view || view.error().kind != ErrorKind::not_found) ZEF_TRY_SET(views.emplace_back(), std::move(view));
  }
  return views;
}

// A payment to an account that the wallet has lost is not the wallet's. Without --once, it waits for a quorum.
Task<client::Outcome<void>> check_owner(const WatchFlags& flags, WalletSession& session,
                                        const wallet::AccountView& view) {
  auto state = co_await session.quorum->read_account(view.uid, client::Fresh::operations);
  while (!state && !flags.once) {
    co_await sleep_for(session.loop, std::chrono::seconds(1));
    state = co_await session.quorum->read_account(view.uid, client::Fresh::operations);
  }
  if (!state) co_return std::unexpected(state.error());
  const bool has_left =
      state->closed || (state->owner && state->owner != view.chain.owner && state->next > view.chain.next);
  if (view.is_ours() && !has_left) co_return client::Outcome<void>{};
  co_return client::failed(
      client::FailureKind::not_owner,
      fmt::format("account {} was paid, but is closed or has an owner that this wallet has not accepted; run "
                  "'zef wallet sync', and stop watching the account if it is no longer yours",
                  view.uid.text()));
}

Task<client::Outcome<void>> check_owners(const WatchFlags& flags, WalletSession& session,
                                         std::vector<wallet::AccountView> views) {
  constexpr std::size_t reads_at_once = 16;
  std::vector<std::optional<client::Outcome<void>>> checks(views.size());
  co_await in_parallel(session.loop, views.size(), reads_at_once, [&](std::size_t i) {
    return net::detail::keep_result(check_owner(flags, session, views[i]), checks[i]);
  });
  for (const auto& check : checks) ZEF_CO_TRY(*check);
  co_return client::Outcome<void>{};
}

void print_arrival(const WatchFlags& flags, const WalletSession& session, const client::Arrival& arrival,
                   std::uint64_t at_ms) {
  const wallet::HistoryEntry entry{.kind = wallet::HistoryEntry::Kind::received,
                                   .at_ms = at_ms,
                                   .sequence_number = arrival.credit.sequence_number,
                                   .sender = arrival.credit.sender,
                                   .amount = arrival.credit.amount,
                                   .payments = arrival.payments,
                                   .ids = arrival.ids};
  const auto row = history_row(entry, flags.currency);
  flags.print(
      json_with(session.with_addresses({{"account", arrival.account.text()}}), history_json(entry)),
      fmt::format("{}  account {}  {}  {}, operation {}\n", row[0], arrival.account.text(), row[3], row[5], row[2]));
}

// The lock keeps two runs from printing the same payments, and from moving the cursor back.
Result<files::FileLock> open_cursor(const std::filesystem::path& cursor, client::Arrivals& arrivals) {
  const std::string flag = "--cursor " + cursor.string();
  ZEF_TRY_ASSIGN(auto& lock, attributed_to(flag, files::FileLock::take_beside(cursor)));
  if (path_exists(cursor)) {
    ZEF_TRY_ASSIGN(const auto& content, files::read_file(cursor, cursor_bytes_max));
    ZEF_TRY(attributed_to(flag, arrivals.resume(as_text(content), client::Arrivals::Others::are_told_whole)));
  } else {
    print_err("{} does not exist yet; starting from now\n", cursor.string());
  }
  return std::move(lock);
}

Exit watch(const WatchFlags& flags) {
  ZEF_TRY_ASSIGN(auto& accounts, watched(flags));
  ZEF_TRY_ASSIGN(const auto& session, WalletSession::open_network(flags));
  ZEF_TRY_ASSIGN(const auto& wallet_path, wallet_of(flags, session->network.id));
  StopSignals stop(session->loop);
  client::Arrivals arrivals(*session->quorum, std::move(accounts));
  std::optional<files::FileLock> cursor_lock;
  if (!flags.cursor.empty()) {
    ZEF_TRY_SET(cursor_lock, open_cursor(flags.cursor, arrivals));
  }
  const auto pause = std::chrono::duration_cast<Duration>(std::chrono::duration<double>(flags.every));
  std::string saved;
  bool away = false;
  bool began = false;
  do {
    const auto found = run_unless_stopped(session->loop, stop, arrivals.next());
    std::vector<wallet::AccountView> views;
    if (found && *found) ZEF_TRY_SET(views, paid_accounts(wallet_path, *session, **found));
    const auto owned =
        found ? run_unless_stopped(session->loop, stop, check_owners(flags, *session, std::move(views))) : std::nullopt;
    if (!owned && flags.once)
      return reject("interrupted", "interrupted before the payments were read; run the command again",
                    ExitCode::unavailable);
    if (!owned) break;
    if (!*owned) return reject(owned->error());
    if (!*found) {
      if (flags.once) return reject(found->error());
      if (!std::exchange(away, true))
        print_err("{}; retrying, and incoming payments will be reported later\n", found->error().message);
      continue;
    }
    if (std::exchange(away, false)) print_err("a quorum is responding again\n");
    const std::uint64_t now_ms = to_unix_ms(session->loop.wall_now());
    for (const client::Arrival& arrival : **found) print_arrival(flags, *session, arrival, now_ms);
    ZEF_TRY(check_output());
    const std::string state = flags.cursor.empty() ? std::string() : arrivals.state();
    // The cursor advances only after the payments were printed.
    if (std::exchange(saved, state) != state) ZEF_TRY(files::write_file(flags.cursor, as_bytes(state)));
    if (!std::exchange(began, true) && !flags.once) print_err("watching for payments; press Ctrl-C to stop\n");
    // Another read continues a long list. If it finds nothing, too few validators supply the rest.
    if (flags.once && !arrivals.complete() && (*found)->empty())
      return reject("unavailable", "too few validators responded, so payments may be missing; run the command again",
                    ExitCode::unavailable);
  } while (flags.once ? !arrivals.complete()
                      : run_unless_stopped(session->loop, stop, arrivals.wait(pause)).has_value());
  return ExitCode::ok;
}

}  // namespace

void add_wallet_watch(Program& program, CLI::App& wallet) {
  auto [flags, add] = wallet_commands<WatchFlags>(program, wallet);
  flags.role = WalletRole::optional;
  CLI::App* app = add("watch", "Print incoming payments as they arrive. Needs no key", watch);
  app->add_option("accounts", flags.accounts,
                  "Accounts to watch (addresses, IDs or names). Default: all open accounts of the wallet");
  app->add_option(
      "--cursor", flags.cursor,
      "File that records which payments were printed, so that the next run resumes there. Default: start from now");
  add_ranged(
      *app, "--every", flags.every, 0.05, 86400.0,
      "Polling interval, in seconds. With an interval of 5 or less, validators also announce each payment at once");
  app->add_flag("--once", flags.once, "Print new payments once and exit, with status 3 if some may be missing");
}

}  // namespace zef::cli
