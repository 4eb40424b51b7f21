#include "sim/payment_judge.h"

namespace zef::sim {

using namespace protocol;

std::vector<std::string> PaymentJudge::references_in(const Request& request) const {
  std::vector<std::string> references;
  if (const auto* transfer = request.account == account_ ? std::get_if<Transfer>(&request.operation) : nullptr)
    for (const protocol::Payment& payment : transfer->payments)
      if (std::string memo(payment.memo.begin(), payment.memo.end()); payments_.contains(memo))
        references.push_back(std::move(memo));
  return references;
}

void PaymentJudge::released(const Request& request) {
  for (const std::string& reference : references_in(request))
    payments_[reference].released_at.insert(request.sequence_number);
}

void PaymentJudge::executed(const Request& request) {
  if (request.account != account_ || request.sequence_number < next_) return;  // another validator was first
  next_ = SequenceNumber(request.sequence_number.value() + 1);
  for (const std::string& reference : references_in(request)) {
    Payment& payment = payments_[reference];
    journal_.count("wallets: payments executed");
    if (std::exchange(payment.paid_at, request.sequence_number)) violation(reference, "is paid twice");
    if (payment.is_disowned) violation(reference, "is paid after its wallet has reported that it is not pending");
  }
}

void PaymentJudge::reported_done(const std::string& reference) {
  if (!payments_.at(reference).paid_at) violation(reference, "is reported as done, and was not paid");
}

void PaymentJudge::reported(const std::string& reference, Report report) {
  Payment& payment = payments_.at(reference);
  if (report == Report::done) return reported_done(reference);
  if (report == Report::pending) return;
  payment.is_disowned = true;
  if (payment.paid_at) violation(reference, "was paid, and its wallet does not report it");
  if (payment.released_at.lower_bound(next_) != payment.released_at.end())
    violation(reference, "is released and undecided, and its wallet does not report it as pending");
}

void PaymentJudge::violation(const std::string& reference, std::string_view what) {
  journal_.violation("once", account_.text(),
                     fmt::format("payment '{}' of account {} {}", reference, account_.text(), what));
}

}  // namespace zef::sim
