#include "wallet_app/payout_rows.h"

#include <set>

#include "files/files.h"
#include "protocol/address.h"
#include "wallet/payouts/spreadsheet_values.h"
#include "wallet_app/text.h"

namespace zef::wallet_app {

using namespace terminal;

namespace {

using protocol::Payee;
using protocol::Uid;

// A spreadsheet saves the ID 3/1 as 3/1/27, which is an ID too.
bool is_id_or_date(const std::string& cell) {
  const auto id = Uid::parse(cell);
  return id && id->depth() == 3 && id->parts()[0] > 0 && id->parts()[1] > 0 && wallet::looks_like_date(cell);
}

// Check characters may all be digits, as in 3-2027.
bool is_saved_date(const std::string& cell) {
  const auto written = protocol::split_payee(cell);
  return !(written && written->check) && wallet::looks_like_date(cell);
}

// Looks up each distinct text once.
class CellAccounts {
 public:
  explicit CellAccounts(const WalletFlags& flags) : names_(flags) {}

  const Result<Payee>& find(const std::string& cell) {
    if (const auto known = found_.find(cell); known != found_.end()) return known->second;
    return found_.emplace(cell, resolve(cell)).first->second;
  }
  Result<Payee> find_recipient(const std::string& cell) {
    ZEF_TRY(names_.check_recipient(cell));
    return find(cell);
  }
  // Whether find() has failed for a wrong address or an ambiguous name, and not for an unknown text.
  [[nodiscard]] bool is_wrong(const std::string& cell) const { return wrong_.contains(cell); }

 private:
  Result<Payee> resolve(const std::string& cell) {
    std::string text = cell;
    const auto replaced = names_.replace_payee(text);
    if (!replaced) wrong_.insert(cell);
    auto account = replaced ? parse_recipient(text) : std::unexpected(replaced.error());
    const bool has_leading_zero = account && !account->customer && text == cell && account->text() != cell;
    const bool may_be_deposit = std::ranges::count(cell, '.') == 1 && !cell.contains(' ');  // such as 1.10
    if ((!account || has_leading_zero) && !may_be_deposit && is_saved_date(cell))
      return invalid_usage(
          "'{}' is a date, which a spreadsheet has made of an account's ID; write the address with its check "
          "characters",
          cell);
    if (has_leading_zero) return invalid_usage("the ID '{}' has a leading zero; remove it", cell);
    return account;
  }

  AccountNames names_;
  std::map<std::string, Result<Payee>> found_;
  std::set<std::string> wrong_;
};

// A column 'from' may also hold the first day of a period, or a person.
Result<void> check_payer(CellAccounts& accounts, const std::string& cell, const Uid& payer) {
  const auto id = Uid::parse(cell);
  const bool is_day = id && id->text() == cell ? is_id_or_date(cell) && id->parts().back() > 9 : is_saved_date(cell);
  if (cell.empty() || is_day) return {};
  const Result<Payee>& named = accounts.find(cell);
  if (named == Payee{payer} || (!named && !id && !accounts.is_wrong(cell))) return {};
  if (!named) return attributed_to("the column 'from'", Result<void>(std::unexpected(named.error())));
  return invalid_usage("the column 'from' names account {}, but account {} pays; use one file for each account",
                       named->text(), payer.text());
}

struct RowState {
  std::string_view name = "due";
  std::optional<protocol::PaymentId> id{};
};

// By position in the file. A row that the plan has as unpaid may have been paid since.
std::vector<RowState> row_states(const SigningAccount& signing, const FilePayouts& file,
                                 const wallet::PayoutPlan& plan) {
  std::vector<RowState> states(file.payouts.size());
  std::vector<std::string> references;
  for (const wallet::Payout& payout : plan.unpaid) references.push_back(payout.reference);
  const auto found = signing.session->wallet->references().find_all(signing.uid, references);
  for (std::size_t i = 0; i < references.size(); ++i) {
    RowState& state = states[plan.positions[i]];
    if (!found)
      state = {"unknown"};
    else if (const auto& payment = (*found)[i])
      state = {payment->is_final ? "paid" : "unknown", payment->id()};
  }
  for (const auto& [position, id] : plan.paid_by) states[position] = {"paid_earlier", id};
  return states;
}

}  // namespace

Result<FilePayouts> read_payouts(const OperationFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& content, files::read_file(flags.file, wallet::payout_file_bytes_max));
  ZEF_TRY_ASSIGN(const auto& payer, parse_account(flags.account));
  FilePayouts read;
  ZEF_TRY_SET(read.table, attributed_to(flags.file, wallet::read_payout_table(as_text(content), flags.currency)));
  for (const std::string& column : read.table.ignored_columns) print_err("ignoring the column '{}'\n", visible(column));
  CellAccounts accounts(flags);
  for (wallet::PayoutRow& row : std::exchange(read.table.rows, {})) {
    const Result<Payee> to = accounts.find_recipient(row.recipient);
    auto payment = to ? protocol::payment_to(*to, protocol::Amount(row.amount), row.memo) : std::unexpected(to.error());
    const Result<void> from = check_payer(accounts, row.from, payer);
    if (!payment || !from) {
      read.table.problems.push_back({row.line, payment ? from.error().message : payment.error().message});
    } else {
      read.payouts.push_back({std::move(*payment), std::move(row.reference)});
      read.lines.push_back(row.line);
    }
  }
  return read;
}

PayoutListing list_payouts(const SigningAccount& signing, const FilePayouts& file, const wallet::PayoutPlan& plan) {
  codec::Json rows = codec::Json::array();
  TextTable table(
      {{"line", true}, {"reference"}, {"recipient"}, {"amount", true}, {"state"}, {"operation", true}, {"memo"}});
  const std::vector<RowState> states = row_states(signing, file, plan);
  for (std::size_t i = 0; i < file.payouts.size(); ++i) {
    if (plan.problems.contains(i)) continue;
    const wallet::Payout& payout = file.payouts[i];
    const RowState& state = states[i];
    const Payee to = protocol::payee_of(payout.payment).value();
    const std::string address = protocol::format_address(signing.session->network.id, to);
    const std::string memo(as_text(protocol::memo_of(payout.payment)));
    if (!signing.flags.json) {
      table.add({std::to_string(file.lines[i]), payout.reference, address,
                 signing.flags.currency.format(payout.payment.amount), std::string(state.name),
                 state.id ? grouped(state.id->sequence_number.value()) : "", memo});
      continue;
    }
    codec::Json& row =
        rows.emplace_back(codec::Json{{"line", file.lines[i]}, {"account", to.account.text()}, {"address", address}});
    put_amount(row, "amount", payout.payment.amount);
    row.update({{"memo", memo},
                {"reference", payout.reference},
                {"sequence_number", state.id ? codec::Json(state.id->sequence_number.value()) : codec::Json()},
                {"status", state.name}});
    if (state.id && state.name != "unknown") row["id"] = state.id->text();
    if (to.customer) row["customer"] = std::to_string(*to.customer);
  }
  return {{{"payouts", std::move(rows)}, {"ignored_columns", file.table.ignored_columns}},
          signing.flags.json ? "" : table.text() + "\n"};
}

}  // namespace zef::wallet_app
