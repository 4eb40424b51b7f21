// The read-only commands: balances backed by a quorum, history, public data and copies of keys.
#include <fmt/core.h>

#include "base/unix_time.h"
#include "cli/wallet/commands.h"
#include "client/account/groups.h"
#include "client/account/votes.h"
#include "client/quorum/old_bound.h"
#include "files/files.h"
#include "files/private_file.h"
#include "logs/wanted.h"
#include "wallet/payments/payment_draft.h"
#include "wallet/payouts/payouts.h"
#include "wallet_app/history_csv.h"
#include "wallet_app/order_text.h"

namespace zef::cli {

using namespace terminal;
using namespace wallet_app;

namespace {

using wallet::AccountView;

struct ViewFlags : AccountFlags {
  bool offline = false;
  std::size_t limit = 20;
  std::size_t page = 1;
  bool csv = false;
  std::string from;
  std::string to;
  std::filesystem::path keys_to;
  PassphraseOptions keys_passphrase;
};

// All of them, or those that were named.
Result<std::vector<AccountView>> chosen(wallet::Wallet& wallet, const std::vector<std::string>& texts) {
  if (texts.empty()) return wallet.accounts().all();
  std::vector<AccountView> views;
  for (const std::string& text : texts) {
    ZEF_TRY_ASSIGN(const auto& uid, parse_account(text));
    ZEF_TRY_SET(views.emplace_back(), wallet.accounts().view(uid));
  }
  return views;
}

// ---- show

using SummaryAnswer = std::optional<client::Outcome<client::AccountSummary>>;  // nothing: offline

struct Shown {
  TextTable table{{{"account"}, {"label"}, {"balance", true}, {"next operation", true}, {"state"}, {"address"}}};
  codec::Json accounts = codec::Json::array();
  protocol::Balance sum = 0;  // of this wallet's accounts, as far as it is known
  std::size_t foreign = 0;    // accounts with money that belong to others now
  std::size_t shared = 0;
  std::size_t watched = 0;
  std::string frozen;  // why each such account is
  std::string groups;  // the members of each shared account
  std::size_t unanswered = 0;
};

// The account as a quorum has it. What the file holds as pending has been decided if the account has moved past it.
Result<AccountView> current_view(wallet::Wallet& wallet, const protocol::Network& network, AccountView view,
                                 const client::AccountSummary& known) {
  if (view.pending && known.next > view.pending->sequence_number) {
    view.pending.reset();
    view.locked_into.reset();
  }
  if (known.next > view.chain.next) view.approved.reset();
  view.announced |= known.owner.has_value();
  view.chain.closed |= known.closed;
  view.archived = view.was_archived && known.balance < wallet::least_spendable(network, view.uid);
  if (known.owner && known.next >= view.chain.next) view.chain.owner = *known.owner;
  ZEF_TRY_ASSIGN(const bool has_key, wallet.keys().has_key(view.chain.owner));
  view.owned = has_key && !view.chain.closed;
  if (view.group && protocol::group_key(*view.group) != view.chain.owner) view.group.reset();
  view.outvoted &= view.group.has_value();
  view.watched &= view.chain.owner == view.public_key;
  return view;
}

Task<client::Outcome<client::AccountSummary>> read_for_show(client::QuorumDriver& quorum, protocol::Uid account,
                                                            client::PairBound& pair_bound) {
  auto found = co_await quorum.read_account(std::move(account), client::Fresh::operations);
  if (found) pair_bound = co_await client::read_pair_bound(quorum, *found);
  co_return found;
}

// Whether no request can get a quorum as the votes stand. A state does not tell fast votes, which stay, from vote locks.
bool is_scattered(const client::Votes& votes) {
  const auto may_win = [&](const auto& one) { return one.second + votes.free >= votes.committee.quorum(); };
  return votes.are_split() && std::ranges::none_of(votes.by_request, may_win);
}

Result<void> show_one(WalletSession& session, const AccountView& stored, const SummaryAnswer& answer,
                      client::PairBound pair_bound, Shown& shown) {
  wallet::Wallet& wallet = *session.wallet;
  const std::string address = session.address(stored.uid);
  const client::AccountSummary* known = answer && *answer ? &**answer : nullptr;
  ZEF_TRY_ASSIGN(const auto& view, known != nullptr ? current_view(wallet, session.network, stored, *known)
                                                    : Result<AccountView>(stored));
  codec::Json& json =
      shown.accounts.emplace_back(json_with(account_json(view), {{"address", address}, {"source", "wallet"}}));
  std::string next = grouped(view.chain.next.value());
  std::string status = status_text(view, session.currency);
  if (answer && !*answer && (view.announced || answer->error().kind != client::FailureKind::not_found)) {
    json["error"] = answer->error().message;
    ++shown.unanswered;
    shown.table.add({view.uid.text(), view.label, "unknown", next, status + "; " + answer->error().message, address});
    return {};
  }
  const protocol::Balance balance = known != nullptr ? known->balance : view.chain.balance;
  if (known != nullptr) {
    next = grouped(known->next.value());
    json["source"] = "quorum";
    json["balance"] = codec::to_decimal(known->balance);
    json["next"] = known->next.value();
    json["head"] = known->head.hex();
    if (known->closed && !stored.chain.closed)
      status = "closed by another wallet: run sync";
    else if ((stored.held() && !view.held()) || stored.watched != view.watched)
      status = fmt::format("has another {} since the last sync: run sync", stored.group ? "owner" : "key");
    else if (known->next > stored.chain.next)
      status += "; changed since the last sync: run sync";
    const auto why = pair_bound == client::PairBound::certain
                         ? std::optional(client::pair_bound_text(view.uid, known->next, view.group.has_value()))
                         : client::why_frozen(session.quorum->network().committee, *known, view.group.has_value());
    if (why) {
      json["frozen"] = *why;
      status = "FROZEN";
      shown.frozen += *why + "\n";
    } else if (pair_bound == client::PairBound::possible) {
      json["may_be_frozen"] = true;
      status += "; may be frozen by requests of an earlier epoch: run sync";
    } else if (is_scattered(client::Votes(session.quorum->network().committee, *known))) {
      json["may_be_frozen"] = true;
      status += "; may be frozen by rival requests: run sync";
    } else if (known->pending && !view.pending) {
      status += "; blocked by another wallet's unfinished order or lock: run sync";
    }
  }
  if (view.owned && view.announced)
    shown.sum += balance;
  else if (view.watched)
    ++shown.watched;
  else if (view.is_ours() && view.announced)
    ++shown.shared;
  else if (view.announced && balance > 0)
    ++shown.foreign;
  if (view.group)
    shown.groups += fmt::format("account {}: {}\n", view.uid.text(), group_text(*view.group, view.members));
  shown.table.add({view.uid.text(), view.label, session.currency.format(balance), next, status, address});
  return {};
}

std::string sum_text(const Shown& shown, bool offline, const Currency& currency) {
  std::string text = counted(shown.accounts.size(), "account") + ", ";
  if (shown.unanswered == 0)
    text += "total " + currency.format(shown.sum) + ", " +
            (offline ? "as last recorded in this wallet" : "confirmed by a quorum of validators");
  else if (shown.unanswered == shown.accounts.size())
    text += "total unknown: no quorum responded";
  else
    text += fmt::format("total at least {}: no quorum responded for {} of them", currency.format(shown.sum),
                        shown.unanswered);
  if (shown.shared > 0) text += fmt::format("; not counted: {} shared", shown.shared);
  if (shown.watched > 0) text += fmt::format("; not counted: {} watch-only", shown.watched);
  if (shown.foreign > 0) text += fmt::format("; not counted: {} with another owner", shown.foreign);
  return text + "\n" + shown.frozen;
}

Exit show_accounts(const ViewFlags& flags) {
  ZEF_TRY_ASSIGN(auto& session,
                 WalletSession::open(flags, flags.offline ? Reach::offline : Reach::online, Keys::locked));
  ZEF_TRY_ASSIGN(const auto& views, chosen(*session->wallet, flags.accounts));
  std::vector<SummaryAnswer> summaries(views.size());
  std::vector<client::PairBound> pair_bounds(views.size(), client::PairBound::no);
  if (!flags.offline)
    summaries = session->run_each<SummaryAnswer::value_type>("accounts queried", views.size(), [&](std::size_t i) {
      return read_for_show(*session->quorum, views[i].uid, pair_bounds[i]);
    });
  Shown shown;
  for (std::size_t i = 0; i < views.size(); ++i)
    ZEF_TRY(show_one(*session, views[i], summaries[i], pair_bounds[i], shown));
  const std::string unanswered =
      fmt::format("no quorum responded for {} of the accounts; check that the network is running, or use --offline",
                  shown.unanswered);
  codec::Json json = {{"ok", shown.unanswered == 0},
                      {"network", session->network.id.hex()},
                      {"offline", flags.offline},
                      {"total", shown.unanswered == 0 ? codec::Json(codec::to_decimal(shown.sum)) : codec::Json()},
                      {"accounts", shown.accounts}};
  if (shown.unanswered > 0) json.update({{"error", "unavailable"}, {"message", unanswered}});
  flags.print(json, shown.table.text() + "\n" + (flags.accounts.empty() ? "" : shown.groups) +
                        sum_text(shown, flags.offline, flags.currency));
  warn_of_unsaved_keys(*session->wallet);
  if (views.empty()) print_err("'zef wallet sync' finds accounts that others have opened for this wallet\n");
  if (session->wallet->keys().is_rekeying().value_or(false))
    print_err("the move to a new recovery phrase is unfinished; run 'zef wallet rekey' to resume it\n");
  if (shown.unanswered == 0) return ExitCode::ok;
  print_err("zef: {}\n", unanswered);
  return ExitCode::unavailable;
}

// ---- history, export

Result<std::uint64_t> unix_ms_of(std::string_view flag, const std::string& text, WallTime now) {
  if (const auto time = logs::parse_moment(text, now)) return to_unix_ms(*time);
  return invalid_usage(
      "{} {}: expected a UTC date or time such as 2026-12-24 or 2026-12-24T03:05, or an age such as 3d", flag,
      visible(text));
}

Exit history_csv(const ViewFlags& flags, WalletSession& session, const protocol::Uid& uid) {
  std::uint64_t from_ms = 0;
  std::optional<std::uint64_t> to_ms;
  if (!flags.from.empty()) ZEF_TRY_SET(from_ms, unix_ms_of("--from", flags.from, session.loop.wall_now()));
  if (!flags.to.empty()) ZEF_TRY_SET(to_ms, unix_ms_of("--to", flags.to, session.loop.wall_now()));
  if (to_ms && *to_ms <= from_ms)
    return invalid_usage("--to must be later than --from; for a single day, give the next day as --to");
  const auto& first = session.genesis.accounts;
  const bool in_genesis = uid.depth() == 1 && uid.parts().front() < first.size();
  const protocol::Balance opening = in_genesis ? first[uid.parts().front()].balance.value() : 0;
  ZEF_TRY_ASSIGN(const auto& entries, session.wallet->accounts().statement(uid, opening));
  if (!entries.empty() && !entries.back().balance && entries.back().confirmed)
    print_err(
        "The balance column is empty, because the entries do not explain the account's balance: a sync is needed, or "
        "the account receives a validator's fees, which have no entries.\n");
  constexpr std::size_t buffer_bytes = 1 << 20;
  ZEF_TRY_ASSIGN(const auto& references, wallet::Payouts(*session.wallet, uid).known_references());
  std::string lines = csv_heading(session.currency);
  for (const wallet::HistoryEntry& entry : entries) {
    if (entry.at_ms < from_ms || (to_ms && entry.at_ms >= *to_ms)) continue;
    lines += csv_lines(entry, session.currency, references);
    if (lines.size() > buffer_bytes) print_out(std::exchange(lines, {}));
  }
  print_out(lines);
  return ExitCode::ok;
}

Exit history(const ViewFlags& flags) {
  ZEF_TRY_ASSIGN(auto& session, WalletSession::open(flags, Reach::offline, Keys::locked));
  ZEF_TRY_ASSIGN(const auto& uid, parse_account(flags.account));
  ZEF_TRY(session->wallet->accounts().view(uid));
  // The file lacks what has arrived since the last sync, so its history never counts as current.
  const std::string notice = fmt::format(
      "This history is from the wallet file and may be out of date; 'zef wallet sync {}' updates it.\n"
      "Each time is when this wallet signed the entry, as its payer stated it, or when this wallet first saw it.\n",
      uid.text());
  if (flags.csv) print_err(notice);
  if (flags.csv) return history_csv(flags, *session, uid);
  // One extra entry shows whether there is another page.
  ZEF_TRY_ASSIGN(const auto& entries,
                 session->wallet->accounts().history(uid, flags.limit + 1, (flags.page - 1) * flags.limit));
  const bool more = entries.size() > flags.limit;
  TextTable table({{"recorded (UTC)"}, {"type"}, {"operation", true}, {"amount", true}, {"fee", true}, {"details"}});
  codec::Json json = codec::Json::array();
  for (std::size_t i = 0; i < std::min(entries.size(), flags.limit); ++i) {
    json.push_back(history_json(entries[i]));
    table.add(history_row(entries[i], flags.currency));
  }
  return flags.print(
      {{"account", uid.text()},
       {"address", session->address(uid)},
       {"page", flags.page},
       {"more", more},
       {"current", false},
       {"entries", std::move(json)}},
      table.text() + (more ? fmt::format("older entries: --page {}\n", flags.page + 1) : "") + "\n" + notice);
}

Result<void> export_keys(WalletSession& session, const ViewFlags& flags, const std::vector<AccountView>& views) {
  ZEF_TRY_ASSIGN(const auto& passphrase,
                 flags.keys_passphrase.read("New passphrase for the exported keys: ", crypto::Confirm::yes));
  ZEF_TRY(files::make_directory(flags.keys_to));
  Progress progress(session.loop, "keys encrypted");
  std::size_t done = 0;
  for (const AccountView& view : views) {
    progress.update(++done, views.size());
    if (!view.owned) continue;
    ZEF_TRY_ASSIGN(const auto& sealed, session.wallet->accounts().export_key(view.uid, passphrase));
    std::string name = "account-" + view.uid.text() + ".key";
    std::ranges::replace(name, '/', '-');
    ZEF_TRY(files::write_private_file(flags.keys_to / name, sealed));
  }
  return {};
}

Exit export_wallet(const ViewFlags& flags) {
  const bool keys = !flags.keys_to.empty();
  ZEF_TRY_ASSIGN(auto& session, WalletSession::open(flags, Reach::offline, Keys::locked));
  if (keys) {
    ZEF_TRY_ASSIGN(const auto& passphrase, flags.with_directory().read_passphrase());
    ZEF_TRY(session->unlock(passphrase));
  }
  ZEF_TRY_ASSIGN(const auto& views, chosen(*session->wallet, flags.accounts));
  if (keys) ZEF_TRY(export_keys(*session, flags, views));
  codec::Json accounts = codec::Json::array();
  for (const AccountView& view : views) accounts.push_back(session->with_addresses(account_json(view)));
  print_json({{"format", "zefchain-wallet-export-1"},
              {"network", session->network.id.hex()},
              {"accounts", std::move(accounts)}});
  return ExitCode::ok;
}

}  // namespace

void add_wallet_views(Program& program, CLI::App& wallet) {
  auto [flags, add] = wallet_commands<ViewFlags>(program, wallet);
  CLI::App* app =
      add("show", "Show accounts and their balances, as confirmed by a quorum of validators", show_accounts);
  app->alias("balance")->alias("list");
  app->add_option("accounts", flags.accounts, "Accounts to show (addresses, IDs or names). Default: all");
  app->add_flag("--offline", flags.offline,
                "Show the balances last recorded in the wallet, without contacting validators");

  app = add("history",
            "List an account's operations and received payments, newest first. Reads the wallet file, so run 'zef "
            "wallet sync' first to update it",
            history);
  app->alias("transactions");
  app->add_option("account", flags.account, "Account whose history to list (address, ID or name)")->required();
  add_ranged(*app, "--limit", flags.limit, 1, 10'000, "Entries per page");
  add_ranged(*app, "--page", flags.page, 1, 1'000'000, "Page to show; 1 is the newest");
  app->add_flag("--csv", flags.csv, "Print the history as CSV with a running balance, ignoring --limit and --page")
      ->excludes("--json");
  add_nonempty(*app, "--from", flags.from,
               "Print only entries from this time on: a UTC date or time (2026-12-01, 2026-12-24T03:05) or an age (3d)")
      ->needs("--csv");
  add_nonempty(*app, "--to", flags.to,
               "Print only entries before this time: a UTC date or time (2027-01-01, 2026-12-24T03:05) or an age (3d)")
      ->needs("--csv");

  app = add("export", "Print the wallet's public data as JSON, and optionally export its keys", export_wallet);
  app->add_option("accounts", flags.accounts, "Accounts to export (addresses, IDs or names). Default: all");
  auto* keys_to =
      app->add_option("--keys-to", flags.keys_to, "Directory in which to write one encrypted key file per account");
  auto* file = app->add_option(
      "--keys-passphrase-file", flags.keys_passphrase.file,
      "File (mode 0600) with the passphrase that encrypts the exported keys. Default: prompt on the terminal");
  file->needs(keys_to);
  app->add_option("--keys-passphrase-fd", flags.keys_passphrase.descriptor,
                  "File descriptor from which to read the passphrase that encrypts the exported keys")
      ->needs(keys_to)
      ->excludes(file);
}

}  // namespace zef::cli
