#include "localnet/store_pin.h"

#include "files/files.h"
#include "terminal/command.h"

namespace zef::localnet {

Result<std::optional<ledger::StoreId>> read_store_pin(const NetworkDirectory& directory, std::size_t validator) {
  const std::filesystem::path path = directory.store_id_path(validator);
  if (!terminal::path_exists(path)) return std::nullopt;
  constexpr std::uint64_t bytes_max = 256;
  ZEF_TRY_ASSIGN(const auto& text, files::read_file(path, bytes_max));
  if (const auto id = ledger::StoreId::parse_hex(as_text(text).substr(0, as_text(text).find('\n')))) return *id;
  return fail(ErrorKind::corrupt, path.string() + " does not contain a store ID; restore the file from a copy");
}

Task<Result<ledger::StoreId>> pin_store(const NetworkDirectory& directory, std::size_t validator,
                                        store::ObjectStore& store, Rng& rng) {
  ZEF_CO_TRY_ASSIGN(const auto& pin, read_store_pin(directory, validator));
  if (pin) {
    ZEF_CO_TRY(co_await ledger::check_store_id(store, *pin));
    co_return *pin;
  }
  // An earlier release left no pin, but it wrote the number of workers before it started any.
  if (terminal::path_exists(directory.worker_count_path(validator)))
    ZEF_CO_TRY(co_await ledger::assign_store_id(store, rng));
  std::vector<std::string> names;
  for (std::size_t i = 0; i < directory.settings.workers; ++i) names.push_back(directory.worker_name(i));
  const ledger::StoreIdentity identity{directory.settings.network, directory.endpoints.validators[validator].index};
  ZEF_CO_TRY_ASSIGN(const auto& id, co_await ledger::set_up_store(store, rng, identity, std::move(names)));
  ZEF_CO_TRY(files::write_file(directory.store_id_path(validator), as_bytes(id.hex() + "\n")));
  co_return id;
}

}  // namespace zef::localnet
