// What a shop's back end must not lose: the payments that it was told of, invoices and what was paid of them, and what its
// tokens have spent. One SQLite file beside the wallet; each method is one transaction, on disk when it returns.
//
// Thread rule: one thread, blocking.
#pragma once

#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/arrivals.h"
#include "wallet/database.h"

namespace zef::shop {

struct Invoice {
  std::string reference;  // the memo by which it is paid
  protocol::Uid account;
  protocol::Amount amount;
  protocol::Balance paid = 0;
  [[nodiscard]] bool settled() const { return paid >= static_cast<protocol::Balance>(amount.value()); }
};

// Something that a shop is told, as one JSON object: {"id": 7, "type": ..., "timestamp": ..., "data": {...}}.
struct ShopEvent {
  std::uint64_t id = 0;  // ascending, below 2^63
  std::string json;
};

class ShopFile {
 public:
  // Makes it (0600) if there is none. invalid_input: another version or no such file.
  [[nodiscard]] static Result<std::unique_ptr<ShopFile>> open(const std::filesystem::path& path);

  // ---- payments that arrive
  // Where to go on (client::Arrivals); empty at first.
  [[nodiscard]] Result<std::string> arrivals_state();
  // Each payment becomes one event, however often it is added; whether any is new.
  [[nodiscard]] Result<bool> add(const std::vector<client::Arrival>& arrivals, const std::string& state, WallTime now);
  [[nodiscard]] Result<std::vector<ShopEvent>> events(std::uint64_t after, std::size_t limit);
  [[nodiscard]] Result<std::uint64_t> newest_event();
  // Made with the file: ids of events begin anew in another one.
  [[nodiscard]] const std::string& mark() const { return mark_; }

  // ---- what a web server of the shop is told, in order for each account
  [[nodiscard]] Result<std::vector<std::string>> accounts_with_undelivered();
  [[nodiscard]] Result<std::optional<ShopEvent>> first_undelivered(const std::string& account);
  [[nodiscard]] Result<void> delivered(std::uint64_t event);

  // ---- invoices
  // The same again is no error; refused: there is another one of this reference.
  [[nodiscard]] Result<Invoice> add_invoice(const Invoice& invoice);
  [[nodiscard]] Result<std::optional<Invoice>> invoice(const std::string& reference);

  // ---- spending
  // Counts a payment that is not signed yet against what a token may spend in a day, in the place of what was counted under
  // its reference before. False: that would be too much.
  [[nodiscard]] Result<bool> reserve(const std::string& reference, const std::string& token, std::int64_t day,
                                     protocol::Amount amount, protocol::Amount a_day);
  [[nodiscard]] Result<void> release(const std::string& reference);  // it was never signed

 private:
  explicit ShopFile(std::unique_ptr<wallet::Database> database) : database_(std::move(database)) {}
  template <class F>
  std::invoke_result_t<F> in_transaction(F change);
  // The invoice that this payment is for, as an event says it; nothing if it is for none.
  Result<std::optional<std::string>> pay_invoice(const protocol::Uid& account, const protocol::Payment& payment);

  std::unique_ptr<wallet::Database> database_;
  std::string mark_;
};

}  // namespace zef::shop
