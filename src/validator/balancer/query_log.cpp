#include "balancer/query_log.h"

#include <limits>

#include "balancer/route.h"
#include "protocol/log_facts.h"

namespace zef::balancer {

using namespace protocol;

namespace {

// Every controller of the network sends one every 10 s, to learn whether this validator votes (client/quorum/survey.cpp).
bool is_vote_probe(ByteView query) {
  const auto decoded = codec::decode<Query>(query);
  const auto* ask = decoded ? std::get_if<AskStanding>(&*decoded) : nullptr;
  return ask != nullptr && ask->epoch.value() == std::numeric_limits<std::uint64_t>::max();
}

}  // namespace

void QueryLog::answered(ByteView query, ByteView answer, Duration time, const std::string& worker) {
  const bool refused = is_refusal(answer);
  const bool debug = log::enabled(log::Level::debug);
  if (!refused && time < slow_from && !debug) [[likely]]
    return;
  if (!log::enabled(log::Level::warning)) return;
  const auto decoded = codec::decode<Answer>(answer);
  const auto* refusal = decoded ? std::get_if<Refused>(&*decoded) : nullptr;
  if (refusal && !debug && std::holds_alternative<WrongEpoch>(refusal->why) && is_vote_probe(query)) return;
  const std::string kind = refusal ? fmt::format("query refused: {}", name_of(refusal->why)) : "slow answer";
  // An unserved shard is the validator's fault, not the client's.
  const bool nobody = refusal && std::holds_alternative<Unavailable>(refusal->why);
  const log::Level level = nobody ? log::Level::warning : log::Level::info;
  if (!debug && digest_.only_counts(kind)) return digest_.write(level, kind, {});
  LogFacts facts = facts_of_query(network_ ? &*network_ : nullptr, query);
  if (decoded && !refusal) facts.emplace_back("answer", name_of(*decoded));
  if (refusal) facts.emplace_back("why", describe(refusal->why));
  facts.emplace_back("ms", std::chrono::duration_cast<std::chrono::milliseconds>(time).count());
  if (!worker.empty()) facts.emplace_back("worker", worker);
  if (!refused && time < slow_from) return log::write(log::Level::debug, "balancer", "answered", facts);
  digest_.write(level, kind, std::move(facts));
}

}  // namespace zef::balancer
