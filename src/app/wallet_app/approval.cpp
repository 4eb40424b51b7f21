#include "wallet_app/approval.h"

#include <fmt/core.h>

#include "client/account/groups.h"
#include "files/files.h"
#include "wallet_app/instance_text.h"
#include "wallet_app/order_text.h"
#include "wallet_app/signing.h"
#include "wallet_app/wrong_file.h"

namespace zef::wallet_app {

using namespace terminal;

namespace {

Result<client::DraftOrder> read_copies(const std::vector<std::string>& files, const protocol::NetworkId& network) {
  const auto read = [&](const std::string& file) {
    return naming_wrong_file(file, FileKind::order, client::read_order_file(file, network));
  };
  ZEF_TRY_ASSIGN(auto& order, read(files.front()));
  for (const std::string& file : std::span(files).subspan(1)) {
    ZEF_TRY_ASSIGN(const auto& copy, read(file));
    if (!order.merge(copy))
      return invalid_usage("{} and {} hold different orders; approve one after the other", files.front(), file);
  }
  return std::move(order);
}

// The wallet's labels and contacts.
std::vector<wallet::Contact> known_names(wallet::Wallet& wallet) {
  auto names = wallet.accounts().contacts().value_or(std::vector<wallet::Contact>());
  for (const wallet::AccountView& view : wallet.accounts().all().value_or(std::vector<wallet::AccountView>()))
    if (!view.label.empty()) names.push_back({.name = view.label, .account = view.uid});
  return names;
}

class Approving {
 public:
  Approving(const ApproveFlags& flags, WalletSession& session, client::DraftOrder order)
      : flags_(flags), session_(session), shared_(*session.wallet), order_(std::move(order)) {}

  // Returns a client::Failure only if nothing was signed.
  Exit run() {
    ZEF_TRY_SET(review_, flags_.offline ? shared_.review_offline(order_)
                                        : session_.run("verifying the order", shared_.review(order_)));
    if (review_.executed) return print_executed(*review_.executed);
    if (review_.locked) return print_locked();
    const std::string text =
        review_text(session_.network.id, order_, review_, known_names(*session_.wallet), flags_.currency);
    if (!flags_.json) print_out(text + "\n");
    if (flags_.json && !flags_.yes && !flags_.dry_run) print_err(text + "\n");
    if (review_.instance && !flags_.offline)
      if (const std::string what = objection(*review_.instance, protocol::Amount(0), flags_.currency); !what.empty()) {
        if (!review_.is_begun) return reject("not_acceptable", what);
        print_err("warning: a validator holds this lock, so it may have to be completed, although {}\n", what);
      }
    if (flags_.dry_run)
      return flags_.print(json_with(result("waiting"), {{"dry_run", true}}), "dry run, nothing was signed\n");
    ZEF_TRY_ASSIGN(const auto& question, check_approval(flags_, order_, review_));
    if (!question.empty()) ZEF_TRY(confirm(question, "approve the order"));
    if (!flags_.yes && !flags_.offline) {  // the prompt may have waited for hours
      ZEF_TRY_SET(review_, session_.run("verifying the order", shared_.review(order_)));
      if (review_.executed) return print_executed(*review_.executed);
    }
    return sign_and_submit();
  }

 private:
  Exit sign_and_submit() {
    if (flags_.offline) {
      ZEF_TRY(shared_.sign(order_));
    } else if (!review_.members.empty()) {
      ZEF_TRY_ASSIGN(const auto& executed, session_.run("approving", shared_.approve(order_)));
      if (executed) return print_executed(*executed);
    }
    const std::string& file = flags_.files.front();
    const auto written = client::write_order_file(file, order_, session_.network.id);
    if (flags_.offline || !order_.is_complete()) {
      ZEF_TRY(written);
      return flags_.print(result("waiting"), waiting_text(order_) + next_step(file));
    }
    if (!written) print_err("the order file was not updated: {}\n", written.error().message);
    return submit();
  }

  [[nodiscard]] std::string next_step(const std::string& file) const {
    if (order_.is_complete()) return fmt::format("next, an online wallet runs: zef wallet approve {}\n", file);
    if (order_.is_shared()) return fmt::format("next, another member runs: zef wallet approve {}\n", file);
    return fmt::format(
        "this file is unsigned. If the order is signed already, bring back the file that the offline wallet has "
        "updated\nnext, on the machine with the key: zef wallet approve --offline {}\n",
        file);
  }

  Exit submit() {
    auto done = session_.run("submitting the order", shared_.submit(order_));
    if (!done && done.error().kind == client::FailureKind::unavailable)
      done.error().message += "; the order is fully approved and may have been executed: repeat this command";
    if (!done && client::is_contended(done.error())) return renew(std::move(done.error()));
    if (!done) return reject(done.error());
    const ExitCode status = *done ? print_executed(**done) : print_locked();
    session_.update_other_validators();
    return status;
  }

  // Another request goes into a file of its own, so that no script takes its execution for this order's.
  Exit renew(client::Failure why) {
    const client::DraftOrder next = shared_.renewed(order_, std::get<protocol::Contended>(*why.refusal));
    const bool is_same = next.request == order_.request;
    const std::string path = flags_.files.front() + (is_same ? "" : ".first");
    ZEF_TRY(files::write_file(path, as_bytes(client::order_file_text(next, session_.network.id))));
    why.message +=
        is_same
            ? fmt::format(". {0} now holds a new attempt: have it approved again, with 'zef wallet approve {0}'", path)
            : fmt::format(
                  ". That order must be completed, and this one then written anew. Have it approved "
                  "again, with 'zef wallet approve {}'",
                  path);
    // Any holder of the file may have released it before, to a validator that has not responded.
    why.kind = client::FailureKind::unavailable;
    why.message += ". This order may still be executed, so write no replacement until its operation is decided";
    why.refusal.reset();  // the message has its own advice
    return reject(why);
  }

  [[nodiscard]] codec::Json result(std::string_view state) const {
    codec::Json json = {{"ok", true}, {"state", state}};
    if (review_.executed) return json;  // nothing verifies the group of an order that was executed earlier
    json.update(order_json(session_.network.id, order_));
    if (!review_.locked) json.update(review_json(review_));
    return json;
  }

  [[nodiscard]] ExitCode print_executed(const client::Completed& completed) const {
    std::string text =
        completed_text(completed, flags_.currency) + addresses_line(session_.network.id, completed.request.operation);
    if (client::described_by(completed.request.operation))
      text += fmt::format("next, approve the order that gives the account to this group: zef wallet approve {}\n",
                          second_order_path(flags_.files.front()).string());
    return flags_.print(json_with(result("done"), completed_json(session_, completed)), text);
  }

  [[nodiscard]] ExitCode print_locked() const {
    return flags_.print(
        result("locked"),
        fmt::format("account {0} is locked into {1}\nnext, the member who proposed the lock runs: zef "
                    "wallet settle accept {1} --account {0}\n",
                    session_.address(order_.request.account), review_.instance.value().instance.text()));
  }

  const ApproveFlags& flags_;
  WalletSession& session_;
  wallet::SharedAccounts shared_;
  client::DraftOrder order_;
  wallet::OrderReview review_;
};

}  // namespace

client::Outcome<std::string> check_approval(const ApproveFlags& flags, const client::DraftOrder& order,
                                            const wallet::OrderReview& review) {
  const auto unsigned_keys = static_cast<std::size_t>(
      std::ranges::count_if(review.members, [&](std::uint8_t member) { return !order.is_approved_by(member); }));
  const bool signs = !order.is_complete() && unsigned_keys > 0;
  if (!signs && (flags.offline || !order.is_complete())) return "";
  if (flags.yes) return "";
  if (!signs) return "Submit this order?";
  const bool last = !flags.offline && order.approvals.size() + unsigned_keys >= order.group.threshold;
  return last ? "Approve and submit this order?" : "Approve this order? An approval cannot be withdrawn.";
}

Exit approve_order(const ApproveFlags& flags) {
  if (!flags.offline && flags.complete(Reach::offline) && !flags.complete(Reach::online))
    return invalid_usage("--network is missing; give it, or on a machine without a network, add --offline");
  ZEF_TRY_ASSIGN(const auto& session, WalletSession::open(flags, flags.offline ? Reach::offline : Reach::online,
                                                          flags.dry_run ? Keys::locked : Keys::unlocked));
  ZEF_TRY_ASSIGN(auto& order, read_copies(flags.files, session->network.id));
  Exit exit = Approving(flags, *session, std::move(order)).run();
  if (const auto* failure = exit ? nullptr : std::get_if<client::Failure>(&exit.error()))
    return reject(in_currency(*failure, flags.currency), "; nothing was signed");
  return exit;
}

}  // namespace zef::wallet_app
