#include "sim/money.h"

#include <algorithm>

#include "protocol/votes.h"

namespace zef::sim {

using namespace protocol;

namespace {

// What one validator earns for the request.
Balance price_of(const FeeSchedule& fees, const Request& request) {
  Balance price = Balance{fees.base} + Balance{fees.per_byte} * codec::encode(request).size();
  if (const auto* transfer = std::get_if<Transfer>(&request.operation)) {
    std::set<Uid> recipients;
    for (const Payment& payment : transfer->payments)
      if (const auto* to = std::get_if<Account>(&payment.recipient)) recipients.insert(to->uid);
    price += Balance{fees.per_remote_effect} * recipients.size();
  }
  const auto* start = std::get_if<StartInstance>(&request.operation);
  if (start || std::holds_alternative<OpenAccount>(request.operation))
    price += Balance{fees.per_remote_effect} + fees.per_creation;
  if (start) price += Balance{fees.per_instance_account} * start->accounts.size();
  return price;
}

}  // namespace

std::string balance_text(Balance balance) {
  return fmt::format("{}{}", balance < 0 ? "-" : "", static_cast<unsigned long long>(balance < 0 ? -balance : balance));
}

Money::Money(const Genesis& genesis, const protocol::Network& rules, Journal& journal)
    : rules_(rules), journal_(journal), supply_(supply_of(genesis)) {
  for (std::size_t i = 0; i < genesis.accounts.size(); ++i)
    executed_.balances[Uid::genesis(i)] = genesis.accounts[i].balance.value();
  settled_ = executed_;
}

void Money::apply(const Request& request, Accounts& accounts) const {
  const auto pay = [&](Balance& recipient, Balance amount) {
    recipient += amount;
    accounts.balances[request.account] -= amount;
  };
  const protocol::Network& epoch = rules_.in(request.epoch);
  const Balance price = price_of(epoch.fees, request);
  for (const ValidatorInfo& seat : epoch.committee.validators()) pay(accounts.balances[seat.reward_account], price);
  if (const auto* transfer = std::get_if<Transfer>(&request.operation))
    for (const Payment& payment : transfer->payments) {
      const auto* to = std::get_if<Account>(&payment.recipient);
      pay(to ? accounts.balances[to->uid] : accounts.burned, payment.amount.value());
    }
  if (const auto* open = std::get_if<OpenAccount>(&request.operation))
    pay(accounts.balances[open->new_id], open->funding.value());
  if (std::holds_alternative<CloseAccount>(request.operation)) accounts.closed.insert(request.account);
}

// An honest voter had executed every request that funded this one, so all of them were seen here before.
void Money::executed(const Request& request) {
  const std::string account = request.account.text();
  apply(request, executed_);
  if (const Balance left = executed_.balances[request.account]; left < 0)
    journal_.violation("R6", account,
                       fmt::format("request {} of account {} was certified without funds: it leaves {}",
                                   request.sequence_number.value(), account, balance_text(left)));
  if (request.epoch > first_epoch) check_earners(rules_.in(request.epoch));
  if (const auto* open = std::get_if<OpenAccount>(&request.operation)) opened_in_[open->new_id] = request.epoch;
  if (const auto* transfer = std::get_if<Transfer>(&request.operation))
    for (const Payment& payment : transfer->payments)
      if (std::holds_alternative<Account>(payment.recipient) &&
          payment.amount < rules_.in(request.epoch).fees.min_credit)
        journal_.violation("R6", account, "a payment below the least amount was certified");
}

// Each seat gets a share of every fee, so a seat without weight has to pass its share to a member.
void Money::check_earners(const protocol::Network& epoch) {
  const auto& seats = epoch.committee.validators();
  for (const ValidatorInfo& seat : seats) {
    const auto earns = [&](const ValidatorInfo& it) {
      return it.weight > 0 && it.reward_account == seat.reward_account;
    };
    if (std::ranges::none_of(seats, earns))
      journal_.violation(
          "fees", "epochs",
          fmt::format("a fee of epoch {} goes to {}, which has no weight", epoch.epoch.value(), seat.name));
  }
}

// Old prices are for accounts that existed in an earlier epoch, and for their first two requests in the new one.
void Money::certified(const Value& value) {
  const Request* request = request_in(value);
  if (request == nullptr) return;
  const Epoch epoch = epoch_of(value);
  const bool late = request->epoch < epoch;
  Numbers& numbers = numbers_[{request->account, epoch}];
  numbers.first = std::min(numbers.first, request->sequence_number.value());
  if (late) numbers.last_late = std::max(numbers.last_late, request->sequence_number.value());
  const auto opened = opened_in_.find(request->account);
  const bool is_new = opened != opened_in_.end() && opened->second >= epoch;
  if ((late && is_new) || numbers.last_late > numbers.first + 1)
    journal_.violation(
        "prices", request->account.text(),
        fmt::format("account {} pays the prices of an earlier epoch in epoch {}, {}", request->account.text(),
                    epoch.value(), is_new ? "in which it was opened" : "after its first two requests there"));
}

void Money::compare(const std::string& validator, const std::map<Uid, AccountState>& accounts, Balance burned) {
  Balance spendable = 0;
  for (const auto& [uid, state] : accounts) spendable += std::max<Balance>(state.balance, 0);
  if (spendable > supply_)
    journal_.violation("supply", validator,
                       fmt::format("{} can be spent in {}, of a supply of {}", balance_text(spendable), validator,
                                   balance_text(supply_)));
  for (const auto& [uid, state] : accounts)
    if (state.balance < 0)
      journal_.violation("R6", uid.text(),
                         fmt::format("account {} holds {} in {}", uid.text(), balance_text(state.balance), validator));
  Balance expected_burned = settled_.burned;
  for (const auto& [uid, balance] : settled_.balances) {
    if (settled_.closed.contains(uid)) {
      expected_burned += balance;
      continue;
    }
    const auto found = accounts.find(uid);
    const Balance held = found == accounts.end() ? 0 : found->second.balance;
    if (held != balance)
      journal_.violation("C3", uid.text(),
                         fmt::format("account {} holds {} in {}; certified requests and their fees make it {}",
                                     uid.text(), balance_text(held), validator, balance_text(balance)));
  }
  if (burned != expected_burned)
    journal_.violation("C4", validator,
                       fmt::format("{} has burned {}; certified requests make it {}", validator, balance_text(burned),
                                   balance_text(expected_burned)));
}

}  // namespace zef::sim
