// Fixture for tests of accounts between epochs.
#pragma once

#include "protocol/testing/fixture.h"
#include "protocol/votes.h"
#include "shard/caused_effects.h"
#include "shard/shard.h"
#include "shard/testing/must.h"

namespace zef::shard::testing {

using namespace protocol::testing;

// Four validators with the shard of one account, whose records are replayed after each step.
struct FourValidators {
  TestNetwork net{{.fees = {.base = 1}}};
  Chain alice{net, 0};
  const ShardId id = shard_of(alice.account());
  std::vector<Shard> shards = make_shards();
  std::vector<std::vector<Record>> logs{4};
  RootCaches caches = test_caches();

  [[nodiscard]] Shard make_shard() const {
    Shard shard(id, net.network());
    shard.apply_genesis(net.genesis(), genesis_by_shard(net.genesis())[id.value()]);
    return shard;
  }
  [[nodiscard]] std::vector<Shard> make_shards() const {
    std::vector<Shard> made;
    for (int i = 0; i < 4; ++i) made.push_back(make_shard());
    return made;
  }
  ShardOutput took(std::size_t at, ShardOutput outcome) {
    for (const Record& record : outcome.records) logs[at].push_back(record);
    Shard again = make_shard();
    for (const Record& record : logs[at]) must(again.replay(record).has_value());
    must(again.digest() == shards[at].digest());
    Shard loaded(id, net.network());
    must(loaded.load(make_copy(at).take_whole().bytes).has_value());
    must(loaded.digest() == shards[at].digest());
    return outcome;
  }
  [[nodiscard]] Shard make_copy(std::size_t at) const {
    Shard copy = make_shard();
    for (const Record& record : logs[at]) must(copy.replay(record).has_value());
    return copy;
  }

  [[nodiscard]] Request request(Operation operation, std::uint64_t epoch) const {
    Request made = alice.peek(std::move(operation));
    made.epoch = Epoch(epoch);
    return made;
  }
  ShardOutput order(std::size_t at, const Request& request) {
    return took(at, shards[at].handle(net.verified(net.order(request, alice.key()))));
  }
  ShardOutput execute(std::size_t at, const Proof& proof) { return took(at, shards[at].execute(net.verified(proof))); }
  [[nodiscard]] Proof certified(const Request& request, std::uint64_t epoch) const {
    return {.account = request.account,
            .earlier = {},
            .certificate = net.certificate(value_of(request, Epoch(epoch))),
            .lock = {}};
  }
  [[nodiscard]] std::optional<SignedStanding> leave(std::size_t at, std::uint64_t epoch) {
    const ShardOutput outcome = took(at, shards[at].leave(alice.account(), Epoch(epoch)));
    const auto* standing = std::get_if<Standing>(&outcome.answer);
    if (standing == nullptr) return std::nullopt;
    return SignedStanding{*standing, ValidatorIndex(static_cast<std::uint16_t>(at)),
                          net.sign(*standing, net.validator_key(at, Epoch(epoch)))};
  }
  // The epoch that an account stands in as soon as that shard's effects have opened it.
  [[nodiscard]] Epoch begun_in(std::size_t at, const Uid& child) const { return home_of(at, child).votes_in(child); }
  // The child's shard with those effects applied.
  [[nodiscard]] Shard home_of(std::size_t at, const Uid& child) const {
    Shard to(shard_of(child), net.network());
    CausedEffects caused(net.network().id);
    static_cast<void>(to.receive(VerifiedEffects::of_neighbour(shards[at], to.id(), 100, 100, caused)));
    return to;
  }
  // What a validator that lies signs for the account's first number.
  [[nodiscard]] SignedStanding lie(std::size_t at, const std::vector<Request>& named, std::uint64_t epoch = 0) const {
    Standing standing{alice.account(), Epoch(epoch), SequenceNumber(0), alice.head(), {}};
    for (const Request& request : named) standing.pending.push_back(net.order(request, alice.key()));
    return {standing, ValidatorIndex(static_cast<std::uint16_t>(at)),
            net.sign(standing, net.validator_key(at, Epoch(epoch)))};
  }
  ShardOutput enter(std::size_t at, const std::vector<std::size_t>& who, std::uint64_t from = 0) {
    std::vector<SignedStanding> standings;
    for (const std::size_t one : who) standings.push_back(leave(one, from).value());
    return show(at, standings);
  }
  ShardOutput show(std::size_t at, const std::vector<SignedStanding>& standings) {
    const auto verified = VerifiedStandings::check(net.network(), caches, alice.account(), standings);
    must(verified.has_value());
    return took(at, shards[at].enter(*verified));
  }
};

}  // namespace zef::shard::testing
