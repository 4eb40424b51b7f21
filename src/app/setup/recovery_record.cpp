#include "setup/recovery_record.h"

#include <algorithm>

#include "files/files.h"

namespace zef::setup {
namespace {

constexpr std::string_view recovery_prefix = "recovery-";
constexpr const char* progress_name = "progress.json";
constexpr std::uint64_t progress_bytes_max = 64 << 10;

}  // namespace

RecordedKey RecordedKey::of(const ValidatorDirectory& directory, const daemon::KeyFlags& flags,
                            const protocol::PublicKey& public_key) {
  const auto spelt = [&](const std::string& path) { return path.empty() ? path : directory.spelling_of(path); };
  return {public_key, flags.is_file() ? spelt(flags.key) : flags.key, spelt(flags.passphrase.file)};
}

daemon::KeyFlags RecordedKey::flags(const ValidatorDirectory& directory) const {
  daemon::KeyFlags found{.key = key, .passphrase = {}};
  if (found.is_file() && !key.empty()) found.key = directory / key;
  if (!passphrase_file.empty()) found.passphrase.file = directory / passphrase_file;
  return found;
}

Result<crypto::SigningKey> RecordedKey::open(const ValidatorDirectory& directory) const {
  const daemon::KeyFlags file = flags(directory);
  if (file.key.empty()) return fail(ErrorKind::refused, "the signer has that key");
  if (!file.is_file()) return fail(ErrorKind::refused, "a key in an HSM or a KMS cannot sign for an account");
  const auto secret = file.read_secret();
  if (!secret) return fail(ErrorKind::refused, secret.error().message);  // no outage, even without a terminal
  return file.open_file(*secret);
}

std::filesystem::path RecoveryRecord::path(const ValidatorDirectory& directory) const {
  return directory / fmt::format("{}{}", recovery_prefix, number);
}

Result<void> RecoveryRecord::save(const ValidatorDirectory& directory) const {
  return files::write_file(path(directory) / progress_name, as_bytes(codec::to_json(*this).dump(2) + "\n"));
}

Result<std::vector<RecoveryRecord>> read_recoveries(const ValidatorDirectory& directory) {
  std::vector<RecoveryRecord> records;
  std::error_code error;
  for (std::filesystem::directory_iterator it(directory / "", error), end; it != end; it.increment(error)) {
    const std::filesystem::path path = it->path() / progress_name;
    if (!it->path().filename().string().starts_with(recovery_prefix) || !is_present(path)) continue;
    ZEF_TRY_ASSIGN(const auto& text, files::read_file(path, progress_bytes_max));
    auto record = codec::from_json<RecoveryRecord>(as_text(text));
    if (!record) return fail(ErrorKind::corrupt, fmt::format("{}: {}", path.string(), record.error()));
    const bool is_copy = record->path(directory).filename() != it->path().filename();
    if (!is_copy) records.push_back(std::move(*record));
  }
  if (error) return fail(ErrorKind::io, fmt::format("cannot list {}: {}", (directory / "").string(), error.message()));
  std::ranges::sort(records, {}, &RecoveryRecord::number);
  return records;
}

}  // namespace zef::setup
