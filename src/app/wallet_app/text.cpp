#include "wallet_app/text.h"

#include <fmt/chrono.h>
#include <fmt/ranges.h>

#include <ctime>

#include "base/overload.h"
#include "client/account/groups.h"
#include "client/tags.h"
#include "protocol/address.h"
#include "wallet_app/order_text.h"

namespace zef::wallet_app {

using namespace terminal;

namespace {

using namespace protocol;

std::string address_text(const Address& address) {
  const auto* account = std::get_if<protocol::Account>(&address);
  return account ? account->uid.text() : "burn";
}

// ', memo "rent"', or nothing.
std::string memos_text(const std::vector<Payment>& payments) {
  std::vector<std::string> memos;
  for (const Payment& payment : payments) {
    std::string memo = quoted_memo(memo_of(payment));
    if (!memo_of(payment).empty() && !contains(memos, memo)) memos.push_back(std::move(memo));
  }
  return memos.empty() ? "" : ", memo " + abridged(memos);
}

codec::Json payments_json(const std::vector<Payment>& payments) {
  codec::Json json = codec::Json::array();
  for (const Payment& payment : payments) {
    codec::Json& one = json.emplace_back(codec::Json{{"to", address_text(payment.recipient)}});
    put_amount(one, "amount", payment.amount);
    one["memo"] = to_hex(memo_of(payment));
    one["memo_text"] = as_text(memo_of(payment));
    if (const auto customer = customer_of(payment)) one["customer"] = std::to_string(*customer);
  }
  return json;
}

// `json` has one of `payments` for each ID, or none for the funding of an opening.
void put_ids(codec::Json& json, const std::vector<PaymentId>& ids) {
  if (ids.empty()) return;
  json["id"] = ids.front().text();
  if (!json.contains("payments") || json["payments"].empty()) return;
  for (std::size_t i = 0; i < ids.size(); ++i) json["payments"].at(i)["id"] = ids[i].text();
}

// ' for customer 42', or nothing.
std::string customers_text(const std::vector<Payment>& payments) {
  std::vector<std::string> customers;
  for (const Payment& payment : payments)
    if (const auto customer = customer_of(payment); customer && !contains(customers, std::to_string(*customer)))
      customers.push_back(std::to_string(*customer));
  if (customers.empty()) return "";
  return (customers.size() == 1 ? " for customer " : " for customers ") + abridged(customers);
}

std::string paid_text(const Transfer& transfer, const Currency& currency) {
  std::vector<std::string> parts;
  for (const Payment& payment : transfer.payments) {
    const auto to = payee_of(payment);
    parts.push_back(currency.format(payment.amount) + (to ? " to " + payee_text(*to) : " to burn (destroyed)"));
  }
  return "pays " + abridged(parts);
}

}  // namespace

Result<Uid> parse_account(const std::string& text) {
  auto uid = Uid::parse(text);
  if (!uid)
    return invalid_usage(
        "'{}' is not an account; use an ID such as 3 or 3/0, an address from 'zef wallet show', or a name from 'zef "
        "wallet name'",
        text);
  return std::move(*uid);
}

Result<std::vector<Uid>> parse_account_list(const std::vector<std::string>& texts) {
  std::vector<Uid> uids;
  for (const std::string& text : texts) ZEF_TRY_SET(uids.emplace_back(), parse_account(text));
  return uids;
}

Result<Payee> parse_recipient(const std::string& text) {
  const auto numbers = Payee::parse(std::string_view(text).substr(0, text.find('-')));
  if (!numbers || !numbers->customer) {
    ZEF_TRY_ASSIGN(auto& account, parse_account(text));
    return Payee{std::move(account)};
  }
  auto written = split_payee(text);
  if (!written) return fail(ErrorKind::invalid_input, written.error().message);
  return std::move(written->payee);
}

std::string payee_text(const Payee& payee) {
  return (payee.customer ? fmt::format("customer {} of ", *payee.customer) : "") + "account " + payee.account.text();
}

codec::Json with_addresses(const NetworkId& network, codec::Json object) {
  for (const auto& [uid_key, address_key] : {std::pair("account", "address"), std::pair("new_account", "new_address")})
    if (const auto uid = Uid::parse(object.value(uid_key, ""))) object[address_key] = format_address(network, *uid);
  return object;
}

std::string addresses_line(const NetworkId& network, const Operation& operation) {
  if (const auto* open = std::get_if<OpenAccount>(&operation))
    return fmt::format("address of the new account: {}\n", format_address(network, open->new_id));
  const auto* transfer = std::get_if<Transfer>(&operation);
  if (transfer == nullptr) return "";
  std::vector<std::string> addresses;
  for (const Payment& payment : transfer->payments)
    if (const auto to = payee_of(payment))
      if (const auto address = format_address(network, *to); !contains(addresses, address))
        addresses.push_back(address);
  if (addresses.empty()) return "";
  return (addresses.size() == 1 ? "recipient's address: " : "recipients' addresses: ") + abridged(addresses) + "\n";
}

std::string quoted_memo(ByteView memo) {
  std::string text;
  for (const char c : as_text(memo)) {
    if (c == '"' || c == '\\') text += '\\';
    text += c;
  }
  return '"' + visible(text) + '"';
}

std::string counted(std::size_t count, std::string_view noun) {
  return fmt::format("{} {}{}", grouped(std::uint64_t{count}), noun, count == 1 ? "" : "s");
}

std::string abridged(const std::vector<std::string>& items, std::size_t shown) {
  if (items.size() <= shown) return fmt::format("{}", fmt::join(items, ", "));
  return fmt::format("{} and {} more", fmt::join(std::span(items).first(shown), ", "), grouped(items.size() - shown));
}

std::string_view name_of(const Operation& operation) {
  return std::visit<std::string_view>(
      Overload{[](const Transfer&) { return "transfer"; }, [](const OpenAccount&) { return "open"; },
               [](const ChangeOwner&) { return "change owner"; }, [](const CloseAccount&) { return "close"; },
               [](const Skip&) { return "skip"; }, [](const StartInstance&) { return "start"; },
               [](const LockInto&) { return "lock"; }},
      operation);
}

std::string in_words(const Operation& operation, const Currency& currency) {
  if (const auto group = client::described_by(operation))
    return fmt::format("records a group of {} members with a threshold of {}", group->keys.size(), group->threshold);
  return std::visit(
      Overload{[&](const Transfer& transfer) { return paid_text(transfer, currency); },
               [&](const OpenAccount& open) {
                 return fmt::format("opens account {} with a balance of {}", open.new_id.text(),
                                    currency.format(open.funding));
               },
               [](const ChangeOwner& change) { return "changes its owner to key " + change.new_owner.hex(); },
               [](const CloseAccount&) { return std::string("closes"); },
               [](const Skip&) { return std::string("skips an operation"); },
               [](const StartInstance& start) { return "starts instance " + start.new_id.text(); },
               [](const LockInto& lock) { return "locks into instance " + lock.instance.text(); }},
      client::without_tag(operation));
}

client::Failure in_currency(client::Failure failure, const Currency& currency) {
  if (const auto* lack = failure.refusal && currency ? std::get_if<InsufficientFunds>(&*failure.refusal) : nullptr)
    failure.message = fmt::format("the account holds {}, but the operation needs {} including its fee",
                                  currency.format(lack->balance), currency.format(lack->needed));
  return failure;
}

std::string in_words(const client::Failure& failure) {
  using client::FailureKind;
  const auto advise = [&](std::string_view advice) { return fmt::format("{}; {}", failure.message, advice); };
  switch (failure.kind) {
    case FailureKind::unavailable:
      return advise(
          "check that the network is running, then try again; any signed operation stays in the wallet, and the "
          "account's next operation completes it first");
    case FailureKind::insufficient_funds: return advise("check the balance with 'zef wallet show'");
    case FailureKind::other_pending:
      if (!failure.refusal) break;  // this wallet's own: a lock, which the message names
      if (client::is_contended(failure))
        return advise(
            "run 'zef wallet approve' with the order's file, or else have a new order from 'zef wallet skip' approved");
      return advise(
          "another wallet with this key has an unfinished operation; complete it with 'zef wallet sync' in that "
          "wallet");
    case FailureKind::out_of_date: return advise("run 'zef wallet sync' and check the account before you try again");
    case FailureKind::not_owner: return advise("only the account's current owner can do this");
    case FailureKind::closed: return advise("a closed account cannot be reopened; use another account");
    case FailureKind::not_found: return advise("check the account ID");
    case FailureKind::invalid: break;
    case FailureKind::storage:
      return advise(
          "check the disk and the wallet file, then repeat the same command, because a saved operation may have been "
          "made");
  }
  return failure.message;
}

ExitCode exit_code_for(client::FailureKind kind) {
  using client::FailureKind;
  switch (kind) {
    case FailureKind::unavailable: return ExitCode::unavailable;
    case FailureKind::not_found:
    case FailureKind::invalid: return ExitCode::usage;
    case FailureKind::storage: return ExitCode::io;
    case FailureKind::insufficient_funds:
    case FailureKind::other_pending:
    case FailureKind::out_of_date:
    case FailureKind::not_owner:
    case FailureKind::closed: return ExitCode::failed;
  }
  return ExitCode::failed;
}

void put_amount(codec::Json& json, const std::string& key, Amount amount) {
  constexpr std::uint64_t exact_max = 1ULL << 53;
  const std::string text = codec::to_decimal(amount.value());
  json[key] = amount.value() <= exact_max ? codec::Json(amount.value()) : codec::Json(text);
  json[key + "_text"] = text;
}

codec::Json request_json(const Request& request) {
  codec::Json json = {{"account", request.account.text()},
                      {"sequence_number", request.sequence_number.value()},
                      {"operation", name_of(request.operation)}};
  if (std::holds_alternative<Transfer>(request.operation)) {
    json["payments"] = payments_json(std::get<Transfer>(client::without_tag(request)).payments);
    if (const Payment* tag = client::tag_of(request.operation)) json["tag"] = to_hex(tag->memo);
    if (const auto stated = client::time_of(request.operation)) json["stated_at_ms"] = *stated * 1000;
  } else if (const auto* open = std::get_if<OpenAccount>(&request.operation)) {
    json["new_account"] = open->new_id.text();
    json["new_owner"] = open->new_owner.hex();
    put_amount(json, "funding", open->funding);
  } else if (const auto* change = std::get_if<ChangeOwner>(&request.operation)) {
    json["new_owner"] = change->new_owner.hex();
  } else if (const auto* start = std::get_if<StartInstance>(&request.operation)) {
    codec::Json accounts = codec::Json::array();
    for (const Participant& participant : start->accounts) accounts.push_back(participant.account.text());
    json["instance"] = start->new_id.text();
    json["accounts"] = std::move(accounts);
  } else if (const auto* lock = std::get_if<LockInto>(&request.operation)) {
    json["instance"] = lock->instance.text();
  }
  return json;
}

codec::Json certified_json(const Request& request) {
  codec::Json json = request_json(request);
  put_ids(json, client::payment_ids(request));
  return json;
}

codec::Json account_json(const wallet::AccountView& account) {
  codec::Json json = {
      {"account", account.uid.text()},
      {"label", account.label},
      {"balance", codec::to_decimal(account.chain.balance)},
      {"next", account.chain.next.value()},
      {"head", account.chain.head.hex()},
      {"owner", account.chain.owner.hex()},
      {"owned", account.owned},
      {"closed", account.chain.closed || account.archived},
      {"announced", account.announced},
      {"locked_into", codec::to_json(account.locked_into)},
      {"pending", account.pending ? request_json(account.sequel.value_or(*account.pending)) : codec::Json(nullptr)}};
  if (account.group) json["group"] = group_json(*account.group);
  if (account.outvoted) json["outvoted"] = true;
  if (account.watched) json["watch_only"] = true;
  if (account.approved) json["approved"] = request_json(*account.approved);
  return json;
}

std::string time_text(std::uint64_t at_ms) {
  return fmt::format("{:%Y-%m-%d %H:%M:%S}", fmt::gmtime(static_cast<std::time_t>(at_ms / 1000)));
}

codec::Json history_json(const wallet::HistoryEntry& entry) {
  const bool received = entry.kind == wallet::HistoryEntry::Kind::received;
  codec::Json json = {{"kind", received ? "received" : "executed"}};
  if (received) json["sender"] = entry.sender.text();
  json["sequence_number"] = entry.sequence_number.value();
  put_amount(json, "amount", entry.amount);
  if (received) {
    json["payments"] = payments_json(entry.payments);
  } else {
    put_amount(json, "fee", entry.fee);
    json["confirmed"] = entry.confirmed;
    json["request"] = entry.request ? certified_json(*entry.request) : codec::Json(nullptr);
  }
  put_ids(json, entry.ids);
  json["at_ms"] = entry.at_ms;
  json["at_is"] = std::array{"signed", "stated", "first_seen"}.at(std::to_underlying(entry.time_source));
  return json;
}

std::vector<std::string> history_row(const wallet::HistoryEntry& entry, const Currency& currency) {
  if (entry.kind == wallet::HistoryEntry::Kind::received)
    return {time_text(entry.at_ms),
            "received",
            grouped(entry.sequence_number.value()),
            "+" + currency.format(entry.amount),
            "",
            "from account " + entry.sender.text() + customers_text(entry.payments) + memos_text(entry.payments)};
  std::string what = entry.request ? in_words(client::without_tag(*entry.request), currency) : "?";
  if (entry.request && std::holds_alternative<Transfer>(entry.request->operation) &&
      !client::described_by(entry.request->operation))
    what += memos_text(std::get<Transfer>(client::without_tag(*entry.request)).payments);
  if (!entry.confirmed) what += " (not yet confirmed by a quorum)";
  return {time_text(entry.at_ms),
          std::string(entry.request ? name_of(entry.request->operation) : "?"),
          grouped(entry.sequence_number.value()),
          entry.request && entry.amount.value() > 0 ? "-" + currency.format(entry.amount) : "",
          currency.format(entry.fee),
          std::move(what)};
}

std::string status_text(const wallet::AccountView& account, const Currency& currency) {
  std::string text = account.chain.closed ? "closed" : "open";
  if (!account.announced)
    text = "being opened";
  else if (account.archived && account.is_ours())
    text = "closed";
  else if (account.outvoted)
    text = "given away to a group, not adopted";
  else if (account.group && !account.chain.closed)
    text = fmt::format("shared, {} of {}", account.group->threshold, account.group->keys.size());
  else if (!account.owned && !account.chain.closed)
    text = account.watched ? "watch-only" : "given away";
  if (account.locked_into)
    text += fmt::format(", locked into {}", account.locked_into->text());
  else if (account.pending)
    text += fmt::format(", pending: {}", in_words(account.sequel.value_or(*account.pending).operation, currency));
  else if (account.approved)
    text += fmt::format(", approved here: {}", in_words(account.approved->operation, currency));
  return text;
}

codec::Json json_with(codec::Json first, const codec::Json& second) {
  first.update(second);
  return first;
}

}  // namespace zef::wallet_app
