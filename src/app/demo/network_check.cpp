#include "demo/network_check.h"

#include <fmt/core.h>

#include "codec/json.h"
#include "ledger/objects/parallel.h"

namespace zef::demo {
namespace {

using namespace std::chrono_literals;
using protocol::AccountState;
using protocol::Totals;
using protocol::Uid;

constexpr Duration query_timeout = 5s;
constexpr Duration check_period = 50ms;
constexpr std::size_t accounts_at_once = 8;

Task<std::vector<client::Asked<Totals>>> all_totals(client::QuorumDriver& quorum) {
  const auto ask = [&quorum](std::size_t i) { return quorum.validator(i).totals(query_timeout); };
  return ledger::gather_results<client::Asked<Totals>>(quorum.executor(), quorum.size(), quorum.size(), ask);
}

Task<std::optional<AccountState>> ask_state(client::QuorumDriver& quorum, std::size_t validator, Uid account) {
  client::Nonce nonce;
  quorum.rng().fill(nonce.bytes);
  auto state = co_await quorum.validator(validator).account(account, nonce, query_timeout);
  co_return state ? std::optional(std::move(*state)) : std::nullopt;
}

std::string name_of(client::QuorumDriver& quorum, std::size_t validator) {
  return quorum.validator(validator).info().name;
}

void note(NetworkCheck& check, std::string what) {
  if (check.unequal.size() < NetworkCheck::unequal_max) check.unequal.push_back(std::move(what));
}

Task<void> check_account(client::QuorumDriver& quorum, Uid account, NetworkCheck& check) {
  const auto states = co_await states_of(quorum, account);
  for (std::size_t i = 0; i < states.size(); ++i) {
    if (!states[i]) {
      check.heads_equal = check.balances_equal = false;
      note(check, fmt::format("{} returned no state for account {}", name_of(quorum, i), account.text()));
      continue;
    }
    if (i == 0 || !states[0]) continue;
    const AccountState& one = *states[0];
    const AccountState& other = *states[i];
    if (one.next != other.next || one.head != other.head || one.owner != other.owner || one.closed != other.closed) {
      check.heads_equal = false;
      note(check, fmt::format("account {}: {} is at operation {}, {} at {}", account.text(), name_of(quorum, 0),
                              one.next.value(), name_of(quorum, i), other.next.value()));
    }
    if (one.balance != other.balance) {
      check.balances_equal = false;
      note(check, fmt::format("account {}: the balance on {} is {}, on {} it is {}", account.text(), name_of(quorum, 0),
                              codec::to_decimal(one.balance), name_of(quorum, i), codec::to_decimal(other.balance)));
    }
  }
}

}  // namespace

protocol::Balance supply_in(const Totals& totals) {
  return totals.balances + (totals.caused - totals.received) + (totals.fees - totals.fees_credited) + totals.burned;
}

bool is_quiet(const Totals& totals) {
  return totals.effects_waiting == 0 && totals.caused == totals.received && totals.fees == totals.fees_credited;
}

Task<std::vector<std::optional<AccountState>>> states_of(client::QuorumDriver& quorum, Uid account) {
  const auto ask = [&quorum, account = std::move(account)](std::size_t i) { return ask_state(quorum, i, account); };
  return ledger::gather_results<std::optional<AccountState>>(quorum.executor(), quorum.size(), quorum.size(), ask);
}

Task<bool> wait_until_quiet(client::QuorumDriver& quorum, Duration limit) {
  const MonotonicTime give_up = quorum.executor().now() + limit;
  while (true) {
    const auto totals = co_await all_totals(quorum);
    bool quiet = true;
    for (const auto& one : totals)
      quiet = quiet && one && is_quiet(*one) && totals[0] && one->executed == totals[0]->executed;
    if (quiet || quorum.executor().now() >= give_up) co_return quiet;
    co_await sleep_for(quorum.executor(), check_period);
  }
}

Task<NetworkCheck> check_network(client::QuorumDriver& quorum, protocol::Balance supply, std::vector<Uid> accounts) {
  NetworkCheck check;
  check.accounts = accounts.size();
  co_await in_parallel(quorum.executor(), accounts.size(), accounts_at_once,
                       [&](std::size_t i) { return check_account(quorum, accounts[i], check); });
  const auto totals = co_await all_totals(quorum);
  for (std::size_t i = 0; i < totals.size(); ++i) {
    check.totals.push_back(totals[i].value_or(Totals{}));
    if (!totals[i])
      note(check, fmt::format("{} returned no totals", name_of(quorum, i)));
    else if (supply_in(*totals[i]) != supply)
      note(check, fmt::format("{} has a supply of {}, expected {}", name_of(quorum, i),
                              codec::to_decimal(supply_in(*totals[i])), codec::to_decimal(supply)));
    else if (totals[i]->conflicts != 0)
      note(check, fmt::format("{} saw two certificates for one sequence number", name_of(quorum, i)));
    else
      continue;
    check.supply_ok = false;
  }
  co_return check;
}

}  // namespace zef::demo
