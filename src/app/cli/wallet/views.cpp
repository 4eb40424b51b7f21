// The commands that look: balances backed by a quorum, history, public data and copies of keys.
#include <fmt/core.h>

#include "base/parallel.h"
#include "cli/wallet/account_names.h"
#include "cli/wallet/commands.h"
#include "cli/wallet/history_csv.h"
#include "cli/wallet/session.h"
#include "cli/wallet/text.h"
#include "client/genesis_file.h"
#include "files/files.h"
#include "files/private_file.h"

namespace zef::cli {

using namespace terminal;

namespace {

using wallet::AccountView;

struct ViewFlags : WalletFlags {
  std::vector<std::string> accounts;
  std::string account;
  bool offline = false;
  std::size_t limit = 20;
  std::size_t page = 1;
  bool csv = false;
  std::filesystem::path keys_to;
  PassphraseOptions keys_passphrase;
};

// All of them, or those that were named.
Result<std::vector<AccountView>> chosen(wallet::Wallet& wallet, const std::vector<std::string>& texts) {
  if (texts.empty()) return wallet.accounts();
  std::vector<AccountView> views;
  for (const std::string& text : texts) {
    ZEF_TRY_ASSIGN(const auto& uid, parse_account(text));
    ZEF_TRY_ASSIGN(auto& view, wallet.account(uid));
    views.push_back(std::move(view));
  }
  return views;
}

// ---- show

using SummaryAnswer = std::optional<client::Outcome<client::AccountSummary>>;
using Summaries = std::vector<SummaryAnswer>;

struct BalanceQueries {
  WalletSession& session;
  const std::vector<AccountView>& views;
  Summaries& summaries;
  Progress progress;
  std::size_t answered = 0;
};

Task<void> query_balance(BalanceQueries& asking, std::size_t i) {
  asking.summaries[i] = co_await asking.session.quorum->query_account(asking.views[i].uid);
  asking.progress.update(++asking.answered, asking.views.size());
}

Task<bool> query_balances(BalanceQueries& asking) {
  co_await in_parallel(asking.session.loop, asking.views.size(), queries_at_once,
                       [&asking](std::size_t i) { return query_balance(asking, i); });
  co_return true;
}

struct Shown {
  Table table{{{"account"}, {"label"}, {"balance", true}, {"next operation", true}, {"state"}}};
  codec::Json accounts = codec::Json::array();
  protocol::Balance sum = 0;  // of this wallet's accounts, as far as it is known
  std::size_t foreign = 0;    // accounts with money that belong to others now
  std::size_t unanswered = 0;
};

void show_unanswered(const AccountView& view, const client::Failure& why, Shown& shown) {
  codec::Json json = account_json(view);
  json["source"] = "wallet";
  json["error"] = why.message;
  ++shown.unanswered;
  shown.accounts.push_back(std::move(json));
  shown.table.add({view.uid.text(), view.label, "unknown", grouped(view.chain.next.value()),
                   status_text(view) + "; " + why.message});
}

Result<void> show_one(wallet::Wallet& wallet, const AccountView& view, const SummaryAnswer& answer, Shown& shown) {
  const bool not_open_yet = answer && !*answer && answer->error().kind == client::FailureKind::not_found;
  if (answer && !*answer && (view.announced || !not_open_yet)) {
    show_unanswered(view, answer->error(), shown);
    return {};
  }
  codec::Json json = account_json(view);
  protocol::Balance balance = view.chain.balance;
  std::string next = grouped(view.chain.next.value());
  std::string status = status_text(view);
  bool owned = view.owned && view.announced;
  json["source"] = "wallet";
  if (answer && *answer) {
    const client::AccountSummary& known = **answer;
    balance = known.balance;
    next = grouped(known.next.value());
    json["source"] = "quorum";
    json["balance"] = codec::to_decimal(known.balance);
    json["next"] = known.next.value();
    json["head"] = known.head.hex();
    json["closed"] = known.closed;
    if (known.closed && !view.chain.closed) status = "closed elsewhere: synchronise";
    if (known.next > view.chain.next) status += "; moved on elsewhere: synchronise";
    if (known.owner) {
      ZEF_TRY_ASSIGN(const auto& has_key, wallet.has_key(*known.owner));
      owned = has_key && !known.closed;
    }
  }
  if (owned)
    shown.sum += balance;
  else if (view.announced && balance > 0)
    ++shown.foreign;
  shown.accounts.push_back(std::move(json));
  shown.table.add({view.uid.text(), view.label, grouped(balance), next, status});
  return {};
}

std::string sum_text(const Shown& shown, bool offline) {
  std::string text = grouped(std::uint64_t{shown.accounts.size()}) + " accounts, ";
  if (shown.unanswered == 0)
    text += grouped(shown.sum) + " in all, " + (offline ? "as this wallet knows it" : "by the signed word of a quorum");
  else if (shown.unanswered == shown.accounts.size())
    text += "unknown in all: no quorum answered";
  else
    text +=
        fmt::format("at least {} in all: no quorum answered about {} of them", grouped(shown.sum), shown.unanswered);
  if (shown.foreign > 0) text += fmt::format("; {} that belong to others are not counted", shown.foreign);
  return text + "\n";
}

Result<ExitCode> show_accounts(const ViewFlags& flags) {
  ZEF_TRY_ASSIGN(auto& session,
                 WalletSession::open(flags, flags.offline ? Reach::offline : Reach::online, Keys::locked));
  ZEF_TRY_ASSIGN(const auto& views, chosen(*session->wallet, flags.accounts));
  Summaries summaries(views.size());
  if (!flags.offline) {
    BalanceQueries asking{*session, views, summaries, Progress(session->loop, "accounts asked about"), 0};
    static_cast<void>(run_flow(session->loop, query_balances(asking)));
  }
  Shown shown;
  for (std::size_t i = 0; i < views.size(); ++i) ZEF_TRY(show_one(*session->wallet, views[i], summaries[i], shown));
  const client::Failure unanswered{
      client::FailureKind::unavailable,
      fmt::format("no quorum answered about {} accounts: check that the network runs, or use --offline",
                  shown.unanswered),
      std::nullopt};
  if (flags.json) {
    codec::Json json = {{"ok", shown.unanswered == 0},
                        {"network", session->network.id.hex()},
                        {"offline", flags.offline},
                        {"total", shown.unanswered == 0 ? codec::Json(codec::to_decimal(shown.sum)) : codec::Json()},
                        {"accounts", std::move(shown.accounts)}};
    if (shown.unanswered > 0)
      json.update({{"error", client::to_string(unanswered.kind)}, {"message", unanswered.message}});
    print_json(json);
  } else {
    print_out(shown.table.text() + "\n" + sum_text(shown, flags.offline));
  }
  tell_unsaved_keys(*session->wallet);
  if (shown.unanswered == 0) return ExitCode::ok;
  print_err(fmt::format("zef: {}\n", unanswered.message));
  return ExitCode::unavailable;
}

// ---- history, export

// All of it, part by part.
Result<ExitCode> history_csv(wallet::Wallet& wallet, const protocol::Uid& uid) {
  constexpr std::size_t part = 10'000;
  print_out(csv_heading());
  for (std::size_t begin = 0;; begin += part) {
    ZEF_TRY_ASSIGN(const auto& entries, wallet.history(uid, part, begin));
    std::string lines;
    for (const wallet::HistoryEntry& entry : entries) lines += csv_lines(entry);
    print_out(lines);
    if (entries.size() < part) return ExitCode::ok;
  }
}

Result<ExitCode> history(const ViewFlags& flags) {
  ZEF_TRY_ASSIGN(auto& session, WalletSession::open(flags, Reach::offline, Keys::locked));
  ZEF_TRY_ASSIGN(const auto& uid, parse_account(flags.account));
  ZEF_TRY(session->wallet->account(uid));
  if (flags.csv) return history_csv(*session->wallet, uid);
  // One more than asked for tells whether there is another page.
  ZEF_TRY_ASSIGN(const auto& entries, session->wallet->history(uid, flags.limit + 1, (flags.page - 1) * flags.limit));
  const bool more = entries.size() > flags.limit;
  Table table({{"learned (UTC)"}, {"what"}, {"number", true}, {"amount", true}, {"fee", true}, {"details"}});
  codec::Json json = codec::Json::array();
  for (std::size_t i = 0; i < std::min(entries.size(), flags.limit); ++i) {
    json.push_back(history_json(entries[i]));
    table.add(history_row(entries[i]));
  }
  if (flags.json) {
    print_json({{"account", uid.text()}, {"page", flags.page}, {"more", more}, {"entries", std::move(json)}});
    return ExitCode::ok;
  }
  print_out(table.text());
  if (more) print_out(fmt::format("older entries: --page {}\n", flags.page + 1));
  return ExitCode::ok;
}

std::string key_file_name(const protocol::Uid& uid) {
  std::string name = "account-" + uid.text();
  for (char& c : name)
    if (c == '/') c = '-';
  return name + ".key";
}

Result<void> export_keys(WalletSession& session, const ViewFlags& flags, const std::vector<AccountView>& views) {
  ZEF_TRY_ASSIGN(const auto& passphrase,
                 flags.keys_passphrase.read("New passphrase of the exported keys: ", crypto::Confirm::yes));
  ZEF_TRY(files::make_folder(flags.keys_to));
  Progress progress(session.loop, "keys sealed");
  std::size_t done = 0;
  for (const AccountView& view : views) {
    progress.update(++done, views.size());
    if (!view.owned) continue;
    ZEF_TRY_ASSIGN(const auto& sealed, session.wallet->export_key(view.uid, passphrase));
    const auto path = flags.keys_to / key_file_name(view.uid);
    ZEF_TRY(files::write_private_file(path, sealed));
  }
  return {};
}

Result<ExitCode> export_wallet(const ViewFlags& flags) {
  const bool keys = !flags.keys_to.empty();
  ZEF_TRY_ASSIGN(auto& session, WalletSession::open(flags, Reach::offline, keys ? Keys::unlocked : Keys::locked));
  ZEF_TRY_ASSIGN(const auto& views, chosen(*session->wallet, flags.accounts));
  if (keys) ZEF_TRY(export_keys(*session, flags, views));
  codec::Json accounts = codec::Json::array();
  for (const AccountView& view : views) accounts.push_back(account_json(view));
  print_json({{"format", "zefchain-wallet-export-1"},
              {"network", session->network.id.hex()},
              {"accounts", std::move(accounts)}});
  return ExitCode::ok;
}

}  // namespace

void add_wallet_views(Program& program, CLI::App& wallet) {
  const auto add = [&](const char* name, const char* description, Result<ExitCode> (*action)(const ViewFlags&)) {
    auto flags = std::make_shared<ViewFlags>();
    CLI::App& app = add_command(program, wallet, name, description, [flags, action]() -> Result<ExitCode> {
      AccountNames names(*flags);
      ZEF_TRY(names.replace(flags->account));
      ZEF_TRY(names.replace(flags->accounts));
      return action(*flags);
    });
    flags->add_to(app);
    return std::pair<ViewFlags&, CLI::App&>(*flags, app);
  };
  {
    auto [flags, app] = add("show", "Accounts and balances, as a quorum of the validators has them", show_accounts);
    app.add_option("accounts", flags.accounts, "Which; all without this");
    app.add_flag("--offline", flags.offline, "As the wallet knows it, without asking anybody");
  }
  {
    auto [flags, app] = add("history", "What an account did and received, newest first; see also sync", history);
    app.add_option("account", flags.account, "Which")->required();
    app.add_option("--limit", flags.limit, "Entries on a page")->check(CLI::Range(1, 10'000))->capture_default_str();
    app.add_option("--page", flags.page, "1 is the newest")->check(CLI::Range(1, 1'000'000))->capture_default_str();
    app.add_flag("--csv", flags.csv, "All of it, as a table for spreadsheets")->excludes("--json");
  }
  {
    auto [flags, app] = add("export", "The wallet's public data as JSON; keys only with --keys-to", export_wallet);
    app.add_option("accounts", flags.accounts, "Which; all without this");
    auto* keys_to = app.add_option("--keys-to", flags.keys_to, "A folder for one sealed key file for each account");
    auto* file = app.add_option("--keys-passphrase-file", flags.keys_passphrase.file,
                                "A file of mode 0600 with the passphrase of the sealed files");
    file->needs(keys_to);
    app.add_option("--keys-passphrase-fd", flags.keys_passphrase.descriptor, "An open file descriptor with it")
        ->needs(keys_to)
        ->excludes(file);
  }
}

}  // namespace zef::cli
