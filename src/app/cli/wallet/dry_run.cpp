#include "cli/wallet/dry_run.h"

#include <fmt/core.h>

#include "wallet_app/text.h"

namespace zef::cli {

using namespace terminal;
using namespace wallet_app;

ExitCode print_dry_run(const WalletFlags& flags, WalletSession& session, const DryRun& run) {
  std::string objection;
  if (run.total > run.balance) objection = " (insufficient funds)";
  if (run.fee_max && run.fee > run.fee_max->value()) objection = " (the fee exceeds --max-fee)";
  if (const auto view = session.wallet->account(run.account);
      view && !view->held() && (!view->watched || view->chain.closed))
    objection = view->chain.closed ? " (the account is closed)" : " (the account belongs to another key)";
  const bool enough = objection.empty();
  const std::string text = fmt::format("account {} {}; fee {}, total {}; balance {}{}", run.account.text(), run.what,
                                       grouped(run.fee), grouped(run.total), grouped(run.balance), objection);
  flags.print({{"ok", enough},
               {"dry_run", true},
               {"fee_text", codec::to_decimal(run.fee)},
               {"total_text", codec::to_decimal(run.total)},
               {"balance", codec::to_decimal(run.balance)},
               {"message", text}},
              fmt::format("dry run, nothing was signed: {}\n{}", text, run.note));
  return enough ? ExitCode::ok : ExitCode::failed;
}

ExitCode print_earlier(const WalletFlags& flags, const protocol::Request& before, bool same) {
  const std::string text =
      fmt::format("the reference belongs to {}: operation {} of account {}, which {}",
                  same ? "this payment, so nothing more would be paid" : "another payment",
                  before.sequence_number.value(), before.account.text(), in_words(before.operation));
  if (!same)
    return report_unsigned({client::FailureKind::invalid, text + "; use a new reference for a new payment"},
                           flags.json);
  return flags.print(
      json_with({{"ok", true}, {"dry_run", true}, {"repeated", true}, {"message", text}}, request_json(before)),
      fmt::format("dry run, nothing was signed: {}\n", text));
}

}  // namespace zef::cli
