#include "health/diagnosis.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cerrno>
#include <set>

#include "store/azure_store.h"
#include "store/errors.h"
#include "store/file_errors.h"
#include "store/s3_errors.h"

namespace zef::health {
namespace {

using namespace std::chrono_literals;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// Like "failure no_quorum".
std::vector<std::string> problems(const Findings& findings) {
  std::vector<std::string> all;
  for (const Finding& one : problems_in(findings))
    all.push_back(std::string(name_of(one.severity)) + " " + std::string(name_of(one.cause)));
  return all;
}

class Diagnosis : public ::testing::Test {
 protected:
  std::vector<std::string> status() const { return problems(diagnose(seen, Purpose::status)); }
  std::vector<std::string> doctor() const { return problems(diagnose(seen, Purpose::doctor)); }
  std::string root_message() const { return problems_in(diagnose(seen, Purpose::status)).at(0).message; }
  void all_workers_have(const ReportedFault& fault) {
    for (WorkerSeen& worker : seen.workers) worker.faults.push_back(fault);
  }
  void make_single(SingleSeen single) {
    seen.workers.clear();
    seen.orphans = seen.shards;
    seen.lease = {};
    seen.single = std::move(single);
  }

  Observation seen{.workers = {{.name = "w0", .shards = 512, .tested = true, .clock_ahead = 0s, .leader_silent = 1s},
                               {.name = "w1", .shards = 512, .tested = true, .clock_ahead = 0s, .leader_silent = 1s}},
                   .shards = 1024,
                   .lease = {.holder = "c"},
                   .peers = {{.name = "a", .own = true}, {.name = "b"}, {.name = "c"}, {.name = "d"}},
                   .quorum = true};
};

TEST_F(Diagnosis, a_member_fails_after_two_minutes_of_lag_unless_its_first_pass_advances) {
  seen.lag = {.is_member = true, .behind_for = 100s};
  EXPECT_THAT(status(), ElementsAre("warning validator_lags"));
  seen.lag->behind_for = 130s;
  EXPECT_THAT(status(), ElementsAre("failure validator_lags"));
  EXPECT_THAT(doctor(), ElementsAre("failure validator_lags"));
  seen.lag->first_pass_idle_for = 10s;
  EXPECT_THAT(status(), ElementsAre("warning validator_lags"));
  seen.lag = {.is_member = false, .behind_for = 1h};
  EXPECT_THAT(status(), ElementsAre("warning validator_lags"));
}

TEST_F(Diagnosis, finds_nothing_in_a_healthy_validator) {
  EXPECT_THAT(doctor(), IsEmpty());
  EXPECT_EQ(root_failure(diagnose(seen, Purpose::doctor)), nullptr);
  EXPECT_EQ(seen.unserved(), 0);
}

TEST_F(Diagnosis, names_a_shared_fault_once_and_not_its_effects) {
  all_workers_have({"signer", "connection refused"});
  seen.peers[0].error = "timeout";
  EXPECT_THAT(status(), ElementsAre("failure signer_unavailable"));
  EXPECT_THAT(root_message(), HasSubstr("w0, w1 cannot sign"));
  EXPECT_THAT(root_message(), HasSubstr("connection refused"));
  EXPECT_EQ(seen.unserved(), 1024);
}

TEST_F(Diagnosis, tells_lost_votes_from_store_trouble) {
  seen.workers[0].faults = {{"lost_votes", "replace the key"}};
  seen.workers[1].faults = {{"store", "disk full"}};
  seen.lost_votes = true;
  EXPECT_THAT(status(), ElementsAre("failure store_refuses_writes", "failure lost_votes"));
}

TEST_F(Diagnosis, tells_a_rollback_from_an_outage) {
  all_workers_have({"store", "the store was emptied or rolled back (docs/incidents/lost-store.md)"});
  EXPECT_THAT(status(), ElementsAre("failure store_foreign"));
}

TEST_F(Diagnosis, recognises_a_rollback_that_names_the_page_in_its_former_directory) {
  all_workers_have({"store", "the store was emptied or rolled back (operate/runbooks/lost-store.md)"});
  EXPECT_THAT(status(), ElementsAre("failure store_foreign"));
}

TEST_F(Diagnosis, finds_lost_votes_of_a_process_at_rest) {
  make_single({.resting = true});
  seen.lost_votes = true;
  EXPECT_THAT(status(), ElementsAre("failure lost_votes"));
  EXPECT_EQ(seen.unserved(), 1024);
}

TEST_F(Diagnosis, fails_on_a_fault_of_a_later_release_but_not_on_publication) {
  all_workers_have({"publication", "denied"});
  EXPECT_THAT(status(), ElementsAre("warning publication_failed"));
  EXPECT_EQ(seen.unserved(), 0);
  all_workers_have({"new", "something"});
  EXPECT_THAT(status(), ElementsAre("failure worker_fault", "warning publication_failed"));
}

TEST_F(Diagnosis, blames_the_certificates_only_if_no_worker_responds) {
  seen.workers[0].silence = "TLS: certificate verify failed";
  seen.workers[0].tls_failed = true;
  EXPECT_THAT(status(), ElementsAre("failure shards_unserved"));
  seen.workers[1].silence = "connection refused";
  EXPECT_THAT(status(), ElementsAre("failure tls_mismatch"));
  seen.workers[0].silence = "TLS: the handshake timed out";
  seen.workers[0].tls_failed = false;
  EXPECT_THAT(root_message(), HasSubstr("the validator is down"));
}

TEST_F(Diagnosis, only_warns_of_a_silent_worker_without_shards) {
  seen.workers.push_back({.name = "pool-abcdefghij", .silence = "connection refused"});
  EXPECT_THAT(doctor(), ElementsAre("warning worker_silent"));
}

TEST_F(Diagnosis, lets_the_doctor_pass_a_validator_before_its_first_start) {
  seen = {.shards = 1024, .orphans = 1024, .started = false, .peers = {{.name = "a", .own = true, .error = "refused"}}};
  EXPECT_THAT(doctor(), ElementsAre("warning not_started", "warning no_quorum"));
  EXPECT_THAT(status(), ElementsAre("failure not_started", "failure no_quorum"));
}

TEST_F(Diagnosis, fails_on_a_flapping_lease) {
  seen.lease = {.holder = "c", .takeovers = 3, .flapping = true};
  EXPECT_THAT(status(), ElementsAre("failure lease_flapping"));
}

TEST_F(Diagnosis, needs_a_controller_only_for_a_pool) {
  seen.lease = {};
  EXPECT_THAT(doctor(), ElementsAre("warning no_controller"));
  seen.pool = true;
  EXPECT_THAT(status(), ElementsAre("failure no_controller"));
}

TEST_F(Diagnosis, does_not_believe_the_name_that_a_dead_controller_left) {
  seen.workers[0].leader_silent = 1min;
  EXPECT_THAT(status(), IsEmpty());
  seen.workers[1].leader_silent = 1min;
  EXPECT_THAT(status(), ElementsAre("warning no_controller"));
  seen.lease.responds = true;  // a controller that has not contacted the workers
  EXPECT_THAT(doctor(), IsEmpty());
  seen.lease.responds = false;
  EXPECT_THAT(doctor(), ElementsAre("failure no_controller"));
}

TEST_F(Diagnosis, fails_without_a_quorum_or_its_own_address_but_not_for_one_peer) {
  seen.peers[1].error = "refused";
  EXPECT_THAT(doctor(), ElementsAre("warning peer_down"));
  seen.peers[0].error = "refused";
  seen.quorum = false;
  EXPECT_THAT(status(), ElementsAre("failure own_address_silent", "failure no_quorum", "warning peer_down"));
}

TEST_F(Diagnosis, fails_if_it_gives_current_wallets_no_vote_although_its_store_is_upgraded) {
  seen.peers[0].outdated = true;
  EXPECT_THAT(status(), ElementsAre("warning upgrade_due"));
  seen.peers[1].outdated = seen.quorum_is_outdated = true;
  EXPECT_THAT(status(), ElementsAre("warning upgrade_due", "warning no_quorum", "warning peer_down"));
  seen.upgraded = true;
  EXPECT_THAT(doctor(), ElementsAre("failure own_address_silent", "warning no_quorum", "warning peer_down"));
}

TEST_F(Diagnosis, says_which_wallets_lack_a_quorum) {
  const auto says = [this](const char* text) {
    return std::ranges::any_of(diagnose(seen, Purpose::status),
                               [text](const Finding& it) { return it.message.contains(text); });
  };
  seen.quorum = false;
  seen.peers[1].error = "refused";
  EXPECT_TRUE(says("payments cannot become final"));
  seen.peers[0].outdated = true;
  EXPECT_TRUE(says("current wallets cannot pay without"));
  EXPECT_FALSE(says("payments cannot become final"));
}

TEST_F(Diagnosis, takes_rest_for_health_and_silence_for_an_outage) {
  make_single({.resting = true});
  EXPECT_THAT(doctor(), IsEmpty());
  EXPECT_EQ(seen.unserved(), 0);
  make_single({.worker = {.silence = "refused"}});
  EXPECT_THAT(status(), IsEmpty()) << "a platform started it for the query at its public address";
  seen.peers.clear();
  EXPECT_THAT(status(), ElementsAre("failure process_down"));
  EXPECT_EQ(seen.unserved(), 1024);
  make_single({.worker = {.faults = parse_faults("signer: denied\nvalidator w0 is starting\n")}});
  EXPECT_THAT(status(), ElementsAre("failure signer_unavailable", "failure worker_fault"));
}

TEST_F(Diagnosis, judges_a_single_process_like_a_worker) {
  const Observation fleet = seen;
  for (const char* cause :
       {"store", "signer", "lost_votes", "publication", "damage", "object_refused", "retired", "later"}) {
    seen = fleet;
    all_workers_have({cause, "why"});
    seen.workers[0].clock_ahead = 1min;
    const auto expected = status();
    const std::size_t unserved = seen.unserved();
    ASSERT_EQ(expected.size(), 2) << cause;
    make_single({.worker = {.faults = parse_faults(cause), .clock_ahead = 1min}, .resting = true});
    EXPECT_EQ(status(), expected) << cause;
    EXPECT_EQ(seen.unserved(), unserved) << cause;
  }
}

TEST_F(Diagnosis, names_a_retired_key_once_whoever_knows_of_it) {
  seen.retired = "it lost its seat";
  EXPECT_THAT(status(), ElementsAre("failure key_retired"));
  all_workers_have({"retired", "it lost its seat"});
  EXPECT_THAT(doctor(), ElementsAre("failure key_retired"));
}

TEST_F(Diagnosis, only_warns_an_outgoing_validator_whose_seat_is_served) {
  seen.retired = "it lost its seat";
  seen.is_outgoing = true;
  EXPECT_THAT(status(), ElementsAre("warning key_retired"));
  all_workers_have({"retired", "it lost its seat"});
  EXPECT_THAT(doctor(), ElementsAre("warning key_retired"));
}

TEST_F(Diagnosis, fails_if_the_sweep_stalls_or_lacks_the_previous_committee) {
  seen.sweep = {.idle_for = 119s};
  EXPECT_THAT(status(), ElementsAre());
  seen.missed_members = {"gamma", "delta"};
  EXPECT_THAT(status(), ElementsAre("failure sweep_stalled"));
  seen.missed_members.clear();
  seen.sweep->idle_for = 121s;
  EXPECT_THAT(doctor(), ElementsAre("failure sweep_stalled"));
}

TEST_F(Diagnosis, fails_while_its_vote_on_an_epoch_is_refused) {
  seen.failed_vote = "this validator's vote";
  EXPECT_THAT(status(), ElementsAre("failure vote_fails"));
}

TEST_F(Diagnosis, fails_until_its_key_has_a_seat) {
  seen.awaits_seat = true;
  seen.peers[0] = {.name = "a", .awaited = true};
  EXPECT_THAT(status(), ElementsAre("failure no_seat"));
  EXPECT_THAT(doctor(), ElementsAre("failure no_seat"));
  seen.peers[0].error = "connection refused";
  EXPECT_THAT(status(), ElementsAre("failure no_seat"));
  EXPECT_THAT(doctor(), ElementsAre("failure no_seat"));
  EXPECT_THAT(root_message(), HasSubstr("no seat yet"));
  seen.peers[0] = {.name = "a"};  // an added seat has no row yet
  EXPECT_THAT(status(), ElementsAre("failure no_seat"));
}

TEST_F(Diagnosis, fails_without_a_controller_once_its_healer_is_needed) {
  seen.lease = {};
  EXPECT_THAT(status(), ElementsAre("warning no_controller"));
  seen.needs_healer = true;
  EXPECT_THAT(status(), ElementsAre("failure no_controller"));
  seen.needs_healer = false;
  seen.peers[0].behind = 101;
  EXPECT_THAT(status(), ElementsAre("failure no_controller", "warning validator_lags"));
}

TEST_F(Diagnosis, fails_on_a_process_without_a_healer_once_one_is_needed) {
  seen.lease.heals = false;
  EXPECT_THAT(status(), IsEmpty()) << "a store of format 5 has none";
  seen.upgraded = true;
  EXPECT_THAT(doctor(), ElementsAre("warning no_healer"));
  seen.peers[0].behind = 1;
  EXPECT_THAT(status(), ElementsAre("failure no_healer"));
  seen.peers[0].behind = 0;
  seen.needs_healer = true;
  make_single({.heals = false});
  EXPECT_THAT(status(), ElementsAre("failure no_healer"));
}

TEST_F(Diagnosis, fails_on_a_controller_that_the_upgrade_has_left_behind) {
  seen.lease.outdated = true;
  EXPECT_THAT(status(), IsEmpty());
  seen.upgraded = true;
  EXPECT_THAT(status(), ElementsAre("failure no_controller"));
}

TEST_F(Diagnosis, fails_on_its_own_evidence_of_equivocation_until_the_count_is_acknowledged) {
  seen.peers[1].conflicts = 2;
  EXPECT_THAT(status(), ElementsAre("warning equivocation"));
  seen.peers[0].conflicts = 2;
  EXPECT_THAT(status(), ElementsAre("failure equivocation", "warning equivocation"));
  seen.known_conflicts = 2;
  EXPECT_THAT(doctor(), IsEmpty());
  ++seen.peers[0].conflicts;
  EXPECT_THAT(doctor(), ElementsAre("failure equivocation"));
}

TEST_F(Diagnosis, fails_while_the_store_could_lose_votes_unnoticed) {
  seen.rollback_risk = "there is no external anchor";
  seen.destructive_rules = {"a rule deletes current objects"};
  EXPECT_THAT(status(), ElementsAre("failure bucket_rule", "failure rollback_unprotected"));
}

TEST_F(Diagnosis, reports_a_missing_seat_beside_a_missing_controller) {
  seen.awaits_seat = true;
  seen.peers[0] = {.name = "a", .awaited = true};
  seen.lease = {};
  seen.pool = true;
  EXPECT_THAT(status(), ::testing::UnorderedElementsAre("failure no_controller", "failure no_seat"));
}

TEST_F(Diagnosis, does_not_take_the_old_keys_vote_for_a_sign_of_life) {
  seen.awaits_seat = true;
  seen.peers[0] = {.name = "a", .awaited = true};
  make_single({.worker = {.silence = "connection refused"}});
  EXPECT_THAT(status(), ElementsAre("failure process_down", "failure no_seat"));
}

TEST_F(Diagnosis, does_not_count_a_vacant_seat) {
  seen.peers[3].vacant = true;
  const Findings found = diagnose(seen, Purpose::doctor);
  EXPECT_THAT(problems(found), IsEmpty());
  EXPECT_THAT(std::ranges::find(found, Check::peers, &Finding::check)->message, HasSubstr("3 of 3"));
}

TEST_F(Diagnosis, counts_only_the_skew_that_a_slow_response_cannot_explain) {
  const WallTime sent{1000s};
  EXPECT_EQ(clock_ahead(sent, sent + 20s, sent + 30s), 0s);
  EXPECT_EQ(clock_ahead(sent, sent + 50s, sent + 30s), 20s);
  seen.workers[1].clock_ahead = clock_ahead(sent, sent - 11min, sent + 1s);
  EXPECT_THAT(root_message(), HasSubstr("w1 is 660 s behind"));
  EXPECT_THAT(status(), ElementsAre("warning clock_skew"));
  EXPECT_THAT(doctor(), ElementsAre("failure clock_skew"));
}

TEST_F(Diagnosis, fails_on_an_open_store) {
  seen.leak = "publicly readable";
  EXPECT_THAT(status(), ElementsAre("failure store_open"));
  EXPECT_THAT(doctor(), ElementsAre("failure store_open"));
}

TEST(Expiry, of_certificates_and_credentials_is_announced) {
  const WallTime now{1000h};
  EXPECT_THAT(problems(diagnose_certificates({{"a", now + 15 * 24h}}, now)), IsEmpty());
  EXPECT_THAT(
      problems(diagnose_certificates({{"a", now + 24h}, {"b", now - 1s}, {"c", fail(ErrorKind::corrupt, "x")}}, now)),
      ElementsAre("failure certificate_unusable", "failure certificate_unusable", "warning certificate_expires"));
  EXPECT_EQ(diagnose_credentials(now + 1h, now).severity, Severity::ok);
  EXPECT_EQ(diagnose_credentials(now + 1min, now).cause, Cause::credentials_expire);
}

TEST(StoreErrors, are_diagnosed_by_their_cause) {
  const auto diagnosed = [](ErrorKind kind, ErrorCause cause, Cause otherwise = Cause::store_unreachable) {
    return diagnose_store_error({kind, "why", cause}, otherwise).cause;
  };
  EXPECT_EQ(diagnosed(ErrorKind::unavailable, ErrorCause::none), Cause::store_unreachable);
  EXPECT_EQ(diagnosed(ErrorKind::io, ErrorCause::bad_credentials), Cause::credentials_refused);
  EXPECT_EQ(diagnosed(ErrorKind::io, ErrorCause::bad_credentials, Cause::store_refuses_writes),
            Cause::store_refuses_writes);
  EXPECT_EQ(diagnosed(ErrorKind::io, ErrorCause::store_unwritable), Cause::store_refuses_writes);
  EXPECT_EQ(diagnosed(ErrorKind::corrupt, ErrorCause::none), Cause::store_damaged);
}

TEST(StoreErrors, keep_their_message_in_a_second_diagnosis) {
  Error error{ErrorKind::io, "the disk is full", ErrorCause::store_unwritable};
  for (int i = 0; i < 2; ++i) error.message = diagnose_store_error(error, Cause::store_unreachable).message;
  EXPECT_EQ(error.message, "the store accepts no writes: the disk is full");
}

TEST(StoreErrors, are_not_diagnosed_by_their_text) {
  const Error error{ErrorKind::unavailable, "cannot resolve the host name AccessDenied.example"};
  EXPECT_EQ(diagnose_store_error(error, Cause::store_unreachable).cause, Cause::store_unreachable);
}

TEST(StoreErrors, of_a_local_store_get_the_cause_of_their_errno) {
  const auto cause = [](int error) {
    return diagnose_store_error(store::to_error(store::error_of_errno(error, "create", "x")), Cause::store_unreachable)
        .cause;
  };
  EXPECT_THAT((std::vector{cause(ENOSPC), cause(EDQUOT), cause(EROFS)}), Each(Cause::store_refuses_writes));
  EXPECT_EQ(cause(EACCES), Cause::credentials_refused);
  EXPECT_EQ(cause(EIO), Cause::store_unreachable);
}

TEST(StoreErrors, of_the_providers_get_the_cause_that_they_name) {
  const auto cause = [](const store::StoreError& error) {
    return diagnose_store_error(store::to_error(error), Cause::store_unreachable).cause;
  };
  const auto s3 = [&](int status, const char* code, const char* message = "") {
    return cause(store::s3_error({status, code, message}, false, {}));
  };
  const auto azure = [&](int status, const char* code) {
    return cause(store::azure_error({status, code, ""}, false, {}));
  };
  EXPECT_THAT((std::vector{s3(403, "InvalidObjectState"), azure(409, "BlobArchived")}),
              Each(Cause::store_refuses_object));
  EXPECT_THAT((std::vector{s3(403, "RetentionPolicyNotMet"), s3(403, "AccessDenied", "protected by object lock"),
                           azure(409, "BlobImmutableDueToPolicy")}),
              Each(Cause::bucket_rule));
  EXPECT_THAT((std::vector{s3(403, "RequestTimeTooSkewed"), azure(403, "RequestDateTooOld")}), Each(Cause::clock_skew));
  EXPECT_THAT((std::vector{s3(403, "QuotaExceeded"), azure(507, "")}), Each(Cause::store_refuses_writes));
  EXPECT_THAT((std::vector{s3(403, ""), s3(403, "AccessDenied"), s3(400, "ExpiredToken"), s3(401, ""), azure(401, ""),
                           azure(403, "AuthenticationFailed"), s3(403, "SignatureDoesNotMatch"),
                           s3(400, "InvalidArgument", "Authorization header is invalid")}),
              Each(Cause::credentials_refused));
  EXPECT_THAT((std::vector{s3(403, "AllAccessDisabled"), azure(403, "AccountIsDisabled")}),
              Each(Cause::store_unreachable));
}

TEST(Findings, of_a_check_show_only_its_most_serious_kind) {
  const Findings shown =
      by_check({passed(Check::peers, "p"), skipped(Check::signature, "s"), passed(Check::signature, "signed"),
                passed(Check::store, "read"), failure(Cause::store_refuses_writes, "full")});
  std::vector<std::string> messages;
  for (const Finding& one : shown) messages.push_back(one.message);
  EXPECT_THAT(messages, ElementsAre("full", "signed", "p"));
}

TEST(Findings, have_a_name_of_their_own_and_a_fix_for_each_cause) {
  std::set<std::string_view> names;
  for (int i = 1; i <= std::to_underlying(Cause::timeout); ++i) {
    EXPECT_TRUE(names.insert(name_of(Cause{i})).second) << i;
    EXPECT_NE(fix_for(Cause{i}), "") << i;
  }
}

}  // namespace
}  // namespace zef::health
