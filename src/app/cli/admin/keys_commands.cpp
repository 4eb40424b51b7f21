#include <fmt/ranges.h>

#include "cli/commands.h"
#include "crypto/sealed.h"
#include "daemon/validator_key.h"
#include "files/files.h"
#include "ledger/pool.h"
#include "setup/new_key.h"

namespace zef::cli {

using namespace daemon;
using namespace terminal;

namespace {

struct FileFlags {
  std::filesystem::path file;
  PassphraseOptions passphrase;
  PassphraseOptions new_passphrase;
  bool verify = false;
  bool json = false;
};

Result<void> print_key(const FileFlags& flags, const crypto::PublicKey& key) {
  if (flags.json)
    print_json({{"file", flags.file.string()}, {"public_key", key.hex()}});
  else
    print_out(key.hex() + "\n");
  return {};
}

Result<void> create_key(const FileFlags& flags) {
  if (path_exists(flags.file))  // before the passphrase is asked for
    return fail(
        ErrorKind::refused,
        flags.file.string() + " already exists: choose a new file name, because a key file is never overwritten");
  ZEF_TRY_ASSIGN(const auto& passphrase, flags.passphrase.read("New passphrase for the key: ", crypto::Confirm::yes));
  const auto key = crypto::SigningKey::generate();
  ZEF_TRY(crypto::write_sealed_file(flags.file, key, passphrase));
  return print_key(flags, key.public_key());
}

// For a key in an HSM or a KMS. Opening it makes a test signature.
Result<void> show_distant_key(const FileFlags& flags, const KeyFlags& key) {
  ZEF_TRY_ASSIGN(auto& secret, key.read_secret());
  net::Loop loop;
  ZEF_TRY_ASSIGN(const auto& opened, key.open(loop, std::move(secret)));
  return print_key(flags, opened->public_key());
}

Result<void> show_key(const FileFlags& flags) {
  const KeyFlags distant{.key = flags.file.string(), .passphrase = flags.passphrase};
  if (!distant.is_file()) return show_distant_key(flags, distant);
  ZEF_TRY_ASSIGN(const auto& content, files::read_file(flags.file, crypto::sealed_size_max));
  ZEF_TRY_ASSIGN(const auto& key, attributed_to(flags.file.string(), crypto::sealed_public_key(content)));
  if (flags.verify) {
    ZEF_TRY_ASSIGN(auto& passphrase, flags.passphrase.read("Passphrase for the key: "));
    ZEF_TRY(distant.open_file(std::move(passphrase)));
  }
  return print_key(flags, key);
}

Result<void> change_key_passphrase(const FileFlags& flags) {
  ZEF_TRY_ASSIGN(const auto& old, flags.passphrase.read("Current passphrase for the key: "));
  ZEF_TRY_ASSIGN(const auto& key, crypto::open_with(old, [&](const crypto::SecretBytes& secret) {
                   return crypto::read_sealed_file(flags.file, secret);
                 }));
  ZEF_TRY_ASSIGN(const auto& fresh, flags.new_passphrase.read("New passphrase for the key: ", crypto::Confirm::yes));
  ZEF_TRY_ASSIGN(const auto& sealed, crypto::seal(key, fresh));
  ZEF_TRY(files::write_file(flags.file, sealed, 0600));
  print_err("changed the passphrase of {}; copies of the file keep the old passphrase, and hold the same key\n",
            flags.file.string());
  return print_key(flags, key.public_key());
}

struct CertificateFlags {
  std::filesystem::path directory;
  std::size_t workers = 2;
  bool renew = false;
  std::uint32_t days = 3650;
  bool json = false;
};

Result<void> make_certificates(const CertificateFlags& flags) {
  const net::CertificateOptions options{.renew = flags.renew, .valid = std::chrono::days(flags.days)};
  ZEF_TRY_ASSIGN(const auto& names, setup::issue_certificates(flags.directory, flags.workers, options));
  if (flags.json)
    print_json({{"folder", flags.directory.string()}, {"names", names}, {"pool", ledger::pool_certificate}});
  else
    print_out("{} holds a CA and certificates for {}, and one for a pool of workers\n", flags.directory.string(),
              fmt::join(names, ", "));
  return {};
}

}  // namespace

void add_keys_commands(Program& program) {
  CLI::App& keys = add_group(program.app, "keys", "Manage signing keys and a validator's internal TLS certificates");
  auto [create, created] = add_command(
      program, keys, "create", "Generate a signing key in an encrypted file and print its public key", create_key);
  create.add_option("file", created.file, "Key file to create, with mode 0600")->required();
  created.passphrase.add_to(create);
  add_json_flag(create, created.json);

  auto [show, shown] = add_command(
      program, keys, "show", "Print the public key of a key file, or of a key in an HSM or a cloud KMS", show_key);
  show.add_option("file", shown.file,
                  "Encrypted key file, or a pkcs11:, awskms:// or gcpkms:// URI (docs/operate/keys.md)")
      ->required();
  show.add_flag("--verify", shown.verify, "Decrypt the key file with its passphrase to check that the file is intact");
  shown.passphrase.add_to(show);
  add_json_flag(show, shown.json);

  auto [change, changed] =
      add_command(program, keys, "passphrase", "Change the passphrase of an encrypted key file", change_key_passphrase);
  change.add_option("file", changed.file, "Encrypted key file, which is replaced atomically")->required();
  changed.passphrase.add_to(change);
  changed.new_passphrase.add_to(change, "new passphrase");
  add_json_flag(change, changed.json);

  auto [certificates, certified] = add_command(program, keys, "certificates",
                                               "Create the directory that --tls expects: a CA, and certificates for "
                                               "the workers, a pool, the controller and the signer",
                                               make_certificates);
  certificates
      .add_option("directory", certified.directory,
                  "Directory for the certificates. Existing files are kept unless --renew is given")
      ->required();
  add_ranged(certificates, "--workers", certified.workers, 1, 1024,
             "Number of worker certificates (w0, w1, ...). Use the most workers that the validator may ever run");
  certificates.add_flag("--renew", certified.renew,
                        "Replace the certificates and keys of all processes, and extend the CA's certificate, which "
                        "keeps its key. Running processes reload them within ten seconds");
  add_ranged(certificates, "--days", certified.days, 1, 3650, "Validity period of new certificates in days");
  add_json_flag(certificates, certified.json);
}

}  // namespace zef::cli
