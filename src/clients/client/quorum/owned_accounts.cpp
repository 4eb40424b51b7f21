#include "client/owned_accounts.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "base/parallel.h"
#include "client/quorum/quorum_impl.h"
#include "protocol/owned_pages.h"

namespace zef::client {
namespace {

constexpr std::size_t searches_at_once = 8;
constexpr std::size_t hint_checks_at_once = 32;
constexpr std::size_t false_hints_max = 16;  // per validator and search; then its word alone causes no further read

// What one validator claims about the keys of a search.
struct OwnedList {
  ValidatorConnection* validator = nullptr;
  std::map<Uid, std::uint8_t> accounts{};  // with their magnitudes
  std::set<PublicKey> truncated{};
  bool finished = false;   // every page has arrived
  bool unchecked = false;  // one of its hints could not be checked
  std::size_t false_hints = 0;
};

struct OwnedHint {
  Uid account;
  std::uint8_t magnitude = 0;
  Weight weight = 0;  // of `lists`
  std::vector<OwnedList*> lists{};
};

// The search for at most owners_per_query_max keys.
class OwnerSearch {
 public:
  OwnerSearch(QuorumDriver& quorum, std::span<const PublicKey> owners, std::size_t accounts_max)
      : quorum_(quorum), committee_(quorum.network().committee), owners_(owners), accounts_max_(accounts_max) {
    for (std::size_t i = 0; i < quorum.size(); ++i)
      if (quorum.validator(i).weight() > 0) lists_.push_back({.validator = &quorum.validator(i)});
  }

  // Adds to `result`. Returns whether any validator finished its list.
  Task<bool> run(OwnedAccounts& result) {
    co_await collect_lists();
    const std::vector<OwnedHint> hints = merged_hints();
    co_await in_parallel(quorum_.executor(), hints.size(), hint_checks_at_once,
                         [&](std::size_t i) { return check(hints[i], result); });

    for (const PublicKey& owner : owners_)
      if (weight_if([&](const OwnedList& it) { return it.truncated.contains(owner); }) > committee_.faulty_max())
        result.truncated.push_back(owner);
    if (weight_if([](const OwnedList& it) { return it.finished && !it.unchecked; }) < committee_.quorum())
      result.coverage = Coverage::partial;
    co_return std::ranges::any_of(lists_, &OwnedList::finished);
  }

 private:
  [[nodiscard]] Weight weight_if(auto holds) const {
    Weight weight = 0;
    for (const OwnedList& list : lists_)
      if (holds(list)) weight += list.validator->weight();
    return weight;
  }

  // Validators that are still listing shortly after a quorum has finished are cut off.
  Task<void> collect_lists() {
    const DriverOptions& options = quorum_.options();
    const auto listing = std::make_shared<Broadcast>(quorum_.executor());
    TaskScope scope;
    for (OwnedList& list : lists_) listing->start(scope, *list.validator, read_list(list));
    co_await listing->wait_for_weight(committee_.quorum(), quorum_.executor().now() + options.operation_time_max);
    co_await listing->wait_for_stragglers(options.straggler_time);
  }

  // Ends after a bounded number of queries, because only a full page may have a continuation.
  Task<bool> read_list(OwnedList& list) {
    QueryOwned query;
    for (const PublicKey& owner : owners_) query.owners.push_back({owner, std::nullopt});
    for (std::size_t listed = 0; !query.owners.empty();) {  // per key that is still in the query
      const auto response = co_await ask(list, query);
      if (!response) co_return false;
      const std::size_t wanted = accounts_max_ - listed;
      const std::size_t full = owned_page_size(query);
      QueryOwned rest;
      for (std::size_t i = 0; i < query.owners.size(); ++i) {
        const OwnedPage& page = response->pages[i];
        for (const OwnedAccount& it : std::span(page.accounts).first(std::min(wanted, page.accounts.size())))
          list.accounts.emplace(it.account, it.magnitude);
        if (page.more && full < wanted)
          rest.owners.push_back({query.owners[i].owner, page.accounts.back()});
        else if (page.more || page.accounts.size() > wanted)
          list.truncated.insert(query.owners[i].owner);
      }
      listed += full;
      query = std::move(rest);
    }
    list.finished = true;
    co_return true;
  }

  Task<std::optional<OwnedPages>> ask(const OwnedList& list, const QueryOwned& query) {
    auto answer = co_await list.validator->ask(query, quorum_.options().busy_time_max);
    if (!answer) co_return std::nullopt;
    if (auto* pages = std::get_if<OwnedPages>(&*answer);
        pages != nullptr && pages->shards == shard_count && has_shape_for(query, *pages))
      co_return std::move(*pages);
    co_return std::nullopt;
  }

  // The best attested first, so that they are checked before any validator has used up its false hints.
  [[nodiscard]] std::vector<OwnedHint> merged_hints() {
    std::map<Uid, OwnedHint> by_account;
    for (OwnedList& list : lists_)
      for (const auto& [account, magnitude] : list.accounts) {
        OwnedHint& hint = by_account.try_emplace(account, OwnedHint{account, magnitude}).first->second;
        hint.weight += list.validator->weight();
        hint.lists.push_back(&list);
      }
    std::vector<OwnedHint> hints;
    hints.reserve(by_account.size());
    for (auto& [account, hint] : by_account) hints.push_back(std::move(hint));
    std::ranges::sort(hints, std::greater<>(),
                      [](const OwnedHint& it) { return std::tie(it.weight, it.magnitude, it.account); });
    return hints;
  }

  Task<void> check(const OwnedHint& hint, OwnedAccounts& result) {
    if (std::ranges::all_of(hint.lists, [](const OwnedList* it) { return it->false_hints >= false_hints_max; })) {
      for (OwnedList* list : hint.lists) list->unchecked = true;
      co_return;
    }
    auto summary = co_await quorum_.query_account(hint.account);
    if (summary && summary->owner && std::ranges::find(owners_, *summary->owner) != owners_.end()) {
      result.accounts.push_back(std::move(*summary));
      co_return;
    }
    for (OwnedList* list : hint.lists) {
      ++list->false_hints;
      if (!summary && summary.error().kind != FailureKind::not_found) list->unchecked = true;
    }
  }

  QuorumDriver& quorum_;
  const Committee& committee_;
  std::span<const PublicKey> owners_;
  std::size_t accounts_max_;
  std::vector<OwnedList> lists_;  // one per validator with weight
};

}  // namespace

Task<Outcome<OwnedAccounts>> find_owned_accounts(QuorumDriver& quorum, std::vector<PublicKey> owners,
                                                 std::size_t accounts_max) {
  std::ranges::sort(owners);
  owners.erase(std::ranges::unique(owners).begin(), owners.end());
  OwnedAccounts result;
  if (owners.empty()) co_return result;
  // A retired committee does not know the newer accounts.
  static_cast<void>(co_await quorum.learn_epochs(quorum.options().query_time_max));
  bool reachable = true;
  const auto search = [](OwnerSearch one, OwnedAccounts& found, bool& listed) -> Task<void> {
    if (listed && !co_await one.run(found)) listed = false;
  };
  const std::size_t searches = (owners.size() + owners_per_query_max - 1) / owners_per_query_max;
  co_await in_parallel(quorum.executor(), searches, searches_at_once, [&](std::size_t i) {
    const auto rest = std::span(owners).subspan(i * owners_per_query_max);
    return search({quorum, rest.first(std::min(rest.size(), owners_per_query_max)), accounts_max}, result, reachable);
  });
  if (!reachable)
    co_return failed(FailureKind::unavailable,
                     "no validator listed the accounts of these keys; check the connection and try again");
  std::ranges::sort(result.truncated);
  // An account that passes from one key to another during the search can be found twice.
  std::ranges::sort(result.accounts, {}, &AccountSummary::account);
  result.accounts.erase(std::ranges::unique(result.accounts, {}, &AccountSummary::account).begin(),
                        result.accounts.end());
  std::ranges::sort(result.accounts, [](const AccountSummary& one, const AccountSummary& other) {
    return std::tie(other.proven_balance, one.account) < std::tie(one.proven_balance, other.account);
  });
  co_return result;
}

}  // namespace zef::client
