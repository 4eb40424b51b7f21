#include "shop/shop_file.h"

#include <fmt/format.h>

#include <array>

#include "files/private_file.h"
#include "shop/shop_rows.h"

namespace zef::shop {

using sqlite::Statement;

namespace {

constexpr std::int64_t application_id = 0x5A454653;  // "ZEFS"
constexpr std::int64_t format_version = 4;

// Format 2, which migrate_format_2() extends. Format 1 has `settings` and `spent` in this form already.
constexpr const char* tables_of_format_2 = R"(
CREATE TABLE IF NOT EXISTS settings(name TEXT PRIMARY KEY, value TEXT NOT NULL) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS spent(reference TEXT PRIMARY KEY, token TEXT NOT NULL, day INTEGER NOT NULL,
  amount TEXT NOT NULL) WITHOUT ROWID;
CREATE INDEX IF NOT EXISTS spent_in_a_day ON spent(token, day);

CREATE TABLE events(id INTEGER PRIMARY KEY, key TEXT NOT NULL, type TEXT NOT NULL, subject TEXT NOT NULL,
  account TEXT NOT NULL, json TEXT NOT NULL, delivery INTEGER NOT NULL DEFAULT 0, attempts INTEGER NOT NULL DEFAULT 0,
  next_attempt_ms INTEGER NOT NULL DEFAULT 0, error TEXT NOT NULL DEFAULT '', UNIQUE(type, subject));
CREATE INDEX events_pending ON events(account, id) WHERE delivery = 0;
CREATE INDEX events_retrying ON events(next_attempt_ms, id) WHERE delivery = 2;
CREATE INDEX events_by_delivery ON events(delivery, id);

CREATE TABLE invoices(number INTEGER PRIMARY KEY, reference TEXT NOT NULL UNIQUE, folded TEXT NOT NULL,
  account TEXT NOT NULL, amount TEXT NOT NULL, paid TEXT NOT NULL, status TEXT NOT NULL,
  paid_late INTEGER NOT NULL DEFAULT 0, description TEXT NOT NULL DEFAULT '', created_at INTEGER NOT NULL DEFAULT 0,
  expires_at INTEGER NOT NULL DEFAULT 0);
CREATE INDEX invoices_by_status ON invoices(status, number);
CREATE INDEX invoices_by_folded ON invoices(folded);
CREATE INDEX invoices_expiring ON invoices(status, expires_at);

CREATE TABLE payments(number INTEGER PRIMARY KEY, id TEXT NOT NULL UNIQUE, account TEXT NOT NULL, sender TEXT NOT NULL,
  sequence_number TEXT NOT NULL, amount TEXT NOT NULL, memo TEXT NOT NULL, received_at INTEGER NOT NULL,
  invoice TEXT NOT NULL);
CREATE INDEX payments_by_invoice ON payments(invoice, number);
CREATE INDEX payments_by_memo ON payments(memo, invoice);

CREATE TABLE refunds(account TEXT NOT NULL, memo TEXT NOT NULL, sequence_number INTEGER NOT NULL,
  position INTEGER NOT NULL, recipient TEXT NOT NULL, amount TEXT NOT NULL,
  PRIMARY KEY(account, memo, sequence_number, position)) WITHOUT ROWID;
)";

// A file of format 2 may lack these.
constexpr const char* added_tables = R"(
CREATE TABLE IF NOT EXISTS held(number INTEGER PRIMARY KEY, subject TEXT NOT NULL UNIQUE, account TEXT NOT NULL,
  transfer BLOB NOT NULL, withheld INTEGER NOT NULL DEFAULT 0);
CREATE INDEX IF NOT EXISTS held_by_account ON held(account, withheld);
CREATE TABLE IF NOT EXISTS token_names(name TEXT PRIMARY KEY) WITHOUT ROWID;
)";
// `returned` is 1 while a return may be signed, and 2 once the ledger has it.
constexpr const char* added_columns = R"(
ALTER TABLE invoices ADD COLUMN return_url TEXT NOT NULL DEFAULT '';
ALTER TABLE payments ADD COLUMN returned INTEGER NOT NULL DEFAULT 0;
ALTER TABLE payments ADD COLUMN refunds_from INTEGER NOT NULL DEFAULT 0;
CREATE INDEX returned_payments ON payments(invoice) WHERE returned = 2;
)";

// `excess_min` is 0 if the shop sends no excess back, as for the payments of earlier formats: their back ends may have
// done so by other means. An invoice's `refunds_from` is the least of its future payments.
constexpr const char* columns_of_format_3 = R"(
ALTER TABLE payments ADD COLUMN excess_sent TEXT NOT NULL DEFAULT '0';
ALTER TABLE payments ADD COLUMN excess_min TEXT NOT NULL DEFAULT '0';
ALTER TABLE payments ADD COLUMN unwanted INTEGER NOT NULL DEFAULT 0;
ALTER TABLE refunds ADD COLUMN made_at INTEGER NOT NULL DEFAULT 0;
ALTER TABLE invoices ADD COLUMN owes_excess INTEGER NOT NULL DEFAULT 0;
ALTER TABLE invoices ADD COLUMN refunds_from INTEGER NOT NULL DEFAULT 0;
CREATE INDEX invoices_owing_excess ON invoices(number) WHERE owes_excess = 1;
CREATE INDEX invoices_paid_in_part ON invoices(number) WHERE status = 'open' AND paid != '0';
)";

// `customer`, `stated_at` and `balance` are empty if there is none. A statement's columns are those of StatementState.
// `progress` has values of megabytes, which SQLite would read at each search of a table without rowids.
constexpr const char* tables_of_format_4 = R"(
CREATE TABLE progress(name TEXT PRIMARY KEY, value TEXT NOT NULL);
INSERT INTO progress SELECT name, value FROM settings WHERE name IN ('arrivals', 'arrivals changes');
DELETE FROM settings WHERE name IN (SELECT name FROM progress);
ALTER TABLE payments ADD COLUMN payment_id TEXT NOT NULL DEFAULT '';
CREATE INDEX payments_by_payment_id ON payments(payment_id);
CREATE INDEX invoices_by_creation ON invoices(created_at);
CREATE TABLE transactions(time INTEGER PRIMARY KEY, id TEXT NOT NULL, direction INTEGER NOT NULL, kind INTEGER NOT NULL,
  account TEXT NOT NULL, other TEXT NOT NULL, customer TEXT NOT NULL, amount TEXT NOT NULL, fee TEXT NOT NULL,
  memo TEXT NOT NULL, stated_at TEXT NOT NULL, balance TEXT NOT NULL, seen INTEGER NOT NULL, UNIQUE(id, direction));
CREATE INDEX transactions_by_seen ON transactions(seen) WHERE seen != 0;
CREATE INDEX transactions_by_account ON transactions(account);
CREATE INDEX deposits_by_customer ON transactions(customer) WHERE direction = 1 AND customer != '';
CREATE INDEX deposits_by_account ON transactions(account, customer) WHERE direction = 1 AND customer != '';
CREATE TABLE statements(account TEXT PRIMARY KEY, open INTEGER NOT NULL, backdated INTEGER NOT NULL,
  events_from INTEGER NOT NULL, operations INTEGER NOT NULL, newest INTEGER NOT NULL, balance TEXT NOT NULL) WITHOUT ROWID;
)";

// Events keep their ids, and the webhook-id under which a receiver may know them.
constexpr const char* rows_of_format_1 = R"(
INSERT INTO events(id, key, type, subject, account, json, delivery)
  SELECT id, 'evt_' || (SELECT value FROM settings WHERE name = 'mark') || '_' || id, 'payment.received',
    account || ':' || sender || ':' || number, account, json, delivered FROM events_1;
INSERT INTO payments(id, account, sender, sequence_number, amount, memo, received_at, invoice)
  SELECT e.account || ':' || e.sender || ':' || e.number || ':' || p.key, e.account, e.sender, e.number,
    json_extract(p.value, '$.amount'), json_extract(p.value, '$.memo'), strftime('%s', json_extract(e.json, '$.timestamp')),
    coalesce(json_extract(p.value, '$.invoice.reference'), '')
  FROM events_1 AS e, json_each(e.json, '$.data.payments') AS p ORDER BY e.id, p.key;
DROP TABLE events_1;
DROP TABLE invoices_1;
)";

// The rows that counts() reports. `condition` names the row as {0}.
struct Tally {
  std::string_view name;
  std::string_view table;
  std::string_view condition;
};
constexpr std::array<Tally, 5> tallies{{
    {"open", "invoices", "{0}.status = 'open'"},
    {"unmatched", "payments", "{0}.invoice = '' AND {0}.returned < 2 AND {0}.excess_sent != {0}.amount"},
    {"pending", "events", "{0}.delivery = 0"},
    {"retrying", "events", "{0}.delivery = 2"},
    {"failed", "events", "{0}.delivery = 3"},
}};

// Counts once, and lets triggers follow each change. All of it is temporary, so the file's format knows nothing of it.
Result<void> start_tallies(sqlite::Database& database) {
  constexpr std::string_view statements = R"(
INSERT INTO tallies SELECT '{0}', count(*) FROM {1} WHERE {2};
CREATE TEMP TRIGGER {0}_inserted AFTER INSERT ON main.{1} WHEN {4}
  BEGIN UPDATE tallies SET value = value + 1 WHERE name = '{0}'; END;
CREATE TEMP TRIGGER {0}_deleted AFTER DELETE ON main.{1} WHEN {3}
  BEGIN UPDATE tallies SET value = value - 1 WHERE name = '{0}'; END;
CREATE TEMP TRIGGER {0}_updated AFTER UPDATE ON main.{1} WHEN ({3}) != ({4})
  BEGIN UPDATE tallies SET value = value - ({3}) + ({4}) WHERE name = '{0}'; END;
)";
  // Without recursive triggers, a row that REPLACE deletes would fire none.
  ZEF_TRY(database.run("PRAGMA recursive_triggers = ON; CREATE TEMP TABLE tallies(name TEXT, value INTEGER)"));
  for (const Tally& tally : tallies) {
    const auto of = [&](std::string_view row) { return fmt::format(fmt::runtime(tally.condition), row); };
    ZEF_TRY(database.run(fmt::format(statements, tally.name, tally.table, of(tally.table), of("old"), of("new"))));
  }
  return {};
}

}  // namespace

Result<std::unique_ptr<ShopFile>> ShopFile::open(const std::filesystem::path& path,
                                                 const protocol::NetworkId& network) {
  std::error_code ignored;
  if (!std::filesystem::exists(path, ignored)) ZEF_TRY(files::write_private_file(path, {}));
  ZEF_TRY_ASSIGN(auto& database, sqlite::Database::open(path));
  ZEF_TRY_ASSIGN(const auto& version, database->pragma("user_version"));
  ZEF_TRY_ASSIGN(const auto& application, database->pragma("application_id"));
  const bool is_new = version == 0 && application == 0;
  if (!is_new && (application != application_id || version < 1 || version > format_version))
    return fail(
        ErrorKind::invalid_input,
        fmt::format(
            "{} is not a state file of 'zef wallet serve' that this version can read: name another one with --state",
            path.string()));
  if (!database->lock_inode())
    return fail(
        ErrorKind::refused,
        fmt::format("another 'zef wallet serve' is using the state file {}; stop that server first", path.string()));
  // No write-ahead log: between transactions, the main file alone is complete.
  ZEF_TRY(database->run("PRAGMA journal_mode = TRUNCATE; PRAGMA synchronous = FULL; PRAGMA trusted_schema = OFF"));
  std::unique_ptr<ShopFile> file(new ShopFile(std::move(database), network));
  const auto migrate = [&]() -> Result<void> {
    if (is_new) ZEF_TRY(file->create_tables());
    if (version == 1) ZEF_TRY(file->migrate_format_1());
    if (version < 3) ZEF_TRY(file->migrate_format_2());
    ZEF_TRY(file->database_->run(tables_of_format_4));
    if (!is_new && version < 3) {
      ZEF_TRY(file->unmatch_returned());
      ZEF_TRY(file->set(just_upgraded, "1"));
    }
    return file->database_->run(
        fmt::format("PRAGMA application_id = {}; PRAGMA user_version = {}", application_id, format_version));
  };
  if (version < format_version) ZEF_TRY(in_transaction(*file->database_, migrate));
  ZEF_TRY(start_tallies(*file->database_));
  return file;
}

Result<void> ShopFile::create_tables() { return database_->run(tables_of_format_2); }

Result<void> ShopFile::migrate_format_2() {
  ZEF_TRY(database_->run(added_tables));
  ZEF_TRY_ASSIGN(const bool added,
                 has_row(*database_, "SELECT 1 FROM pragma_table_info('invoices') WHERE name = 'return_url'"));
  if (!added) ZEF_TRY(database_->run(added_columns));
  return database_->run(columns_of_format_3);
}

Result<void> ShopFile::migrate_format_1() {
  ZEF_TRY(database_->run("ALTER TABLE events RENAME TO events_1; ALTER TABLE invoices RENAME TO invoices_1"));
  ZEF_TRY(create_tables());
  const auto copy = [&](const Statement& row) -> Result<bool> {
    ZEF_TRY_ASSIGN(const protocol::Balance amount, sum_at(row, 2));
    ZEF_TRY_ASSIGN(const protocol::Balance paid, sum_at(row, 3));
    ZEF_TRY(database_->run("INSERT INTO invoices(reference, folded, account, amount, paid, status) VALUES(?,?,?,?,?,?)",
                           row.text(0), fold_memo(row.text(0)), row.text(1), row.text(2), row.text(3),
                           name_of(paid >= amount ? InvoiceStatus::settled : InvoiceStatus::open)));
    return true;
  };
  ZEF_TRY(database_->all("SELECT reference, account, amount, paid FROM invoices_1", copy));
  return database_->run(rows_of_format_1);
}

Result<std::string> ShopFile::setting(std::string_view name) {
  ZEF_TRY_ASSIGN(const auto& found, database_->first("SELECT value FROM settings WHERE name = ?", first_text, name));
  return found.value_or("");
}

Result<void> ShopFile::set(std::string_view name, std::string_view value) {
  return database_->run("INSERT OR REPLACE INTO settings(name, value) VALUES(?, ?)", name, value);
}

Result<std::string> ShopFile::progress(std::string_view name) {
  ZEF_TRY_ASSIGN(const auto& found, database_->first("SELECT value FROM progress WHERE name = ?", first_text, name));
  return found.value_or("");
}

Result<void> ShopFile::set_progress(std::string_view name, std::string_view value) {
  return database_->run("INSERT OR REPLACE INTO progress(name, value) VALUES(?, ?)", name, value);
}

Result<void> ShopFile::check_disk() {
  if (!database_->take_disk_failure()) return {};
  // The update needs room for its journal, also if the insertion has reused free pages.
  return database_->run(
      "INSERT OR REPLACE INTO progress VALUES('probe', zeroblob(262144));"
      " UPDATE progress SET value = randomblob(262144) WHERE name = 'probe'; DELETE FROM progress WHERE name = "
      "'probe'");
}

Result<ShopCounts> ShopFile::counts(bool has_webhooks) {
  const auto read = [](const Statement& row) -> Result<ShopCounts> {
    return ShopCounts{number_at(row, 0), number_at(row, 1), number_at(row, 2),
                      number_at(row, 3), number_at(row, 4), number_at(row, 5)};
  };
  ZEF_TRY_ASSIGN(const auto& found, database_->first("SELECT (SELECT value FROM tallies WHERE name = 'open'),"
                                                     " (SELECT value FROM tallies WHERE name = 'unmatched'),"
                                                     " ? * (SELECT value FROM tallies WHERE name = 'pending'),"
                                                     " (SELECT value FROM tallies WHERE name = 'retrying'),"
                                                     " (SELECT value FROM tallies WHERE name = 'failed'),"
                                                     " (SELECT count(*) FROM held)",
                                                     read, has_webhooks));
  return found.value_or(ShopCounts{});
}

}  // namespace zef::shop
