// What the files of a wallet's database share: rows that several of them write, and values that are read from blobs.
// Inside of WalletFile.
#pragma once

#include <fmt/core.h>

#include "base/result.h"
#include "codec/bcs.h"
#include "wallet/file/wallet_file.h"

namespace zef::wallet {

[[nodiscard]] Result<void> insert_account(Database& database, const ChainState& chain, const std::string& label,
                                          bool announced);
[[nodiscard]] Result<void> insert_key(Database& database, const crypto::PublicKey& public_key,
                                      const SealedSecret& sealed);
// Removes the account or instance that a request was to create, as it will not be certified.
[[nodiscard]] Result<void> forget_created(Database& database, const std::string& uid, std::uint64_t number);

// ---- wallet_file_open.cpp
// Fails unless the path is a regular file that only its owner can access.
[[nodiscard]] Result<void> check_private(const std::filesystem::path& path);
// Fails unless the database is a wallet whose format this release reads.
[[nodiscard]] Result<std::int64_t> read_format(Database& database, const std::filesystem::path& path);
[[nodiscard]] Result<NetworkId> read_network_id(Database& database);
// Creates the tables and indexes that the file lacks, and sets the current format.
[[nodiscard]] Result<void> complete_schema(Database& database);

// ---- wallet_file_credits.cpp
// Stores the verified proof of the credit that its account's request `at` has made, unless a stored one vouches for it.
[[nodiscard]] Result<void> keep_credit_proof(Database& database, const Proof& proof, SequenceNumber at);
[[nodiscard]] std::optional<Proof> find_credit_proof(Database& database, const Uid& sender, SequenceNumber at);
// Whether each row of `received` holds its own proof, as up to format 5.
[[nodiscard]] Result<bool> has_proof_per_credit(Database& database);
// Converts such a file, inside a transaction. WalletFile::erase_old_secrets() then returns the space.
[[nodiscard]] Result<void> share_credit_proofs(Database& database);
// Lets a reader find the proofs in such a file without converting it.
[[nodiscard]] Result<void> view_credit_proofs(Database& database);

// ---- wallet_file_groups.cpp
[[nodiscard]] Result<void> insert_group(Database& database, const Group& group);
// For a request that the wallet signs or approves. It does nothing unless the new owner is one of the wallet's groups.
[[nodiscard]] Result<void> accept_new_group(Database& database, const Request& request);

// ---- wallet_file_phrase.cpp
[[nodiscard]] Result<void> insert_phrase(Database& database, const SealedSecret& sealed);
[[nodiscard]] Result<void> insert_phrase_key(Database& database, const PhraseKey& key);

// ---- wallet_file_settings.cpp
[[nodiscard]] Result<void> write_setting(Database& database, std::string_view name,
                                         const std::optional<std::string>& value);

// ---- wallet_file_secrets.cpp
[[nodiscard]] Result<SealedDataKey> read_data_key(Database& database);

[[nodiscard]] inline Error damaged(std::string_view what) {
  return {ErrorKind::corrupt,
          fmt::format("the wallet contains {} that cannot be read; restore it from a backup, then synchronise", what)};
}

template <class T>
Result<T> decoded(const Bytes& bytes, std::string_view what) {
  auto value = codec::decode<T>(bytes);
  if (!value) return std::unexpected(damaged(what));
  return std::move(*value);
}

// Leaves `value` empty if the column is NULL.
template <class T>
Result<void> decode_column(const Statement& row, int column, std::string_view what, std::optional<T>& value) {
  if (row.is_null(column)) return {};
  ZEF_TRY_ASSIGN(auto& read, decoded<T>(row.bytes(column), what));
  value = std::move(read);
  return {};
}

// Readers of a row's first columns.
inline Result<std::int64_t> read_integer(const Statement& row) { return row.integer(0); }
inline Result<Bytes> read_bytes(const Statement& row) { return row.bytes(0); }
inline Result<SealedSecret> read_secret(const Statement& row) { return SealedSecret{row.bytes(0), row.bytes(1)}; }
inline Result<Uid> read_uid(const Statement& row) {
  auto uid = Uid::parse(row.text(0));
  if (!uid) return std::unexpected(damaged("an account ID"));
  return std::move(*uid);
}

// The first column of the first row, which is not negative; 0 if there is no row.
template <class... Values>
Result<std::uint64_t> select_number(Database& database, std::string_view sql, const Values&... values) {
  ZEF_TRY_ASSIGN(const auto& number, database.first(sql, read_integer, values...));
  return static_cast<std::uint64_t>(number.value_or(0));
}

[[nodiscard]] Result<void> insert_tag(Database& database, const std::string& uid, ByteView tag, SequenceNumber number);
// Every certified request that enters the file passes through here, from any signer.
[[nodiscard]] Result<void> index_tags(Database& database, const Request& certified);

}  // namespace zef::wallet
