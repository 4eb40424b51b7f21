// The recovery phrase in the wallet's file, and which keys it covers.
#include "wallet/file/wallet_file.h"
#include "wallet/file/wallet_rows.h"

namespace zef::wallet {

Result<void> insert_phrase(Database& database, const SealedSecret& sealed) {
  return database.run("INSERT INTO phrase VALUES (1,?,?)", sealed.nonce, sealed.ciphertext);
}

Result<void> insert_phrase_key(Database& database, const PhraseKey& key) {
  ZEF_TRY(insert_key(database, key.public_key, key.sealed));
  return database.run("INSERT OR IGNORE INTO phrase_keys VALUES (?,?)", std::int64_t{key.number},
                      key.public_key.view());
}

Result<void> WalletFile::put_key(const crypto::PublicKey& public_key, const SealedSecret& sealed) {
  return write_now([&]() -> Result<void> {
    if (const auto done = insert_key(*database_, public_key, sealed); !done || database_->changed_rows() == 0)
      return done;  // or it was here
    return database_->run("INSERT OR IGNORE INTO unsaved_keys VALUES (?)", public_key.view());
  });
}

Result<void> WalletFile::put_phrase(const SealedSecret& sealed) {
  return write_now([&] { return insert_phrase(*database_, sealed); });
}

Result<void> WalletFile::put_retired_key(const crypto::PublicKey& public_key, const SealedSecret& sealed) {
  return write_now([&] { return insert_key(*database_, public_key, sealed); });
}

Result<void> WalletFile::replace_phrase(const SealedSecret& sealed) {
  auto replaced = write_now([&]() -> Result<void> {
    ZEF_TRY(write_setting(*database_, setting::rekeying, "yes"));
    ZEF_TRY(write_setting(*database_, setting::receiving_key, std::nullopt));
    ZEF_TRY(
        database_->run("INSERT INTO retired_phrases (nonce, sealed, keys) "
                       "SELECT nonce, sealed, (SELECT COUNT(*) FROM phrase_keys) FROM phrase; "
                       "DELETE FROM phrase; DELETE FROM phrase_keys; DELETE FROM settings WHERE name LIKE 'stub %'"));
    return insert_phrase(*database_, sealed);
  });
  // Accounts move to this phrase next, and the WAL of a file that is mounted alone is lost with a killed container.
  if (replaced) static_cast<void>(database_->pragma("wal_checkpoint(FULL)"));
  return replaced;
}

Result<std::vector<RetiredPhrase>> WalletFile::retired_phrases(std::uint64_t limit) {
  const auto read = [](const Statement& row) -> Result<RetiredPhrase> {
    return RetiredPhrase{{row.bytes(0), row.bytes(1)}, static_cast<KeyNumber>(row.integer(2))};
  };
  return database_->all("SELECT nonce, sealed, keys FROM retired_phrases ORDER BY id DESC LIMIT ?", read, limit);
}

Result<void> WalletFile::put_phrase_keys(const std::vector<PhraseKey>& keys) {
  return write_now([&]() -> Result<void> {
    for (const PhraseKey& key : keys) ZEF_TRY(insert_phrase_key(*database_, key));
    return {};
  });
}

Result<std::optional<SealedSecret>> WalletFile::phrase() {
  return database_->first("SELECT nonce, sealed FROM phrase", read_secret);
}

Result<KeyNumber> WalletFile::next_phrase_key() {
  ZEF_TRY_ASSIGN(const auto& last, database_->first("SELECT COALESCE(MAX(number), -1) FROM phrase_keys", read_integer));
  return static_cast<KeyNumber>(*last + 1);
}

Result<KeyNumber> WalletFile::used_phrase_keys() {
  ZEF_TRY_ASSIGN(
      const auto& used,
      select_number(
          *database_,
          "SELECT number + 1 FROM phrase_keys WHERE public_key IN (SELECT owner FROM accounts WHERE announced) "
          "OR hex(public_key) IN (SELECT value FROM settings WHERE name GLOB 'former_owner *') "
          "ORDER BY number DESC LIMIT 1"));
  return static_cast<KeyNumber>(used);
}

Result<std::uint64_t> WalletFile::count_unsaved_keys() {
  return select_number(*database_, "SELECT COUNT(*) FROM unsaved_keys");
}

}  // namespace zef::wallet
