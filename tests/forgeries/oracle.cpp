#include "oracle.h"

#include <ranges>

namespace zef::forgeries {

using namespace protocol;

const Oracle::Story& Oracle::Told::of(const Uid& account) const {
  static const Story empty;
  const Story* story = at_or_empty(stories, account);
  return story == nullptr ? empty : *story;
}

const books::BookSet* Oracle::Told::book_set(std::size_t shard) const {
  for (const books::BookSet& candidate : catalogs[shard / books::group_shards].book_sets)
    for (const ShardId listed : candidate.shards)
      if (listed.value() == shard) return &candidate;
  return nullptr;
}

void Oracle::read(const books::AccountSegment& segment, Story& story) const {
  story.has_evidence |= !segment.evidence.empty();
  for (std::size_t i = 0; i < segment.received.size(); ++i)
    if (story.credits.emplace(segment.received_from + i, segment.received[i]).first->second != segment.received[i])
      story.falsehood = "two credits with one arrival number";
  const auto& real = real_.of(segment.account).requests;
  for (const books::Certified& certified : segment.executed) {
    const Proof proof = books::proof_of(real_.net().id(), segment.account, certified);
    const auto last = std::ranges::find_if(real, [&](const RealRun::Executed& it) {
      return it.proof.account == proof.account && it.proof.certificate == proof.certificate &&
             it.proof.lock == proof.lock;
    });
    const auto earlier = std::ssize(proof.earlier);
    if (last == real.end() || last - real.begin() < earlier ||
        !std::ranges::equal(std::span(last - earlier, last), proof.earlier, {}, &RealRun::Executed::request)) {
      story.falsehood = "a request or certificate that never existed";
      continue;
    }
    for (const auto& executed : std::span(last - earlier, last + 1))
      story.requests.insert(executed.request.sequence_number.value());
  }
}

Oracle::Stories Oracle::read(const CatalogContent& catalog, std::size_t group) const {
  Stories stories;
  for (const BookSetContent& book_set : catalog.book_sets) {
    const auto is_here = [&](const Uid& account) {
      const ShardId shard = shard_of(account);
      return shard.value() / books::group_shards == group && std::ranges::count(book_set.shards, shard) > 0;
    };
    for (const BookContent& book : book_set.books)
      for (const books::AccountSegment& segment : book.segments)
        if (is_here(segment.account) && !segment.empty()) read(segment, stories[segment.account]);
    if (book_set.table)
      for (const books::AccountRow& row : book_set.table->rows)
        if (is_here(row.account)) stories[row.account].rows.push_back(row);
  }
  return stories;
}

void Oracle::count_changes(const Told& before, Told& told) {
  told.changes = before.changes;
  for (std::size_t shard = 0; shard < shard_count; ++shard) {
    if (const std::size_t group = shard / books::group_shards; before.groups[group] == told.groups[group]) continue;
    const books::BookSet* old = before.book_set(shard);
    const books::BookSet* now = told.book_set(shard);
    const bool is_same =
        old && now ? old->seen == now->seen && old->books == now->books && old->table == now->table : old == now;
    if (!is_same) ++told.changes[shard];
  }
  if (told.changes == before.changes)
    for (std::uint32_t& count : told.changes) ++count;
}

std::string Oracle::lost(const Told& before, const Told& told) {
  for (const auto& [account, old] : before.stories) {
    const Story& now = told.of(account);
    if (&now == old) continue;
    if (!std::ranges::includes(now.requests, old->requests)) return account.text() + ": a request is gone";
    for (const auto& [arrival, credit] : old->credits)
      if (!now.credits.contains(arrival) || now.credits.at(arrival) != credit)
        return account.text() + ": a credit is gone";
    const std::size_t shard = shard_of(account).value();
    for (const books::AccountRow& row : now.rows)
      if (before.book_set(shard)->table != told.book_set(shard)->table &&
          (row.next.value() < old->requests.size() || row.received < old->credits.size()))
        return account.text() + ": a new row is older than the previous head's books";
  }
  return {};
}

void Oracle::add(const Publication& publication, Catalogs catalogs) {
  static const Told nothing;
  const Told& before = heads_.empty() ? nothing : heads_.back();
  Told told;
  told.catalogs = std::move(catalogs);
  for (std::size_t group = 0; group < ledger::group_count; ++group) {
    if (told.catalogs[group].book_sets.empty()) continue;
    told.groups[group] = told.catalogs[group] == before.catalogs[group]
                             ? before.groups[group]
                             : std::make_shared<const Stories>(read(*publication.catalogs[group], group));
    for (const auto& [account, story] : *told.groups[group]) told.stories[account] = &story;
  }
  count_changes(before, told);
  const books::Head& head = publication.head;
  told.is_foreign =
      head.version != books::public_version || head.network != real_.net().id() || head.validator != ValidatorIndex(0);
  told.regression = head.number != 0 || head.before != Hash() ? "the chain of heads is broken" : lost(before, told);
  heads_.push_back(std::move(told));
}

std::uint64_t Oracle::age(std::uint64_t head) const {
  const auto& then = at(head).changes;
  const auto& now = heads_.back().changes;
  std::uint32_t rounds = 0;
  for (std::size_t shard = 0; shard < shard_count; ++shard) rounds = std::max(rounds, now[shard] - then[shard]);
  return rounds;
}

bool Oracle::follows(const books::AccountRow& row, std::span<const ReceivedCredit> credits) const {
  constexpr Balance fees_max = Balance{1} << 126;  // against overflow; fees circulate, so the supply is no bound
  if (row.fees < 0 || row.fees > fees_max) return false;
  books::AccountRow expected = real_.row(row.account, row.next.value(), credits, row.fees);
  if (row == expected) return true;
  // Payments can arrive before the opening. The funding arrives with it.
  const auto is_funding = [&](const ReceivedCredit& credit) {
    return expected.owner && credit.sender.child(credit.sequence_number) == row.account;
  };
  if (!row.account.parent() || row.next.value() > 0 || std::ranges::any_of(credits, is_funding)) return false;
  expected.owner.reset();
  expected.head = {};
  return row == expected;
}

std::string Oracle::falsehood(const Uid& account, const Story& story) const {
  if (!story.falsehood.empty()) return story.falsehood;
  if (!story.requests.empty() && *story.requests.rbegin() >= story.requests.size()) return "a gap in the requests";
  std::vector<ReceivedCredit> credits;
  for (const auto& [arrival, credit] : story.credits) {
    if (arrival != credits.size()) return "a gap in the credits";
    if (std::ranges::count(real_.of(account).credits, credit) == 0) return "a credit that never existed";
    if (std::ranges::count(credits, credit) > 0) return "a repeated credit";
    credits.push_back(credit);
  }
  for (const books::AccountRow& row : story.rows) {
    if (row.next.value() > story.requests.size() || row.received > credits.size()) return "a row beyond its books";
    if (!follows(row, std::span(credits).first(row.received))) return "a row that does not follow from its history";
  }
  return {};
}

std::string Oracle::missing_cause(std::uint64_t head, const Uid& account) const {
  const auto is_published = [&](const Uid& sender, std::uint64_t number) {
    return std::ranges::any_of(std::span(heads_).subspan(head - 1),
                               [&](const Told& told) { return told.of(sender).requests.contains(number); });
  };
  const Story& story = at(head).of(account);
  for (const auto& [arrival, credit] : story.credits)
    if (!is_published(credit.sender, credit.sequence_number.value())) return "a credit without its request";
  const bool has_owner =
      !story.requests.empty() || std::ranges::any_of(story.rows, [](const auto& row) { return row.owner.has_value(); });
  if (const auto parent = account.parent(); parent && has_owner && !is_published(*parent, account.parts().back()))
    return "an owner without its opening";
  return {};
}

std::string Oracle::missing_credit_or_fee(std::uint64_t head, const Uid& account) const {
  for (const ReceivedCredit& credit : real_.of(account).credits) {
    const auto has_it = [&](const Told& told) {
      return std::ranges::any_of(told.of(account).credits, [&](const auto& entry) { return entry.second == credit; });
    };
    if (at(head).of(credit.sender).requests.contains(credit.sequence_number.value()) &&
        std::ranges::none_of(std::span(heads_).subspan(head - 1), has_it))
      return "a request without its credit";
  }
  for (const books::AccountRow& row : at(head).of(account).rows) {
    const auto pays = [&](std::uint64_t later) { return row.fees <= real_.fees(account, requests(later)); };
    if (row.fees > 0 && std::ranges::none_of(std::views::iota(head, newest() + 1), pays))
      return "fees without their requests";
  }
  return {};
}

std::string Oracle::lie(std::uint64_t head, const Scope& scope) const {
  for (const auto& [account, story] : at(head).stories) {
    if (scope && account != *scope) continue;
    std::string found = falsehood(account, *story);
    if (found.empty()) found = missing_cause(head, account);
    if (found.empty() && !scope) found = missing_credit_or_fee(head, account);
    if (!found.empty()) return account.text() + ": " + found;
  }
  for (const auto& [account, history] : real_.accounts())
    if (!scope && !at(head).stories.contains(account) && !missing_credit_or_fee(head, account).empty())
      return account.text() + ": a recipient is omitted";
  return {};
}

std::string Oracle::contradiction(std::uint64_t head, const Cut& known) const {
  for (const auto& [account, story] : at(head).stories) {
    for (const auto& [arrival, credit] : story->credits)
      if (causes(known, credit) && std::ranges::count(real_.of(account).credits, credit) == 0)
        return account.text() + ": a credit that its request did not cause";
    for (const books::AccountRow& row : story->rows)
      if (row.owner && row.next.value() == 0 && RealRun::is_opened(account, known) &&
          row.owner != real_.row(account, 0, {}).owner)
        return account.text() + ": an owner that its opening did not name";
  }
  return {};
}

std::string Oracle::gap(std::uint64_t head, const Scope& scope, const Cut& ledger) const {
  const Told& told = at(head);
  if (told.is_foreign) return "the head is foreign";
  for (std::size_t i = 0; i < real_.net().genesis().accounts.size(); ++i)
    if ((!scope || *scope == Uid::genesis(i)) && told.of(Uid::genesis(i)).rows.empty())
      return "a genesis account has no row";
  if (scope && claims_fees(head, *scope)) return "only a full audit proves fees";
  if (scope) return told.book_set(shard_of(*scope).value()) == nullptr ? "the account's shard is unpublished" : "";
  for (std::size_t shard = 0; shard < shard_count; ++shard)
    if (told.book_set(shard) == nullptr) return "a shard is unpublished";
  for (const auto& [account, story] : told.stories)
    if (story->requests.size() > at_or_empty(ledger, account))
      return account.text() + ": a request is not in the ledger";
  return {};
}

Cut Oracle::requests(std::uint64_t head) const {
  Cut cut;
  for (const auto& [account, story] : at(head).stories) {
    std::uint64_t next = 0;
    while (story->requests.contains(next)) ++next;
    if (next > 0) cut[account] = next;
  }
  return cut;
}

std::uint64_t Oracle::credit_count(std::uint64_t head) const {
  std::uint64_t count = 0;
  for (const auto& [account, story] : at(head).stories) count += story->credits.size();
  return count;
}

bool Oracle::has_evidence(std::uint64_t head) const {
  return std::ranges::any_of(at(head).stories, [](const auto& entry) { return entry.second->has_evidence; });
}

bool Oracle::claims_fees(std::uint64_t head, const Uid& account) const {
  return std::ranges::any_of(at(head).of(account).rows, [](const books::AccountRow& row) { return row.fees != 0; });
}

std::vector<Uid> Oracle::suspects(std::uint64_t head) const {
  std::vector<Uid> all{Uid::genesis(0)};
  std::vector<Uid> lied_about;
  for (const auto& [account, story] : at(head).stories) {
    all.push_back(account);
    if (!lie(head, account).empty() || !missing_credit_or_fee(head, account).empty()) lied_about.push_back(account);
  }
  return lied_about.empty() ? all : lied_about;
}

}  // namespace zef::forgeries
