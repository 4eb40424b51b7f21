// `zef wallet adopt` and `zef wallet sync`: bring the wallet up to date with the validators.
#include <fmt/core.h>

#include "cli/wallet/commands.h"
#include "wallet/accounts/discovery.h"
#include "wallet/cheques/cheques.h"
#include "wallet/file/wallet_file.h"
#include "wallet_app/instance_text.h"
#include "wallet_app/order_text.h"
#include "wallet_app/orders.h"
#include "wallet_app/text.h"

namespace zef::cli {

using namespace terminal;
using namespace wallet_app;

namespace {

struct SyncFlags : AccountFlags {
  std::string label;
  bool all = false;
  bool watch_only = false;
  GroupOptions group;
};

Exit adopt_account(const SyncFlags& flags) {
  std::optional<protocol::Group> group;
  if (flags.group.given()) ZEF_TRY_SET(group, flags.group.parse());
  ZEF_TRY_ASSIGN(auto& session, WalletSession::open(flags, Reach::online, Keys::unlocked));
  ZEF_TRY_ASSIGN(const auto& uid, parse_account(flags.account));
  wallet::SharedAccounts shared(*session->wallet);
  ZEF_TRY_ASSIGN(const auto& adopted,
                 session->run("adopting the account", flags.watch_only ? shared.watch(uid, group, flags.label)
                                                      : group          ? shared.adopt(uid, *group, flags.label)
                                                              : session->wallet->accounts().adopt(uid, flags.label)));
  if (adopted.group && !flags.json)
    print_out("The account is shared; compare these keys with their holders. {}",
              group_text(*adopted.group, adopted.members));
  if (adopted.held() && !adopted.by_phrase)
    print_err("the recovery phrase does not cover account {0}; run 'zef wallet rotate {0}'\n", uid.text());
  return flags.print(json_with({{"ok", true}}, session->with_addresses(account_json(adopted))),
                     fmt::format("added account {} to this wallet\n", session->address(uid)));
}

using wallet::SyncReport;
using SyncOutcome = client::Outcome<SyncReport>;

// Accounts that turn up are appended to `uids`, and synchronised too.
void sync_all(WalletSession& session, std::vector<protocol::Uid>& uids, std::vector<SyncOutcome>& reports) {
  while (reports.size() < uids.size()) {
    const auto sync_one = [&](std::size_t i) { return session.wallet->accounts().sync(uids[reports.size() + i]); };
    for (const auto& one :
         session.run_each<SyncOutcome>("accounts synchronised", uids.size() - reports.size(), sync_one)) {
      if (!reports.emplace_back(*one)) continue;
      for (const protocol::Uid& found : reports.back()->found) {
        print_err("added account {} to this wallet; another copy of the wallet opened it or swapped for it\n",
                  found.text());
        uids.push_back(found);
      }
    }
  }
}

struct Finished {
  std::size_t count = 0;                    // executed
  codec::Json open = codec::Json::array();  // may still be executed
  codec::Json lost = codec::Json::array();  // another request has used the sequence number
  std::map<protocol::Uid, client::Failure> failures;
};

// A payment to a key is signed only after its opening, and so possibly in a later epoch.
bool is_proven(const protocol::Proof& proof, const protocol::Request& request) {
  const auto requests = protocol::form_of(proof);
  return requests && std::ranges::any_of(*requests, [&](const auto& item) {
           return item.request->sequence_number == request.sequence_number &&
                  item.request->operation == request.operation;
         });
}

// An order that cannot be completed concerns only its own account.
Result<Finished> finish_orders(WalletSession& session) {
  ZEF_TRY_ASSIGN(auto& views, session.wallet->accounts().all());
  std::erase_if(views, [](const wallet::AccountView& view) { return !view.pending; });
  const auto outcomes = session.run_each<client::Outcome<void>>(
      "unfinished operations completed", views.size(),
      [&](std::size_t i) { return session.wallet->accounts().finish_own(views[i].uid); });
  Finished finished;
  for (std::size_t i = 0; i < views.size(); ++i) {
    const protocol::Request request = views[i].sequel.value_or(*views[i].pending);
    if (!*outcomes[i]) finished.failures.emplace(views[i].uid, outcomes[i]->error());
    if (views[i].locked_into) continue;
    ZEF_TRY_ASSIGN(const auto& now, session.wallet->accounts().view(request.account));
    const auto proof = session.wallet->accounts().find_proof(request.account, request.sequence_number);
    if (now.pending && now.sequel.value_or(*now.pending).operation == request.operation) {
      finished.open.push_back(request_json(request));
    } else if (proof && is_proven(*proof, request)) {
      ++finished.count;
    } else {
      finished.lost.push_back(request_json(request));
      print_err("this order did not happen and never will: account {} {}; operation {}\n", request.account.text(),
                in_words(request.operation, session.currency), grouped(request.sequence_number.value()));
    }
  }
  return finished;
}

// A failure here leaves the other accounts to be synchronised, so it is only a warning.
void apply_decisions(WalletSession& session) {
  const auto applied = session.run("checking swaps and settlements", session.wallet->instances().finish_decided());
  if (!applied) return print_err("a swap or settlement could not be checked: {}\n", applied.error().message);
  for (const wallet::DriveReport& one : *applied)
    print_err("applied the decision on {}: {}\n", one.instance.text(), in_words(one.decided));
}

// Completes interrupted claims and cancellations. A failure is only a warning.
void finish_cheques(WalletSession& session) {
  using Kind = wallet::ChequeEnd::Kind;
  wallet::Cheques cheques(*session.wallet);
  const auto ends = session.run("completing claims and cancellations", cheques.finish_pending());
  if (!ends) return print_err("a claim or cancellation of a cheque is still unfinished: {}\n", ends.error().message);
  for (const wallet::ChequeEnd& end : *ends)
    print_err("cheque {}, whose claim or cancellation was interrupted, {}\n", end.request.account.text(),
              end.returned_to || end.kind == Kind::refunded ? "went back to its writer"
              : end.kind == Kind::ours                      ? "is now an account of this wallet"
              : end.kind == Kind::spent                     ? "was spent by a holder of its link"
                                                            : "was claimed by another wallet");
}

// Appends the accounts that it adds to `uids`.
wallet::Discovery discover_accounts(WalletSession& session, bool all, std::vector<protocol::Uid>& uids) {
  constexpr std::size_t named_max = 20;
  const auto found = session.run("searching for accounts", session.wallet->accounts().discover(all));
  wallet::Discovery discovery = found.value_or(wallet::Discovery{.coverage = client::Coverage::partial});
  for (std::size_t i = 0; i < std::min(discovery.added.size(), named_max); ++i)
    print_err("added account {} to this wallet; it belongs to one of the wallet's keys\n", discovery.added[i].text());
  if (discovery.added.size() > named_max)
    print_err("added {}\n", counted(discovery.added.size() - named_max, "more account"));
  for (const protocol::Uid& uid : discovery.moved)
    print_err("moved account {} from a key of an old recovery phrase to the current one\n", uid.text());
  for (const auto& [uid, why] : discovery.exposed)
    print_err("warning: an old recovery phrase still controls account {}: {}\n", uid.text(), why.message);
  for (const protocol::Uid& uid : discovery.added) {
    if (const auto view = session.wallet->accounts().view(uid); view && !view->by_phrase)
      print_err("the recovery phrase does not cover account {0}; run 'zef wallet rotate {0}'\n", uid.text());
    uids.push_back(uid);
  }
  return discovery;
}

// A history can show that another copy has used further keys, after which it may have handed out more.
Result<wallet::Discovery> sync_wallet(WalletSession& session, bool all, std::vector<protocol::Uid>& uids,
                                      std::vector<SyncOutcome>& reports) {
  ZEF_TRY_ASSIGN(const auto& views, session.wallet->accounts().all());
  for (const wallet::AccountView& view : views) uids.push_back(view.uid);
  wallet::Discovery discovery;
  bool is_due = true;
  for (std::size_t round = 0; is_due && round < wallet::discovery_rounds_max; ++round) {
    const auto added = std::exchange(discovery, discover_accounts(session, all, uids)).added;
    discovery.added.insert(discovery.added.begin(), added.begin(), added.end());
    ZEF_TRY_ASSIGN(const auto searched, session.wallet->file().next_phrase_key());
    sync_all(session, uids, reports);
    ZEF_TRY_ASSIGN(const auto known, session.wallet->file().next_phrase_key());
    is_due = known > searched;
  }
  if (is_due) discovery.coverage = client::Coverage::partial;
  warn_of_undiscovered(discovery);
  return discovery;
}

Exit sync(const SyncFlags& flags) {
  ZEF_TRY_ASSIGN(auto& session, WalletSession::open(flags, Reach::online, Keys::unlocked));
  ZEF_TRY_ASSIGN(auto& uids, parse_account_list(flags.accounts));
  ZEF_TRY_ASSIGN(const auto& finished, finish_orders(*session));
  if (finished.count > 0) print_err("unfinished operations completed first: {}\n", finished.count);
  apply_decisions(*session);
  finish_cheques(*session);
  codec::Json search = codec::Json::object();
  std::vector<SyncOutcome> reports;
  if (uids.empty()) {
    ZEF_TRY_ASSIGN(const auto& discovery, sync_wallet(*session, flags.all, uids, reports));
    if (uids.empty() && discovery.coverage == client::Coverage::partial)
      return reject({client::FailureKind::unavailable, "no quorum responded; check that the network is running"});
    search = json_with({{"added", codec::to_json(discovery.added)}}, discovery_json(discovery));
  } else {
    sync_all(*session, uids, reports);
  }

  codec::Json accounts = codec::Json::array();
  TextTable table({{"account"},
                   {"balance", true},
                   {"new credits", true},
                   {"new operations", true},
                   {"validators with unverified credits", true}});
  for (const auto& [account, why] : finished.failures) {
    if (const auto asked = std::ranges::find(uids, account); asked != uids.end())
      reports[static_cast<std::size_t>(asked - uids.begin())] = std::unexpected(why);
    else
      print_err("warning: account {}: {}\n", account.text(), why.message);
  }
  const client::Failure* failure = nullptr;
  for (std::size_t i = 0; i < uids.size(); ++i) {
    const SyncOutcome& one = reports[i];
    const std::string uid = uids[i].text();
    if (!one) {
      failure = &one.error();
      print_err("zef: account {}: {}\n", uid, in_words(*failure));
      accounts.push_back({{"account", uid}, {"error", failure->message}});
      continue;
    }
    ZEF_TRY_ASSIGN(const auto& view, session->wallet->accounts().view(uids[i]));
    const bool is_gone = !view.is_ours() && !view.chain.closed;
    if (view.outvoted)
      print_err(
          "warning: account {0} belongs to a group that this wallet has not accepted; check its members with 'zef "
          "wallet "
          "show {0}', and run 'zef wallet adopt {0}' only if you trust them\n",
          uid);
    accounts.push_back(json_with(
        session->with_addresses({{"account", uid}, {"given_away", is_gone}}),
        members_json<&SyncReport::balance, &SyncReport::received, &SyncReport::executed, &SyncReport::unverified>(
            *one)));
    table.add({uid, is_gone ? "given away" : flags.currency.format(one->balance), grouped(one->received),
               grouped(one->executed), grouped(one->unverified)});
  }
  codec::Json json = {{"ok", failure == nullptr},
                      {"finished", finished.count},
                      {"open", finished.open},
                      {"lost", finished.lost},
                      {"accounts", std::move(accounts)}};
  if (failure != nullptr) json.update({{"error", client::to_string(failure->kind)}, {"message", failure->message}});
  flags.print(json_with(std::move(json), search), table.text());
  if (const auto phrase = session->wallet->keys().check_phrase(); !phrase)
    print_err("warning: {}\n", phrase.error().message);
  return failure != nullptr ? wallet_app::exit_code_for(failure->kind) : ExitCode::ok;
}

}  // namespace

void add_wallet_sync(Program& program, CLI::App& wallet) {
  auto [flags, add] = wallet_commands<SyncFlags>(program, wallet);
  CLI::App* app = add("adopt",
                      "Add an account that a key of this wallet owns, alone or in a group. --member and --threshold "
                      "are needed only for a group that the ledger does not record",
                      adopt_account);
  app->add_option("account", flags.account, "ID of the account to add")->required();
  app->add_option("--label", flags.label, "Name for the account in this wallet");
  app->add_flag("--watch-only", flags.watch_only,
                "Add an account whose keys are offline. Its commands then write unsigned orders with --out");
  flags.group.add_to(*app);

  app = add("sync",
            "Bring the wallet up to date with the validators. Completes unfinished operations, adds accounts that "
            "belong to the wallet's keys, and fetches and verifies new operations and received payments",
            sync);
  auto* named =
      app->add_option("accounts", flags.accounts,
                      "Accounts to synchronise (addresses, IDs or names). Default: all, after a search for new ones");
  app->add_flag("--all", flags.all, std::string("Search 1,000 unused keys instead of 20. ") + all_accounts_help)
      ->excludes(named);
}

}  // namespace zef::cli
