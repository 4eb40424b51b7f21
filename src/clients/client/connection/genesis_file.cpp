#include "client/genesis_file.h"

#include <fmt/core.h>

#include "codec/json_parser.h"
#include "files/files.h"
#include "protocol/known_genesis.h"

namespace zef::client {

using protocol::Genesis;

namespace {

constexpr std::size_t genesis_density_max = 4;  // accounts without blank space reach 3.2

using Check = std::expected<void, std::string> (*)(const Genesis&);

Result<Genesis> read_and_check(const std::filesystem::path& path, Check check) {
  const auto bytes = files::read_file(path, genesis_bytes_max);
  if (!bytes)
    return fail(bytes.error().kind, ErrorCause::genesis_unreadable,
                bytes.error().message +
                    "; 'zef genesis create' or 'zef net up' creates a genesis file, and 'zef "
                    "validator join' installs it for a validator");
  const auto wrong = [&](std::string_view why) {
    return fail(ErrorKind::invalid_input,
                fmt::format("{} is not a valid genesis file: {}; use the file that this network was created with",
                            path.string(), why));
  };
  Genesis genesis;
  if (path.extension() == ".bcs") {
    auto decoded = codec::decode<Genesis>(*bytes);
    if (!decoded) return wrong(codec::to_string(decoded.error()));
    genesis = std::move(*decoded);
  } else {
    if (const auto sparse = codec::check_json_density(as_text(*bytes), genesis_density_max); !sparse)
      return wrong(sparse.error());
    auto parsed = codec::from_json<Genesis>(as_text(*bytes));
    if (!parsed) return wrong(parsed.error());
    genesis = std::move(*parsed);
  }
  if (const auto good = check(genesis); !good) return wrong(good.error());
  return genesis;
}

}  // namespace

Result<Genesis> read_genesis(const std::filesystem::path& path) {
  return read_and_check(path, protocol::check_genesis);
}
Result<Genesis> read_known_genesis(const std::filesystem::path& path) {
  return read_and_check(path, protocol::check_known_genesis);
}

Result<void> write_genesis(const std::filesystem::path& path, const Genesis& genesis) {
  if (path.extension() == ".bcs") return files::write_file(path, codec::encode(genesis));
  return files::write_file(path, as_bytes(codec::to_json(genesis).dump(2) + "\n"));
}

}  // namespace zef::client
