// The ledger of an audit as an SQLite database, for questions that an audit does not ask:
//
//   account (uid, owner, requests, credits, balance, closed, fees)   balance includes fees: those that it has earned
//   request (account, number, hash, operation)                       operation: JSON
//   credit  (recipient, arrival, sender, number, amount)             number: of the sender's request
//   audit   (head, verdict)                                          one row; the head of the first source
//
// Amounts are integers, or text where they need more than 63 bits. Thread rule: the main thread.
#pragma once

#include <filesystem>
#include <memory>

#include "audit/auditor.h"

namespace zef::wallet {
class Database;
}

namespace zef::audit {

class AuditExport {
 public:
  // Replaces an existing file.
  [[nodiscard]] static Result<std::unique_ptr<AuditExport>> create(const std::filesystem::path& file);
  ~AuditExport();  // removes the file unless finish() succeeded

  [[nodiscard]] LedgerVisitor writer();
  [[nodiscard]] Result<void> finish(const Report& report);

 private:
  AuditExport(std::unique_ptr<wallet::Database> database, std::filesystem::path file);

  std::unique_ptr<wallet::Database> database_;
  std::filesystem::path unfinished_;
};

}  // namespace zef::audit
