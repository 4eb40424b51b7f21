#include "config/schema.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <optional>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/text.h"
#include "config/suggestion.h"

namespace zef::config {
namespace {

// A confirmation must be given anew each time. The others select what one run does, or a local network.
bool is_command_line_only(std::string_view key) {
  return key.starts_with("force") || key.starts_with("confirm") || key.starts_with("unsafe") ||
         is_one_of(key, {"yes", "leave-behind", "raise-format", "key-is-unused", "config", "dir", "validator", "json",
                         "once", "follow", "bundle", "html", "passphrase-fd", "drill-clock"});
}

// These mean something else to each role, or cannot have one value in two processes.
bool is_per_role(std::string_view key) {
  return is_one_of(key, {"listen", "name", "metrics", "socket", "certificate", "certificate-key", "max-connections"});
}

// Flags that exclude each other. If one source sets both, the first is used.
constexpr std::array<std::pair<std::string_view, std::string_view>, 3> alternatives{
    {{"signer", "key"}, {"stateful-set", "workers-file"}, {"socket", "listen"}}};

// For some commands `key` enables a feature that also needs `needs`. A top-level value alone does not ask for it.
struct Companion {
  std::string_view command, key, needs;
};
constexpr std::array<Companion, 4> companions{{{"controller", "genesis", "network"},
                                               {"controller", "network", "genesis"},
                                               {"status", "genesis", "network"},
                                               {"status", "network", "genesis"}}};

// TOML does not allow a key and a table of one name.
constexpr std::string_view address_suffix = "-address";
bool has_address_alias(std::string_view key) { return is_one_of(key, {"signer", "balancer", "controller"}); }
std::string without_alias(const std::string& key) {
  const std::string stem = key.substr(0, key.size() - std::min(key.size(), address_suffix.size()));
  return key.ends_with(address_suffix) && has_address_alias(stem) ? stem : key;
}

std::string variable_for(std::string_view words) {
  std::string name = "ZEF_";
  for (const char c : words) name += c == '-' ? '_' : static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  return name;
}

// Values that were not meant for a flag: the groups of flags in zef.env, and Kubernetes' service links.
bool is_foreign(const std::string& variable, const std::string& value) {
  return value.starts_with("--") || (variable.ends_with("_PORT") && value.starts_with("tcp://")) ||
         variable.contains("_PORT_") || variable.ends_with("_SERVICE_HOST") || variable.ends_with("_SERVICE_PORT");
}

const Flag* flag_named(const Command& command, const std::string& key) {
  const auto found = std::ranges::find(command.flags, key, &Flag::key);
  return found == command.flags.end() ? nullptr : &*found;
}

// Whether this value is a path. A key may also be a URI or hexadecimal digits, and a price sheet a name.
bool is_path(const Flag& flag, const std::string& value) {
  if (flag.key == "key") return !value.starts_with("pkcs11:") && !value.starts_with("arn:") && !value.contains("://");
  if (flag.key == "approver") return !from_hex(value);
  if (flag.key == "provider") return value.contains('/') || value.ends_with(".json");
  return flag.type == Flag::Type::path;
}

std::string_view wrong_type(const Flag& flag, const Entry& entry) {
  using enum Entry::Kind;
  if (flag.type == Flag::Type::boolean) return entry.kind == boolean ? "" : "true or false, without quotes";
  if (flag.repeats) return entry.kind == list || entry.kind == text ? "" : R"(a list, as in ["one", "two"])";
  if (flag.type == Flag::Type::number) return entry.kind == number || entry.kind == text ? "" : "a number";
  return entry.kind == text ? "" : "text in quotes";
}

Result<std::optional<Setting>> from_variable(const Flag& flag, const std::string& name,
                                             const EnvironmentMap& environment) {
  const auto found = environment.find(name);
  if (found == environment.end()) return std::nullopt;
  std::string value(trimmed(found->second));  // a file of variables may have CRLF line ends
  if (value.empty() || is_foreign(name, value)) return std::nullopt;
  Setting setting{.key = flag.key, .values = {}, .origin = name};
  if (flag.type == Flag::Type::boolean) {
    value = lower(value);
    const bool on = is_one_of(value, {"true", "1", "yes", "on"});
    if (!on && !is_one_of(value, {"false", "0", "no", "off"}))
      return fail(ErrorKind::invalid_input, name + ": expected true or false");
    value = on ? "true" : "false";
  }
  for (const std::string_view one : flag.repeats ? split(value, ',') : std::vector<std::string_view>{value})
    setting.values.emplace_back(trimmed(one));
  for (const std::string& one : setting.values)
    if (const auto plain = check_no_tilde(flag, one); !plain)
      return fail(ErrorKind::invalid_input, name + ": " + plain.error().message);
  return setting;
}

std::optional<Setting> from_file(const Flag& flag, const std::string& table, const std::string& key, const File& file) {
  for (const Entry& entry : file.entries) {
    if (entry.table != table || entry.key != key || entry.kind == Entry::Kind::table) continue;
    Setting setting{.key = flag.key, .values = entry.values, .origin = file.location_of(entry)};
    for (std::string& value : setting.values)
      if (!value.empty() && is_path(flag, value)) value = (file.path.parent_path() / value).string();
    return setting;
  }
  return std::nullopt;
}

}  // namespace

Schema::Schema(std::vector<Command> commands) : commands_(std::move(commands)) {
  for (const Command& command : commands_)
    for (const Flag& flag : command.flags) {
      const bool describes_validator =
          command.kind == Command::Kind::role || (command.kind == Command::Kind::report && flag.key == "url");
      if (describes_validator && !is_per_role(flag.key) && !is_command_line_only(flag.key))
        shared_.emplace(flag.key, flag);
    }
}

const Command* Schema::table_named(const std::string& name) const {
  for (const Command& command : commands_)
    if (command.name == name && command.kind != Command::Kind::action) return &command;
  return nullptr;
}

std::vector<Schema::Source> Schema::sources_of(const Command& command, const Flag& flag) const {
  const std::string& key = flag.key;
  if (is_command_line_only(key)) return {};
  const bool has_table = command.kind != Command::Kind::action;
  const bool is_shared = shared_.contains(key);
  const std::string alias = is_shared && has_address_alias(key) ? key + std::string(address_suffix) : "";
  const bool short_variable = is_shared || command.name == "validator";  // which is all roles at once
  return {{has_table ? variable_for(command.name + "-" + key) : "", "", ""},
          {alias.empty() ? "" : variable_for(alias), "", ""},
          {short_variable ? variable_for(key) : "", "", ""},
          {"", command.name, has_table ? key : ""},
          {"", "", alias},
          {"", "", is_shared ? key : ""}};
}

std::string Schema::why_unknown(const Entry& entry) const {
  const std::string& key = entry.key;
  if (is_command_line_only(key))
    return fmt::format("'{0}' cannot be set in a file: pass --{0} on the command line when it is needed", key);
  std::vector<std::string> tables;
  std::vector<std::string> keys;
  for (const Command& command : commands_) {
    if (command.kind == Command::Kind::action) continue;
    if (flag_named(command, key) != nullptr) tables.push_back(command.name);
    for (const Flag& flag : command.flags)
      if ((entry.table.empty() ? command.kind == Command::Kind::role : entry.table == command.name) &&
          !is_command_line_only(flag.key) && std::ranges::count(keys, flag.key) == 0)
        keys.push_back(flag.key);
  }
  const std::string where = entry.table.empty() ? "at the top level" : fmt::format("in [{}]", entry.table);
  if (!entry.table.empty() && shared_.contains(without_alias(key)))
    return fmt::format("'{}' has no effect {}: move it above the first table", key, where);
  if (!tables.empty())
    return fmt::format("'{}' has no effect {}: move it to [{}]", key, where, fmt::join(tables, "] or ["));
  std::string spelt = lower(key.substr(std::min(key.find_first_not_of('-'), key.size())));
  std::ranges::replace(spelt, '_', '-');
  return fmt::format("unknown key '{}'{}{}", key, entry.table.empty() ? "" : " " + where,
                     suggestion_of(nearest_names(spelt, keys)));
}

std::string Schema::problem_of(const Entry& entry) const {
  const Flag* flag = nullptr;
  if (!entry.table.empty()) {
    const Command* command = table_named(entry.table);
    if (command == nullptr) return "";  // the table's own entry has the problem
    if (!is_command_line_only(entry.key)) flag = flag_named(*command, entry.key);
  } else if (entry.kind == Entry::Kind::table) {
    if (table_named(entry.key) != nullptr) return "";
    std::vector<std::string> tables;
    for (const Command& command : commands_)
      if (command.kind != Command::Kind::action) tables.push_back(command.name);
    const std::string suggestion = suggestion_of(nearest_names(entry.key, tables));
    return fmt::format("unknown table [{}]{}", entry.key,
                       suggestion.empty() ? fmt::format("; the tables are {}", fmt::join(tables, ", ")) : suggestion);
  } else if (const auto found = shared_.find(without_alias(entry.key)); found != shared_.end()) {
    flag = &found->second;
  }
  if (flag == nullptr) return why_unknown(entry);
  const std::string_view expected = wrong_type(*flag, entry);
  if (!expected.empty()) return fmt::format("'{}' must be {}", entry.key, expected);
  for (const std::string& value : entry.values)
    if (const auto plain = check_no_tilde(*flag, value); !plain)
      return fmt::format("'{}': {}", entry.key, plain.error().message);
  return "";
}

std::vector<std::string> Schema::problems_of(const File& file) const {
  std::vector<std::string> problems;
  for (const Entry& entry : file.entries)
    if (const std::string problem = problem_of(entry); !problem.empty())
      problems.push_back(fmt::format("{}: {}", file.location_of(entry), problem));
  return problems;
}

Result<std::vector<Setting>> Schema::settings_for(const Command& command, const File& file,
                                                  const EnvironmentMap& environment,
                                                  const std::set<std::string>& given) const {
  std::vector<Setting> settings;
  std::map<std::string, std::size_t, std::less<>> rank;  // of each flag's source; 0 is the command line
  for (const std::string& key : given) rank[key] = 0;
  for (const Flag& flag : command.flags) {
    const auto sources = sources_of(command, flag);
    for (std::size_t i = 0; i < sources.size() && !rank.contains(flag.key); ++i) {
      const Source& source = sources[i];
      ZEF_TRY_ASSIGN(auto& setting, from_variable(flag, source.variable, environment));
      if (!source.key.empty()) setting = from_file(flag, source.table, source.key, file);
      if (!setting) continue;
      rank[flag.key] = i + 1;
      settings.push_back(std::move(*setting));
    }
  }
  std::set<std::string_view> dropped;
  const auto choose = [&](std::string_view first, std::string_view second) {
    const auto one = rank.find(first), other = rank.find(second);
    if (one != rank.end() && other != rank.end()) dropped.insert(one->second <= other->second ? second : first);
  };
  for (const auto& [first, second] : alternatives) choose(first, second);
  for (const Flag& flag : command.flags)
    for (const std::string& other : flag.excludes)
      if (given.contains(other)) dropped.insert(flag.key);
  if (given.contains("approver-key")) dropped.insert("passphrase-file");  // the validator's opens another key
  for (const Companion& companion : companions)
    if (companion.command == command.name && !rank.contains(companion.needs)) dropped.insert(companion.key);
  std::erase_if(settings, [&](const Setting& setting) { return dropped.contains(setting.key); });
  return settings;
}

std::vector<std::string> Schema::variables() const {
  std::set<std::string> names;
  for (const Command& command : commands_)
    for (const Flag& flag : command.flags)
      for (const Source& source : sources_of(command, flag)) names.insert(source.variable);
  names.erase("");
  return {names.begin(), names.end()};
}

std::vector<std::string> Schema::doubts_about(const EnvironmentMap& environment) const {
  constexpr std::size_t prefix_size = 4;  // "ZEF_"
  std::vector<std::string> known;
  for (const std::string& name : variables()) known.push_back(name.substr(prefix_size));
  std::vector<std::string> doubts;
  for (const auto& [name, value] : environment) {
    if (!name.starts_with("ZEF_") || value.empty() || is_foreign(name, value)) continue;
    const std::string word = name.substr(prefix_size);
    // The others are no flags: the program itself, its systemd units or its build scripts read them.
    if (std::ranges::count(known, word) > 0 ||
        is_one_of(word, {"CONFIG", "DIR", "VERIFY", "WORKERS", "COSTS", "SOURCE", "SKIP_SETUP"}))
      continue;
    auto candidates = nearest_names(word, known);
    for (std::string& candidate : candidates) candidate.insert(0, "ZEF_");
    doubts.push_back(fmt::format("{} has no effect{}", name, suggestion_of(candidates)));
  }
  return doubts;
}

std::vector<std::string> Schema::ignored_by(const Command& command, const File& file,
                                            const EnvironmentMap& environment) const {
  std::set<std::string> read;
  for (const Flag& flag : command.flags)
    for (const Source& source : sources_of(command, flag)) read.insert({source.variable, source.key});
  std::vector<std::string> ignored;
  for (const Entry& entry : file.entries)
    if (entry.table.empty() && entry.kind != Entry::Kind::table && !read.contains(entry.key))
      ignored.push_back(entry.key);
  for (const std::string& name : variables())
    if (environment.contains(name) && !environment.at(name).empty() && !read.contains(name)) ignored.push_back(name);
  return ignored;
}

std::set<std::string> Schema::roles_of(const File& file, const EnvironmentMap& environment) const {
  std::map<std::string, std::set<std::string>> readers;  // of each setting, by its origin
  std::set<std::string> roles;
  std::set<std::string> signing;  // the commands that have a key or a signer
  for (const Command& command : commands_)
    for (const Setting& setting : settings_for(command, file, environment).value_or(std::vector<Setting>())) {
      readers[setting.origin].insert(command.name);
      if (is_one_of(setting.key, {"key", "signer"})) signing.insert(command.name);
    }
  for (const auto& [origin, names] : readers)
    if (names.size() == 1) roles.insert(*names.begin());
  for (const Entry& entry : file.entries)
    if (entry.kind == Entry::Kind::table) roles.insert(entry.key);
  std::erase_if(roles, [this](const std::string& name) {
    return table_named(name) == nullptr || table_named(name)->kind != Command::Kind::role;
  });
  const bool signs = signing.contains("worker");
  // The workers' copy of a file names no key, so that only the signer's user can open it.
  if (signs && !signing.contains("signer")) roles.erase("signer");
  // These two can run on top-level keys alone.
  if (signs && (roles.contains("balancer") || roles.contains("controller"))) roles.insert("worker");
  if (signs && roles.empty()) roles.insert("validator");
  return roles;
}

std::vector<std::string> misplaced_settings(const Command& command, const File& file,
                                            const std::set<std::string>& set) {
  std::vector<std::string> messages;
  if (command.name != "validator") return messages;
  for (const Entry& entry : file.entries)
    if (is_one_of(entry.table, {"worker", "balancer", "controller", "gateway"}) && !is_per_role(entry.key) &&
        flag_named(command, entry.key) != nullptr && !set.contains(entry.key))
      messages.push_back(
          fmt::format("{}: 'zef validator' ignores '{}' in [{}]: set it in [validator], or above the first table",
                      file.location_of(entry), entry.key, entry.table));
  return messages;
}

Result<void> check_no_tilde(const Flag& flag, const std::string& value) {
  const bool names_home = value == "~" || (value.starts_with('~') && value.contains('/'));
  if (!names_home || !is_path(flag, value)) return {};
  return fail(ErrorKind::invalid_input, fmt::format("the ~ in {} is not expanded: write the full path", value));
}

bool names_input(const Flag& flag, const std::string& value) {
  return is_path(flag, value) &&
         !is_one_of(flag.key, {"log-spool", "spool", "workers-file", "socket", "pin-refusal-file"});
}

}  // namespace zef::config
