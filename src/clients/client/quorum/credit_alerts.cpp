#include "client/quorum/credit_alerts.h"

#include "base/backoff.h"

namespace zef::client {
namespace {

constexpr Duration alert_gap = std::chrono::milliseconds(100);  // between polls of a busy account
constexpr Duration idle_poll_gap = std::chrono::seconds(1);     // if the validator does not hold them
constexpr Duration failed_poll_gap_max = std::chrono::seconds(30);

}  // namespace

void CreditAlerts::follow(const Uid& account, const std::vector<std::uint64_t>& positions) {
  if (watched_.size() == accounts_max || !watched_.try_emplace(account).second) return;
  for (std::size_t i = 0; i < members_.size(); ++i)
    if (members_.validator(i).weight() > 0) watched_.at(account).polls.spawn(poll(account, i, positions.at(i)));
}

void CreditAlerts::keep_only(const std::set<Uid>& accounts) {
  std::erase_if(watched_, [&](const auto& it) { return !accounts.contains(it.first); });
}

Task<void> CreditAlerts::poll(Uid account, std::size_t validator, std::uint64_t from) {
  Executor& executor = quorum_.executor();
  for (Backoff delays(idle_poll_gap, failed_poll_gap_max);;) {
    const MonotonicTime asked = executor.now();
    const auto query = std::make_shared<const Bytes>(codec::encode(Query(AwaitReceived{account, from})));
    const auto answer = co_await members_.validator(validator).ask_encoded(query, quorum_.options().answer_time_max);
    const auto* page = answer ? std::get_if<ReceivedPage>(&*answer) : nullptr;
    Duration gap = page != nullptr ? idle_poll_gap : delays.take();
    if (page != nullptr) delays.reset();
    if (page != nullptr && std::exchange(from, page->total) < page->total) {
      note(account, validator, *page);
      gap = alert_gap;
    }
    co_await sleep_for(executor, std::max(asked + gap - executor.now(), Duration::zero()));
  }
}

void CreditAlerts::note(const Uid& account, std::size_t validator, const ReceivedPage& page) {
  const Weight faulty_max = members_.network().committee.faulty_max();
  Watched& watched = watched_.at(account);
  if (!page.credits.empty()) {
    const CreditId id{page.credits.front().sender, page.credits.front().sequence_number};
    watched.last.insert_or_assign(validator, id);
    Weight weight = 0;
    for (const auto& [index, credit] : watched.last) weight += credit == id ? members_.validator(index).weight() : 0;
    if (weight > faulty_max && std::exchange(watched.announced, id) != id) {
      watched.proof =
          std::make_shared<Concurrent<Outcome<Proof>>>(quorum_.executor(), quorum_.fetch_proof(id.first, id.second));
      if (on_credit_) on_credit_(account, id);
    }
  }
  watched.grown.insert(validator);
  Weight grown = 0;
  for (const std::size_t index : watched.grown) grown += members_.validator(index).weight();
  if (grown <= faulty_max) return;
  watched.grown.clear();
  alerted_.insert(account);
  alert_.set();
}

Task<bool> CreditAlerts::wait(Duration limit) {
  const bool alerted = co_await alert_.wait_for(limit);
  alert_.set();  // releases what a timeout has left in the event
  alert_.reset();
  co_return alerted;
}

Task<Outcome<Proof>> CreditAlerts::fetch_proof(CreditId id) {
  const auto found = std::ranges::find_if(watched_, [&](const auto& it) { return it.second.announced == id; });
  if (const auto early = found != watched_.end() ? found->second.proof : nullptr)
    if (auto proof = co_await early->result()) co_return proof;
  co_return co_await quorum_.fetch_proof(id.first, id.second);
}

}  // namespace zef::client
