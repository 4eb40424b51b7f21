// How much of the store a certified operation takes in books, and what writing and merging them costs.
#include <benchmark/benchmark.h>

#include <algorithm>
#include <deque>
#include <random>

#include "books/compactor.h"
#include "ledger/objects/ids.h"
#include "protocol/testing/fixture.h"

namespace zef::books {
namespace {

using namespace protocol;
using protocol::testing::TestNetwork;

constexpr std::uint64_t accounts = 4096;

// Accounts that each make `chain` transfers while a book is written, with votes in batches of 64, as validators make
// them; several books after each other. A book has the accounts of one group: every sixteenth.
class Past {
 public:
  Past(std::size_t chain, std::size_t books) : net_({.accounts = accounts}) {
    std::deque<protocol::testing::Chain> owners;
    for (std::uint64_t i = 0; i < accounts; ++i) owners.emplace_back(net_, i);
    books_.resize(books);
    for (auto& segments : books_) {
      segments.resize(accounts);
      for (std::size_t i = 0; i < accounts; ++i) segments[i].account = Uid::genesis(i);
      for (std::size_t number = 0; number < chain; ++number) add_round(owners, segments);
      std::erase_if(segments, [](const AccountSegment& it) { return it.empty(); });
      std::ranges::sort(segments, {},
                        [](const AccountSegment& it) { return std::pair(shard_of(it.account), it.account); });
    }
  }
  [[nodiscard]] WrittenBook write(std::size_t book) const {
    BookWriter writer({.network = net_.id(), .validator = {}, .group = 0, .tier = 0, .merged = {}});
    for (const AccountSegment& segment : books_[book]) writer.add(segment);
    return std::move(writer).finish();
  }
  [[nodiscard]] std::size_t size() const { return books_.size(); }
  [[nodiscard]] std::size_t executed() const { return executed_; }
  [[nodiscard]] std::size_t proof_bytes() const { return proof_bytes_; }  // if each request kept its own

 private:
  void add_round(std::deque<protocol::testing::Chain>& owners, std::vector<AccountSegment>& segments) {
    std::vector<Request> requests;
    std::vector<std::uint64_t> recipients;
    for (std::uint64_t i = 0; i < accounts; ++i) {
      recipients.push_back(random_() % accounts);
      requests.push_back(owners[i].next(protocol::testing::pay(Uid::genesis(recipients[i]), 1 + random_() % 100'000)));
    }
    const std::vector<Proof> proofs = net_.proofs(requests, 64);
    const auto in_group = [](std::uint64_t account) { return ledger::group_of(shard_of(Uid::genesis(account))) == 0; };
    for (std::size_t i = 0; i < accounts; ++i) {
      const Amount amount = std::get<Transfer>(requests[i].operation).payments.front().amount;
      AccountSegment& recipient = segments[recipients[i]];
      if (recipient.received.empty()) recipient.received_from = received_[recipients[i]];
      ++received_[recipients[i]];
      if (in_group(recipients[i])) recipient.received.push_back({Uid::genesis(i), requests[i].sequence_number, amount});
      if (!in_group(i)) continue;
      ++executed_;
      proof_bytes_ += codec::encode(proofs[i]).size();
      if (segments[i].executed.empty()) segments[i].executed_from = requests[i].sequence_number;
      add(segments[i].executed, certified_of(proofs[i], requests[i].sequence_number));
    }
  }

  TestNetwork net_;
  std::vector<std::vector<AccountSegment>> books_;
  std::mt19937_64 random_{1};
  std::vector<std::uint64_t> received_ = std::vector<std::uint64_t>(accounts);
  std::size_t executed_ = 0;
  std::size_t proof_bytes_ = 0;
};

void write_and_merge(benchmark::State& state) {
  const auto chain = static_cast<std::size_t>(state.range(0));
  const Past past(chain, 8);
  const double operations = static_cast<double>(past.executed());
  for (auto _ : state) {
    std::vector<BookReader> readers;
    std::size_t written = 0;
    for (std::size_t i = 0; i < past.size(); ++i) {
      WrittenBook book = past.write(i);
      written += book.bytes.size();
      readers.push_back(BookReader::open(std::move(book.bytes), book.hash).value());
    }
    state.counters["bytes_written"] = static_cast<double>(written) / operations;
    Compactor compactor(std::move(readers));
    while (compactor.step().value()) {
    }
    const auto merged = static_cast<double>(std::move(compactor).finish().bytes.size());
    state.counters["bytes_merged"] = merged / operations;
    state.counters["of_all_certificates"] = merged / static_cast<double>(past.proof_bytes());
  }
  state.counters["us_an_operation"] =
      benchmark::Counter(operations / 1e6, benchmark::Counter::kIsIterationInvariantRate | benchmark::Counter::kInvert);
}
BENCHMARK(write_and_merge)->ArgName("chain")->Arg(1)->Arg(10)->Arg(32)->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace zef::books
