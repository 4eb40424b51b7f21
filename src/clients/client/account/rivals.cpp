#include "client/account/rivals.h"

#include <algorithm>

#include "base/mutant.h"

namespace zef::client {
namespace {

bool contains(const std::vector<Request>& requests, const Request& request) {
  return std::ranges::find(requests, request) != requests.end();
}

// The weight whose fast vote or bound excludes this request.
Weight weight_against(const Request& request, const std::vector<Commitment>& reports) {
  Weight against = 0;
  for (const Commitment& report : reports)
    if (report.orders.size() > 1 || (report.orders.size() == 1 && report.orders[0].request != request))
      against += report.weight;
  return against;
}

// A closing destroys its account's balance, so a wallet completes another's only if no quorum can be free of it. Until
// enough validators have reported to show either, it keeps attempting its own request.
bool is_avoidable_closing(const Committee& committee, const Request& request, const std::vector<Commitment>& reports) {
  if (!std::holds_alternative<CloseAccount>(request.operation)) return false;
  Weight bound = 0;
  for (const Commitment& report : reports)
    if (report.lock || !report.orders.empty()) bound += report.weight;
  return committee.total_weight() - bound >= committee.quorum();
}

// P8 forbids rounds above the Unix time. A faulty validator may report one, but the wallet's clock may be wrong too.
std::optional<Round> highest_credible_round(const Committee& committee, std::vector<Commitment>& reports,
                                            WallTime now) {
  std::ranges::sort(reports, std::greater<>(), &Commitment::round);
  const auto seconds = now.time_since_epoch() / std::chrono::seconds(1);
  Weight at_or_above = 0;
  for (const Commitment& report : reports) {
    at_or_above += report.weight;
    if (report.round.value() <= seconds || at_or_above > committee.faulty_max() || mutant("any_round_believed"))
      return report.round;
  }
  return std::nullopt;
}

// Keeps only a quorum, with the lowest rounds.
void drop_highest_rounds(const Committee& committee, std::vector<Commitment>& reports) {
  std::ranges::sort(reports, {}, &Commitment::round);
  Weight kept = 0;
  auto end = reports.begin();
  while (end != reports.end() && kept < committee.quorum()) kept += (end++)->weight;
  reports.erase(end, reports.end());
}

}  // namespace

void Rivals::add_own(const SavedOrder& order) {
  own_ = order.request;
  if (order.released) return add_lock(order.release());
  order_ = order;
  use(Round(0));
}

void Rivals::add_lock(Release lock) {
  if (is_own(lock.request()) && (!own_release_ || lock.rank() > own_release_->rank())) own_release_ = lock;
  if (lock_ && lock.rank() <= lock_->rank()) return;
  lock_ = std::move(lock);
  lock_was_sent_ = false;
  split_.clear();
}

void Rivals::add(const Committee& committee, std::vector<Commitment> reports, WallTime now) {
  Weight free = 0;
  for (Commitment& report : reports) {
    if (!report.lock && report.orders.empty()) free += report.weight;
    if (report.lock) add_lock(std::move(*report.lock));
  }
  is_quorum_free_ = free >= committee.quorum();
  choose_order(committee, reports);
  // A wallet whose clock is ahead would follow a faulty validator into a round that the others refuse (P8). So it first
  // tries a round that suffices for a quorum. The next poll believes all reports, in case that quorum was not honest.
  if (!std::exchange(has_doubted_, true) && !mutant("highest_round_at_once")) drop_highest_rounds(committee, reports);
  if (const auto round = highest_credible_round(committee, reports, now)) use(*round);
}

void Rivals::choose_order(const Committee& committee, const std::vector<Commitment>& reports) {
  std::optional<Weight> least;
  for (const Commitment& report : reports)
    for (const RequestOrder& order : report.orders) {
      const Weight against = weight_against(order.request, reports);
      if (contains(dropped_, order.request) || (least && against >= *least)) continue;
      if (!is_own(order.request) && is_avoidable_closing(committee, order.request, reports)) continue;
      least = against;
      order_ = order;
    }
  const bool is_split = !lock_ && least && committee.total_weight() - *least < committee.quorum();
  split_ = is_split ? reports : std::vector<Commitment>();
}

void Rivals::repeat() {
  sent_.clear();
  lock_was_sent_ = false;
}

void Rivals::start_epoch() {
  repeat();
  round_.reset();
  is_quorum_free_ = false;
  split_.clear();
}

void Rivals::drop_order() {
  ZEF_CHECK(order_ && !is_own(order_->request));
  dropped_.push_back(std::exchange(order_, std::nullopt)->request);
}

bool Rivals::is_anothers(const Request& request) const {
  return !is_own(request) && ((lock_ && lock_->request() == request) || (order_ && order_->request == request));
}

codec::Rare<RoundCertificate> Rivals::certificate_for(const Request& request) const {
  if (mutant("nothing_carried")) return {};
  if (lock_ && lock_->request() == request) return lock_->certificate;
  if (own_release_ && own_release_->request() == request) return own_release_->certificate;
  return {};
}

void Rivals::describe(Epoch epoch, Situation& situation) const {
  if (lock_) {
    const bool is_open = lock_->rank().epoch < epoch || !round_ || lock_->rank().round >= *round_;
    situation.lock = {is_own(lock_->request()), is_open, lock_was_sent_};
  }
  if (order_) situation.order = {is_own(order_->request), avoids_order_ || contains(sent_, order_->request)};
  situation.is_quorum_free = is_quorum_free_;
  situation.is_split = !split_.empty();
}

}  // namespace zef::client
