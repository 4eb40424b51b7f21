#include "protocol/owned_pages.h"

#include <algorithm>
#include <iterator>
#include <set>

namespace zef::protocol {

bool listed_before(const OwnedAccount& one, const OwnedAccount& other) {
  return one.magnitude != other.magnitude ? one.magnitude > other.magnitude : one.account < other.account;
}

bool has_shape_for(const QueryOwned& query, const OwnedPages& response) {
  const std::size_t full = owned_page_size(query);
  return response.pages.size() == query.owners.size() &&
         std::ranges::all_of(response.pages, [full](const OwnedPage& page) {
           return page.more ? page.accounts.size() == full : page.accounts.size() <= full;
         });
}

void merge_owned_pages(const QueryOwned& query, OwnedPages& sum, OwnedPages part) {
  const std::size_t full = owned_page_size(query);
  sum.pages.resize(query.owners.size());
  sum.shards = static_cast<std::uint16_t>(std::min<int>(sum.shards + part.shards, UINT16_MAX));
  for (std::size_t i = 0; i < sum.pages.size(); ++i) {
    OwnedPage& page = sum.pages[i];
    std::ranges::move(part.pages[i].accounts, std::back_inserter(page.accounts));
    std::ranges::sort(page.accounts, listed_before);
    // One worker may know an account by its row, and another by its owner entry, whose magnitude can be outdated.
    page.accounts.erase(std::ranges::unique(page.accounts).begin(), page.accounts.end());
    page.more = page.more || part.pages[i].more || page.accounts.size() > full;
    std::set<Uid> seen;
    if (page.more)  // it must stay full
      page.accounts.resize(full);
    else
      std::erase_if(page.accounts, [&](const OwnedAccount& it) { return !seen.insert(it.account).second; });
  }
}

}  // namespace zef::protocol
