#include "sim/reports.h"

namespace zef::sim {

using namespace protocol;

namespace {

std::map<Uid, Balance> sums_by_recipient(const Request& request) {
  std::map<Uid, Balance> sums;
  if (const auto* transfer = std::get_if<Transfer>(&request.operation))
    for (const protocol::Payment& payment : transfer->payments)
      if (const auto* to = std::get_if<Account>(&payment.recipient)) sums[to->uid] += payment.amount.value();
  return sums;
}

std::string request_text(const Uid& account, SequenceNumber number) {
  return fmt::format("request {} of account {}", number.value(), account.text());
}

}  // namespace

void Reports::executed(const Request& request) {
  executed_.try_emplace({request.account, request.sequence_number}, request);
}

void Reports::settled(const Request& request) {
  for (const auto& [recipient, sum] : sums_by_recipient(request)) {
    const Payment payment{recipient, {request.account, request.sequence_number}};
    if (watched_.contains(recipient) && !received_.contains(payment)) due_.insert(payment);
  }
}

void Reports::done(const Request& request) {
  acknowledged(request);
  if (!done_.emplace(request.account, request.sequence_number).second)
    journal_.violation("reports", request.account.text(),
                       fmt::format("two payments are reported as done, and both are {}",
                                   request_text(request.account, request.sequence_number)));
}

void Reports::acknowledged(const Request& request) {
  const auto found = executed_.find({request.account, request.sequence_number});
  if (found == executed_.end() || found->second != request)
    journal_.violation("reports", request.account.text(),
                       fmt::format("{} is reported as done, and no honest validator has executed it",
                                   request_text(request.account, request.sequence_number)));
}

void Reports::received(const Uid& account, const ReceivedCredit& credit) {
  const Payment payment{account, {credit.sender, credit.sequence_number}};
  due_.erase(payment);
  if (!received_.emplace(payment, credit.amount).second)
    journal_.violation("reports", credit.sender.text(),
                       fmt::format("the shop of account {} reports {} twice", account.text(),
                                   request_text(credit.sender, credit.sequence_number)));
}

void Reports::finish() {
  for (const auto& [payment, amount] : received_) {
    const auto& [account, number] = payment;
    const auto found = executed_.find(number);
    if (found == executed_.end() || sums_by_recipient(found->second)[account] != amount.value())
      journal_.violation("reports", number.first.text(),
                         fmt::format("the shop of account {} reports {} from {}, which did not arrive", account.text(),
                                     amount.value(), request_text(number.first, number.second)));
  }
  for (const auto& [account, number] : due_)
    journal_.violation("reports", number.first.text(),
                       fmt::format("the shop of account {} never reports {}", account.text(),
                                   request_text(number.first, number.second)));
  for (const Request& request : failed_)
    if (const auto found = executed_.find({request.account, request.sequence_number});
        found != executed_.end() && found->second == request)
      journal_.violation("reports", request.account.text(),
                         fmt::format("{} is reported as failed, and was executed",
                                     request_text(request.account, request.sequence_number)));
  // A certificate may be valid and never executed; but then no other request has its number.
  for (const Request& request : proven_)
    if (const auto found = executed_.find({request.account, request.sequence_number});
        found != executed_.end() && found->second != request)
      journal_.violation("reports", request.account.text(),
                         fmt::format("a receipt for {} is accepted, and another request was executed",
                                     request_text(request.account, request.sequence_number)));
}

}  // namespace zef::sim
