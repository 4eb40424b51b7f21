#include "audit/mirror.h"

#include <fmt/format.h>

#include <ranges>
#include <utility>

#include "audit/block_reader.h"
#include "audit/rounds.h"
#include "audit/verdict.h"
#include "crypto/sha256.h"
#include "store/errors.h"

namespace zef::audit {

using namespace protocol;

namespace {

constexpr int copy_tries_max = 3;

std::string evidence_key(const Hash& object) { return "forks/" + object.hex(); }

store::Content content_of(const books::SignedHead& head) { return store::content(codec::encode(head)); }

template <class T>
Result<T> checked(store::StoreResult<T> result) {
  if (!result) return std::unexpected(store::to_error(std::move(result.error())));
  return std::move(*result);
}

// The hashes of all its parts.
template <class Index>
bool is_whole_object(const Bytes& bytes, const Hash& hash) {
  const auto index = Index::decode(ByteView(bytes).first(std::min(bytes.size(), part_bytes_max)), hash);
  if (!index) return false;
  std::uint64_t end = ledger::packed_beginning(bytes);
  for (std::size_t block = 0; block < index->block_count(); ++block) {
    const auto [from, length] = index->range_of(block);
    end = from + length;
    if (end > bytes.size()) return false;
    const ByteView packed = ByteView(bytes).subspan(from, length);
    if constexpr (std::same_as<Index, books::Index>) {
      if (!index->unpack_block(block, packed)) return false;
    } else {
      if (!index->read_block(block, packed)) return false;
    }
  }
  return end == bytes.size();
}

}  // namespace

bool Mirror::is_whole(const File& file, const Bytes& bytes) {
  if (file.kind == Kind::book) return is_whole_object<books::Index>(bytes, file.hash);
  if (file.kind == Kind::table) return is_whole_object<books::TableIndex>(bytes, file.hash);
  return crypto::sha256(bytes) == file.hash;
}

bool Mirror::is_forged(const Adoption& decision) const {
  const std::uint64_t index = decision.what.next.number.value() - 1;
  return index < parts_.known.size() && parts_.known[index].what.next != decision.what.next;
}

Task<Result<void>> Mirror::put(store::ObjectStore& to, std::string key, store::Content bytes) {
  for (int i = 0; i < copy_tries_max; ++i) {
    ZEF_CO_TRY_ASSIGN(const auto& created, checked(co_await to.put_if_absent(key, bytes)));
    if (std::holds_alternative<store::Created>(created)) co_return Result<void>();
    ZEF_CO_TRY_ASSIGN(const auto& old, checked(co_await to.get(key)));
    if (!old) continue;
    if (old->bytes == *bytes) co_return Result<void>();
    ZEF_CO_TRY_ASSIGN(const auto& updated, checked(co_await to.put_if_match(key, bytes, old->tag)));
    if (std::holds_alternative<store::Updated>(updated)) co_return Result<void>();
  }
  co_return fail(ErrorKind::unavailable, fmt::format("{}: another process is writing this object concurrently", key));
}

Task<Result<void>> Mirror::copy(File file) {
  if (whole_.contains({file.kind, file.hash})) co_return Result<void>();
  store::ObjectStore& to = file.kind == Kind::table ? parts_.to_states : parts_.to_certified;
  PublicReader& from = file.kind == Kind::table ? states_ : certified_;
  auto there = co_await to.get(file.key);
  const bool is_damaged = !there && there.error().kind == store::StoreErrorKind::corrupt;
  if (!there && !is_damaged) co_return std::unexpected(store::to_error(std::move(there.error())));
  if (there && *there && is_whole(file, (*there)->bytes)) {
    ++metrics_.kept;
    whole_.emplace(file.kind, file.hash);
    co_return Result<void>();
  }
  const bool existed = is_damaged || std::exchange(*there, std::nullopt).has_value();
  auto read = co_await from.get(file.key, {0, std::min(file.bytes_max, store::object_size_max - 1) + 1});
  source_lacks_file_ = !read && is_absence(read.error());
  ZEF_CO_TRY_ASSIGN(auto& bytes, std::move(read));
  if (!is_whole(file, bytes)) co_return fail(ErrorKind::corrupt, from.path_of(file.key) + ": the object is damaged");
  if (is_damaged) ZEF_CO_TRY(checked(co_await to.del(file.key)));
  ZEF_CO_TRY(co_await put(to, file.key, store::content(std::move(bytes))));
  ++(existed ? metrics_.repaired : metrics_.copied);
  whole_.emplace(file.kind, file.hash);
  co_return Result<void>();
}

// A file is held whole, so the index of a large one must first confirm its length.
template <class Listed>
Task<Result<void>> Mirror::copy_listed(const books::Catalog& catalog, Listed listed) {
  const Kind kind = BlockReader<Listed>::is_book ? Kind::book : Kind::table;
  if (listed.bytes > part_bytes_max && !whole_.contains({kind, listed.hash})) {
    const auto opened = co_await BlockReader<Listed>::open(kind == Kind::book ? certified_ : states_, catalog, listed);
    if (!opened && !is_absence(opened.error())) co_return std::unexpected(opened.error());
  }
  co_return co_await copy({kind, object_key(listed), listed.hash, listed.bytes});
}

Task<Result<void>> Mirror::copy_book_sets(books::Head head) {
  for (std::size_t group = 0; group < head.catalogs.size(); ++group) {
    const std::optional<Hash>& hash = head.catalogs[group];
    if (!hash || whole_.contains({Kind::plain, *hash})) continue;
    ZEF_CO_TRY_ASSIGN(const auto& catalog, co_await read_catalog(certified_, head, group));
    for (const books::BookSet& book_set : catalog.book_sets) {
      for (const books::PublicBook& book : book_set.books) ZEF_CO_TRY(co_await copy_listed(catalog, book));
      if (const auto& table = book_set.table) ZEF_CO_TRY(co_await copy_listed(catalog, *table));
    }
    // The catalog comes after what it names.
    ZEF_CO_TRY(co_await copy({Kind::plain, books::catalog_key(*hash), *hash, catalog_bytes_max}));
  }
  co_return Result<void>();
}

Task<Result<void>> Mirror::copy_rounds(PublicHead newest) {
  ZEF_CO_TRY_ASSIGN(const std::uint64_t oldest,
                    co_await oldest_head_within(certified_, parts_.network, newest, clean_age_max));
  ZEF_CO_TRY(co_await copy_book_sets(newest.head));
  for (HeadId id = newest.previous(); id.number >= oldest;) {
    ZEF_CO_TRY_ASSIGN(const auto& head, co_await read_linked_head(certified_, parts_.network, id, oldest, id.number));
    source_lacks_file_ = false;
    if (auto done = co_await copy_book_sets(head.head); !done && !source_lacks_file_) co_return done;
    id = head.previous();
  }
  co_return Result<void>();
}

// Empty if the head is missing or damaged, so it proves nothing and may be replaced.
Task<Result<std::optional<PublicHead>>> Mirror::own_head(std::string key) {
  const auto bytes = co_await own_.get(key, {0, head_bytes_max});
  auto head = bytes ? decode_public_head(parts_.network, *bytes) : std::unexpected(bytes.error());
  if (head) co_return std::move(*head);
  if (is_damage(head.error()) || head.error().kind == ErrorKind::invalid_input) co_return std::nullopt;
  if (head.error().kind == ErrorKind::refused) {  // it names another network
    if (holds_source_key_) co_return std::nullopt;
    head.error().message = own_.path_of(key) + ": " + head.error().message;
  }
  co_return std::unexpected(std::move(head.error()));
}

// The mirror's newest head; number 0: it has none. Also learns the mirror's epochs, which the source may lack.
Task<Result<HeadId>> Mirror::own_newest(const NewestHead& source) {
  auto own = co_await find_newest_head(own_, parts_.network);
  if (!own && own.error().kind != ErrorKind::not_found) co_return std::unexpected(own.error());
  if (own && !own->key && own->stray && own->stray->kind == ErrorKind::refused) co_return std::unexpected(*own->stray);
  if (own && own->stray) {  // certified/head is evidence even if its numbered head is missing or differs
    const auto read = co_await own_head(std::string(books::newest_head_key));
    if (!read && read.error().kind != ErrorKind::refused) co_return std::unexpected(read.error());
    if (const std::optional<PublicHead> latest = read.value_or(std::nullopt)) {
      const auto signer = books::signer_of(parts_.network, *latest);
      if (!own->key || (signer == own->key && latest->id.number >= own->head->id.number))
        own = NewestHead{.head = latest, .key = signer};
    }
  }
  if (!own || !own->key) co_return HeadId();
  holds_source_key_ = own->key == source.key;
  if (holds_source_key_) co_return own->head->id;
  co_return fail(ErrorKind::refused, fmt::format("the mirror holds validator {} with key {}, but the source is "
                                                 "validator {} with key {}: use a separate mirror for each key",
                                                 own->head->head.validator.value(), own->key->hex(),
                                                 source.head->head.validator.value(), source.key->hex()));
}

// Follows the source's chain backwards and notes what the mirror lacks. Returns a head that contradicts the mirror.
Task<Result<std::optional<PublicHead>>> Mirror::compare_heads(const NewestHead& newest) {
  ZEF_CO_TRY_ASSIGN(const HeadId last, co_await own_newest(newest));
  metrics_.behind = last.number - std::min(last.number, newest.head->id.number);
  PublicHead later = *newest.head;  // which names `id`, or is it
  for (HeadId id = later.id; id.number > 0; id = later.previous()) {
    ZEF_CO_TRY_ASSIGN(auto& own, co_await own_head(books::head_key(id.number)));
    const bool contradicts_last = id.number == last.number && id != last;
    if (own && own->id == id && !contradicts_last) {
      ++metrics_.kept;
      later = std::move(*own);
      continue;
    }
    auto head =
        co_await read_linked_head(certified_, parts_.network, id, std::min(last.number + 1, id.number), id.number);
    // A head in the wrong place is damage, not evidence.
    if (contradicts_last || (own && own->id.number == id.number && books::signer_of(parts_.network, *own)))
      co_return head.value_or(later);
    if (!head && !is_absence(head.error())) co_return std::unexpected(head.error());
    if (!head && (last.number == 0 || id.number < last.number)) {
      (id.number + links_required > newest.head->id.number ? metrics_.gaps : metrics_.warnings)
          .push_back(fmt::format("head {} and earlier ones were not copied ({}): use a source that has every head",
                                 id.number, head.error().message));
      break;
    }
    if (!head) {
      metrics_.unlinked = id.number;
      co_return co_await find_contradiction(certified_, parts_.network, *newest.key, last);
    }
    lacking_.push_back(id);
    later = std::move(*head);
  }
  if (metrics_.behind == 0) co_return std::nullopt;
  ZEF_CO_TRY_ASSIGN(const auto& rival, co_await find_contradiction(own_, parts_.network, *newest.key, newest.head->id));
  if (!rival) co_return std::nullopt;
  co_return newest.head;
}

// Empty if the decision is missing, forged or not signed by a quorum, so it may be replaced.
Task<Result<std::optional<Adoption>>> Mirror::own_epoch(Epoch number) {
  const auto bytes = co_await own_.get(ledger::epoch_key(number), {0, epoch_bytes_max});
  if (!bytes && !is_damage(bytes.error())) co_return std::unexpected(bytes.error());
  if (!bytes) co_return std::nullopt;
  auto decision = codec::decode<Adoption>(ByteView(*bytes));
  if (!decision || decision->what.next.number != number || is_forged(*decision) ||
      !check_signed(parts_.network.in(Epoch(number.value() - 1)), *decision))
    co_return std::nullopt;
  co_return std::optional<Adoption>(std::move(*decision));
}

// The source's epoch or head that contradicts the mirror. Epochs come first, because they decide whose heads are valid.
Task<Result<std::optional<Bytes>>> Mirror::find_fork(const NewestHead& newest) {
  for (const Adoption& decision : parts_.network.epochs->decisions()) {
    ZEF_CO_TRY_ASSIGN(const auto& own, co_await own_epoch(decision.what.next.number));
    if (own && own->what.next != decision.what.next) co_return std::optional<Bytes>(codec::encode(decision));
  }
  ZEF_CO_TRY_ASSIGN(const auto& head, co_await compare_heads(newest));
  if (!head) co_return std::nullopt;
  co_return std::optional<Bytes>(*content_of(*head));
}

// Some hosts deny access to every object that they lack. The next head cannot test that, because it may have appeared.
Task<Result<void>> Mirror::note_denied_epoch(const NewestHead& newest) {
  if (!newest.unreadable_epoch) co_return Result<void>();
  ZEF_CO_TRY(co_await certified_.probe(books::head_key(UINT64_MAX), head_bytes_max));
  const bool denies_missing = static_cast<bool>(certified_.denial());
  (denies_missing ? metrics_.warnings : metrics_.gaps)
      .push_back(fmt::format(
          "the next epoch, if there is one, was not copied ({}): {}", newest.unreadable_epoch->message,
          denies_missing
              ? "this is normal for a source that denies access to missing files, as a bucket that allows only GET does"
              : "check the source's permissions"));
  co_return Result<void>();
}

// Moves them to forks/, with the unknown epochs that follow them. The first goes last, so that a rerun finds the rest.
Task<Result<void>> Mirror::remove_forged_epochs() {
  std::vector<std::string> keys;
  for (std::uint64_t number = 1; number <= parts_.known.size() || !keys.empty(); ++number) {
    const bool is_known = number <= parts_.known.size();
    const std::string key = ledger::epoch_key(Epoch(number));
    const auto bytes = co_await own_.get(key, {0, epoch_bytes_max});
    if (!bytes && !is_damage(bytes.error())) co_return std::unexpected(bytes.error());
    if (!bytes && !is_known) break;
    if (!bytes) continue;
    const auto decision = codec::decode<Adoption>(ByteView(*bytes));
    if (is_known && (!decision || !is_forged(*decision))) continue;
    ZEF_CO_TRY(co_await put(parts_.to_certified, evidence_key(crypto::sha256(*bytes)), store::content(*bytes)));
    keys.push_back(key);
  }
  for (const std::string& key : std::views::reverse(keys)) ZEF_CO_TRY(checked(co_await parts_.to_certified.del(key)));
  metrics_.repaired += keys.size();
  co_return Result<void>();
}

// An object that is replaced may be a decision of another chain of epochs, so it is kept.
Task<Result<void>> Mirror::copy_epochs() {
  ZEF_CO_TRY(co_await remove_forged_epochs());
  for (const Adoption& decision : parts_.network.epochs->decisions()) {
    if (is_forged(decision)) break;  // it was learnt from the mirror, and the source has no replacement
    ZEF_CO_TRY_ASSIGN(const auto& own, co_await own_epoch(decision.what.next.number));
    if (own) {
      ++metrics_.kept;
      continue;
    }
    const std::string key = ledger::epoch_key(decision.what.next.number);
    const auto there = co_await own_.get(key, {0, epoch_bytes_max});
    if (!there && !is_damage(there.error())) co_return std::unexpected(there.error());
    if (there)
      ZEF_CO_TRY(co_await put(parts_.to_certified, evidence_key(crypto::sha256(*there)), store::content(*there)));
    ZEF_CO_TRY(co_await put(parts_.to_certified, key, store::content(codec::encode(decision))));
    ++(there ? metrics_.repaired : metrics_.copied);
  }
  co_return Result<void>();
}

Task<Result<void>> Mirror::copy_all(PublicHead newest) {
  ZEF_CO_TRY(co_await copy_epochs());
  ZEF_CO_TRY(co_await copy_rounds(newest));
  for (const HeadId& id : lacking_)
    ZEF_CO_TRY(co_await copy({Kind::plain, books::head_key(id.number), id.hash, head_bytes_max}));
  if (metrics_.behind > 0) co_return Result<void>();
  co_return co_await put(parts_.to_certified, std::string(books::newest_head_key), content_of(newest));
}

// For a mirror that is ahead. Unless it has lost heads, the source has nothing to restore, and is reported as lagging.
Task<Result<void>> Mirror::fill_in(PublicHead newest) {
  const std::string ahead =
      fmt::format("the source ends at head {}, and the mirror is {} heads ahead", metrics_.head, metrics_.behind);
  if (!lacking_.empty() && lacking_.front() == newest.id) {
    ZEF_CO_TRY_ASSIGN(const auto& next, co_await own_head(books::head_key(metrics_.head + 1)));
    if (!next || next->previous() != newest.id) {
      metrics_.gaps.push_back(ahead + ", but no public head links them; nothing was changed. Use a newer source");
      co_return Result<void>();
    }
  }
  Result<void> copied = co_await copy_all(std::move(newest));
  if (!lacking_.empty()) co_return copied;
  metrics_.gaps.push_back(ahead + ": the source is lagging or has deleted public heads");
  if (!copied && copied.error().kind == ErrorKind::not_found) co_return Result<void>();  // an old head's files expire
  co_return copied;
}

Task<Result<Mirror::Metrics>> Mirror::run() {
  ZEF_CO_TRY_ASSIGN(const NewestHead& newest, co_await require_newest_head(certified_, parts_.network));
  for (const Adoption& decision : parts_.network.epochs->decisions())
    if (is_forged(decision))
      co_return certified_.about(ledger::epoch_key(decision.what.next.number),
                                 {ErrorKind::corrupt, "contradicts the validators' own epoch: use another source"});
  metrics_.head = newest.head->id.number;
  ZEF_CO_TRY_ASSIGN(const auto& fork, co_await find_fork(newest));
  if (const std::optional<Bytes>& evidence = fork) {
    const std::string key = evidence_key(crypto::sha256(*evidence));
    metrics_.fork = "certified/" + key;
    ZEF_CO_TRY(co_await put(parts_.to_certified, key, store::content(*evidence)));
  } else if (metrics_.behind > 0) {
    ZEF_CO_TRY(co_await fill_in(*newest.head));
  } else if (metrics_.unlinked == 0) {
    ZEF_CO_TRY(co_await note_denied_epoch(newest));
    ZEF_CO_TRY(co_await copy_all(*newest.head));
  }
  metrics_.bytes = certified_.bytes() + states_.bytes();
  co_return metrics_;
}

}  // namespace zef::audit
