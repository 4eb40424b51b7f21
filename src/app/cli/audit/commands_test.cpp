// `zef audit` as people and scripts run it, on the directories of a validator that lived at random.

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "base/testing/temp_directory.h"
#include "books/testing/public_validator.h"
#include "cli/audit/report.h"
#include "cli/program.h"
#include "client/epochs_file.h"
#include "crypto/sha256.h"
#include "files/files.h"
#include "sqlite/database.h"

namespace zef::cli {
namespace {

using books::testing::PublicValidator;
using protocol::testing::TestNetwork;
using zef::testing::TempDirectory;

void write_bytes(const std::filesystem::path& path, ByteView bytes) {
  std::filesystem::create_directories(path.parent_path());
  std::ofstream(path, std::ios::binary) << as_text(bytes);
}

class AuditCommand : public ::testing::Test {
 protected:
  AuditCommand() : validator_(net_, {.workers = 2, .seed = 8}) {
    validator_.live(300);
    validator_.settle();
    write_bytes(genesis_, codec::encode(net_.genesis()));
    put_files();
  }
  void put_files() { put_files(validator_, public_); }
  static void put_files(PublicValidator& validator, const std::filesystem::path& to) {
    for (const auto& [bucket, name] : {std::pair(validator.certified(), "certified"), {validator.states(), "states"}})
      for (const std::string& key : bucket->list("", "", 1'000'000).value())
        write_bytes(to / name / key, bucket->get(key, std::nullopt).value()->bytes);
  }
  // The exit status; what was printed is in out_.
  int run(std::vector<std::string> words) {
    if (words.front() != "mirror") words.emplace_back("--offline");
    return run_as_given(std::move(words));
  }
  int run_as_given(std::vector<std::string> words) {
    words.insert(words.begin(), {"zef", "audit"});
    std::vector<const char*> arguments;
    for (const std::string& word : words) arguments.push_back(word.c_str());
    ::testing::internal::CaptureStdout();
    ::testing::internal::CaptureStderr();
    const int status = run_program(static_cast<int>(arguments.size()), arguments.data());
    out_ = ::testing::internal::GetCapturedStdout();
    err_ = ::testing::internal::GetCapturedStderr();
    return status;
  }
  codec::Json json() const { return codec::Json::parse(out_); }

  TempDirectory directory_;
  std::string public_ = directory_ / "public";
  std::string genesis_ = directory_ / "genesis.bcs";
  TestNetwork net_{{.accounts = 12, .fees = protocol::testing::test_fees}};
  PublicValidator validator_;
  std::string out_;
  std::string err_;
};

TEST_F(AuditCommand, says_that_all_is_well_and_with_damage_that_it_is_not) {
  ASSERT_EQ(run({public_, "--genesis", genesis_, "--json", "--html", directory_ / "report.html"}), 0) << err_;
  EXPECT_EQ(json()["ok"], true);
  EXPECT_EQ(json()["validators"][0]["requests"], validator_.core().totals().executed);
  EXPECT_TRUE(std::filesystem::file_size(directory_ / "report.html") > 1000);
  EXPECT_EQ(run({public_, "--genesis", genesis_, "--html", directory_ / "report.html"}), 0) << err_;
  EXPECT_EQ(run({public_, "--genesis", genesis_, "--html", genesis_}), 4) << "only a page is replaced";
  const auto books = std::filesystem::directory_iterator(std::filesystem::path(public_) / "certified" / "catalogs");
  for (const auto& catalog : books) std::ofstream(catalog.path(), std::ios::app) << "x";
  EXPECT_EQ(run({directory_ / "nothing", public_, "--genesis", genesis_}), 1) << "a fault outranks an error";
  EXPECT_NE(out_.find("catalog"), std::string::npos) << out_;
}

TEST_F(AuditCommand, has_its_own_status_for_what_is_unproven_and_reports_who_voted) {
  validator_.pay(5, net_.uid(6), 7);
  for (const std::size_t worker : {0, 1}) validator_.publish(worker, false);
  put_files();
  EXPECT_EQ(run({public_, "--genesis", genesis_}), 0) << err_;
  EXPECT_NE(out_.find(", 1 round before its newest\n"), std::string::npos) << out_;
  EXPECT_TRUE(out_.contains("The network may be further ahead.") && out_.contains("\nOffline: ")) << out_;
  for (std::uint64_t round = 0; round < audit::clean_age_max; ++round)
    for (const std::size_t worker : {0, 1}) validator_.publish(worker, false);
  put_files();
  EXPECT_EQ(run({public_, directory_ / "nothing", "--genesis", genesis_, "--json"}), 2) << "an error outranks 8";
  EXPECT_EQ(json()["validators"][1]["error"], "not_found");
  EXPECT_EQ(run({public_, "--genesis", genesis_, "--json"}), 8) << err_;
  EXPECT_EQ(json()["ok"], false);
  EXPECT_EQ(json()["verdict"], "incomplete");
  const codec::Json votes = json()["validators"][0]["votes"];
  EXPECT_EQ(votes[0]["votes"], votes[0]["certificates"]);
  EXPECT_EQ(votes[3]["votes"], 0);
  EXPECT_EQ(run({"export", directory_ / "past.sqlite", public_, "--genesis", genesis_}), 8);
  EXPECT_TRUE(out_.starts_with("Incomplete: ") && out_.contains("not published as received: 1\n")) << out_;
  EXPECT_FALSE(out_.contains("votes in"));
  EXPECT_EQ(run({public_, "--genesis", genesis_, "--votes"}), 8);
  EXPECT_TRUE(out_.contains("validator-0: votes in ")) << out_;
}

TEST_F(AuditCommand, goes_on_from_what_it_has_checked) {
  const std::string file = directory_ / "checked";
  ASSERT_EQ(run({public_, "--genesis", genesis_, "--json", "--resume", file}), 0) << err_;
  const std::uint64_t first = json()["validators"][0]["bytes"];
  validator_.live(30);
  validator_.settle();
  put_files();
  ASSERT_EQ(run({public_, "--genesis", genesis_, "--json", "--resume", file}), 0) << err_;
  EXPECT_EQ(json()["validators"][0]["requests"], validator_.core().totals().executed);
  EXPECT_LT(json()["validators"][0]["bytes"], first);
}

TEST_F(AuditCommand, finds_two_histories_of_one_validator_at_any_url_and_forgets_none) {
  const std::string file = directory_ / "checked", other = directory_ / "other", rewritten = directory_ / "rewritten";
  ASSERT_EQ(run({public_, "--genesis", genesis_, "--resume", file}), 0) << err_;
  PublicValidator second(net_, {.workers = 1, .seed = 8, .index = protocol::ValidatorIndex(1)});
  second.settle();
  put_files(second, other);
  ASSERT_EQ(run({other, "--genesis", genesis_, "--resume", file}), 0) << err_;
  PublicValidator twin(net_, {.workers = 1, .seed = 9});
  for (int i = 0; i < 20; ++i) twin.settle();
  put_files(twin, rewritten);
  ASSERT_EQ(run({rewritten, "--genesis", genesis_}), 0) << "by itself it is consistent";
  EXPECT_EQ(run({rewritten, "--genesis", genesis_, "--resume", file, "--json"}), 1);
  EXPECT_EQ(json()["validators"][0]["faults"][0]["rule"], "fork") << out_;
  EXPECT_EQ(run({public_, rewritten, "--genesis", genesis_}), 1);
  for (const std::string& url : {rewritten + "/.", public_, public_ + "/."}) {
    EXPECT_EQ(run({url, "--genesis", genesis_, "--resume", file, "--json"}), 1) << url;
    EXPECT_EQ(json()["validators"][0]["faults"][0]["charged_to"], "key") << out_;
  }
  EXPECT_EQ(run({other, "--genesis", genesis_, "--resume", file}), 0) << "another key is not charged";
  EXPECT_EQ(run({public_, public_ + "/", "--genesis", genesis_}), 0);
  EXPECT_NE(out_.find("not an independent source"), std::string::npos) << out_;
}

TEST_F(AuditCommand, leaves_a_resume_file_alone_that_is_not_its_own) {
  const std::string database = directory_ / "past.sqlite";
  ASSERT_EQ(run({"export", database, public_, "--genesis", genesis_}), 0) << err_;
  for (const std::string& file : {database, genesis_}) {
    const Bytes before = files::read_file(file, 1U << 24).value();
    EXPECT_EQ(run({public_, "--genesis", genesis_, "--resume", file}), 2);
    EXPECT_NE(err_.find("not a file written by"), std::string::npos) << err_;
    EXPECT_EQ(files::read_file(file, 1U << 24).value(), before);
  }
}

TEST_F(AuditCommand, proves_an_account) {
  ASSERT_EQ(run({"account", "5", public_, "--genesis", genesis_, "--json"}), 0) << err_;
  const auto state = validator_.core().account(net_.uid(5)).value();
  EXPECT_EQ(json()["state"]["balance"], codec::to_decimal(state.balance));
  EXPECT_EQ(json()["certified_next"], state.next.value());
  EXPECT_EQ(json()["certified_hash"], state.head.hex());
  EXPECT_EQ(json()["balance"], codec::to_decimal(state.balance));
  ASSERT_EQ(run({"account", "5", public_, "--genesis", genesis_}), 0) << err_;
  EXPECT_TRUE(out_.starts_with("No faults in this account's ")) << out_;
  EXPECT_EQ(run({"account", "0", public_, "--genesis", genesis_}), 8) << "only a whole audit proves earned fees";
  EXPECT_EQ(run({"account", "77", public_, "--genesis", genesis_}), 2) << "nobody has heard of it";
  EXPECT_EQ(run({"account", "x", public_, "--genesis", genesis_}), 2);
}

TEST_F(AuditCommand, copies_to_a_folder_that_can_be_audited) {
  ASSERT_EQ(run({"mirror", public_, directory_ / "mirror", "--genesis", genesis_, "--json"}), 0) << err_;
  EXPECT_EQ(run({directory_ / "mirror", "--genesis", genesis_}), 0) << out_ << err_;
  const std::filesystem::path catalogs = std::filesystem::path(public_) / "certified" / "catalogs";
  for (const auto& catalog : std::filesystem::directory_iterator(catalogs))
    std::ofstream(catalog.path(), std::ios::app) << "x";
  EXPECT_EQ(run({"mirror", public_, directory_ / "damaged", "--genesis", genesis_}), 5) << err_;
  std::filesystem::remove_all(catalogs);
  EXPECT_EQ(run({"mirror", public_, directory_ / "lacking", "--genesis", genesis_}), 2) << err_;
}

TEST_F(AuditCommand, exports_the_past_as_a_database) {
  const std::string file = directory_ / "past.sqlite";
  ASSERT_EQ(run({"export", file, public_, "--genesis", genesis_}), 0) << err_;
  const auto database = sqlite::Database::open(file).value();
  const auto count = [&](std::string_view sql) {
    auto statement = database->prepare(sql).value();
    EXPECT_TRUE(statement.step().value());
    return statement.integer(0);
  };
  const auto totals = validator_.core().totals();
  EXPECT_EQ(count("SELECT COUNT(*) FROM request"), static_cast<std::int64_t>(totals.executed));
  EXPECT_EQ(count("SELECT SUM(amount) FROM credit"), static_cast<std::int64_t>(totals.received));
  EXPECT_EQ(count("SELECT SUM(balance) FROM account"), static_cast<std::int64_t>(totals.balances));
  EXPECT_EQ(count("SELECT validators_asked FROM audit"), 0);
  EXPECT_EQ(run({"export", file, public_, "--genesis", genesis_}), 4) << "it is there already";
  const std::string partial = directory_ / "partial.sqlite", nothing = directory_ / "nothing";
  EXPECT_EQ(run({"export", partial, nothing, "--genesis", genesis_}), 2);
  EXPECT_FALSE(std::filesystem::exists(partial));
  EXPECT_EQ(run({"export", partial, nothing, public_, "--genesis", genesis_}), 2);
  EXPECT_TRUE(std::filesystem::exists(partial)) << "the other source is still exported";
}

TEST_F(AuditCommand, needs_the_validators_unless_it_is_told_to_trust_the_known_epochs) {
  for (std::vector<std::string> words : {std::vector<std::string>{}, {"account", "5"}, {"export", directory_ / "x"}}) {
    words.insert(words.end(), {public_, "--genesis", genesis_});
    EXPECT_EQ(run_as_given(words), 2);
    EXPECT_TRUE(err_.contains("--network") && err_.contains("--offline")) << err_;
  }
  ASSERT_EQ(run({public_, "--genesis", genesis_, "--json"}), 0) << err_;
  EXPECT_EQ(json()["validators_asked"], false);
}

TEST_F(AuditCommand, proves_nothing_that_only_one_member_and_retired_keys_vouch_for) {
  const std::string saved = directory_ / "checked", exported = directory_ / "past.sqlite";
  ASSERT_EQ(run({public_, "--genesis", genesis_, "--resume", saved}), 0) << err_;
  const protocol::Network known(net_.genesis());
  ASSERT_TRUE(protocol::learn(known, net_.next_epoch({1, 2, 3})));  // the source does not publish it
  ASSERT_TRUE(client::write_epochs_file(directory_ / "network.json.epochs", known));
  EXPECT_EQ(run({public_, "--genesis", genesis_, "--json"}), 8) << err_;
  EXPECT_EQ(json()["ledger_requests"], 0);
  EXPECT_EQ(run({public_, "--genesis", genesis_, "--resume", saved}), 8) << err_;
  EXPECT_EQ(run({"account", "5", public_, "--genesis", genesis_}), 8) << out_;
  EXPECT_EQ(run({"export", exported, public_, "--genesis", genesis_}), 8) << err_;
}

TEST_F(AuditCommand, neither_saves_nor_resumes_an_epoch_that_contradicts_the_known_ones) {
  const std::string early = directory_ / "early", late = directory_ / "late";
  write_bytes(std::filesystem::path(public_) / "certified/epochs/0000000000000001", codec::encode(net_.next_epoch()));
  ASSERT_EQ(run({public_, "--genesis", genesis_, "--resume", early}), 0) << err_;
  const protocol::Network known(net_.genesis());
  ASSERT_TRUE(protocol::learn(known, net_.next_epoch({1, 2, 3})));
  ASSERT_TRUE(client::write_epochs_file(directory_ / "network.json.epochs", known));
  EXPECT_EQ(run({public_, "--genesis", genesis_, "--resume", early}), 4);
  EXPECT_TRUE(err_.contains("delete the file")) << err_;
  for (int pass = 0; pass < 2; ++pass) {
    EXPECT_EQ(run({public_, "--genesis", genesis_, "--resume", late, "--json"}), 1) << err_;
    EXPECT_EQ(json()["validators"][0]["faults"][0]["file"], "certified/epochs/0000000000000001") << out_;
  }
}

TEST_F(AuditCommand, charges_a_forged_epoch_to_its_url_and_audits_the_other_sources) {
  const std::filesystem::path forged = directory_ / "forged", file = "certified/epochs/0000000000000001";
  put_files(validator_, forged);
  write_bytes(forged / file, codec::encode(net_.next_epoch({1, 2, 3})));
  const protocol::Network known(net_.genesis());
  ASSERT_TRUE(protocol::learn(known, net_.next_epoch()));
  write_bytes(public_ / file, codec::encode(known.epochs->decisions().front()));
  EXPECT_EQ(run({forged, public_, "--genesis", genesis_, "--json"}), 1) << err_;
  EXPECT_EQ(json()["conflicts"][0]["rule"], "epoch") << "only sources name that epoch";

  ASSERT_TRUE(client::write_epochs_file(directory_ / "network.json.epochs", known));
  EXPECT_EQ(run({forged, public_, "--genesis", genesis_, "--json"}), 1) << err_;
  EXPECT_TRUE(json()["conflicts"].empty()) << out_;
  EXPECT_EQ(json()["validators"][0]["faults"][0]["charged_to"], "url") << out_;
  EXPECT_EQ(json()["validators"][1]["verdict"], "clean") << out_;
  EXPECT_EQ(json()["ledger_requests"], validator_.core().totals().executed);
}

TEST_F(AuditCommand, mirrors_no_forged_epoch_and_replaces_one_in_the_mirror) {
  const std::filesystem::path forged = directory_ / "forged", file = "certified/epochs/0000000000000001";
  const std::filesystem::path mirror = directory_ / "mirror";
  put_files(validator_, forged);
  write_bytes(forged / file, codec::encode(net_.next_epoch({1, 2, 3})));
  const protocol::Network known(net_.genesis());
  ASSERT_TRUE(protocol::learn(known, net_.next_epoch()));
  write_bytes(public_ / file, codec::encode(known.epochs->decisions().front()));
  EXPECT_EQ(run({"mirror", public_, forged, "--genesis", genesis_}), 1) << "only the two sides name that epoch";
  std::filesystem::remove_all(forged / "certified/forks");

  ASSERT_TRUE(client::write_epochs_file(directory_ / "network.json.epochs", known));
  EXPECT_EQ(run({"mirror", forged, mirror, "--genesis", genesis_}), 5);
  EXPECT_TRUE(err_.contains("contradicts the validators' own epoch")) << err_;
  EXPECT_FALSE(std::filesystem::exists(mirror / file));
  ASSERT_EQ(run({"mirror", public_, forged, "--genesis", genesis_, "--json"}), 0) << err_;
  EXPECT_EQ(json()["repaired"], 1);
  EXPECT_FALSE(std::filesystem::is_empty(forged / "certified/forks"));
  EXPECT_EQ(run({forged, "--genesis", genesis_}), 0) << out_;
}

TEST_F(AuditCommand, removes_forged_epochs_from_the_mirror_although_the_source_has_no_replacement) {
  const std::filesystem::path mirror = directory_ / "mirror", epochs = mirror / "certified/epochs";
  const protocol::Network known(net_.genesis());
  ASSERT_TRUE(protocol::learn(known, net_.next_epoch()));
  ASSERT_TRUE(client::write_epochs_file(directory_ / "network.json.epochs", known));
  put_files(validator_, mirror);
  const protocol::Adoption forged = net_.next_epoch({1, 2, 3});
  write_bytes(epochs / "0000000000000001", codec::encode(forged));
  ASSERT_TRUE(protocol::learn(net_.network(), forged));
  write_bytes(epochs / "0000000000000002", codec::encode(net_.next_epoch()));
  ASSERT_EQ(run({"mirror", public_, mirror, "--genesis", genesis_, "--json"}), 0) << err_;
  EXPECT_EQ(json()["repaired"], 2);
  for (const char* name : {"0000000000000001", "0000000000000002"})
    EXPECT_FALSE(std::filesystem::exists(epochs / name)) << name;
  EXPECT_TRUE(std::filesystem::exists(mirror / "certified/forks" / crypto::sha256(codec::encode(forged)).hex()));
  EXPECT_EQ(run({mirror, "--genesis", genesis_}), run({public_, "--genesis", genesis_}));
}

TEST_F(AuditCommand, leaves_no_earlier_verdict_on_the_page_after_an_error) {
  const std::string page = directory_ / "report.html";
  const auto has_verdict = [&] { return !as_text(files::read_file(page, 1U << 24).value()).contains("No verdict: "); };
  for (std::vector<std::string> words :
       {std::vector<std::string>{directory_ / "nothing"}, {public_, "--watch", "--resume", genesis_}}) {
    ASSERT_EQ(run({public_, "--genesis", genesis_, "--html", page}), 0) << err_;
    EXPECT_TRUE(has_verdict());
    words.insert(words.end(), {"--genesis", genesis_, "--html", page});
    EXPECT_EQ(run(words), 2) << err_;
    EXPECT_FALSE(has_verdict()) << err_;
  }
}

TEST_F(AuditCommand, tells_what_it_cannot_audit) {
  EXPECT_EQ(run({directory_ / "nothing", "--genesis", genesis_}), 2);
  EXPECT_EQ(run({public_}), 2) << "no genesis";
  const TestNetwork other({.accounts = 12, .seed = 2});
  write_bytes(directory_ / "other.bcs", codec::encode(other.genesis()));
  EXPECT_EQ(run({public_, "--genesis", directory_ / "other.bcs"}), 4);
  EXPECT_NE(err_.find("network"), std::string::npos) << err_;
}

TEST(AuditReport, shows_what_others_wrote_as_text_only) {
  AuditReport report{{}, "00", "<b>", 1};
  report.sources.push_back({.url = "\"><script>", .name = "a&b", .statistics = {.faults = 1}, .faults = {{}}});
  report.sources[0].faults[0].what = "<img src=x>";
  const std::string page = to_html(report);
  for (const char* text : {"<b>", "<script>", "<img", "a&b"}) EXPECT_EQ(page.find(text), std::string::npos) << text;
  EXPECT_NE(page.find("&lt;img src=x&gt;"), std::string::npos);
}

TEST(AuditReport, names_the_epoch_before_which_a_quorum_may_omit_payments) {
  AuditReport report{{}, "00", "town", 1};
  report.sources.push_back({.url = "a", .statistics = {.proven_head = 1}});
  EXPECT_TRUE(to_json(report)["quorum_since_epoch"].is_null());
  report.quorum = true;
  EXPECT_FALSE(to_text(report, false).contains("may omit"));
  report.quorum_since_epoch = 2;
  EXPECT_TRUE(to_text(report, false).contains("may omit payments from before epoch 2"));
  EXPECT_EQ(to_json(report)["quorum_since_epoch"], 2);
}

TEST(AuditProgress, tells_rate_and_time_left) {
  EXPECT_EQ(progress_line("alpha", 25'000'000, 100'000'000, 2),
            "alpha  [#####---------------]  25 %  12.5 MB/s  0:06 left");
  EXPECT_EQ(progress_line("alpha", 0, 0, 0), "alpha  [####################] 100 %  0.0 MB/s");
}

}  // namespace
}  // namespace zef::cli
