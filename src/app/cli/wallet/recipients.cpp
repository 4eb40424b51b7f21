#include "cli/wallet/recipients.h"

#include <algorithm>

#include "base/parallel.h"
#include "wallet/recipients.h"

namespace zef::cli {

using namespace terminal;

namespace {

using client::FailureKind;
using protocol::Uid;

Task<void> store_result(Task<client::Outcome<void>> check, client::Outcome<void>& result) {
  result = co_await std::move(check);
}

Task<client::Outcome<void>> check_all(WalletSession& session, std::vector<Uid> recipients, bool new_account) {
  std::vector<client::Outcome<void>> checked(recipients.size());
  co_await in_parallel(session.loop, recipients.size(), queries_at_once, [&](std::size_t i) {
    // This wallet may be opening the account itself.
    const bool allow_unopened = new_account || session.wallet->account(recipients[i]);
    return store_result(wallet::check_recipient(*session.quorum, recipients[i], allow_unopened), checked[i]);
  });
  for (const auto& one : checked)
    if (!one) co_return one;
  co_return client::Outcome<void>{};
}

}  // namespace

void RecipientFlags::add_to(CLI::App& app) {
  app.add_flag("--new-account", new_account, "Pay to accounts that are not open yet: the money waits for that");
}

std::optional<ExitCode> refuse_recipients(WalletSession& session, std::vector<Uid> recipients,
                                          const RecipientFlags& flags, bool json) {
  std::ranges::sort(recipients);
  const auto doubles = std::ranges::unique(recipients);
  recipients.erase(doubles.begin(), doubles.end());
  // The rules refuse those that can never exist.
  std::erase_if(recipients, [&](const Uid& uid) {
    return uid.depth() == 1 && uid.parts().front() >= session.network.genesis_accounts;
  });
  auto checked =
      session.run("asking about the recipients", check_all(session, std::move(recipients), flags.new_account));
  if (checked) return std::nullopt;
  client::Failure& failure = checked.error();
  if (failure.kind == FailureKind::unavailable) failure.message += "; check that the network runs, then try again";
  if (failure.kind == FailureKind::not_found) failure.message += ": --new-account sends it all the same";
  return report_unsigned(failure, json);
}

}  // namespace zef::cli
