#include "audit/export.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "base/text.h"
#include "client/tags.h"
#include "codec/csv.h"
#include "codec/json.h"
#include "files/files.h"
#include "protocol/address.h"
#include "protocol/payment_id.h"
#include "sqlite/database.h"

namespace zef::audit {
namespace {

using namespace protocol;

// Amounts have columns without a type, because a numeric column would round the text of a large one to a REAL.
constexpr const char* export_tables =
    "CREATE TABLE account (uid TEXT PRIMARY KEY, owner TEXT, requests INTEGER, credits INTEGER, balance, "
    "closed INTEGER, fees, address TEXT, opening, received, sent, fees_paid, burned, balance_coins TEXT) WITHOUT ROWID;"
    "CREATE TABLE audit (head INTEGER, verdict TEXT, network TEXT, network_name TEXT, epoch INTEGER, supply, "
    "quorum INTEGER, unconfirmed_requests INTEGER, currency TEXT, decimals INTEGER, quorum_since_epoch INTEGER, "
    "validators_asked INTEGER);"
    "CREATE TABLE source (url TEXT, validator TEXT, key TEXT, verdict TEXT, proven_head INTEGER, newest_head INTEGER);"
    "CREATE TABLE request (account TEXT, number INTEGER, hash TEXT, operation TEXT, epoch INTEGER, fee, weight, "
    "authentic INTEGER, PRIMARY KEY (account, number)) WITHOUT ROWID;"
    "CREATE TABLE credit (recipient TEXT, arrival INTEGER, sender TEXT, number INTEGER, amount, "
    "PRIMARY KEY (recipient, arrival)) WITHOUT ROWID;"
    "CREATE TABLE movement (sender TEXT, number INTEGER, kind TEXT, recipient TEXT, amount, memo TEXT, amount_coins "
    "TEXT, id TEXT, customer TEXT);"
    "BEGIN;";

// An amount is an integer if it fits SQLite's 64 signed bits, and otherwise decimal text.
void bind_cell(sqlite::Statement& row, Balance amount) {
  if (const auto narrow = static_cast<std::int64_t>(amount); narrow == amount)
    row.bind(narrow);
  else
    row.bind(codec::to_decimal(amount));
}
void bind_cell(sqlite::Statement& row, const auto& value) { row.bind(value); }

// Inserts many rows with one statement, because starting and ending a statement is a large part of SQLite's cost for a row.
class ExportTable {
 public:
  ExportTable(sqlite::Database& database, std::string_view name) : database_(database), name_(name) {}

  Result<void> add(const auto&... cells) {
    if (sql_.empty()) sql_ = insertion(sizeof...(cells));
    if (!statement_) {
      ZEF_TRY_ASSIGN(auto& prepared, database_.prepare(sql_));
      statement_.emplace(std::move(prepared));
    }
    (bind_cell(*statement_, cells), ...);
    return ++rows_ % rows_at_once == 0 ? flush() : Result<void>();
  }

  Result<void> flush() {
    if (statement_) ZEF_TRY(statement_->run());
    statement_.reset();
    return {};
  }

 private:
  static constexpr std::size_t rows_at_once = 32;

  // The rows that the last statement leaves unbound are NULL. OR FAIL spares SQLite a journal for each statement.
  [[nodiscard]] std::string insertion(std::size_t columns) const {
    std::string row = "(?";
    for (std::size_t i = 1; i < columns; ++i) row += ",?";
    std::string rows = row + ")";
    for (std::size_t i = 1; i < rows_at_once; ++i) rows += "," + row + ")";
    return fmt::format("INSERT OR FAIL INTO {} SELECT * FROM (VALUES {}) WHERE column1 IS NOT NULL", name_, rows);
  }

  sqlite::Database& database_;
  std::string_view name_;
  std::string sql_;
  std::optional<sqlite::Statement> statement_;
  std::size_t rows_ = 0;
};

// Whether an English spreadsheet may read it as a number, a date or a truth value: 000123, 3/1, May-1 or true.
bool may_become_value(std::string_view text) {
  constexpr std::array<std::string_view, 12> months{"january",   "february", "march",    "april",
                                                    "may",       "june",     "july",     "august",
                                                    "september", "october",  "november", "december"};
  const std::string cell = lower(text);
  const std::size_t digit = cell.find_first_of("0123456789");
  std::string letters = cell.substr(0, digit);
  std::erase_if(letters, [](char c) { return c < 'a' || c > 'z'; });
  if (digit == std::string::npos) return letters == "true" || letters == "false";
  return letters.empty() || (letters.size() >= 3 &&
                             std::ranges::any_of(months, [&](std::string_view it) { return it.starts_with(letters); }));
}

}  // namespace

struct AuditExport::Tables {
  std::unique_ptr<sqlite::Database> database;  // first: it outlives the tables' statements
  ExportTable account{*database, "account"};
  ExportTable audit{*database, "audit"};
  ExportTable source{*database, "source"};
  ExportTable request{*database, "request"};
  ExportTable credit{*database, "credit"};
  ExportTable movement{*database, "movement"};
};

AuditExport::AuditExport(const Genesis& genesis, const Network& network, Printable printable)
    : genesis_(genesis), network_(network), printable_(std::move(printable)) {}

AuditExport::~AuditExport() {
  tables_.reset();
  std::error_code ignored;
  if (!unfinished_.empty()) std::filesystem::remove(unfinished_, ignored);
}

Result<std::unique_ptr<AuditExport>> AuditExport::create(const std::filesystem::path& file, const Genesis& genesis,
                                                         const Network& network, Printable printable) {
  std::unique_ptr<AuditExport> created(new AuditExport(genesis, network, std::move(printable)));
  ZEF_TRY(files::write_file(file, {}));
  std::error_code error;
  created->unfinished_ = std::filesystem::canonical(file, error);  // the target of a symbolic link
  ZEF_TRY_ASSIGN(auto& database, sqlite::Database::open(file));
  // A crash leaves a file that is made again. Accounts arrive in the order of their shards, so each goes to another page, and
  // the cache is 64 MiB. Nothing here is secret.
  ZEF_TRY(database->run("PRAGMA synchronous = OFF; PRAGMA cache_size = -65536; PRAGMA secure_delete = OFF;" +
                        std::string(export_tables)));
  created->tables_ = std::make_unique<Tables>(std::move(database));
  return created;
}

std::string AuditExport::text_cell(std::string_view text) const {
  std::string cell = codec::without_formulas(printable_(text));
  return !cell.starts_with('\'') && may_become_value(cell) ? "'" + cell : cell;
}

Result<void> AuditExport::add_account(const LedgerAccount& account) {
  const books::AccountRow& row = account.state;
  return tables_->account.add(row.account.text(), row.owner ? row.owner->hex() : "", row.next.value(), row.received,
                              row.balance, row.closed, row.fees, format_address(network_.id, row.account),
                              account.opening, account.received, account.sent, account.fees_paid, account.burned,
                              currency_.plain(row.balance));
}

Result<void> AuditExport::add_movements(const LedgerRequest& entry) {
  const Request& request = entry.request;
  const std::string sender = format_address(network_.id, request.account);
  const auto add = [&](const char* kind, const Uid* recipient, Balance amount, std::optional<std::uint8_t> index = {},
                       const Payment& payment = {}) {
    const auto customer = customer_of(payment);
    return tables_->movement.add(sender, request.sequence_number.value(), kind,
                                 recipient != nullptr ? format_address(network_.id, *recipient) : "", amount,
                                 text_cell(as_text(memo_of(payment))), currency_.plain(amount),
                                 index ? PaymentId{request.account, request.sequence_number, *index}.text() : "",
                                 customer ? std::to_string(*customer) : "");
  };
  const std::vector<PaymentId> ids = client::payment_ids(request);
  if (const auto* transfer = std::get_if<Transfer>(&request.operation))
    for (std::uint8_t index = 0; const Payment& payment : transfer->payments) {
      const auto* to = std::get_if<Account>(&payment.recipient);
      const bool has_id = std::ranges::count(ids, index, &PaymentId::index) > 0;  // a tag has none
      ZEF_TRY(add(to != nullptr ? "payment" : "burn", to != nullptr ? &to->uid : nullptr, payment.amount.value(),
                  has_id ? std::optional(index) : std::nullopt, payment));
      ++index;
    }
  if (const auto* open = std::get_if<OpenAccount>(&request.operation); open != nullptr && open->funding > Amount(0))
    ZEF_TRY(add("funding", &open->new_id, open->funding.value(), 0));
  if (entry.fee > 0) ZEF_TRY(add("fee", nullptr, entry.fee));
  if (entry.destroyed > 0) ZEF_TRY(add("closure", nullptr, entry.destroyed));
  return {};
}

Result<void> AuditExport::add_request(const LedgerRequest& entry) {
  const Request& request = entry.request;
  ZEF_TRY(tables_->request.add(
      request.account.text(), request.sequence_number.value(), entry.hash.hex(),
      codec::to_json(request.operation).dump(-1, ' ', false, codec::Json::error_handler_t::replace),
      request.epoch.value(), entry.fee, entry.weight, true));
  return add_movements(entry);
}

LedgerVisitor AuditExport::writer() {
  const auto credit = [this](const Uid& recipient, std::uint64_t arrival, const ReceivedCredit& it) {
    return tables_->credit.add(recipient.text(), arrival, it.sender.text(), it.sequence_number.value(),
                               Balance{it.amount.value()});
  };
  return {[this](const LedgerAccount& it) { return add_account(it); },
          [this](const LedgerRequest& it) { return add_request(it); }, credit};
}

Result<void> AuditExport::finish(const AuditResult& report) {
  ZEF_TRY(tables_->audit.add(report.sources.front().statistics.head, name_of(report.verdict()), network_.id.hex(),
                             text_cell(genesis_.network_name), network_.newest().epoch.value(),
                             Balance{supply_of(genesis_)}, report.quorum, report.unconfirmed_requests, currency_.code,
                             std::uint64_t{currency_.decimals}, report.quorum_since_epoch, report.validators_asked));
  for (const SourceReport& source : report.sources)
    ZEF_TRY(tables_->source.add(text_cell(source.url), text_cell(source.name), source.key ? source.key->hex() : "",
                                name_of(source.verdict()), source.statistics.proven_head,
                                source.statistics.newest_head));
  for (ExportTable* table :
       {&tables_->account, &tables_->audit, &tables_->source, &tables_->request, &tables_->credit, &tables_->movement})
    ZEF_TRY(table->flush());
  ZEF_TRY(tables_->database->run("COMMIT;"));
  unfinished_.clear();
  return {};
}

}  // namespace zef::audit
