// `zef wallet transfer FROM --file`: payouts from a table.
#include <fmt/core.h>

#include "wallet_app/amounts.h"
#include "wallet_app/operations.h"
#include "wallet_app/payout_rows.h"

namespace zef::wallet_app {

using namespace terminal;

namespace {

Exit reject_rows(const OperationFlags& flags, std::vector<wallet::RowProblem> problems, const codec::Json& others) {
  std::ranges::sort(problems, {}, &wallet::RowProblem::line);
  codec::Json rows = codec::Json::array();
  for (const auto& [line, message] : problems) {
    print_err("{}, line {}: {}\n", flags.file, line, visible(message));
    rows.push_back({{"line", line}, {"message", message}});
  }
  const std::string message =
      fmt::format("{} cannot be paid, so nothing new was signed; correct the file and repeat the command",
                  counted(problems.size(), "row"));
  // The status of bad input promises that nothing was paid. Another device's batch may have been completed, however.
  return reject("invalid", message, has_completed_earlier_orders() ? ExitCode::failed : ExitCode::usage,
                json_with({{"problems", rows}}, others));
}

// A file whose rows have all passed their checks.
class FilePayment {
 public:
  FilePayment(SigningAccount& signing, wallet::PayoutRun& run, const FilePayouts& file, wallet::PayoutPlan& plan)
      : signing_(signing), flags_(signing.flags), run_(run), file_(file), plan_(plan) {}

  Exit run() {
    const Currency& currency = flags_.currency;
    const protocol::Balance total = plan_.amount + plan_.fees;
    const std::string what =
        fmt::format("pays {} for {} in {}{}", currency.format(plan_.amount), counted(plan_.unpaid.size(), "row"),
                    counted(plan_.transfers, "transfer"),
                    plan_.paid > 0 ? fmt::format(", and skips {} paid earlier", grouped(plan_.paid)) : "");
    const bool has_doubts = print_doubts();
    if (flags_.dry_run) {
      signing_.more = listed();
      return signing_.print_quote(what, {.balance = plan_.balance, .fee = plan_.fees, .total = total});
    }
    print_err("account {} {}; fees {}, total {}; balance {}\n", signing_.uid.text(), what, currency.format(plan_.fees),
              currency.format(total), currency.format(plan_.balance));
    if (total > 0 && total > plan_.balance)
      return reject("insufficient_funds",
                    fmt::format("the account lacks {}; nothing new was signed", currency.format(total - plan_.balance)),
                    ExitCode::failed, listed());
    if (signing_.max_fee && plan_.fees > signing_.max_fee->value())
      return reject("invalid", "the fees exceed --max-fee; nothing new was signed", ExitCode::failed, listed());
    if (has_doubts && is_interactive(flags_)) ZEF_TRY(confirm("Is that the total that you meant?", "pay it"));
    return signing_.by_order && !plan_.unpaid.empty() ? write_order() : pay();
  }

 private:
  // Prints the list as text, and returns it as JSON.
  [[nodiscard]] codec::Json listed() const {
    PayoutListing listing = list_payouts(signing_, file_, plan_);
    print_out(listing.text);
    return json_with({{"rows", file_.lines.size()}, {"paid_earlier", plan_.paid}}, listing.json);
  }

  // Where the file may mean other amounts than it says.
  [[nodiscard]] bool print_doubts() const {
    if (plan_.unpaid.empty()) return false;
    const Currency& currency = flags_.currency;
    const bool in_units = currency.decimals > 0 && !file_.table.in_coins;
    if (in_units)
      print_err("the amounts are in the smallest unit, because the header is not 'amount ({})': {}\n", currency.code,
                units_line(plan_.amount, currency));
    return in_units;
  }

  // For the next batch only, because the tags of a later one can be checked only once this one is executed.
  Exit write_order() {
    WalletSession& session = *signing_.session;
    wallet::Payouts payouts(*session.wallet, signing_.uid);
    auto [count, result] = session.run("checking the rows", payouts.pay_some(plan_.unpaid));
    auto* order = result ? std::get_if<wallet::NeedsApprovals>(&*result) : nullptr;
    if (order == nullptr)
      return reject(result ? client::Failure{client::FailureKind::out_of_date,
                                             "the account has just paid a row of this file; repeat the command",
                                             {}}
                           : in_currency(result.error(), flags_.currency));
    const std::size_t remaining = plan_.unpaid.size() - count;
    const std::string note =
        fmt::format("the order pays {} of {} due; once it is executed, repeat this command {}\n", grouped(count),
                    counted(plan_.unpaid.size(), "row"), remaining > 0 ? "for the others" : "to record the result");
    return write_orders(session, flags_, flags_.order, signing_.uid,
                        std::vector<wallet::Step>{{.operation = order->operation, .number = order->number}},
                        json_with(listed(), {{"in_order", count}, {"remaining", remaining}}), note);
  }

  Exit pay() {
    WalletSession& session = *signing_.session;
    std::size_t paid = 0;
    std::uint64_t fees = 0;
    std::optional<Progress> progress(std::in_place, session.loop, "rows paid");
    auto outcome = net::run_flow(session.loop, run_.pay(plan_, [&](std::size_t count, protocol::Amount fee) {
      paid += count;
      fees += fee.value();
      progress->update(plan_.paid + paid, file_.lines.size());
    }));
    progress.reset();
    const codec::Json rows = json_with({{"paid", paid}}, listed());
    if (!outcome) return reject_stopped(in_currency(outcome.error(), flags_.currency), paid, rows);
    codec::Json json = {{"ok", true},
                        {"account", signing_.uid.text()},
                        {"amount_text", codec::to_decimal(plan_.amount)},
                        {"fee_text", std::to_string(fees)}};
    if (signing_.by_order) json.update({{"state", "done"}, {"remaining", 0}});
    flags_.print(json_with(std::move(json), rows),
                 fmt::format("done: {} paid now, {} earlier; amount {}, fees {}. The payments are final.\n",
                             counted(paid, "row"), grouped(plan_.paid), flags_.currency.format(plan_.amount),
                             flags_.currency.format(fees)));
    session.update_other_validators();
    return ExitCode::ok;
  }

  // Never the status of bad input, which promises that no row was paid.
  [[nodiscard]] Exit reject_stopped(client::Failure why, std::size_t paid, const codec::Json& rows) const {
    why.message += fmt::format("; {} of {} rows are confirmed, and repeating the command pays only the others",
                               grouped(plan_.paid + paid), grouped(file_.lines.size()));
    const ExitCode status = exit_code_for(why.kind);
    return reject(client::to_string(why.kind), why.message, status == ExitCode::usage ? ExitCode::failed : status,
                  rows);
  }

  SigningAccount& signing_;
  const OperationFlags& flags_;
  wallet::PayoutRun& run_;
  const FilePayouts& file_;
  wallet::PayoutPlan& plan_;
};

}  // namespace

Exit pay_file(const OperationFlags& flags) {
  ZEF_TRY_ASSIGN(auto& file, read_payouts(flags));
  ZEF_TRY_ASSIGN(auto& signing, open_signing_account(flags));
  WalletSession& session = *signing.session;
  std::vector<wallet::RowProblem>& problems = file.table.problems;
  wallet::PayoutRun run(
      *session.wallet, *session.quorum, signing.uid,
      {.dry_run = flags.dry_run || !problems.empty(), .by_order = signing.by_order, .fee_max = signing.max_fee});
  auto plan = session.run("checking the rows", run.plan(file.payouts));
  if (plan)
    for (const auto& [position, message] : plan->problems) problems.push_back({file.lines[position], message});
  if (!problems.empty())
    return reject_rows(flags, std::move(problems),
                       plan && flags.json ? list_payouts(signing, file, *plan).json : codec::Json::object());
  if (!plan) return std::unexpected(plan.error());
  return FilePayment(signing, run, file, *plan).run();
}

}  // namespace zef::wallet_app
