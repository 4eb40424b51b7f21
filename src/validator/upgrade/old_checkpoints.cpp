#include "upgrade/old_checkpoints.h"

#include <algorithm>

#include "ledger/objects/objects.h"

namespace zef::upgrade {
namespace {

using ledger::CheckpointHeader;
using ledger::CheckpointName;
using ledger::PartHeader;
using ledger::Section;

// Version 1 has one section of state and one of history for each shard.
struct FirstPartHeader {
  protocol::ShardId shard;
  std::uint64_t epoch = 0;
  ledger::LogPosition at;
  bool whole = false;
  Section state;
  Section history;
  static constexpr auto fields =
      codec::fields<&FirstPartHeader::shard, &FirstPartHeader::epoch, &FirstPartHeader::at, &FirstPartHeader::whole,
                    &FirstPartHeader::state, &FirstPartHeader::history>;
};
// Versions 1 and 2 list no books.
template <class Part>
struct OldHeader {
  std::uint16_t version = 0;
  std::uint32_t group = 0;
  CheckpointName name;
  std::vector<Part> parts;
  static constexpr auto fields =
      codec::fields<&OldHeader::version, &OldHeader::group, &OldHeader::name, &OldHeader::parts>;
};

Result<CheckpointHeader> decode_old_header(const std::string& key, ByteView bytes) {
  if (codec::Reader(bytes).fixed<std::uint16_t>() == 2) {
    ZEF_TRY_ASSIGN(auto& second, ledger::decode_object<OldHeader<PartHeader>>(key, bytes));
    return CheckpointHeader{second.version, second.group, second.name, std::move(second.parts)};
  }
  ZEF_TRY_ASSIGN(const auto& first, ledger::decode_object<OldHeader<FirstPartHeader>>(key, bytes));
  CheckpointHeader header{first.version, first.group, first.name};
  for (const FirstPartHeader& part : first.parts)
    header.parts.push_back({part.shard, part.epoch, part.at, part.whole, {part.state}, {part.history}});
  return header;
}

// `rest` starts with the part's sections, and is advanced past them.
Result<OldPart> decode_part(const PartHeader& header, ByteView& rest) {
  if (header.stored_bytes() > rest.size()) return fail(ErrorKind::corrupt, "length does not match the header");
  const auto next = [&rest](const Section& section) {
    return std::exchange(rest, rest.subspan(section.length)).first(section.length);
  };
  OldPart old{{header.shard, header.epoch, header.at, header.whole, {}}, header.has_history_index(), {}, {}};
  for (const Section& section : header.state) old.part.state.push_back({section, to_bytes(next(section))});
  for (const Section& section : header.history) {
    ZEF_TRY_SET(old.history.emplace_back(), ledger::unpack(section, next(section)));
  }
  Bytes list;
  for (const Section& section : header.pieces) {
    ZEF_TRY_ASSIGN(const auto& bytes, ledger::unpack(section, next(section)));
    append(list, bytes);
  }
  if (!header.pieces.empty()) ZEF_TRY_SET(old.pieces, ledger::decode_stored<std::vector<Section>>(list));
  return old;
}

Task<Result<OldCheckpoint>> read_checkpoint(store::ObjectStore& store, std::size_t group, CheckpointName name) {
  const std::string key = ledger::checkpoint_key(group, name.worker, name.number);
  ZEF_CO_TRY_ASSIGN(const auto& got, co_await ledger::get_object(store, key, store::large_object));
  if (!got) co_return ledger::corrupt_object(key, "missing, although the shard map refers to it");
  co_return decode_old_checkpoint(group, name, got->bytes);
}

Task<Result<Bytes>> read_piece(store::ObjectStore& store, std::size_t group, Section piece) {
  const std::string key = fmt::format("history/{:02}/{}", group, piece.hash.hex());
  ZEF_CO_TRY_ASSIGN(const auto& got, co_await ledger::get_object(store, key));
  if (!got) co_return ledger::corrupt_object(key, "missing, although a checkpoint refers to it");
  co_return ledger::in_object(key, ledger::unpack(piece, got->bytes));
}

using Objects = std::map<CheckpointName, OldCheckpoint>;

bool is_outdated(const Objects& objects, protocol::ShardId shard, const std::vector<CheckpointName>& names) {
  return std::ranges::any_of(names, [&](const CheckpointName& name) {
    const auto part = objects.at(name).parts.find(shard);
    return part != objects.at(name).parts.end() && part->second.outdated;
  });
}

// Moves the shard's parts out of `objects`.
Task<Result<OldChain>> join_chain(Executor& executor, store::ObjectStore& store, Objects& objects,
                                  protocol::ShardId shard, const std::vector<CheckpointName>& names) {
  const std::size_t group = ledger::group_of(shard);
  OldChain chain;
  for (const CheckpointName& name : names) {
    const std::string key = ledger::checkpoint_key(group, name.worker, name.number);
    OldCheckpoint& object = objects.at(name);
    const auto found = object.parts.find(shard);
    if (name == names.back() && object.books.contains(shard)) {
      chain.books = object.books.at(shard);
      if (found == object.parts.end() && !chain.parts.empty()) break;  // this object only lists the books
    }
    if (found == object.parts.end() || found->second.part.whole != chain.parts.empty())
      co_return ledger::corrupt_object(key, fmt::format("does not continue the chain of shard {}", shard.value()));
    OldPart& old = found->second;
    const auto read = [&](std::size_t i) { return read_piece(store, group, old.pieces[i]); };
    ZEF_CO_TRY_ASSIGN(auto& index_parts,
                      co_await ledger::gather<Bytes>(executor, old.pieces.size(), ledger::requests_in_flight, read));
    std::ranges::move(old.history, std::back_inserter(index_parts));
    for (const Bytes& part : index_parts) ZEF_CO_TRY(ledger::in_object(key, chain.index.load(part)));
    chain.parts.push_back(std::move(old.part));
  }
  co_return chain;
}

}  // namespace

Result<OldCheckpoint> decode_old_checkpoint(std::size_t group, const CheckpointName& name, ByteView bytes) {
  const std::string key = ledger::checkpoint_key(group, name.worker, name.number);
  ZEF_TRY_ASSIGN(const auto& opened, ledger::in_object(key, ledger::packed_open(ledger::checkpoint_magic, bytes)));
  const bool outdated = ledger::is_outdated_header(opened.header);
  ZEF_TRY_ASSIGN(const auto& header, outdated ? decode_old_header(key, opened.header)
                                              : ledger::decode_checkpoint_header(group, name, opened.header));
  ZEF_TRY(header.check(group, name));
  OldCheckpoint checkpoint{{}, header.books()};
  ByteView rest = opened.sections;
  for (const PartHeader& part : header.parts) {
    ZEF_TRY_SET(checkpoint.parts[part.shard], ledger::in_object(key, decode_part(part, rest)));
    checkpoint.parts[part.shard].outdated |= outdated;
  }
  if (!rest.empty()) return ledger::corrupt_object(key, "length does not match the header");
  return checkpoint;
}

Task<Result<OldChains>> read_outdated_chains(Executor& executor, store::ObjectStore& store, ledger::ShardGroup group) {
  const std::vector<CheckpointName> names = ledger::checkpoints_of(group);
  const auto read = [&](std::size_t i) { return read_checkpoint(store, group.group, names[i]); };
  ZEF_CO_TRY_ASSIGN(auto& decoded,
                    co_await ledger::gather<OldCheckpoint>(executor, names.size(), ledger::requests_in_flight, read));
  Objects objects;
  for (std::size_t i = 0; i < names.size(); ++i) objects.emplace(names[i], std::move(decoded[i]));
  OldChains chains;
  for (std::size_t i = 0; i < ledger::group_size; ++i) {
    const protocol::ShardId shard = ledger::shard_in(group.group, i);
    const auto& checkpoint = group.entries[i].checkpoint;
    if (!checkpoint || !is_outdated(objects, shard, checkpoint->objects)) continue;
    ZEF_CO_TRY_SET(chains[shard], co_await join_chain(executor, store, objects, shard, checkpoint->objects));
  }
  co_return chains;
}

}  // namespace zef::upgrade
