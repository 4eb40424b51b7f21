// The SQLite file of a wallet: its tables, its lock, and writes that share commits. It knows nothing of networks.
//
// Tables (STRICT; every blob that is a protocol value is its BCS):
//   wallet        one row: the network, and the sealed data key (key_vault.h)
//   keys          secret keys, each sealed alone
//   accounts      chain as this wallet knows it; label; announced 0 while the request that opens it is not certified
//   requests      one per account and number, permanently: state 0 signed (perhaps sent), 1 certified, 2 executed by a
//                 quorum, 3 over: another request was certified at its number. A proof of several requests is stored
//                 with the newest of them only
//   received      credits whose senders' certificates were verified; the amount omits the carrier of a batch
//   credit_proofs  those certificates, each once, with the range of the sender's requests that it vouches for
//   cursors       per account and validator: how far its list of received credits was applied
//   instances     protocol instances proposed here or locked into: proof of the start once it is certified,
//                 Commit certificate once decided
//   locks         accounts signed into an instance: delegate key, Lock certificate, settled once the decision is
//                 executed and what it gives is in the file
//   phrase        one row at most: the sealed recovery phrase
//   phrase_keys   which of `keys` follow from it, by their numbers (phrase_keys.h): all from 0 on
//   unsaved_keys  those that do not, and were made or came here since the last backup
//   contacts      names of other people's accounts; `uid` is Payee::text(), so it may end in a customer's number
//   payment_references  the request that each reference of a payment names (references.h)
//   sequels       per account, the request that follows the pending one, until it is signed (client::Sequel)
//   settings      named values (namespace `setting`), and the remembered network (saved_network.h)
//   retired_phrases  encrypted phrases that a rekey has replaced, each with the number of keys derived from it
//   transfer_tags    the tags of certified transfers, by which a reference is found again (references.h)
//   owning_groups    the groups of which a key of the wallet is a member, by their group keys
//   approvals        the requests that those keys have approved, until their numbers are used, so that a
//                    repeated command drafts the same request
//
// cheque_file.h describes the four tables of cheques.
//
// A row of `requests` with a LockInto is in state 0 until its instance has decided; then the derived request takes its
// place.
//
// The format is 6. Opening a file of format 1 to 5 adds the missing tables and fills `credit_proofs`, in one
// transaction, and then rebuilds the file without the space that this frees.
//
// Invariants: requests(uid, number) is a primary key, so no second request is ever saved for a number. At most one
// request of an account is in state 0 or 1. Everything is on disk (synchronous=FULL) before a write returns.
// Thread rule: the executor's thread.
#pragma once

#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <variant>
#include <vector>

#include "base/executor.h"
#include "base/task.h"
#include "client/account_driver.h"
#include "client/find_network.h"
#include "files/file_lock.h"
#include "sqlite/database.h"
#include "wallet/file/contact.h"
#include "wallet/file/key_vault.h"
#include "wallet/file/phrase_keys.h"
#include "wallet/file/use.h"

namespace zef::wallet {

using sqlite::Database;
using sqlite::Statement;

using namespace client;  // chains, operations and what becomes of them

struct StoredAccount {
  ChainState chain;
  std::string label;
  bool announced = true;
  bool has_key = false;    // the owner's key is in `keys`
  bool by_phrase = false;  // and follows from the recovery phrase
};
struct StoredGroup {
  Group group;
  std::vector<std::uint8_t> members{};  // whose keys are in `keys`; at least one
  bool by_phrase = true;                // all of those follow from the recovery phrase
};
enum class RequestState { signed_ = 0, certified = 1, executed = 2, over = 3 };
struct StoredRequest {
  Request request;
  std::optional<SavedOrder> order;  // of this wallet
  std::optional<Proof> proof;
  RequestState state = RequestState::signed_;
  std::uint64_t at_ms = 0;
};
struct StoredCredit {
  Uid recipient;
  ReceivedCredit credit;
  std::uint64_t at_ms = 0;
};
using StoredEvent = std::variant<StoredRequest, StoredCredit>;  // without certificates

struct StoredLock {
  Uid account;
  SequenceNumber number;
  PublicKey delegate;
  std::optional<Certificate> certificate;
  bool settled = false;
};
struct StoredInstance {
  Uid instance;
  std::optional<Proof> start;
  bool proposed = false;
  std::optional<Certificate> decided;
  std::vector<StoredLock> locks;
  std::uint64_t at_ms = 0;
};

struct ReferencedRequest {
  Uid account;
  SequenceNumber number;
};

struct PhraseKey {
  KeyNumber number = 0;
  PublicKey public_key;
  SealedSecret sealed;
};

struct RetiredPhrase {
  SealedSecret sealed;
  KeyNumber keys = 0;  // derived before it was replaced; they are in `keys`
};

namespace setting {
inline constexpr std::string_view rekeying = "rekeying";            // present while accounts remain to be moved
inline constexpr std::string_view erasing = "erasing";              // present until the file has been rebuilt
inline constexpr std::string_view shop_file = "shop_file";          // an absolute path, unless it is the default
inline constexpr std::string_view served = "served";                // present once a shop has a state file
inline constexpr std::string_view receiving_key = "receiving_key";  // hexadecimal
inline constexpr std::string_view repeated_keys = "repeated_keys";  // how often Keys::make_key() has repeated a key
// The owner's key, in hexadecimal, when another wallet last signed for the account.
inline std::string other_signer(const Uid& account) { return "other_signer " + account.text(); }
// The next sequence number of a genesis account when it entered the wallet, unless that was 0.
inline std::string entered(const Uid& account) { return "entered " + account.text(); }
// The last key or accepted group of this wallet that the account has left, in upper-case hexadecimal.
inline std::string former_owner(const Uid& account) { return "former_owner " + account.text(); }
// Marks an account that a history has shown to be the wallet's, until a sync finds that it still is.
inline std::string unconfirmed(const Uid& account) { return "unconfirmed " + account.text(); }
// The last sequence number whose certificate was reported before its execution.
inline std::string reported(const Uid& account) { return "reported " + account.text(); }
// The sequence number below which `transfer_tags` has every tag.
inline std::string all_tags_indexed(const Uid& account) { return "all_tags_indexed " + account.text(); }
// Present for a watch-only account: its last known owner, a key or a group, as hexadecimal BCS.
inline std::string watched(const Uid& account) { return "watched " + account.text(); }
// Present for an account that was closed (AccountView::archived).
inline std::string archived(const Uid& account) { return "archived " + account.text(); }
// The stub key, in hexadecimal, for which the account is known to have opened a stub (cheque_stubs.h).
inline std::string stub(const Uid& account) { return "stub " + account.text(); }
// Present from the start of a cheque's cancellation until its balance has been moved.
inline std::string cancelling(const Uid& cheque) { return "cancelling " + cheque.text(); }
}  // namespace setting

class WalletFile final : public AccountStorage, public ProofSource {
 public:
  struct FirstAccount {
    ChainState chain;
    std::string label;
    const crypto::SigningKey* key;
    std::optional<Group> group{};
  };
  struct First {
    const crypto::RecoveryPhrase& phrase;
    std::vector<const crypto::SigningKey*> phrase_keys;  // those that are made of it already, from number 0 on
    std::vector<FirstAccount> accounts;
    const FoundNetwork* found = nullptr;  // the network to remember
  };
  [[nodiscard]] static Result<void> create(const std::filesystem::path& path, const NetworkId& network,
                                           const crypto::SecretBytes& passphrase, const First& first,
                                           std::uint64_t now_ms, crypto::SealParameters parameters);
  [[nodiscard]] static Result<std::unique_ptr<WalletFile>> open(const std::filesystem::path& path, Executor& executor,
                                                                const NetworkId& network, const WalletUse& use = {});
  ~WalletFile() override;
  [[nodiscard]] static bool has_passphrase(const std::filesystem::path& path);

  // ---- AccountStorage, ApprovalStorage, ProofSource
  Task<Result<void>> save_order(SavedOrder order, std::vector<std::string> references,
                                std::optional<Sequel> sequel) override;
  Task<Result<void>> drop_sequel(Uid account) override;
  Task<Result<void>> save_certified(Proof proof, SequenceNumber at, ChainState after) override;
  Task<Result<void>> save_executed(Uid account, SequenceNumber at) override;
  Task<Result<void>> save_chain(ChainState chain) override;
  Task<Result<void>> save_lock(Certificate lock) override;
  Task<Result<void>> drop_order(Request lost) override;
  [[nodiscard]] Result<std::vector<Request>> approved(const Uid& account,
                                                      SequenceNumber number);  // newest first
  [[nodiscard]] Result<void> save_approval(const Request& request);
  [[nodiscard]] std::optional<Proof> find_proof(const Uid& account, SequenceNumber at) override;

  // The first number below `to` whose certified request is not here; `to`: none is missing.
  [[nodiscard]] Result<SequenceNumber> first_missing(const Uid& account, SequenceNumber to);

  // ---- more writes; durable when they return
  // What these verified proofs vouch for from number `from` to before `to`; keeps what is there already.
  Task<Result<void>> save_history(std::vector<Proof> proofs, SequenceNumber from, SequenceNumber to);
  Task<Result<void>> save_credits(std::vector<StoredCredit> credits, Proof proof);  // ascending; likewise
  Task<Result<void>> save_cursor(Uid account, ValidatorIndex validator, std::uint64_t position);
  Task<Result<void>> save_sync_time(Uid account,
                                    WallTime began);  // of a complete sync; no later entry is dated earlier
  // One that another copy of this wallet has signed.
  Task<Result<void>> save_found_lock(Proof start, Certificate lock);
  Task<Result<void>> save_decided(Uid instance, Certificate commit);
  Task<Result<void>> save_settled(Uid instance, Uid account);
  // A key that no phrase covers.
  [[nodiscard]] Result<void> put_key(const crypto::PublicKey& public_key, const SealedSecret& sealed);
  [[nodiscard]] Result<void> put_retired_key(const crypto::PublicKey& public_key, const SealedSecret& sealed);
  // Retires the phrase, if there is one, and sets setting::rekeying, in one transaction.
  [[nodiscard]] Result<void> replace_phrase(const SealedSecret& sealed);
  // Re-encrypts every secret for another data key in one transaction. Call erase_old_secrets() next.
  [[nodiscard]] Result<void> reencrypt(const KeyVault& from, const KeyVault::Created& to);
  // After reencrypt(): rebuilds the file and empties its journal. Opening the wallet retries an attempt that failed.
  [[nodiscard]] Result<void> erase_old_secrets();
  // Without a value: removed.
  [[nodiscard]] Result<void> put_setting(std::string_view name, const std::optional<std::string>& value);
  [[nodiscard]] Result<void> set_shop_file(const std::filesystem::path& path);
  [[nodiscard]] Result<void> put_phrase(const SealedSecret& sealed);  // the first one
  [[nodiscard]] Result<void> put_phrase_keys(const std::vector<PhraseKey>& keys);
  [[nodiscard]] Result<void> put_account(const ChainState& chain, const std::string& label);
  [[nodiscard]] Result<void> put_group(const Group& group);  // a key in the file must be a member
  [[nodiscard]] Result<void> accept_group(const Uid& account, const PublicKey& owner);
  [[nodiscard]] Result<void> set_label(const Uid& account, const std::string& label);
  [[nodiscard]] Result<void> mark_loss_reported(const ChainState& chain);
  // Without an account: forgotten.
  [[nodiscard]] Result<void> put_contact(const std::string& name, const std::optional<Payee>& payee);
  [[nodiscard]] Result<void> put_references(const Uid& account,
                                            const std::vector<std::pair<SequenceNumber, std::string>>& references);
  [[nodiscard]] Result<bool> has_reference(const Request& request);
  // Of an order that is signed or approved here. True also for an order file whose tag lacks `unreferenced_prefix`.
  [[nodiscard]] Result<bool> may_have_reference(const Request& request);
  // Records that a caller knows of this certified request before its execution (setting::reported).
  [[nodiscard]] Result<void> mark_reported(const Request& request);

  // ---- reads
  // Calls `reads` under one of SQLite's read locks. Taking a lock costs more than a short query.
  [[nodiscard]] Result<void> in_snapshot(const std::function<Result<void>()>& reads);
  [[nodiscard]] bool is_writable() const { return lock_.has_value(); }
  [[nodiscard]] Result<SealedDataKey> data_key();
  [[nodiscard]] Result<std::optional<SealedSecret>> key(const crypto::PublicKey& public_key);
  [[nodiscard]] Result<std::optional<SealedSecret>> phrase();
  [[nodiscard]] Result<KeyNumber> next_phrase_key();
  [[nodiscard]] Result<KeyNumber> used_phrase_keys();  // the number after the last key that has owned an account
  [[nodiscard]] Result<std::vector<RetiredPhrase>> retired_phrases(std::uint64_t limit);  // newest first
  [[nodiscard]] Result<std::vector<crypto::PublicKey>> public_keys();
  [[nodiscard]] Result<std::optional<std::string>> read_setting(std::string_view name);
  [[nodiscard]] Result<std::uint64_t> read_number(std::string_view name);  // a setting; 0 if it is absent
  [[nodiscard]] Result<std::optional<std::filesystem::path>> shop_file();
  [[nodiscard]] Result<bool> is_reported(const Request& request);  // setting::reported
  // The certified transfer of this account that has this tag.
  [[nodiscard]] Result<std::optional<SequenceNumber>> find_tag(const Uid& account, ByteView tag);
  // According to the account's requests below that number. Empty if none of them changes its owner.
  [[nodiscard]] Result<std::optional<PublicKey>> last_new_owner(const Uid& account, SequenceNumber below);
  // Of an account that the wallet no longer controls (wallet_file_losses.cpp).
  [[nodiscard]] Result<bool> is_lost(const Uid& account);
  // The lost accounts that went from a key of the current phrase to an unknown owner, or to an unaccepted group.
  [[nodiscard]] Result<std::vector<Uid>> taken_from_phrase();
  [[nodiscard]] Result<std::uint64_t> count_unsaved_keys();
  [[nodiscard]] Result<std::vector<StoredAccount>> accounts();
  [[nodiscard]] Result<std::optional<StoredAccount>> account(const Uid& uid);
  [[nodiscard]] Result<bool> is_outvoted(const Uid& account, const PublicKey& owner);  // wallet_file_groups.cpp
  [[nodiscard]] Result<std::optional<StoredGroup>> group(const crypto::PublicKey& owner);
  [[nodiscard]] Result<std::vector<Group>> groups();
  [[nodiscard]] Result<std::optional<StoredRequest>> unfinished(const Uid& uid);  // signed or certified
  [[nodiscard]] Result<std::vector<Uid>> unfinished_accounts();                   // also those with a sequel
  [[nodiscard]] Result<std::optional<Sequel>> sequel(const Uid& uid);
  [[nodiscard]] Result<std::vector<Sequel>> sequels();
  [[nodiscard]] Result<std::optional<StoredRequest>> request(const Uid& uid,
                                                             SequenceNumber number);  // without its proof
  [[nodiscard]] Result<std::vector<Contact>> contacts();
  [[nodiscard]] Result<std::vector<Contact>> ambiguous_labels();
  [[nodiscard]] Result<std::optional<ReferencedRequest>> referenced(const std::string& reference);
  [[nodiscard]] Result<std::vector<std::pair<SequenceNumber, std::string>>> references_of(const Uid& account);
  // Those whose references this file may not have recorded, because other wallets or order files have used them.
  [[nodiscard]] Result<std::vector<Uid>> accounts_used_elsewhere();
  // What the account did and received, newest first.
  [[nodiscard]] Result<std::vector<StoredEvent>> events(const Uid& uid, std::size_t skip, std::size_t limit);
  [[nodiscard]] Result<bool> has_credit(const Uid& uid, const ReceivedCredit& credit);
  [[nodiscard]] Result<std::vector<StoredInstance>> instances();  // newest first
  [[nodiscard]] Result<std::optional<StoredInstance>> instance(const Uid& uid);
  [[nodiscard]] Result<std::uint64_t> cursor(const Uid& uid, ValidatorIndex validator);

  // A whole copy as of one moment, in a new file of mode 0600, durable when this returns. Also beside a process that
  // changes the wallet. Refuses to overwrite, and to copy a damaged database. The shop's database, if there is one, is
  // copied first, so the wallet's copy is never the older of the two. If only the shop's copy fails, the wallet's stays;
  // any other failure leaves nothing.
  [[nodiscard]] Result<void> copy_to(const std::filesystem::path& path);

  // For tests of a full disk.
  [[nodiscard]] Database& database() { return *database_; }

 private:
  using Change = std::move_only_function<Result<void>()>;
  WalletFile(std::filesystem::path path, std::optional<files::FileLock> lock, std::unique_ptr<Database> database,
             Executor& executor, const NetworkId& network);
  // All changes of a turn go into one transaction; a change that fails takes back only itself.
  Task<Result<void>> write(Change change);
  template <class... Values>
  Task<Result<void>> write_statement(const char* sql, Values... values) {
    return write([this, sql, values...] { return database_->run(sql, values...); });
  }
  void commit();
  Result<void> write_now(Change change);
  [[nodiscard]] std::uint64_t now_ms() const;
  // Parts of save_order, save_certified and save_chain (wallet_file_instances.cpp).
  Result<void> insert_order(const SavedOrder& order);
  Result<void> insert_reference(const std::string& reference, const Uid& account, SequenceNumber number);
  Result<void> keep_start(const Request& start);
  Result<void> keep_lock(const SavedOrder& order);
  Result<void> keep_start_proof(const Uid& instance, const Proof& proof);
  Result<std::vector<StoredLock>> locks_of(const Uid& instance);
  Result<void> complete_tag_index(const Uid& uid);
  // Parts of events.
  Result<StoredEvent> executed_event(const Uid& uid, SequenceNumber number);

  struct Queued {
    Change change;
    std::move_only_function<void(Result<void>)> done;
  };
  std::filesystem::path path_;
  std::optional<files::FileLock> lock_;  // Empty if another process has the file open, or it is read-only.
  std::unique_ptr<Database> database_;
  Executor& executor_;
  NetworkId network_;
  std::vector<Queued> queued_;
  std::map<Uid, std::map<Bytes, SequenceNumber>> unindexed_tags_;  // found by complete_tag_index(), and not saved
  std::map<Uid, std::uint64_t> whole_below_;                       // first_missing() found no gap below this number
  std::shared_ptr<WalletFile*> self_;  // empty once this is gone: for callbacks of the executor
};

// The group that owns the account according to the file, if the wallet is a member.
[[nodiscard]] Result<std::optional<StoredGroup>> group_of(WalletFile& file, const Uid& account);

}  // namespace zef::wallet
