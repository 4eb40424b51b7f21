#include "cli/program.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <fstream>

#include "base/testing/temp_directory.h"
#include "client/genesis_file.h"
#include "codec/json.h"
#include "crypto/sealed.h"
#include "terminal/command.h"

namespace zef::cli {

using namespace terminal;

namespace {

using zef::testing::TempDirectory;

struct Outcome {
  int status = -1;
  std::string out;
  std::string err;
};

Outcome run(std::vector<std::string> words) {
  words.insert(words.begin(), "zef");
  std::vector<const char*> arguments;
  for (const std::string& word : words) arguments.push_back(word.c_str());
  ::testing::internal::CaptureStdout();
  ::testing::internal::CaptureStderr();
  Outcome outcome;
  outcome.status = run_program(static_cast<int>(arguments.size()), arguments.data());
  outcome.out = ::testing::internal::GetCapturedStdout();
  outcome.err = ::testing::internal::GetCapturedStderr();
  return outcome;
}

std::string last_line(const std::string& text) { return text.substr(text.rfind('\n', text.size() - 2) + 1); }

void write(const std::filesystem::path& path, std::string_view text, mode_t mode) {
  std::ofstream(path) << text;
  ASSERT_EQ(::chmod(path.c_str(), mode), 0);
}

class Commands : public ::testing::Test {
 protected:
  void SetUp() override { write(passphrase, "open sesame\n", 0600); }

  // A genesis of two validators and three accounts.
  Outcome create_genesis() {
    return run({"genesis", "create", "--out", genesis, "--validators", "2", "--keys-dir", directory / "keys",
                "--accounts", "3", "--balance", "500", "--wallet", directory / "wallet.sqlite", "--passphrase-file",
                passphrase, "--json"});
  }

  TempDirectory directory;
  std::string passphrase = directory / "passphrase";
  std::string genesis = directory / "genesis.json";
};

TEST(Program, unknown_flag_is_named_last_after_the_nearest_help) {
  const Outcome outcome = run({"net", "up", "--dir", "x", "--validaters", "4"});
  EXPECT_EQ(outcome.status, 2);
  EXPECT_NE(last_line(outcome.err).find("--validaters"), std::string::npos) << outcome.err;
  EXPECT_NE(last_line(outcome.err).find("'zef net up'"), std::string::npos) << outcome.err;
  EXPECT_NE(outcome.err.find("--validators"), std::string::npos) << outcome.err;
  EXPECT_EQ(outcome.out, "");
}

TEST(Program, missing_or_unknown_commands_are_usage_errors) {
  EXPECT_EQ(run({}).status, 2);
  EXPECT_EQ(run({"wallet"}).status, 2);
  EXPECT_EQ(run({"genesis"}).status, 2);
  EXPECT_EQ(run({"frobnicate"}).status, 2);
  EXPECT_EQ(run({"net", "up"}).status, 2);                                        // --dir is required
  EXPECT_EQ(run({"net", "up", "--dir", "x", "--validators", "many"}).status, 2);  // no number
}

TEST(Program, what_is_unknown_is_named_before_what_is_missing) {
  const auto said = [](std::vector<std::string> words) {
    const Outcome outcome = run(std::move(words));
    EXPECT_EQ(outcome.status, 2);
    return last_line(outcome.err);
  };
  EXPECT_TRUE(said({"--nonsense"}).starts_with("zef: unknown flag '--nonsense'")) << said({"--nonsense"});
  EXPECT_TRUE(said({"frobnicate"}).starts_with("zef: unknown command 'frobnicate'")) << said({"frobnicate"});
  EXPECT_TRUE(said({"wallet", "frobnicate"}).starts_with("zef: unknown command 'frobnicate'"));
  EXPECT_TRUE(said({"wallet", "transfer", "--nonsense"}).starts_with("zef: unknown flag '--nonsense'"));
  EXPECT_TRUE(said({"net", "up", "--nonsense", "7"}).starts_with("zef: unknown flag '--nonsense'"));
  EXPECT_TRUE(said({"genesis", "check", "a", "b"}).starts_with("zef: unexpected argument 'b'"));
  EXPECT_TRUE(said({"balancer", "--unsafe-no-sync"}).starts_with("zef: unknown flag '--unsafe-no-sync'"));
}

TEST(Program, names_a_misspelt_word_and_suggests_the_nearest) {
  const std::pair<std::string, std::string> cases[] = {
      {"wallet shwo 0 --dir town", "unknown command 'shwo'; did you mean 'zef wallet show'?"},
      {"walet show --dir town", "unknown command 'walet'; did you mean 'zef wallet'?"},
      {"epcoh status --dir town", "unknown command 'epcoh'; did you mean 'zef epoch'?"},
      {"wallet swap acept 5/0 --yes", "unknown command 'acept'; did you mean 'zef wallet swap accept'?"},
      {"bench cos --seconds 1", "unknown command 'cos'; did you mean 'zef bench cost'?"},
      {"keys cert tls", "unknown command 'cert'; did you mean 'zef keys certificates'?"},
      {"transfer 0 1 5 --dir town", "unknown command 'transfer'; did you mean 'zef wallet transfer'?"},
      {"help wallet shwo", "unknown command 'shwo'; did you mean 'zef wallet show'?"},
      {"frobnicate --dir town", "unknown command 'frobnicate' (the usage of 'zef' is above)"},
      {"wallet show 0 --dri=town", "unknown flag '--dri'; did you mean '--dir'?"},
      {"wallet receipt --dri town x y", "unknown flag '--dri'; did you mean '--dir'?"},
      {"validator --store file:///none init v --name v --address 127.0.0.1:1",
       "the flag '--store' must come after 'zef validator init'"},
      {"bench --seconds 10 cost", "the flag '--seconds' must come after 'zef bench cost'"},
      {"wallet --dir town show", "the flag '--dir' must come after 'zef wallet show'"},
  };
  for (const auto& [words, message] : cases) {
    const Outcome outcome = run(split_value(words, ' '));
    EXPECT_EQ(outcome.status, 2) << words;
    EXPECT_TRUE(last_line(outcome.err).starts_with("zef: " + message)) << last_line(outcome.err);
  }
}

TEST(Program, explains_values_that_are_missing_repeated_or_out_of_range) {
  EXPECT_TRUE(last_line(run({"costs", "--hours"}).err).starts_with("zef: --hours needs a value"));
  EXPECT_TRUE(
      last_line(run({"costs", "--hours=1", "--hours=2"}).err).starts_with("zef: --hours is given more than once"));
  EXPECT_TRUE(
      last_line(run({"costs", "--unit-price", "0"}).err).starts_with("zef: --unit-price must be greater than 0"));
}

TEST(Program, a_flag_without_its_value_does_not_take_the_next_flag) {
  const auto said = [](const std::string& flags) {
    const Outcome outcome = run(split_value("wallet transfer 0 1 1.5 " + flags, ' '));
    EXPECT_EQ(outcome.status, 2) << flags;
    return last_line(outcome.err);
  };
  for (const char* flags : {"--memo --dry-run", "--memo= --dry-run", "--memo --reference=inv-1"})
    EXPECT_TRUE(said(flags).starts_with("zef: --memo needs a value")) << flags;
  for (const char* flags : {"--memo=--dry-run --dry-run", "--memo --thanks --dry-run", "--dry-run --memo x"})
    EXPECT_TRUE(said(flags).contains("'1.5' is not a valid amount")) << flags;
}

TEST(Program, an_empty_path_does_not_select_the_default) {
  const Outcome outcome = run({"wallet", "show", "--dir", "/nowhere", "--wallet", ""});
  EXPECT_EQ(outcome.status, 2);
  EXPECT_TRUE(last_line(outcome.err).starts_with("zef: --wallet: the value is empty")) << outcome.err;
}

TEST(Program, a_configurable_command_takes_an_empty_path_as_not_set) {
  const Outcome outcome = run({"status", "--tls", ""});
  EXPECT_TRUE(outcome.err.contains("specify a local network with --dir")) << outcome.err;
}

TEST(Program, points_to_the_aliases_of_the_wallet) {
  EXPECT_TRUE(last_line(run({"send", "0", "1", "5"}).err).contains("did you mean 'zef wallet send'?"));
  EXPECT_TRUE(last_line(run({"balance"}).err).contains("did you mean 'zef wallet balance'?"));
}

TEST(Program, lists_the_price_sheets) { EXPECT_TRUE(run({"costs", "prices"}).out.contains("s3-standard")); }

TEST(Program, a_catch_up_checks_its_flags) {
  EXPECT_TRUE(run({"validator", "catch-up", "next.json", "--to", "0"}).err.contains("either a proposal file or --to"));
  EXPECT_TRUE(run({"validator", "catch-up", "--to", "0", "--config", "/nowhere.toml"}).err.contains("/nowhere.toml"));
  for (const char* flag : {"--dir", "--genesis", "--network"})
    EXPECT_TRUE(run({"validator", "catch-up", "--to", "0", flag, ""}).err.contains("the value is empty")) << flag;
  EXPECT_TRUE(run({"validator", "--config", "zef.toml", "catch-up", "--to", "0"}).err.contains("must come after"));
  EXPECT_TRUE(run({"audit", "--resume", "state", "export", "db", "source", "--genesis", "g"})
                  .err.contains("takes no --resume"));
  EXPECT_TRUE(
      run({"audit", "first", "export", "db", "source", "--genesis", "g"}).err.contains("'first' before 'export'"));
}

TEST(Program, help_and_version_are_also_commands) {
  EXPECT_EQ(run({"help"}).out, run({"--help"}).out);
  EXPECT_EQ(run({"help", "net", "wait"}).out, run({"net", "wait", "--help"}).out);
  EXPECT_EQ(run({"version"}).out, run({"--version"}).out);
  EXPECT_EQ(run({"help", "status"}).status, 0);
}

TEST(Program, tells_programs_what_is_wrong_as_json) {
  const auto told = [](std::vector<std::string> words) {
    words.emplace_back("--json");
    const Outcome outcome = run(std::move(words));
    EXPECT_EQ(outcome.status, 2);
    EXPECT_EQ(std::ranges::count(outcome.err, '\n'), 1) << outcome.err;
    const auto json = codec::Json::parse(outcome.out);  // one object and nothing else
    EXPECT_EQ(json["ok"], false);
    EXPECT_EQ(outcome.err, "zef: " + json["message"].get<std::string>() + "\n");
    return json["error"].get<std::string>() + ": " + json["message"].get<std::string>();
  };
  EXPECT_TRUE(told({"wallet", "show", "--nonsense"}).starts_with("invalid: unknown flag '--nonsense'"));
  EXPECT_TRUE(told({"wallet", "frobnicate"}).starts_with("invalid: unknown command 'frobnicate'"));
  EXPECT_TRUE(told({"wallet", "history", "1", "--limit", "0"}).starts_with("invalid: --limit"));
  EXPECT_TRUE(told({"wallet", "transfer", "0", "1", "1.5"}).starts_with("invalid: '1.5' is not a valid amount"));
  EXPECT_TRUE(told({"genesis", "check", "/nowhere.json"}).starts_with("not_found: cannot open /nowhere.json"));
}

TEST(Program, help_goes_to_stdout_and_names_the_exit_statuses) {
  const Outcome outcome = run({"--help"});
  EXPECT_EQ(outcome.status, 0);
  EXPECT_NE(outcome.out.find("Exit status"), std::string::npos);
  for (const char* command : {"net", "genesis", "keys", "worker", "balancer", "store", "wallet", "demo", "bench"})
    EXPECT_NE(outcome.out.find(command), std::string::npos) << command;
  EXPECT_NE(run({"genesis", "check", "--help"}).out.find("genesis check"), std::string::npos);
}

TEST_F(Commands, a_key_is_made_shown_and_never_replaced) {
  const std::string file = directory / "key";
  const Outcome made = run({"keys", "create", file, "--passphrase-file", passphrase});
  ASSERT_EQ(made.status, 0) << made.err;
  struct stat status{};
  ASSERT_EQ(::stat(file.c_str(), &status), 0);
  EXPECT_EQ(status.st_mode & 0777U, 0600U);

  const Outcome shown = run({"keys", "show", file, "--verify", "--passphrase-file", passphrase});
  EXPECT_EQ(shown.status, 0) << shown.err;
  EXPECT_EQ(shown.out, made.out);
  const auto json = codec::Json::parse(run({"keys", "show", file, "--json"}).out);
  EXPECT_EQ(json["public_key"].get<std::string>() + "\n", made.out);

  EXPECT_EQ(run({"keys", "create", file, "--passphrase-file", passphrase}).status, 4);
  EXPECT_EQ(run({"keys", "show", file}).out, made.out);
}

TEST_F(Commands, certificates_are_made_once_and_more_of_them_later) {
  const std::filesystem::path tls(directory / "tls");
  const auto make = [&](const char* workers) {
    return run({"keys", "certificates", tls, "--workers", workers, "--json"});
  };
  const auto content = [&](const char* name) {
    std::ifstream file(tls / name);
    return std::string(std::istreambuf_iterator<char>(file), {});
  };
  const Outcome first = make("1");
  ASSERT_EQ(first.status, 0) << first.err;
  EXPECT_EQ(codec::Json::parse(first.out)["names"], (std::vector<std::string>{"controller", "signer", "w0"}));
  const std::string ca = content("ca.pem");
  const std::string w0 = content("w0.pem");
  EXPECT_TRUE(ca.contains("BEGIN CERTIFICATE"));
  EXPECT_FALSE(std::filesystem::exists(tls / "w1.pem"));
  ASSERT_EQ(make("3").status, 0);
  EXPECT_EQ(content("ca.pem"), ca);
  EXPECT_EQ(content("w0.pem"), w0);
  for (const char* name : {"controller.key", "w0.key", "w2.key"}) {
    struct stat found{};
    ASSERT_EQ(::stat((tls / name).c_str(), &found), 0) << name;
    EXPECT_EQ(found.st_mode & 0777U, 0600U) << name;
  }
  EXPECT_EQ(run({"keys", "certificates", tls, "--workers", "0"}).status, 2);
  EXPECT_EQ(run({"keys", "certificates", "/proc/none/tls"}).status, 7);
}

TEST_F(Commands, a_wrong_passphrase_and_one_that_others_may_read_are_refused) {
  const std::string file = directory / "key";
  ASSERT_EQ(run({"keys", "create", file, "--passphrase-file", passphrase}).status, 0);
  write(directory / "other", "wrong\n", 0600);
  EXPECT_EQ(run({"keys", "show", file, "--verify", "--passphrase-file", directory / "other"}).status, 4);
  write(directory / "wide", "open sesame\n", 0644);
  const Outcome wide = run({"keys", "show", file, "--verify", "--passphrase-file", directory / "wide"});
  EXPECT_EQ(wide.status, 4);
  EXPECT_TRUE(wide.err.starts_with("zef: ")) << wide.err;
  EXPECT_EQ(wide.err.find('\n'), wide.err.size() - 1) << "one line: " << wide.err;
}

TEST_F(Commands, a_passphrase_file_means_what_it_shows_and_opens_what_was_sealed_under_its_mark) {
  const std::string marked = "\xef\xbb\xbfopen sesame";
  write(directory / "marked", marked + "\r\n", 0600);
  const auto verify = [&](const std::string& key, const std::string& file) {
    return run({"keys", "show", directory / key, "--verify", "--passphrase-file", file}).status;
  };
  ASSERT_EQ(run({"keys", "create", directory / "new", "--passphrase-file", directory / "marked"}).status, 0);
  EXPECT_EQ(verify("new", passphrase), 0);
  EXPECT_EQ(verify("new", directory / "marked"), 0);

  crypto::SecretBytes secret(marked.size());
  std::ranges::copy(marked, secret.data());
  ASSERT_TRUE(crypto::write_sealed_file(directory / "old", crypto::SigningKey::generate(), secret));
  EXPECT_EQ(verify("old", directory / "marked"), 0);
  EXPECT_EQ(verify("old", passphrase), 4);
}

TEST_F(Commands, genesis_create_makes_what_genesis_check_accepts) {
  const Outcome made = create_genesis();
  ASSERT_EQ(made.status, 0) << made.err;
  const Outcome checked = run({"genesis", "check", genesis, "--json"});
  ASSERT_EQ(checked.status, 0) << checked.err;
  EXPECT_EQ(checked.out, made.out);
  const auto json = codec::Json::parse(checked.out);
  EXPECT_EQ(json["validators"].size(), 2U);
  EXPECT_EQ(json["accounts"], 5);  // and two for the validators' fees
  EXPECT_EQ(json["supply"], "1500");
  EXPECT_EQ(run({"keys", "show", directory / "keys/validator-1.key"}).out,
            json["validators"][1]["public_key"].get<std::string>() + "\n");
  EXPECT_EQ(create_genesis().status, 4) << "nothing is replaced";
}

TEST_F(Commands, a_new_wallet_leaves_a_neighbour_with_a_similar_name_alone) {
  write(directory / "wallet.sqlite.new", "another wallet", 0600);
  ASSERT_EQ(create_genesis().status, 0);
  EXPECT_TRUE(std::filesystem::exists(directory / "wallet.sqlite.new"));
}

TEST_F(Commands, a_genesis_file_says_the_same_as_json_and_as_canonical_bytes) {
  ASSERT_EQ(create_genesis().status, 0);
  const auto read = client::read_genesis(genesis);
  ASSERT_TRUE(read);
  const std::string bytes = directory / "genesis.bcs";
  ASSERT_TRUE(client::write_genesis(bytes, *read));
  EXPECT_EQ(run({"genesis", "check", bytes}).out, run({"genesis", "check", genesis}).out);
}

TEST_F(Commands, wrong_genesis_files_are_refused_with_the_place) {
  EXPECT_EQ(run({"genesis", "check", directory / "absent.json"}).status, 2);
  write(genesis, "{\"network_name\": 7}", 0644);
  const Outcome typed = run({"genesis", "check", genesis});
  EXPECT_EQ(typed.status, 2);
  EXPECT_NE(typed.err.find("network_name"), std::string::npos) << typed.err;
  write(directory / "genesis.bcs", "not canonical bytes", 0644);
  EXPECT_EQ(run({"genesis", "check", directory / "genesis.bcs"}).status, 2);
}

TEST_F(Commands, a_genesis_without_validators_or_with_strange_keys_is_a_usage_error) {
  EXPECT_EQ(run({"genesis", "create", "--out", genesis, "--account", "00:5"}).status, 2);
  EXPECT_EQ(run({"genesis", "create", "--out", genesis, "--validator", "a:" + std::string(64, '0')}).status, 2);
  EXPECT_EQ(run({"genesis", "create", "--out", genesis, "--validator", "a"}).status, 2);
  EXPECT_EQ(run({"genesis", "create", "--out", genesis, "--validators", "2"}).status, 2) << "no --keys-dir";
  EXPECT_FALSE(std::filesystem::exists(genesis));
}

TEST_F(Commands, a_store_is_prepared_once_and_refused_to_another_validator) {
  ASSERT_EQ(create_genesis().status, 0);
  const std::string url = "file://" + (directory / "store");
  const auto init = [&](const std::string& validator) {
    return run({"store", "init", "--genesis", genesis, "--validator", validator, "--key-is-unused", "--store", url});
  };
  EXPECT_EQ(init("0").status, 0);
  EXPECT_EQ(init("0").status, 0) << "repeating it changes nothing";
  const Outcome foreign = init("1");
  EXPECT_EQ(foreign.status, 4);
  EXPECT_NE(foreign.err.find("belongs to validator 0"), std::string::npos) << foreign.err;
  EXPECT_EQ(init("2").status, 2) << "no such validator";
}

TEST_F(Commands, a_status_page_does_not_replace_another_kind_of_file) {
  const Outcome outcome = run({"status", "--store", "file://" + (directory / "store"), "--html", passphrase});
  EXPECT_EQ(outcome.status, 4);
  EXPECT_TRUE(outcome.err.contains("is not an HTML page")) << outcome.err;
}

TEST_F(Commands, waiting_for_a_network_ends_with_the_time_given) {
  EXPECT_EQ(run({"net", "wait", "--dir", directory / "none", "--seconds", "0"}).status, 2) << "no such network";
  std::filesystem::create_directory(directory / "net");
  write(directory / "net/net.json", "{}", 0644);
  // Nothing listens on port 1.
  write(directory / "net/network.json",
        "{\"network\": \"" + std::string(64, '1') +
            "\", \"validators\": [{\"index\": 0, \"name\": \"a\", \"address\": \"127.0.0.1:1\"}]}",
        0644);
  const Outcome outcome = run({"net", "wait", "--dir", directory / "net", "--seconds", "0"});
  EXPECT_EQ(outcome.status, 3);
  EXPECT_NE(outcome.err.find("a at 127.0.0.1:1"), std::string::npos) << outcome.err;
}

TEST_F(Commands, servers_refuse_addresses_and_stores_that_make_no_sense) {
  const std::string url = "file://" + (directory / "store");
  EXPECT_EQ(run({"balancer", "--store", url, "--listen", "nowhere"}).status, 2);
  EXPECT_EQ(run({"balancer", "--store", "floppy:"}).status, 2);
  EXPECT_EQ(run({"balancer", "--store", ""}).status, 2);
  EXPECT_EQ(run({"net", "up", "--dir", "/nowhere", "--store", ""}).status, 2);  // not into the directory instead
  EXPECT_EQ(run({"balancer", "--store", "file://relative/path"}).status, 2);
  EXPECT_EQ(run({"balancer"}).status, 2);
}

TEST_F(Commands, a_balancer_does_not_serve_a_store_that_is_nobodys) {
  std::filesystem::create_directory(directory / "store");
  const Outcome outcome = run({"balancer", "--store", "file://" + (directory / "store"), "--store-wait-s", "0"});
  EXPECT_EQ(outcome.status, 4);
  EXPECT_EQ(outcome.out, "") << "it was ready";
  EXPECT_NE(outcome.err.find("zef store init"), std::string::npos) << outcome.err;
}

}  // namespace
}  // namespace zef::cli
