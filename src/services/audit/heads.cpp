#include "audit/heads.h"

#include <fmt/format.h>

#include <algorithm>

#include "crypto/sha256.h"
#include "ledger/objects/corrupt.h"
#include "protocol/epochs.h"

namespace zef::audit {

using namespace protocol;

namespace {

constexpr std::size_t book_set_books_max = 16'384;
constexpr int head_probes_max = 512;  // a source that never runs out of heads is audited as far as this leads

Result<void> learn_epoch(const Network& network, Epoch epoch, ByteView bytes) {
  ZEF_TRY_ASSIGN(const auto& decision, ledger::decode_stored<Adoption>(bytes));
  if (decision.what.next.number != epoch) return ledger::corrupt("contains the decision for a different epoch");
  if (const auto learnt = learn(network, decision); !learnt) return ledger::corrupt(describe(learnt.error()));
  return {};
}

class HeadSearch {
 public:
  HeadSearch(PublicReader& certified, const Network& network) : certified_(certified), network_(network) {}

  Task<Result<NewestHead>> run(std::uint64_t known) {
    // certified/head is only a starting point.
    ZEF_CO_TRY_ASSIGN(const NewestHead& hint, co_await probe(0));
    const std::optional<Error> denial = certified_.denial();
    std::optional<Error> mismatch;
    if (hint.key) {
      const std::string key = books::head_key(hint.head->id.number);
      const auto bytes = co_await certified_.get(key, {0, head_bytes_max});
      if (bytes && crypto::sha256(*bytes) == hint.head->id.hash)
        found_ = hint;
      else
        mismatch =
            bytes ? certified_.about(key, {ErrorKind::corrupt, "differs from certified/head"}).error() : bytes.error();
    }
    if (known > number()) ZEF_CO_TRY(co_await move_to(known));
    const std::optional<Error> known_denial = certified_.denial();
    ZEF_CO_TRY(co_await gallop());
    if (found_.key && known > number() && !found_.stray) found_.stray = known_denial;
    if (mismatch && (!found_.key || found_.key == hint.key)) found_.stray = mismatch;
    if (!found_.head && !found_.stray) found_ = hint;
    if (!found_.head && !found_.stray) {
      if (denial) co_return fail(denial->kind, denial->message + "; it is also possible that nothing is published yet");
      if (known > 0)
        co_return fail(ErrorKind::not_found,
                       fmt::format("this URL served head {} earlier, and has no head now", known));
      co_return fail(ErrorKind::not_found,
                     "nothing is published at this URL: specify the directory that contains certified/ and states/");
    }
    // A validator publishes an epoch before the heads that depend on it.
    ZEF_CO_TRY(co_await learn_epochs());
    if (!found_.stray) found_.stray = stray_epoch_;
    found_.stray_epoch = stray_epoch_;
    found_.unreadable_epoch = unreadable_epoch_;
    co_return std::move(found_);
  }

 private:
  [[nodiscard]] std::uint64_t number() const { return found_.key ? found_.head->id.number : 0; }

  Task<Result<void>> learn_epochs() {
    while (!stray_epoch_) {
      const Epoch epoch(network_.newest().epoch.value() + 1);
      const std::string key = ledger::epoch_key(epoch);
      ZEF_CO_TRY_ASSIGN(const auto& bytes, co_await certified_.probe(key, epoch_bytes_max));
      unreadable_epoch_ = certified_.denial();
      if (!bytes) break;
      if (const auto learnt = learn_epoch(network_, epoch, *bytes); !learnt)
        stray_epoch_ = certified_.about(key, learnt.error()).error();
    }
    co_return Result<void>();
  }

  // The head with this number; 0: certified/head.
  Task<Result<NewestHead>> probe(std::uint64_t at) {
    const std::string key = at == 0 ? std::string(books::newest_head_key) : books::head_key(at);
    ZEF_CO_TRY_ASSIGN(const auto& bytes, co_await certified_.probe(key, head_bytes_max));
    if (!bytes) co_return NewestHead();
    const auto stray = [&](const Error& error) { return NewestHead{.stray = certified_.about(key, error).error()}; };
    auto head = decode_public_head(network_, *bytes);
    if (!head) co_return stray(head.error());
    if (at != 0 && head->id.number != at)
      co_return stray({ErrorKind::corrupt, "contains the number of a different public head"});
    auto signer = books::signer_of(network_, *head);
    if (!signer) {
      ZEF_CO_TRY(co_await learn_epochs());
      signer = books::signer_of(network_, *head);
    }
    if (!found_.key || (signer && head->head.validator == found_.head->head.validator))
      co_return NewestHead{.head = std::move(*head), .key = signer};
    const std::string why =
        fmt::format("the signature of validator {} is not valid", found_.head->head.validator.value());
    if (!unreadable_epoch_) co_return stray({ErrorKind::corrupt, why});
    co_return stray(
        {ErrorKind::io, fmt::format("{}; an unreadable epoch may explain this: {}", why, unreadable_epoch_->message)});
  }

  // Whether there is a valid head with this number.
  Task<Result<bool>> move_to(std::uint64_t at) {
    ZEF_CO_TRY_ASSIGN(NewestHead & there, co_await probe(at));
    const bool is_valid = there.key.has_value();
    if (there.head)
      found_ = std::move(there);
    else if (at == number() + 1)
      found_.stray = std::move(there.stray);
    co_return is_valid;
  }

  Task<Result<void>> gallop() {
    std::uint64_t step = 1;
    for (int i = 0; i < head_probes_max && number() + step > number(); ++i) {
      ZEF_CO_TRY_ASSIGN(const bool moved, co_await move_to(number() + step));
      if (!moved && step == 1) break;
      step = moved ? 2 * step : 1;
    }
    co_return Result<void>();
  }

  PublicReader& certified_;
  const Network& network_;
  NewestHead found_;
  std::optional<Error> stray_epoch_;
  std::optional<Error> unreadable_epoch_;
};

}  // namespace

Result<PublicHead> decode_public_head(const Network& network, ByteView bytes) {
  ZEF_TRY_ASSIGN(auto& head, books::decode_head(network, bytes));
  const HeadId id{head.head.number, crypto::sha256(bytes)};
  if (id.number > SequenceNumber::max) return ledger::corrupt("the public head's number is out of range");
  return PublicHead{std::move(head), id};
}

Task<Result<NewestHead>> find_newest_head(PublicReader& certified, const Network& network, std::uint64_t known) {
  HeadSearch search(certified, network);
  co_return co_await search.run(known);
}

Task<Result<NewestHead>> require_newest_head(PublicReader& certified, const Network& network) {
  auto newest = co_await find_newest_head(certified, network);
  if (newest && newest->stray) co_return std::unexpected(*newest->stray);
  if (newest && !newest->key)
    co_return fail(
        ErrorKind::corrupt,
        "no key of a known epoch has signed the public heads; if this is a newcomer, retry after its adoption");
  co_return newest;
}

Task<Result<PublicHead>> read_linked_head(PublicReader& certified, const Network& network, HeadId id,
                                          std::uint64_t lowest, std::uint64_t highest) {
  constexpr std::uint64_t batch = PublicReader::prefetch_count_max;
  std::vector<PublicReader::Beginning> neighbours;
  for (std::uint64_t i = 0; i < batch; ++i)
    if (const std::uint64_t number = id.number / batch * batch + i; number >= lowest && number <= highest)
      neighbours.push_back({books::head_key(number), head_bytes_max});
  co_await certified.prefetch(std::move(neighbours));
  const std::string key = books::head_key(id.number);
  ZEF_CO_TRY_ASSIGN(const auto& bytes, co_await certified.get(key, {0, head_bytes_max}));
  auto head = decode_public_head(network, bytes);
  if (!head || head->id != id)
    co_return certified.about(
        key, {ErrorKind::corrupt, head ? "is not the public head that the next one names" : head.error().message});
  co_return head;
}

Task<Result<std::optional<PublicHead>>> find_contradiction(PublicReader& certified, const Network& network,
                                                           PublicKey key, HeadId id) {
  for (std::uint64_t number = id.number; number <= id.number + 1; ++number) {
    ZEF_CO_TRY_ASSIGN(const auto& bytes, co_await certified.probe(books::head_key(number), head_bytes_max));
    auto head = decode_public_head(network, bytes.value_or(Bytes()));
    if (head && head->id.number == number && head->id != id && head->previous() != id &&
        books::signer_of(network, *head) == key)
      co_return std::move(*head);
  }
  co_return std::nullopt;
}

Task<Result<books::Catalog>> read_catalog(PublicReader& certified, const books::Head& head, std::size_t group) {
  if (!head.catalogs[group]) co_return books::Catalog{.group = static_cast<std::uint32_t>(group)};
  const std::string key = books::catalog_key(*head.catalogs[group]);
  ZEF_CO_TRY_ASSIGN(const auto& bytes, co_await certified.get(key, {0, catalog_bytes_max + 1}));
  if (bytes.size() > catalog_bytes_max)
    co_return certified.about(key, {ErrorKind::corrupt, "exceeds the limit of 8 MiB"});
  auto catalog = books::open_catalog(head, group, bytes);
  // The head is of a known version, and names this file.
  if (!catalog) co_return certified.about(key, {ErrorKind::corrupt, catalog.error().message});
  if (std::ranges::any_of(catalog->book_sets,
                          [](const books::BookSet& book_set) { return book_set.books.size() > book_set_books_max; }))
    co_return certified.about(key, {ErrorKind::corrupt, "a book set exceeds the limit of 16,384 books"});
  co_return catalog;
}

}  // namespace zef::audit
