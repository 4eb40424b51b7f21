// Finds rows that are paid already under a reference which an export has rewritten since, such as 000123 to 123. The
// new reference has another tag, so only the rest of the payment can reveal it. Internal; pure; any thread.
#pragma once

#include <set>

#include "wallet/payouts/payouts.h"

namespace zef::wallet {

class RewrittenReferences {
 public:
  // `unpaid` are positions in `file`, which outlives this object. `known`: the account's recorded references.
  RewrittenReferences(const NetworkId& network, const Uid& from, std::span<const Payout> file,
                      std::span<const std::size_t> unpaid,
                      const std::vector<std::pair<SequenceNumber, std::string>>& known);

  // Whether any unpaid row has a reference that an export could have made.
  [[nodiscard]] bool has_candidates() const { return !candidates_.empty(); }
  // To be called for each earlier request of the account, oldest first.
  void compare(const Request& request);
  // By position in the file.
  [[nodiscard]] const std::map<std::size_t, std::string>& problems() const { return problems_; }

 private:
  // Rows by the form and the value of their references (spreadsheet_values.h). A row leaves once it is reported, so many
  // equal rows and payments do not take quadratic time.
  using Rows = std::map<std::string, std::multimap<std::string, std::size_t>>;
  // Without the memo, which the export or the user may have changed too.
  using Terms = std::tuple<Uid, std::optional<Customer>, Amount>;

  void compare(const Request& request, const Payment& payment, const Payment& tag);
  void report(Rows& rows, const Request& request, const std::string* earlier);

  std::span<const Payout> file_;
  KnownReferences known_;
  std::set<Bytes> tags_;  // of the file's rows, in both forms
  std::map<Terms, Rows> candidates_;
  std::map<std::size_t, std::string> problems_;
};

}  // namespace zef::wallet
