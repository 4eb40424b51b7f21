#include "shop/served_accounts.h"

#include <fmt/format.h>

#include "base/log.h"
#include "base/parallel.h"

namespace zef::shop {

using protocol::Uid;

namespace {

constexpr std::size_t custody_checks_at_once = 64;
constexpr std::string_view served_setting = "accounts";  // each UID between spaces

}  // namespace

std::unexpected<rest::Problem> not_served(const Uid& account) {
  return rest::problem(
      404, "NotFound",
      fmt::format("account {} is closed, is ignored, is shared and not adopted, or does not belong to this wallet",
                  account.text()));
}

std::string loss_message(const std::map<Uid, Custody>& accounts) {
  constexpr std::size_t named_max = 32;
  std::string losses;
  std::size_t count = 0;
  for (const auto& [account, custody] : accounts)
    if (is_lost(custody) && ++count <= named_max)
      losses += fmt::format("{}{} account {}", count > 1 ? ", " : "", name_of(custody), account.text());
  if (count == 0) return {};
  if (count > named_max) losses += fmt::format(" and {} more, which the service log names", count - named_max);
  return fmt::format(
      "another wallet has {}, so this wallet cannot spend payments to {}. If you ran 'zef wallet rekey' in a copy, or "
      "restored a backup from before a rekey, serve the wallet that has the new phrase. After a theft, stop the server "
      "and run 'zef wallet rekey'. If you shared an account or gave a watch-only one another key, stop the server and "
      "adopt it again. Only if you gave away or closed an account, restart with --ignore-account ACCOUNT",
      losses, count > 1 ? "them" : "it");
}

bool ServedAccounts::was_served(const Uid& account) const {
  return saved_.contains(fmt::format(" {} ", account.text()));
}

Result<void> ServedAccounts::load() {
  ZEF_TRY_SET(saved_, file_.setting(served_setting));
  ZEF_TRY_ASSIGN(const auto& lost, session_.wallet->accounts().lost_accounts());
  for (const wallet::AccountView& view : lost)
    if (was_served(view.uid) && !ignored_.contains(view.uid)) record(view.uid, custody_of(view));
  return add_found();
}

Result<void> ServedAccounts::add_found(const std::optional<Uid>& invoiced) {
  ZEF_TRY_ASSIGN(const auto& views, session_.wallet->accounts().all());
  const bool only_watches = std::ranges::all_of(views, &wallet::AccountView::watched);
  for (const wallet::AccountView& view : views) {
    if (is_lost(custody_of(view)) || ignored_.contains(view.uid) || accounts_.contains(view.uid)) continue;
    if (!view.watched || only_watches || view.uid == invoiced || was_served(view.uid))
      accounts_.emplace(view.uid, custody_of(view));
  }
  for (const wallet::AccountView& view : views) note(view);
  return save();
}

void ServedAccounts::note(const wallet::AccountView& view) {
  if (!view.announced || !accounts_.contains(view.uid) || is_lost(custody_of(view))) return;
  std::uint64_t& known = operations_[view.uid];
  known = std::max(known, view.chain.next.value());
}

Result<void> ServedAccounts::save() {
  std::string list = " ";
  for (const auto& [account, custody] : accounts_) list += account.text() + " ";
  if (list == saved_) return {};
  ZEF_TRY(file_.set(served_setting, list));
  saved_ = std::move(list);
  return {};
}

std::optional<Custody> ServedAccounts::custody(const Uid& account) const {
  const auto found = accounts_.find(account);
  return found == accounts_.end() ? std::nullopt : std::optional(found->second);
}

void ServedAccounts::record(const Uid& account, Custody custody) {
  if (std::exchange(accounts_[account], custody) == custody) return;
  if (is_lost(custody))
    log::error("shop", "{}", loss_message({{account, custody}}));
  else
    log::warning("shop", "account {} has a new owner, and is {}", account.text(),
                 custody == Custody::shared    ? "shared with a group that includes this wallet"
                 : custody == Custody::watched ? "watched again"
                                               : "this wallet's again");
}

void ServedAccounts::record(const Uid& account, const Holding& holding) {
  record(account, holding.custody);
  if (const auto known = operations_.find(account); known != operations_.end() && !is_lost(accounts_.at(account)))
    known->second = std::max(known->second, holding.next.value());
}

Task<> ServedAccounts::check(Uid account) {
  const auto holding = co_await check_.read(account);
  if (!holding) co_return;
  record(account, *holding);
  // Other wallets make the refunds of such an account. The next check retries a failure.
  const bool others_sign = holding->custody == Custody::shared || holding->custody == Custody::watched;
  if (others_sign && !co_await refunds_.update(account, holding->next)) co_return;
  checked_at_[account] = holding->next;
}

Task<> ServedAccounts::check_each(std::vector<Uid> accounts) {
  const ItemFlow flow = [&](std::size_t i) { return check(accounts[i]); };
  co_await in_parallel(session_.loop, accounts.size(), custody_checks_at_once, flow);
}

Task<> ServedAccounts::check_all() {
  std::vector<Uid> accounts;
  for (const auto& [account, custody] : accounts_) accounts.push_back(account);
  return check_each(std::move(accounts));
}

void ServedAccounts::note_next(const Uid& account, protocol::SequenceNumber next) {
  const auto checked = checked_at_.find(account);
  if (checked == checked_at_.end() || checked->second != next) changed_.insert(account);
}

Task<> ServedAccounts::check_changed() {
  const std::set<Uid> accounts = std::exchange(changed_, {});
  return check_each({accounts.begin(), accounts.end()});
}

Task<client::Outcome<Custody>> ServedAccounts::verify(Uid account) {
  ZEF_CO_TRY_ASSIGN(const Holding holding, co_await check_.read_settled(account));
  record(account, holding);
  if (!is_lost(holding.custody)) ZEF_CO_TRY(co_await refunds_.update(account, holding.next));
  co_return accounts_.at(account);
}

}  // namespace zef::shop
