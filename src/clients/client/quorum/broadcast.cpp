#include "client/quorum/gathering.h"
#include "client/quorum/quorum_impl.h"

namespace zef::client {

void Broadcast::start(TaskScope& scope, ValidatorConnection& validator, Task<bool> ask) {
  members_.push_back({&validator});
  start(scope, weigh(members_.size() - 1, std::move(ask)));
}

void Broadcast::start(TaskScope& scope, Task<bool> task) {
  ++running_;
  scope.spawn(run(shared_from_this(), std::move(task)));
}

Task<bool> Broadcast::weigh(std::size_t index, Task<bool> ask) {
  const bool counts = co_await std::move(ask);
  Member& member = members_[index];
  member.running = false;
  member.counts = counts;
  if (counts) weight_ += member.validator->weight();
  if (counts && executor_.now() < punctual_until_) member.validator->set_late(false);
  co_return counts;
}

Task<void> Broadcast::run(std::shared_ptr<Broadcast> self, Task<bool> task) {
  if (co_await std::move(task)) ++self->count_;
  --self->running_;
  self->ended_.set();
}

Task<void> Broadcast::wait_for_next(Duration limit) {
  if (running_ == 0) co_return;
  ended_.reset();
  co_await ended_.wait_for(limit);
}

Task<void> Broadcast::wait(MonotonicTime deadline, Enough enough) {
  while (running_ > 0 && executor_.now() < deadline && !(enough && enough()))
    co_await wait_for_next(deadline - executor_.now());
}

Task<void> Broadcast::wait_for_weight(Weight needed, MonotonicTime deadline, Duration grace, Enough enough) {
  co_await wait(deadline, [&] { return weight_ >= needed || (enough && enough()); });
  co_await wait(std::min(deadline, executor_.now() + grace), std::move(enough));
}

Task<void> Broadcast::wait_for_stragglers(Duration grace) {
  punctual_until_ = executor_.now() + grace;
  co_await wait(punctual_until_, [this] {
    return std::ranges::none_of(members_, [](const Member& it) { return it.running && !it.validator->is_late(); });
  });
  for (const Member& member : members_) member.validator->set_late(!member.counts);
}

void QuorumDriver::Impl::broadcast(Broadcast& query, Whom whom, const AskOne& ask) {
  for (const auto& validator : validators)
    if (whom == Whom::all || validator->weight() > 0) query.start(scope, *validator, ask(*validator));
}

}  // namespace zef::client
