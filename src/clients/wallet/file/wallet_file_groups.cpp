// Shared accounts in the wallet's file: the groups of its keys, and the requests that it has approved (S6).
//
// A thief who has the wallet's key can give an account to a group whose other members can block that key, or act without
// it. So every group must be accepted for each account: by adopting the account, or by signing or approving the request
// that gives it to the group. The setting "accepted UID OWNER" records that, until the account leaves the group.
#include <fmt/core.h>

#include "client/account/order_file.h"
#include "wallet/file/wallet_file.h"
#include "wallet/file/wallet_rows.h"

namespace zef::wallet {
namespace {

Result<Group> read_group(const Statement& row) { return decoded<Group>(row.bytes(0), "a group"); }

std::string accepted_setting(const Uid& account, const PublicKey& owner) {
  return fmt::format("accepted {} {}", account.text(), owner.hex());
}

}  // namespace

Result<void> accept_new_group(Database& database, const Request& request) {
  const PublicKey* owner = new_owner_of(request.operation);
  if (owner == nullptr) return {};
  const auto* open = std::get_if<OpenAccount>(&request.operation);
  return database.run("INSERT OR IGNORE INTO settings SELECT ?, '' FROM owning_groups WHERE owner = ?",
                      accepted_setting(open != nullptr ? open->new_id : request.account, *owner), owner->view());
}

Result<void> WalletFile::accept_group(const Uid& account, const PublicKey& owner) {
  return put_setting(accepted_setting(account, owner), "");
}

// The migration to format 6 accepts the groups of an older file, so a reader that cannot migrate it does the same.
Result<bool> WalletFile::is_outvoted(const Uid& account, const PublicKey& owner) {
  ZEF_TRY_ASSIGN(const auto& accepted, read_setting(accepted_setting(account, owner)));
  if (accepted) return false;
  ZEF_TRY_ASSIGN(const auto& format, database_->pragma("user_version"));
  return format >= 6;
}

Result<void> insert_group(Database& database, const Group& group) {
  return database.run("INSERT OR IGNORE INTO owning_groups VALUES (?,?)", group_key(group).view(),
                      codec::encode(group));
}

Result<void> WalletFile::put_group(const Group& group) {
  return write_now([&] { return insert_group(*database_, group); });
}

Result<std::optional<StoredGroup>> WalletFile::group(const PublicKey& owner) {
  ZEF_TRY_ASSIGN(auto& found,
                 database_->first("SELECT description FROM owning_groups WHERE owner = ?", read_group, owner.view()));
  if (!found) return std::nullopt;
  StoredGroup stored{.group = std::move(*found)};
  for (std::size_t member = 0; member < stored.group.keys.size(); ++member) {
    ZEF_TRY_ASSIGN(const auto& by_phrase,
                   database_->first("SELECT EXISTS (SELECT 1 FROM phrase_keys WHERE public_key = keys.public_key) "
                                    "FROM keys WHERE public_key = ?",
                                    read_integer, stored.group.keys[member].view()));
    if (!by_phrase) continue;
    stored.members.push_back(static_cast<std::uint8_t>(member));
    stored.by_phrase &= *by_phrase != 0;
  }
  if (stored.members.empty() || group_key(stored.group) != owner) return std::unexpected(damaged("a group"));
  return stored;
}

Result<std::vector<Group>> WalletFile::groups() {
  return database_->all("SELECT description FROM owning_groups", read_group);
}

Result<std::vector<Request>> WalletFile::approved(const Uid& account, SequenceNumber number) {
  const auto read = [](const Statement& row) { return decoded<Request>(row.bytes(0), "an approved request"); };
  return database_->all("SELECT request FROM approvals WHERE uid = ? AND number = ? ORDER BY rowid DESC", read,
                        account.text(), number.value());
}

// Approvals of numbers that are used can do nothing any more.
Result<void> WalletFile::save_approval(const Request& request) {
  return write_now([&]() -> Result<void> {
    ZEF_TRY(accept_new_group(*database_, request));
    const std::string uid = request.account.text();
    ZEF_TRY(database_->run("DELETE FROM approvals WHERE uid = ? AND number < (SELECT next FROM accounts WHERE uid = ?)",
                           uid, uid));
    return database_->run("INSERT OR IGNORE INTO approvals VALUES (?,?,?)", uid, request.sequence_number.value(),
                          codec::encode(request));
  });
}

Result<std::optional<StoredGroup>> group_of(WalletFile& file, const Uid& account) {
  ZEF_TRY_ASSIGN(const auto& stored, file.account(account));
  if (!stored || stored->has_key) return std::nullopt;
  return file.group(stored->chain.owner);
}

}  // namespace zef::wallet
