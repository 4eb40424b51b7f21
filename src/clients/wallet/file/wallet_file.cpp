#include "wallet/file/wallet_file.h"

#include <fmt/core.h>

#include "base/unix_time.h"
#include "client/quorum/proofs.h"
#include "client/tags.h"
#include "codec/json.h"
#include "sqlite/sql.h"
#include "wallet/file/wallet_rows.h"

namespace zef::wallet {
namespace {

constexpr std::string_view account_columns = "uid, label, owner, next, head, balance, closed, synced, announced";
constexpr std::string_view has_key =
    "EXISTS (SELECT 1 FROM keys WHERE public_key = owner), EXISTS (SELECT 1 FROM phrase_keys WHERE public_key = owner)";
constexpr std::string_view request_columns = "request, signed_order, proof, state, at_ms";

Result<void> update_chain(Database& database, const ChainState& chain) {
  ZEF_TRY(database.run(
      "INSERT OR REPLACE INTO settings SELECT ?, hex(owner) FROM accounts AS a WHERE uid = ? AND owner != ? AND "
      "(EXISTS (SELECT 1 FROM keys WHERE public_key = a.owner) OR "
      "EXISTS (SELECT 1 FROM settings WHERE name = 'accepted ' || a.uid || ' ' || lower(hex(a.owner))))",
      setting::former_owner(chain.account), chain.account.text(), chain.owner.view()));
  if (database.changed_rows() == 1)
    ZEF_TRY(
        database.run("DELETE FROM settings WHERE name = (SELECT 'accepted ' || uid || ' ' || lower(hex(owner)) FROM "
                     "accounts WHERE uid = ?)",
                     chain.account.text()));
  if (chain.synced)
    ZEF_TRY(database.run("DELETE FROM settings WHERE name = ? AND EXISTS (SELECT 1 FROM keys WHERE public_key = ?)",
                         setting::unconfirmed(chain.account), chain.owner.view()));
  return database.run(
      "UPDATE accounts SET owner = ?, next = ?, head = ?, balance = ?, closed = ?, synced = ? WHERE uid = ?",
      chain.owner.view(), chain.next.value(), chain.head.view(), codec::to_decimal(chain.balance), chain.closed,
      chain.synced, chain.account.text());
}

Result<StoredAccount> read_account(const Statement& row) {
  const auto uid = Uid::parse(row.text(0));
  const auto owner = PublicKey::from(row.bytes(2));
  const auto head = Hash::from(row.bytes(4));
  const auto balance = codec::parse_decimal(row.text(5));
  if (!uid || !owner || !head || !balance || row.integer(3) < 0) return std::unexpected(damaged("an account"));
  return StoredAccount{.chain = {.account = *uid,
                                 .owner = *owner,
                                 .next = SequenceNumber(static_cast<std::uint64_t>(row.integer(3))),
                                 .head = *head,
                                 .balance = *balance,
                                 .closed = row.integer(6) != 0,
                                 .synced = row.integer(7) != 0},
                       .label = row.text(1),
                       .announced = row.integer(8) != 0,
                       .has_key = row.integer(9) != 0,
                       .by_phrase = row.integer(10) != 0};
}

Result<StoredRequest> read_request(const Statement& row) {
  ZEF_TRY_ASSIGN(auto& request, decoded<Request>(row.bytes(0), "a request"));
  StoredRequest stored{.request = std::move(request)};
  ZEF_TRY(decode_column(row, 1, "a signed request", stored.order));
  ZEF_TRY(decode_column(row, 2, "a certificate", stored.proof));
  stored.state = static_cast<RequestState>(row.integer(3));
  stored.at_ms = static_cast<std::uint64_t>(row.integer(4));
  return stored;
}

Result<Sequel> read_sequel(const Statement& row) {
  ZEF_TRY_ASSIGN(auto& request, decoded<Request>(row.bytes(0), "a request"));
  Sequel sequel{std::move(request)};
  if (!row.text(1).empty()) sequel.references.push_back(row.text(1));
  return sequel;
}

// The time under which history lists a request that was signed elsewhere: the end of the second that it states, if any.
// One from before the account's last sync is not believed, so that no payer can add an entry to an exported period.
Result<std::uint64_t> time_for(Database& database, const std::string& uid, const Request* request,
                               std::uint64_t now_ms) {
  const auto stated = request != nullptr ? time_of(request->operation) : std::nullopt;
  if (!stated) return now_ms;
  const auto read = [](const Statement& row) -> Result<std::uint64_t> {
    return static_cast<std::uint64_t>(row.integer(0));
  };
  ZEF_TRY_ASSIGN(const auto& synced_ms, database.first("SELECT at_ms FROM sync_times WHERE uid = ?", read, uid));
  const std::uint64_t stated_ms = std::min(*stated * 1000 + 999, now_ms);
  return stated_ms < synced_ms.value_or(0) ? now_ms : stated_ms;
}

Result<StoredEvent> received_event(const Uid& uid, const Statement& row) {
  const auto sender = Uid::parse(row.text(0));
  const auto amount = codec::parse_decimal(row.text(2));
  if (!sender || !amount) return std::unexpected(damaged("a received credit"));
  return StoredCredit{.recipient = uid,
                      .credit = {*sender, SequenceNumber(static_cast<std::uint64_t>(row.integer(1))),
                                 Amount(static_cast<std::uint64_t>(*amount))},
                      .at_ms = static_cast<std::uint64_t>(row.integer(3))};
}

}  // namespace

Result<void> insert_account(Database& database, const ChainState& chain, const std::string& label, bool announced) {
  if (!chain.account.parent() && chain.next.value() > 0)
    ZEF_TRY(write_setting(database, setting::entered(chain.account), std::to_string(chain.next.value())));
  return database.run(fmt::format("INSERT INTO accounts ({}) VALUES (?,?,?,?,?,?,?,?,?)", account_columns),
                      chain.account.text(), label, chain.owner.view(), chain.next.value(), chain.head.view(),
                      codec::to_decimal(chain.balance), chain.closed, chain.synced, announced);
}

Result<void> insert_tag(Database& database, const std::string& uid, ByteView tag, SequenceNumber number) {
  return database.run("INSERT OR IGNORE INTO transfer_tags VALUES (?,?,?)", uid, tag, number.value());
}

Result<void> index_tags(Database& database, const Request& certified) {
  for (const Payment* tag : tags_of(certified.operation))
    ZEF_TRY(insert_tag(database, certified.account.text(), tag->memo, certified.sequence_number));
  return {};
}

Result<void> insert_key(Database& database, const crypto::PublicKey& public_key, const SealedSecret& sealed) {
  return database.run("INSERT OR IGNORE INTO keys (public_key, nonce, sealed) VALUES (?,?,?)", public_key.view(),
                      sealed.nonce, sealed.ciphertext);
}

Result<void> forget_created(Database& database, const std::string& uid, std::uint64_t number) {
  const std::string child = fmt::format("{}/{}", uid, number);
  ZEF_TRY(database.run("DELETE FROM accounts WHERE uid = ? AND announced = 0", child));
  return database.run("DELETE FROM instances WHERE instance = ? AND start IS NULL", child);
}

WalletFile::WalletFile(std::filesystem::path path, std::optional<files::FileLock> lock,
                       std::unique_ptr<Database> database, Executor& executor, const NetworkId& network)
    : path_(std::move(path)),
      lock_(std::move(lock)),
      database_(std::move(database)),
      executor_(executor),
      network_(network),
      self_(std::make_shared<WalletFile*>(this)) {}
WalletFile::~WalletFile() { *self_ = nullptr; }

std::uint64_t WalletFile::now_ms() const { return to_unix_ms(executor_.wall_now()); }

// ---- writes

Task<Result<void>> WalletFile::write(Change change) {
  co_return co_await from_callback<Result<void>>([this, change = std::move(change)](auto done) mutable {
    if (queued_.empty())
      executor_.at_turn_end([self = self_] {
        if (*self) (*self)->commit();
      });
    queued_.push_back({std::move(change), std::move(done)});
  });
}

void WalletFile::commit() {
  auto queued = std::exchange(queued_, {});
  std::vector<Result<void>> results;
  results.reserve(queued.size());
  const auto whole = write_now([&]() -> Result<void> {
    for (Queued& one : queued) {
      auto result = database_->run("SAVEPOINT one");
      if (result) result = one.change();
      if (!database_->in_transaction())  // SQLite has rolled back all queued changes
        return result ? fail(ErrorKind::io, "a transaction on the wallet file was rolled back") : result;
      if (!result) static_cast<void>(database_->run("ROLLBACK TO one"));
      static_cast<void>(database_->run("RELEASE one"));
      results.push_back(std::move(result));
    }
    return {};
  });
  const auto self = self_;  // a resumed task may destroy the wallet
  for (std::size_t i = 0; i < queued.size() && *self; ++i) queued[i].done(whole ? results[i] : whole);
}

Result<void> WalletFile::write_now(Change change) { return in_transaction(*database_, std::move(change)); }

// An unfinished query holds the lock. Unlike BEGIN, it lets `reads` commit an index that it has to complete.
Result<void> WalletFile::in_snapshot(const std::function<Result<void>()>& reads) {
  ZEF_TRY_ASSIGN(auto& holder, database_->prepare("SELECT 1 FROM wallet"));
  ZEF_TRY(holder.step());
  return reads();
}

Task<Result<void>> WalletFile::save_order(SavedOrder order, std::vector<std::string> references,
                                          std::optional<Sequel> sequel) {
  return write([this, order = std::move(order), references = std::move(references),
                sequel = std::move(sequel)]() -> Result<void> {
    ZEF_TRY(insert_order(order));
    for (const std::string& reference : references)
      ZEF_TRY(insert_reference(reference, order.request.account, order.request.sequence_number));
    const std::string uid = order.request.account.text();
    if (!sequel) return database_->run("DELETE FROM sequels WHERE uid = ?", uid);
    ZEF_CHECK(sequel->references.size() <= 1);
    return database_->run("INSERT OR REPLACE INTO sequels VALUES (?,?,?)", uid, codec::encode(sequel->request),
                          sequel->references.empty() ? std::string() : sequel->references.front());
  });
}

Task<Result<void>> WalletFile::drop_sequel(Uid account) {
  return write_statement("DELETE FROM sequels WHERE uid = ?", account.text());
}

Result<void> WalletFile::insert_order(const SavedOrder& order) {
  const Request& request = order.request;
  const std::string uid = request.account.text();
  ZEF_TRY(
      database_->run("INSERT INTO requests (uid, number, request, signed_order, state, at_ms) VALUES (?,?,?,?,0,?) "
                     "ON CONFLICT DO NOTHING",
                     uid, request.sequence_number.value(), codec::encode(request), codec::encode(order), now_ms()));
  if (database_->changed_rows() != 1)
    return fail(ErrorKind::refused, fmt::format("the wallet has already signed operation {} of account {}",
                                                request.sequence_number.value(), uid));
  if (std::holds_alternative<LockInto>(request.operation)) return keep_lock(order);
  if (std::holds_alternative<StartInstance>(request.operation)) return keep_start(request);
  ZEF_TRY(accept_new_group(*database_, request));
  // A child of this wallet: known, with its key, before the network hears of it.
  const auto* open = std::get_if<OpenAccount>(&request.operation);
  if (!open) return {};
  ZEF_TRY_ASSIGN(const auto& sealed, key(open->new_owner));
  ZEF_TRY_ASSIGN(const auto& shared, group(open->new_owner));
  if (!sealed && !shared) return {};
  ChainState child{.account = open->new_id, .owner = open->new_owner, .head = hash_of(network_, request)};
  child.balance = open->funding.value();
  child.synced = true;  // no other wallet has its key
  return insert_account(*database_, child, "", false);
}

Task<Result<void>> WalletFile::save_certified(Proof proof, SequenceNumber at, ChainState after) {
  return write([this, proof = std::move(proof), at, after = std::move(after)]() -> Result<void> {
    // What was certified: the order's request, or the one in place of a lock.
    const auto requests = form_of(proof);
    ZEF_CHECK(requests);
    const auto certified =
        std::ranges::find_if(*requests, [&](const auto& item) { return item.request->sequence_number == at; });
    ZEF_CHECK(certified != requests->end());
    // The latter gets the present time, because the lock's period may have been exported.
    ZEF_TRY(database_->run(
        "UPDATE requests SET at_ms = iif(request = ?1, at_ms, ?5), request = ?1, proof = ?2, state = 1 WHERE uid = ?3 "
        "AND number = ?4",
        codec::encode(*certified->request), codec::encode(proof), after.account.text(), at.value(), now_ms()));
    if (std::holds_alternative<StartInstance>(certified->request->operation))
      ZEF_TRY(keep_start_proof(after.account.child(at), proof));
    if (after.account.depth() < Uid::depth_max)
      ZEF_TRY(database_->run("UPDATE accounts SET announced = 1 WHERE uid = ?", after.account.child(at).text()));
    ZEF_TRY(index_tags(*database_, *certified->request));
    return update_chain(*database_, after);
  });
}

Task<Result<void>> WalletFile::save_executed(Uid account, SequenceNumber at) {
  return write_statement("UPDATE requests SET state = 2 WHERE uid = ? AND number = ? AND state = 1", account.text(),
                         at.value());
}

Task<Result<void>> WalletFile::save_chain(ChainState chain) {
  return write([this, chain = std::move(chain)]() -> Result<void> {
    const std::string uid = chain.account.text();
    // Requests below `next` that were not certified never will be (I1); a child that one of them was to open is gone.
    ZEF_TRY_ASSIGN(const auto& lost,
                   database_->all("SELECT number FROM requests WHERE uid = ? AND state = 0 AND number < ?",
                                  read_integer, uid, chain.next.value()));
    for (const std::int64_t number : lost) ZEF_TRY(forget_created(*database_, uid, static_cast<std::uint64_t>(number)));
    if (!lost.empty())
      ZEF_TRY(database_->run("UPDATE requests SET state = 3 WHERE uid = ? AND state = 0 AND number < ?", uid,
                             chain.next.value()));
    ZEF_TRY_ASSIGN(const auto& before, account(chain.account));
    if (before && before->chain.next < chain.next)
      ZEF_TRY(write_setting(*database_, setting::other_signer(chain.account), chain.owner.hex()));
    return update_chain(*database_, chain);
  });
}

// Both queries read an index only, whatever the wallet holds.
Result<SequenceNumber> WalletFile::first_missing(const Uid& account, SequenceNumber to) {
  std::uint64_t& whole = whole_below_[account];
  if (to.value() <= whole) return to;
  constexpr std::string_view count_query = "SELECT COUNT(*) FROM requests WHERE uid = ? AND number >= ? AND number < ?";
  const auto are_there = [&](std::uint64_t below) -> Result<bool> {
    ZEF_TRY_ASSIGN(const auto& count, select_number(*database_, count_query, account.text(), whole, below));
    return count == below - whole;
  };
  // Of another request at its number than the certified one.
  constexpr std::string_view over_query =
      "SELECT COALESCE(MIN(number), 9223372036854775807) FROM requests WHERE state = 3 AND uid = ? AND number < ?";
  ZEF_TRY_ASSIGN(const auto& over, select_number(*database_, over_query, account.text(), to.value()));
  std::uint64_t gap = std::min(to.value(), over);
  // An order without a certificate may have lost its number too.
  ZEF_TRY_ASSIGN(const auto& open, unfinished(account));
  if (open && !open->proof) gap = std::min(gap, open->request.sequence_number.value());
  whole = std::min(whole, gap);
  ZEF_TRY_ASSIGN(const auto& all, are_there(gap));
  if (all) whole = gap;
  while (gap - whole > 1) {  // one below `gap` is not there
    const std::uint64_t middle = whole + (gap - whole) / 2;
    ZEF_TRY_ASSIGN(const auto& there, are_there(middle));
    (there ? whole : gap) = middle;
  }
  return SequenceNumber(whole);
}

Task<Result<void>> WalletFile::save_history(std::vector<Proof> proofs, SequenceNumber from, SequenceNumber to) {
  return write([this, proofs = std::move(proofs), from, to]() -> Result<void> {
    if (proofs.empty()) return {};
    // A request that lost its number is about to be replaced by the winner, which its reference must not name.
    const std::string account = proofs.front().account.text();
    ZEF_TRY(
        database_->run("DELETE FROM payment_references WHERE uid = ? AND number IN "
                       "(SELECT number FROM requests WHERE uid = ? AND state = 3 AND number >= ? AND number < ?)",
                       account, account, from.value(), to.value()));
    for (const Proof& proof : proofs) {
      const auto requests = form_of(proof);
      ZEF_CHECK(requests);
      const std::string uid = proof.account.text();
      std::optional<SequenceNumber> newest;  // of those that are new here
      for (const auto& item : *requests) {
        const SequenceNumber number = item.request->sequence_number;
        if (number < from || number >= to) continue;
        ZEF_TRY_ASSIGN(const std::uint64_t at_ms, time_for(*database_, uid, item.request, now_ms()));
        ZEF_TRY(
            database_->run("INSERT INTO requests (uid, number, request, state, at_ms) VALUES (?,?,?,2,?) "
                           "ON CONFLICT DO UPDATE SET request = excluded.request, state = 2, signed_order = NULL, "
                           "at_ms = excluded.at_ms WHERE state = 3",
                           uid, number.value(), codec::encode(*item.request), at_ms));
        if (database_->changed_rows() == 1) newest = number;
        ZEF_TRY(index_tags(*database_, *item.request));
      }
      if (!newest) continue;
      ZEF_TRY(database_->run("UPDATE requests SET proof = ? WHERE uid = ? AND number = ?", codec::encode(proof), uid,
                             newest->value()));
    }
    return {};
  });
}

Task<Result<void>> WalletFile::save_credits(std::vector<StoredCredit> credits, Proof proof) {
  return write([this, credits = std::move(credits), proof = std::move(proof)]() -> Result<void> {
    for (const StoredCredit& one : credits) {
      const Request* request = vouched_request(proof, one.credit.sequence_number);
      const Amount paid = amount_paid(request, one.recipient, one.credit.amount);
      ZEF_TRY_ASSIGN(const std::uint64_t at_ms, time_for(*database_, one.recipient.text(), request, now_ms()));
      ZEF_TRY(database_->run("INSERT OR IGNORE INTO received (uid, sender, number, amount, at_ms) VALUES (?,?,?,?,?)",
                             one.recipient.text(), one.credit.sender.text(), one.credit.sequence_number.value(),
                             std::to_string(paid.value()), at_ms));
      ZEF_TRY(keep_credit_proof(*database_, proof, one.credit.sequence_number));
    }
    return {};
  });
}

Task<Result<void>> WalletFile::save_sync_time(Uid account, WallTime began) {
  return write_statement("INSERT OR REPLACE INTO sync_times VALUES (?,?)", account.text(), to_unix_ms(began));
}

Task<Result<void>> WalletFile::save_cursor(Uid account, ValidatorIndex validator, std::uint64_t position) {
  return write_statement("INSERT OR REPLACE INTO cursors VALUES (?,?,?)", account.text(),
                         std::int64_t{validator.value()}, position);
}

Result<void> WalletFile::put_account(const ChainState& chain, const std::string& label) {
  return write_now([&]() -> Result<void> {
    ZEF_TRY_ASSIGN(const auto& receiving, read_setting(setting::receiving_key));
    if (receiving == chain.owner.hex()) ZEF_TRY(write_setting(*database_, setting::receiving_key, std::nullopt));
    ZEF_TRY_ASSIGN(auto& known, account(chain.account));
    if (!known) return insert_account(*database_, chain, label, true);
    if (!label.empty())
      ZEF_TRY(database_->run("UPDATE accounts SET label = ? WHERE uid = ?", label, chain.account.text()));
    return chain.next >= known->chain.next ? update_chain(*database_, chain) : Result<void>{};
  });
}

Result<void> WalletFile::set_label(const Uid& account, const std::string& label) {
  return write_now([&]() -> Result<void> {
    ZEF_TRY(database_->run("UPDATE accounts SET label = ? WHERE uid = ?", label, account.text()));
    if (database_->changed_rows() == 0)
      return fail(ErrorKind::not_found, fmt::format("account {} is not in this wallet", account.text()));
    return {};
  });
}

// ---- reads

Result<std::optional<SealedSecret>> WalletFile::key(const crypto::PublicKey& public_key) {
  return database_->first("SELECT nonce, sealed FROM keys WHERE public_key = ?", read_secret, public_key.view());
}

Result<std::vector<StoredAccount>> WalletFile::accounts() {
  auto accounts = database_->all(fmt::format("SELECT {}, {} FROM accounts", account_columns, has_key), read_account);
  if (accounts)
    std::ranges::sort(*accounts, {}, [](const StoredAccount& one) -> const Uid& { return one.chain.account; });
  return accounts;
}

Result<std::optional<StoredAccount>> WalletFile::account(const Uid& uid) {
  return database_->first(fmt::format("SELECT {}, {} FROM accounts WHERE uid = ?", account_columns, has_key),
                          read_account, uid.text());
}

Result<std::optional<StoredRequest>> WalletFile::unfinished(const Uid& uid) {
  auto request = database_->first(fmt::format("SELECT {} FROM requests WHERE uid = ? AND state < 2", request_columns),
                                  read_request, uid.text());
  if (request && *request && !(*request)->order) return std::unexpected(damaged("an unsigned request"));
  return request;
}

Result<std::vector<Uid>> WalletFile::unfinished_accounts() {
  return database_->all("SELECT uid FROM requests WHERE state < 2 UNION SELECT uid FROM sequels", read_uid);
}

Result<std::optional<Sequel>> WalletFile::sequel(const Uid& uid) {
  return database_->first("SELECT request, reference FROM sequels WHERE uid = ?", read_sequel, uid.text());
}

Result<std::vector<Sequel>> WalletFile::sequels() {
  return database_->all("SELECT request, reference FROM sequels", read_sequel);
}

Result<std::optional<StoredRequest>> WalletFile::request(const Uid& uid, SequenceNumber number) {
  return database_->first("SELECT request, signed_order, NULL, state, at_ms FROM requests WHERE uid = ? AND number = ?",
                          read_request, uid.text(), number.value());
}

Result<StoredEvent> WalletFile::executed_event(const Uid& uid, SequenceNumber number) {
  ZEF_TRY_ASSIGN(auto& request, this->request(uid, number));
  if (!request) return std::unexpected(damaged("a request"));
  return std::move(*request);
}

// Two lists merged by time; the credit that opened the account is always the oldest entry. Of what comes before the page, only the times are read.
Result<std::vector<StoredEvent>> WalletFile::events(const Uid& uid, std::size_t skip, std::size_t limit) {
  ZEF_TRY_ASSIGN(
      auto& executed,
      database_->prepare("SELECT number, at_ms FROM requests WHERE uid = ? AND state < 3 ORDER BY number DESC"));
  ZEF_TRY_ASSIGN(
      auto& received,
      database_->prepare("SELECT sender, number, amount, at_ms, IIF(sender || '/' || number = uid, -1, at_ms) AS place "
                         "FROM received WHERE uid = ? AND amount != '0' "
                         "ORDER BY place DESC, number DESC, sender DESC "
                         "LIMIT ?"));
  executed.bind(uid.text());
  received.bind(uid.text()).bind(static_cast<std::uint64_t>(skip + limit));
  auto next_executed = executed.step();
  auto next_received = received.step();
  std::vector<StoredEvent> events;
  for (std::size_t index = 0; index < skip + limit; ++index) {
    ZEF_TRY(next_executed);
    ZEF_TRY(next_received);
    if (!*next_executed && !*next_received) break;
    const bool is_executed = *next_executed && (!*next_received || executed.integer(1) >= received.integer(4));
    if (index >= skip)
      ZEF_TRY_SET(events.emplace_back(),
                  is_executed ? executed_event(uid, SequenceNumber(static_cast<std::uint64_t>(executed.integer(0))))
                              : received_event(uid, received));
    if (is_executed)
      next_executed = executed.step();
    else
      next_received = received.step();
  }
  return events;
}

Result<bool> WalletFile::has_credit(const Uid& uid, const ReceivedCredit& credit) {
  return has_row(*database_, "SELECT 1 FROM received WHERE uid = ? AND sender = ? AND number = ?", uid.text(),
                 credit.sender.text(), credit.sequence_number.value());
}

Result<std::uint64_t> WalletFile::cursor(const Uid& uid, ValidatorIndex validator) {
  return select_number(*database_, "SELECT position FROM cursors WHERE uid = ? AND validator = ?", uid.text(),
                       std::int64_t{validator.value()});
}

std::optional<Proof> WalletFile::find_proof(const Uid& account, SequenceNumber at) {
  {
    // The proof is stored with this request or a later one. No proof crosses a multiple of proof_requests_max.
    auto select = database_->prepare(
        "SELECT proof FROM requests WHERE uid = ? AND number BETWEEN ? AND ? AND proof IS NOT NULL ORDER BY number");
    if (!select) return std::nullopt;
    select->bind(account.text()).bind(at.value()).bind(at.value() | (protocol::proof_requests_max - 1));
    for (auto row = select->step(); row && *row; row = select->step()) {
      auto proof = codec::decode<Proof>(select->bytes(0));
      if (!proof) continue;
      const auto requests = form_of(*proof);
      if (requests &&
          std::ranges::any_of(*requests, [&](const auto& item) { return item.request->sequence_number == at; }))
        return std::move(*proof);
    }
  }
  if (auto received = find_credit_proof(*database_, account, at)) return received;
  if (account.depth() >= Uid::depth_max) return std::nullopt;
  auto started = instance(account.child(at));
  if (started && *started && (*started)->start) return std::move((*started)->start);
  return std::nullopt;
}

}  // namespace zef::wallet
