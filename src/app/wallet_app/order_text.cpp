#include "wallet_app/order_text.h"

#include <fmt/core.h>

#include "base/overload.h"
#include "client/account/groups.h"
#include "client/tags.h"
#include "protocol/signing.h"
#include "wallet_app/instance_text.h"

namespace zef::wallet_app {

using namespace terminal;

namespace {

// What an operation does, as indented lines.
class OperationText {
 public:
  OperationText(const protocol::NetworkId& network, const protocol::Group& group, const wallet::OrderReview& review,
                const std::vector<wallet::Contact>& contacts, const Currency& currency)
      : network_(network), group_(group), review_(review), contacts_(contacts), currency_(currency) {}

  [[nodiscard]] std::string payee(const protocol::Payee& to) const {
    const auto known = std::ranges::find(contacts_, to, &wallet::Contact::payee);
    return (to.customer ? payee_text(to) + ", address " : "account ") + protocol::format_address(network_, to) +
           (known == contacts_.end() ? "" : fmt::format(" ({})", visible(known->name)));
  }
  [[nodiscard]] std::string account(const protocol::Uid& uid) const { return payee({uid}); }

  std::string operator()(const protocol::Transfer& transfer) const {
    if (const auto group = client::described_by(transfer))
      return fmt::format("  burns {} units to record a group on the ledger, which changes no owner: {}",
                         transfer.payments.size(), group_text(*group));
    std::string text;
    protocol::Balance total = 0;
    for (const protocol::Payment& payment : transfer.payments) {
      const auto to = protocol::payee_of(payment);
      const ByteView memo = protocol::memo_of(payment);
      const std::string amount = currency_.format(payment.amount);
      text += to ? fmt::format("  pays {} to {}", amount, payee(*to)) : "  destroys " + amount;
      text += memo.empty() ? "\n" : fmt::format(", memo {}\n", quoted_memo(memo));
      total += payment.amount.value();
    }
    return transfer.payments.size() > 1 ? text + fmt::format("  in all {}\n", currency_.format(total)) : text;
  }
  std::string operator()(const protocol::OpenAccount& open) const {
    return fmt::format("  opens {} with a balance of {}, for {}", account(open.new_id), currency_.format(open.funding),
                       owner(open.new_owner));
  }
  std::string operator()(const protocol::ChangeOwner& change) const {
    std::string text = "  gives the account to " + owner(change.new_owner);
    if (!review_.new_group) return text;
    for (const protocol::PublicKey& key : group_.keys)
      if (!protocol::member_index(*review_.new_group, key)) text += fmt::format("  removes key {}\n", key.hex());
    for (const protocol::PublicKey& key : review_.new_group->keys)
      if (!protocol::member_index(group_, key)) text += fmt::format("  adds key    {}\n", key.hex());
    if (review_.new_group->threshold != group_.threshold)
      text += fmt::format("  changes the threshold from {} to {}\n", group_.threshold, review_.new_group->threshold);
    return text;
  }
  std::string operator()(const protocol::CloseAccount& /*close*/) const {
    if (!review_.unverified.empty()) return "  closes the account permanently, and destroys whatever it holds then\n";
    return fmt::format("  closes the account permanently, and destroys its remaining balance of {}\n",
                       currency_.format(review_.balance - review_.fee.value()));
  }
  std::string operator()(const protocol::Skip& /*skip*/) const {
    return "  does nothing but use this operation number, so no other order for it can be executed\n";
  }
  std::string operator()(const protocol::StartInstance& start) const {
    const auto* payments = std::get_if<protocol::AtomicPayments>(&start.functionality);
    std::string text = fmt::format("  proposes {} {}, which commits no account until it locks\n",
                                   name_of_kind(payments == nullptr), start.new_id.text());
    if (payments != nullptr) return text + legs(payments->legs);
    for (const protocol::Participant& one : start.accounts)
      text += fmt::format("    {} takes part\n", account(one.account));
    return text;
  }
  std::string operator()(const protocol::LockInto& lock) const {
    const auto member = protocol::member_index(group_, lock.delegate);
    return fmt::format(
        "  locks the account into settlement {}, whose payments happen together or not at all\n{}"
        "  lets {} confirm or abort it\n",
        lock.instance.text(), legs(review_.instance.value().legs),
        member ? fmt::format("member {}", *member) : "key " + lock.delegate.hex());
  }

 private:
  [[nodiscard]] std::string owner(const protocol::PublicKey& key) const {
    return review_.new_group ? "a group: " + group_text(*review_.new_group) : "the single key " + key.hex() + "\n";
  }
  [[nodiscard]] std::string legs(const std::vector<protocol::Leg>& all) const {
    std::string text;
    for (const protocol::Leg& leg : all)
      text += fmt::format("    {} pays {} to {}\n", account(leg.from), currency_.format(leg.amount),
                          account(leg.recipient));
    return text;
  }

  const protocol::NetworkId& network_;
  const protocol::Group& group_;
  const wallet::OrderReview& review_;
  const std::vector<wallet::Contact>& contacts_;
  const Currency& currency_;
};

}  // namespace

std::string group_text(const protocol::Group& group, std::span<const std::uint8_t> own,
                       const client::DraftOrder* order) {
  std::string text = fmt::format("{} of {} members must approve\n", group.threshold, group.keys.size());
  for (std::size_t i = 0; i < group.keys.size(); ++i) {
    const auto member = static_cast<std::uint8_t>(i);
    text += fmt::format("    member {}: {}{}{}\n", i, group.keys[i].hex(),
                        std::ranges::find(own, member) != own.end() ? ", this wallet" : "",
                        order != nullptr && order->is_approved_by(member) ? ", has approved" : "");
  }
  return text;
}

codec::Json group_json(const protocol::Group& group) {
  codec::Json members = codec::Json::array();
  for (const protocol::PublicKey& key : group.keys) members.push_back(key.hex());
  return {{"key", protocol::group_key(group).hex()}, {"threshold", group.threshold}, {"members", std::move(members)}};
}

std::string review_text(const protocol::NetworkId& network, const client::DraftOrder& order,
                        const wallet::OrderReview& review, const std::vector<wallet::Contact>& contacts,
                        const Currency& currency) {
  const OperationText words(network, order.group, review, contacts, currency);
  const std::string operation = fmt::format("operation {} of {}", grouped(order.request.sequence_number.value()),
                                            words.account(order.request.account));
  std::string text = review.unverified.empty() ? fmt::format("Verified with the validators: {}, which holds {},\n\n",
                                                             operation, currency.format(review.balance))
                                               : fmt::format("Decoded offline: {}\n\n", operation);
  text += std::visit(words, client::without_tag(order.request.operation));
  text += review.knows_fee ? fmt::format("  pays a fee of {}\n\n", currency.format(review.fee)) : "  pays a fee\n\n";
  text += order.is_shared()
              ? group_text(order.group, review.members, &order)
              : fmt::format("key {} {}\n", order.owner().hex(), order.is_complete() ? "has signed" : "must sign");
  for (const std::string& fact : review.unverified) text += fmt::format("not verified: {}\n", fact);
  for (const std::string& warning : review.warnings) text += fmt::format("warning: {}\n", warning);
  if (review.rival)
    text += fmt::format("warning: this wallet has approved another order for this operation, which {}\n",
                        in_words(review.rival->operation, currency));
  return text;
}

codec::Json order_json(const protocol::NetworkId& network, const client::DraftOrder& order) {
  codec::Json members = codec::Json::array();
  for (const protocol::MemberApproval& one : order.approvals) members.push_back(one.member);
  codec::Json json = with_addresses(network, request_json(order.request));
  if (const auto* lock = std::get_if<protocol::LockInto>(&order.request.operation))
    json["delegate"] = lock->delegate.hex();
  if (const auto* start = std::get_if<protocol::StartInstance>(&order.request.operation))
    if (const auto* payments = std::get_if<protocol::AtomicPayments>(&start->functionality))
      json["legs"] = legs_json(payments->legs);
  return json_with(std::move(json), {{"epoch", order.request.epoch.value()},
                                     {"request_hash", protocol::hash_of(network, order.request).hex()},
                                     {"approvals", order.approvals.size()},
                                     {"threshold", order.group.threshold},
                                     {"approved_by", std::move(members)},
                                     {"group", order.is_shared() ? group_json(order.group) : codec::Json()}});
}

codec::Json review_json(const wallet::OrderReview& review) {
  codec::Json json = {{"warnings", review.warnings}};
  if (review.unverified.empty())
    json["balance"] = codec::to_decimal(review.balance);
  else
    json["unverified"] = review.unverified;
  if (review.knows_fee) put_amount(json, "fee", review.fee);
  if (review.new_group) json["new_group"] = group_json(*review.new_group);
  if (review.instance) json["settlement"] = report_json(*review.instance);
  if (review.rival) json["approved_before"] = request_json(*review.rival);
  return json;
}

std::string waiting_text(const client::DraftOrder& order) {
  if (order.is_complete()) return "not executed yet: the order has all its approvals, and any wallet can submit it\n";
  if (!order.is_shared()) return "not executed yet: the order needs its owner's signature\n";
  return fmt::format("not executed yet: the order has {} of the {} approvals that it needs\n", order.approvals.size(),
                     order.group.threshold);
}

}  // namespace zef::wallet_app
