#include "terminal/configuration.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <set>
#include <utility>

namespace zef::terminal {

namespace {

using CommandKind = config::Command::Kind;

constexpr std::array<std::pair<const char*, CommandKind>, 14> configurable_names{{
    {"validator", CommandKind::role},
    {"worker", CommandKind::role},
    {"balancer", CommandKind::role},
    {"controller", CommandKind::role},
    {"signer", CommandKind::role},
    {"gateway", CommandKind::role},
    {"status", CommandKind::report},
    {"doctor", CommandKind::report},
    {"logs", CommandKind::report},
    {"costs", CommandKind::report},
    {"store", CommandKind::action},  // an action's name stands for its subcommands
    {"epoch", CommandKind::action},
    {"workers", CommandKind::action},
    {"shards", CommandKind::action},
}};

// The value of --config if the command line has none.
constexpr const char* config_from_environment = "$ZEF_CONFIG";

config::Flag::Type flag_type_of(const CLI::Option& option) {
  using enum config::Flag::Type;
  const std::string name = option.get_type_name();
  if (option.get_items_expected_min() == 0) return boolean;
  if (name.starts_with("PATH")) return path;
  return name.starts_with("UINT") || name.starts_with("INT") || name.starts_with("FLOAT") ? number : text;
}

ConfigurableCommand configurable_of(CLI::App& app, std::string name, CommandKind kind) {
  config::Command command{.name = std::move(name), .kind = kind, .flags = {}};
  for (const CLI::Option* option : std::as_const(app).get_options()) {
    if (option->get_lnames().empty() || option == app.get_help_ptr() || option->get_group().empty()) continue;
    config::Flag flag{.key = option->get_lnames().front(), .type = flag_type_of(*option)};
    flag.repeats = flag.type != config::Flag::Type::boolean && option->get_items_expected_max() > 1;
    for (const CLI::Option* other : option->get_excludes()) flag.excludes.push_back(other->get_single_name());
    command.flags.push_back(std::move(flag));
  }
  return {&app, std::move(command)};
}

// The file's store id and anchor describe the file's store, so they do not apply to another one for a newcomer.
void omit_old_store(const ConfigurableCommand& chosen, const std::set<std::string>& given, config::File& file) {
  if (chosen.command.name != "store" || !given.contains("store") || !given.contains("newcomer") ||
      !chosen.app->get_option("--newcomer")->as<bool>())
    return;
  const auto names_other_store = [&](const config::Entry& entry) {
    return entry.table.empty() && entry.key == "store" && entry.values != chosen.app->get_option("--store")->results();
  };
  if (std::ranges::any_of(file.entries, names_other_store))
    std::erase_if(file.entries,
                  [](const config::Entry& entry) { return entry.key == "store-id" || entry.key == "anchor"; });
}

UnusedSettings unused_settings(const config::Schema& schema, const config::Command& role, const config::File& file,
                               const config::EnvironmentMap& environment, const std::set<std::string>& set) {
  UnusedSettings unused{schema.doubts_about(environment), schema.ignored_by(role, file, environment)};
  for (std::string& message : config::misplaced_settings(role, file, set))
    unused.warnings.push_back(std::move(message));
  return unused;
}

Result<void> configure(Program& program, const ConfigurableCommand& chosen, std::string path, Configuration& result) {
  std::set<std::string> given;
  for (const config::Flag& flag : chosen.command.flags)
    if (chosen.app->count("--" + flag.key) > 0) given.insert(flag.key);
  const bool is_named = path != config_from_environment;
  if (given.contains("dir"))
    return is_named ? invalid_usage("--dir names a local network, which has its own settings: remove --dir or --config")
                    : Result<void>();
  if (path.empty()) return invalid_usage("--config: the value is empty; check for an unset shell variable");
  config::EnvironmentMap environment = environment_variables("ZEF_");
  if (!is_named) path = environment["ZEF_CONFIG"];
  const config::Schema schema = schema_of(program.app);
  ZEF_TRY_ASSIGN(auto& file, path.empty() ? config::File() : read_configuration(schema, path));
  program.config_file = path;
  omit_old_store(chosen, given, file);
  ZEF_TRY_SET(result.settings, schema.settings_for(chosen.command, file, environment, given));
  for (const config::Setting& setting : result.settings) {
    ZEF_TRY(apply_setting(*chosen.app, setting));
    given.insert(setting.key);
  }
  if (chosen.command.kind == CommandKind::role)
    program.unused = unused_settings(schema, chosen.command, file, environment, given);
  return {};
}

bool mentions_flag(const std::string& message, const std::string& flag) {
  for (std::size_t at = message.find(flag); at != std::string::npos; at = message.find(flag, at + 1))
    if (const char next = message[at + flag.size()]; next != '-' && (next < 'a' || next > 'z')) return true;
  return false;
}

}  // namespace

std::vector<ConfigurableCommand> configurable_commands(CLI::App& program) {
  const auto all = [](CLI::App*) { return true; };
  std::vector<ConfigurableCommand> commands;
  for (const auto& [name, kind] : configurable_names)
    for (CLI::App* app : program.get_subcommands(all)) {
      if (app->get_name() != name) continue;
      for (CLI::App* command : kind == CommandKind::action ? app->get_subcommands(all) : std::vector{app})
        commands.push_back(configurable_of(*command, name, kind));
    }
  CLI::App& catch_up = *program.get_subcommand("validator")->get_subcommand("catch-up");
  commands.push_back(configurable_of(catch_up, "catch-up", CommandKind::action));
  return commands;
}

config::Schema schema_of(CLI::App& program) {
  std::vector<config::Command> commands;
  for (ConfigurableCommand& one : configurable_commands(program)) commands.push_back(std::move(one.command));
  return config::Schema(std::move(commands));
}

config::EnvironmentMap environment_variables(std::string_view prefix) {
  config::EnvironmentMap environment;
  for (char** entry = environ; entry != nullptr && *entry != nullptr; ++entry)
    if (const std::string_view text = *entry; text.starts_with(prefix) && text.contains('='))
      environment.emplace(text.substr(0, text.find('=')), text.substr(text.find('=') + 1));
  return environment;
}

Result<config::File> read_configuration(const config::Schema& schema, const std::filesystem::path& path) {
  ZEF_TRY_ASSIGN(auto& file, config::read_file(path));
  const auto problems = schema.problems_of(file);
  if (problems.empty()) return std::move(file);
  return invalid_usage("{}{}", visible(problems.front()),
                       problems.size() > 1 ? " ('zef config check' lists further problems)" : "");
}

Result<void> apply_setting(CLI::App& command, const config::Setting& setting) {
  CLI::Option& option = *command.get_option("--" + setting.key);
  const bool is_switch = flag_type_of(option) == config::Flag::Type::boolean;
  if (setting.values.empty() || (is_switch && setting.values.front() == "false")) return {};
  const std::string type = option.get_type_name();
  const auto invalid = [&](std::string_view cause) {
    return invalid_usage("{}: '{}'{}", setting.origin, setting.key, visible(cause));
  };
  for (const std::string& value : setting.values) {
    if (value.empty()) return invalid(" is empty: give it a value, or remove it");
    // CLI11 would wrap a negative number around, and read 010 as 8.
    const bool is_padded = value.size() > 1 && value.starts_with('0');
    if (type.starts_with("UINT") && (!parse_integer<std::uint64_t>(value) || is_padded))
      return invalid(" must be a whole number that is not negative, without a unit or leading zeros");
    if (type.starts_with("FLOAT") && !std::isfinite(parse_real(value).value_or(NAN)))
      return invalid(" must be a number, such as 0.5");
  }
  try {
    option.add_result(setting.values)->run_callback();
  } catch (const CLI::ParseError& error) {
    const std::string message = plain_message(error.what());
    const std::string flag = option.get_name();
    return invalid(message.starts_with(flag) ? message.substr(flag.size()) : ": " + message);
  }
  return {};
}

Error Configuration::with_origins(Error failure) const {
  std::vector<std::string> origins;
  for (const config::Setting& setting : settings) {
    const auto is_quoted = [&](const std::string& value) {
      return value.find_first_of("/.") != std::string::npos && failure.message.contains(value);
    };
    if (mentions_flag(failure.message, "--" + setting.key) || std::ranges::any_of(setting.values, is_quoted))
      origins.push_back(fmt::format("{} sets --{}", setting.origin, setting.key));
  }
  if (!origins.empty()) failure.message += fmt::format(" ({})", fmt::join(origins, "; "));
  return failure;
}

std::shared_ptr<const Configuration> add_configuration(Program& program) {
  const auto result = std::make_shared<Configuration>();
  for (ConfigurableCommand& one : configurable_commands(program.app)) {
    CLI::App& app = *one.app;
    // CLI11 calls this for every command, after it has read the command line and before it checks for required flags.
    const auto on_parsed = [&program, result, one = std::move(one)](const std::string& path) {
      if (!one.app->parsed() || !one.app->get_subcommands().empty()) return;
      if (auto done = configure(program, one, path, *result); !done) result->error = std::move(done.error());
    };
    app.add_option_function<std::string>(
           "--config", on_parsed,
           "Configuration file of the validator, which supplies the flags that the command line and ZEF_* variables "
           "omit (docs/reference/configuration.md). Default: $ZEF_CONFIG")
        ->default_str(config_from_environment)
        ->force_callback();
  }
  return result;
}

Result<void> check_paths(const CLI::App& command) {
  const bool is_configurable = command.get_option_no_throw("--config") != nullptr;
  for (const CLI::Option* option : command.get_options())
    for (const std::string& value : option->results()) {
      const config::Flag flag{.key = option->get_single_name(), .type = flag_type_of(*option)};
      if (value.empty() && flag.type == config::Flag::Type::path && !is_configurable)
        return invalid_usage("{}: the value is empty; check for an unset shell variable", option->get_name());
      if (value.starts_with('~') && !path_exists(value))
        ZEF_TRY(attributed_to(option->get_name(), config::check_no_tilde(flag, visible(value))));
    }
  return {};
}

// CLI11 uses one exception type for several of these failures, and names the flag only in the text.
std::string plain_message(const std::string& message) {
  const std::string flag = message.substr(0, message.find(':'));
  if (message.contains(": At Most 1 required")) return flag + " is given more than once";
  if (message.contains(" required ") && message.ends_with(" missing")) return flag + " needs a value";
  if (message.contains(" to 1797693"))  // the largest double
    return flag + (message.contains("Value 0 ") ? " must be greater than 0" : " must be a number that is not negative");
  return message;
}

}  // namespace zef::terminal
