#include "cli/admin/keys_commands.h"

#include <fmt/ranges.h>

#include <string>
#include <vector>

#include "crypto/sealed.h"
#include "crypto/verify.h"
#include "daemon/validator_key.h"
#include "files/files.h"
#include "net/certificates.h"

namespace zef::cli {

using namespace daemon;
using namespace terminal;

namespace {

struct FileFlags {
  std::filesystem::path file;
  PassphraseOptions passphrase;
  bool verify = false;
  bool json = false;
};

void print_key(const FileFlags& flags, const crypto::PublicKey& key) {
  if (flags.json)
    print_json({{"file", flags.file.string()}, {"public_key", key.hex()}});
  else
    print_out(key.hex() + "\n");
}

Result<ExitCode> create_key(const FileFlags& flags) {
  std::error_code ignored;
  if (std::filesystem::exists(flags.file, ignored))  // before the passphrase is asked for
    return fail(ErrorKind::refused,
                flags.file.string() + " is there already: name a new file, keys are never replaced");
  ZEF_TRY_ASSIGN(const auto& passphrase, flags.passphrase.read("New passphrase of the key: ", crypto::Confirm::yes));
  const auto key = crypto::SigningKey::generate();
  ZEF_TRY(crypto::write_sealed_file(flags.file, key, passphrase));
  print_key(flags, key.public_key());
  return ExitCode::ok;
}

// Of a key that stays in an HSM or a cloud's service: whoever has it is asked, and signs something for a try.
Result<ExitCode> show_distant_key(const FileFlags& flags, const KeyFlags& key) {
  ZEF_TRY_ASSIGN(auto& secret, key.read_secret());
  net::Loop loop;
  ZEF_TRY_ASSIGN(const auto& opened, key.open(loop, std::move(secret)));
  print_key(flags, opened->public_key());
  return ExitCode::ok;
}

Result<ExitCode> show_key(const FileFlags& flags) {
  const KeyFlags distant{.key = flags.file.string(), .passphrase = flags.passphrase};
  if (!distant.is_file()) return show_distant_key(flags, distant);
  ZEF_TRY_ASSIGN(const auto& content, files::read_file(flags.file, crypto::sealed_size_max));
  auto key = crypto::sealed_public_key(content);
  if (!key) return std::unexpected(Error{key.error().kind, flags.file.string() + ": " + key.error().message});
  if (flags.verify) {
    ZEF_TRY_ASSIGN(const auto& passphrase, flags.passphrase.read("Passphrase of the key: "));
    const auto opened = crypto::open_with(
        passphrase, [&](const crypto::SecretBytes& secret) { return crypto::read_sealed_file(flags.file, secret); });
    if (!opened) return std::unexpected(opened.error());
  }
  print_key(flags, *key);
  return ExitCode::ok;
}

struct CertificateFlags {
  std::filesystem::path folder;
  std::size_t workers = 2;
  bool renew = false;
  std::uint32_t days = 3650;
  bool json = false;
};

Result<ExitCode> make_certificates(const CertificateFlags& flags) {
  ZEF_TRY(net::make_internal_ca(flags.folder));
  std::vector<std::string> names{"controller", "signer"};
  for (std::size_t worker = 0; worker < flags.workers; ++worker) names.push_back(fmt::format("w{}", worker));
  const net::CertificateOptions options{.renew = flags.renew, .valid = std::chrono::days(flags.days)};
  for (const std::string& name : names) ZEF_TRY(net::make_node_certificate(flags.folder, name, options));
  if (flags.json)
    print_json({{"folder", flags.folder.string()}, {"names", names}});
  else
    print_out(fmt::format("{}: an authority, and certificates of {}\n", flags.folder.string(), fmt::join(names, ", ")));
  return ExitCode::ok;
}

}  // namespace

void add_keys_commands(Program& program) {
  CLI::App& keys =
      add_group(program.app, "keys", "Signing keys in sealed files, and certificates of the internal network");
  const auto created = std::make_shared<FileFlags>();
  CLI::App& create = add_command(program, keys, "create", "Makes a key in a new sealed file and prints its public part",
                                 [created] { return create_key(*created); });
  create.add_option("file", created->file, "The file to make (mode 0600)")->required();
  created->passphrase.add_to(create);
  add_json_flag(create, created->json);

  const auto shown = std::make_shared<FileFlags>();
  CLI::App& show = add_command(program, keys, "show",
                               "Prints the public part of a sealed key, or of one in an HSM or a cloud's key service",
                               [shown] { return show_key(*shown); });
  show.add_option("file", shown->file,
                  "The sealed key file, or pkcs11:..., awskms://..., gcpkms://... (docs/signer.md)")
      ->required();
  show.add_flag("--verify", shown->verify, "Open it with its passphrase, so that a changed file is noticed");
  shown->passphrase.add_to(show);
  add_json_flag(show, shown->json);

  const auto certified = std::make_shared<CertificateFlags>();
  CLI::App& certificates = add_command(program, keys, "certificates",
                                       "Makes what --tls takes: an authority, and certificates that it signed, of w0, "
                                       "w1, ..., of the controller and of a "
                                       "signer",
                                       [certified] { return make_certificates(*certified); });
  certificates.add_option("folder", certified->folder, "Where; what is there already stays")->required();
  certificates.add_option("--workers", certified->workers, "As many as there may ever be")
      ->check(CLI::Range(1, 1024))
      ->capture_default_str();
  certificates.add_flag(
      "--renew", certified->renew,
      "New certificates and keys for all of them, in the place of those that are there; processes take "
      "them within ten seconds");
  certificates.add_option("--days", certified->days, "How long new ones are valid")
      ->check(CLI::Range(1, 3650))
      ->capture_default_str();
  add_json_flag(certificates, certified->json);
}

Result<crypto::PublicKey> public_key_from(const std::string& text) {
  if (const auto key = crypto::PublicKey::parse_hex(text)) {
    if (!crypto::is_usable(*key)) return fail(ErrorKind::invalid_input, text + " is not a usable Ed25519 key");
    return *key;
  }
  const auto content = files::read_file(text, crypto::sealed_size_max);
  if (!content)
    return fail(ErrorKind::invalid_input,
                fmt::format("'{}' is neither a public key (64 hexadecimal digits) nor a sealed key file: {}", text,
                            content.error().message));
  auto key = crypto::sealed_public_key(*content);
  if (!key) return fail(key.error().kind, text + ": " + key.error().message);
  return *key;
}

}  // namespace zef::cli
