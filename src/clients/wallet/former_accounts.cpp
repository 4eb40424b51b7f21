#include "wallet/former_accounts.h"

#include "base/parallel.h"
#include "client/tags.h"
#include "wallet/cheque_file.h"
#include "wallet/spending.h"
#include "wallet/wallet_rows.h"

namespace zef::wallet {
namespace {

// Per call. The largest credits come first, so that dust cannot hide a closing.
constexpr std::uint64_t examined_credits_max = 4096;
constexpr std::size_t examined_senders_max = 64;

// The last row of `received` that was examined for the account. Rows are never deleted.
std::string examined_setting(const Uid& account) { return "credits_examined " + account.text(); }

// A closing first transfers the balance in one payment without a memo. This rules out invoices and batches.
bool may_precede_closing(const Request& request) {
  const auto* transfer = std::get_if<Transfer>(&request.operation);
  return transfer != nullptr && transfer->payments.size() == (tag_of(request.operation) != nullptr ? 2U : 1U) &&
         transfer->payments.front().memo.empty();
}

// The senders outside the file whose new credits may be the balance of a closed account.
Result<std::vector<Uid>> senders_to_examine(WalletFile& file, const Uid& account, const std::string& examined) {
  const auto read = [](const Statement& row) -> Result<std::pair<Uid, SequenceNumber>> {
    ZEF_TRY_ASSIGN(auto& sender, read_uid(row));
    return std::pair(std::move(sender), SequenceNumber(static_cast<std::uint64_t>(row.integer(1))));
  };
  ZEF_TRY_ASSIGN(const auto& credits,
                 file.database().all("SELECT sender, number FROM received WHERE uid = ? AND rowid > CAST(? AS INTEGER) "
                                     "AND sender NOT IN (SELECT uid FROM accounts) "
                                     "ORDER BY length(amount) DESC, amount DESC LIMIT ?",
                                     read, account.text(), examined, examined_credits_max));
  std::vector<Uid> senders;
  for (const auto& [sender, number] : credits) {
    if (senders.size() == examined_senders_max) break;
    if (std::ranges::count(senders, sender) > 0) continue;
    const auto proof = file.find_proof(sender, number);
    const Request* request = proof ? vouched_request(*proof, number) : nullptr;
    if (request != nullptr && may_precede_closing(*request)) senders.push_back(sender);
  }
  return senders;
}

// The owner of an open account. For a closed one, the owners named by its opening, by its first operation, which claims
// a cheque, and by its last operations.
Task<Outcome<std::vector<PublicKey>>> read_some_owners(QuorumDriver& quorum, Uid account) {
  std::vector<PublicKey> owners;
  const auto summary = co_await quorum.query_account(account);
  if (!summary && summary.error().kind != FailureKind::not_found) co_return std::unexpected(summary.error());
  if (summary && summary->owner) owners.push_back(*summary->owner);  // its closing may be in progress
  if (!summary || !summary->closed) co_return owners;

  const std::uint64_t end = summary->next.value();
  const std::uint64_t recent = end - std::min<std::uint64_t>(end, proof_requests_max);
  std::vector<std::tuple<Uid, std::uint64_t, std::uint64_t>> ranges{{account, recent, end}};
  if (recent > 0) ranges.emplace_back(account, 0, 1);
  if (const auto parent = account.parent())
    ranges.emplace_back(*parent, account.parts().back(), account.parts().back() + 1);
  for (auto& [uid, from, to] : ranges)
    while (from < to) {
      ZEF_CO_TRY_ASSIGN(const auto& page,
                        co_await fetch_operations(quorum, uid, SequenceNumber(from), SequenceNumber(to)));
      from = page.back().sequence_number.value() + 1;
      for (const Request& request : page) {
        const auto* open = std::get_if<OpenAccount>(&request.operation);
        if (open != nullptr && open->new_id == account) owners.push_back(open->new_owner);
        if (const auto* change = std::get_if<ChangeOwner>(&request.operation)) owners.push_back(change->new_owner);
      }
    }
  co_return owners;
}

Task<void> examine_sender(Wallet::Impl& wallet, Uid sender, std::vector<Uid>& found, Outcome<void>& examined) {
  const auto list_if_own = [&](const std::vector<PublicKey>& owners) -> Result<void> {
    for (const PublicKey& owner : owners) {
      ZEF_TRY_ASSIGN(const bool mine, wallet.recognise(owner));
      if (!mine) continue;
      found.push_back(sender);
      return ChequeFile(*wallet.file).put_search(sender, SequenceNumber(0));
    }
    return {};
  };
  const auto owners = co_await read_some_owners(*wallet.quorum, sender);
  Outcome<void> listed = owners ? or_storage(list_if_own(*owners)) : std::unexpected(owners.error());
  if (!listed) examined = std::move(listed);
}

}  // namespace

Result<std::vector<Uid>> former_accounts(WalletFile& file) {
  ZEF_TRY_ASSIGN(const auto& searches, ChequeFile(file).searches());
  std::vector<Uid> former;
  for (const auto& [account, next] : searches) {
    ZEF_TRY_ASSIGN(const auto& stored, file.account(account));
    if (!stored) former.push_back(account);
  }
  return former;
}

Task<Outcome<std::vector<Uid>>> find_former_accounts(Wallet::Impl& wallet, Uid account) {
  WalletFile& file = *wallet.file;
  std::vector<Uid> found;
  if (!wallet.vault || !file.is_writable()) co_return found;
  ZEF_CO_TRY_ASSIGN(
      const std::uint64_t last,
      or_storage(select_number(file.database(), "SELECT MAX(rowid) FROM received WHERE uid = ?", account.text())));
  ZEF_CO_TRY_ASSIGN(const auto& saved, or_storage(file.read_setting(examined_setting(account))));
  const std::string before = saved.value_or("0");
  if (before == std::to_string(last)) co_return found;
  ZEF_CO_TRY_ASSIGN(const auto& senders, or_storage(senders_to_examine(file, account, before)));
  Outcome<void> examined;
  co_await in_parallel(wallet.executor, senders.size(), senders.size(),
                       [&](std::size_t i) { return examine_sender(wallet, senders[i], found, examined); });
  ZEF_CO_TRY(examined);
  ZEF_CO_TRY(or_storage(file.put_setting(examined_setting(account), std::to_string(last))));
  co_return found;
}

}  // namespace zef::wallet
