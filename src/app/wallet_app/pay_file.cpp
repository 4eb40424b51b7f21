// `zef wallet transfer FROM --file`: payouts from a table.
#include <fmt/core.h>

#include "files/files.h"
#include "wallet/payout_file.h"
#include "wallet/payout_run.h"
#include "wallet_app/operations.h"
#include "wallet_app/text.h"

namespace zef::wallet_app {

using namespace terminal;

namespace {

struct FilePayouts {
  std::vector<wallet::Payout> payouts;
  std::vector<std::size_t> lines;  // of each
  std::vector<wallet::RowProblem> problems;
};

Result<FilePayouts> read_payouts(const OperationFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& content, files::read_file(flags.file, wallet::payout_file_bytes_max));
  ZEF_TRY_ASSIGN(auto& table, attributed_to(flags.file, wallet::read_payout_table(as_text(content))));
  for (const std::string& column : table.ignored_columns) print_err("ignoring the column '{}'\n", visible(column));
  FilePayouts read{.problems = std::move(table.problems)};
  AccountNames names(flags);
  for (wallet::PayoutRow& row : table.rows) {
    const auto replaced = names.replace(row.recipient);
    const auto to = replaced ? parse_account(row.recipient) : std::unexpected(replaced.error());
    if (!to) {
      read.problems.push_back({row.line, to.error().message});
      continue;
    }
    client::Payment payment{protocol::Account{*to}, protocol::Amount(row.amount), {}};
    payment.memo.assign(row.memo.begin(), row.memo.end());
    read.payouts.push_back({std::move(payment), std::move(row.reference)});
    read.lines.push_back(row.line);
  }
  return read;
}

Exit reject_rows(const OperationFlags& flags, std::vector<wallet::RowProblem> problems) {
  std::ranges::sort(problems, {}, &wallet::RowProblem::line);
  codec::Json rows = codec::Json::array();
  for (const auto& [line, message] : problems) {
    print_err("{}, line {}: {}\n", flags.file, line, visible(message));
    rows.push_back({{"line", line}, {"message", message}});
  }
  const std::string message =
      fmt::format("{} cannot be paid, so nothing new was signed; correct the file and repeat the command",
                  counted(problems.size(), "row"));
  return reject("invalid", message, ExitCode::usage, {{"problems", rows}});
}

// Never the status of bad input, which promises that no row was paid.
Exit reject_stopped(client::Failure why, std::size_t rows, std::size_t paid, std::size_t paid_earlier) {
  why.message += fmt::format("; {} of {} rows are confirmed, and repeating the command pays only the others",
                             grouped(paid_earlier + paid), grouped(rows));
  const ExitCode status = exit_code_for(why.kind);
  return reject(client::to_string(why.kind), why.message, status == ExitCode::usage ? ExitCode::failed : status,
                {{"rows", rows}, {"paid", paid}, {"paid_earlier", paid_earlier}});
}

}  // namespace

Exit pay_file(OperationFlags flags) {
  flags.order.unsupported =
      "such an account cannot pay a file. Pay each row with its own 'zef wallet transfer' and its reference";
  ZEF_TRY_ASSIGN(auto& file, read_payouts(flags));
  ZEF_TRY_ASSIGN(const auto& signing, prepare(flags, [](const wallet::Unfinished&) { return false; }));
  WalletSession& session = *signing.session;
  wallet::PayoutRun run(*session.wallet, *session.quorum, signing.uid,
                        {.dry_run = flags.dry_run, .allow_unopened = flags.new_account});
  const auto plan = session.run("checking the rows", run.plan(std::move(file.payouts)));
  if (plan)
    for (const auto& [position, message] : plan->problems) file.problems.push_back({file.lines[position], message});
  if (!file.problems.empty()) return reject_rows(flags, std::move(file.problems));
  if (!plan) return std::unexpected(plan.error());

  const protocol::Balance total = plan->amount + plan->fees;
  const std::string what =
      fmt::format("pays {} for {} in {}{}", grouped(plan->amount), counted(plan->unpaid.size(), "row"),
                  counted(plan->transfers, "transfer"),
                  plan->paid > 0 ? fmt::format(", and skips {} paid earlier", grouped(plan->paid)) : "");
  if (flags.dry_run) return signing.print_quote(what, {.balance = plan->balance, .fee = plan->fees, .total = total});
  print_err("account {} {}; fees {}, total {}; balance {}\n", signing.uid.text(), what, grouped(plan->fees),
            grouped(total), grouped(plan->balance));
  if (total > 0 && total > plan->balance)
    return reject("insufficient_funds",
                  fmt::format("the account lacks {}; nothing new was signed", grouped(total - plan->balance)));
  if (signing.max_fee && plan->fees > signing.max_fee->value())
    return reject("invalid", "the fees exceed --max-fee; nothing new was signed");

  std::size_t paid = 0;
  std::uint64_t fees = 0;
  std::optional<Progress> progress(std::in_place, session.loop, "rows paid");
  auto outcome = net::run_flow(session.loop, run.pay(plan->unpaid, [&](std::size_t count, protocol::Amount fee) {
    paid += count;
    fees += fee.value();
    if (signing.max_fee) session.wallet->limit_fees(protocol::Amount(signing.max_fee->value() - fees));
    progress->update(paid, plan->unpaid.size());
  }));
  progress.reset();
  if (!outcome) return reject_stopped(outcome.error(), file.lines.size(), paid, plan->paid);
  flags.print({{"ok", true},
               {"account", signing.uid.text()},
               {"rows", file.lines.size()},
               {"paid", paid},
               {"paid_earlier", plan->paid},
               {"amount_text", codec::to_decimal(plan->amount)},
               {"fee_text", std::to_string(fees)}},
              fmt::format("done: {} paid now, {} earlier; amount {}, fees {}. The payments are final.\n",
                          counted(paid, "row"), grouped(plan->paid), grouped(plan->amount), grouped(fees)));
  session.update_other_validators();
  return ExitCode::ok;
}

}  // namespace zef::wallet_app
