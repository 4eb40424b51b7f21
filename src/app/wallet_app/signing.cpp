#include "wallet_app/signing.h"

#include <fmt/core.h>

#include "client/receipt.h"
#include "client/tags.h"
#include "protocol/signing.h"
#include "wallet_app/amounts.h"

namespace zef::wallet_app {

using namespace terminal;

namespace {

using client::Completed;
using client::Outcome;

protocol::Amount fee_paid(const Completed& completed) {
  return client::fee_with_tag(completed.fee, completed.request.operation);
}

codec::Json receipt_json(const WalletSession& session, const Completed& completed, std::string_view status) {
  codec::Json json{{"status", status}};
  if (client::can_write_receipt(session.network, completed.proof))
    json["receipt"] = client::write_receipt(session.network, completed.proof, completed.request.sequence_number);
  return json;
}

}  // namespace

codec::Json completed_json(const WalletSession& session, const Completed& completed) {
  codec::Json validators = codec::Json::array();
  for (const auto index : completed.acknowledged)
    validators.push_back(session.quorum->network().committee.find(index)->name);
  codec::Json json = json_with({{"ok", true}}, session.with_addresses(certified_json(completed.request)));
  put_amount(json, "fee", fee_paid(completed));
  json["request_hash"] = protocol::hash_of(session.network.id, completed.request).hex();
  json["acknowledged"] = std::move(validators);
  if (completed.acknowledged.empty()) json["repeated"] = true;
  return json;
}

std::string completed_text(const Completed& completed, const Currency& currency, bool is_early) {
  const std::string what =
      fmt::format("account {} {}; operation {}, fee {}", completed.request.account.text(),
                  in_words(client::without_tag(completed.request), currency),
                  grouped(completed.request.sequence_number.value()), currency.format(fee_paid(completed)));
  // Completed means that a quorum has certified and executed the request. An earlier execution has no acknowledgements.
  const bool payment = std::holds_alternative<protocol::Transfer>(completed.request.operation);
  return fmt::format("{}: {}. The {} is final.\n",
                     is_early                         ? "certified"
                     : completed.acknowledged.empty() ? "already done, not repeated"
                                                      : "done",
                     what, payment ? "payment" : "operation");
}

Result<SigningAccount> SigningAccount::open(const OperationFlags& flags) {
  std::optional<protocol::Amount> max_fee;
  if (!flags.max_fee.empty())
    ZEF_TRY_SET(max_fee, attributed_to("--max-fee", parse_amount(flags.max_fee, flags.currency)));
  ZEF_TRY_ASSIGN(auto& session, WalletSession::open(flags, Reach::online, flags.dry_run ? Keys::locked : Keys::unlocked,
                                                    {max_fee, flags.sole_signer}));
  ZEF_TRY_ASSIGN(const auto& uid, parse_account(flags.account));
  return SigningAccount{flags, std::move(session), uid, max_fee};
}

Exit SigningAccount::run(std::string what, const std::vector<wallet::Step>& steps, Task<Outcome<Completed>> direct,
                         const Inspect& inspect) const {
  if (by_order) return propose(steps);
  return finish(resumed ? *resumed : session->run(std::move(what), std::move(direct)), inspect);
}

Attempt<> SigningAccount::run_first(std::string what, const char* key, Task<Outcome<Completed>> direct) {
  if (by_order) return {};
  ZEF_TRY_ASSIGN(const auto& completed, session->run(std::move(what), std::move(direct)));
  more[key] = completed_json(*session, completed);
  if (!flags.json) print_out(completed_text(completed, flags.currency));
  return {};
}

Exit SigningAccount::finish(const Outcome<Completed>& outcome, const Inspect& inspect) const {
  if (inspect) ZEF_TRY(inspect(outcome));
  if (!outcome) return std::unexpected(outcome.error());
  codec::Json json = json_with(completed_json(*session, *outcome), more);
  if (resumed && !flags.order.out.empty()) json["state"] = "done";
  if (flags.wait == "certificate") json.update(receipt_json(*session, *outcome, "done"));
  flags.print(json, completed_text(*outcome, flags.currency) +
                        addresses_line(session->network.id, client::without_tag(outcome->request)) + note);
  session->update_other_validators();
  return ExitCode::ok;
}

wallet::PaymentRequest SigningAccount::with_flags(wallet::PaymentRequest request) const {
  request.from = uid;
  if (!flags.reference.empty()) request.references = {flags.reference};
  request.fee_max = max_fee;
  if (flags.wait == "certificate") request.until = client::Until::certified;
  return request;
}

Exit SigningAccount::report(Outcome<wallet::PaymentResult> result) {
  if (!result && result.error().refusal && std::holds_alternative<protocol::InactiveAccount>(*result.error().refusal))
    return reject(result.error());  // about a recipient, so the advice for its kind does not fit
  ZEF_TRY(result);
  if (auto* order = std::get_if<wallet::NeedsApprovals>(&*result))
    return propose({{.operation = std::move(order->operation), .number = order->number}});
  if (auto* pending = std::get_if<wallet::Pending>(&*result)) {
    // Any other status would say that nothing was paid.
    if (pending->why.kind != client::FailureKind::storage) pending->why.kind = client::FailureKind::unavailable;
    return std::unexpected(std::move(pending->why));
  }
  const auto* paid = std::get_if<wallet::Paid>(&*result);
  if (paid == nullptr) return finish(std::get<wallet::AlreadyPaid>(*result).completed);
  const protocol::Request& request = paid->completed.request;
  if (paid->is_resumed) {
    print_resumed(request);
    resumed = paid->completed;
  }
  if (paid->is_executed) return finish(paid->completed);
  codec::Json json =
      json_with(completed_json(*session, paid->completed), receipt_json(*session, paid->completed, "final"));
  json.erase("repeated");
  flags.print(json, completed_text(paid->completed, flags.currency, true) +
                        addresses_line(session->network.id, client::without_tag(request)));
  if (!session->run("delivering the payment", session->wallet->accounts().finish_own(uid)))
    print_err(
        "no quorum has executed the payment yet; 'zef wallet sync' or the account's next operation will deliver it\n");
  session->update_other_validators();
  return ExitCode::ok;
}

ExitCode SigningAccount::print_quote(const std::string& what, const wallet::Quote& quote) const {
  std::string objection;
  if (quote.total > quote.balance) objection = " (insufficient funds)";
  if (max_fee && quote.fee > max_fee->value()) objection = " (the fee exceeds --max-fee)";
  if (const auto view = session->wallet->accounts().view(uid);
      view && !view->held() && (!view->watched || view->chain.closed))
    objection = view->chain.closed ? " (the account is closed)" : " (the account belongs to another key)";
  const bool enough = objection.empty();
  const std::string text =
      fmt::format("account {} {}; fee {}, total {}; balance {}{}", uid.text(), what, flags.currency.format(quote.fee),
                  flags.currency.format(quote.total), flags.currency.format(quote.balance), objection);
  flags.print(json_with({{"ok", enough},
                         {"dry_run", true},
                         {"fee_text", codec::to_decimal(quote.fee)},
                         {"total_text", codec::to_decimal(quote.total)},
                         {"balance", codec::to_decimal(quote.balance)},
                         {"message", text}},
                        more),
              fmt::format("dry run, nothing was signed: {}\n{}", text, note));
  return enough ? ExitCode::ok : ExitCode::failed;
}

Repeats repeats_exactly(protocol::Operation operation) {
  return [operation = std::move(operation)](const wallet::Unfinished& before) {
    return client::is_signed_for(before.request.operation, operation);
  };
}

Result<SigningAccount> open_signing_account(const OperationFlags& flags, const Repeats& repeats,
                                            const std::optional<protocol::Group>& wanted) {
  ZEF_TRY_ASSIGN(auto& signing, SigningAccount::open(flags));
  const protocol::Uid& uid = signing.uid;
  auto stored = signing.session->wallet->accounts().view(uid);
  if (!stored && stored.error().kind == ErrorKind::not_found && !flags.order.out.empty())
    stored.error().message += "; add it with 'zef wallet adopt', with --watch-only if its keys are offline";
  ZEF_TRY_ASSIGN(const auto& view, std::move(stored));
  if (view.locked_into)
    print_err(
        "account {0} was last seen locked into {1}; check with 'zef wallet swap status {1}' or 'zef wallet "
        "settle status {1}'\n",
        uid.text(), view.locked_into->text());
  else if (view.pending)
    print_err("account {} has an unfinished operation ({}){}\n", uid.text(),
              in_words(view.sequel.value_or(*view.pending).operation, flags.currency),
              flags.dry_run ? ", which this dry run may not count" : "");
  if (repeats && !flags.dry_run) signing.resumed = resume_repeated(*signing.session, uid, repeats);
  if (signing.resumed || (wanted && wanted == view.group && flags.order.out.empty())) return std::move(signing);
  ZEF_TRY_SET(signing.by_order, needs_order(*signing.session, uid, flags.order, flags.dry_run));
  return std::move(signing);
}

}  // namespace zef::wallet_app
