#include "real_run.h"

#include "books/testing/public_validator.h"
#include "protocol/effects.h"
#include "sim/random.h"

namespace zef::forgeries {

using namespace protocol;
using shard::testing::must;

namespace {

Balance cost_of(const TestNetwork& net, const Request& request) {
  return Balance{amount_spent(request).value().value()} + fee_of(net.network(), request).value();
}

// Random events, and those that are too rare to occur in so short a history.
void live(books::testing::PublicValidator& validator, std::size_t workers, sim::SimRng random) {
  const TestNetwork& net = validator.net();
  auto& chains = validator.chains();
  const auto busy_round = [&] {
    for (std::size_t worker = 0; worker < workers; ++worker) {
      validator.live(3 / workers);
      validator.deliver_some(2);
      validator.publish(worker, random.pick(4) != 0);
    }
  };
  const auto open = [&](std::size_t parent, std::uint64_t funding) {
    const Request opening = chains[parent].open_child(net.account_key(0), Amount(funding));
    validator.execute(net.proof(opening));
    return chains[parent].child_of(opening, net.account_key(0));
  };
  busy_round();
  auto funded = open(1, 5000);
  auto dependent = open(2, 0);  // overdrawn without the next payment
  validator.pay(3, dependent.account(), 4000);
  busy_round();
  validator.deliver_some(1);
  validator.execute(dependent.proof(protocol::testing::pay(net.uid(4), 2000)));
  validator.execute(funded.proof(random.pick(2) == 0
                                     ? protocol::testing::close_account()
                                     : protocol::testing::change_owner(net.account_key(1).public_key())));
  validator.pay(4, funded.account(), 7);
  busy_round();
  open(5, random.pick(2) * 300);
  validator.pay(4, net.uid(5).child(SequenceNumber(90)), 11);  // never opened
  if (random.pick(2) == 0) {
    const protocol::testing::Agreement swap(net, chains[0], {&chains[1], &chains[4]});
    const Decision decision = random.pick(2) == 0 ? Decision(Confirmed{}) : Decision(Aborted{});
    for (const Proof& proof : {swap.start_proof(), swap.proof(0, decision), swap.proof(1, decision)})
      validator.execute(proof);
  }
  validator.settle();
}

}  // namespace

RealRun::RealRun(std::uint64_t seed)
    : net_({.accounts = 6, .fees = seed % 2 == 0 ? protocol::testing::test_fees : FeeSchedule{}, .weights = {}}) {
  const std::size_t workers = 3 - seed % 3;
  books::testing::PublicValidator validator(net_, {.workers = workers, .seed = seed});
  live(validator, workers, sim::SimRng(seed));
  publications_ = read_publications(net_, *validator.certified(), *validator.states());
  for (const books::AccountSegment& segment : validator.past()) record(segment);
  for (const books::AccountRow& last : validator.rows()) {
    accounts_.try_emplace(last.account);
    balances_[last.account] = last.balance;
  }
  must(ledger(everything_) == everything_);
}

void RealRun::record(const books::AccountSegment& segment) {
  History& history = accounts_[segment.account];
  history.credits = segment.received;
  for (const books::Certified& certified : segment.executed) {
    const Proof proof = books::proof_of(net_.id(), segment.account, certified);
    const ProvenRequests requests = requests_of(net_.network(), proof).value();
    for (const auto& [request, hash] : requests) {
      // Books keep only the last certificate of a chain. Signatures are deterministic, so the others can be made again.
      const bool is_last = hash == requests.back().hash;
      history.requests.push_back(
          {*request, hash, is_last ? books::proof_from(proof, request->sequence_number) : net_.proof(*request)});
      ++everything_[segment.account];
    }
  }
}

books::AccountRow RealRun::row(const Uid& account, std::uint64_t next, std::span<const ReceivedCredit> credits,
                               Balance fees) const {
  books::AccountRow row{.account = account,
                        .owner = {},
                        .balance = fees,
                        .next = SequenceNumber(next),
                        .head = {},
                        .received = credits.size(),
                        .fees = fees};
  const std::uint64_t last = account.parts().back();
  if (const auto parent = account.parent(); !parent && last < net_.genesis().accounts.size()) {
    row.owner = net_.genesis().accounts[last].owner;
    row.head = Hash{net_.id().bytes};
    row.balance += net_.genesis().accounts[last].balance.value();
  } else if (parent && last < of(*parent).requests.size()) {
    const Executed& creator = of(*parent).requests[last];
    if (const auto* opening = std::get_if<OpenAccount>(&creator.request.operation)) {
      row.owner = opening->new_owner;
      row.head = creator.hash;
    }
  }
  for (const ReceivedCredit& credit : credits) row.balance += credit.amount.value();
  for (std::uint64_t i = 0; i < next; ++i) {
    const Executed& executed = of(account).requests.at(i);
    row.balance -= cost_of(net_, executed.request);
    row.head = executed.hash;
    if (const auto* change = std::get_if<ChangeOwner>(&executed.request.operation)) row.owner = change->new_owner;
    row.closed = std::holds_alternative<CloseAccount>(executed.request.operation);
  }
  if (row.closed) {
    row.owner.reset();
    row.balance = 0;
  }
  return row;
}

std::vector<ReceivedCredit> RealRun::credits(const Uid& account, const Cut& cut) const {
  std::vector<ReceivedCredit> caused = of(account).credits;
  std::erase_if(caused, [&](const ReceivedCredit& credit) { return !causes(cut, credit); });
  return caused;
}

Balance RealRun::fees(const Uid& account, const Cut& cut) const {
  const auto& validators = net_.network().committee.validators();
  Balance paid = 0;
  for (const auto& [payer, next] : cut)
    for (std::uint64_t i = 0; i < next; ++i) paid += fee_of(net_.network(), of(payer).requests.at(i).request).value();
  return paid / static_cast<Balance>(validators.size()) *
         std::ranges::count(validators, account, &ValidatorInfo::reward_account);
}

bool RealRun::is_opened(const Uid& account, const Cut& cut) {
  const auto parent = account.parent();
  return !parent || account.parts().back() < at_or_empty(cut, *parent);
}

Cut RealRun::ledger(Cut cut) const {
  for (;;) {
    const auto unfunded = std::ranges::find_if(cut, [&](const auto& entry) {
      const auto& [account, next] = entry;
      Balance funds = row(account, 0, credits(account, cut), fees(account, cut)).balance;
      for (std::uint64_t i = 0; i < next; ++i) funds -= cost_of(net_, of(account).requests.at(i).request);
      return funds < 0 || !is_opened(account, cut);
    });
    if (unfunded == cut.end()) return cut;
    if (--unfunded->second == 0) cut.erase(unfunded);
  }
}

const std::map<Uid, AccountState>& RealRun::replay(const Cut& cut) const {
  if (const auto known = replays_.find(cut); known != replays_.end()) return known->second;
  shard::testing::LocalValidator validator(net_);
  for (const auto& [account, next] : cut) {  // parents come before their children
    for (std::uint64_t i = 0; i < next; ++i)
      must(std::holds_alternative<AccountState>(validator.execute(of(account).requests.at(i).proof).answer));
    validator.deliver_all();
  }
  validator.settle();
  auto& states = replays_[cut];
  for (const ShardId shard : validator.shards())
    for (const Uid& account : validator.shard(shard).accounts()) states[account] = validator.account(account).value();
  return states;
}

}  // namespace zef::forgeries
