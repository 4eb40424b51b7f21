#include "committee_run.h"

#include <numeric>

#include "protocol/effects.h"

namespace zef::forgeries {

using namespace protocol;

namespace {

constexpr std::size_t genesis_accounts = 6;
constexpr std::uint64_t passed_sum = 900'000;

}  // namespace

const Request& request_of(const Proof& proof) { return std::get<Confirm>(proof.certificate.value.kind).request; }

CommitteeRun::CommitteeRun(std::uint64_t seed)
    : random_(seed),
      net_({.validators = seed % 4 == 3 ? 7U : 4U,
            .accounts = genesis_accounts,
            .fees = seed % 3 == 0 ? protocol::testing::test_fees : FeeSchedule{},
            .weights = {}}),
      replaced_(faulty() + 1) {
  std::iota(replaced_.begin(), replaced_.end(), 0);
  for (int epoch = 0; epoch < 3; ++epoch) {
    if (epoch > 0) net_.begin_epoch(epoch == 1 ? replaced_ : std::vector<std::size_t>());
    starts_.push_back(events_.size());
    for (auto count = epoch == 0 ? 6 : random_.pick(4); count > 0; --count) act_at_random();
  }
  for (std::uint64_t i = 0; i < 6; ++i) act(net_.uid(i % 2), protocol::testing::pay(net_.uid(1 - i % 2), passed_sum));
}

std::vector<std::size_t> CommitteeRun::leaked_quorum() const {
  std::vector<std::size_t> seats = replaced_;
  for (std::size_t seat = size() - faulty(); seat < size(); ++seat) seats.push_back(seat);
  return seats;
}

const CommitteeRun::Event* CommitteeRun::find(const Uid& account, std::uint64_t number) const {
  const auto found = std::ranges::find_if(events_, [&](const Event& it) {
    return it.request.account == account && it.request.sequence_number.value() == number;
  });
  return found == events_.end() ? nullptr : &*found;
}

std::vector<Uid> CommitteeRun::accounts() const {
  std::vector<Uid> all;
  for (std::uint64_t i = 0; i < genesis_accounts; ++i) all.push_back(net_.uid(i));
  for (const Event& event : events_)
    if (const auto* open = std::get_if<OpenAccount>(&event.request.operation)) all.push_back(open->new_id);
  return all;
}

Balance CommitteeRun::balance(const Uid& account, const std::function<bool(std::size_t)>& has_event) const {
  Balance sum = account.parent() ? 0 : net_.genesis().accounts.at(account.parts()[0]).balance.value();
  for (std::size_t i = 0; i < events_.size(); ++i) {
    if (!has_event(i)) continue;
    const Request& request = events_[i].request;
    if (request.account == account)
      sum -= Balance{amount_spent(request).value().value()} + fee_of(net_.network(), request).value();
    for (const Effect& effect : effects_of(request, events_[i].hash))
      if (target_of(effect) == account) sum += amount_of(effect).value();
  }
  return sum;
}

void CommitteeRun::act(const Uid& account, Operation operation) {
  Request request{net_.network().newest().epoch, account, {}, Hash{net_.id().bytes}, std::move(operation)};
  if (const auto parent = account.parent()) request.previous = find(*parent, account.parts().back())->hash;
  for (const Event& event : events_)
    if (event.request.account == account) {
      request.sequence_number = SequenceNumber(event.request.sequence_number.value() + 1);
      request.previous = event.hash;
    }
  if (auto* open = std::get_if<OpenAccount>(&request.operation)) open->new_id = account.child(request.sequence_number);
  std::vector<std::size_t> signers(size());
  std::iota(signers.begin(), signers.end(), 0);
  while (signers.size() > net_.quorum().size())
    signers.erase(signers.begin() + static_cast<std::ptrdiff_t>(random_.pick(signers.size())));
  events_.push_back({request, hash_of(net_.id(), request), net_.proof(request, signers)});
}

void CommitteeRun::act_at_random() {
  const std::vector<Uid> all = accounts();
  const Uid account = random_.one_of(all);
  if (!account.parent() && random_.pick(3) == 0)
    act(account, OpenAccount{{}, net_.account_key(2).public_key(), Amount(10'000)});
  else
    act(account, protocol::testing::pay(random_.one_of(all), 2 + random_.pick(100)));
}

void CommitteeRun::execute(const Proof& proof, Holdings& holdings) {
  const Request& request = request_of(proof);
  holdings[request.account].proofs.push_back(proof);
  for (const Effect& effect : effects_of(request, {}))
    holdings[target_of(effect)].credits.push_back({request.account, request.sequence_number, amount_of(effect)});
}

Publication publication_of(const TestNetwork& net, std::size_t seat, const Holdings& holdings) {
  const ValidatorIndex validator(static_cast<std::uint16_t>(seat));
  Publication publication = blank_publication(net, validator);
  for (std::uint32_t group = 0; group < ledger::group_count; ++group) {
    BookSetContent book_set;
    for (std::size_t i = 0; i < books::group_shards; ++i) book_set.shards.push_back(ledger::shard_in(group, i));
    BookContent book{{net.id(), validator, group, 0, {}}, {}};
    for (const auto& [account, holding] : holdings) {
      if (ledger::group_of(shard_of(account)) != group) continue;
      books::AccountSegment& segment = book.segments.emplace_back();
      segment.account = account;
      segment.executed.assign(holding.proofs.begin(), holding.proofs.end());
      segment.received = holding.credits;
    }
    std::erase_if(book.segments, std::mem_fn(&books::AccountSegment::empty));
    std::ranges::sort(book.segments, {}, file_order);
    book_set.books.push_back(std::move(book));
    TableContent table{{net.id(), validator, group}, {}};
    for (std::uint64_t i = 0; i < net.genesis().accounts.size(); ++i)
      if (const GenesisAccount& it = net.genesis().accounts[i]; ledger::group_of(shard_of(net.uid(i))) == group)
        table.rows.push_back({.account = net.uid(i),
                              .owner = it.owner,
                              .balance = it.balance.value(),
                              .next = {},
                              .head = Hash{net.id().bytes}});
    std::ranges::sort(table.rows, {}, file_order);
    if (!table.rows.empty()) book_set.table = std::move(table);
    publication.catalogs[group] = {{books::public_version, net.id(), validator, group, {}}, {std::move(book_set)}};
  }
  return publication;
}

}  // namespace zef::forgeries
