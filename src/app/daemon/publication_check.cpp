#include "daemon/publication_check.h"

#include <fmt/core.h>

#include <map>

#include "base/parallel.h"
#include "books/last_head.h"
#include "ledger/objects/objects.h"
#include "store/open_store.h"

namespace zef::daemon {
namespace {

constexpr std::size_t files_in_flight = 32;

// The X of X/part; nullopt if the URL ends otherwise. Parameters, such as credentials, may differ between the parts.
std::optional<std::string_view> parent_of_part(std::string_view url, std::string_view part) {
  if (!store::directory_of_store(url)) url = url.substr(0, url.find('?'));
  while (url.ends_with('/')) url.remove_suffix(1);
  if (!url.ends_with(fmt::format("/{}", part))) return std::nullopt;
  url.remove_suffix(part.size() + 1);
  return url.ends_with(":/") ? std::nullopt : std::optional(url);  // a bucket's name is no prefix
}

std::string_view endpoint_parameter(std::string_view url) {
  url.remove_prefix(std::min(url.find("endpoint="), url.size()));
  return url.substr(0, url.find('&'));
}

std::unexpected<Error> lost_from(const books::Head& head, const std::string& what) {
  return fail(ErrorKind::corrupt,
              fmt::format("head {} was published, but {} is missing: restore the bucket with 'zef audit mirror'",
                          head.number, what));
}

struct ListedFile {
  store::ServerStore* bucket;
  std::uint64_t bytes;
};

// Reading all contents is an audit's job.
Task<> look_for(std::string key, ListedFile file, const books::Head& head, Result<void>& outcome) {
  if (!outcome) co_return;
  const store::Range end{std::max<std::uint64_t>(file.bytes, 1) - 1, 2};
  const auto got = co_await ledger::get_object(file.bucket->store(), key, end);
  if (!got)
    outcome = std::unexpected(got.error());
  else if (!*got)
    outcome = lost_from(head, key);
  else if ((*got)->bytes.size() != 1)
    outcome = lost_from(head, "an intact " + key);
}

}  // namespace

Result<void> check_one_location(const ledger::PublicUrls& urls) {
  const auto parent = parent_of_part(urls.certified, "certified");
  if (parent && parent == parent_of_part(urls.states, "states") &&
      endpoint_parameter(urls.certified) == endpoint_parameter(urls.states))
    return {};
  return fail(ErrorKind::invalid_input,
              "nobody can audit a publication unless its certified/ and states/ are below one URL");
}

Task<Result<void>> check_last_publication(Executor& executor, store::ObjectStore& own, store::ServerStore& certified,
                                          store::ServerStore& states) {
  ZEF_CO_TRY_ASSIGN(const auto& last, co_await books::read_last_head(own));
  if (!last.head) co_return Result<void>{};
  const books::Head& head = last.head->head;
  if (!certified.missing_directory().empty()) co_return lost_from(head, "on this machine the directory");
  ZEF_CO_TRY(co_await books::check_bucket_continues(certified.store(), *last.head));
  std::map<std::string, ListedFile> listed;  // book sets share their books
  for (std::size_t group = 0; group < head.catalogs.size(); ++group) {
    if (!head.catalogs[group]) continue;
    const std::string key = books::catalog_key(*head.catalogs[group]);
    ZEF_CO_TRY_ASSIGN(const auto& got, co_await ledger::get_object(certified.store(), key));
    if (!got) co_return lost_from(head, key);
    const auto catalog = books::open_catalog(head, group, got->bytes);
    if (!catalog) co_return lost_from(head, "an intact " + key);
    for (const books::BookSet& set : catalog->book_sets) {
      for (const books::PublicBook& book : set.books)
        listed.emplace(books::book_key(book.hash), ListedFile{&certified, book.bytes});
      if (!set.table) continue;
      if (!states.missing_directory().empty()) co_return lost_from(head, "on this machine the directory of states");
      listed.emplace(books::table_key(set.table->hash), ListedFile{&states, set.table->bytes});
    }
  }
  const std::vector<std::pair<std::string, ListedFile>> files(listed.begin(), listed.end());
  Result<void> outcome;
  co_await in_parallel(executor, files.size(), files_in_flight,
                       [&](std::size_t i) { return look_for(files[i].first, files[i].second, head, outcome); });
  co_return outcome;
}

}  // namespace zef::daemon
