#include "books/last_head.h"

#include <fmt/format.h>

#include "crypto/sha256.h"
#include "crypto/verify.h"
#include "ledger/objects/checksummed.h"
#include "ledger/objects/objects.h"

namespace zef::books {

Task<Result<LastHead>> read_last_head(store::ObjectStore& own) {
  const auto read = co_await ledger::get_object(own, last_head_key);
  if (!read && read.error().kind == ErrorKind::corrupt) {  // it has no tag by which to replace it
    if (auto deleted = co_await own.del(last_head_key); !deleted) co_return std::unexpected(read.error());
    co_return LastHead();
  }
  ZEF_CO_TRY_ASSIGN(const auto& got, read);
  co_return got ? LastHead{ledger::decode_checksummed<SignedHead>(got->bytes), got->tag} : LastHead();
}

Task<Result<bool>> replace_last_head(store::ObjectStore& own, LastHead last, SignedHead next) {
  ZEF_CHECK(next.head.number > last.number());
  co_return co_await ledger::write_object(own, last_head_key, ledger::encode_checksummed(next), last.tag);
}

Task<Result<void>> note_public_head(store::ObjectStore& own, SignedHead head) {
  for (;;) {  // each repetition follows a newer record
    ZEF_CO_TRY_ASSIGN(const LastHead& last, co_await read_last_head(own));
    if (last.number() >= head.head.number) co_return Result<void>();
    ZEF_CO_TRY_ASSIGN(const bool is_done, co_await replace_last_head(own, last, head));
    if (is_done) co_return Result<void>();
  }
}

bool is_signed_by(const protocol::PublicKey& key, const SignedHead& head) {
  return crypto::verify(key, protocol::signed_message(head.head.network, head.head), head.signature);
}

Task<Result<void>> check_bucket_continues(store::ObjectStore& certified, SignedHead last) {
  const Head& head = last.head;
  ZEF_CO_TRY_ASSIGN(const auto& got, co_await ledger::get_object(certified, head_key(head.number)));
  const auto found = codec::decode<SignedHead>(got ? ByteView(got->bytes) : ByteView());
  if (found && found->head.number == head.number && found->head.before == head.before) co_return Result<void>();
  bool is_ready = !found;
  if (is_ready && head.number > 1) {
    ZEF_CO_TRY_ASSIGN(const auto& previous, co_await ledger::get_object(certified, head_key(head.number - 1)));
    is_ready = previous && crypto::sha256(previous->bytes) == head.before;
  }
  // Catalogs are written after their files, so a bucket that merely lags lacks one.
  for (std::size_t group = 0; is_ready && group < head.catalogs.size(); ++group) {
    if (!head.catalogs[group]) continue;
    ZEF_CO_TRY_ASSIGN(const auto& catalog,
                      co_await ledger::get_object(certified, catalog_key(*head.catalogs[group]), store::Range{0, 1}));
    is_ready = catalog.has_value();
  }
  if (is_ready) co_return Result<void>();
  co_return fail(ErrorKind::refused,
                 fmt::format("the public bucket lacks head {}, which this validator has signed, and a second history "
                             "would be a fork: copy the old buckets there with 'zef audit mirror' "
                             "(docs/incidents/alerts.md#publication-fails)",
                             head.number));
}

}  // namespace zef::books
