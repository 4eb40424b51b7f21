#include "gateway/directory_cache.h"

#include <utility>

namespace zef::gateway {

using namespace protocol;

namespace {

template <class T>
T* response_as(std::optional<Answer>& answer) {
  return answer ? std::get_if<T>(&*answer) : nullptr;
}

}  // namespace

Task<const CommitteeDirectory*> DirectoryCache::get() {
  if (executor_.now() >= next_update_ && !std::exchange(is_updating_, true)) {
    updated_.reset();
    scope_.spawn(update());
  }
  if (copy_)
    (void)co_await updated_.wait_for(patience);
  else
    co_await updated_.wait();
  co_return copy_ ? &*copy_ : nullptr;
}

Task<> DirectoryCache::update() {
  if (auto read_now = co_await read()) copy_ = std::move(read_now);
  next_update_ = executor_.now() + copy_lasts;
  is_updating_ = false;
  updated_.set();
}

Task<std::optional<CommitteeDirectory>> DirectoryCache::read() {
  constexpr std::size_t epoch_pages_max = 64;
  auto identity = co_await ask_(QueryNetwork{});
  const auto* info = response_as<NetworkInfo>(identity);
  if (info == nullptr) co_return std::nullopt;
  CommitteeDirectory directory =
      copy_ && copy_->network == info->network ? *copy_ : CommitteeDirectory{info->network, {}, {}};

  // The contacts come first, so that the epochs below cover their keys. A validator of release 0.5.0 knows no contacts.
  auto contacts = co_await ask_(QueryContacts{});
  const auto* refused = response_as<Refused>(contacts);
  if (auto* known = response_as<KnownContacts>(contacts))
    directory.contacts = std::move(known->contacts);
  else if (refused == nullptr || !std::holds_alternative<Malformed>(refused->why))
    co_return std::nullopt;

  for (std::size_t page = 0; page < epoch_pages_max; ++page) {
    auto epochs = co_await ask_(AskEpochs{Epoch(directory.adoptions.size() + 1)});
    const auto* known = response_as<KnownEpochs>(epochs);
    if (known == nullptr) co_return std::nullopt;
    if (known->decisions.empty()) break;
    directory.adoptions.insert(directory.adoptions.end(), known->decisions.begin(), known->decisions.end());
  }
  co_return directory;
}

}  // namespace zef::gateway
