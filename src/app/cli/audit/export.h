// The past of a validator as an SQLite database, for questions that an audit does not ask:
//
//   account (uid, owner, requests, credits, balance, closed, fees)   balance includes fees: those that it has earned
//   request (account, number, hash, operation)                       operation: JSON
//   credit  (recipient, arrival, sender, number, amount)             number: of the sender's request
//   audit   (head, verdict)                                          one row
//
// Amounts are integers, or text where they need more than 63 bits. Thread rule: the main thread.
#pragma once

#include <filesystem>
#include <memory>

#include "audit/accounts.h"
#include "audit/verdict.h"

namespace zef::wallet {
class Database;
}

namespace zef::cli {

class AuditExport {
 public:
  // refused: the file is there already.
  [[nodiscard]] static Result<std::unique_ptr<AuditExport>> create(const std::filesystem::path& file);
  ~AuditExport();  // removes the file unless finish() succeeded

  void add(const protocol::Request& request, const protocol::Hash& hash);
  void add(const protocol::Uid& recipient, std::uint64_t arrival, const protocol::ReceivedCredit& credit);
  // The first error of all that was added, too.
  [[nodiscard]] Result<void> finish(const audit::Accounts& accounts, const audit::Figures& figures);

 private:
  AuditExport(std::unique_ptr<wallet::Database> database, std::filesystem::path file);
  template <class... Values>
  void put(std::string_view sql, const Values&... values);

  std::unique_ptr<wallet::Database> database_;
  std::filesystem::path unfinished_;
  Result<void> outcome_;
};

}  // namespace zef::cli
