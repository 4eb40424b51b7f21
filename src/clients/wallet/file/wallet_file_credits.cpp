// The proofs of received credits. One proof can vouch for 256 requests of a sender, and is stored once for all of them.
#include "client/quorum/proofs.h"
#include "sqlite/sql.h"
#include "wallet/file/wallet_rows.h"

namespace zef::wallet {
namespace {

// No proof crosses a multiple of proof_requests_max.
constexpr std::string_view proofs_covering =
    "FROM credit_proofs WHERE sender = ?1 AND newest BETWEEN ?2 AND (?2 | 255) AND oldest <= ?2 ORDER BY newest LIMIT "
    "1";
static_assert(protocol::proof_requests_max == 256);

Result<bool> has_credit_proof(Database& database, const std::string& sender, std::uint64_t number) {
  return has_row(database, fmt::format("SELECT 1 {}", proofs_covering), sender, number);
}

// A sender's credits arrive in order, so the requests before `at` are of no use.
Result<void> insert_credit_proof(Database& database, Proof proof, SequenceNumber at) {
  drop_requests_before(proof, at);
  const auto requests = form_of(proof);
  if (!requests) return std::unexpected(damaged("a certificate"));
  return database.run("INSERT OR REPLACE INTO credit_proofs VALUES (?,?,?,?)", proof.account.text(),
                      requests->front().request->sequence_number.value(),
                      requests->back().request->sequence_number.value(), codec::encode(proof));
}

// Reads only the proofs that it keeps. A credit whose proof is damaged stays without one.
Result<void> copy_credit_proofs(Database& database) {
  ZEF_TRY_ASSIGN(auto& credits, database.prepare("SELECT sender, number, rowid FROM received ORDER BY sender, number"));
  while (true) {
    ZEF_TRY_ASSIGN(const bool has_more, credits.step());
    if (!has_more) return {};
    const auto number = static_cast<std::uint64_t>(credits.integer(1));
    ZEF_TRY_ASSIGN(const bool is_kept, has_credit_proof(database, credits.text(0), number));
    if (is_kept) continue;
    ZEF_TRY_ASSIGN(const auto& stored,
                   database.first("SELECT proof FROM received WHERE rowid = ?", read_bytes, credits.integer(2)));
    auto proof = codec::decode<Proof>(stored.value());
    if (proof && form_of(*proof) && vouched_request(*proof, SequenceNumber(number)) != nullptr)
      ZEF_TRY(insert_credit_proof(database, std::move(*proof), SequenceNumber(number)));
  }
}

}  // namespace

Result<void> keep_credit_proof(Database& database, const Proof& proof, SequenceNumber at) {
  ZEF_TRY_ASSIGN(const bool is_kept, has_credit_proof(database, proof.account.text(), at.value()));
  return is_kept ? Result<void>() : insert_credit_proof(database, proof, at);
}

std::optional<Proof> find_credit_proof(Database& database, const Uid& sender, SequenceNumber at) {
  const auto stored =
      database.first(fmt::format("SELECT proof {}", proofs_covering), read_bytes, sender.text(), at.value());
  if (!stored || !*stored) return std::nullopt;
  auto proof = codec::decode<Proof>(**stored);
  if (!proof) return std::nullopt;
  return std::move(*proof);
}

Result<bool> has_proof_per_credit(Database& database) {
  return has_row(database, "SELECT 1 FROM pragma_table_info('received') WHERE name = 'proof'");
}

Result<void> share_credit_proofs(Database& database) {
  ZEF_TRY(copy_credit_proofs(database));
  // Overwriting the freed pages would need a journal as large as the file.
  ZEF_TRY_ASSIGN(const std::int64_t secure_delete, database.pragma("secure_delete"));
  ZEF_TRY(database.run("PRAGMA secure_delete = OFF; ALTER TABLE received DROP COLUMN proof"));
  ZEF_TRY(database.run(fmt::format("PRAGMA secure_delete = {}", secure_delete != 0 ? "ON" : "OFF")));
  return write_setting(database, setting::erasing, "yes");
}

Result<void> view_credit_proofs(Database& database) {
  return database.run(
      "CREATE TEMP VIEW credit_proofs AS SELECT sender, number AS oldest, number AS newest, proof FROM received");
}

}  // namespace zef::wallet
