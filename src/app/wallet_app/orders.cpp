#include "wallet_app/orders.h"

#include <fmt/core.h>
#include <unistd.h>

#include "wallet_app/order_text.h"
#include "wallet_app/owner_keys.h"
#include "wallet_app/text.h"

namespace zef::wallet_app {

using namespace terminal;

namespace {

// An order that waits for approvals may be the only copy of them, and any other file is none of this command's.
Result<void> check_order_path(WalletSession& session, const std::filesystem::path& path) {
  std::error_code ignored;
  const std::filesystem::path directory = path.has_parent_path() ? path.parent_path() : ".";
  if (!std::filesystem::is_directory(directory, ignored))
    return invalid_usage("--out: there is no directory {}", directory.string());
  if (!std::filesystem::exists(std::filesystem::symlink_status(path, ignored))) return {};
  if (const auto order = client::read_order_file(path, session.network.id)) {
    wallet::SharedAccounts shared(*session.wallet);
    const auto dispensable = session.run("checking the existing order", shared.is_dispensable(*order));
    if (!dispensable) return std::unexpected(client::as_error(dispensable.error()));
    if (*dispensable) return {};
    if (order->is_complete())
      return fail(ErrorKind::refused, fmt::format("{0} already exists, and is signed; submit it first with 'zef wallet "
                                                  "approve {0}', or choose another --out",
                                                  path.string()));
  }
  return fail(ErrorKind::refused,
              fmt::format("{} already exists, and is neither a finished order nor one that this wallet has approved; "
                          "choose another --out",
                          path.string()));
}

}  // namespace

CLI::Option* GroupOptions::add_to(CLI::App& app) {
  CLI::Option* member = app.add_option(
      "--member", members, "Public key (from 'zef wallet key') or key file of one of the group's 2 to 16 members");
  app.add_option("--threshold", threshold, "Number of members who must approve each operation, from 1 to all of them");
  return member;
}

Result<protocol::Group> GroupOptions::parse() const {
  if (members.empty() || !threshold) return invalid_usage("a group needs --member for each key, and --threshold");
  ZEF_TRY_ASSIGN(auto& keys, parse_keys("--member", members));
  return group_from(std::move(keys), *threshold);
}

Result<std::vector<protocol::PublicKey>> parse_keys(std::string_view flag, const std::vector<std::string>& texts) {
  std::vector<protocol::PublicKey> keys;
  for (const std::string& text : texts) ZEF_TRY_SET(keys.emplace_back(), attributed_to(flag, parse_key(text)));
  return keys;
}

Result<protocol::Group> group_from(std::vector<protocol::PublicKey> keys, std::size_t threshold) {
  auto group = protocol::make_group(std::move(keys), threshold);
  if (!group) return fail(ErrorKind::invalid_input, std::move(group.error()));
  return std::move(*group);
}

void OrderOptions::add_to(CLI::App& app) {
  CLI::Option* file = add_nonempty(app, "--out", out,
                                   "For a shared or watch-only account: write the operation to this order file, "
                                   "which the keys' holders pass to 'zef wallet approve'");
  app.add_flag("--instead", instead_help)->needs(file);
}

std::filesystem::path second_order_path(const std::filesystem::path& first) {
  return std::filesystem::path(first).replace_extension(".2" + first.extension().string());
}

void print_resumed(const protocol::Request& request) {
  print_err("this command repeats the unfinished operation {} of account {}, so it does not sign a second one\n",
            grouped(request.sequence_number.value()), request.account.text());
}

Resumed resume_repeated(WalletSession& session, const protocol::Uid& account, const Repeats& repeats) {
  wallet::Accounts& accounts = session.wallet->accounts();
  ZEF_TRY_ASSIGN(const auto& unfinished, accounts.unfinished(account));
  if (!unfinished || unfinished->may_have_reference || !repeats(*unfinished)) return std::nullopt;
  ZEF_TRY_ASSIGN(auto& done, session.run("completing the unfinished operation", accounts.resume(unfinished->request)));
  if (!done) return std::nullopt;
  print_resumed(done->request);
  return std::move(*done);
}

namespace {

Result<bool> decide_on_order(const wallet::AccountView& view, const OrderOptions& options) {
  const std::string account = view.uid.text();
  if (!view.watched && !view.held() && !view.chain.closed)
    return std::unexpected(
        client::as_error({client::FailureKind::not_owner,
                          fmt::format("account {} now belongs to another key, or to a group without a key of this "
                                      "wallet; if its keys are offline, run 'zef wallet adopt --watch-only'",
                                      account)}));
  if (!view.watched && !view.needs_approvals()) {
    if (view.owned && !options.out.empty())
      return invalid_usage("account {} is not shared; omit --out to execute the operation", account);
    if (view.group && !options.out.empty())
      print_err("this wallet's keys reach the threshold, so no order file is written\n");
    return false;
  }
  const std::string kind =
      view.watched ? "watch-only"
                   : fmt::format("shared, and each operation needs the approval of {} members", view.group->threshold);
  if (!options.unsupported.empty()) return invalid_usage("account {} is {}; {}", account, kind, options.unsupported);
  if (options.out.empty())
    return invalid_usage("account {} is {}; add --out FILE to write an order for {}", account, kind,
                         view.watched ? "its keys" : "them");
  return true;
}

}  // namespace

Result<bool> needs_order(WalletSession& session, const protocol::Uid& account, const OrderOptions& options,
                         bool dry_run) {
  ZEF_TRY_ASSIGN(const auto& stored, session.wallet->accounts().view(account));
  if (!stored.group && !stored.watched && options.out.empty()) return false;
  wallet::SharedAccounts shared(*session.wallet);
  const auto view = session.run("querying the account", dry_run ? shared.peek(account) : shared.refresh(account));
  if (!view) return std::unexpected(client::as_error(view.error()));
  return decide_on_order(*view, options);
}

Exit write_orders(WalletSession& session, const WalletFlags& flags, const OrderOptions& options,
                  const protocol::Uid& account, const client::Outcome<std::vector<wallet::Step>>& steps,
                  const codec::Json& more, const std::string& note) {
  if (!steps) return reject(steps.error());
  std::vector<std::filesystem::path> paths{options.out};
  if (steps->size() > 1) paths.push_back(second_order_path(options.out));
  ZEF_CHECK(paths.size() == steps->size());
  for (const auto& path : paths) ZEF_TRY(check_order_path(session, path));
  wallet::SharedAccounts shared(*session.wallet);
  ZEF_TRY_ASSIGN(const auto& warnings, session.query("checking the account", shared.proposal_warnings(account)));
  for (const std::string& warning : warnings) print_err("warning: {}\n", warning);
  ZEF_TRY_ASSIGN(const auto& view, session.wallet->accounts().view(account));
  if (!warnings.empty() && !view.watched && !flags.json && ::isatty(STDIN_FILENO) != 0)
    ZEF_TRY(confirm("Approve this order? An approval cannot be withdrawn.", "approve it"));
  auto orders = session.run("preparing the order", shared.propose(account, *steps));
  if (!orders) return reject(in_currency(orders.error(), flags.currency));
  codec::Json files = codec::Json::array();
  codec::Json written = codec::Json::array();
  std::string text;
  for (std::size_t i = 0; i < paths.size(); ++i) {
    client::DraftOrder& order = (*orders)[i];
    ZEF_TRY(client::write_order_file(paths[i], order, session.network.id));
    files.push_back(paths[i].string());
    written.push_back(order_json(session.network.id, order));
    text += fmt::format("wrote {}: operation {} of account {} {}\n", paths[i].string(),
                        grouped(order.request.sequence_number.value()), session.address(account),
                        in_words(order.request.operation, flags.currency));
  }
  if (orders->back().new_group) text += "\nthe new group: " + group_text(*orders->back().new_group) + "\n";
  text += waiting_text(orders->front());
  for (std::size_t i = 0; i < paths.size(); ++i)
    text += view.watched
                ? fmt::format("next, on the machine with the key: zef wallet approve --offline {}\n", paths[i].string())
                : fmt::format("{} zef wallet approve {}\n",
                              i == 0 ? "next, other members run:" : "once that is executed:  ", paths[i].string());
  codec::Json json = json_with({{"ok", true}, {"state", "waiting"}}, written.front());
  json["warnings"] = warnings;
  json["files"] = std::move(files);
  json["orders"] = std::move(written);
  return flags.print(json_with(std::move(json), more), text + note);
}

}  // namespace zef::wallet_app
