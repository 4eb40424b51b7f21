#include "setup/new_key.h"

#include <set>

#include "crypto/sealed.h"
#include "ledger/pool.h"
#include "net/flow.h"

namespace zef::setup {
namespace {

Task<Result<crypto::Signature>> await_signature(const crypto::Signer& key, Bytes message) {
  co_return co_await from_callback<Result<crypto::Signature>>(
      [&](auto done) { key.request(message, std::move(done)); });
}

}  // namespace

Result<void> sign_descriptor(const KeyPlan& plan, reconfig::ValidatorDescriptor& descriptor) {
  if (plan.generates_passphrase) ZEF_TRY(daemon::write_random_secret(plan.key.passphrase.file));
  ZEF_TRY_ASSIGN(auto& secret, plan.key.read_secret());
  if (plan.generates_key) ZEF_TRY(crypto::write_sealed_file(plan.key.key, crypto::SigningKey::generate(), *secret));
  net::Loop loop;
  ZEF_TRY_ASSIGN(const auto& key, plan.key.open(loop, std::move(secret)));
  if (descriptor.public_key != protocol::PublicKey() && descriptor.public_key != key->public_key())
    return fail(ErrorKind::refused,
                fmt::format("this directory was set up for the key {}, not for {}: restore that key, or use a new "
                            "directory and a new store",
                            descriptor.public_key.hex(), key->public_key().hex()));
  descriptor.public_key = key->public_key();
  descriptor.remote_key = !plan.key.is_file();
  if (descriptor.reward_key == protocol::PublicKey()) descriptor.reward_key = descriptor.public_key;
  ZEF_TRY_SET(descriptor.signature, net::run_flow(loop, await_signature(*key, reconfig::signed_bytes_of(descriptor))));
  return {};
}

Result<std::vector<std::string>> issue_certificates(const std::filesystem::path& directory, std::size_t workers,
                                                    const net::CertificateOptions& options) {
  ZEF_TRY(net::make_internal_ca(directory));
  std::vector<std::string> names{"controller", "signer"};
  for (std::size_t worker = 0; worker < workers; ++worker) names.push_back(fmt::format("w{}", worker));
  std::set<std::string> further;  // workers beyond `workers`, which would otherwise expire unnoticed
  std::error_code error;
  for (std::filesystem::directory_iterator it(directory, error), end; options.renew && it != end; it.increment(error)) {
    const std::string name = it->path().stem();
    if (it->path().extension() == ".pem" && name.starts_with('w') &&
        parse_integer<std::size_t>(name.substr(1)) >= workers)
      further.insert(name);
  }
  names.insert(names.end(), further.begin(), further.end());
  for (const std::string& name : names) ZEF_TRY(net::make_node_certificate(directory, name, options));
  ZEF_TRY(net::make_node_certificate(directory, ledger::pool_certificate, options));
  return names;
}

std::string unspendable_reward(const std::string& validator) {
  return fmt::format(
      "the fees of {} would go to an account that its signing key owns, and a key in an HSM or KMS cannot spend them",
      validator);
}

}  // namespace zef::setup
