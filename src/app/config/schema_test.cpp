#include "config/schema.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "config/first_file.h"
#include "config/testing/commands.h"

namespace zef::config {
namespace {

// "key=value key=value", or the first problem.
std::string settings_of(const std::string& name, std::string_view text, const EnvironmentMap& environment = {},
                        const std::set<std::string>& given = {}) {
  const std::vector<Command> commands = testing::sample_commands();
  const Schema schema(commands);
  const auto file = parse_file("d/z.toml", text);
  if (!file) return file.error().message;
  if (const auto problems = schema.problems_of(*file); !problems.empty()) return problems.front();
  const auto settings =
      schema.settings_for(*std::ranges::find(commands, name, &Command::name), *file, environment, given);
  if (!settings) return settings.error().message;
  std::vector<std::string> words;
  for (const Setting& one : *settings) words.push_back(fmt::format("{}={}", one.key, fmt::join(one.values, "|")));
  return fmt::format("{}", fmt::join(words, " "));
}

std::string with_new_key(std::string_view text) {
  const auto changed =
      with_changes(*parse_file("z.toml", text), {{"key", "'new'"}}, {"a:1", "b:1", ""}, {"a:2", "b:2", ""});
  return changed ? *changed : changed.error().message;
}

TEST(Changes, reach_every_table_and_keep_the_other_lines) {
  EXPECT_EQ(
      with_new_key("# mine\r\nsigner.key='old'\r\n[validator]\r\nlisten = 'a:1'\r\n[worker]\r\nlisten = 'a:7'"),
      "key = 'new'\r\n# mine\r\nsigner.key= 'new'\r\n[validator]\r\nlisten = \"a:2\"\r\n[worker]\r\nlisten = 'a:7'");
  EXPECT_EQ(with_new_key("key = 'old'"), "key = 'new'\n[validator]\nlisten = \"a:2\"\n");
}

TEST(Changes, refuse_a_value_without_a_line_of_its_own) {
  EXPECT_TRUE(with_new_key("signer = {key = 'old', pool = true}").starts_with("z.toml:1: write 'key'"));
  EXPECT_TRUE(with_new_key("key = \"\"\"\nold\"\"\"").starts_with("z.toml:1: write 'key'"));
}

TEST(Schema, the_stronger_source_wins) {
  const std::string_view text = "store = 'top'\n[worker]\nstore = 'table'";
  const EnvironmentMap both{{"ZEF_STORE", "short"}, {"ZEF_WORKER_STORE", "long"}};
  EXPECT_EQ(settings_of("signer", text), "store=top");
  EXPECT_EQ(settings_of("worker", text), "store=table");
  EXPECT_EQ(settings_of("worker", text, {{"ZEF_STORE", ""}}), "store=table");
  EXPECT_EQ(settings_of("worker", text, {{"ZEF_STORE", "short\r"}}), "store=short");
  EXPECT_EQ(settings_of("worker", text, both), "store=long");
  EXPECT_EQ(settings_of("worker", text, both, {"store"}), "");
}

TEST(Schema, chooses_between_flags_that_exclude_each_other) {
  const std::string_view text = "key = '/k'\nsigner-address = 'h:1'\n[signer]";
  EXPECT_EQ(settings_of("worker", text), "signer=h:1");
  EXPECT_EQ(settings_of("signer", text), "key=/k");
  EXPECT_EQ(settings_of("worker", "key = '/k'\nsigner = 'h:1'"), "signer=h:1");
  EXPECT_EQ(settings_of("worker", text, {{"ZEF_KEY", "other"}}), "key=other");
  EXPECT_EQ(settings_of("worker", text, {}, {"key"}), "");
  EXPECT_EQ(settings_of("worker", "passphrase-file = 'p'", {}, {"passphrase-fd"}), "");
  EXPECT_EQ(settings_of("worker", "passphrase-file = 'p'", {}, {"approver-key"}), "");
}

TEST(Schema, paths_are_relative_to_the_file_and_uris_are_not_paths) {
  EXPECT_EQ(settings_of("worker", "genesis = 'g'\nkey = 'k'"), "key=d/k genesis=d/g");
  EXPECT_EQ(settings_of("worker", "", {{"ZEF_GENESIS", "g"}}), "genesis=g");
  for (const std::string key : {"pkcs11:token=a", "awskms://r/k", "arn:aws:kms:r:1:key/k"})
    EXPECT_EQ(settings_of("signer", "key = " + toml_string(key)), "key=" + key);
}

TEST(Schema, a_gateway_takes_the_shared_genesis) {
  EXPECT_EQ(settings_of("gateway", "genesis = 'g'"), "genesis=d/g");
  EXPECT_EQ(settings_of("gateway", "genesis = 'g'", {{"ZEF_GATEWAYS", "a, b"}}), "genesis=d/g gateways=a|b");
}

TEST(Schema, ignores_variables_that_were_not_meant_for_it) {
  const EnvironmentMap environment{{"ZEF_KEY", "--signer=h:1"}, {"ZEF_LISTEN", "h:2"},
                                   {"ZEF_NAME", "n"},           {"ZEF_SINCE", "1h"},
                                   {"ZEF_SOURCE", "/s"},        {"ZEF_GATEWAY_PORT", "tcp://h:3"}};
  for (const char* command : {"worker", "signer", "gateway", "logs", "epoch"})
    EXPECT_EQ(settings_of(command, "", environment), "") << command;
  EXPECT_EQ(settings_of("validator", "", environment), "listen=h:2");
  EXPECT_EQ(settings_of("worker", "", {{"ZEF_NEWCOMER", "maybe"}}), "ZEF_NEWCOMER: expected true or false");
  EXPECT_EQ(
      Schema(testing::sample_commands()).doubts_about({{"ZEF_STROE", "a"}, {"ZEF_QUORUM", "3"}, {"ZEF_SOURCE", "/s"}}),
      (std::vector<std::string>{"ZEF_QUORUM has no effect", "ZEF_STROE has no effect; did you mean 'ZEF_STORE'?"}));
  const EnvironmentMap links{{"ZEF_SERVICE_HOST", "h"}, {"ZEF_SERVICE_PORT", "1"}, {"ZEF_PORT_1_TCP_PROTO", "tcp"}};
  EXPECT_TRUE(Schema(testing::sample_commands()).doubts_about(links).empty());
}

TEST(Schema, refuses_a_path_in_the_home_directory) {
  EXPECT_TRUE(settings_of("worker", "genesis = '~/g'").contains("the ~ in ~/g is not expanded"));
  EXPECT_TRUE(settings_of("worker", "", {{"ZEF_KEY", "~zef/k"}}).starts_with("ZEF_KEY: the ~"));
  EXPECT_EQ(settings_of("worker", "genesis = '~g'"), "genesis=d/~g");
}

TEST(Schema, finds_the_servers_that_a_configuration_is_meant_for) {
  using Roles = std::set<std::string>;
  const auto roles_of = [](std::string_view text, const EnvironmentMap& environment = {}) {
    return Schema(testing::sample_commands()).roles_of(parse_file("zef.toml", text).value(), environment);
  };
  EXPECT_EQ(roles_of("store = 's'\n[logs]"), Roles{});
  EXPECT_EQ(roles_of("key = 'k'"), Roles{"validator"});
  EXPECT_EQ(roles_of("key = 'k'\n[signer]"), Roles{"signer"});
  EXPECT_EQ(roles_of("signer-address = 'h:1'\n[signer]\n[worker]"), Roles{"worker"});
  EXPECT_EQ(roles_of("cores = 2", {{"ZEF_GATEWAY_LISTEN", "h:1"}}), (Roles{"gateway", "worker"}));
}

TEST(Schema, never_confirms_or_chooses_an_action) {
  const EnvironmentMap environment{{"ZEF_YES", "1"},          {"ZEF_EPOCH_YES", "1"},
                                   {"ZEF_REMOVE", "a"},       {"ZEF_EPOCH_REMOVE", "a"},
                                   {"ZEF_RAISE_FORMAT", "1"}, {"ZEF_VALIDATOR_RAISE_FORMAT", "1"}};
  EXPECT_EQ(settings_of("epoch", "", environment), "");
  EXPECT_EQ(settings_of("validator", "", environment), "");
  EXPECT_TRUE(settings_of("epoch", "yes = true").contains("'yes' cannot be set in a file"));
  EXPECT_TRUE(settings_of("validator", "[validator]\nraise-format = true").contains("cannot be set in a file"));
  EXPECT_TRUE(settings_of("epoch", "[epoch]\nremove = ['a']").contains("unknown table [epoch]"));
}

TEST(Schema, names_the_line_and_the_cause) {
  const std::pair<std::string, std::string> cases[] = {
      {"\nstroe = 'a'", "2: unknown key 'stroe'; did you mean 'store'?"},
      {"STORE_ID = 'a'", "1: unknown key 'STORE_ID'; did you mean 'store-id'?"},
      {"passphrase = 'secret'", "1: unknown key 'passphrase'; did you mean 'passphrase-file'?"},
      {"[wroker]\ncores = 1", "1: unknown table [wroker]; did you mean 'worker'?"},
      {"name = 'a'", "move it to [worker] or [logs]"},
      {"[gateway]\nstore = 'a'", "2: 'store' has no effect in [gateway]: move it above the first table"},
      {"[worker]\r\n\r\nnewcomer = 'true'\r\n", "3: 'newcomer' must be true or false"},
      {"[worker]\nlisten = 7000", "2: 'listen' must be text in quotes"},
      {"[worker.listen]", "1: 'listen' must be text in quotes"},
      {"cores = [1]", "1: 'cores' must be a number"},
      {"store = \"a\\u0000b\"", "1: 'store' must be text"},
      {"\nstore = s3://b", "2: not valid TOML in column 9"},
      {"store: 'a'", "key = 'text'"},
      {"store = \u201ca\u201d", "1: not valid TOML in column 9"},
      {"key = \"C:\\keys\"", "escape sequence"},
      {"store = 'caf\xe9'", "UTF-8"},
      {"signer = 'h:1'\n[signer]", "signer-address"},
      {"store = 'a'\nstore = 'b'", "2: not valid TOML"},
  };
  for (const auto& [text, message] : cases) {
    const std::string said = settings_of("worker", text);
    EXPECT_TRUE(said.starts_with("d/z.toml:") && said.contains(message)) << said;
  }
}

TEST(ConfigFile, deep_nesting_is_an_error_and_no_crash) {
  std::string dotted;
  for (int i = 0; i < 30'000; ++i) dotted += "a.";
  EXPECT_FALSE(parse_file("z", dotted + "a = 1"));
  EXPECT_FALSE(parse_file("z", "a = " + std::string(60'000, '[')));
  std::string nested = "a = ";
  for (int i = 0; i < 30; ++i) nested += "[\n{" + dotted.substr(0, 1900) + "a = ";
  nested += "1";
  for (int i = 0; i < 30; ++i) nested += "}]";
  EXPECT_FALSE(parse_file("z", nested));
}

TEST(ConfigFile, added_keys_stay_text_and_keep_the_other_lines) {
  const std::string odd = "a\"\\\n[x]\t\x7f\u00e9";
  const std::string text =
      with_keys(parse_file("z", "\xef\xbb\xbf# mine\r\n[worker]\r\n").value(), {{"store", toml_string(odd)}});
  EXPECT_TRUE(text.ends_with("\"\r\n# mine\r\n[worker]\r\n"));
  EXPECT_EQ(settings_of("worker", text), "store=" + odd);
}

}  // namespace
}  // namespace zef::config
