#include "daemon/validator_key.h"

#include <algorithm>

#include "base/check.h"
#include "base/log.h"
#include "crypto/sealed.h"
#include "files/files.h"
#include "files/private_file.h"
#include "net/flow.h"
#include "net/system_rng.h"
#include "signer/cloud_signer.h"
#include "signer/hsm_signer.h"
#include "signer/pin_guard.h"
#include "signer/watched_key.h"

namespace zef::daemon {

using namespace terminal;

namespace {

constexpr std::string_view hsm_scheme = "pkcs11:";
constexpr std::string_view aws_scheme = "awskms://";
constexpr std::string_view google_scheme = "gcpkms://";
constexpr std::string_view arn_scheme = "arn:";

constexpr double kms_free_signatures_per_second = 1;
constexpr double free_signatures_per_second_min = 0.5;          // clients must not give up on a query meanwhile
constexpr Duration kms_trial_period = std::chrono::minutes(1);  // each trial is billed

// Makes no request.
Result<std::unique_ptr<signer::CloudKey>> cloud_key(Executor& executor, const std::string& url) {
  return url.starts_with(google_scheme) ? signer::open_google_key(executor, url, store::process_environment())
                                        : signer::open_aws_key(executor, url, {});
}

}  // namespace

CLI::Option* KeyFlags::add_to(CLI::App& app) {
  CLI::Option* option =
      add_nonempty(app, "--key", key,
                   "Signing key of the validator: an encrypted key file, or the pkcs11:, awskms:// "
                   "or gcpkms:// URI or the ARN of a key in an HSM or a cloud KMS (docs/operate/keys.md)");
  passphrase.add_to(app);
  return option;
}

void KeyFlags::add_server_options_to(CLI::App& app) {
  add_ranged(app, "--key-signatures-per-second", signatures_per_second_max, 0, 1'000'000,
             "Most signatures per second that this process requests from its HSM or KMS. One signature covers all "
             "waiting votes, so a limit adds latency but refuses nothing. 0: no limit");
  add_ranged(app, "--free-signatures-per-second", free_signatures_per_second_max, free_signatures_per_second_min, 1e6,
             "Most HSM or KMS signatures per second, for each worker, that only answer free queries. Votes never wait "
             "for this limit. Default: 1 with a KMS, no limit with an HSM");
  app.add_option("--pin-refusal-file", pin_refusal_file,
                 "File to create if the HSM refuses the PIN. No process sends the PIN again until this file is deleted "
                 "or --passphrase-file is changed, so that restarts cannot lock the token");
}

bool KeyFlags::is_file() const {
  return !key.starts_with(hsm_scheme) && !key.starts_with(aws_scheme) && !key.starts_with(google_scheme) &&
         !key.starts_with(arn_scheme);
}

Result<KeyFlags::Secret> KeyFlags::read_secret() const {
  if (!is_file() && !key.starts_with(hsm_scheme)) return std::nullopt;
  return passphrase.read(is_file() ? "Passphrase for the validator's key: " : "PIN for the HSM: ");
}

Result<crypto::SigningKey> KeyFlags::open_file(const Secret& secret) const {
  ZEF_CHECK(secret);
  return crypto::open_with(*secret,
                           [&](const crypto::SecretBytes& text) { return crypto::read_sealed_file(key, text); });
}

Result<void> KeyFlags::check_files(const protocol::Genesis& genesis, bool newcomer) const {
  if (!is_file() && !key.starts_with(hsm_scheme)) {
    net::Loop loop;
    ZEF_TRY(cloud_key(loop, key));
    return {};
  }
  if (passphrase.file.empty()) print_err("warning: without 'passphrase-file', the server needs a terminal to start\n");
  ZEF_TRY_ASSIGN(const auto& secret, passphrase.file.empty() ? Result<Secret>() : read_secret());
  if (!is_file()) {
    ZEF_TRY(signer::check_hsm_url(key));
    return signer::PinGuard{pin_refusal_file, passphrase.file}.check();
  }
  if (secret) ZEF_TRY(open_file(secret));
  ZEF_TRY_ASSIGN(const auto& sealed, files::read_file(key, crypto::sealed_size_max));
  ZEF_TRY_ASSIGN(const auto& public_key, attributed_to(key, crypto::sealed_public_key(sealed)));
  if (!newcomer && std::ranges::count(genesis.validators, public_key, &protocol::ValidatorInfo::public_key) == 0)
    print_err(
        "warning: {} is not in the genesis and 'newcomer' is not set, so the server starts only if its store has an "
        "epoch that seats this key\n",
        visible(key));
  return {};
}

Result<std::unique_ptr<crypto::Signer>> KeyFlags::open(net::Loop& loop, Secret secret) const {
  return net::run_flow(loop, open_async(loop, std::move(secret)));
}

Task<Result<std::unique_ptr<crypto::Signer>>> KeyFlags::open_async(Executor& executor, Secret secret) const {
  if (is_file()) {
    ZEF_CO_TRY_ASSIGN(auto& opened, open_file(secret));
    co_return std::make_unique<crypto::SigningKey>(std::move(opened));
  }
  signer::WatchedKey::Options options{.signatures_per_second_max = signatures_per_second_max,
                                      .free_signatures_per_second_max = free_signatures_per_second_max.value_or(0)};
  if (key.starts_with(hsm_scheme)) {
    ZEF_CHECK(secret);
    const signer::PinGuard guard{pin_refusal_file, passphrase.file};
    ZEF_CO_TRY(guard.check());
    ZEF_CO_TRY_ASSIGN(auto& hsm,
                      signer::HsmSigner::open(executor, key, std::move(*secret), [guard] { guard.note_refusal(); }));
    co_return std::make_unique<signer::WatchedKey>(executor, std::move(hsm), std::move(options));
  }
  ZEF_CO_TRY_ASSIGN(auto& service, cloud_key(executor, key));
  auto kms = std::make_unique<signer::CloudSigner>(executor, std::move(service));
  ZEF_CO_TRY(co_await kms->open());
  options.name = "the KMS";
  options.billed = true;
  options.free_signatures_per_second_max = free_signatures_per_second_max.value_or(kms_free_signatures_per_second);
  options.success_lasts = kms_trial_period;
  co_return std::make_unique<signer::WatchedKey>(executor, std::move(kms), std::move(options));
}

std::string KeyFlags::unspendable_fees(const protocol::Genesis& genesis, const crypto::PublicKey& public_key) const {
  const auto owned = std::ranges::find(genesis.accounts, public_key, &protocol::GenesisAccount::owner);
  if (is_file() || owned == genesis.accounts.end()) return {};
  return fmt::format(
      "the genesis gives account {} to the signing key, and no wallet can use a key in an HSM or KMS, so fees that go "
      "there cannot be spent: unless the account has had a new owner since, name another reward account with 'zef "
      "epoch propose --reward'",
      owned - genesis.accounts.begin());
}

void KeyFlags::warn_of_unspendable_fees(const protocol::Genesis& genesis, const crypto::PublicKey& public_key) const {
  if (const std::string text = unspendable_fees(genesis, public_key); !text.empty()) log::warning("cli", "{}", text);
}

Result<void> write_random_secret(const std::filesystem::path& path) {
  constexpr std::string_view digits = "0123456789abcdef";
  constexpr std::size_t length = 64;
  crypto::SecretBytes text(length + 1);
  net::SystemRng().fill({text.data(), length});
  for (std::size_t i = 0; i < length; ++i)
    text.data()[i] = static_cast<std::uint8_t>(digits[text.data()[i] % digits.size()]);
  text.data()[length] = '\n';
  return files::write_private_file(path, text.view());
}

}  // namespace zef::daemon
