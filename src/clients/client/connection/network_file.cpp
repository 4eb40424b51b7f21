#include "client/network_file.h"

#include <fmt/core.h>

#include <cerrno>
#include <cstring>
#include <fstream>

#include "codec/json.h"
#include "files/files.h"

namespace zef::client {
namespace {

Result<void> check(const NetworkFile& file, const protocol::Network& network) {
  if (file.network != network.id)
    return fail(ErrorKind::refused, fmt::format("network.json belongs to network {}, but the genesis file defines {}: "
                                                "use the two files of the same network",
                                                file.network.hex(), network.id.hex()));
  const auto& committee = network.committee.validators();
  if (file.validators.size() != committee.size())
    return fail(ErrorKind::invalid_input,
                fmt::format("network.json lists {} validators, the genesis file {}: list every "
                            "validator of the committee once",
                            file.validators.size(), committee.size()));
  for (std::size_t i = 0; i < committee.size(); ++i) {
    const Endpoint& endpoint = file.validators[i];
    const auto location = fmt::format("network.json: validators[{}]", i);
    if (endpoint.index.value() != i)
      return fail(ErrorKind::invalid_input,
                  fmt::format("{}.index is {}: list the validators in committee order, starting at index 0", location,
                              endpoint.index.value()));
    if (endpoint.name != committee[i].name)
      return fail(ErrorKind::invalid_input, fmt::format("{}.name is '{}', the genesis file names it '{}'", location,
                                                        endpoint.name, committee[i].name));
    if (const auto address = net::parse_public_address(endpoint.address); !address)
      return fail(ErrorKind::invalid_input, fmt::format("{}.address: {}", location, address.error().message));
  }
  return {};
}

}  // namespace

Result<void> write_network_file(const std::filesystem::path& path, const NetworkFile& file) {
  return files::write_file(path, as_bytes(codec::to_json(file).dump(2) + "\n"));
}

Result<NetworkFile> parse_network_file(std::string_view text, const protocol::Network& network) {
  auto file = codec::from_json<NetworkFile>(text);
  if (!file) return fail(ErrorKind::invalid_input, "network.json: " + file.error());
  ZEF_TRY(check(*file, network));
  return std::move(*file);
}

Result<NetworkFile> read_network_file(const std::filesystem::path& path, const protocol::Network& network) {
  std::error_code error;
  const auto size = std::filesystem::file_size(path, error);
  if (error)
    return fail(
        error == std::errc::no_such_file_or_directory ? ErrorKind::not_found : ErrorKind::io,
        fmt::format("cannot read {}: {}; this file lists the validators' addresses and is created with the network",
                    path.string(), error.message()));
  if (size > network_file_bytes_max)
    return fail(ErrorKind::invalid_input, fmt::format("{} is longer than {} bytes: it is not a network.json",
                                                      path.string(), network_file_bytes_max));
  std::string text(size, '\0');
  std::ifstream in(path, std::ios::binary);
  if (!in.read(text.data(), static_cast<std::streamsize>(size)))
    return fail(ErrorKind::io, fmt::format("cannot read {}: {}", path.string(), std::strerror(errno)));
  auto file = parse_network_file(text, network);
  if (!file) return fail(file.error().kind, fmt::format("{} ({})", file.error().message, path.string()));
  return file;
}

std::vector<net::Address> addresses_of(const NetworkFile& file) {
  std::vector<net::Address> addresses;
  for (const Endpoint& endpoint : file.validators) {
    auto address = net::parse_public_address(endpoint.address);
    ZEF_CHECK(address);
    addresses.push_back(std::move(*address));
  }
  return addresses;
}

}  // namespace zef::client
