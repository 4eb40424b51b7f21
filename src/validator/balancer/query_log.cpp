#include "balancer/query_log.h"

#include "balancer/route.h"
#include "protocol/log_facts.h"
#include "protocol/probes.h"

namespace zef::balancer {

using namespace protocol;

void QueryLog::answered(ByteView query, ByteView answer, Duration time, const std::string& worker) {
  const bool refused = is_refusal(answer);
  const bool debug = log::enabled(log::Level::debug);
  if (!refused && time < slow_from && !debug) [[likely]]
    return;
  if (!log::enabled(log::Level::warning)) return;
  const auto decoded = codec::decode<Answer>(answer);
  const auto* refusal = decoded ? std::get_if<Refused>(&*decoded) : nullptr;
  // Every controller of the network sends a probe every 10 s.
  if (refusal && !debug && std::holds_alternative<WrongEpoch>(refusal->why))
    if (const auto asked = codec::decode<Query>(query); asked && is_probe(*asked)) return;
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
