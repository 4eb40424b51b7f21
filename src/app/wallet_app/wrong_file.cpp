#include "wallet_app/wrong_file.h"

#include <array>
#include <fstream>

#include "codec/text.h"
#include "protocol/checked_key.h"
#include "terminal/command.h"

namespace zef::wallet_app {
namespace {

struct FileDescription {
  std::string_view name;
  std::string_view source;
};
// In the order of FileKind.
constexpr std::array<FileDescription, 6> file_descriptions{{
    {"a wallet with secret keys", "use the file that 'zef wallet create' wrote"},
    {"a genesis", "use the genesis.json that the network was created with"},
    {"a list of validators' addresses", "use the network.json of this network"},
    {"an order file", "use the file that a wallet command wrote with --out"},
    {"a receipt", "use the file that 'zef wallet receipt' wrote"},
    {"a public key", "use the output of 'zef wallet key'"},
}};

// From the start of the file, which may be large.
std::optional<FileKind> kind_of_file(const std::filesystem::path& path) {
  constexpr std::size_t start_bytes = 512;
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(path, ignored)) return std::nullopt;
  std::string start(start_bytes, '\0');
  std::ifstream file(path, std::ios::binary);
  start.resize(static_cast<std::size_t>(file.read(start.data(), start_bytes).gcount()));
  if (start.starts_with("SQLite format 3")) return FileKind::wallet;
  const std::string text = codec::plain_text(start).value_or("");
  if (text.contains("\"zef-order-")) return FileKind::order;
  if (text.contains("\"zefchain-receipt-")) return FileKind::receipt;
  if (text.contains("\"network_name\"")) return FileKind::genesis;
  if (text.contains("\"validators\"") && text.contains("\"address\"")) return FileKind::addresses;
  if (text.starts_with("{\"public_key\"") || protocol::read_key(codec::trim_pasted(text))) return FileKind::public_key;
  return std::nullopt;
}

}  // namespace

Result<void> refuse_other_file(const std::filesystem::path& path) {
  const auto found = kind_of_file(path);
  if (!found) return {};
  return fail(
      ErrorKind::invalid_input,
      fmt::format(
          "{} is {}, but an encrypted key is needed here; use the file that 'zef wallet export --keys-to' wrote",
          terminal::visible(path.string()), file_descriptions.at(static_cast<std::size_t>(*found)).name));
}

void name_wrong_file(const std::filesystem::path& path, FileKind wanted, Error& error) {
  const auto found = kind_of_file(path);
  if (!found || found == wanted) return;
  const FileDescription& needed = file_descriptions.at(static_cast<std::size_t>(wanted));
  error.message = fmt::format("{} is {}, but {} is needed here; {}", terminal::visible(path.string()),
                              file_descriptions.at(static_cast<std::size_t>(*found)).name, needed.name, needed.source);
}

}  // namespace zef::wallet_app
