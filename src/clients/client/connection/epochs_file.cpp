#include "client/epochs_file.h"

#include <fmt/core.h>

#include "codec/json_parser.h"
#include "files/files.h"

namespace zef::client {
namespace {

constexpr std::size_t bytes_max = 64U << 20;
constexpr std::size_t epochs_density_max = 6;  // a committee of one stays below 5

struct EpochsFile {
  protocol::NetworkId network;
  std::vector<protocol::Adoption> decisions;
  static constexpr auto fields = codec::fields<&EpochsFile::network, &EpochsFile::decisions>;
};

}  // namespace

std::filesystem::path epochs_path(const std::filesystem::path& network_file) {
  return std::filesystem::path(network_file) += ".epochs";
}

Result<void> read_epochs_file(const std::filesystem::path& path, const protocol::Network& network) {
  std::error_code ignored;
  if (!std::filesystem::exists(path, ignored)) return {};
  ZEF_TRY_ASSIGN(const auto& text, files::read_file(path, bytes_max));
  const auto wrong = [&](ErrorKind kind, const std::string& why) {
    return fail(kind, fmt::format("{}: {}. Remove the file; the epochs are then fetched from the validators again",
                                  path.string(), why));
  };
  if (const auto sparse = codec::check_json_density(as_text(text), epochs_density_max); !sparse)
    return wrong(ErrorKind::invalid_input, sparse.error());
  const auto file = codec::from_json<EpochsFile>(as_text(text));
  if (!file) return wrong(ErrorKind::invalid_input, file.error());
  if (file->network != network.id) return wrong(ErrorKind::refused, "it belongs to another network");
  for (const protocol::Adoption& decision : file->decisions)
    if (const auto learnt = learn(network, decision); !learnt)
      return wrong(ErrorKind::invalid_input, describe(learnt.error()));
  return {};
}

Result<void> write_epochs_file(const std::filesystem::path& path, const protocol::Network& network) {
  const EpochsFile file{network.id, network.epochs->decisions()};
  return files::write_file(path, as_bytes(codec::to_json(file).dump() + "\n"));
}

}  // namespace zef::client
