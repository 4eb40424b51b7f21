#include "worker/requests/history_reader.h"

#include "base/log.h"
#include "base/mutant.h"
#include "protocol/verification.h"
#include "store/errors.h"

namespace zef::worker {
namespace {

using namespace protocol;

// The number of books that one page may search.
constexpr std::size_t page_books_max = 16;
// A page that holds a proof opens no further book after this time, so that it leaves before the client's timeout.
constexpr Duration page_time_max = std::chrono::seconds(1);
// A page of many accounts takes no further account from the journal after so many requests.
constexpr std::size_t page_requests_max = 8192;
// What a page costs before it holds anything, as bytes of work.
constexpr std::size_t page_cost_min = 512;

SequenceNumber first_of(const Proof& proof) { return books::numbers_of(proof).value_or(books::Numbers{}).first; }
SequenceNumber end_of(const Proof& proof) { return books::numbers_of(proof).value_or(books::Numbers{}).end; }

Answer not_now(const Error& error) {
  if (!store::is_store_outage(error)) log::warning("worker", "cannot read a page of history: {}", error.message);
  return Refused{Unavailable{"cannot read the history from the store"}};
}

}  // namespace

Task<Answer> PageReader::read(QueryExecuted query) const {
  ExecutedPage page;
  if (query.from.value() >= count) co_return page;
  const MonotonicTime deadline = work.now() + page_time_max;
  const std::size_t limit = page_limit(query);
  const std::size_t group = ledger::group_of(shard_of(query.account));
  std::vector<Proof> newest = owned.journal.executed(query.account, query.from, limit, end, bytes_max);
  const SequenceNumber newest_from = newest.empty() ? SequenceNumber(count) : first_of(newest.front());
  const ledger::BookList books = owned.books;
  SequenceNumber next = query.from;
  PageBudget budget(bytes_max);
  std::size_t worked = 0;  // bytes that `work` has yet to count
  const auto has_space = [&] { return page.proofs.size() < limit && !budget.full(); };
  const auto add = [&](Proof proof, bool counts = true) {
    if (!has_space() || end_of(proof) <= next) return;
    const std::size_t bytes = codec::encode(proof).size();
    worked += bytes;
    if (counts && !budget.take(bytes)) return;
    next = end_of(proof);
    page.proofs.push_back(std::move(proof));
  };
  for (std::size_t reads = 0; next < newest_from && has_space() && reads < page_books_max; ++reads) {
    if (!page.proofs.empty() && work.now() >= deadline) break;
    const auto segment = co_await library.find(group, books, {query.account, true, next.value()});
    if (!segment) co_return not_now(segment.error());
    if (!*segment)
      co_return not_now({ErrorKind::corrupt, "the history of account " + query.account.text() + " has a gap"});
    co_await work.take(query_number, page_cost_min + library.take_read_bytes() + std::exchange(worked, 0));
    for (const books::Certified& certified : (*segment)->executed) {
      const auto numbers = books::numbers_of(certified);
      if (numbers && numbers->end > next && has_space())
        add(books::proof_of(network, query.account, certified), !mutant("page_ignores_books"));
    }
  }
  if (next >= newest_from)
    for (Proof& proof : newest) add(std::move(proof));
  co_await work.take(query_number, page_cost_min + worked);  // for merging and encoding
  if (next.value() < count) page.more_from = next;
  // One certificate per chain of requests leaves the client far less to read and verify.
  // Merging only drops certificates, so the page stays within its budget.
  if (page.proofs.size() > 1) page.proofs = merge_proofs(std::move(page.proofs), bytes_max);
  co_return page;
}

Task<Answer> PageReader::read(QueryHistories query, std::size_t& gets) const {
  const auto is_foreign = [&](const HistoryCursor& it) { return shard_of(it.account) != query.shard; };
  if (std::ranges::any_of(query.accounts, is_foreign) ||
      std::ranges::adjacent_find(query.accounts, std::greater_equal(), &HistoryCursor::account) != query.accounts.end())
    co_return Refused{Malformed{"the accounts must ascend and belong to the shard"}};
  // The journal and the list of books are copied together, as a checkpoint moves requests from one to the other.
  std::vector<books::RequestRun> in_books;  // of the accounts whose next request is not in the journal
  std::vector<std::vector<Proof>> newest;
  std::size_t requests = 0;
  for (const auto& [account, from] : query.accounts) {
    const auto& proofs = newest.emplace_back(owned.journal.executed(account, from, page_entries_max, end, bytes_max));
    if (proofs.empty() || first_of(proofs.front()) > from) in_books.push_back({account, from});
    for (const Proof& proof : proofs) requests += proof.earlier.size() + 1;
    if (requests > page_requests_max) break;
  }
  const auto yield = [this] { return work.take(query_number, books::BookWriter::block_bytes); };
  if (const auto done = co_await library.extend(query.shard, owned.books, in_books, yield, gets); !done)
    co_return not_now(done.error());
  std::vector<books::RequestRun> runs;
  auto older = in_books.begin();
  for (std::size_t i = 0; i < newest.size(); ++i) {
    const auto& [account, from] = query.accounts[i];
    const bool was_read = older != in_books.end() && older->account == account;
    books::RequestRun& run = runs.emplace_back(was_read ? std::move(*older++) : books::RequestRun{account, from});
    for (const Proof& proof : newest[i])
      if (first_of(proof) <= run.end && run.end < end_of(proof)) run.extend(books::certified_of(proof, run.end));
  }
  co_await work.take(query_number, page_cost_min);
  ZEF_CHECK(older == in_books.end());  // each run from the books was matched to its account
  co_return Histories{books::proofs_of(network, runs, bytes_max)};
}

Task<Answer> PageReader::read(QueryReceived query) const {
  ReceivedPage page{.next = query.from, .total = count};
  if (query.from >= count) co_return page;
  const std::size_t limit = page_limit(query);
  const std::size_t group = ledger::group_of(shard_of(query.account));
  const books::Journal::Received newest = owned.journal.received(query.account, query.from, limit, end);
  const std::uint64_t newest_from = newest.credits.empty() ? count : newest.from;
  const ledger::BookList books = owned.books;
  const auto next = [&] { return query.from + page.credits.size(); };
  const auto add = [&](const std::vector<ReceivedCredit>& credits, std::uint64_t from) {
    for (std::uint64_t i = next() - from; i < credits.size() && page.credits.size() < limit; ++i)
      page.credits.push_back(credits[i]);
  };
  for (std::size_t reads = 0; next() < newest_from && page.credits.size() < limit && reads < page_books_max; ++reads) {
    const auto segment = co_await library.find(group, books, {query.account, false, next()});
    if (!segment) co_return not_now(segment.error());
    if (!*segment)
      co_return not_now({ErrorKind::corrupt, "the history of account " + query.account.text() + " has a gap"});
    co_await work.take(query_number, page_cost_min + library.take_read_bytes());
    add((*segment)->received, (*segment)->received_from);
  }
  if (next() >= newest_from) add(newest.credits, newest.from);
  co_await work.take(query_number, page_cost_min);
  ZEF_CHECK(page.credits.size() <= limit);
  page.next = next();
  co_return page;
}

}  // namespace zef::worker
