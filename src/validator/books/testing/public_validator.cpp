#include "books/testing/public_validator.h"

#include <algorithm>

#include "books/compactor.h"
#include "shard/testing/must.h"
#include "store/memory_store.h"

namespace zef::books::testing {

using namespace protocol;
using protocol::testing::Agreement;
using shard::testing::must;

constexpr Balance cost_max = 15'000;  // of one event, so that no account is overdrawn

PublicValidator::PublicValidator(const protocol::testing::TestNetwork& net, Options options)
    : net_(net),
      options_(options),
      random_(options.seed),
      certified_store_(store::make_memory_store(executor_, certified_)),
      states_store_(store::make_memory_store(executor_, states_)),
      validator_(net),
      workers_(options.workers) {
  for (std::uint64_t i = 0; i < net.genesis().accounts.size(); ++i) chains_.emplace_back(net, i);
  for (std::size_t i = 0; i < shard_count; ++i) owners_.push_back(below(options.workers));
  for (Worker& worker : workers_)
    worker.publisher = std::make_unique<Publisher>(publisher(*certified_store_, *states_store_));
}

Publisher PublicValidator::publisher(store::ObjectStore& certified, store::ObjectStore& states) {
  return Publisher({.executor = executor_,
                    .certified = certified,
                    .states = states,
                    .network = net_.network(),
                    .validator = options_.index,
                    .key = net_.validator_key(options_.index.value())});
}

Publisher::ReadBook PublicValidator::read_private() {
  const auto read = [](store::Content bytes) -> Task<Result<store::Content>> { co_return bytes; };
  return [this, read](const PublicBook& book) { return read(private_books_.at(book.hash)); };
}

void PublicValidator::note(SequenceNumber executed_from) {
  for (; noted_ < validator_.log().size(); ++noted_) {
    const auto& [id, body] = validator_.log()[noted_];
    const auto record = codec::decode<shard::Record>(body).value();
    journals_[id].note(noted_, record, executed_from, validator_.shard(id));
    past_[id].note(noted_, record, executed_from, validator_.shard(id));
    const auto* received = std::get_if<shard::EffectsReceived>(&record);
    if (received == nullptr) continue;
    for (const Effect& effect : received->effects)
      if (const auto* total = std::get_if<FeeTotal>(&effect)) {
        Balance& known = fee_totals_[{total->reward_account, received->source}];
        known = std::max(known, total->total);
      }
  }
}

void PublicValidator::execute(const Proof& proof) {
  const auto outcome = validator_.execute(proof);
  must(std::holds_alternative<AccountState>(outcome.answer));
  note(outcome.executed_from);
}

bool PublicValidator::can_act(const Uid& account) {
  const auto state = validator_.account(account);
  return state && state->owner && state->balance >= cost_max;
}

void PublicValidator::pay(std::size_t payer, const Uid& recipient, std::uint64_t amount) {
  execute(net_.proof(chains_[payer].next(protocol::testing::pay(recipient, amount))));
}

void PublicValidator::open_child(std::size_t parent) {
  keys_.push_back(protocol::testing::test_key(random_()));
  const bool is_rich = validator_.account(chains_[parent].account()).value().balance > 5 * cost_max;
  const Amount funding(is_rich && below(3) != 0 ? 45'000 + below(1000) : 0);
  const Request request = chains_[parent].open_child(keys_.back(), funding);
  execute(net_.proof(request));
  chains_.push_back(chains_[parent].child_of(request, keys_.back()));
}

// Two accounts swap their owners, or find that they do not.
void PublicValidator::swap() {
  const std::size_t one = below(chains_.size());
  const std::size_t other = below(chains_.size());
  const std::size_t starter = below(chains_.size());
  if (one == other || starter == one || starter == other) return;
  for (const std::size_t it : {one, other, starter})
    if (!can_act(chains_[it].account())) return;
  agreements_.push_back(std::make_unique<Agreement>(net_, chains_[starter], std::vector{&chains_[one], &chains_[other]},
                                                    AtomicSwap{}, random_() >> 1));
  Agreement& agreement = *agreements_.back();
  execute(agreement.start_proof());
  const Decision decision = below(2) == 0 ? Decision(Confirmed{}) : Decision(Aborted{});
  execute(agreement.proof(0, decision));
  execute(agreement.proof(1, decision));
  agreement.execute(decision);
}

void PublicValidator::act() {
  const std::size_t at = below(3) == 0 ? 0 : below(chains_.size());
  auto& chain = chains_[at];
  if (!can_act(chain.account())) return;
  const std::size_t choice = below(40);
  if (choice == 0) return open_child(at);
  if (choice == 1) return swap();
  std::vector<Request> requests;
  const std::size_t count = 1 + below(5);
  while (requests.size() < count) {
    const Uid& to = chains_[below(chains_.size())].account();
    if (choice == 2) {
      requests.push_back(chain.next(protocol::testing::burn(1 + below(9))));
    } else if (choice == 3) {
      requests.push_back(chain.next(protocol::testing::pay_all({{to, 2 + below(9)}, {net_.uid(0), 3}, {to, 4}})));
    } else if (choice == 4) {  // to an unopened account
      requests.push_back(chain.next(protocol::testing::pay(to.child(SequenceNumber(5 + below(40))), 2 + below(50))));
    } else {
      requests.push_back(chain.next(protocol::testing::pay(to, 2 + below(99))));
    }
    if (chain.sequence_number().value() % proof_requests_max == 0) break;  // no proof goes beyond
  }
  if (choice == 5 && at >= net_.genesis().accounts.size() &&
      chain.sequence_number().value() % proof_requests_max != 0) {
    requests.push_back(chain.next(protocol::testing::close_account()));
  }
  execute(net_.chain_proof(requests));
}

void PublicValidator::deliver_some(std::size_t one_in) {
  for (const ShardId source : validator_.shards())
    for (const ShardId destination : validator_.shard(source).destinations())
      if (below(one_in) == 0) {
        validator_.deliver(source, destination, 1 + below(100));
        note();
      }
}

void PublicValidator::live(std::size_t events) {
  for (std::size_t i = 0; i < events; ++i) {
    act();
    if (below(8) == 0) deliver_some(1 + below(4));
    if (below(50) == 0) validator_.queue_fee_totals(), note();
    if (below(60) == 0) move_shards();
    const std::size_t worker = below(workers_.size());
    if (below(30) != 0) continue;
    // Others do something between.
    if (workers_[worker].taken.empty())
      take_state(worker, below(3) == 0);
    else
      publish_taken(worker);
  }
}

void PublicValidator::settle() {
  validator_.queue_fee_totals();
  note();
  deliver_some(1);
  while (std::ranges::any_of(validator_.shards(),
                             [&](ShardId id) { return !validator_.shard(id).destinations().empty(); }))
    deliver_some(1);
  for (std::size_t worker = 0; worker < workers_.size(); ++worker) publish_taken(worker);
  for (int twice = 0; twice < 2; ++twice)  // the second time, all have seen all
    for (std::size_t worker = 0; worker < workers_.size(); ++worker) publish(worker, true);
}

PublicBook PublicValidator::keep(WrittenBook book, std::uint32_t tier) {
  const PublicBook result{book.hash, book.index_bytes, book.bytes.size(), tier};
  private_books_.emplace(book.hash, store::content(std::move(book.bytes)));
  return result;
}

void PublicValidator::write_book(std::size_t worker, std::size_t group) {
  BookWriter writer({.network = net_.id(),
                     .validator = options_.index,
                     .group = static_cast<std::uint32_t>(group),
                     .tier = 0,
                     .merged = {}});
  const bool forgets = below(6) != 0;  // else the write is unacknowledged
  for (auto& [shard, journal] : journals_) {
    if (shard.value() / group_shards != group || owners_[shard.value()] != worker) continue;
    for (const AccountSegment& segment : journal.segments(noted_)) writer.add(segment);
    if (forgets) journal.forget(noted_);
  }
  if (!writer.empty()) workers_[worker].books[group].push_back(keep(std::move(writer).finish(), 0));
}

void PublicValidator::merge_some(std::size_t worker, std::size_t group) {
  auto& books = workers_[worker].books[group];
  if (books.size() < 4) return;
  const std::size_t from = below(books.size() - 2);
  const std::size_t count = 2 + below(2);
  std::vector<BookReader> sources;
  std::uint32_t tier = 0;
  for (std::size_t i = from; i < from + count; ++i) {
    tier = std::max(tier, books[i].tier + 1);
    sources.push_back(BookReader::open(*private_books_.at(books[i].hash), books[i].hash).value());
  }
  Compactor compactor(std::move(sources));
  for (;;) {
    const auto more = compactor.step();
    if (!more) return;  // they do not belong together: a shard came back
    if (!*more) break;
  }
  const auto at = books.erase(books.begin() + static_cast<std::ptrdiff_t>(from),
                              books.begin() + static_cast<std::ptrdiff_t>(from + count));
  books.insert(at, keep(std::move(compactor).finish(), tier));
}

void PublicValidator::move_shards() {
  const std::size_t group = below(ledger::group_count);
  const std::size_t to = below(workers_.size());
  for (std::size_t i = 0; i < group_shards; ++i) {
    std::size_t& owner = owners_[group * group_shards + i];
    if (owner == to || below(2) == 0) continue;
    auto& books = workers_[to].books[group];
    for (const PublicBook& book : workers_[owner].books[group])
      if (std::ranges::find(books, book) == books.end()) books.push_back(book);
    owner = to;
  }
}

AccountRow PublicValidator::row(const Uid& account) {
  Balance fees = 0;
  for (const auto& [key, total] : fee_totals_)
    if (key.first == account) fees += total;
  return row_of(validator_.account(account).value(), fees);
}

std::vector<AccountSegment> PublicValidator::past() const {
  std::vector<AccountSegment> all;
  for (const auto& [shard, journal] : past_) std::ranges::move(journal.segments(noted_), std::back_inserter(all));
  return all;
}

std::vector<AccountRow> PublicValidator::rows() {
  std::vector<AccountRow> all;
  for (const ShardId shard : validator_.shards())
    for (const Uid& account : validator_.shard(shard).accounts()) all.push_back(row(account));
  return all;
}

WrittenTable PublicValidator::table_of(std::size_t worker, std::size_t group) {
  TableWriter writer({.network = net_.id(), .validator = options_.index, .group = static_cast<std::uint32_t>(group)});
  for (const ShardId shard : validator_.shards()) {
    if (shard.value() / group_shards != group || owners_[shard.value()] != worker) continue;
    for (const Uid& account : validator_.shard(shard).accounts()) writer.add(row(account));
  }
  return std::move(writer).finish();
}

std::vector<Publisher::Part> PublicValidator::parts_of(std::size_t worker, std::uint64_t seen, bool tables) {
  std::vector<Publisher::Part> parts;
  for (std::size_t group = 0; group < ledger::group_count; ++group) {
    Publisher::Part part{.group = group, .book_set = {.shards = {}, .seen = seen, .books = {}, .table = {}}};
    for (std::size_t i = group * group_shards; i < (group + 1) * group_shards; ++i)
      if (owners_[i] == worker) part.book_set.shards.emplace_back(static_cast<std::uint16_t>(i));
    if (part.book_set.shards.empty()) continue;
    write_book(worker, group);
    if (below(3) == 0) merge_some(worker, group);
    part.book_set.books = workers_[worker].books[group];
    if (tables) part.table = table_of(worker, group);
    parts.push_back(std::move(part));
  }
  return parts;
}

void PublicValidator::take_state(std::size_t worker, bool tables) {
  const auto seen = executor_.run_until(workers_[worker].publisher->newest());
  must(seen.has_value());
  workers_[worker].taken = parts_of(worker, *seen, tables);
}

void PublicValidator::publish_taken(std::size_t worker) {
  auto parts = std::exchange(workers_[worker].taken, {});
  if (parts.empty()) return;
  must(executor_.run_until(workers_[worker].publisher->publish(std::move(parts), read_private())).has_value());
}

void PublicValidator::publish(std::size_t worker, bool tables) {
  take_state(worker, tables);
  publish_taken(worker);
}

}  // namespace zef::books::testing
