#include "sim/false_lister.h"

#include "sim/generator.h"

namespace zef::sim {

using namespace protocol;

FalseLister::FalseLister(Schedule& schedule, Network& network, SimRng rng, const protocol::Network& rules,
                         const Validator& validator, Lie lie)
    : rng_(rng),
      rules_(rules),
      validator_(validator),
      lie_(lie),
      process_(schedule.make_process()),
      transport_(network.transport(process_, validator.sites().back())),
      inner_(process_, *transport_, validator.inner_address()),
      server_(process_, *transport_, {.on_call = [this](net::ConnectionId connection, std::uint64_t id, ByteView body) {
                scope_.spawn(serve(connection, id, to_bytes(body)));
              }}) {
  const auto listening = server_.listen(validator.address());
  ZEF_CHECK(listening);
}

Task<> FalseLister::serve(net::ConnectionId connection, std::uint64_t id, Bytes body) {
  auto query = codec::decode<Query>(body);
  if (auto* wrapped = query ? std::get_if<QueryAsPeer>(&*query) : nullptr) query = plain(std::move(wrapped->query));
  const auto* asked = query ? std::get_if<QueryChanges>(&*query) : nullptr;
  if (asked != nullptr && lie_ == Lie::repeats) {
    QueryChanges from_zero = *asked;
    for (ShardCursor& cursor : from_zero.cursors) cursor.since = 0;
    body = codec::encode(Query(std::move(from_zero)));
  }
  const auto response = co_await inner_.call(body, std::chrono::seconds(10));
  auto answer = response ? codec::decode<Answer>(*response).value_or(Refused{}) : Answer(Refused{Unavailable{}});
  if (auto* all = std::get_if<ChangesPages>(&answer); all != nullptr && asked != nullptr) {
    std::map<ShardId, const ShardCursor*> cursors;
    for (const ShardCursor& cursor : asked->cursors) cursors.emplace(cursor.shard, &cursor);
    for (auto& [page, signature] : all->pages) {
      page.query = hash_of(*asked);
      for (ShardChanges& changes : page.shards) falsify(changes, *cursors.at(changes.shard));
      signature = sign_value(rules_.id, validator_.key(), page);
    }
    if (lie_ == Lie::drips) co_await sleep_for(process_, std::chrono::seconds(5));
  }
  server_.respond(connection, id, codec::encode(answer));
}

void FalseLister::falsify(ShardChanges& changes, const ShardCursor& cursor) {
  if (changes.count == 0) return;
  switch (lie_) {
    case Lie::invents:
      for (ChangedAccount& entry : changes.accounts)
        entry.next = SequenceNumber(entry.next.value() + rng_.between(0, 2));
      break;
    case Lie::omits: changes.accounts.clear(); break;
    case Lie::repeats: changes.count = rng_.between(0, changes.count - 1); break;
    case Lie::drips:
      changes.accounts.clear();
      changes.more_after = Uid::genesis(cursor.after ? cursor.after->parts().front() + 1 : 0);
      break;
  }
}

}  // namespace zef::sim
