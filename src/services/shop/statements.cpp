#include "shop/statements.h"

#include <algorithm>

#include "base/parallel.h"
#include "client/tags.h"
#include "protocol/verification.h"
#include "shop/operations.h"
#include "wallet/file/storage_failure.h"

namespace zef::shop {

using protocol::Uid;

namespace {

constexpr std::size_t statements_at_once = 16;

protocol::Balance genesis_balance(const protocol::Genesis& genesis, const Uid& account) {
  const bool is_in_genesis = account.depth() == 1 && account.parts().front() < genesis.accounts.size();
  return is_in_genesis ? genesis.accounts[account.parts().front()].balance.value() : 0;
}

}  // namespace

Result<void> Statements::start() {
  ShopFile::Positions known;
  for (const auto& [account, next] : accounts_.operations()) known[account.text()] = next;
  ZEF_TRY(file_.begin_statements(known));
  for (const auto& [account, custody] : accounts_.all()) {
    ZEF_TRY_ASSIGN(const auto& state, file_.statement(account.text()));
    if (state.is_open) recorded_[account] = state.operations;
    if (!state.is_open && state.is_backdated) backdated_.insert(account);
  }
  note_reward_accounts();
  changed_.set();
  scope_.spawn(keep());
  return {};
}

void Statements::note_reward_accounts() {
  const protocol::Network& network = session_.quorum->network();
  if (std::exchange(rewards_epoch_, network.epoch) == network.epoch) return;
  std::set<std::string> accounts;
  for (std::uint64_t epoch = 0; epoch <= network.epoch.value(); ++epoch)
    for (const protocol::ValidatorInfo& validator : network.in(protocol::Epoch(epoch)).committee.validators())
      accounts.insert(validator.reward_account.text());
  file_.set_reward_accounts(std::move(accounts));
}

std::vector<Uid> Statements::take_unopened() {
  std::vector<Uid> unopened;
  for (const auto& [account, next] : accounts_.operations())
    if (!is_open(account) && !is_lost(accounts_.all().at(account)) && taken_.insert(account).second)
      unopened.push_back(account);
  return unopened;
}

std::optional<Uid> Statements::missing_past() const {
  const auto found =
      std::ranges::find_if(backdated_, [&](const Uid& account) { return !is_lost(accounts_.all().at(account)); });
  return found == backdated_.end() ? std::nullopt : std::optional(*found);
}

Task<> Statements::wait_for_opening(Duration limit) { static_cast<void>(co_await opened_.wait_for(limit)); }

Result<AccountHistory> Statements::history_of(const Uid& account) {
  constexpr std::size_t all_entries = std::size_t{1} << 40U;
  wallet::Accounts& ours = session_.wallet->accounts();
  ZEF_TRY_ASSIGN(const auto& view, ours.view(account));
  ZEF_TRY_ASSIGN(auto& entries, ours.history(account, all_entries));
  AccountHistory history{.account = account, .opening = genesis_balance(session_.genesis, account)};
  for (; !entries.empty(); entries.pop_back()) {
    wallet::HistoryEntry& entry = entries.back();
    const protocol::SequenceNumber number = entry.sequence_number;
    const Microseconds time = entry.at_ms / 1000 * microseconds_per_second;
    if (entry.request) {
      if (number.value() == history.operations.size() && number < view.chain.next)
        history.operations.push_back(debits_of(session_.quorum->network(), *entry.request, time));
      continue;
    }
    client::Arrival arrival{.account = account,
                            .credit = {entry.sender, number, entry.amount},
                            .payments = std::move(entry.payments),
                            .ids = std::move(entry.ids),
                            .stated_at = entry.stated_at};
    history.credits.emplace_back(std::move(arrival), time);
  }
  return history;
}

Task<client::Outcome<void>> Statements::open(Uid account) {
  if (is_open(account) || !taken_.contains(account)) co_return client::Outcome<void>();
  ZEF_CO_TRY_ASSIGN(const auto& state, wallet::or_storage(file_.statement(account.text())));
  AccountHistory history{.account = account};
  if (!state.is_open) ZEF_CO_TRY_SET(history, wallet::or_storage(history_of(account)));
  if (!history.credits.empty()) {  // as any payment, they count only if the account is verified after they were read
    ZEF_CO_TRY_ASSIGN(const Custody custody, co_await accounts_.verify(account));
    if (is_lost(custody)) {
      taken_.erase(account);
      co_return client::Outcome<void>();
    }
  }
  unsaved_.push_back(std::move(history));
  changed_.set();
  co_return client::Outcome<void>();
}

Result<void> Statements::save_histories() {
  if (unsaved_.empty()) return {};
  ZEF_TRY(file_.open_statements(unsaved_, session_.loop.wall_now()));
  for (const AccountHistory& history : unsaved_) {
    ZEF_TRY_ASSIGN(const auto& state, file_.statement(history.account.text()));
    recorded_[history.account] = state.operations;
    backdated_.erase(history.account);
  }
  unsaved_.clear();
  opened_.set();
  opened_.reset();
  return {};
}

Task<> Statements::keep() {
  while (true) {
    co_await changed_.wait();
    changed_.reset();
    note_reward_accounts();
    if (const auto saved = save_histories(); !saved)
      digest_.warning("cannot store a statement; retrying", {{"why", saved.error().message}});
    std::vector<Uid> behind;
    for (const auto& [account, next] : accounts_.operations())
      if (is_open(account) && recorded_.at(account) < next) behind.push_back(account);
    const ItemFlow flow = [&](std::size_t i) { return update(behind[i]); };
    co_await in_parallel(session_.loop, behind.size(), statements_at_once, flow);
  }
}

Task<> Statements::update(Uid account) {
  if (!is_open(account)) co_return;
  if (const auto view = session_.wallet->accounts().view(account)) accounts_.note(*view);
  const auto known = accounts_.operations().find(account);
  if (known == accounts_.operations().end()) co_return;
  if (const auto added = co_await add_operations(account, known->second); !added)
    digest_.warning("a statement lacks operations; retrying",
                    {{"account", account.text()}, {"why", added.error().message}});
}

Task<client::Outcome<void>> Statements::add_operations(Uid account, std::uint64_t end) {
  std::uint64_t& recorded = recorded_.at(account);
  overdrawn_.erase(account);
  while (recorded < end) {
    const std::uint64_t first = recorded;
    ZEF_CO_TRY_ASSIGN(const auto& requests, co_await read_operations(session_, account, first, end));
    const WallTime now = session_.loop.wall_now();
    std::vector<Debits> operations;
    for (const protocol::Request& request : requests)
      operations.push_back(debits_of(session_.quorum->network(), request, microseconds_of(now)));
    ZEF_CO_TRY_SET(recorded, wallet::or_storage(file_.add_operations(account, first, std::move(operations),
                                                                     funded_below_[account], now)));
    if (recorded > first) on_added_();
    if (recorded < first + requests.size()) {
      overdrawn_.insert(account);
      break;
    }
    if (recorded < end) co_await sleep_for(session_.loop, Duration());  // requests are served meanwhile
  }
  co_return client::Outcome<void>();
}

}  // namespace zef::shop
