#include "client/quorum/gathering.h"

#include "client/quorum/quorum_impl.h"

namespace zef::client {

namespace {

Task<void> finish_at_deadline(std::shared_ptr<Gathering> gathering) {
  if (!co_await gathering->done.wait_for(gathering->driver.until(gathering->deadline))) gathering->finish();
}

}  // namespace

Gathering::Gathering(QuorumDriver::Impl& its_driver)
    : driver(its_driver),
      deadline(driver.executor.now() + driver.options.operation_time_max),
      verdict(driver.network),
      done(driver.executor) {}

void QuorumDriver::Impl::watch_deadline(const std::shared_ptr<Gathering>& gathering) {
  if (!gathering->finished && !std::exchange(gathering->has_timer, true)) scope.spawn(finish_at_deadline(gathering));
}

void QuorumDriver::Impl::add_answer(Gathering& gathering, SignedAnswer answer) {
  gathering.unchecked_weight += validators[answer.validator.value()]->weight();
  gathering.answers.reserve(validators.size());
  gathering.answers.push_back(std::move(answer));
}

void QuorumDriver::Impl::go_on(const std::shared_ptr<Gathering>& gathering) {
  if (gathering->finished || gathering->in_check > 0) return;
  const Weight quorum = network.committee.quorum();
  if (gathering->weight >= quorum) return gathering->finish();
  if (gathering->weight + gathering->unchecked_weight < quorum) {
    if (gathering->running == 0) gathering->finish();
    return;
  }
  for (Weight weight = gathering->weight; weight < quorum; ++gathering->in_check) {
    const Weight next =
        validators[gathering->answers[gathering->valid + gathering->in_check].validator.value()]->weight();
    weight += next;
    gathering->unchecked_weight -= next;
  }
  to_check.push_back(gathering);
  if (to_check.size() > 1) return;
  executor.at_turn_end([this, still = std::weak_ptr(alive)] {
    if (!still.expired()) check_answers();
  });
}

void QuorumDriver::Impl::check_answers() {
  const auto gatherings = std::exchange(to_check, {});
  const auto in_check = [](Gathering& gathering) {
    return std::span(gathering.answers).subspan(gathering.valid, gathering.in_check);
  };
  std::vector<crypto::Climb> climbs;
  climbs.reserve(gatherings.size() * validators.size());
  for (const auto& gathering : gatherings)
    for (const SignedAnswer& answer : in_check(*gathering)) climbs.push_back({answer.leaf, &answer.signature});
  std::vector<std::optional<Hash>> reached(climbs.size());
  crypto::roots_of(climbs, reached);

  std::vector<std::size_t> indexes;
  std::size_t next = 0;
  for (const auto& gathering : gatherings)
    for (SignedAnswer& answer : in_check(*gathering)) {
      const std::optional<Hash>& root = reached[next++];
      if (!root) continue;
      answer.root = roots.index_of(caches.validators, {.key = validators[answer.validator.value()]->info().public_key,
                                                       .root = *root,
                                                       .signature = answer.signature.signature});
      if (*answer.root != RootChecks::known) indexes.push_back(*answer.root);
    }
  roots.run(indexes);

  for (const auto& gathering : gatherings) {
    for (; gathering->in_check > 0; --gathering->in_check) {
      const SignedAnswer& answer = gathering->answers[gathering->valid];
      ValidatorConnection& validator = *validators[answer.validator.value()];
      if (answer.root && roots.valid(*answer.root)) {
        gathering->weight += validator.weight();
        ++gathering->valid;
      } else {
        validator.count_bad_signature();
        ++gathering->badly_signed;
        gathering->verdict.add_silent(validator.info().name + " returned an invalid signature");
        gathering->answers.erase(gathering->answers.begin() + static_cast<std::ptrdiff_t>(gathering->valid));
      }
    }
    go_on(gathering);
  }
  roots.clear();
}

}  // namespace zef::client
