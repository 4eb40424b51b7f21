#include "sim/bucket.h"

#include <utility>

#include "ledger/anchor/anchor.h"
#include "store/errors.h"

namespace zef::sim {

using store::Content;
using store::Object;
using store::PutIfAbsent;
using store::PutIfMatch;
using store::Range;
using store::StoreErrorKind;
using store::StoreResult;
using store::Tag;

Bucket::Fault Bucket::draw(bool writes) {
  std::uint64_t point = rng_.pick(1'000'000);
  const auto hits = [&point](std::uint64_t chance) {
    if (point < chance) return true;
    point -= chance;
    return false;
  };
  Fault fault = Fault::none;
  if (hits(fault_rates_.lost_before))
    fault = Fault::lost_before;
  else if (hits(fault_rates_.lost_after))
    fault = Fault::lost_after;
  else if (hits(fault_rates_.late))
    fault = writes ? Fault::late : Fault::lost_before;
  else if (hits(fault_rates_.throttled))
    fault = Fault::throttled;
  else if (hits(fault_rates_.unavailable))
    fault = Fault::unavailable;
  if (fault != Fault::none) ++faults_;
  return fault;
}

Bucket::Fault Bucket::fault_for(const SimExecutor& process, bool of_anchor, bool writes) {
  if (cut_off_.contains(&process)) return Fault::lost_before;
  if (of_anchor && writes && denied_.contains(&process)) return Fault::denied;
  if (of_anchor && anchor_outage_ >= (writes ? Outage::writes : Outage::all)) return Fault::unavailable;
  return draw(writes);
}

class BucketStore final : public store::ObjectStore {
 public:
  BucketStore(Bucket& bucket, SimExecutor& process) : bucket_(bucket), process_(process) {}

  Task<StoreResult<PutIfAbsent>> put_if_absent(std::string key, Content bytes) override {
    const bool of_anchor = key.starts_with(ledger::anchor_prefix);
    return call<PutIfAbsent>(
        of_anchor,
        [bucket = &bucket_, key = std::move(key), bytes = std::move(bytes)] {
          auto outcome = bucket->written(key, bucket->state_->put_if_absent(key, bytes));
          if (outcome && std::holds_alternative<store::Created>(*outcome) && bucket->on_created_)
            bucket->on_created_(key, *bytes);
          return outcome;
        },
        true);
  }
  Task<StoreResult<PutIfMatch>> put_if_match(std::string key, Content bytes, Tag tag) override {
    const bool of_anchor = key.starts_with(ledger::anchor_prefix);
    return call<PutIfMatch>(
        of_anchor,
        [bucket = &bucket_, key = std::move(key), bytes = std::move(bytes), tag = std::move(tag)] {
          return bucket->written(key, bucket->state_->put_if_match(key, bytes, tag));
        },
        true);
  }
  Task<StoreResult<std::optional<Object>>> get(std::string key, std::optional<Range> range) override {
    const bool of_anchor = key.starts_with(ledger::anchor_prefix);
    return call<std::optional<Object>>(
        of_anchor, [bucket = &bucket_, key = std::move(key), range] { return bucket->state_->get(key, range); }, false);
  }
  Task<StoreResult<std::monostate>> del(std::string key) override {
    const bool of_anchor = key.starts_with(ledger::anchor_prefix);
    return call<std::monostate>(
        of_anchor, [bucket = &bucket_, key = std::move(key)] { return bucket->written(key, bucket->state_->del(key)); },
        true);
  }
  Task<StoreResult<std::vector<std::string>>> list(std::string prefix, std::string start_after,
                                                   std::size_t limit) override {
    const bool of_anchor = prefix.starts_with(ledger::anchor_prefix);
    return call<std::vector<std::string>>(
        of_anchor,
        [bucket = &bucket_, prefix = std::move(prefix), start_after = std::move(start_after), limit] {
          return bucket->state_->list(prefix, start_after, limit);
        },
        false);
  }

 private:
  template <class T, class Act>
  Task<StoreResult<T>> call(bool of_anchor, Act act, bool writes) {
    co_return co_await from_callback<StoreResult<T>>([this, &act, of_anchor, writes](auto done) {
      const Bucket::Fault fault = bucket_.fault_for(process_, of_anchor, writes);
      const BucketFaultRates& fault_rates = bucket_.fault_rates_;
      const Duration there = bucket_.rng_.between(fault_rates.delay_min, fault_rates.delay_max) / 2;
      const Duration back = bucket_.rng_.between(fault_rates.delay_min, fault_rates.delay_max) / 2;
      const Duration late = bucket_.rng_.between(fault_rates.late_min, fault_rates.late_max);
      const auto reply = [process = &process_, back](auto call_back, StoreResult<T> outcome) {
        process->after(back, [call_back = std::move(call_back), outcome = std::move(outcome)]() mutable {
          call_back(std::move(outcome));
        });
      };
      using Done = decltype(done);
      const auto arrive = [act, fault, reply](Done call_back) {
        const auto error = [&](StoreErrorKind kind, const char* what) {
          reply(std::move(call_back), store::store_fail(kind, what));
        };
        switch (fault) {
          case Bucket::Fault::none: return reply(std::move(call_back), act());
          case Bucket::Fault::throttled: return error(StoreErrorKind::throttled, "simulated: slow down");
          case Bucket::Fault::unavailable: return error(StoreErrorKind::unavailable, "simulated: nobody there");
          case Bucket::Fault::denied: return error(StoreErrorKind::denied, "simulated: access denied");
          case Bucket::Fault::lost_after: (void)act(); break;
          case Bucket::Fault::lost_before:
          case Bucket::Fault::late: break;
        }
        error(StoreErrorKind::ambiguous, "simulated: no answer");
      };
      if (fault == Bucket::Fault::late) bucket_.machine_.after(there + late, [act] { (void)act(); });
      bucket_.machine_.after(there, [arrive, done = std::move(done)]() mutable { arrive(std::move(done)); });
    });
  }

  Bucket& bucket_;
  SimExecutor& process_;
};

std::unique_ptr<store::ObjectStore> Bucket::open(SimExecutor& process) {
  return std::make_unique<BucketStore>(*this, process);
}

}  // namespace zef::sim
