#include "reconfig/duties.h"

#include <memory>

#include "base/unix_time.h"
#include "ledger/reports.h"
#include "migration/progress_report.h"
#include "reconfig/adopter.h"
#include "reconfig/review.h"

namespace zef::reconfig {
namespace {

using migration::Healer;
using migration::Reach;

Task<Result<void>> adopt_at_worker(migration::WorkerCall call, protocol::Approval approval) {
  namespace peer = ledger::peer;
  const Result<Bytes> bytes = co_await call(peer::AdoptEpoch{std::move(approval)});
  ZEF_CO_TRY_ASSIGN(auto& answer, peer::decode_answer<peer::CommandAnswer>(bytes));
  if (!answer.refused.empty()) co_return fail(ErrorKind::refused, std::move(answer.refused));
  co_return Result<void>{};
}

class AdoptionDuty {
 public:
  AdoptionDuty(Healer& healer, net::Transport& transport, std::function<bool()> own_rests)
      : healer_(healer),
        own_rests_(std::move(own_rests)),
        adopter_({healer.parts().quorum, transport, healer.parts().own,
                  std::bind_front(adopt_at_worker, healer.parts().call_worker)}) {}

  Task<Healer::Step> run(Reach reach) {
    if (co_await may_sleep()) co_return Healer::Step::done;
    const Healer::Step step = co_await adopter_.step(reach);
    healer_.status().vote_fails = adopter_.vote_fails();
    if (std::exchange(healer_.status().adoption_awaits, adopter_.awaited()) != adopter_.awaited())
      healer_.status_changed();
    is_informed_ = step == Healer::Step::done || adopter_.is_following();
    // A validator that cannot report, as without its signer, is not woken again unless a consent waits.
    if (!is_informed_ && co_await has_no_consent()) co_return Healer::Step::done;
    co_return step;
  }

 private:
  // The prompt for a new consent wakes the validator, so only one from before this process needs a look at the store.
  Task<bool> may_sleep() {
    if (!own_rests_ || !own_rests_() || !healer_.status().adoption_awaits.empty()) co_return false;
    if (is_informed_) co_return !adopter_.is_following();
    co_return co_await has_no_consent();
  }

  Task<bool> has_no_consent() {
    const auto stored = co_await ledger::read_consent(healer_.parts().store);
    if (healer_.parts().on_saved) healer_.parts().on_saved();  // the store is quiet again
    client::QuorumDriver& quorum = healer_.parts().quorum;
    is_informed_ = stored && (!*stored || (*stored)->consent.what.next.number <= quorum.network().epoch ||
                              (*stored)->consent.expires_ms <= to_unix_ms(quorum.executor().wall_now()));
    co_return is_informed_;
  }

  Healer& healer_;
  std::function<bool()> own_rests_;
  Adopter adopter_;
  bool is_informed_ = false;  // the adopter follows any open consent in the store
};

class NewKeyDuty {
 public:
  explicit NewKeyDuty(Healer& healer) : healer_(healer) {}

  Task<Healer::Step> run(Reach /*reach*/) {
    // A pass from zero may take hours, so only a short one shows that little is missing.
    constexpr Duration last_pass_time_max = std::chrono::minutes(1);
    const protocol::Network& newest = healer_.parts().quorum.network();
    const protocol::PublicKey& key = healer_.parts().own.info().public_key;
    if (newest.committee.is_member(key) || is_retired(newest, key)) co_return Healer::Step::done;
    migration::Lag& lag = healer_.lag();
    const bool lags = healer_.status().lag.behind_ms != 0;
    if (published_ == true && !lags) co_return Healer::Step::done;
    const MonotonicTime began = lag.now();
    bool has_passed = lag.state().level_as_of(began).has_value();
    if (has_passed) has_passed = (co_await lag.become_level()).has_value();
    const bool level = has_passed && lag.now() - began <= last_pass_time_max;
    const auto set_level = [level](protocol::HealerProgress& progress) { progress.level = level; };
    if (published_ != level) {
      const auto stored = co_await migration::publish_progress(healer_.parts(), set_level);
      published_ = stored ? std::optional(level) : std::nullopt;
    }
    if (published_ == true) co_return Healer::Step::done;
    co_return has_passed ? Healer::Step::advanced : Healer::Step::waiting;
  }

 private:
  Healer& healer_;
  std::optional<bool> published_;
};

template <class Duty>
void add_shared_duty(Healer& healer, std::shared_ptr<Duty> duty) {
  healer.add_duty([duty = std::move(duty)](Reach reach) { return duty->run(reach); });
}

}  // namespace

void add_epoch_duties(Healer& healer, net::Transport& transport, std::function<bool()> own_rests) {
  add_shared_duty(healer, std::make_shared<AdoptionDuty>(healer, transport, std::move(own_rests)));
  add_shared_duty(healer, std::make_shared<NewKeyDuty>(healer));
}

}  // namespace zef::reconfig
