// The flags of the commands that sign for one account.
#include "wallet_app/operations.h"

#include "cli/wallet/commands.h"
#include "wallet_app/approval.h"
#include "wallet_app/order_text.h"
#include "wallet_app/owner_keys.h"

namespace zef::cli {

using namespace terminal;
using namespace wallet_app;

namespace {

struct GroupFlags {
  GroupOptions group;
  bool json = false;
};

Result<void> print_group(const GroupFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& group, flags.group.parse());
  ZEF_TRY(refuse_unchecked_keys(flags.group.members, nullptr));
  print_checked_key(protocol::group_key(group), group_json(group), flags.json);
  return {};
}

void add_signing_options(CLI::App& command, OperationFlags& flags) {
  add_nonempty(
      command, "--max-fee", flags.max_fee,
      "Refuse to sign an operation whose fee exceeds this amount, such as the fee that --dry-run showed. 0: only free "
      "operations. Default: no limit");
  flags.order.add_to(command);
}

}  // namespace

void add_wallet_operations(Program& program, CLI::App& wallet) {
  auto [flags, add] = wallet_commands<OperationFlags>(program, wallet);
  CLI::App* app =
      add("transfer", "Pay one or more accounts. The payment is final when the command succeeds", make_transfer);
  app->alias("send")->alias("pay");
  app->add_option("from", flags.account, "Paying account (address, ID or name)")->required();
  CLI::Option* payments = app->add_option(
      "payments", flags.payments,
      "The payment, as TO AMOUNT. TO is an address, an account ID, a name or 'burn'. AMOUNT is in the smallest unit "
      "(1250), has the currency's code (12.50EUR), or is 'everything'. Other forms: a payment link in quotes; up to "
      "254 TO:AMOUNT pairs; key:KEY AMOUNT, which opens an account for a public key from 'zef wallet key'");
  payments->each([&given = flags, app, payments](const std::string& /*word*/) {
    const auto& order = app->parse_order();
    const auto first = std::ranges::find(order, payments);
    given.payments_are_adjacent =
        std::find(std::ranges::find_if(first, order.end(), std::bind_front(std::not_equal_to(), payments)), order.end(),
                  payments) == order.end();
  });
  add_nonempty(*app, "--reference", flags.reference,
               "Idempotency key, such as an invoice number. Repeating the command with the same reference does not "
               "pay twice, even from a copy or a restored backup");
  app->add_flag("--dry-run", flags.dry_run,
                "Show the fee and check the balance without signing the transfer. Needs no passphrase");
  add_signing_options(*app, flags);
  app->add_option("--memo", flags.memo,
                  "Public note attached to each payment, up to 64 bytes, or 52 for a deposit address");
  add_removed_flag(*app, "--new-account", new_account_remedy);
  app->add_flag("--sole-signer", flags.sole_signer, sole_signer_help);
  add_choice(*app, "--wait", flags.wait, {"execution", "certificate"},
             "When to print the result. With 'certificate', the command prints it as soon as the payment is final, one "
             "round trip before balances show the payment");
  add_nonempty(*app, "--file", flags.file,
               "Pay the rows of this CSV file, which has the columns recipient, amount, memo and reference. Each row "
               "is paid once, however often the command is repeated")
      ->excludes(payments, "--reference", "--memo", "--wait");

  app = add("open", "Open a child account for a new key of this wallet, another key or a group", open_account);
  app->add_option("from", flags.account, "Parent account (address, ID or name), which pays the fee and the funding")
      ->required();
  app->add_option(
      "--funding", flags.funding,
      "Initial balance of the new account, in the smallest unit or with the currency's code. 0: open it empty");
  app->add_option("--label", flags.label, "Name for the new account in this wallet");
  CLI::Option* member = flags.group.add_to(*app);
  app->add_option("--owner", flags.owner,
                  "Public key or key file of the new account's owner. Default: a new key of this wallet, or the "
                  "group of a shared parent")
      ->excludes(member)
      ->excludes("--threshold");
  add_signing_options(*app, flags);

  app = add("rotate",
            "Replace an account's key with a new key of the same recovery phrase. In a shared account, replaces this "
            "wallet's key. If the phrase is stolen, use 'zef wallet rekey'",
            rotate_key);
  add_signing_options(*app, flags);
  app->add_option("account", flags.account, "Account whose key to replace (address, ID or name)")->required();

  app = add("give", "Transfer the ownership of an account to another key", give_account);
  add_signing_options(*app, flags);
  app->add_option("account", flags.account, "Account to give away (address, ID or name)")->required();
  app->add_option("owner", flags.owner, "New owner's public key (from 'zef wallet key') or encrypted key file")
      ->required();

  app = add("skip", "Skip an account's next sequence number, which cancels every other order for that number",
            skip_number);
  app->add_option("account", flags.account, "Account whose next sequence number to skip (address, ID or name)")
      ->required();
  add_signing_options(*app, flags);

  app = add("close", "Move an account's whole balance, and archive the account. A later payment to it is still yours",
            close_account);
  app->add_option("account", flags.account, "Account to close (address, ID or name)")->required();
  auto* burn = app->add_flag("--burn", flags.burn, "Destroy the remaining balance");
  app->add_flag("--dry-run", flags.dry_run,
                "Show what would be transferred or destroyed, without signing. Needs no passphrase");
  add_signing_options(*app, flags);
  app->add_option("--to", flags.recipient,
                  "Account that receives the remaining balance, less fees (address, ID or name)")
      ->excludes(burn);
  add_removed_flag(*app, "--new-account", new_account_remedy);
}

void add_wallet_share(Program& program, CLI::App& wallet) {
  auto [flags, add] = wallet_commands<ShareFlags>(program, wallet);
  CLI::App* app = add(
      "share",
      "Give an account to a group, or change that group. Its members approve the account's operations. Safe to repeat",
      share_account);
  app->add_option("account", flags.account, "Account to share (address, ID or name)")->required();
  CLI::Option* member = flags.group.add_to(*app);
  app->add_option("--add", flags.add, "Public key to add to the account's current group")->excludes(member);
  app->add_option("--remove", flags.remove, "Public key to remove from the account's current group")->excludes(member);
  add_signing_options(*app, flags);

  auto [group_app, group] = add_command(program, wallet, "group",
                                        "Print the key of a group, to name it as an owner in a genesis", print_group);
  group.group.add_to(group_app);
  add_json_flag(group_app, group.json);
}

void add_wallet_approve(Program& program, CLI::App& wallet) {
  auto [flags, add] = wallet_commands<ApproveFlags>(program, wallet);
  CLI::App* app =
      add("approve", "Verify and approve an order file. The last approval submits it. Safe to repeat", approve_order);
  app->add_option("files", flags.files,
                  "Order file to approve, which the command updates. Further files are copies, whose approvals it "
                  "merges into the first")
      ->required();
  app->add_flag("--yes", flags.yes, "Approve the order without asking for confirmation");
  app->add_flag("--instead", instead_help);
  add_removed_flag(*app, "--burn",
                   "no order destroys money by closing or paying a closed account; write a new order, such as with "
                   "'zef wallet close --burn'");
  app->add_flag("--offline", flags.offline,
                "Sign without contacting validators. Any online wallet can then submit the order");
  app->add_flag("--dry-run", flags.dry_run, "Verify and show the order without signing it. Needs no passphrase");
}

}  // namespace zef::cli
