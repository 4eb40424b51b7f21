// Writes the audited ledger into an SQLite database; docs/operate/auditing.md lists the columns. Released columns
// keep their place, so new ones go last. Thread rule: the main thread.
#pragma once

#include <filesystem>
#include <memory>

#include "audit/auditor.h"
#include "protocol/currency.h"

namespace zef::audit {

class AuditExport {
 public:
  using Printable = std::function<std::string(std::string_view)>;  // escapes control characters and invalid UTF-8
  // Replaces an existing file. The genesis and the network must outlive this.
  [[nodiscard]] static Result<std::unique_ptr<AuditExport>> create(const std::filesystem::path& file,
                                                                   const protocol::Genesis& genesis,
                                                                   const protocol::Network& network,
                                                                   Printable printable);
  ~AuditExport();  // removes the file unless finish() succeeded

  [[nodiscard]] LedgerVisitor writer();
  [[nodiscard]] Result<void> finish(const AuditResult& report);

 private:
  struct Tables;
  AuditExport(const protocol::Genesis& genesis, const protocol::Network& network, Printable printable);
  [[nodiscard]] std::string text_cell(std::string_view text) const;
  [[nodiscard]] Result<void> add_account(const LedgerAccount& account);
  [[nodiscard]] Result<void> add_request(const LedgerRequest& entry);
  [[nodiscard]] Result<void> add_movements(const LedgerRequest& entry);

  const protocol::Genesis& genesis_;
  protocol::Currency currency_ = protocol::Currency::of_network(genesis_.network_name);
  const protocol::Network& network_;
  Printable printable_;
  std::unique_ptr<Tables> tables_;
  std::filesystem::path unfinished_;
};

}  // namespace zef::audit
