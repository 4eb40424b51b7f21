#include "cli/help/help.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <utility>

#include "config/suggestion.h"

namespace zef::cli {
namespace {

using config::nearest_names;
using config::suggestion_of;
using terminal::split_value;

constexpr std::size_t help_width = 100;

std::string as_sentence(std::string text) { return text.ends_with('.') ? text : text + "."; }

std::string first_sentence(const std::string& text) { return as_sentence(text.substr(0, text.find(". "))); }

bool takes_several(const CLI::Option& option) { return option.get_items_expected_max() > 1; }

std::string option_label(const CLI::Option& option) {
  std::vector<std::string> names;
  for (const std::string& name : option.get_snames()) names.push_back("-" + name);
  for (const std::string& name : option.get_lnames()) names.push_back("--" + name);
  std::string label = fmt::format("{}", fmt::join(names, ", "));
  if (names.empty()) {
    label = option.get_name(true);
    for (char& c : label) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  } else if (option.get_items_expected_min() > 0) {
    const std::string type = option.get_type_name();
    label += type.starts_with("UINT") || type.starts_with("INT") || type.starts_with("FLOAT") ? " N" : " VALUE";
  }
  return takes_several(option) ? label + "..." : label;
}

// CLI11 appends a flag's check to its type name: "UINT:INT in [1 - 64]" or "TEXT:{text,json}".
std::string accepted_values(const std::string& type) {
  if (const std::size_t at = type.find(" in ["); at != std::string::npos) {
    const auto words = split_value(type.substr(at + 5, type.find(']') - at - 5), ' ');
    const auto plain = [](const std::string& bound) {
      return bound.contains('e') ? fmt::format("{}", std::stod(bound)) : bound;
    };
    return fmt::format(" Range: {} to {}.", plain(words.front()), plain(words.back()));
  }
  if (const std::size_t at = type.find('{'); at != std::string::npos)
    return fmt::format(" One of: {}.", fmt::join(split_value(type.substr(at + 1, type.find('}') - at - 1), ','), ", "));
  return "";
}

// -1, or a value that the flag itself would reject, only marks the flag as unset.
bool shows_default(const CLI::Option& option) {
  const std::string value = option.get_default_str();
  if (value.empty() || value == "[]" || value == "{}" || value == "-1") return false;
  if (option.get_items_expected_min() == 0) return false;
  if (option.get_required() || option.get_description().contains("Default")) return false;
  if (!option.get_type_name().contains(':')) return true;
  return (*const_cast<CLI::Option&>(option).get_validator(0))(value).empty();  // CLI11 has no const accessor
}

// A description leaves out what this adds. It may end with a default that the flag's value cannot express.
std::string option_text(const CLI::Option& option) {
  const std::string description = as_sentence(option.get_description());
  const std::size_t last_stop = std::min(description.find(". Default"), description.size() - 1);
  std::string text = description.substr(0, last_stop + 1) + accepted_values(option.get_type_name());
  if (option.nonpositional() && takes_several(option)) text += " May be repeated.";
  if (!option.get_envname().empty()) text += fmt::format(" Environment variable: {}.", option.get_envname());
  text += description.substr(last_stop + 1);
  if (shows_default(option)) text += fmt::format(" Default: {}.", option.get_default_str());
  return option.nonpositional() && option.get_required() ? text + " Required." : text;
}

// Removes the flags with these names from `flags`, and returns them in the order of the names.
std::vector<FlagHelp> take_flags(std::vector<FlagHelp>& flags, std::string_view names) {
  std::vector<FlagHelp> taken;
  for (const std::string& name : split_value(std::string(names), ' ')) {
    const auto found = std::ranges::find(flags, "--" + name, &FlagHelp::name);
    if (found == flags.end()) continue;
    taken.push_back(std::move(*found));
    flags.erase(found);
  }
  return taken;
}

// A label that does not fit before `column` gets a line of its own.
std::string help_row(const std::string& label, std::string_view text, std::size_t column) {
  const bool fits = label.size() + 4 <= column;
  return (fits ? "" : "  " + label + "\n") +
         wrapped(fmt::format("  {:<{}}", fits ? label : "", column - 2), text, column, help_width);
}

std::string section_help(const FlagSection& section, const std::string& path, HelpDetail detail) {
  if (section.is_rare && detail == HelpDetail::main_flags) {
    std::vector<std::string> names;
    for (const FlagHelp& flag : section.flags) names.push_back(flag.name());
    return fmt::format("\n{}, which 'zef help {}' describes:\n{}", section.title, path.substr(path.find(' ') + 1),
                       wrapped("  ", fmt::format("{}", fmt::join(names, " ")), 2, help_width));
  }
  std::string help = fmt::format("\n{}:\n", section.title);
  for (const FlagHelp& flag : section.flags) help += help_row(flag.label, flag.text, 30);
  return help;
}

}  // namespace

std::string wrapped(std::string lead, std::string_view text, std::size_t indent, std::size_t width) {
  std::string lines;
  bool has_words = false;
  for (const std::string& word : split_value(std::string(text), ' ')) {
    if (has_words && lead.size() + 1 + word.size() > width)
      lines += std::exchange(lead, std::string(indent, ' ')) + "\n";
    else if (has_words)
      lead += ' ';
    lead += word;
    has_words = true;
  }
  return lines + lead + "\n";
}

const CLI::App* subcommand_named(const CLI::App& app, const std::string& name) {
  for (const CLI::App* inner : app.get_subcommands({}))
    if (inner->check_name(name)) return inner;
  return nullptr;
}

std::vector<CommandSection> sections_of(const CLI::App& app) {
  auto rest = app.get_subcommands([](const CLI::App* inner) { return !inner->get_group().empty(); });
  std::vector<CommandSection> sections;
  for (const auto& [parent, title, names] : command_headings()) {
    if (parent != command_path(app)) continue;
    sections.push_back({title, {}});
    for (const std::string& name : split_value(names, ' '))
      if (const CLI::App* command = subcommand_named(app, name); std::erase(rest, command) > 0)
        sections.back().commands.push_back(command);
  }
  if (!rest.empty()) sections.push_back({"Commands", std::move(rest)});
  return sections;
}

std::vector<FlagHelp> flag_help_of(const CLI::App& app) {
  std::vector<FlagHelp> flags;
  for (const bool positional : {true, false})
    for (const CLI::Option* option : app.get_options())
      if (option->nonpositional() != positional && option != app.get_help_ptr() && !option->get_group().empty())
        flags.push_back({option_label(*option), option_text(*option), positional});
  return flags;
}

std::vector<FlagSection> flag_sections_of(const CLI::App& app) {
  std::vector<FlagHelp> arguments;
  std::vector<FlagHelp> rest;
  for (const FlagHelp& flag : flag_help_of(app)) (flag.positional ? arguments : rest).push_back(flag);
  const FlagOrder order = flag_order_of(command_path(app));
  std::vector<FlagHelp> own = take_flags(rest, order.main);
  const std::vector<FlagHelp> json = take_flags(rest, "json");
  const std::vector<FlagHelp> shared = take_flags(rest, order.shared);
  if (order.main.empty()) {
    std::vector<FlagHelp> rare = take_flags(rest, order.rare);
    own = std::exchange(rest, std::move(rare));
  }
  own.insert(own.end(), json.begin(), json.end());
  std::vector<FlagSection> sections{
      {"Arguments", arguments}, {"Flags", own}, {order.shared_title, shared}, {"Other flags", rest, true}};
  std::erase_if(sections, [](const FlagSection& section) { return section.flags.empty(); });
  return sections;
}

std::vector<FlagHelp> ordered_flags_of(const CLI::App& app) {
  std::vector<FlagHelp> flags;
  for (const FlagSection& section : flag_sections_of(app))
    flags.insert(flags.end(), section.flags.begin(), section.flags.end());
  return flags;
}

std::string command_path(const CLI::App& app) {
  return app.get_parent() == nullptr ? app.get_name() : command_path(*app.get_parent()) + " " + app.get_name();
}

std::string synopsis_of(const CLI::App& app) {
  std::string usage = command_path(app);
  if (app.get_require_subcommand_min() > 0) return usage + " COMMAND";
  for (const CLI::Option* option : app.get_options()) {
    if (option->get_required())
      usage += " " + option_label(*option);
    else if (!option->nonpositional())
      usage += " [" + option_label(*option) + "]";
  }
  const auto optional = [](const FlagHelp& flag) { return !flag.positional && !flag.text.ends_with(" Required."); };
  return std::ranges::any_of(flag_help_of(app), optional) ? usage + " [flags]" : usage;
}

std::string command_summary(const CLI::App& app) {
  const std::string text = as_sentence(app.get_description());
  return app.get_aliases().empty() ? text : fmt::format("{} Alias: {}.", text, fmt::join(app.get_aliases(), ", "));
}

std::string help_of(const CLI::App& app, HelpDetail detail) {
  const std::string path = command_path(app);
  std::string help =
      wrapped("", command_summary(app), 0, help_width) + "\n" + wrapped("Usage: ", synopsis_of(app), 9, help_width);
  if (const std::string example = example_of(path); !example.empty())
    help += fmt::format("\nExample:\n  {}\n", example);
  const auto sections = sections_of(app);
  for (const CommandSection& section : sections) {
    help += fmt::format("\n{}:\n", section.title);
    for (const CLI::App* command : section.commands)
      help += help_row(command->get_name(), first_sentence(command->get_description()), 16);
  }
  if (app.get_parent() != nullptr)  // the program's only flag, --version, is listed as a command
    for (const FlagSection& section : flag_sections_of(app)) help += section_help(section, path, detail);
  if (!sections.empty()) help += fmt::format("\nRun '{} COMMAND --help' for a command's flags and an example.\n", path);
  if (app.get_parent() == nullptr) help += "\n" + wrapped("", exit_status_summary(), 0, help_width);
  return help;
}

std::string unknown_command(const CLI::App& app, const std::string& word) {
  // An exact match one level down comes first: `zef balance` means the wallet, not `zef balancer`.
  std::vector<std::string> candidates;
  std::vector<std::string> names;
  for (const CommandSection& section : sections_of(app)) {
    for (const CLI::App* command : section.commands) {
      if (subcommand_named(*command, word) != nullptr) candidates.push_back(command_path(*command) + " " + word);
      names.push_back(command->get_name());
      names.insert(names.end(), command->get_aliases().begin(), command->get_aliases().end());
    }
  }
  if (candidates.empty())
    for (const std::string& name : nearest_names(word, names)) candidates.push_back(command_path(app) + " " + name);
  return fmt::format("unknown command '{}'{}", word, suggestion_of(candidates));
}

std::string unknown_flag(const CLI::App& app, const std::string& word) {
  const std::string flag = word.substr(0, word.find('='));
  if (app.get_option_no_throw(flag) != nullptr)
    return fmt::format("the flag '{}' must come after '{}'", flag, command_path(app));
  std::vector<std::string> names;
  for (const CLI::Option* option : app.get_options())
    if (!option->get_group().empty())
      names.insert(names.end(), option->get_lnames().begin(), option->get_lnames().end());
  auto candidates = nearest_names(flag.substr(std::min(flag.find_first_not_of('-'), flag.size())), names);
  for (std::string& name : candidates) name.insert(0, "--");
  return fmt::format("unknown flag '{}'{}", flag, suggestion_of(candidates));
}

}  // namespace zef::cli
