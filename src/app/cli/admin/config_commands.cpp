// `zef config check`: everything about a configuration that can be known without contacting a store or a process.
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "cli/commands.h"
#include "cli/program.h"
#include "client/genesis_file.h"
#include "client/network_file.h"
#include "daemon/store_guard.h"
#include "ledger/identity/store_id.h"
#include "net/transport.h"
#include "store/azure_store.h"
#include "store/open_store.h"
#include "terminal/configuration.h"

namespace zef::cli {

using namespace terminal;

namespace {

struct ConfigCheckFlags {
  std::filesystem::path file;
  std::filesystem::path config;
  std::string show;
  bool syntax_only = false;
  bool json = false;
};

template <class T>
std::string cause_of(const Result<T>& result) {
  return result ? "" : result.error().message;
}

// Only of a key file that the URL names: the environment may have credentials only where the server runs.
std::string fault_of_azure_key(const std::string& url) {
  const auto azure = store::parse_azure_location(url);
  return azure && !azure->key_file.empty() ? cause_of(store::parse_azure_url(url)) : "";
}

// Why a command would reject this value once it runs; "" if it would not.
std::string fault_of_value(const config::Flag& flag, const std::string& value, bool open_files) {
  const std::string& key = flag.key;
  if (open_files && value.starts_with("azure://"))
    if (std::string fault = fault_of_azure_key(value); !fault.empty()) return fault;
  if (key == "store") return cause_of(store::check_store_url(value));
  if (key == "store-id" && !ledger::StoreId::parse_hex(value))
    return "expected the 32 hexadecimal digits that 'zef store id' prints";
  if ((key.ends_with("listen") || key == "metrics") && value != "off")
    return cause_of(net::parse_listen_address(value));
  if (key == "signer") return cause_of(net::parse_address(value));
  if (key == "balancer") return cause_of(net::parse_public_address(value));
  if (!open_files || !config::names_input(flag, value)) return "";
  if (std::error_code error; !std::filesystem::exists(value, error))
    return error ? fmt::format("cannot read {}: {}", value, error.message())
                 : fmt::format("{} does not exist{}", value,
                               key == "genesis" || key == "network"
                                   ? std::string("; 'zef validator join' installs it, ") + daemon::join_caution
                                   : "");
  return "";
}

class ConfigFindings {
 public:
  void add(std::string problem) {
    if (std::ranges::count(problems_, problem) == 0) problems_.push_back(std::move(problem));
  }
  void add(const config::Setting& setting, const std::string& cause) {
    if (!cause.empty()) add(fmt::format("{}: '{}': {}", setting.origin, setting.key, cause));
  }
  [[nodiscard]] const std::vector<std::string>& problems() const { return problems_; }

  void check(const ConfigurableCommand& one, const std::vector<config::Setting>& settings, bool open_files) {
    std::map<std::string, const config::Setting*> good;
    for (const config::Setting& setting : settings) {
      const config::Flag& flag = *std::ranges::find(one.command.flags, setting.key, &config::Flag::key);
      std::string cause = cause_of(apply_setting(*one.app, setting));
      if (!cause.empty()) add(cause);
      for (const std::string& value : setting.values)
        if (cause.empty()) add(setting, cause = fault_of_value(flag, value, open_files));
      if (cause.empty() && !setting.values.empty()) good[setting.key] = &setting;
    }
    if (open_files && good.contains("genesis")) check_network(*good["genesis"], good["network"]);
  }

 private:
  void check_network(const config::Setting& genesis, const config::Setting* network) {
    const std::string& path = genesis.values.front();
    if (!geneses_.contains(path)) geneses_.emplace(path, client::read_known_genesis(path));
    const Result<protocol::Genesis>& read = geneses_.at(path);
    add(genesis, cause_of(read));
    if (read && network != nullptr)
      add(*network, cause_of(client::read_network_file(network->values.front(), protocol::Network(*read))));
  }

  std::vector<std::string> problems_;
  std::map<std::string, Result<protocol::Genesis>> geneses_;  // by path, as a genesis can be large
};

// A URL's parameters and a PKCS#11 URI's attributes can hold credentials.
std::string shown_value(const config::Setting& setting) {
  std::vector<std::string> values;
  for (const std::string& value : setting.values) {
    const std::size_t end = value.contains("://") && value.contains('@')
                                ? value.find("://") + 3
                                : std::min(value.find('?'), value.find("pin-"));
    values.push_back(end == std::string::npos ? value : value.substr(0, end) + "...");
  }
  return fmt::format("{}", fmt::join(values, ", "));
}

ExitCode print_findings(const ConfigCheckFlags& flags, const config::File& file,
                        const std::vector<std::string>& problems, const std::vector<config::Setting>& shown) {
  const std::string subject = file.path.empty() ? "the environment" : file.path.string();
  const std::string verdict =
      problems.empty() ? subject + " is valid"
                       : fmt::format("{} has {} problem{}", subject, problems.size(), problems.size() > 1 ? "s" : "");
  TextTable table({{"key"}, {"value"}, {"from"}});
  codec::Json json{{"ok", problems.empty()}, {"problems", problems}, {"settings", codec::Json::array()}};
  for (const config::Setting& setting : shown) {
    table.add({setting.key, shown_value(setting), setting.origin});
    json["settings"].push_back({{"key", setting.key}, {"value", shown_value(setting)}, {"from", setting.origin}});
  }
  if (!problems.empty()) json.update({{"error", "invalid"}, {"message", verdict}});
  if (flags.json)
    print_json(json);
  else
    print_out((shown.empty() ? "" : table.text()) + (problems.empty() ? visible(verdict) + "\n" : ""));
  if (problems.empty()) return ExitCode::ok;
  for (const std::string& problem : problems) print_err(visible(problem) + "\n");
  print_err("zef: {}\n", visible(verdict));
  return ExitCode::usage;
}

Result<ExitCode> dry_run(const Program& program, const CLI::App& server) {
  for (const CLI::Option* option : server.get_options())
    if (option->get_required() && option->empty() && option->get_name() != "--name")  // which differs between workers
      return invalid_usage("{} is required", option->get_name());
  return program.dry_runs.at(server.get_name())();
}

// The flags of `program` have received the settings of `servers`.
void check_starts(const Program& program, const std::map<std::string, Configuration>& servers,
                  ConfigFindings& findings) {
  std::map<std::string, std::vector<std::string>> failing;  // by cause
  if (servers.empty()) print_err("warning: there is no key, signer or role's table, so no server was checked\n");
  for (const auto& [name, configuration] : servers)
    if (const auto started = dry_run(program, *program.app.get_subcommand(name)); !started)
      failing[configuration.with_origins(started.error()).message].push_back("'zef " + name + "'");
  for (const auto& [cause, names] : failing)
    findings.add(fmt::format("{} would not start: {}", fmt::join(names, " and "), cause));
  if (!failing.empty())
    print_err(
        "note: remove the tables of roles that do not run from this file. If command lines add flags, use "
        "--syntax-only\n");
}

Result<ExitCode> check_configuration(const ConfigCheckFlags& flags) {
  Program program;  // whose flags receive the values
  add_commands(program);
  const config::Schema schema = schema_of(program.app);
  config::EnvironmentMap environment = environment_variables("ZEF_");
  std::filesystem::path path = flags.file.empty() ? flags.config : flags.file;
  if (path.empty()) path = environment["ZEF_CONFIG"];
  ZEF_TRY_ASSIGN(auto& file, path.empty() ? config::File() : config::read_file(path));
  for (const std::string& doubt : schema.doubts_about(environment)) print_err("warning: {}\n", visible(doubt));

  ConfigFindings findings;
  for (const std::string& problem : schema.problems_of(file)) findings.add(problem);
  std::erase_if(file.entries, [&](const config::Entry& entry) {
    return !schema.problems_of({.path = {}, .text = {}, .entries = {entry}}).empty();
  });
  std::vector<config::Setting> shown;
  bool has_settings = false;
  const std::set<std::string> roles = schema.roles_of(file, environment);
  std::map<std::string, Configuration> servers;
  for (const ConfigurableCommand& one : configurable_commands(program.app)) {
    const auto settings = schema.settings_for(one.command, file, environment);
    if (!settings) {
      findings.add(settings.error().message);
      continue;
    }
    findings.check(one, *settings, !flags.syntax_only);
    has_settings = has_settings || !settings->empty();
    if (one.command.name == flags.show) shown = *settings;
    if (roles.contains(one.command.name)) servers[one.command.name].settings = *settings;
  }
  if (!flags.syntax_only && findings.problems().empty()) check_starts(program, servers, findings);
  if (!has_settings && findings.problems().empty())
    return path.empty() ? invalid_usage("there is nothing to check: name a configuration file, or set ZEF_CONFIG")
                        : invalid_usage("{} has no settings: check that it was saved completely", path.string());
  return print_findings(flags, file, findings.problems(), shown);
}

}  // namespace

void add_config_commands(Program& program) {
  CLI::App& group = add_group(program.app, "config", "Check a validator's configuration");
  auto [app, flags] =
      add_command(program, group, "check",
                  "Check a configuration file and the ZEF_* variables, and name the line and cause of each problem",
                  check_configuration);
  CLI::Option* file = app.add_option("file", flags.file, "Configuration file to check. Default: $ZEF_CONFIG");
  app.add_option("--config", flags.config, "Configuration file to check, as an alternative to FILE")->excludes(file);
  add_choice(
      app, "--show", flags.show,
      {"validator", "worker", "balancer", "controller", "signer", "gateway", "status", "doctor", "logs", "costs"},
      "Also list the settings that this command receives, with the origin of each");
  app.add_flag("--syntax-only", flags.syntax_only,
               "Check each setting alone, without the files that it names. Use this if those files are on another "
               "machine, or if command lines supply further flags");
  add_json_flag(app, flags.json);
}

}  // namespace zef::cli
