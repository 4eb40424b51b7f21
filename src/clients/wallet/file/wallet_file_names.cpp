// Names that people give in the wallet's file: to accounts of others, and to payments that are to happen once.
#include "client/account/groups.h"
#include "client/tags.h"
#include "codec/json.h"
#include "sqlite/sql.h"
#include "wallet/file/wallet_file.h"
#include "wallet/file/wallet_rows.h"

namespace zef::wallet {
namespace {

Result<Contact> read_named_account(const Statement& row) {
  auto payee = Payee::parse(row.text(0));
  if (!payee) return std::unexpected(damaged("an account ID"));
  return Contact{row.text(1), std::move(payee->account), payee->customer};
}

}  // namespace

Result<void> WalletFile::put_contact(const std::string& name, const std::optional<Payee>& payee) {
  return write_now([&] {
    return payee ? database_->run("INSERT OR REPLACE INTO contacts VALUES (?,?)", name, payee->text())
                 : database_->run("DELETE FROM contacts WHERE name = ?", name);
  });
}

Result<std::vector<Contact>> WalletFile::contacts() {
  return database_->all("SELECT uid, name FROM contacts ORDER BY name", read_named_account);
}

Result<std::vector<Contact>> WalletFile::ambiguous_labels() {
  return database_->all(
      "SELECT uid, label FROM accounts WHERE label = 'burn' OR (label NOT IN ('', uid) AND label NOT GLOB '*[^0-9/]*')",
      read_named_account);
}

Result<std::optional<ReferencedRequest>> WalletFile::referenced(const std::string& reference) {
  return database_->first(
      "SELECT uid, number FROM payment_references WHERE reference = ?",
      [](const Statement& row) -> Result<ReferencedRequest> {
        ZEF_TRY_ASSIGN(auto& uid, read_uid(row));
        return ReferencedRequest{std::move(uid), SequenceNumber(static_cast<std::uint64_t>(row.integer(1)))};
      },
      reference);
}

Result<std::vector<std::pair<SequenceNumber, std::string>>> WalletFile::references_of(const Uid& account) {
  const auto read = [](const Statement& row) -> Result<std::pair<SequenceNumber, std::string>> {
    return std::pair(SequenceNumber(static_cast<std::uint64_t>(row.integer(0))), row.text(1));
  };
  return database_->all("SELECT number, reference FROM payment_references WHERE uid = ?", read, account.text());
}

// One seek for each account that it returns, however many accounts and requests the file has.
Result<std::vector<Uid>> WalletFile::accounts_used_elsewhere() {
  return database_->all(
      "WITH RECURSIVE used (uid) AS (SELECT '' UNION ALL SELECT (SELECT MIN(uid) FROM requests WHERE signed_order IS "
      "NULL AND uid > used.uid) FROM used WHERE uid IS NOT NULL) "
      "SELECT uid FROM used WHERE uid > '' UNION SELECT uid FROM approvals",
      read_uid);
}

Result<bool> WalletFile::has_reference(const Request& request) {
  return has_row(*database_, "SELECT 1 FROM payment_references WHERE uid = ? AND number = ?", request.account.text(),
                 request.sequence_number.value());
}

Result<bool> WalletFile::may_have_reference(const Request& request) {
  ZEF_TRY_ASSIGN(const bool recorded, has_reference(request));
  const Payment* tag = tag_of(request.operation);
  if (recorded || tag == nullptr || described_by(request.operation)) return recorded;
  // A wallet with the owner's key writes no order files, so none of its commands repeats one.
  ZEF_TRY_ASSIGN(const auto& stored, account(request.account));
  const bool writes_orders = stored && !stored->has_key;
  const auto prefix = std::span(tag->memo).first(unreferenced_prefix.size());
  if (writes_orders && std::ranges::equal(prefix, unreferenced_prefix)) return false;
  ZEF_TRY_ASSIGN(const auto& of_files, approved(request.account, request.sequence_number));
  return std::ranges::count(of_files, request) > 0;
}

// In a file that had a format below 5, the index may lack tags.
Result<void> WalletFile::complete_tag_index(const Uid& uid) {
  constexpr std::uint64_t unsaved_requests_max = 64;  // reading them again is cheaper than a commit
  ZEF_TRY_ASSIGN(const auto& saved, read_setting(setting::all_tags_indexed(uid)));
  const auto from = static_cast<std::uint64_t>(codec::parse_decimal(saved.value_or("0")).value_or(0));
  ZEF_TRY_ASSIGN(const auto& stored, account(uid));
  const bool saves = lock_ && stored && stored->chain.next.value() > from + unsaved_requests_max;
  std::map<Bytes, SequenceNumber> unsaved;
  const auto read = [&](const Statement& row) -> Result<int> {
    ZEF_TRY_ASSIGN(const auto& certified, decoded<Request>(row.bytes(0), "a request"));
    if (saves) ZEF_TRY(index_tags(*database_, certified));
    if (!saves)
      for (const Payment* tag : tags_of(certified.operation)) unsaved.emplace(tag->memo, certified.sequence_number);
    return 0;
  };
  const auto scan = [&]() -> Result<void> {
    ZEF_TRY(database_->all("SELECT request FROM requests WHERE uid = ? AND number >= ? AND state IN (1, 2)", read,
                           uid.text(), from));
    return {};
  };
  if (saves) {
    ZEF_TRY_ASSIGN(const SequenceNumber end, first_missing(uid, stored->chain.next));
    ZEF_TRY(write_now([&]() -> Result<void> {
      ZEF_TRY(write_setting(*database_, setting::all_tags_indexed(uid), std::to_string(end.value())));
      return scan();
    }));
  } else {
    ZEF_TRY(scan());
  }
  unindexed_tags_[uid] = std::move(unsaved);
  return {};
}

Result<std::optional<SequenceNumber>> WalletFile::find_tag(const Uid& account, ByteView tag) {
  if (!unindexed_tags_.contains(account)) ZEF_TRY(complete_tag_index(account));
  if (const auto found = unindexed_tags_[account].find(to_bytes(tag)); found != unindexed_tags_[account].end())
    return found->second;
  const auto read = [](const Statement& row) -> Result<SequenceNumber> {
    return SequenceNumber(static_cast<std::uint64_t>(row.integer(0)));
  };
  return database_->first("SELECT number FROM transfer_tags WHERE uid = ? AND tag = ?", read, account.text(), tag);
}

Result<void> WalletFile::put_references(const Uid& account,
                                        const std::vector<std::pair<SequenceNumber, std::string>>& references) {
  return write_now([&]() -> Result<void> {
    for (const auto& [number, reference] : references) ZEF_TRY(insert_reference(reference, account, number));
    return {};
  });
}

Result<void> WalletFile::insert_reference(const std::string& reference, const Uid& account, SequenceNumber number) {
  return database_->run("INSERT OR REPLACE INTO payment_references VALUES (?,?,?)", reference, account.text(),
                        number.value());
}

}  // namespace zef::wallet
