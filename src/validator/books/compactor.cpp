#include "books/compactor.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "crypto/sha256.h"

namespace zef::books {
namespace {

using namespace protocol;

Title title_of(const std::vector<BookReader>& books) {
  ZEF_CHECK(!books.empty());
  Title title = books.front().index().title();
  title.merged.clear();
  for (const BookReader& book : books) {
    title.tier = std::max(title.tier, book.index().title().tier + 1);
    title.merged.push_back(book.index().hash());
  }
  return title;
}

}  // namespace

Compactor::Compactor(std::vector<BookReader> books, std::vector<shard::ShardSet> shards) : writer_(title_of(books)) {
  ZEF_CHECK(shards.empty() || shards.size() == books.size());
  for (BookReader& book : books) sources_.push_back({std::move(book)});
  for (std::size_t i = 0; i < shards.size(); ++i) sources_[i].wanted = shards[i];
}

Result<void> Compactor::advance(Source& source) {
  for (;;) {
    ZEF_TRY_SET(source.next, source.book.next_part());
    if (!source.next) return {};
    source.shard = shard_of(source.next->account);
    if (!source.wanted || source.wanted->contains(source.shard)) return {};
  }
}

// The oldest one that has more of the account; else the one whose account comes next.
Compactor::Source* Compactor::next_source() {
  Source* lowest = nullptr;
  for (Source& source : sources_) {
    if (!source.next) continue;
    if (account_ && source.next->account == account_->uid) return &source;
    if (lowest == nullptr ||
        std::tie(source.shard, source.next->account) < std::tie(lowest->shard, lowest->next->account))
      lowest = &source;
  }
  return lowest;
}

Result<bool> Compactor::step() {
  if (!std::exchange(begun_, true))
    for (Source& source : sources_) ZEF_TRY(advance(source));
  Source* source = next_source();
  if (account_ && (source == nullptr || source->next->account != account_->uid)) end_account();
  if (source == nullptr) return false;
  if (!account_) {
    account_.emplace().uid = source->next->account;
    writer_.begin(account_->uid);
  }
  ZEF_TRY(write(source->book.index().title().network, std::move(*source->next)));
  ZEF_TRY(advance(*source));
  return true;
}

void Compactor::end_account() {
  for (const Certified& certified : account_->newest) writer_.put(certified);
  writer_.end();
  account_.reset();
}

// Skips the entries that an earlier book has supplied.
Result<void> Compactor::write(const NetworkId& network, AccountSegment part) {
  const auto gap = [&] {
    return fail(ErrorKind::corrupt, "the history of account " + part.account.text() + " has a gap between two books");
  };
  for (const Bytes& record : part.evidence)
    if (account_->evidence.insert(crypto::sha256(record)).second) writer_.put_evidence(record);
  for (Certified& certified : part.executed)
    if (!write_executed(network, std::move(certified))) return gap();
  if (part.received.empty()) return {};
  std::uint64_t& end =
      account_->received_end ? *account_->received_end : account_->received_end.emplace(part.received_from);
  if (part.received_from > end) return gap();
  for (; end < part.received_end(); ++end) writer_.put(end, part.received[end - part.received_from]);
  return {};
}

bool Compactor::write_executed(const NetworkId& network, Certified certified) {
  const auto numbers = numbers_of(certified);
  if (!numbers) return false;
  if (const auto end = account_->executed_end) {
    if (numbers->end <= *end) return true;
    if (numbers->first > *end) return false;
    if (numbers->first < *end) certified = certified_of(proof_of(network, account_->uid, certified), *end);
  }
  account_->executed_end = numbers->end;
  std::vector<Certified>& newest = account_->newest;
  books::add(newest, std::move(certified));
  if (newest.size() > 1) {
    writer_.put(newest.front());
    newest.erase(newest.begin());
  }
  return true;
}

}  // namespace zef::books
