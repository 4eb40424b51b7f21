#include "store/conformance_probe.h"

#include <fmt/core.h>

#include <array>
#include <vector>

#include "base/parallel.h"
#include "store/errors.h"

namespace zef::store {
namespace {

constexpr std::size_t creators = 32;

std::unexpected<Error> broken(std::string_view what) {
  return fail(
      ErrorKind::refused,
      fmt::format("the store ignores conditional writes; votes would not be safe on it ({}). Upgrade the store to a "
                  "release with put-if-absent and put-if-match, or use Amazon S3, Azure, Google Cloud, Ceph or "
                  "SeaweedFS (docs/operate/object-stores.md)",
                  what));
}

std::unexpected<Error> not_asked(StoreError error) {
  error.message = fmt::format("could not check the store: {}", error.message);
  return std::unexpected(to_error(std::move(error)));
}

template <class T>
Task<void> keep(Task<T> call, T& out) {
  out = co_await std::move(call);
}

// Starts all calls before any of them is waited for.
template <class T>
Task<std::vector<T>> race(Executor& executor, std::vector<Task<T>> calls) {
  std::vector<T> outcomes(calls.size());
  co_await in_parallel(executor, calls.size(), calls.size(),
                       [&](std::size_t i) { return keep(std::move(calls[i]), outcomes[i]); });
  co_return outcomes;
}

// Runs the checks side by side. A broken promise is reported before any other error.
template <class... Checks>
Task<Result<void>> all_pass(Executor& executor, Checks... checks) {
  std::vector<Task<Result<void>>> calls;
  (calls.push_back(std::move(checks)), ...);
  Result<void> worst;
  for (Result<void>& outcome : co_await race(executor, std::move(calls)))
    if (!outcome && (worst || (outcome.error().kind == ErrorKind::refused && worst.error().kind != ErrorKind::refused)))
      worst = std::move(outcome);
  co_return worst;
}

// Three independent checks, each on a key of its own.
class Probe {
 public:
  Probe(ObjectStore& store, Executor& executor, Rng& rng, std::string prefix)
      : store_(store), executor_(executor), rng_(rng), prefix_(std::move(prefix)) {}

  Task<Result<void>> run() {
    // First, so that nothing is written to a bucket that would keep it as a version.
    if (const auto good = co_await store_.check_settings(); !good) co_return not_asked(good.error());
    co_return co_await all_pass(executor_, check_match_on_nothing(new_key()), check_creation(new_key()),
                                check_replacement(new_key()));
  }

 private:
  struct Version {
    Content bytes;
    Tag tag;
  };

  std::string random_hex() {
    std::array<std::uint8_t, 16> raw{};
    rng_.fill(raw);
    return to_hex(raw);
  }
  std::string new_key() { return prefix_ + "probe-" + random_hex(); }
  // Different every time, as everything that is compared and set must be.
  Content value(std::string_view what) { return content(to_bytes(fmt::format("{} {}", what, random_hex()))); }

  Task<Result<void>> check_match_on_nothing(std::string key) {
    auto outcome = co_await refuses_match(key, Tag{"no-such-version"}, "put-if-match created an object");
    if (!outcome) (void)co_await store_.del(key);
    co_return outcome;
  }

  Task<Result<void>> check_creation(std::string key) {
    ZEF_CO_TRY_ASSIGN(bool is_left, co_await outlives_deletion(key, creators));
    // A race can be so slow that a request times out, and creates the object again after its deletion.
    if (is_left) ZEF_CO_TRY_SET(is_left, co_await outlives_deletion(new_key(), 1));
    if (is_left) co_return broken("an object that was deleted can still be read");
    co_return Result<void>{};
  }

  Task<Result<bool>> outlives_deletion(std::string key, std::size_t racers) {
    ZEF_CO_TRY(co_await then_delete(key, one_creation_wins(key, racers)));
    const auto left = co_await store_.get(key);
    if (!left) co_return not_asked(left.error());
    if (*left) (void)co_await store_.del(key);
    co_return left->has_value();
  }

  Task<Result<void>> check_replacement(std::string key) { return then_delete(key, one_replacement_wins(key)); }

  Task<Result<void>> then_delete(std::string key, Task<Result<void>> check) {
    auto outcome = co_await std::move(check);
    const auto deleted = co_await store_.del(key);
    if (outcome && !deleted) co_return not_asked(deleted.error());
    co_return outcome;
  }

  // Races `count` writes, which `put` makes from their contents, and returns the only one that is `Won`.
  template <class Won, class Put>
  Task<Result<Version>> only_winner(std::size_t count, std::string_view what, Put put) {
    std::vector<Content> values;
    std::vector<std::invoke_result_t<Put, Content>> calls;
    for (std::size_t i = 0; i < count; ++i) calls.push_back(put(values.emplace_back(value(what))));
    const auto outcomes = co_await race(executor_, std::move(calls));
    std::vector<Version> winners;
    for (std::size_t i = 0; i < count; ++i) {
      if (!outcomes[i]) co_return not_asked(outcomes[i].error());
      if (const auto* won = std::get_if<Won>(&*outcomes[i])) winners.push_back({values[i], won->tag});
    }
    if (winners.size() != 1) co_return broken(fmt::format("{} of {} racing {} won", winners.size(), count, what));
    co_return std::move(winners.front());
  }

  Task<Result<Version>> create(std::string key, std::size_t count) {
    return only_winner<Created>(count, "creations of one key",
                                [this, key](Content bytes) { return store_.put_if_absent(key, std::move(bytes)); });
  }

  Task<Result<void>> one_creation_wins(std::string key, std::size_t racers) {
    ZEF_CO_TRY_ASSIGN(const auto& created, co_await create(key, racers));
    co_return co_await reads_back(key, created);
  }

  Task<Result<void>> one_replacement_wins(std::string key) {
    ZEF_CO_TRY_ASSIGN(const auto& first, co_await create(key, 1));
    const auto replace = [&](Content bytes) { return store_.put_if_match(key, std::move(bytes), first.tag); };
    ZEF_CO_TRY_ASSIGN(const auto& second, co_await only_winner<Updated>(2, "put-if-match", replace));
    ZEF_CO_TRY(co_await all_pass(executor_, refuses_match(key, first.tag, "put-if-match accepted a stale tag"),
                                 refuses_creation(key)));
    co_return co_await reads_back(key, second);  // last: a refused write must have changed nothing
  }

  Task<Result<void>> reads_back(std::string key, Version written) {
    const auto read = co_await store_.get(std::move(key));
    if (!read) co_return not_asked(read.error());
    if (!*read || (*read)->bytes != *written.bytes) co_return broken("a read after a write returned other bytes");
    if ((*read)->tag != written.tag) co_return broken("a read returned another tag");
    co_return Result<void>{};
  }

  Task<Result<void>> refuses_match(std::string key, Tag tag, std::string_view otherwise) {
    const auto outcome = co_await store_.put_if_match(std::move(key), value("stale"), std::move(tag));
    if (!outcome) co_return not_asked(outcome.error());
    if (std::holds_alternative<Updated>(*outcome)) co_return broken(otherwise);
    co_return Result<void>{};
  }

  Task<Result<void>> refuses_creation(std::string key) {
    const auto outcome = co_await store_.put_if_absent(std::move(key), value("again"));
    if (!outcome) co_return not_asked(outcome.error());
    if (std::holds_alternative<Created>(*outcome)) co_return broken("put-if-absent replaced an object");
    co_return Result<void>{};
  }

  ObjectStore& store_;
  Executor& executor_;
  Rng& rng_;
  const std::string prefix_;
};

}  // namespace

Task<Result<void>> probe(ObjectStore& store, Executor& executor, Rng& rng, std::string prefix) {
  Probe flow(store, executor, rng, std::move(prefix));
  co_return co_await flow.run();
}

}  // namespace zef::store
