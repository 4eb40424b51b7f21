#include "demo/demo_steps.h"

#include <fmt/core.h>

#include <csignal>

#include "base/parallel.h"
#include "client/tags.h"
#include "crypto/sealed.h"
#include "demo/network_check.h"
#include "demo/results.h"
#include "ledger/map/shard_map.h"
#include "protocol/effects.h"
#include "store/open_store.h"
#include "wallet/wallet.h"

namespace zef::demo {

using namespace terminal;
using namespace localnet;

namespace {

using namespace std::chrono_literals;
using namespace protocol;

constexpr Duration arrival_time_max = 20s;   // for an effect to arrive
constexpr Duration catch_up_time_max = 60s;  // for a validator to catch up
constexpr Duration restart_time_max = 60s;   // for processes to serve again
constexpr Duration poll_period = 20ms;
constexpr std::size_t payments_at_once = 96;  // each of another account
constexpr std::size_t batch_size = 50;
constexpr std::size_t payments_while_down = 20;

std::vector<Payment> one_payment(const Uid& to, std::uint64_t amount) {
  return {Payment{Account{to}, Amount(amount), {}}};
}

}  // namespace

bool DemoResults::all_held() const {
  return payment_ok && batch_ok && child_ok && rotation_ok && double_spend_refused && swap_ok && settlement_ok &&
         way_out_ok && validator_down_ok && killed_worker_ok && quiet && supply_ok && heads_equal && balances_equal &&
         nothing_lost && elastic_ok && problems.empty();
}

// ---- the book

DemoBook::DemoBook(const Genesis& genesis, const Network& network) : network_(&network) {
  for (std::uint64_t i = 0; i < genesis.accounts.size(); ++i)
    balances_[Uid::genesis(i)] = static_cast<Balance>(genesis.accounts[i].balance.value());
  for (const ValidatorInfo& validator : genesis.validators) ++shares_of_[validator.reward_account];
}

void DemoBook::enter(const Request& executed) {
  const Amount fee = fee_of(*network_, executed);
  const auto spent = amount_spent(executed);
  ZEF_CHECK(spent);
  balances_[executed.account] -= static_cast<Balance>(spent->value()) + static_cast<Balance>(fee.value());
  share_ += static_cast<Balance>(fee.value() / network_->committee.size());
  for (const Effect& effect : effects_of(executed, hash_of(network_->id, executed)))
    if (!std::holds_alternative<Start>(effect))  // an instance is no account
      balances_[target_of(effect)] += static_cast<Balance>(amount_of(effect).value());
}

Balance DemoBook::balance(const Uid& account) const {
  const auto found = balances_.find(account);
  const auto shares = shares_of_.find(account);
  return (found == balances_.end() ? 0 : found->second) +
         (shares == shares_of_.end() ? 0 : share_ * static_cast<Balance>(shares->second));
}

std::vector<Uid> DemoBook::accounts() const {
  std::vector<Uid> accounts;
  for (const auto& [uid, balance] : balances_) accounts.push_back(uid);
  return accounts;
}

// ---- helpers

Demo::Demo(net::Loop& loop, LocalNetwork& network, client::QuorumDriver& quorum, wallet::Wallet& wallet,
           std::uint64_t payments, Print print)
    : loop_(loop),
      network_(network),
      quorum_(quorum),
      wallet_(wallet),
      payments_(payments),
      print_(std::move(print)),
      book_(network.genesis(), network.network()) {}

Uid Demo::account(std::uint64_t index) const { return Uid::genesis(index % network_.settings().accounts); }
std::string Demo::name_of(std::size_t validator) const { return network_.genesis().validators[validator].name; }

bool Demo::holds(bool condition, std::string otherwise) {
  if (!condition) {
    print_("   FAILED: " + otherwise);
    results_.problems.push_back(std::move(otherwise));
  }
  return condition;
}

void Demo::enter(const Request& executed) {
  book_.enter(executed);
  ++results_.operations;
}

bool Demo::done(const client::Outcome<client::Completed>& outcome, const std::string& what) {
  if (outcome) enter(outcome->request);
  return succeeded(outcome, what + ": ");
}

Task<bool> Demo::pay(Uid from, std::vector<client::Payment> payments) {
  const auto outcome = co_await wallet::completed(wallet_.payments().pay({from, std::move(payments)}));
  if (!done(outcome, "payment from account " + from.text())) co_return false;
  print_(fmt::format("   the payment is final; fee {}",
                     currency_.format(client::fee_with_tag(outcome->fee, outcome->request.operation).value())));
  co_return true;
}

Task<bool> Demo::wait_for_balance(Uid account) {
  const MonotonicTime give_up = loop_.now() + arrival_time_max;
  while (true) {
    const auto summary = co_await quorum_.query_account(account);
    if (summary && summary->balance == book_.balance(account)) co_return true;
    if (loop_.now() >= give_up)
      co_return holds(false, fmt::format("account {} did not reach the expected balance of {}", account.text(),
                                         currency_.format(book_.balance(account))));
    co_await sleep_for(loop_, poll_period);
  }
}

Task<bool> Demo::wait_for_catch_up(Uid account) {
  const MonotonicTime give_up = loop_.now() + catch_up_time_max;
  while (true) {
    const auto agreeing = co_await quorum_.catch_up(account);
    if (agreeing && *agreeing == network_.size()) co_return true;
    if (loop_.now() >= give_up)
      co_return holds(false, fmt::format("some validators did not catch up on account {}", account.text()));
    co_await sleep_for(loop_, poll_period);
  }
}

Task<void> Demo::settle(Uid account) { co_await wait_for_catch_up(account); }

// From the shard map of the first validator's store: all have the same, as they have the same workers.
Task<std::map<Uid, std::string>> Demo::workers_of_accounts() {
  std::map<Uid, std::string> workers;
  store::OpenOptions options;
  options.file.threads = 1;
  auto opened = store::open_store(loop_, network_.directory().store_url(0), options);
  if (!succeeded(opened)) co_return workers;
  const auto map = co_await ledger::read_map(loop_, **opened);
  if (!succeeded(map)) co_return workers;
  for (const Uid& uid : book_.accounts()) {
    const ledger::WorkerId owner = map->entries[shard_of(uid).value()].owner;
    for (const ledger::WorkerHead& head : map->workers)
      if (head.worker == owner) workers[uid] = head.name;
  }
  co_return workers;
}

// ---- the steps

Task<void> Demo::run() {
  co_await pay_across_workers();
  co_await pay_many_at_once();
  co_await open_child();
  co_await rotate_key();
  co_await spend_twice();
  co_await swap_accounts();
  co_await settle_together();
  co_await get_out_of_waiting();
  co_await go_on_without_a_validator();
  co_await kill_a_worker();
  co_await compare_validators();
  print_("12. Elasticity: a separate validator grows with its load, and then scales to zero.");
  results_.elastic_ok = succeeded(co_await show_elasticity(loop_, print_));
}

Task<void> Demo::pay_across_workers() {
  const auto workers = co_await workers_of_accounts();
  if (workers.empty()) co_return;
  const Uid from = account(0);
  Uid to = account(1);
  for (std::uint64_t i = 1; i < network_.settings().accounts && workers.at(to) == workers.at(from); ++i)
    to = account(i);
  constexpr std::uint64_t amount = 25 * demo_coin;
  print_(fmt::format("1. Payment across workers: account {} (on {}) pays {} to account {} (on {}).", from.text(),
                     workers.at(from), currency_.format(amount), to.text(), workers.at(to)));
  results_.payment_ok =
      co_await pay(from, one_payment(to, amount)) && co_await wait_for_balance(to) && co_await wait_for_balance(from);
  if (results_.payment_ok)
    print_(fmt::format("   account {} now holds {}, confirmed by a quorum", to.text(),
                       currency_.format(book_.balance(to))));
}

Task<void> Demo::pay_many_at_once() {
  print_(
      fmt::format("2. Batch: one transfer with {} payments, from account 1 to {} accounts.", batch_size, batch_size));
  std::vector<Payment> payments;
  for (std::size_t i = 0; i < batch_size; ++i)
    payments.push_back(Payment{Account{account(10 + i)}, Amount((1 + i) * demo_coin / 10), {}});
  results_.batch_ok = co_await pay(account(1), payments);
  for (std::size_t i = 0; i < batch_size && results_.batch_ok; ++i)
    results_.batch_ok = co_await wait_for_balance(account(10 + i));
  if (results_.batch_ok) print_("   all recipients were credited");
}

Task<void> Demo::open_child() {
  constexpr std::uint64_t funding = 50 * demo_coin;
  print_(fmt::format("3. New account: account 2 opens a child account with its own key and a balance of {}.",
                     currency_.format(funding)));
  const auto opened = co_await wallet_.accounts().open_account(account(2), Amount(funding), "child of 2");
  if (!succeeded(opened, "opening a child account: ")) co_return;
  enter(opened->completed.request);
  print_(
      fmt::format("   account {} is open; it pays {} to account 3", opened->uid.text(), currency_.format(demo_coin)));
  results_.child_ok = co_await wait_for_balance(opened->uid) &&
                      co_await pay(opened->uid, one_payment(account(3), demo_coin)) &&
                      co_await wait_for_balance(opened->uid);
}

Task<void> Demo::rotate_key() {
  print_("4. Key rotation: account 4 replaces its key, and an attacker tries the old one.");
  const crypto::SecretBytes passphrase(16);
  const auto sealed = wallet_.accounts().export_key(account(4), passphrase, crypto::seal_parameters_min);
  if (!succeeded(sealed)) co_return;
  const auto old_key = crypto::open_sealed(*sealed, passphrase);
  if (!holds(old_key.has_value(), "cannot decrypt the exported key")) co_return;
  if (!done(co_await wallet_.accounts().rotate(account(4)), "rotating a key")) co_return;
  if (!co_await pay(account(4), one_payment(account(5), 1'000))) co_return;
  if (!co_await wait_for_catch_up(account(4))) co_return;
  const auto view = wallet_.accounts().view(account(4));
  if (!holds(view.has_value(), "the wallet is missing an account")) co_return;
  Transfer theft{{Payment{Account{account(6)}, Amount(1'000), {}}}};
  const auto answers = co_await ask_all_validators(
      quorum_, sign_order(network_.network(), *old_key,
                          {first_epoch, view->uid, view->chain.next, view->chain.head, std::move(theft)}));
  results_.rotation_ok = holds(answers.refused == network_.size(),
                               fmt::format("{} validators accepted the old key", answers.votes.size()));
  if (results_.rotation_ok)
    print_(fmt::format("   the new key works; all {} validators refuse the old one", answers.refused));
}

Task<void> Demo::spend_twice() {
  print_(
      "5. Double spend: an owner signs two payments with one sequence number and sends them to different validators.");
  const auto key = crypto::SigningKey::generate();
  const auto opened =
      co_await wallet_.accounts().open_account(account(5), Amount(100'000), "dishonest", key.public_key());
  if (!succeeded(opened, "opening an account: ")) co_return;
  enter(opened->completed.request);
  const Uid cheat = opened->uid;
  if (!co_await wait_for_catch_up(cheat) || !co_await wait_for_balance(cheat)) co_return;
  const auto summary = co_await quorum_.query_account(cheat);
  if (!succeeded(summary)) co_return;

  std::vector<RequestOrder> orders;
  for (const std::uint64_t to : {7, 8}) {
    Transfer transfer{{Payment{Account{account(to)}, Amount(90'000), {}}}};
    orders.push_back(
        sign_order(network_.network(), key, {first_epoch, cheat, summary->next, summary->head, std::move(transfer)}));
  }
  auto tried = co_await try_double_spend(quorum_, orders[0], orders[1]);
  print_(
      fmt::format("   votes for the first: {}; for the second: {}; {} validators refused the second because another "
                  "request is pending",
                  tried.first.votes.size(), tried.second.votes.size(), tried.second.refused_as_pending));
  const bool one_only = holds(tried.certificate.has_value() && !tried.second_certified &&
                                  tried.second.refused_as_pending == tried.first.votes.size(),
                              "a double spend was not refused");
  if (!one_only) co_return;
  const auto executed = co_await quorum_.execute(std::move(*tried.certificate));
  if (!succeeded(executed)) co_return;
  enter(orders[0].request);
  if (!co_await wait_for_catch_up(cheat)) co_return;
  const auto again = co_await ask_all_validators(quorum_, orders[1]);
  results_.double_spend_refused =
      holds(again.votes.empty() && again.refused == network_.size(), "the second payment received a vote later") &&
      co_await wait_for_balance(account(7)) && co_await wait_for_balance(account(8));
  if (results_.double_spend_refused) print_("   the first payment is final; the second can never be certified");
}

Task<void> Demo::pay_without_a_validator(std::size_t index) {
  const auto outcome = co_await wallet::completed(
      wallet_.payments().pay({account(20 + index), one_payment(account(60 + index), 10 + index)}));
  confirmed_down_ += done(outcome, "a payment while a validator is down");
}

Task<void> Demo::go_on_without_a_validator() {
  const std::size_t victim = network_.size() - 1;
  print_(fmt::format("9. Validator crash: all processes of {} are killed, and {} payments are made without it.",
                     name_of(victim), payments_while_down));
  co_await network_.stop_validator(victim, SIGKILL);
  const MonotonicTime began = loop_.now();
  co_await in_parallel(loop_, payments_while_down, payments_while_down / 2,
                       [this](std::size_t i) { return pay_without_a_validator(i); });
  print_(fmt::format("   {} confirmed by the other {} validators in {:.1f} s; restarting {}", confirmed_down_,
                     network_.size() - 1, seconds_since(loop_, began), name_of(victim)));
  const auto started = co_await network_.start_validator(victim);
  if (!succeeded(started)) co_return;
  bool up_to_date = true;
  for (std::size_t i = 0; i < payments_while_down && up_to_date; ++i)
    up_to_date = co_await wait_for_catch_up(account(20 + i));
  results_.validator_down_ok = confirmed_down_ == payments_while_down && up_to_date;
  if (results_.validator_down_ok) print_("   the validator caught up from the clients' certificates");
}

// A payment that reaches no quorum in time stays pending in the wallet, and is retried.
Task<void> Demo::pay_one_of_many(std::size_t index, Progress& progress) {
  constexpr int tries_max = 3;
  const Uid from = account(index);
  const Uid to = account(index + 1 + index % 37);
  auto outcome = co_await wallet::completed(wallet_.payments().pay({from, one_payment(to, 1 + index % 100)}));
  std::optional<Request> paid = outcome ? std::optional(outcome->request) : std::nullopt;
  if (!outcome) {
    const auto before = wallet_.accounts().view(from);
    const auto pending = before ? before->pending : std::nullopt;
    for (int tries = 0; pending && !paid && tries < tries_max; ++tries) {
      co_await wallet_.accounts().finish_pending();
      const auto after = wallet_.accounts().view(from);
      if (after && !after->pending && after->chain.next > pending->sequence_number) paid = pending;
    }
    holds(paid.has_value(), "a payment was not confirmed: " + outcome.error().message);
  }
  if (paid) enter(*paid);
  results_.payments += paid.has_value();
  progress.update(results_.payments, payments_);
  if (results_.killed == 0 && results_.payments >= payments_ / 3) {
    ++results_.killed;
    print_(fmt::format("   after {} payments: SIGKILL for worker w0 of {}", grouped(results_.payments), name_of(1)));
    if (!holds(network_.kill_worker(1, 0, SIGKILL), "the worker to be killed was not running")) results_.killed = 0;
  }
}

Task<void> Demo::kill_a_worker() {
  print_(fmt::format("10. Worker crash: a worker is killed during {} payments, {} at a time.", grouped(payments_),
                     payments_at_once));
  Progress progress(loop_, "   payments confirmed");
  const MonotonicTime began = loop_.now();
  co_await in_parallel(loop_, payments_, payments_at_once, [&](std::size_t i) { return pay_one_of_many(i, progress); });
  results_.payments_seconds = seconds_since(loop_, began);
  print_(fmt::format("   {} confirmed in {:.1f} s ({:.0f} per second)", grouped(results_.payments),
                     results_.payments_seconds,
                     static_cast<double>(results_.payments) / std::max(results_.payments_seconds, 0.001)));
  const bool serving = holds(co_await network_.wait_until_serving(restart_time_max), "a worker did not restart");
  results_.killed_worker_ok = serving && results_.killed > 0 && results_.payments == payments_;
}

Task<void> Demo::compare_validators() {
  print_("11. Consistency: all validators are compared once nothing is in flight.");
  co_await quorum_.finish_background(catch_up_time_max);
  const auto accounts = book_.accounts();
  co_await in_parallel(loop_, accounts.size(), 8, [&](std::size_t i) { return settle(accounts[i]); });
  results_.quiet = holds(co_await wait_until_quiet(quorum_, catch_up_time_max), "effects or fees are still in flight");
  const Balance supply = supply_of(network_.genesis());
  const NetworkCheck check = co_await check_network(quorum_, supply, accounts);
  results_.accounts = check.accounts;
  results_.heads_equal = check.heads_equal;
  results_.balances_equal = check.balances_equal;
  results_.supply_ok = check.supply_ok;
  for (const std::string& difference : check.unequal) holds(false, difference);

  results_.nothing_lost = true;
  for (const Uid& uid : accounts) {
    const auto states = co_await states_of(quorum_, uid);
    if (states[0] && states[0]->balance == book_.balance(uid)) continue;
    results_.nothing_lost = false;
    holds(false, fmt::format("account {} holds {}, but its confirmed operations add up to {}", uid.text(),
                             states[0] ? currency_.format(states[0]->balance) : "nothing",
                             currency_.format(book_.balance(uid))));
    break;
  }
  TextTable table({{"   validator"}, {"executed", true}, {"balances", true}, {"burned", true}, {"supply", true}});
  for (std::size_t i = 0; i < check.totals.size(); ++i) {
    const Totals& totals = check.totals[i];
    table.add({"   " + name_of(i), grouped(totals.executed), currency_.format(totals.balances),
               currency_.format(totals.burned), currency_.format(supply_in(totals))});
  }
  print_(table.text() +
         fmt::format("   {} accounts compared; the genesis supply is {}", check.accounts, currency_.format(supply)));
}

}  // namespace zef::demo
