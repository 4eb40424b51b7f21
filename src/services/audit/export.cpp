#include "audit/export.h"

#include "codec/json.h"
#include "files/files.h"
#include "wallet/database.h"

namespace zef::audit {
namespace {

using namespace protocol;

// Amounts are cast from text into columns without a type, so they are numbers as far as SQLite can count.
constexpr const char* export_tables =
    "CREATE TABLE account (uid TEXT PRIMARY KEY, owner TEXT, requests INTEGER, credits INTEGER, balance, "
    "closed INTEGER, fees) WITHOUT ROWID;"
    "CREATE TABLE audit (head INTEGER, verdict TEXT);"
    "CREATE TABLE request (account TEXT, number INTEGER, hash TEXT, operation TEXT, PRIMARY KEY (account, number)) "
    "WITHOUT ROWID;"
    "CREATE TABLE credit (recipient TEXT, arrival INTEGER, sender TEXT, number INTEGER, amount, "
    "PRIMARY KEY (recipient, arrival)) WITHOUT ROWID;"
    "BEGIN;";

}  // namespace

AuditExport::AuditExport(std::unique_ptr<wallet::Database> database, std::filesystem::path file)
    : database_(std::move(database)), unfinished_(std::move(file)) {}

AuditExport::~AuditExport() {
  database_.reset();
  std::error_code ignored;
  if (!unfinished_.empty()) std::filesystem::remove(unfinished_, ignored);
}

Result<std::unique_ptr<AuditExport>> AuditExport::create(const std::filesystem::path& file) {
  ZEF_TRY(files::write_file(file, {}));
  ZEF_TRY_ASSIGN(auto& database, wallet::Database::open(file));
  // A crash leaves a file that is made again.
  ZEF_TRY(database->run("PRAGMA synchronous = OFF;" + std::string(export_tables)));
  return std::unique_ptr<AuditExport>(new AuditExport(std::move(database), file));
}

LedgerVisitor AuditExport::writer() {
  const auto account = [this](const books::AccountRow& row) {
    return database_->run("INSERT INTO account VALUES (?, ?, ?, ?, CAST(? AS NUMERIC), ?, CAST(? AS NUMERIC))",
                          row.account.text(), row.owner ? row.owner->hex() : "", row.next.value(), row.received,
                          codec::to_decimal(row.balance), row.closed, codec::to_decimal(row.fees));
  };
  const auto request = [this](const Request& it, const Hash& hash) {
    return database_->run("INSERT INTO request VALUES (?, ?, ?, ?)", it.account.text(), it.sequence_number.value(),
                          hash.hex(),
                          codec::to_json(it.operation).dump(-1, ' ', false, codec::Json::error_handler_t::replace));
  };
  const auto credit = [this](const Uid& recipient, std::uint64_t arrival, const ReceivedCredit& it) {
    return database_->run("INSERT INTO credit VALUES (?, ?, ?, ?, CAST(? AS NUMERIC))", recipient.text(), arrival,
                          it.sender.text(), it.sequence_number.value(), codec::to_decimal(it.amount.value()));
  };
  return {account, request, credit};
}

Result<void> AuditExport::finish(const Report& report) {
  ZEF_TRY(database_->run("INSERT INTO audit VALUES (?, ?)", report.sources.front().statistics.head,
                         name_of(report.verdict())));
  ZEF_TRY(database_->run("COMMIT;"));
  unfinished_.clear();
  return {};
}

}  // namespace zef::audit
