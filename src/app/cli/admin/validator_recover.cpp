// `zef validator recover`: the flags and the output of setup/recovery.h.
#include "cli/admin/validator_directory.h"
#include "cli/commands.h"
#include "setup/recovery.h"
#include "terminal/configuration.h"

namespace zef::cli {

using namespace setup;
using namespace terminal;

namespace {

struct RecoverFlags : RecoveryRequest {
  std::filesystem::path directory;
};

void warn_of_overrides(const ValidatorDirectory& directory) {
  config::Environment environment = zef_environment();
  for (const char* name : {"ZEF_STORE", "ZEF_STORE_ID", "ZEF_ANCHOR", "ZEF_KEY", "ZEF_PASSPHRASE_FILE"})
    if (!environment[name].empty())
      print_err("warning: {} overrides {}: unset it before you start the validator\n", name,
                visible(directory.config_path().string()));
}

Result<void> recover_validator(const RecoverFlags& flags) {
  if (!is_present(flags.directory / "zef.toml"))
    return fail(ErrorKind::not_found,
                fmt::format("there is no {}: name the directory of the validator whose store is lost "
                            "(docs/operate/runbooks/lost-store.md)",
                            (flags.directory / "zef.toml").string()));
  ZEF_TRY_ASSIGN(const auto& directory, open_validator_directory(flags.directory));
  auto recovered = recover(directory, flags,
                           {.progress = [](const std::string& line) { print_out("{}\n", visible(line)); },
                            .warning = [](const std::string& line) { print_err("warning: {}\n", visible(line)); }});
  if (!recovered) return fail(recovered.error().kind, visible(recovered.error().message));
  warn_of_overrides(directory);
  print_out("the validator is recovered: back up its new key and passphrase\nunless it is running, {}\n",
            how_to_start(directory));
  return {};
}

}  // namespace

void add_validator_recover(Program& program, CLI::App& group) {
  auto [app, flags] = add_command(program, group, "recover",
                                  "Give a validator whose store is lost or rolled back a new key and store, with the "
                                  "other operators' approval. Running it again resumes the recovery",
                                  recover_validator);
  app.add_option("directory", flags.directory, "Existing directory of the validator, with its zef.toml")
      ->required()
      ->check(not_empty());
  app.add_option("--store", flags.store, "URL of an empty object store, apart from the old one")
      ->required()
      ->check(not_empty());
  app.add_option(
         "--anchor", flags.anchor,
         "URL of an empty bucket or directory for the new store's external anchor. Required if the old store has one")
      ->check(not_empty());
  app.add_option("--address", flags.address,
                 "New public address of the validator, as HOST:PORT, tls://HOST:PORT or https://HOST. Default: keep "
                 "the address")
      ->check(not_empty());
  app.add_option("--key", flags.key,
                 "New signing key: an encrypted key file, or the URI of a key in an HSM or a cloud KMS. Default: "
                 "generate a key file")
      ->check(not_empty());
  app.add_option("--passphrase-file", flags.passphrase_file,
                 "File of mode 0600 with the new key's passphrase or the HSM's PIN. Default: generate a passphrase")
      ->check(not_empty());
}

}  // namespace zef::cli
