// Shared accounts in the wallet's file: the groups of its keys, and the requests that it has approved (S6).
#include <fmt/core.h>

#include "wallet/wallet_file.h"
#include "wallet/wallet_rows.h"

namespace zef::wallet {
namespace {

Result<Group> read_group(const Statement& row) { return decoded<Group>(row.bytes(0), "a group"); }

}  // namespace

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
    const std::string uid = request.account.text();
    ZEF_TRY(database_->run("DELETE FROM approvals WHERE uid = ? AND number < (SELECT next FROM accounts WHERE uid = ?)",
                           uid, uid));
    return database_->run("INSERT OR IGNORE INTO approvals VALUES (?,?,?)", uid, request.sequence_number.value(),
                          codec::encode(request));
  });
}

// S6 for a wallet that signs alone, and has signed an order file. Only a Skip may compete with that order.
Result<void> WalletFile::refuse_second_signature(const RequestOrder& order) {
  const Request& request = order.request;
  ZEF_TRY_ASSIGN(const auto& before, approved(request.account, request.sequence_number));
  if (may_approve(request, before, std::holds_alternative<Skip>(request.operation))) return {};
  ZEF_TRY_ASSIGN(const auto& shared, group(order.owner));
  if (shared && shared->members.size() < shared->group.threshold) return {};  // other members have approved this one
  return fail(ErrorKind::refused,
              fmt::format("this wallet has signed an order file for operation {0} of account {1}; submit it with 'zef "
                          "wallet approve', or cancel it with 'zef wallet skip {1}'",
                          request.sequence_number.value(), request.account.text()));
}

Task<Result<void>> WalletFile::drop_order(Request refused) {
  return write([this, uid = refused.account.text(), number = refused.sequence_number.value()]() -> Result<void> {
    ZEF_TRY(forget_created(*database_, uid, number));
    ZEF_TRY(database_->run("DELETE FROM locks WHERE uid = ? AND number = ? AND certificate IS NULL", uid, number));
    ZEF_TRY(database_->run("DELETE FROM payment_references WHERE uid = ? AND number = ?", uid, number));
    return database_->run("DELETE FROM requests WHERE uid = ? AND number = ? AND state = 0", uid, number);
  });
}

}  // namespace zef::wallet
