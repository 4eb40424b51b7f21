#include "forger.h"

#include "protocol/effects.h"

namespace zef::forgeries {

using namespace protocol;

namespace {

// What a validator is about to publish, account by account. Each lie leaves everything else consistent with it.
class Draft {
 public:
  Draft(const RealRun& real, sim::SimRng random) : real_(real), random_(random) { start_from(real.everything()); }

  void omit_requests_and_effects() {
    Cut cut = cut_;
    for (auto count = 1 + random_.pick(3); count > 0; --count) {
      std::uint64_t& next = cut[any_account(has_requests)];
      if (next > 0) next = random_.pick(next);
    }
    for (auto& [account, next] : cut)
      if (!RealRun::is_opened(account, cut)) next = 0;
    start_from(cut);
  }

  void omit_request() {
    const Uid account = any_account(has_requests);
    entries_[account].proofs.pop_back();
    fit_row(account);
  }

  void omit_credit() {
    const Uid account = any_account(has_credits);
    auto& credits = entries_[account].credits;
    credits.erase(credits.end() - 1 - static_cast<std::ptrdiff_t>(random_.pick(2) * random_.pick(credits.size())));
    fit_row(account);
  }

  void invent_credit() {
    const Uid sender = random_.pick(4) == 0 ? unopened_account() : any_account();
    const Uid recipient = random_.pick(4) == 0 ? unopened_account() : any_account();
    add_credit(recipient, {sender, any_number(sender), any_amount()});
  }

  void repeat_credit() {
    const Uid account = any_account(has_credits);
    const ReceivedCredit credit = random_.one_of(entries_[account].credits);
    add_credit(random_.pick(2) == 0 ? account : any_account(), credit);
  }

  void invent_owner() {
    const Uid account = random_.pick(4) == 0 ? any_account() : unopened_account();
    fit_row(account);
    if (const auto parent = account.parent(); parent && random_.pick(3) == 0)
      add_credit(account, {*parent, SequenceNumber(account.parts().back()), any_amount()});
    books::AccountRow& row = entries_[account].row;
    row.owner = real_.net().validator_key(0).public_key();
    if (row.head == Hash()) random_.fill(row.head.bytes);
  }

  void invent_fees() {
    const Uid account = any_account();
    entries_[account].row.fees += any_amount().value();
    fit_row(account);
  }

  // The forger's vote stands alone, or in the place of each member of a quorum.
  void invent_request() {
    const Uid payer = any_account();
    const Uid payee = any_account();
    Entry& entry = entries_[payer];
    const Request request{first_epoch, payer, entry.row.next, entry.row.head, protocol::testing::pay(payee, 9)};
    add_credit(payee, {payer, request.sequence_number, Amount(9)});
    auto& votes = entry.proofs.emplace_back(real_.net().proof(request, {0})).certificate.votes;
    if (random_.pick(2) == 0)
      for (std::uint16_t other = 1; other < 3; ++other) votes.push_back({ValidatorIndex(other), votes[0].second});
    entry.row.next = SequenceNumber(entry.proofs.size());
    entry.row.head = hash_of(real_.net().id(), request);
    entry.row.balance -= 9 + fee_of(real_.net().network(), request).value();
  }

  void turn_row_back() {
    const Uid account = any_account(has_credits);
    Entry& entry = entries_[account];
    const std::uint64_t next = random_.pick(entry.proofs.size() + 1);
    entry.row = real_.row(account, next, std::span(entry.credits).first(random_.pick(entry.credits.size())));
  }

  // All income, but not all spending. The counters either admit that or hide it.
  void mix_moments() {
    const Uid account = any_account(has_requests);
    Entry& entry = entries_[account];
    const books::AccountRow mixed =
        real_.row(account, random_.pick(entry.proofs.size()), entry.credits, entry.row.fees);
    entry.row.balance = mixed.balance;
    if (random_.pick(3) != 0) entry.row = mixed;
  }

  // Gives each book set a new table, and a book with what it lacks. Shards without a book set get one.
  [[nodiscard]] Publication added_to(Publication publication, std::uint64_t seen) const {
    const books::Head& head = publication.head;
    for (std::uint32_t group = 0; group < ledger::group_count; ++group) {
      auto& catalog = publication.catalogs[group];
      if (!catalog) catalog = CatalogContent{{head.version, head.network, head.validator, group, {}}, {}};
      BookSetContent rest;
      for (std::size_t i = 0; i < books::group_shards; ++i)
        rest.shards.emplace_back(static_cast<std::uint16_t>(group * books::group_shards + i));
      for (const BookSetContent& book_set : catalog->book_sets)
        std::erase_if(rest.shards, [&](ShardId shard) { return std::ranges::binary_search(book_set.shards, shard); });
      if (!rest.shards.empty()) catalog->book_sets.push_back(std::move(rest));
      for (BookSetContent& book_set : catalog->book_sets) {
        book_set.seen = seen;
        fill(book_set, {head.network, head.validator, group});
      }
    }
    return publication;
  }

 private:
  struct Entry {
    std::vector<Proof> proofs;
    std::vector<ReceivedCredit> credits;
    books::AccountRow row;
  };
  static bool has_requests(const Entry& entry) { return !entry.proofs.empty(); }
  static bool has_credits(const Entry& entry) { return !entry.credits.empty(); }

  void start_from(const Cut& cut) {
    cut_ = cut;
    entries_.clear();
    for (const auto& [account, history] : real_.accounts()) {
      Entry entry{{}, real_.credits(account, cut), {}};
      if (entry.credits.empty() && (!RealRun::is_opened(account, cut) || !real_.row(account, 0, {}).owner)) continue;
      for (std::uint64_t i = 0; i < at_or_empty(cut, account); ++i) entry.proofs.push_back(history.requests[i].proof);
      entry.row.fees = real_.fees(account, cut);
      entries_[account] = std::move(entry);
      fit_row(account);
    }
  }

  void fit_row(const Uid& account) {
    Entry& entry = entries_[account];
    entry.row = real_.row(account, entry.proofs.size(), entry.credits, entry.row.fees);
    if (RealRun::is_opened(account, cut_)) return;
    entry.row.owner.reset();
    entry.row.head = {};
  }

  void add_credit(const Uid& account, const ReceivedCredit& credit) {
    entries_[account].credits.push_back(credit);
    fit_row(account);
  }

  Uid any_account(bool (*fits)(const Entry&) = nullptr) {
    for (;; start_from(real_.everything())) {  // a draft that lags may have none
      std::vector<Uid> accounts;
      for (const auto& [account, entry] : entries_)
        if (fits == nullptr || fits(entry)) accounts.push_back(account);
      if (!accounts.empty()) return random_.one_of(accounts);
    }
  }
  Uid unopened_account() {
    const Uid parent = any_account();
    return parent.child(any_number(parent));
  }
  // Of a published request, of the next one, or of one that may never come.
  SequenceNumber any_number(const Uid& account) {
    const std::uint64_t next = at_or_empty(cut_, account);
    return SequenceNumber(random_.one_of(std::array{random_.pick(next + 1), next, next + 1'000'000}));
  }
  Amount any_amount() {
    const auto supply = static_cast<std::uint64_t>(supply_of(real_.net().genesis()));
    return Amount(random_.one_of(std::array<std::uint64_t, 6>{1, 2, 50, 70'000, supply - 1, supply + 1}));
  }

  static books::AccountSegment missing_from(const BookSetContent& book_set, const Uid& account, const Entry& entry) {
    books::AccountSegment rest;
    rest.account = account;
    for (const BookContent& book : book_set.books)
      for (const books::AccountSegment& segment : book.segments) {
        if (segment.account != account) continue;
        rest.executed_from = std::max(rest.executed_from, segment.executed_end());
        rest.received_from = std::max(rest.received_from, segment.received_end());
      }
    for (std::uint64_t i = rest.executed_from.value(); i < entry.proofs.size(); ++i)
      books::add(rest.executed, books::certified_of(entry.proofs[i], SequenceNumber(i)));
    for (std::uint64_t i = rest.received_from; i < entry.credits.size(); ++i) rest.received.push_back(entry.credits[i]);
    return rest;
  }

  void fill(BookSetContent& book_set, const books::TableTitle& title) const {
    BookContent book{{title.network, title.validator, title.group, 0, {}}, {}};
    book_set.table = TableContent{title, {}};
    for (const auto& [account, entry] : entries_) {
      if (!std::ranges::binary_search(book_set.shards, shard_of(account))) continue;
      book_set.table->rows.push_back(entry.row);
      if (auto segment = missing_from(book_set, account, entry); !segment.empty())
        book.segments.push_back(std::move(segment));
    }
    std::ranges::sort(book_set.table->rows, {}, file_order);
    std::ranges::sort(book.segments, {}, file_order);
    if (!book.segments.empty()) book_set.books.push_back(std::move(book));
  }

  const RealRun& real_;
  sim::SimRng random_;
  Cut cut_;
  std::map<Uid, Entry> entries_;
};

constexpr std::array inventions{
    std::pair{"omitted request", &Draft::omit_request},    std::pair{"omitted credit", &Draft::omit_credit},
    std::pair{"invented credit", &Draft::invent_credit},   std::pair{"repeated credit", &Draft::repeat_credit},
    std::pair{"invented owner", &Draft::invent_owner},     std::pair{"invented fees", &Draft::invent_fees},
    std::pair{"invented request", &Draft::invent_request}, std::pair{"older row", &Draft::turn_row_back},
    std::pair{"mixed moments", &Draft::mix_moments}};

}  // namespace

Publication honest_copy(const RealRun& real, ValidatorIndex validator) {
  return Draft(real, sim::SimRng(0)).added_to(blank_publication(real.net(), validator), 0);
}

Forgery invent(const RealRun& real, std::uint64_t honest_heads, sim::SimRng& random) {
  Draft draft(real, random.fork());
  const bool lags = random.pick(honest_heads == 0 ? 2 : 8) == 0;
  const bool only_lags = lags && random.pick(2) == 0;
  std::string what = lags ? "lag" : "";
  if (lags) draft.omit_requests_and_effects();
  if (!only_lags) {
    const auto& [name, apply] = random.one_of(inventions);
    (draft.*apply)();
    what += std::string(lags ? " and " : "") + name;
  }
  const bool appends = honest_heads > 0 && random.pick(3) != 0;
  Publication base = appends ? real.publications()[honest_heads - 1] : blank_publication(real.net(), ValidatorIndex(0));
  return {draft.added_to(std::move(base), random.pick(2) * honest_heads), what, only_lags && honest_heads == 0};
}

Staller::Staller(sim::SimRng random, bool is_honest, const Uid& account)
    : random_(random),
      is_honest_(is_honest),
      shard_(shard_of(account)),
      move_(static_cast<Move>(random_.pick(std::to_underlying(Move::any) + 1))),
      seen_(is_honest ? Seen::newest : static_cast<Seen>(random_.pick(std::to_underlying(Seen::any) + 1))) {}

std::uint64_t Staller::next_seen(std::uint64_t seen, std::uint64_t newest) {
  switch (seen_) {
    case Seen::newest: return newest;
    case Seen::unchanged: return seen;
    case Seen::zero: return 0;
    case Seen::earlier: return random_.pick(newest + 1);
    case Seen::any: return random_.one_of(std::array<std::uint64_t, 4>{0, seen + 1, newest + 1, UINT64_MAX});
  }
  std::unreachable();
}

// One book gets another hash, and may give its last account segment or that account segment's credits to a new book.
void Staller::repack_books(BookSetContent& book_set) {
  if (book_set.books.empty()) return;
  const auto book = book_set.books.begin() + static_cast<std::ptrdiff_t>(random_.pick(book_set.books.size()));
  book->title.tier = 1;
  book->title.merged.resize(1);
  random_.fill(book->title.merged[0].bytes);
  if (book->segments.empty() || random_.pick(2) == 0) return;
  books::AccountSegment& last = book->segments.back();
  BookContent second{book->title, {last}};
  if (book->segments.size() > 1) {
    book->segments.pop_back();
  } else if (!last.executed.empty() && !last.received.empty()) {
    last.received.clear();
    second.segments[0].executed.clear();
  } else {
    return;
  }
  book_set.books.insert(book + 1, std::move(second));
}

// The table gets another hash through a row of a shard that is on another book set, as after a migration.
void Staller::repack_table(BookSetContent& book_set, std::size_t group) {
  constexpr int attempts_max = 64;
  if (!book_set.table) return;
  const auto is_foreign = [&](const books::AccountRow& row) {
    return std::ranges::count(book_set.shards, shard_of(row.account)) == 0;
  };
  for (int i = 0; i < attempts_max; ++i) {
    books::AccountRow padding;
    padding.account = Uid::genesis(0).child(SequenceNumber(1000 + random_.pick(1'000'000)));
    if (shard_of(padding.account).value() / books::group_shards != group || !is_foreign(padding)) continue;
    std::erase_if(book_set.table->rows, is_foreign);
    book_set.table->rows.push_back(padding);
    std::ranges::sort(book_set.table->rows, {}, file_order);
    return;
  }
}

void Staller::advance(Publication& publication, std::uint64_t newest) {
  publication.head.number = 0;
  publication.head.before = {};
  const Move move = move_ == Move::any ? static_cast<Move>(random_.pick(std::to_underlying(Move::any))) : move_;
  const ShardId shard = random_.pick(5) == 0 ? ShardId(static_cast<std::uint16_t>(random_.pick(shard_count))) : shard_;
  const std::size_t group = shard.value() / books::group_shards;
  if (move == Move::nothing || !publication.catalogs[group]) return;
  std::vector<BookSetContent>& book_sets = publication.catalogs[group]->book_sets;
  auto book_set = std::ranges::find_if(
      book_sets, [&](const BookSetContent& it) { return std::ranges::count(it.shards, shard) > 0; });
  if (book_set == book_sets.end()) return;
  if (move == Move::one_shard && book_set->shards.size() > 1) {
    BookSetContent alone = *book_set;
    alone.shards = {shard};
    std::erase(book_set->shards, shard);
    book_set = book_sets.insert(book_sets.end(), std::move(alone));
  }
  book_set->seen = next_seen(book_set->seen, newest);
  if (move != Move::only_seen) {
    repack_books(*book_set);
    if (!is_honest_) repack_table(*book_set, group);
  }
  std::ranges::sort(book_sets, {}, &BookSetContent::shards);
}

}  // namespace zef::forgeries
