// The past owners of the wallet's accounts, and its losses: accounts that left it through an operation that this file did
// not sign, but a thief or another copy.
//
// A loss counts until a rekey has reported it. The setting "lost UID" then holds the account's next sequence number, so
// that the account can be regained and lost again.
#include "wallet/file/wallet_file.h"
#include "wallet/file/wallet_rows.h"

namespace zef::wallet {
namespace {

std::string loss_setting(const Uid& account) { return "lost " + account.text(); }

}  // namespace

Result<std::optional<PublicKey>> WalletFile::last_new_owner(const Uid& account, SequenceNumber below) {
  ZEF_TRY_ASSIGN(auto& rows, database_->prepare("SELECT request FROM requests WHERE uid = ? AND state IN (1, 2) "
                                                "AND number < ? ORDER BY number DESC"));
  rows.bind(account.text()).bind(below.value());
  while (true) {
    ZEF_TRY_ASSIGN(const bool more, rows.step());
    if (!more) return std::nullopt;
    ZEF_TRY_ASSIGN(const auto& request, decoded<Request>(rows.bytes(0), "a request"));
    if (const auto* change = std::get_if<ChangeOwner>(&request.operation)) return change->new_owner;
  }
}

// The newest operation that this file signed, or that gave the account to this wallet, decides.
Result<bool> WalletFile::is_lost(const Uid& account) {
  ZEF_TRY_ASSIGN(const auto& reported, read_setting(loss_setting(account)));
  ZEF_TRY_ASSIGN(auto& rows, database_->prepare("SELECT request, signed_order IS NOT NULL FROM requests WHERE uid = ? "
                                                "AND state IN (1, 2) AND number >= CAST(? AS INTEGER) "
                                                "ORDER BY number DESC"));
  rows.bind(account.text()).bind(reported.value_or("0"));
  while (true) {
    ZEF_TRY_ASSIGN(const bool more, rows.step());
    if (!more) return !reported;
    ZEF_TRY_ASSIGN(const auto& request, decoded<Request>(rows.bytes(0), "a request"));
    const auto* change = std::get_if<ChangeOwner>(&request.operation);
    if (change != nullptr) {
      ZEF_TRY_ASSIGN(const auto& own, key(change->new_owner));
      ZEF_TRY_ASSIGN(const auto& shared, group(change->new_owner));
      if (own || shared) return true;
    }
    if (rows.integer(1) != 0) return change == nullptr && !std::holds_alternative<CloseAccount>(request.operation);
  }
}

Result<std::vector<Uid>> WalletFile::taken_from_phrase() {
  ZEF_TRY_ASSIGN(
      const auto& left,
      database_->all("SELECT uid FROM accounts JOIN settings ON name = 'former_owner ' || uid "
                     "WHERE value IN (SELECT hex(public_key) FROM phrase_keys) "
                     "AND owner NOT IN (SELECT public_key FROM keys) "
                     "AND NOT EXISTS (SELECT 1 FROM settings WHERE name IN ('watched ' || uid, 'unconfirmed ' || uid))",
                     read_uid));
  std::vector<Uid> taken;
  for (const Uid& uid : left) {
    ZEF_TRY_ASSIGN(const auto& shared, group_of(*this, uid));
    if (shared) {
      ZEF_TRY_ASSIGN(const bool outvoted, is_outvoted(uid, group_key(shared->group)));
      if (!outvoted) continue;
    }
    ZEF_TRY_ASSIGN(const bool lost, is_lost(uid));
    if (lost) taken.push_back(uid);
  }
  return taken;
}

Result<void> WalletFile::mark_loss_reported(const ChainState& chain) {
  return put_setting(loss_setting(chain.account), std::to_string(chain.next.value()));
}

}  // namespace zef::wallet
