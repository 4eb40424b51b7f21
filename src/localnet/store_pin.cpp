#include "localnet/store_pin.h"

#include "files/files.h"

namespace zef::localnet {
namespace {

Result<ledger::StoreId> read_pin_file(const std::filesystem::path& path) {
  constexpr std::uint64_t bytes_max = 256;
  const auto text = files::read_file(path, bytes_max);
  if (!text) return std::unexpected(text.error());
  if (const auto id = ledger::StoreId::parse_hex(as_text(*text).substr(0, as_text(*text).find('\n')))) return *id;
  return fail(ErrorKind::corrupt, path.string() + " does not hold a store id: restore it from a copy");
}

}  // namespace

Task<Result<ledger::StoreId>> pin_store(const NetworkFolder& folder, std::size_t validator, store::ObjectStore& store,
                                        Rng& rng) {
  const std::filesystem::path pin = folder.store_id_path(validator);
  std::error_code ignored;
  if (std::filesystem::exists(pin, ignored)) {
    const auto id = read_pin_file(pin);
    if (!id) co_return id;
    if (auto same = co_await ledger::check_store_id(store, *id); !same) co_return std::unexpected(same.error());
    co_return id;
  }
  // An earlier release left no pin, but it wrote the number of workers before it started any.
  if (std::filesystem::exists(folder.worker_count_path(validator), ignored))
    if (auto id = co_await ledger::assign_store_id(store, rng); !id) co_return id;
  std::vector<std::string> names;
  for (std::size_t i = 0; i < folder.settings.workers; ++i) names.push_back(folder.worker_name(i));
  const ledger::StoreIdentity identity{folder.settings.network, folder.endpoints.validators[validator].index};
  const auto id = co_await ledger::set_up_store(store, rng, identity, std::move(names));
  if (!id) co_return id;
  if (auto wrote = files::write_file(pin, as_bytes(id->hex() + "\n")); !wrote) co_return std::unexpected(wrote.error());
  co_return id;
}

}  // namespace zef::localnet
