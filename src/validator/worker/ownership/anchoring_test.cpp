// What the anchor detects: stale objects, lost slots and restored backups.
#include "worker/ownership/anchoring.h"

#include "ledger/anchor/rollback.h"
#include "ledger/identity/formats.h"
#include "ledger/map/map_objects.h"
#include "ledger/objects/objects.h"
#include "ledger/ownership/fencing.h"
#include "ledger/ownership/ownership.h"
#include "ledger/wal/segment.h"
#include "worker/state/lost_votes_record.h"
#include "worker/testing/anchored_workers.h"

namespace zef::worker {
namespace {

struct Anchor : testing::AnchoredWorkers {
  // The response of the worker at this address, if it comes within two seconds.
  std::optional<protocol::Answer> answer_soon(const net::Address& worker, std::uint64_t amount) {
    const auto transport = validator.transport().transport();
    net::RpcClient client(executor, *transport, worker);
    const auto bytes = run(client.call(codec::encode(order(amount)), std::chrono::seconds(2)));
    return bytes ? std::optional(codec::decode<protocol::Answer>(*bytes).value()) : std::nullopt;
  }
  bool votes_soon(const net::Address& worker, std::uint64_t amount) {
    const auto answer = answer_soon(worker, amount);
    return answer && std::holds_alternative<protocol::Voted>(*answer);
  }
  void cut_off_anchor() { anchor.fail_all(store::StoreError{store::StoreErrorKind::unavailable, "unreachable"}); }
  void fail_over(ledger::WorkerId victim, ledger::WorkerId new_owner) {
    ASSERT_TRUE(run(ledger::fail_over(executor, joined, rng, new_owner, victim,
                                      [new_owner](protocol::ShardId) { return new_owner; })));
  }
  std::uint64_t anchored_epoch() { return run(ledger::read_owners(joined))->value.shards[shard.value()].epoch; }
};

TEST_F(Anchor, a_stale_group_blocks_only_its_shards_however_often_it_changes_owner) {
  validator.start_all();
  const Bytes old = get(group);
  validator.start(home);
  ASSERT_TRUE(votes(5));
  crash_all();
  put(group, old);
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(validator.start(home).shard_count(), 512 - ledger::group_size);
    expect_blocked_by(group);
  }
  EXPECT_EQ(validator.find(home)->faults().at(0).cause, "damage");
}

TEST_F(Anchor, a_map_that_grows_back_to_the_same_owner_and_epoch_is_still_stale) {
  validator.start_all();
  const Bytes old = get(group);
  const ledger::WorkerId victim = entry().owner, new_owner = validator.find(other)->id();
  validator.crash(home);
  fail_over(victim, new_owner);
  pass(5);
  ASSERT_TRUE(votes(5));
  crash_all();
  put(group, old);
  fail_over(victim, new_owner);
  validator.start(other);
  expect_blocked_by(group);
}

TEST_F(Anchor, a_giver_blocks_a_shard_whose_move_the_map_has_lost) {
  validator.start_all();
  const Bytes old = get(group);
  ASSERT_TRUE(run(validator.find(home)->give({shard}, validator.find(other)->id())));
  ASSERT_TRUE(votes(5));
  validator.crash(other);
  put(group, old);
  pass(5);
  expect_blocked_by(group);
}

TEST_F(Anchor, an_entry_from_before_a_trim_is_stale) {
  validator.options().garbage_grace = std::chrono::seconds(4);
  validator.start_all();
  const Bytes old = get(group);
  pay_times(200);
  pass(60);
  ASSERT_GT(run(ledger::read_head(joined, entry().owner))->value.trim, 0U);
  crash_all();
  put(group, old);
  validator.start_all();
  expect_blocked_by(group);
}

TEST_F(Anchor, a_lost_last_slot_blocks_until_it_is_restored) {
  validator.options().checkpoints.every = Duration::zero();
  validator.start_all();
  ASSERT_TRUE(votes(5));
  const std::string slot = ledger::slot_key(entry().owner, validator.find(home)->slots_confirmed() - 1);
  const Bytes bytes = get(slot);
  pass(5);
  validator.crash(home);
  lose(slot);
  fail_over(entry().owner, validator.find(other)->id());
  pass(5);
  expect_blocked_by(slot);
  EXPECT_TRUE(validator.account(on_other_worker()));
  put(slot, bytes);
  pass(61);
  expect_vote_remembered();
  EXPECT_TRUE(validator.find(other)->faults().empty());
}

// Whether the worker logs anything between the loss and its stop.
struct LostWrites : Anchor, ::testing::WithParamInterface<bool> {};
INSTANTIATE_TEST_SUITE_P(Logs, LostWrites, ::testing::Bool());

TEST_P(LostWrites, are_repaired_from_memory_by_an_orderly_stop) {
  validator.options().checkpoints.every = std::chrono::seconds(1);
  validator.start(home);
  pass(5);
  const Backup old = back_up();
  pay_times(1);
  pass(5);
  if (!GetParam()) ASSERT_TRUE(votes(5));
  pass(5);
  restore(old);
  if (GetParam()) ASSERT_TRUE(votes(5));
  stop(home);
  EXPECT_TRUE(run(ledger::check_not_rolled_back(executor, joined)));
  validator.start(home);
  expect_vote_remembered();
}

TEST_F(Anchor, a_later_segment_proves_a_slot_that_the_watermark_lacks) {
  validator.start_all();
  pay_times(1);
  const ledger::WorkerId worker = entry().owner;
  const std::string slot = ledger::slot_key(worker, validator.find(home)->slots_confirmed());
  pay_times(1);
  ASSERT_TRUE(votes(5));
  crash_all();
  ASSERT_TRUE(run(anchor.del(ledger::watermark_key(worker))));
  lose(slot);
  const auto started = validator.try_start(home);
  ASSERT_FALSE(started);
  EXPECT_THAT(started.error().message, ::testing::HasSubstr(slot));
}

TEST_F(Anchor, a_restored_backup_is_refused_unchanged_and_the_right_store_still_serves) {
  validator.start_all();
  const Backup old = back_up();
  validator.start(home);
  ASSERT_TRUE(votes(5));
  crash_all();
  const Backup right = back_up();
  restore(old);
  const auto checked = run(ledger::check_not_rolled_back(executor, joined));
  ASSERT_FALSE(checked);
  EXPECT_EQ(checked.error().kind, ErrorKind::refused);
  EXPECT_TRUE(back_up() == old);
  restore(right);
  EXPECT_TRUE(run(ledger::check_not_rolled_back(executor, joined)));
  validator.start_all();
  expect_vote_remembered();
}

TEST_F(Anchor, a_copy_that_lacks_one_slot_of_one_worker_is_refused) {
  validator.start_all();
  const Backup old = back_up();
  const ledger::WorkerId worker = entry().owner, heir = validator.find(other)->id();
  ASSERT_TRUE(votes(5));
  pass(6);
  crash_all();
  restore(old);
  EXPECT_FALSE(run(ledger::check_not_rolled_back(executor, joined)));
  ASSERT_TRUE(run(ledger::seal_worker({&executor, joined, rng, {}}, worker)));
  EXPECT_FALSE(run(ledger::check_not_rolled_back(executor, joined))) << "a controller was still running";
  fail_over(worker, heir);
  EXPECT_FALSE(run(ledger::check_not_rolled_back(executor, joined))) << "and has finished the failover";
}

// A sealer that read the watermark before it rose takes the lost slot for the end of the WAL.
TEST_F(Anchor, a_copy_with_a_seal_in_place_of_a_lost_slot_is_refused) {
  validator.options().checkpoints.every = Duration::zero();
  validator.start_all();
  const ledger::WorkerId worker = entry().owner, heir = validator.find(other)->id();
  ASSERT_TRUE(votes(5));
  pass(6);
  const ledger::Slot last = validator.find(home)->slots_confirmed() - 1;
  crash_all();
  put(ledger::slot_key(worker, last), ledger::encode_seal({worker, ledger::WorkerId{}, last}));
  EXPECT_FALSE(run(ledger::check_not_rolled_back(executor, joined)));
  fail_over(worker, heir);
  const auto checked = run(ledger::check_not_rolled_back(executor, joined));
  ASSERT_FALSE(checked);
  EXPECT_THAT(checked.error().message, ::testing::HasSubstr(ledger::slot_key(worker, last)));
}

TEST_F(Anchor, the_checkpoint_of_a_reverted_worker_is_not_served) {
  validator.start(home);
  ASSERT_TRUE(votes(5));
  stop(home);
  const ledger::WorkerId worker = entry().owner;
  auto found = run(ledger::read_watermark(joined, worker)).value();
  ASSERT_EQ(entry().lineage.back().from, found.value.slots) << "nothing is replayed";
  found.value.prefix.value().hash.bytes[0] ^= 1U;
  ASSERT_TRUE(run(ledger::write_object(joined, ledger::watermark_key(worker), ledger::encode_watermark(found.value),
                                       found.tags[0]))
                  .value());
  const auto started = validator.try_start(home);
  ASSERT_FALSE(started);
  EXPECT_THAT(started.error().message, ::testing::HasSubstr("differs from the slot"));
}

TEST_F(Anchor, a_late_seal_in_a_slot_that_no_shard_needs_is_no_alarm) {
  validator.start(home);
  ASSERT_TRUE(votes(5));
  pass(6);
  stop(home);
  const ledger::WorkerId worker = entry().owner;
  const ledger::Slot hashed = run(ledger::read_watermark(joined, worker))->value.prefix.value().slots - 1;
  put(ledger::slot_key(worker, hashed), ledger::encode_seal({worker, ledger::WorkerId{}, hashed}));
  EXPECT_TRUE(run(ledger::check_not_rolled_back(executor, joined)));
  ASSERT_TRUE(validator.try_start(home));
  expect_vote_remembered();
}

TEST_F(Anchor, a_watermark_of_release_0_4_is_read_and_closed) {
  validator.start(home);
  ASSERT_TRUE(votes(5));
  pass(6);
  const ledger::WorkerId worker = entry().owner;
  crash_all();
  const auto found = run(ledger::read_watermark(joined, worker)).value();
  const auto released = ledger::encode_watermark({.slots = found.value.slots});
  ASSERT_EQ(released->size(), 13U);
  ASSERT_TRUE(run(ledger::write_object(joined, ledger::watermark_key(worker), released, found.tags[0])).value());
  validator.start(home);
  expect_vote_remembered();
  EXPECT_EQ(run(ledger::read_watermark(joined, worker))->value, (ledger::Watermark{found.value.slots, true}));
}

TEST_F(Anchor, a_map_that_was_read_before_the_anchor_raises_no_alarm) {
  validator.start_all();
  store::FaultyStore slow(static_cast<store::ObjectStore&>(anchor), executor, rng,
                          {.delay_min = std::chrono::seconds(2), .delay_max = std::chrono::seconds(2)});
  ledger::ExternalAnchor distant(*plain, slow);
  std::optional<Result<void>> checked;
  TaskScope scope;
  scope.spawn(ledger::await_into(ledger::check_not_rolled_back(executor, distant), checked));
  executor.advance(std::chrono::milliseconds(100));
  validator.start_all();
  executor.run_while_not([&] { return checked.has_value(); });
  EXPECT_TRUE(*checked);
}

TEST_F(Anchor, an_owner_that_wrote_nothing_since_its_checkpoint_raises_no_alarm) {
  validator.start(home);
  ASSERT_TRUE(votes(5));
  stop(home);
  const ledger::WorkerId last = entry().owner;
  validator.start(home);
  expect_vote_remembered();
  EXPECT_EQ(entry().lineage.front().worker, last);
}

TEST_F(Anchor, received_and_cancelled_moves_are_anchored_before_they_are_served) {
  validator.options().directory.period = std::chrono::minutes(1);
  validator.start_all();
  ASSERT_TRUE(run(validator.find(home)->give({shard}, validator.find(other)->id())));
  EXPECT_EQ(anchored_epoch(), 2U);
  Worker& giver = *validator.find(other);
  std::optional<Result<void>> ended;
  TaskScope scope;
  scope.spawn(ledger::await_into(giver.give({shard}, validator.find(home)->id()), ended));
  executor.run_while_not([&] { return giver.moving(); });
  validator.crash(home);
  executor.run_while_not([&] { return giver.serves(shard); });
  EXPECT_EQ(anchored_epoch(), 3U);
}

TEST_F(Anchor, a_long_outage_is_a_fault_and_further_queries_are_refused) {
  const net::Address worker = validator.start(home).client_address();
  pay_times(1);
  cut_off_anchor();
  EXPECT_FALSE(votes_soon(worker, 5));
  pass(10);
  EXPECT_THAT(validator.find(home)->faults().at(0).detail, ::testing::HasSubstr("the anchor"));
  EXPECT_TRUE(std::holds_alternative<protocol::Overloaded>(refusal_of(answer_soon(worker, 5).value())));
  anchor.fail_all(std::nullopt);
  pass(3);
  EXPECT_TRUE(votes(5));
}

struct EmptiedAnchor : Anchor, ::testing::WithParamInterface<bool> {};
INSTANTIATE_TEST_SUITE_P(Rotates, EmptiedAnchor, ::testing::Bool());

TEST_P(EmptiedAnchor, gets_no_vote_until_its_owners_are_back) {
  validator.options().rotates_watermark = GetParam();
  const Worker& worker = validator.start(home);
  pay_times(1);
  const store::Object owners = run(anchor.get(ledger::owners_key)).value().value();
  for (const std::string& key : {std::string(ledger::owners_key), ledger::watermark_key(worker.id())})
    ASSERT_TRUE(run(anchor.del(key)));
  EXPECT_FALSE(votes_soon(worker.client_address(), 5));
  ASSERT_TRUE(run(anchor.put_if_absent(ledger::owners_key, store::content(to_bytes(owners.bytes)))));
  pass(3);
  EXPECT_TRUE(votes(5));
}

TEST_F(Anchor, a_vote_is_not_repeated_after_the_store_loses_its_last_write) {
  validator.options().checkpoints.every = Duration::zero();
  for (const bool rotates : {false, true}) {
    validator.options().rotates_watermark = rotates;
    validator.start(home);
    pay_times(40);
    const Backup replica = back_up();
    ASSERT_TRUE(votes(5));
    crash_all();
    const Backup right = back_up();
    EXPECT_EQ(run(ledger::read_watermark(joined, entry().owner))->rotates, rotates);
    restore(replica);
    EXPECT_FALSE(run(ledger::check_not_rolled_back(executor, joined)));
    restore(right);
    EXPECT_TRUE(run(ledger::check_not_rolled_back(executor, joined)));
  }
}

// Release 0.5.0 reads neither a rotating watermark nor the head that goes with it.
TEST_F(Anchor, a_watermark_rotates_only_under_a_head_that_the_earlier_release_cannot_seal) {
  for (const std::string& key : {ledger::format_key(), std::string(ledger::upgraded_key)}) lose(key);
  ASSERT_TRUE(run(ledger::write_format(joined, ledger::served_format_min)));
  validator.options().rotates_watermark = true;
  validator.options().garbage_grace = std::chrono::seconds(4);
  validator.start_all();
  ASSERT_TRUE(run(ledger::mark_upgraded(joined)));
  pass(2);
  pay_times(1);
  EXPECT_FALSE(run(ledger::read_watermark(joined, entry().owner))->rotates) << "a backup of format 5 has this worker";

  const ledger::WorkerId worker = validator.start(home).id();
  pay_times(200);
  pass(60);
  EXPECT_TRUE(run(ledger::read_watermark(joined, worker))->rotates);
  const auto head = [&] { return run(ledger::read_head(joined, worker)).value().value; };
  ASSERT_GT(head().trim, 0U);
  EXPECT_EQ(head().version, ledger::rotating_head_version);
  crash_all();
  rot(ledger::head_key(worker));
  ASSERT_TRUE(run(ledger::seal_worker({&executor, joined, rng, {}}, worker)));
  EXPECT_EQ(head().version, ledger::rotating_head_version);
}

TEST_F(Anchor, a_rotating_watermark_resumes_above_its_old_versions_after_the_loss_of_its_first_object) {
  validator.options().rotates_watermark = true;
  const Worker& worker = validator.start(home);
  pay_times(70);
  ASSERT_TRUE(run(anchor.del(ledger::watermark_key(worker.id()))));
  pay_times(ledger::watermark_objects);
  pass(5);
  EXPECT_EQ(run(ledger::read_watermark(joined, worker.id()))->value.slots, worker.slots_confirmed());
}

TEST_F(Anchor, no_vote_leaves_before_its_watermark) {
  const net::Address worker = validator.start(home).client_address();
  pay_times(1);
  cut_off_anchor();
  EXPECT_FALSE(votes_soon(worker, 5));
  anchor.fail_all(std::nullopt);
  EXPECT_TRUE(votes(5));
}

TEST_F(Anchor, no_shard_leaves_before_its_watermark) {
  validator.start(other);
  store::FaultyStore givers_anchor(anchor, executor, rng);  // the receiver still reaches the anchor
  validator.wrap_stores([&givers_anchor](std::unique_ptr<store::ObjectStore> inner) {
    return std::make_unique<ledger::ExternalAnchor>(std::move(inner), givers_anchor);
  });
  validator.start(home);
  pass(1);
  Worker& giver = *validator.find(home);
  std::optional<Result<void>> ended;
  TaskScope scope;
  scope.spawn(ledger::await_into(giver.give({shard}, validator.find(other)->id()), ended));
  executor.run_while_not([&] { return giver.moving(); });
  givers_anchor.fail_all(store::StoreError{store::StoreErrorKind::unavailable, "unreachable"});
  pass(1);
  EXPECT_EQ(entry().owner, giver.id());
  givers_anchor.fail_all(std::nullopt);
  executor.run_while_not([&] { return ended.has_value(); });
  EXPECT_TRUE(votes(5));
  crash_all();  // the giver uses givers_anchor
}

TEST_F(Anchor, no_checkpoint_is_published_before_its_watermark) {
  validator.options().checkpoints.every = std::chrono::seconds(1);
  validator.start_all();
  pass(5);
  const ledger::Slot anchored = run(ledger::read_watermark(joined, entry().owner))->value.slots;
  cut_off_anchor();
  EXPECT_FALSE(votes_soon(validator.find(home)->client_address(), 5));
  ASSERT_GT(validator.find(home)->slots_confirmed(), anchored);
  pass(15);
  EXPECT_LE(entry().lineage.back().from, anchored);
  anchor.fail_all(std::nullopt);
  pass(15);
  EXPECT_GT(entry().lineage.back().from, anchored);
}

TEST_F(Anchor, a_closed_watermark_fences_a_zombie_whose_seal_was_rolled_back) {
  const net::Address zombie = validator.start(home).client_address();
  pass(1);
  const Backup old = back_up();
  ASSERT_TRUE(run(ledger::seal_worker({&executor, joined, rng, {}}, entry().owner)));
  restore(old);
  EXPECT_FALSE(votes_soon(zombie, 5));
}

TEST_F(Anchor, the_next_version_of_a_rotating_watermark_fences_a_zombie) {
  validator.options().rotates_watermark = true;
  const net::Address zombie = validator.start(home).client_address();
  pay_times(40);
  const Backup old = back_up();
  ASSERT_TRUE(run(ledger::seal_worker({&executor, joined, rng, {}}, entry().owner)));
  restore(old);
  EXPECT_FALSE(votes_soon(zombie, 5));
}

TEST_F(Anchor, a_lost_external_anchor_stops_every_start_until_the_store_is_enrolled_again) {
  const Backup old = back_up();
  validator.start_all();
  ASSERT_TRUE(votes(5));
  crash_all();
  ASSERT_TRUE(run(anchor.del(ledger::owners_key)));
  EXPECT_FALSE(run(ledger::check_enrolment(pair())));
  EXPECT_FALSE(validator.try_start(home));
  crash_all();
  EXPECT_FALSE(run(ledger::enrol(pair(), rng))) << "the URL may be mistyped";
  const Backup right = back_up();
  restore(old);
  EXPECT_FALSE(run(ledger::enrol(pair(), rng, {.anchor_lost = true}))) << "the watermarks are left";
  restore(right);
  ASSERT_TRUE(run(ledger::enrol(pair(), rng, {.anchor_lost = true})));
  EXPECT_TRUE(run(ledger::check_enrolment(pair())));
  validator.start_all();
  expect_vote_remembered();
}

TEST_F(Anchor, an_enrolled_store_is_refused_without_its_anchor) {
  validator.wrap_stores({});
  const auto started = validator.try_start(home);
  ASSERT_FALSE(started);
  EXPECT_THAT(started.error().message, ::testing::HasSubstr("--anchor"));
}

TEST_F(Anchor, another_url_is_added_only_for_a_current_store_of_a_stopped_validator) {
  const Backup lagging = back_up();
  validator.start(home);
  EXPECT_FALSE(run(ledger::check_enrolment(pair("s3://replica"))));
  EXPECT_FALSE(run(ledger::enrol(pair("s3://replica"), rng)));
  EXPECT_TRUE(run(ledger::enrol(pair("s3://alias"), rng, {.same_objects = true})));
  stop(home);
  const Backup current = back_up();
  restore(lagging);
  EXPECT_FALSE(run(ledger::enrol(pair("s3://replica"), rng)));
  restore(current);
  EXPECT_TRUE(run(ledger::enrol(pair("s3://replica"), rng)));
  for (const char* url : {"s3://store", "s3://alias", "s3://replica"})
    EXPECT_TRUE(run(ledger::check_enrolment(pair(url))));
}

TEST_F(Anchor, remembers_lost_votes_that_the_store_forgets) {
  validator.start_all();
  (void)validator.ask(protocol::SubmitProof{net.proof(alice.next(protocol::testing::pay(net.uid(1), 2)), {1, 2, 3})});
  pass(1);
  lose(lost_votes_object(net.network(), net.validator_key(3).public_key()));
  validator.start_all();
  EXPECT_FALSE(votes(5));
}

}  // namespace
}  // namespace zef::worker
