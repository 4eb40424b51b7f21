#include "cli/help/help.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cctype>
#include <set>

#include "base/text.h"
#include "cli/program.h"

namespace zef::cli {
namespace {

void collect_commands(const CLI::App& app, std::vector<const CLI::App*>& all) {
  all.push_back(&app);
  for (const CommandSection& section : sections_of(app))
    for (const CLI::App* command : section.commands) collect_commands(*command, all);
}

// Help is shown alone, so it cannot lean on the flag's name or on the entry above it.
bool is_fragment(const std::string& text) {
  const auto starts_with = [&](std::string_view words) { return text.starts_with(words); };
  constexpr std::array leaning{"And ", "Or ", "Of ", "It ", "Its ", "Their ", "Which", "Whose ", "The same"};
  return std::ranges::count(text, ' ') < 2 || std::islower(static_cast<unsigned char>(text.front())) != 0 ||
         std::ranges::any_of(leaning, starts_with);
}

// Whether a text has a word twice in a row, a sentence twice, or two sentences of a kind that the formatter adds.
bool has_doubled_phrase(const std::string& text) {
  const std::string lowered = lower(text) + " ";
  const std::vector<std::string> words = terminal::split_value(lowered, ' ');
  if (std::ranges::adjacent_find(words) != words.end()) return true;
  constexpr std::pair<std::string_view, std::string_view> kinds[] = {
      {"repeatable", "repeats"}, {"may be repeated", "repeats"}, {"can be repeated", "repeats"},
      {"repeat it", "repeats"},  {"default:", "default"},        {"default for", "default"},
      {"range:", "values"},      {"one of:", "values"},          {"environment variable", "variable"}};
  std::set<std::string> seen;
  for (std::size_t begin = 0; begin < lowered.size();) {
    const std::size_t end = std::min(lowered.find(". ", begin), lowered.size());
    std::string sentence = lowered.substr(begin, end - begin);
    for (const auto& [start, kind] : kinds)
      if (sentence.starts_with(start)) sentence = kind;
    if (!seen.insert(sentence).second) return true;
    begin = end + 2;
  }
  return false;
}

class Help : public ::testing::Test {
 protected:
  void SetUp() override {
    add_commands(program);
    collect_commands(program.app, commands);
  }
  [[nodiscard]] std::string flag_text(const std::string& command, std::string_view label) const {
    for (const FlagHelp& flag : flag_help_of(*subcommand_named(program.app, command)))
      if (flag.label == label) return flag.text;
    return "no such flag";
  }

  terminal::Program program;
  std::vector<const CLI::App*> commands;
};

TEST_F(Help, recognises_fragments) {
  for (const char* text : {"", "Which", "How many", "And at most", "Of each request", "The same for other workers"})
    EXPECT_TRUE(is_fragment(text)) << text;
  EXPECT_FALSE(is_fragment("Number of workers to add"));
}

TEST_F(Help, has_no_empty_text_and_no_fragment) {
  for (const CLI::App* command : commands) {
    EXPECT_FALSE(is_fragment(command->get_description())) << command_path(*command);
    for (const CLI::Option* option : command->get_options())
      EXPECT_FALSE(is_fragment(option->get_description()))
          << command_path(*command) << " " << option->get_name() << ": " << option->get_description();
  }
}

TEST_F(Help, recognises_doubled_phrases) {
  for (const char* text : {"Key to add. Repeatable. May be repeated.", "A leg. Repeatable, twice. May be repeated.",
                           "Size. Default: none. Default: 0.", "Store. Required. Required.", "Name of the the shop."})
    EXPECT_TRUE(has_doubled_phrase(text)) << text;
  EXPECT_FALSE(has_doubled_phrase("Key to add. Range: 1 to 2. May be repeated. Default: 1. Required."));
}

TEST_F(Help, has_no_doubled_phrase) {
  for (const CLI::App* command : commands) {
    EXPECT_FALSE(has_doubled_phrase(command_summary(*command))) << command_summary(*command);
    for (const FlagHelp& flag : flag_help_of(*command))
      EXPECT_FALSE(has_doubled_phrase(flag.text)) << command_path(*command) << " " << flag.label << ": " << flag.text;
  }
}

TEST_F(Help, shows_own_flags_before_shared_ones_and_only_names_rare_ones) {
  const CLI::App& transfer = *subcommand_named(*subcommand_named(program.app, "wallet"), "transfer");
  const std::string brief = help_of(transfer);
  std::size_t at = 0;
  for (const char* text :
       {"Arguments:", "Flags:\n  --reference VALUE", "--memo VALUE", "--json", "Choosing the wallet:", "--wallet VALUE",
        "Other flags, which 'zef help wallet transfer'", "--passphrase-fd"}) {
    at = brief.find(text, at);
    ASSERT_NE(at, std::string::npos) << text << " is missing or too early in:\n" << brief;
  }
  EXPECT_FALSE(brief.contains("--passphrase-fd N"));
}

TEST_F(Help, orders_only_flags_that_exist_and_describes_required_ones) {
  for (const CLI::App* command : commands) {
    const std::string path = command_path(*command);
    for (const std::string& name : terminal::split_value(std::string(flag_order_of(path).main), ' '))
      EXPECT_TRUE(name.empty() || command->get_option_no_throw("--" + name) != nullptr) << path << " --" << name;
    for (const FlagSection& section : flag_sections_of(*command))
      for (const FlagHelp& flag : section.flags)
        EXPECT_FALSE(section.is_rare && flag.text.ends_with(" Required.")) << path << " " << flag.label;
  }
}

TEST_F(Help, every_command_has_an_example_that_parses) {
  for (const CLI::App* command : commands) {
    if (command->get_require_subcommand_min() > 0) continue;
    const std::string example = example_of(command_path(*command));
    ASSERT_FALSE(example.empty()) << "add an example of '" << command_path(*command) << "' to tables.cpp";
    EXPECT_TRUE(help_of(*command).contains(example));
    terminal::Program fresh;
    add_commands(fresh);
    EXPECT_NO_THROW(fresh.app.parse(example.substr(0, example.find(" > ")), /*program_name_included=*/true)) << example;
    const CLI::App* parsed = &fresh.app;
    while (!parsed->get_subcommands().empty()) parsed = parsed->get_subcommands().back();
    EXPECT_EQ(command_path(*parsed), command_path(*command));
  }
}

TEST_F(Help, long_lists_of_commands_have_headings) {
  for (const CLI::App* parent : {&program.app, program.app.get_subcommand("wallet")})
    for (const CommandSection& section : sections_of(*parent)) {
      ASSERT_FALSE(section.commands.empty()) << section.title;
      EXPECT_NE(section.title, "Commands") << section.commands.front()->get_name();
    }
}

TEST_F(Help, fits_a_screen_and_loses_no_flag) {
  for (const CLI::App* command : commands) {
    const std::string brief = help_of(*command), full = help_of(*command, HelpDetail::all_flags);
    EXPECT_LE(std::ranges::count(brief, '\n'), 50) << brief;
    for (const FlagHelp& flag : flag_help_of(*command)) {
      EXPECT_TRUE(brief.contains(flag.text.ends_with(" Required.") ? flag.label : flag.name())) << flag.label;
      EXPECT_TRUE(full.contains(flag.label)) << flag.label;
      EXPECT_TRUE(!flag.label.contains(", --") || brief.contains(flag.label)) << flag.label;
    }
  }
}

TEST_F(Help, shows_defaults_and_accepted_values) {
  EXPECT_TRUE(flag_text("costs", "--hours N").ends_with(". Range: 1 to 10000. Default: 24."));
  EXPECT_TRUE(flag_text("worker", "--queries-max N").ends_with(". Default: 0."));
  EXPECT_TRUE(flag_text("worker", "--checkpoint-log-slots N").contains(". Range: 0 to 1000000. Default: 320"));
  EXPECT_TRUE(flag_text("worker", "--log-format VALUE").ends_with(". One of: text, json. Default: text."));
  EXPECT_TRUE(flag_text("worker", "--genesis VALUE").ends_with(". Required."));
  EXPECT_TRUE(flag_text("worker", "--passphrase-fd N").ends_with("passphrase.")) << "-1 only marks it as unset";
}

TEST_F(Help, wraps_everything_but_examples) {
  for (const CLI::App* command : commands)
    for (const std::string& line : terminal::split_value(help_of(*command), '\n'))
      EXPECT_LE(line.size(), line.starts_with("  zef ") ? 120U : 100U) << line;
  EXPECT_EQ(wrapped("- ", "one two three", 2, 9), "- one two\n  three\n");
}

TEST_F(Help, describes_every_exit_status_once) {
  int next = 0;
  for (const ExitStatus& status : exit_statuses()) EXPECT_EQ(static_cast<int>(status.code), next++);
  EXPECT_EQ(exit_statuses().back().code, terminal::ExitCode::incomplete);
}

}  // namespace
}  // namespace zef::cli
