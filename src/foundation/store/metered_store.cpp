#include "store/metered_store.h"

namespace zef::store {

template <class T>
Task<StoreResult<T>> MeteredStore::measure(RequestMetrics& metrics, Task<StoreResult<T>> call) {
  ++metrics.requests;
  const MonotonicTime start = clock_.now();
  auto outcome = co_await std::move(call);
  metrics.latency.add(clock_.now() - start);
  if (!outcome) {
    ++metrics.failures;
    if (outcome.error().kind == StoreErrorKind::throttled) ++metrics.throttled;
    if (outcome.error().kind == StoreErrorKind::ambiguous) ++metrics.ambiguous;
  }
  co_return outcome;
}

Task<StoreResult<PutIfAbsent>> MeteredStore::put_if_absent(std::string key, Content bytes) {
  return create(&ObjectStore::put_if_absent, std::move(key), std::move(bytes));
}

Task<StoreResult<PutIfAbsent>> MeteredStore::append(std::string key, Content bytes) {
  return create(&ObjectStore::append, std::move(key), std::move(bytes));
}

Task<StoreResult<PutIfAbsent>> MeteredStore::create(Create call, std::string key, Content bytes) {
  metrics_.bytes_written += bytes->size();
  auto outcome = co_await measure(metrics_.put, ((*inner_).*call)(std::move(key), std::move(bytes)));
  if (outcome && std::holds_alternative<Exists>(*outcome)) ++metrics_.put.refused;
  co_return outcome;
}

Task<StoreResult<PutIfMatch>> MeteredStore::put_if_match(std::string key, Content bytes, Tag tag) {
  metrics_.bytes_written += bytes->size();
  auto outcome = co_await measure(metrics_.put, inner_->put_if_match(std::move(key), std::move(bytes), std::move(tag)));
  if (outcome && std::holds_alternative<Mismatch>(*outcome)) ++metrics_.put.refused;
  co_return outcome;
}

Task<StoreResult<std::optional<Object>>> MeteredStore::get(std::string key, std::optional<Range> range) {
  auto outcome = co_await measure(metrics_.get, inner_->get(std::move(key), range));
  if (outcome && *outcome) metrics_.bytes_read += (*outcome)->bytes.size();
  co_return outcome;
}

Task<StoreResult<std::monostate>> MeteredStore::del(std::string key) {
  return measure(metrics_.del, inner_->del(std::move(key)));
}

Task<StoreResult<std::vector<std::string>>> MeteredStore::list(std::string prefix, std::string start_after,
                                                               std::size_t limit) {
  return measure(metrics_.list, inner_->list(std::move(prefix), std::move(start_after), limit));
}

}  // namespace zef::store
