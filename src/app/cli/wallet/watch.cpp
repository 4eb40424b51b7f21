// `zef wallet watch`: tells of each payment as it arrives. Needs no key, and no wallet where accounts are named.
#include <fmt/core.h>

#include "cli/wallet/account_names.h"
#include "cli/wallet/commands.h"
#include "cli/wallet/session.h"
#include "cli/wallet/text.h"
#include "client/arrivals.h"
#include "files/files.h"
#include "terminal/stop_signals.h"

namespace zef::cli {

using namespace terminal;

namespace {

constexpr std::size_t cursor_bytes_max = 256 << 20;

struct WatchFlags : WalletFlags {
  std::vector<std::string> accounts;
  std::filesystem::path cursor;
  double every = 1;
  bool once = false;
};

// Those that were named, or the wallet's.
Result<std::vector<protocol::Uid>> watched(const WatchFlags& flags) {
  std::vector<protocol::Uid> uids;
  std::vector<std::string> accounts = flags.accounts;
  ZEF_TRY(AccountNames(flags).replace(accounts));
  for (const std::string& text : accounts) {
    ZEF_TRY_ASSIGN(auto& uid, parse_account(text));
    uids.push_back(std::move(uid));
  }
  if (!uids.empty()) return uids;
  ZEF_TRY_ASSIGN(const auto& session, WalletSession::open(flags, Reach::offline, Keys::locked));
  ZEF_TRY_ASSIGN(const auto& views, session->wallet->accounts());
  for (const wallet::AccountView& view : views)
    if (view.owned && !view.chain.closed) uids.push_back(view.uid);
  if (uids.empty()) return fail(ErrorKind::invalid_input, "the wallet has no accounts: name those to watch");
  return uids;
}

void print_arrival(const WatchFlags& flags, const client::Arrival& arrival, std::uint64_t at_ms) {
  wallet::HistoryEntry entry;
  entry.kind = wallet::HistoryEntry::Kind::received;
  entry.at_ms = at_ms;
  entry.sequence_number = arrival.credit.sequence_number;
  entry.sender = arrival.credit.sender;
  entry.amount = arrival.credit.amount;
  entry.payments = arrival.payments;
  if (flags.json) {
    codec::Json json = {{"account", arrival.account.text()}};
    json.update(history_json(entry));
    print_json(json);
  } else {
    const auto row = history_row(entry);
    print_out(
        fmt::format("{}  account {}  {}  {}, operation {}\n", row[0], arrival.account.text(), row[3], row[5], row[2]));
  }
}

class Watch {
 public:
  Watch(const WatchFlags& flags, WalletSession& session, std::vector<protocol::Uid> accounts)
      : flags_(flags), session_(session), stop_(session.loop), arrivals_(*session.quorum, std::move(accounts)) {}

  Result<ExitCode> run() {
    std::error_code ignored;
    if (!flags_.cursor.empty() && std::filesystem::exists(flags_.cursor, ignored)) {
      ZEF_TRY_ASSIGN(const auto& content, files::read_file(flags_.cursor, cursor_bytes_max));
      if (auto resumed = arrivals_.resume(as_text(content)); !resumed)
        return fail(resumed.error().kind,
                    fmt::format("--cursor {}: {}", flags_.cursor.string(), resumed.error().message));
    }
    while (true) {
      const auto found = run_unless_stopped(session_.loop, stop_, arrivals_.next());
      if (!found) return ExitCode::ok;
      if (!*found && flags_.once) return report_unsigned(found->error(), flags_.json);
      ZEF_TRY(deal_with(*found));
      if (flags_.once) return ExitCode::ok;
      const auto pause = std::chrono::duration_cast<Duration>(std::chrono::duration<double>(flags_.every));
      if (!run_unless_stopped(session_.loop, stop_, pause_for(session_.loop, pause))) return ExitCode::ok;
    }
  }

 private:
  static Task<bool> pause_for(Executor& executor, Duration pause) {
    co_await sleep_for(executor, pause);
    co_return true;
  }

  Result<void> deal_with(const client::Outcome<std::vector<client::Arrival>>& found) {
    if (!found) {
      if (!std::exchange(away_, true))
        print_err(fmt::format("{}; what arrives is told later\n", found.error().message));
      return {};
    }
    if (std::exchange(away_, false)) print_err("a quorum answers again\n");
    const auto at_ms = static_cast<std::uint64_t>(
        std::chrono::duration_cast<std::chrono::milliseconds>(session_.loop.wall_now().time_since_epoch()).count());
    for (const client::Arrival& arrival : *found) print_arrival(flags_, arrival, at_ms);
    ZEF_TRY(check_output());
    std::string state = flags_.cursor.empty() ? std::string() : arrivals_.state();
    if (state != saved_) {  // once it was told, and not before
      ZEF_TRY(files::write_file(flags_.cursor, as_bytes(state)));
      saved_ = std::move(state);
    }
    if (!std::exchange(began_, true) && !flags_.once) print_err("payments are told as they arrive; Ctrl-C ends it\n");
    return {};
  }

  const WatchFlags& flags_;
  WalletSession& session_;
  StopSignals stop_;
  client::Arrivals arrivals_;
  std::string saved_;
  bool away_ = false;
  bool began_ = false;
};

Result<ExitCode> watch(const WatchFlags& flags) {
  ZEF_TRY_ASSIGN(auto& accounts, watched(flags));
  ZEF_TRY_ASSIGN(const auto& session, WalletSession::open_network(flags));
  return Watch(flags, *session, std::move(accounts)).run();
}

}  // namespace

void add_wallet_watch(Program& program, CLI::App& wallet) {
  const auto flags = std::make_shared<WatchFlags>();
  CLI::App& app = add_command(program, wallet, "watch", "Tells of each payment as it arrives; needs no key",
                              [flags] { return watch(*flags); });
  flags->add_to(app);
  app.add_option("accounts", flags->accounts, "To which; without this, to all of the wallet");
  app.add_option(
      "--cursor", flags->cursor,
      "A file that remembers what was told, so that the next start goes on there; without this, it begins with "
      "what arrives from now on");
  app.add_option("--every", flags->every, "Seconds between two looks")
      ->check(CLI::Range(0.05, 86400.0))
      ->capture_default_str();
  app.add_flag("--once", flags->once, "Tells what is new and ends");
}

}  // namespace zef::cli
