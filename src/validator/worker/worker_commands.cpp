// The commands and reports of the internal port, for controllers, operators and the moves of other workers.
#include "base/log.h"
#include "base/overload.h"
#include "ledger/external_key.h"
#include "worker/state/lost_votes_record.h"
#include "worker/worker.h"

namespace zef::worker {
namespace {

using namespace protocol;

std::uint64_t microseconds(Duration time) { return static_cast<std::uint64_t>(time / std::chrono::microseconds(1)); }

Duration freshness_of(const AskHealth& ask) {
  constexpr std::uint64_t limit_ms = Duration::max() / std::chrono::milliseconds(1);
  if (ask.fresh_ms >= limit_ms) return Duration::max();
  return std::chrono::milliseconds(ask.fresh_ms);
}

}  // namespace

void Worker::on_command(Caller caller, PeerRequest request) {
  const auto answer = [&](const auto& what) { requests_.respond_to_peer(caller, codec::encode(what)); };
  constexpr const char* not_serving = "the worker is starting or draining";
  std::visit(
      Overload{[](DeliverEffects&) { ZEF_CHECK(false); },  // RequestServer keeps these
               [&](AskReport&) { answer(report()); }, [&](Reserved&) { answer(CommandAnswer{"no such request"}); },
               [&](AskHealth& ask) {
                 if (ask.from_leader) leader_asked_ = world_.executor.now();
                 scope_.spawn(answer_when_done(caller, check_health(freshness_of(ask))));
               },
               [&](Give& give) {
                 if (!serving_) return answer(CommandAnswer{not_serving});
                 answer(CommandAnswer{});
                 scope_.spawn(give_asked({give.shards.begin(), give.shards.end()}, give.to));
               },
               [&](Retire& retire) {
                 if (!serving_) return answer(CommandAnswer{not_serving});
                 moves_->retire(retire.away);
                 answer(CommandAnswer{});
               },
               [&](LookAtMap&) {
                 directory_.refresh_soon();
                 answer(CommandAnswer{});
               },
               [&](Fence& fence) {
                 if (fence.worker == self_.id)
                   stop_at_once({ErrorKind::fenced,
                                 "a controller has failed this worker over, because it cannot write to the store"});
               },
               [&](Scrub&) {
                 if (!serving_) return answer(CommandAnswer{not_serving});
                 scrub_soon();
                 answer(CommandAnswer{});
               },
               [&](SignForHealer& sign) {
                 if (!serving_) return answer(HealerSignature{not_serving});
                 scope_.spawn(answer_when_done(caller, sign_for_healer(std::move(sign.statement))));
               },
               [&](AdoptEpoch& adopt) {
                 if (!serving_) return answer(CommandAnswer{not_serving});
                 scope_.spawn(answer_when_done(caller, adopt_epoch(std::move(adopt.approval))));
               },
               [&](Take& take) {
                 if (!serving_) return answer(TakeAnswer{not_serving});
                 scope_.spawn(answer_when_done(caller, moves_->prepare(std::move(take))));
               },
               [&](HandedOver& handed) {
                 if (!serving_) return answer(HandedOverAnswer{});
                 scope_.spawn(answer_when_done(caller, moves_->receive(std::move(handed))));
               }},
      request);
}

Task<WorkerHealth> Worker::check_health(Duration fresh_for) {
  if (serving_ && !stopped_ && fresh_for != Duration::max()) co_await health_.check(fresh_for);
  co_return WorkerHealth{.worker = self_.id,
                         .clock_ms = microseconds(world_.executor.wall_now().time_since_epoch()) / 1000,
                         .leader_silent_ms = microseconds(world_.executor.now() - leader_asked_) / 1000,
                         .faults = faults()};
}

template <class T>
Task<> Worker::answer_when_done(Caller caller, Task<T> task) {
  const T answer = co_await std::move(task);
  if (!stopped_) requests_.respond_to_peer(caller, codec::encode(answer));
}

Task<HealerSignature> Worker::sign_for_healer(HealerStatement statement) {
  const Hash leaf = std::visit([this](const auto& it) { return signing_leaf(network_.id, it); }, statement);
  auto signature = co_await ledger::sign_leaf(health_, network_.id, leaf);
  if (!signature) co_return HealerSignature{signature.error().message};
  co_return HealerSignature{std::move(*signature)};
}

Task<CommandAnswer> Worker::adopt_epoch(Approval approval) {
  const auto adopted = co_await report_keeper_.adopt(std::move(approval));
  co_return CommandAnswer{adopted ? "" : adopted.error().message};
}

Task<> Worker::give_asked(std::vector<ShardId> ids, ledger::WorkerId to) {
  const auto given = co_await moves_->give(std::move(ids), to);
  if (!given && given.error().kind == ErrorKind::refused)  // a repeated or outdated command
    log::debug("worker", "{} refused to move shards: {}", options_.name, given.error().message);
  else if (!given)
    log::warning("worker", "{} failed to move shards: {}", options_.name, given.error().message);
}

LoadReport Worker::report() {
  LoadReport out;
  out.worker = self_.id;
  out.name = options_.name;
  out.counter = ++reports_;
  out.millicores = static_cast<std::uint64_t>(options_.cores * 1000);
  out.queries_max = options_.queries_max;
  if (options_.usage) {
    const WorkerOptions::Usage usage = options_.usage();
    out.cpu_us = microseconds(usage.cpu);
    out.memory_bytes = usage.memory_bytes;
    out.store = usage.store;
  }
  out.answered = ticks().queries;
  if (checkpointer_) out.checkpoints = checkpointer_->metrics().objects;
  if (log_) {
    out.backlog_bytes = log_->backlog_bytes();
    out.backlog_us = microseconds(log_->waiting());
    out.flush_us = microseconds(log_->flush_interval());
  }
  if (moves_) {
    out.leaving = static_cast<std::uint32_t>(moves_->leaving_count());
    out.draining = moves_->draining();
    out.retiring = moves_->retiring();
  }
  shards_.for_each([&](ShardId id, const ServedShard& owned) {
    out.shards.push_back({id, owned.epoch, owned.work, owned.shard.account_count()});
  });
  return out;
}

}  // namespace zef::worker
