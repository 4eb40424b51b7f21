#include "cli/admin/fleet_flags.h"
#include "cli/commands.h"
#include "inspection/doctor_bundle.h"
#include "localnet/network_directory.h"

namespace zef::cli {

using namespace inspection;
using namespace terminal;

namespace {

Result<void> complete_for_doctor(DoctorFlags& flags) {
  if (!flags.key.key.empty() && !flags.signer.empty())
    return invalid_usage("specify at most one of --key and --signer");
  if (!flags.network.empty() && flags.genesis.empty() && flags.dir.empty())
    return invalid_usage("--network needs --genesis");
  ZEF_TRY(flags.guard.pinned());
  if (!flags.bundle.empty()) ZEF_TRY(require_absent(flags.bundle));
  ZEF_TRY(complete_flags(flags));
  if (flags.dir.empty() || !flags.key.key.empty() || !flags.signer.empty()) return {};
  ZEF_TRY_ASSIGN(const auto& directory, localnet::NetworkDirectory::view(flags.dir));
  flags.key.key = directory.key_path(flags.validator);
  flags.key.passphrase.file = directory.passphrase_path();
  flags.newcomer = true;  // a local network passes --newcomer by itself
  return {};
}

Result<ExitCode> run_doctor(DoctorFlags flags, const std::filesystem::path& config_file) {
  ZEF_TRY(complete_for_doctor(flags));
  DoctorReport report({.json = flags.json, .bundle = flags.bundle, .redactor = make_redactor(flags)});
  // The time that a person takes at the prompt does not count.
  std::optional<Result<daemon::KeyFlags::Secret>> secret;
  if (!flags.key.key.empty() && flags.key.passphrase.file.empty() && flags.key.passphrase.descriptor < 0)
    secret.emplace(flags.key.read_secret());
  report.end_process_after(std::chrono::seconds(flags.timeout_s));
  if (report.wants_bundle()) attach_settings(report, flags, config_file);
  Doctor doctor(std::move(flags), report);
  doctor.examine(std::move(secret));
  if (report.wants_bundle()) attach_state(report, doctor);
  return report.conclude();
}

}  // namespace

void add_doctor_command(Program& program) {
  const auto flags = std::make_shared<DoctorFlags>();
  CLI::App& app =
      add_command(program, program.app, "doctor",
                  "Check a validator's store, key, certificates, processes and peers. Each failure comes with its fix",
                  [flags, &program] { return run_doctor(*flags, program.config_file); });
  add_inspection_flags(app, *flags);
  flags->guard.add_pin_to(app);
  flags->key.add_to(app);
  app.add_option("--pin-refusal-file", flags->key.pin_refusal_file,
                 "File in which the servers record a PIN that the HSM has refused, so that it is not tried again");
  app.add_option("--signer", flags->signer,
                 "Address of the validator's 'zef signer', as HOST:PORT. An alternative to --key");
  app.add_flag("--newcomer", flags->newcomer, "Accept a key that joins the committee in a later epoch");
  CLI::Option* certificate =
      app.add_option("--public-certificate", flags->public_certificate.certificate,
                     "PEM file with the certificate chain that clients see, whose expiry is checked");
  app.add_option("--public-certificate-key", flags->public_certificate.key,
                 "PEM file with the private key that must match --public-certificate")
      ->needs(certificate);
  app.add_option(
      "--bundle", flags->bundle,
      "Also write a new JSON file with the results, settings, status, metrics and recent logs, without secrets");
  add_ranged(app, "--timeout-s", flags->timeout_s, 1, 3600,
             "Seconds after which the command reports what it has found and fails, even if a check hangs");
}

}  // namespace zef::cli
