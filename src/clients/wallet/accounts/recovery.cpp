#include "wallet/accounts/recovery.h"

#include <algorithm>
#include <map>
#include <set>
#include <unordered_set>

#include "base/parallel.h"
#include "client/account/groups.h"
#include "wallet/accounts/cheque_stubs.h"
#include "wallet/accounts/discovery.h"
#include "wallet/accounts/history_pages.h"
#include "wallet/file/phrase_keys.h"

namespace zef::wallet {
namespace {

constexpr std::size_t reads_at_once = 16;

class Walk {
 public:
  Walk(QuorumDriver& quorum, const PhraseKeys& keys, RecoveryOptions options)
      : quorum_(quorum), search_(keys, 0, options.gap), options_(std::move(options)) {}

  Task<Outcome<Recovery>> run(const Genesis& genesis) {
    genesis_ = &genesis;
    for (std::size_t i = 0; i < genesis.accounts.size(); ++i) {
      note_owner(genesis.accounts[i].owner, Uid::genesis(i));
      if (options_.everywhere) visit(Uid::genesis(i));
    }
    for (const Uid& account : options_.accounts) visit(account);
    while (true) {
      revisit_strangers();
      if (failure_) break;
      if (next_.empty()) {
        if (options_.everywhere || queried_ == search_.end()) break;
        ZEF_CO_TRY(co_await query_owners());
        continue;
      }
      const std::vector<Uid> now = std::exchange(next_, {});
      co_await in_parallel(quorum_.executor(), now.size(), reads_at_once,
                           [this, &now](std::size_t i) { return look_at(now[i]); });
    }
    if (failure_) co_return std::unexpected(*failure_);

    Recovery recovery{.not_open = {not_open_.begin(), not_open_.end()}, .looked_at = seen_.size()};
    recovery.coverage = discovery_.coverage;
    recovery.left_out = discovery_.left_out;
    recovery.truncated = discovery_.truncated;
    for (auto& [account, one] : found_) recovery.accounts.push_back(std::move(one));
    for (const Uid& account : once_owned_)
      if (!found_.contains(account) && !not_open_.contains(account)) recovery.gone.push_back(account);
    std::ranges::sort(recovery.gone);
    co_return recovery;
  }

 private:
  [[nodiscard]] bool is_named(const Uid& account) const { return std::ranges::count(options_.accounts, account) > 0; }

  void visit(const Uid& account) {
    if (seen_.insert(account).second) next_.push_back(account);
  }

  // The accounts of the keys that were not queried yet. Their histories are not read: what they opened is listed too.
  Task<Outcome<void>> query_owners() {
    std::vector<PublicKey> keys = search_.keys(std::exchange(queried_, search_.end()));
    if (++queries_ > discovery_rounds_max) {
      discovery_.coverage = Coverage::partial;
      co_return Outcome<void>{};
    }
    const std::size_t dust_max = options_.all ? all_accounts_max : dust_accounts_max;
    ZEF_CO_TRY_ASSIGN(auto& owned, co_await find_owned_accounts(quorum_, std::move(keys), listed_max(dust_max)));
    std::erase_if(owned.accounts, [this](const AccountSummary& one) { return found_.contains(one.account); });
    AccountsPerKey held;
    for (const auto& [account, one] : found_) ++held[one.chain.owner];
    for (const AccountSummary& one : select_accounts(quorum_.network(), std::move(owned), held, dust_max, discovery_)) {
      found_.emplace(one.account, Recovery::Account{unsynced_chain(one.account, one), *search_.find(*one.owner)});
      not_open_.erase(one.account);
    }
    co_return Outcome<void>{};
  }

  // Of the phrase's key that is this owner, or of the highest one in its group.
  std::optional<KeyNumber> number_of(const PublicKey& owner) {
    std::optional<KeyNumber> number = search_.find(owner);
    if (const auto group = groups_.find(owner); group != groups_.end())
      for (const PublicKey& key : group->second.keys) number = std::max(number, search_.find(key));
    return number;
  }

  // An account that was opened for a group has the description in its parent's history, which the walk may never reach.
  Task<Outcome<void>> read_description(Uid account, PublicKey owner) {
    const auto parent = account.parent();
    if (!parent || number_of(owner) || !is_named(account)) co_return Outcome<void>{};
    ZEF_CO_TRY_ASSIGN(auto& group,
                      co_await find_description(quorum_, *parent, SequenceNumber(account.parts().back()), owner));
    if (group) groups_.emplace(owner, std::move(*group));
    co_return Outcome<void>{};
  }

  // What is known of an account at some time: its owner, or once its owner.
  void note_owner(const PublicKey& key, const Uid& account) {
    if (number_of(key)) {
      once_owned_.insert(account);
      visit(account);
    } else {
      strangers_.emplace(key, account);
    }
  }

  // Finding a key has made further ones known, which may have been met before.
  void revisit_strangers() {
    for (KeyNumber end = 0; end != search_.end();) {
      end = search_.end();
      std::erase_if(strangers_, [&](const auto& stranger) {
        const auto& [key, account] = stranger;
        if (!number_of(key)) return false;
        once_owned_.insert(account);
        seen_.insert(account);
        next_.push_back(account);  // again, if it was looked at
        return true;
      });
    }
  }

  void read(const Uid& account, const Request& request) {
    for (const Group& group : described_groups(request)) groups_.emplace(group_key(group), group);
    if (const auto* open = std::get_if<OpenAccount>(&request.operation)) {
      first_owners_.emplace(open->new_id, open->new_owner);
      note_owner(open->new_owner, open->new_id);
      if (options_.everywhere) visit(open->new_id);
    } else if (const auto* change = std::get_if<ChangeOwner>(&request.operation)) {
      note_owner(change->new_owner, account);
    }
  }

  // What an account did for another owner counts only where the user has asked for it.
  Task<Outcome<void>> read_history(Uid account, SequenceNumber to) {
    std::optional<PublicKey> owner;
    if (!account.parent()) owner = genesis_->accounts.at(account.parts().front()).owner;
    if (const auto first = first_owners_.find(account); first != first_owners_.end()) owner = first->second;
    SequenceNumber from(0);
    while (from < to) {
      ZEF_CO_TRY_ASSIGN(const auto& proofs, co_await fetch_history_page(quorum_, account, from, to, ""));
      for (const Proof& proof : proofs) {
        const auto requests = form_of(proof);
        ZEF_CHECK(requests);  // verified by the driver
        for (const auto& item : *requests) {
          const auto* change = std::get_if<ChangeOwner>(&item.request->operation);
          if (change != nullptr) owner = change->new_owner;
          if (change != nullptr || options_.everywhere || is_named(account) || (owner && number_of(*owner)))
            read(account, *item.request);
        }
        // A decision contains the requests of all participants.
        if (const auto* commit = std::get_if<Commit>(&proof.certificate.value.kind))
          for (const Request& request : commit->requests) read(request.account, request);
        from = SequenceNumber(requests->back().request->sequence_number.value() + 1);
      }
    }
    co_return Outcome<void>{};
  }

  Task<void> look_at(Uid account) {
    if (failure_) co_return;
    const auto summary = co_await quorum_.query_account(account);
    ++looked_at_;
    if (options_.progress) options_.progress(looked_at_, seen_.size());
    if (!summary && summary.error().kind == FailureKind::not_found) {
      not_open_.insert(account);
      co_return;
    }
    Outcome<void> read = summary ? co_await read_history(account, summary->next) : std::unexpected(summary.error());
    if (read && summary->owner) read = co_await read_description(account, *summary->owner);
    if (!read) failure_ = read.error();
    if (!read || !summary->owner || summary->closed) co_return;
    const auto group = groups_.find(*summary->owner);
    if (const auto number = number_of(*summary->owner))
      found_.insert_or_assign(account,
                              Recovery::Account{unsynced_chain(account, *summary), *number,
                                                group != groups_.end() ? std::optional(group->second) : std::nullopt});
    else
      strangers_.emplace(*summary->owner, account);
  }

  QuorumDriver& quorum_;
  KeySearch search_;
  RecoveryOptions options_;
  const Genesis* genesis_ = nullptr;
  std::map<Uid, PublicKey> first_owners_;  // of the openings that were read
  std::vector<Uid> next_;
  std::unordered_set<Uid> seen_;
  std::unordered_set<Uid> once_owned_;
  // By keys that are none of the phrase's as far as it was derived.
  std::unordered_multimap<PublicKey, Uid> strangers_;
  std::map<PublicKey, Group> groups_;  // described in the histories that were read
  std::optional<Failure> failure_;
  std::map<Uid, Recovery::Account> found_;
  std::set<Uid> not_open_;
  std::uint64_t looked_at_ = 0;
  KeyNumber queried_ = 0;  // the owner indexes were queried for all keys below
  std::size_t queries_ = 0;
  Discovery discovery_;
};

}  // namespace

ChainState unsynced_chain(const Uid& account, const AccountSummary& summary) {
  return {account, summary.owner.value(), summary.next, summary.head, summary.proven_balance};
}

Task<Outcome<Recovery>> recover(QuorumDriver& quorum, const Genesis& genesis, const PhraseKeys& keys,
                                RecoveryOptions options) {
  Walk walk(quorum, keys, std::move(options));
  ZEF_CO_TRY_ASSIGN(auto& recovery, co_await walk.run(genesis));
  auto writers = co_await find_cheque_writers(quorum, {keys.stub_key()});
  if (writers) recovery.cheque_writers = std::move(*writers);
  if (!writers) recovery.coverage = Coverage::partial;
  co_return std::move(recovery);
}

}  // namespace zef::wallet
