// S4: the vote locks and fast orders that validators keep for the next operation of an account. Each proves itself by its
// signatures, so one validator's response is enough.
#include "client/quorum/submission.h"

namespace zef::client {
namespace {

struct PendingQuery : Broadcast {
  using Broadcast::Broadcast;
  AccountSummary found;
  std::map<ValidatorIndex, Commitment> reports;

  Task<bool> ask(QuorumDriver::Impl& driver, ValidatorConnection& validator, AskPending query) {
    auto answer = co_await validator.ask(std::move(query), driver.options.query_time_max);
    if (!answer) co_return false;
    Contended reported;
    if (auto* locked = std::get_if<PendingLock>(&*answer)) reported.lock = std::move(locked->lock);
    if (auto* pending = std::get_if<PendingOrder>(&*answer)) reported.orders.push_back(std::move(pending->order));
    const auto* refused = std::get_if<Refused>(&*answer);
    if (refused != nullptr && !std::holds_alternative<NotFound>(refused->why)) co_return false;
    const AccountFacts account{found.owner, 0, found.next, found.head};
    reports[validator.index()] = verified_commitment(driver, validator, account, found.account, std::move(reported));
    co_return true;
  }

  [[nodiscard]] bool has_heard_all_holders() const {
    return std::ranges::all_of(
        found.answers, [this](const auto& answer) { return !answer.second.pending || reports.contains(answer.first); });
  }

  // Whether further responses cannot change whether a quorum is free of commitments.
  [[nodiscard]] bool is_conclusive(const Committee& committee) const {
    Weight committed = 0;
    for (const auto& [index, report] : reports) committed += report.lock || !report.orders.empty() ? report.weight : 0;
    return weight() - committed >= committee.quorum() || committed > committee.faulty_max();
  }
};

}  // namespace

Task<std::vector<Commitment>> QuorumDriver::commitments(AskPending query, AccountSummary found) {
  Impl& driver = now();
  const auto asked = std::make_shared<PendingQuery>(executor());
  asked->found = std::move(found);
  driver.broadcast(*asked, Impl::Whom::voters, [&](auto& validator) { return asked->ask(driver, validator, query); });
  const Weight quorum = driver.network.committee.quorum();
  co_await asked->wait_for_weight(quorum, executor().now() + options().query_time_max, options().standing_time, [&] {
    return asked->weight() >= quorum && asked->has_heard_all_holders() &&
           asked->is_conclusive(driver.network.committee);
  });
  std::vector<Commitment> reports;
  for (const auto& [index, report] : asked->reports) reports.push_back(report);
  co_return reports;
}

}  // namespace zef::client
