#include "worker/history_reader.h"

#include <algorithm>

#include "base/log.h"
#include "protocol/verification.h"
#include "store/errors.h"

namespace zef::worker {
namespace {

using namespace protocol;

// Segments that one page may read: a small question must not make a worker read and check hundreds of them.
constexpr std::size_t page_segments_max = 32;
// Books that one page may look into.
constexpr std::size_t page_books_max = 16;
// What a page costs before it holds anything, as bytes of work.
constexpr std::size_t page_cost_min = 512;

// Whether a page may read on at this place.
class SegmentCount {
 public:
  bool allows(const History::Place& place) {
    if (last_ && last_->log == place.log && last_->slot == place.slot) return true;
    last_ = place;
    return ++count_ <= page_segments_max;
  }

 private:
  std::optional<History::Place> last_;
  std::size_t count_ = 0;
};

History::Place log_place_of(const History::Place& place) { return place; }
History::Place log_place_of(const History::Executed& executed) { return executed.place; }

SequenceNumber first_of(const Proof& proof) {
  const auto requests = form_of(proof);
  return requests ? requests->front().request->sequence_number : SequenceNumber();
}

SequenceNumber end_of(const Proof& proof) {
  const auto requests = form_of(proof);
  return requests ? SequenceNumber(requests->back().request->sequence_number.value() + 1) : SequenceNumber();
}

Answer not_now(const Error& error) {
  if (!store::is_store_outage(error)) log::warning("worker", "a page of history could not be read: {}", error.message);
  return Refused{Unavailable{"the history cannot be read from the store now; try again"}};
}

// The records of one page, one after the other. Many credits may stand in one record, which is read once for all.
class Records {
 public:
  Records(ledger::SegmentCache& segments, PageWork& work, std::uint64_t question)
      : segments_(segments), work_(work), question_(question) {}

  // Good until the next call.
  Task<Result<shard::Record*>> read(ledger::ReadPlace place) {
    if (place_ == place) co_return &record_;
    place_.reset();
    ZEF_CO_TRY_ASSIGN(const auto& body, co_await segments_.record_body(place));
    // Whoever comes first pays for the segments that were unpacked, for himself or for others.
    co_await work_.take(question_, body.size() + segments_.take_fetched_bytes());
    auto record = codec::decode<shard::Record>(body);
    if (!record) co_return fail(ErrorKind::corrupt, "a record of the log does not decode");
    record_ = std::move(*record);
    place_ = place;
    bytes_ += body.size();
    co_return &record_;
  }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }  // of all that were read

 private:
  ledger::SegmentCache& segments_;
  PageWork& work_;
  std::uint64_t question_;
  std::optional<ledger::ReadPlace> place_;
  shard::Record record_;
  std::size_t bytes_ = 0;
};

}  // namespace

namespace {

// Proofs of records that the history names; none where it has nothing of that number.
Task<Result<std::vector<Proof>>> read_executed(Records& records, std::vector<History::Executed> entries,
                                               std::vector<ledger::ReadPlace> places, SequenceNumber from) {
  std::vector<Proof> proofs;
  SegmentCount segment_count;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    if (records.bytes() >= page_bytes_max || !segment_count.allows(entries[i].place)) break;
    ZEF_CO_TRY_ASSIGN(const auto& record, co_await records.read(places[i]));
    auto* executed = std::get_if<shard::Executed>(record);
    if (!executed) co_return fail(ErrorKind::corrupt, "a record of the log is not what the history says");
    // Beyond the end the history gives its last record, as that alone says where the end is.
    if (i == 0 && end_of(*executed->proof) <= from) break;
    proofs.push_back(std::move(executed->proof));
  }
  co_return proofs;
}

Task<Result<std::vector<ReceivedCredit>>> read_received(Records& records, std::vector<History::Place> entries,
                                                        std::vector<ledger::ReadPlace> places) {
  std::vector<ReceivedCredit> credits;
  SegmentCount segment_count;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    if (records.bytes() >= page_bytes_max || !segment_count.allows(entries[i])) break;
    ZEF_CO_TRY_ASSIGN(const auto& record, co_await records.read(places[i]));
    const auto* received = std::get_if<shard::EffectsReceived>(record);
    if (!received || entries[i].effect >= received->effects.size())
      co_return fail(ErrorKind::corrupt, "a record of the log is not what the history says");
    const Effect& effect = received->effects[entries[i].effect];
    if (const auto* credit = std::get_if<Credit>(&effect)) {
      credits.push_back({credit->sender, credit->sequence_number, credit->amount});
    } else if (const Open* open = opening(effect)) {
      credits.push_back({*open->new_id.parent(), SequenceNumber(open->new_id.parts().back()), open->funding});
    }
  }
  co_return credits;
}

std::vector<ledger::ReadPlace> places_of(const History& history, const auto& entries) {
  std::vector<ledger::ReadPlace> places;
  for (const auto& entry : entries) places.push_back(history.where(log_place_of(entry)));
  return places;
}

}  // namespace

Task<Answer> PageReader::read(QueryExecuted query) const {
  ExecutedPage page;
  if (query.from.value() >= count) co_return page;
  const std::size_t limit = std::clamp<std::size_t>(query.limit, 1, page_entries_max);
  const std::size_t group = ledger::group_of(shard_of(query.account));
  auto entries = owned.history.executed(query.account, query.from, limit);
  auto places = places_of(owned.history, entries);
  std::vector<Proof> newest = owned.journal.executed(query.account, query.from, limit, end, page_bytes_max);
  const SequenceNumber newest_from = newest.empty() ? SequenceNumber(count) : first_of(newest.front());
  const ledger::BookList books = owned.books;
  Records records(segments, work, question);
  std::size_t bytes = 0;
  SequenceNumber next = query.from;
  if (!entries.empty()) {
    auto proofs = co_await read_executed(records, std::move(entries), std::move(places), query.from);
    if (!proofs) co_return not_now(proofs.error());
    page.proofs = std::move(*proofs);
    bytes += records.bytes();
    if (!page.proofs.empty()) next = end_of(page.proofs.back());
  }
  for (std::size_t reads = 0; next < newest_from && page.proofs.size() < limit && bytes < page_bytes_max; ++reads) {
    if (reads == page_books_max) break;
    const auto chapter = co_await library.find_executed(group, books, query.account, next);
    if (!chapter) co_return not_now(chapter.error());
    if (!*chapter) co_return not_now({ErrorKind::corrupt, "the past of " + query.account.text() + " has a gap"});
    const std::size_t read_bytes = library.take_read_bytes();
    bytes += read_bytes;
    co_await work.take(question, page_cost_min + read_bytes);
    for (const books::Certified& certified : (*chapter)->executed) {
      const auto numbers = books::numbers_of(certified);
      if (!numbers || numbers->end <= next || page.proofs.size() == limit) continue;
      page.proofs.push_back(books::proof_of(network, query.account, certified));
      next = numbers->end;
    }
  }
  if (next >= newest_from)
    for (Proof& proof : newest)
      if (page.proofs.size() < limit && end_of(proof) > next) {
        next = end_of(proof);
        page.proofs.push_back(std::move(proof));
      }
  co_await work.take(question, page_cost_min + records.bytes());  // for what follows, and for encoding the answer
  if (next.value() < count) page.more_from = next;
  // One certificate for each chain of requests, not one for each request: who lacks them reads and checks far less.
  page.proofs = merge_proofs(std::move(page.proofs), page_bytes_max);
  co_return page;
}

Task<Answer> PageReader::read(QueryReceived query) const {
  ReceivedPage page{.credits = {}, .next = query.from, .total = count};
  if (query.from >= count) co_return page;
  const std::size_t limit = std::clamp<std::size_t>(query.limit, 1, page_entries_max);
  const std::size_t group = ledger::group_of(shard_of(query.account));
  auto entries = owned.history.received(query.account, query.from, limit);
  auto places = places_of(owned.history, entries);
  const books::Journal::Received newest = owned.journal.received(query.account, query.from, limit, end);
  const std::uint64_t newest_from = newest.credits.empty() ? count : newest.from;
  const ledger::BookList books = owned.books;
  if (!entries.empty()) {
    Records records(segments, work, question);
    auto credits = co_await read_received(records, std::move(entries), std::move(places));
    if (!credits) co_return not_now(credits.error());
    page.credits = std::move(*credits);
  }
  const auto next = [&] { return query.from + page.credits.size(); };
  const auto add = [&](const std::vector<ReceivedCredit>& credits, std::uint64_t from) {
    for (std::uint64_t i = next() - from; i < credits.size() && page.credits.size() < limit; ++i)
      page.credits.push_back(credits[i]);
  };
  for (std::size_t reads = 0; next() < newest_from && page.credits.size() < limit && reads < page_books_max; ++reads) {
    const auto chapter = co_await library.find_received(group, books, query.account, next());
    if (!chapter) co_return not_now(chapter.error());
    if (!*chapter) co_return not_now({ErrorKind::corrupt, "the past of " + query.account.text() + " has a gap"});
    co_await work.take(question, page_cost_min + library.take_read_bytes());
    add((*chapter)->received, (*chapter)->received_from);
  }
  if (next() >= newest_from) add(newest.credits, newest.from);
  co_await work.take(question, page_cost_min);
  page.next = next();
  co_return page;
}

}  // namespace zef::worker
