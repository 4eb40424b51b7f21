#include "migration/sweep_duty.h"

#include <fmt/core.h>

#include "base/log.h"
#include "base/unix_time.h"
#include "client/quorum/reports.h"
#include "ledger/reports.h"
#include "migration/progress_report.h"
#include "migration/retirement.h"
#include "migration/sweeper.h"
#include "net/http_address.h"

namespace zef::migration {
namespace {

constexpr std::size_t healer_accounts_at_once = 256;
constexpr std::size_t obstacles_max = 10;
constexpr std::uint64_t sweep_pause_ms_min = 5000, sweep_pause_ms_max = 1'800'000;

std::vector<std::string> obstacles_in(const SweepReport& report) {
  std::vector<std::string> obstacles;
  if (!report.silent.empty()) obstacles.emplace_back("this validator does not list its accounts");
  for (const auto* list : {&report.left, &report.unfinished, &report.stuck})
    for (const auto& [account, why] : *list)
      if (obstacles.size() < obstacles_max)
        obstacles.push_back(
            fmt::format("account {}{}: {}", account.text(), list == &report.stuck ? " is stuck" : "", why));
  for (const auto& [name, count] : report.lagging)
    obstacles.push_back(fmt::format("this validator still lists {} accounts that did not move there", count));
  return obstacles;
}

class SweepDuty {
 public:
  explicit SweepDuty(Healer& healer) : healer_(healer) {}

  Task<Healer::Step> run(Reach reach) {
    const Network& newest = quorum_.network();
    const bool must_wait = reach == Reach::unhosted && has_hosted_peers();
    if (const auto last = last_epoch_of(newest, own_.info().public_key)) co_return co_await retire(*last, must_wait);
    if (std::exchange(status().may_stop, std::nullopt)) healer_.status_changed();  // it has a seat again
    if (newest.epoch == first_epoch || !newest.committee.is_member(own_.info().public_key))
      co_return Healer::Step::done;
    if (!published_) {
      auto stored = co_await ledger::read_progress(healer_.parts().store);
      if (!stored) co_return Healer::Step::waiting;
      published_ = progress_ = std::move(*stored);
      note_swept();
    }
    Healer::Step step = Healer::Step::done;
    if (progress_.swept < newest.epoch || !progress_.awaited.empty()) step = co_await sweep(must_wait);
    if (progress_ == *published_) co_return step;
    const auto change = [this](HealerProgress& stored) {
      stored.swept = progress_.swept;
      stored.awaited = progress_.awaited;
    };
    if (!co_await publish_progress(healer_.parts(), change)) co_return Healer::Step::waiting;
    published_ = progress_;
    co_return step;
  }

 private:
  [[nodiscard]] SweepStatus& status() { return healer_.status().sweep; }
  [[nodiscard]] std::uint64_t now_ms() const { return to_unix_ms(quorum_.executor().wall_now()); }

  [[nodiscard]] bool has_hosted_peers() const {
    const std::uint64_t newest = quorum_.network().epoch.value();
    for (const std::uint64_t epoch : {newest, std::max<std::uint64_t>(newest, 1) - 1})
      for (const BatchLink* member : healer_.links().members(Epoch(epoch)))
        if (net::is_http(member->validator().address())) return true;
    return false;
  }

  // ---- a member

  Task<Healer::Step> sweep(bool must_wait) {
    if (const Epoch epoch = quorum_.network().epoch; status().epoch != epoch) {
      log::info("healer", "sweeping epoch {}", epoch.value());
      status() = {.swept = status().swept, .epoch = epoch, .advanced_ms = now_ms()};
      healer_.status_changed();
    }
    const bool is_paused = now_ms() < status().retry_ms && status().retry_ms - now_ms() <= sweep_pause_ms_max;
    if (must_wait || is_paused) co_return Healer::Step::waiting;

    const auto sign = [this](const std::variant<Proposal, AskedTimeout>& statement) {
      return std::visit([this](const auto& it) { return sign_as_validator(healer_.parts().call_worker, it); },
                        statement);
    };
    const auto show = [this, moved = status().moved, began = quorum_.executor().now()](const SweepReport& so_far) {
      note_progress(so_far, moved, began);
    };
    Sweeper sweeper(healer_.links(), own_,
                    {.at_once = healer_accounts_at_once,
                     .member = MemberSigner(own_.info().public_key, sign),
                     .progress = show,
                     .swept = progress_.swept});
    co_return note_end(co_await sweeper.run());
  }

  // A repeated listing is no progress, nor is a repeated migration that the validator refuses.
  void note_progress(const SweepReport& report, std::uint64_t moved_before, MonotonicTime began) {
    SweepStatus& its = status();
    const auto percent = static_cast<std::uint8_t>(std::min(report.share_done * 100, 99.0));
    const std::uint64_t moved = moved_before + report.moved;
    const bool has_moved = !refuses_ && std::exchange(its.moved, moved) != moved;
    if (its.swept >= its.epoch || (!has_moved && (its.failures > 0 || percent == its.percent))) return;
    its.percent = percent;
    its.advanced_ms = now_ms();
    const std::chrono::duration<double> elapsed = quorum_.executor().now() - began;
    if (percent > 0) its.seconds_left = static_cast<std::uint64_t>(elapsed.count() * (1 / report.share_done - 1));
    healer_.status_changed();
  }

  Healer::Step note_end(const SweepReport& report) {
    SweepStatus& its = status();
    its.stuck = report.stuck.size();
    its.obstacles = obstacles_in(report);
    its.seconds_left.reset();
    if (report.is_swept()) {
      if (progress_.swept < report.epoch)
        log::info("healer", "epoch {} is swept: this validator has migrated {} accounts, and {} are stuck",
                  report.epoch.value(), its.moved, its.stuck);
      progress_.swept = its.epoch = report.epoch;
      progress_.awaited.assign(report.awaited.begin(), report.awaited.end());
      its.percent = 100;
      its.advanced_ms = 0;
    } else if (its.failures == 0 && !its.obstacles.empty()) {
      log::warning("healer", "the sweep of epoch {} is incomplete: {}", report.epoch.value(), its.obstacles.front());
    }
    refuses_ = !report.lagging.empty();
    const bool is_done = report.is_swept() && report.awaited.empty();
    const bool has_advanced = !refuses_ && report.moved + report.finished + report.ended > 0;
    const std::uint64_t pause_ms = std::min(sweep_pause_ms_min << std::min(its.failures, 16U), sweep_pause_ms_max);
    its.failures = is_done || has_advanced ? 0 : its.failures + 1;
    its.retry_ms = its.failures == 0 ? 0 : now_ms() + pause_ms;
    note_swept();
    if (is_done && progress_.swept == quorum_.network().epoch) return Healer::Step::done;
    return its.failures == 0 ? Healer::Step::advanced : Healer::Step::waiting;
  }

  void note_swept() {
    status().swept = std::max(status().swept, progress_.swept);
    healer_.lag().state().set_swept(status().swept);
    healer_.status_changed();
  }

  // ---- an outgoing validator

  Task<Healer::Step> retire(Epoch last, bool must_wait) {
    if (status().may_stop == true) co_return Healer::Step::done;
    if (!status().may_stop) {
      status() = {.swept = status().swept, .may_stop = false, .obstacles = {"the members have not reported a sweep"}};
      healer_.status_changed();
    }
    if (must_wait) co_return Healer::Step::waiting;
    QuorumDriver& members = quorum_.in(quorum_.network().epoch);
    const Reports reports = co_await ask_reports(members, /*fresh=*/false);
    std::vector<std::string> obstacles = obstacles_to_stopping(members.network(), last, reports);
    obstacles.resize(std::min(obstacles.size(), obstacles_max));
    const bool has_advanced = obstacles.size() < status().obstacles.size();
    status().may_stop = obstacles.empty();
    status().obstacles = std::move(obstacles);
    healer_.status_changed();
    if (status().may_stop == false) co_return has_advanced ? Healer::Step::advanced : Healer::Step::waiting;
    log::info("healer", "this validator may stop: it has left the committee, and all members have swept");
    co_return Healer::Step::done;
  }

  Healer& healer_;
  QuorumDriver& quorum_ = healer_.parts().quorum;
  ValidatorConnection& own_ = healer_.parts().own;
  HealerProgress progress_;
  std::optional<HealerProgress> published_;  // empty until it is read from the store
  bool refuses_ = false;                     // after the last sweep, the validator still listed migrated accounts
};

}  // namespace

void add_sweep_duty(Healer& healer) {
  healer.add_duty([duty = std::make_shared<SweepDuty>(healer)](Reach reach) { return duty->run(reach); });
}

}  // namespace zef::migration
