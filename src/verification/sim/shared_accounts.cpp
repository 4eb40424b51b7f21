#include "sim/shared_accounts.h"

#include <algorithm>

namespace zef::sim {

using namespace protocol;

GroupPlan::GroupPlan(SimRng& rng, SimGenesis& made, std::size_t first_account) : first(first_account), members(rng) {
  const auto give = [&](std::size_t index, const PublicKey& owner) {
    made.genesis.accounts.at(first + index) = {.owner = owner, .balance = Amount(1'000'000)};
  };
  for (std::size_t i = 0; i < treasuries; ++i) {
    groups.push_back(members.some_group(rng));
    give(i, i + 1 < treasuries ? group_key(groups.back()) : members.key(0).public_key());
  }
  give(treasuries, members.key(0).public_key());
  give(treasuries + 1, group_key(members.group_with_repeated_key()));
}

SharedAccounts::SharedAccounts(World world, RoundArchive::Accomplices accomplices, SimRng rng)
    : world_(world),
      rng_(rng),
      dishonest_({world.clients.schedule, world.clients.network, world.committees, world.validators, accounts_,
                  world.plan.dormant(), world.plan.malformed(), world.plan.members, world.judge, world.clients.journal},
                 std::move(accomplices), rng_.fork()) {
  const GroupPlan& plan = world_.plan;
  world_.judge.add_group(plan.members.group_with_repeated_key());
  world_.judge.add_dormant(plan.dormant());
  for (std::size_t i = 0; i < GroupPlan::treasuries; ++i)
    add(client::genesis_chain(world_.clients.genesis, world_.committees.rules(), plan.first + i), plan.groups[i]);
}

// Only genesis accounts open others, which bounds their number.
Treasury& SharedAccounts::add(const client::ChainState& chain, const Group& group) {
  Treasury::World its{world_.clients,
                      world_.committees.rules(),
                      world_.plan.members,
                      world_.judge,
                      nullptr,
                      std::bind_front(&DishonestMember::receive, &dishonest_)};
  if (chain.account.depth() == 1)
    its.on_opened = [this](const client::ChainState& child, const Group& owner) {
      world_.clients.journal.count("groups: accounts opened");
      add(child, owner).start();
    };
  accounts_.push_back(chain.account);
  world_.clients.workload.book.push_back(chain.account);
  return treasuries_.emplace_back(std::move(its), chain, group, rng_.fork());
}

void SharedAccounts::collude_with(Front& front) {
  front.name_group_orders([this](const Standing& standing) { return dishonest_.invent_order(standing); },
                          world_.plan.dormant());
}

void SharedAccounts::start() {
  for (Treasury& treasury : treasuries_) treasury.start();
  dishonest_.start();
}

bool SharedAccounts::idle() const { return std::ranges::all_of(treasuries_, &Treasury::idle); }

void SharedAccounts::report_unfinished() const {
  for (const Treasury& treasury : treasuries_)
    if (const std::string account = "account " + treasury.account().text(); !treasury.idle())
      world_.clients.journal.violation("I6", account, fmt::format("the members of {} do not finish", account));
}

void SharedAccounts::order_once_more() {
  for (Treasury& treasury : treasuries_) treasury.order_once_more();
}

}  // namespace zef::sim
