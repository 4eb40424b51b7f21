// Why a checkpoint loses nothing. It covers all records of earlier shard epochs, which the shard's owner has replayed,
// and those of its own epoch before a confirmed position. So it holds what is truncated from the lineage, and the
// remaining lineage holds the rest. It is published only after it is stored, by compare-and-set of an entry that its
// worker still owns at that epoch. A replaced worker therefore cannot change the lineage that its successor has read.
#include "ledger/checkpoints/checkpoint.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/check.h"
#include "base/mutant.h"
#include "ledger/checkpoints/checkpoint_header.h"
#include "ledger/map/map_objects.h"
#include "ledger/objects/objects.h"
#include "ledger/objects/read_ahead.h"

namespace zef::ledger {
namespace {

constexpr std::size_t checkpoint_reads_in_flight = 64;  // a takeover waits for them, and unpacks them all anyway
constexpr std::size_t loaded_bytes_per_iteration = 256U << 10;  // the worker's other shards wait meanwhile

}  // namespace

Bytes encode_checkpoint(std::size_t group, const CheckpointName& name, const std::vector<CheckpointPart>& parts,
                        const BookLists& books) {
  CheckpointHeader header{.group = static_cast<std::uint32_t>(group), .name = name};
  header.set_books(books);
  std::size_t size = 0;
  for (const CheckpointPart& part : parts) {
    ZEF_CHECK(header.parts.empty() || header.parts.back().shard < part.shard);  // or Checkpoint::decode refuses it
    PartHeader& added = header.parts.emplace_back(PartHeader{part.shard, part.epoch, part.at, part.whole, {}});
    for (const PackedSection& packed : part.state) {
      ZEF_CHECK(packed.bytes.size() == packed.section.length);  // readers find sections by adding up their lengths
      added.state.push_back(packed.section);
    }
    size += added.stored_bytes();
  }
  Bytes out = packed_begin(checkpoint_magic, codec::encode(header));
  out.reserve(out.size() + size);
  for (const CheckpointPart& part : parts)
    for (const PackedSection& packed : part.state) append(out, packed.bytes);
  return out;
}

Result<Checkpoint> Checkpoint::decode(std::size_t group, const CheckpointName& name, Bytes bytes) {
  Checkpoint result;
  result.key_ = checkpoint_key(group, name.worker, name.number);
  ZEF_TRY_ASSIGN(const auto& opened, in_object(result.key_, packed_open(checkpoint_magic, bytes)));
  ZEF_TRY_ASSIGN(const auto& header, decode_checkpoint_header(group, name, opened.header));
  result.books_ = header.books();
  std::size_t at = bytes.size() - opened.sections.size();
  for (const PartHeader& part : header.parts) {
    result.positions_.push_back({part.shard, part.whole, part.state, part.has_history_index(), at});
    at += part.stored_bytes();
  }
  if (at != bytes.size()) return corrupt_object(result.key_, "length does not match the header");
  result.bytes_ = std::move(bytes);
  return result;
}

Result<Checkpoint::Part> Checkpoint::part(protocol::ShardId shard) const {
  const auto position = std::ranges::find(positions_, shard, &Position::shard);
  if (position == positions_.end())
    return corrupt_object(key_,
                          fmt::format("does not contain shard {}, although the shard map refers to it", shard.value()));
  if (position->has_history_index) return outdated_checkpoint(key_);  // the next checkpoint would drop that history
  Part part{.whole = position->whole, .state = {}};
  for (std::size_t at = position->begin; const Section& section : position->state) {
    ZEF_CHECK(at + section.length <= bytes_.size());  // decode has checked the total length
    const ByteView packed = ByteView(bytes_).subspan(std::exchange(at, at + section.length), section.length);
    ZEF_TRY_ASSIGN(auto& bytes, in_object(key_, unpack(section, packed)));
    if (part.state.empty())
      part.state = std::move(bytes);
    else
      append(part.state, bytes);
  }
  for (const Position& any : positions_)
    for (const Section& section : any.state) part.object_bytes += section.unpacked;
  return part;
}

bool Checkpoint::holds(protocol::ShardId shard) const {
  return std::ranges::find(positions_, shard, &Position::shard) != positions_.end();
}

namespace {

// An existing object under this key has the same bytes.
Task<Result<void>> put_only(Executor& executor, store::ObjectStore& store, std::string key, store::Content bytes) {
  ZEF_CO_TRY(co_await patiently(&executor, [&] { return create_object(store, key, bytes); }));
  co_return Result<void>{};
}

}  // namespace

// Only this worker writes under its id, and each number once.
Task<Result<void>> put_checkpoint(Executor& executor, store::ObjectStore& store, std::size_t group, CheckpointName name,
                                  store::Content bytes) {
  ZEF_COSTLY_CHECK(Checkpoint::decode(group, name, *bytes).has_value());  // it can be loaded under this name
  return put_only(executor, store, checkpoint_key(group, name.worker, name.number), std::move(bytes));
}

Task<Result<void>> put_book(Executor& executor, store::ObjectStore& store, std::size_t group, BookName name,
                            store::Content bytes) {
  ZEF_CHECK(bytes->size() == name.bytes);  // checkpoints list the book with this size
  return put_only(executor, store, book_key(group, name.worker, name.number), std::move(bytes));
}

namespace {

// For a mutant: publishes the checkpoint of a worker that no longer owns the shard.
bool publish_stale(ShardEntry& entry, const NewCheckpoint& publication) {
  const ShardCheckpoint next{publication.epoch, publication.at.slot, publication.at.record, publication.objects};
  if (publication.objects.empty() || entry.owner == WorkerId{} || entry.checkpoint == next) return false;
  entry.checkpoint = next;
  entry.lineage = {LineageEntry(entry.lineage.back())};
  return true;
}

// Whether the entry is this worker's, but lacks its last checkpoint. A write with an unknown outcome may have put a newer
// one there. An earlier owner's checkpoint cannot be lost without the change of owner.
bool has_lost_checkpoint(const ShardEntry& entry, const WorkerId& self, const NewCheckpoint& publication) {
  const auto& last = publication.last;
  if (entry.owner != self || entry.epoch != publication.epoch || !last || last->worker != self) return false;
  return !entry.checkpoint || entry.checkpoint->objects.back().worker != self ||
         entry.checkpoint->objects.back().number < last->number;
}

// Applies the publication to the entry. Returns whether the entry now matches it.
bool publish_in(ShardEntry& entry, const WorkerId& self, const NewCheckpoint& publication, bool& changed, Rng& rng) {
  const bool stale = entry.owner != self || entry.epoch != publication.epoch;
  if (stale && mutant("stale_checkpoint")) changed |= publish_stale(entry, publication);
  if (stale) return false;
  ZEF_CHECK(publication.objects.size() <= checkpoint_objects_max);  // decode_group refuses a longer chain
  // decode_group has checked that the last range is the owner's, and open.
  LineageEntry& open = entry.lineage.back();
  ZEF_CHECK(open.worker == self);
  ZEF_CHECK(!open.to);
  LogPosition at = publication.at;
  if (at.slot < open.from) at = {open.from, 0};  // this epoch has no records before its range
  if (!publication.objects.empty()) {
    ShardCheckpoint next{publication.epoch, at.slot, at.record, publication.objects};
    if (entry.checkpoint == next) return true;
    if (entry.checkpoint && std::tuple(entry.checkpoint->epoch, entry.checkpoint->slot, entry.checkpoint->record) >
                                std::tuple(next.epoch, next.slot, next.record))
      return false;  // a checkpoint is never replaced by an older one
    entry.checkpoint = std::move(next);
  } else if (entry.checkpoint) {
    return false;
  } else if (open.from == at.slot && entry.lineage.size() == 1) {
    return true;
  }
  entry.lineage = {LineageEntry{self, publication.epoch, at.slot, std::nullopt, open.id}};
  entry.nonce = random_id<decltype(entry.nonce)>(rng);
  ZEF_COSTLY_CHECK(is_valid_entry(entry));  // an invalid entry would make the whole group unreadable
  changed = true;
  return true;
}

}  // namespace

Task<Result<std::vector<protocol::ShardId>>> publish_checkpoint(Executor& executor, store::ObjectStore& store, Rng& rng,
                                                                WorkerId self, std::size_t group,
                                                                std::vector<NewCheckpoint> publications,
                                                                std::set<protocol::ShardId>* lost) {
  for (RetryBudget retries(&executor);;) {
    auto got = co_await read_group(store, group);
    if (!got) {
      ZEF_CO_TRY(co_await retries.retry(got.error()));
      continue;
    }
    std::vector<protocol::ShardId> done;
    bool changed = false;
    for (const NewCheckpoint& publication : publications) {
      ZEF_CHECK(group_of(publication.shard) == group);
      ShardEntry& entry = got->value.entries[publication.shard.value() % group_size];
      if (has_lost_checkpoint(entry, self, publication)) {
        if (lost != nullptr) lost->insert(publication.shard);
      } else if (publish_in(entry, self, publication, changed, rng)) {
        done.push_back(publication.shard);
      }
    }
    if (!changed) co_return done;
    const auto put = co_await replace_group(store, rng, got->value, std::move(got->tag));
    if (put && *put) co_return done;
    // After a mismatch or an ambiguous write, the next read shows the outcome.
    if (!put) ZEF_CO_TRY(co_await retries.retry(put.error()));
  }
}

namespace {

std::unexpected<Error> in_shard(std::string_view key, protocol::ShardId shard, const Error& error) {
  return with_context(fmt::format("{}, shard {}", key, shard.value()), error);
}

Result<void> load_chain(const OwnedShard& owned, const std::map<CheckpointName, Result<Checkpoint>>& read,
                        const LoadPart& load_part, const LoadBooks& load_books) {
  const std::vector<CheckpointName>& chain = owned.entry.checkpoint->objects;
  ZEF_CHECK(!chain.empty());  // decode_group has checked it; the shard would otherwise load without its state
  for (const CheckpointName& wanted : chain) {
    if (!read.at(wanted)) return std::unexpected(read.at(wanted).error());
    const Checkpoint& object = *read.at(wanted);
    const auto books = object.books().find(owned.shard);
    if (wanted == chain.back() && books != object.books().end()) {
      if (load_books) load_books(owned.shard, books->second);
      if (chain.size() > 1 && !object.holds(owned.shard)) break;  // nothing has changed this shard since
    }
    ZEF_TRY_ASSIGN(auto& part, object.part(owned.shard));
    const std::string wanted_key = checkpoint_key(group_of(owned.shard), wanted.worker, wanted.number);
    if (part.whole != (wanted == chain.front()))
      return corrupt_object(wanted_key,
                            fmt::format("shard {} does not follow the previous checkpoint", owned.shard.value()));
    if (auto loaded = load_part(owned.shard, std::move(part)); !loaded)
      return in_shard(wanted_key, owned.shard, loaded.error());
  }
  return {};
}

}  // namespace

Task<Result<void>> load_checkpoints(Executor& executor, store::ObjectStore& store,
                                    const std::vector<OwnedShard>& shards, LoadPart load, LoadBooks load_books,
                                    BlockedShards* blocked) {
  // Reads all objects of one group before it loads that group's shards, so that each object is read once.
  std::vector<std::pair<std::size_t, CheckpointName>> names;
  std::map<std::size_t, std::vector<const OwnedShard*>> by_group;
  for (const OwnedShard& owned : shards)
    if (owned.entry.checkpoint) by_group[group_of(owned.shard)].push_back(&owned);
  for (const auto& [group, its] : by_group) {
    std::set<CheckpointName> distinct;
    for (const OwnedShard* owned : its)
      distinct.insert(owned->entry.checkpoint->objects.begin(), owned->entry.checkpoint->objects.end());
    for (const CheckpointName& name : distinct) names.emplace_back(group, name);
  }
  const auto key_of = [&names](std::uint64_t i) {
    const auto& [group, name] = names[static_cast<std::size_t>(i)];
    return checkpoint_key(group, name.worker, name.number);
  };
  ReadAhead objects(executor, store, key_of, 0, names.size(), checkpoint_reads_in_flight, store::large_object);
  std::size_t in_turn = 0;
  const LoadPart counted = [&](protocol::ShardId shard, Checkpoint::Part part) {
    in_turn += part.state.size();
    return load(shard, std::move(part));
  };
  std::map<CheckpointName, Result<Checkpoint>> read;
  for (std::size_t i = 0; i < names.size(); ++i) {
    const auto [group, name] = names[i];
    const std::string key = key_of(i);
    ZEF_CO_TRY_ASSIGN(auto& bytes, co_await allowing_damage(next_existing(
                                       executor, store, objects, key, "missing, although the shard map refers to it")));
    read.emplace(name, bytes ? Checkpoint::decode(group, name, std::move(*bytes)) : std::unexpected(bytes.error()));
    if (i + 1 < names.size() && names[i + 1].first == group) continue;
    for (const OwnedShard* owned : by_group.at(group)) {
      const auto loaded = load_chain(*owned, read, counted, load_books);
      if (!loaded) ZEF_CO_TRY(block(blocked, owned->shard, loaded.error()));
      if (in_turn < loaded_bytes_per_iteration) continue;
      in_turn = 0;
      co_await sleep_for(executor, Duration::zero());
    }
    read.clear();
  }
  co_return Result<void>{};
}

Task<Result<BookLists>> read_book_lists(store::ObjectStore& store, std::size_t group, CheckpointName name) {
  ZEF_CO_TRY_ASSIGN(const auto& bytes, co_await read_checkpoint_header(store, group, name));
  ZEF_CO_TRY_ASSIGN(const auto& header, decode_checkpoint_header(group, name, bytes));
  co_return header.books();
}

Task<Result<std::uint64_t>> measure_books(store::ObjectStore& store) {
  std::uint64_t bytes = 0;
  for (std::size_t group = 0; group < group_count; ++group) {
    ZEF_CO_TRY_ASSIGN(const auto& entries, co_await read_group(store, group));
    std::set<CheckpointName> newest;
    for (const ShardEntry& entry : entries.value.entries)
      if (entry.checkpoint) newest.insert(entry.checkpoint->objects.back());
    std::map<CheckpointName, std::uint64_t> books;  // books have names of the same form
    for (const CheckpointName& name : newest) {
      ZEF_CO_TRY_ASSIGN(const auto& lists, co_await read_book_lists(store, group, name));
      for (const auto& [shard, list] : lists)
        for (const BookName& book : list) books[{book.worker, book.number}] = book.bytes;
    }
    for (const auto& [name, size] : books) bytes += size;
  }
  co_return bytes;
}

}  // namespace zef::ledger
