#include "ledger/anchor/watermark.h"

#include "base/check.h"
#include "ledger/anchor/anchor.h"
#include "ledger/objects/checksummed.h"
#include "ledger/objects/objects.h"

namespace zef::ledger {
namespace {

struct WatermarkWithPrefix {
  Watermark watermark;
  WalPrefix prefix;
  static constexpr auto fields = codec::fields<&WatermarkWithPrefix::watermark, &WatermarkWithPrefix::prefix>;
};

// Its two sizes differ from those of the other forms.
struct WatermarkVersion {
  Watermark watermark;
  std::optional<WalPrefix> prefix;
  std::uint64_t version = 0;
  static constexpr auto fields =
      codec::fields<&WatermarkVersion::watermark, &WatermarkVersion::prefix, &WatermarkVersion::version>;
};

// Notes the object's tag, and takes its value if it is an intact version above those taken so far.
void take_version(StoredWatermark& stored, std::size_t object, std::optional<store::Object> got) {
  if (!got) return;
  stored.tags[object] = std::move(got->tag);
  const auto found = decode_checksummed<WatermarkVersion>(got->bytes);
  if (!found || found->version % watermark_objects != object || (found->prefix && found->prefix->slots == 0)) return;
  if (stored.rotates && found->version < stored.version) return;
  stored.value = {found->watermark.slots, found->watermark.closed, found->prefix};
  stored.version = found->version;
  stored.intact = stored.rotates = true;
}

Task<Result<void>> read_version(store::ObjectStore& store, WorkerId worker, std::size_t object,
                                StoredWatermark& stored) {
  ZEF_CO_TRY_ASSIGN(auto& got, co_await get_object(store, watermark_object_key(worker, object)));
  take_version(stored, object, std::move(got));
  co_return Result<void>{};
}

}  // namespace

std::string watermark_key(const WorkerId& worker) {
  return fmt::format("{}watermarks/{}", anchor_prefix, worker.hex());
}

std::string watermark_object_key(const WorkerId& worker, std::size_t object) {
  ZEF_CHECK(object < watermark_objects);
  return object == 0 ? watermark_key(worker) : fmt::format("{}versions/{}-{:02}", anchor_prefix, worker.hex(), object);
}

store::Content encode_watermark(const Watermark& watermark) {
  if (!watermark.prefix) return encode_checksummed(watermark);
  ZEF_CHECK(watermark.prefix->slots > 0);  // an empty prefix has no last slot to hash
  return encode_checksummed(WatermarkWithPrefix{watermark, *watermark.prefix});
}

std::optional<Watermark> decode_watermark(ByteView bytes) {
  const auto decoded = decode_checksummed<WatermarkWithPrefix>(bytes);
  if (!decoded) return decode_checksummed<Watermark>(bytes);
  if (decoded->prefix.slots == 0) return std::nullopt;
  return Watermark{decoded->watermark.slots, decoded->watermark.closed, decoded->prefix};
}

Task<Result<StoredWatermark>> read_watermark(store::ObjectStore& store, WorkerId worker, Executor* executor) {
  ZEF_CO_TRY_ASSIGN(auto& first, co_await get_object(store, watermark_key(worker)));
  StoredWatermark stored;
  if (const auto plain = first ? decode_watermark(first->bytes) : std::nullopt) {
    stored.value = *plain;
    stored.intact = true;
  }
  take_version(stored, 0, std::move(first));
  if (!stored.rotates) co_return stored;
  constexpr std::size_t others = watermark_objects - 1;
  const auto read = [&](std::size_t i) { return read_version(store, worker, i + 1, stored); };
  if (executor != nullptr) ZEF_CO_TRY(co_await run_until_error(*executor, others, others, read));
  for (std::size_t i = 0; i < others && executor == nullptr; ++i) ZEF_CO_TRY(co_await read(i));
  co_return stored;
}

Task<Result<StoredWatermark>> refresh_watermark(store::ObjectStore& store, WorkerId worker, StoredWatermark known,
                                                Executor* executor) {
  if (known.rotates) {
    const std::size_t next = (known.version + 1) % watermark_objects;
    ZEF_CO_TRY_ASSIGN(const auto& got, co_await get_object(store, watermark_object_key(worker, next)));
    if (got ? known.tags[next] == got->tag : !known.tags[next]) co_return known;
  }
  co_return co_await read_watermark(store, worker, executor);
}

Task<Result<bool>> write_watermark(store::ObjectStore& store, WorkerId worker, StoredWatermark& stored, Watermark next,
                                   bool starts_rotation) {
  const bool rotates = stored.rotates || starts_rotation;
  const std::uint64_t version = stored.rotates    ? stored.version + 1
                                : starts_rotation ? (stored.version / watermark_objects + 1) * watermark_objects
                                                  : 0;
  const std::size_t object = version % watermark_objects;
  store::Content bytes =
      rotates ? encode_checksummed(WatermarkVersion{next, next.prefix, version}) : encode_watermark(next);
  ZEF_CO_TRY_ASSIGN(auto& tag, co_await write_version(store, watermark_object_key(worker, object), std::move(bytes),
                                                      stored.tags[object]));
  if (!tag) co_return false;
  stored.tags[object] = std::move(tag);
  stored.value = next;
  stored.intact = true;
  stored.rotates = rotates;
  stored.version = version;
  co_return true;
}

}  // namespace zef::ledger
