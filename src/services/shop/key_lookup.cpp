#include "shop/key_lookup.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/parallel.h"
#include "wallet/file/storage_failure.h"
#include "wallet/file/wallet_file.h"

namespace zef::shop {

using protocol::Uid;

namespace {

constexpr std::size_t key_histories_at_once = 32;
constexpr std::size_t key_searches_per_turn = 64;
constexpr Duration key_history_interval = std::chrono::seconds(1);
constexpr Duration key_history_wait_max = std::chrono::seconds(10);

std::unexpected<Problem> key_unchecked(std::string_view why) {
  return rest::problem(503, "NoAnswer",
                       fmt::format("cannot check whether this key has paid already: {}. Retry with the same key", why),
                       2);
}

}  // namespace

Result<void> KeyLookup::start() {
  ZEF_TRY_ASSIGN(const auto& spenders, file_.spenders());
  token_names_.insert(spenders.begin(), spenders.end());
  ZEF_TRY(track_accounts());
  scope_.spawn(read_histories());
  return {};
}

Result<void> KeyLookup::track_accounts() {
  if (std::ranges::any_of(rights_.tokens(), [](const Token& token) { return !token.subtrees.empty(); })) {
    ZEF_TRY_ASSIGN(const auto& stored, session_.wallet->file().accounts());
    in_wallet_.clear();
    for (const wallet::StoredAccount& one : stored)
      if (one.announced) in_wallet_.push_back(one.chain.account);
  }
  for (const Token& token : rights_.tokens()) {
    if (!token_names_.contains(token.name)) ZEF_TRY(file_.add_spender(token.name));
    token_names_.insert(token.name);
    for (const Uid& account : accounts_of(token.name)) {
      if (!tracked_.insert(account).second) continue;
      unread_.insert(account);
      all_tried_.reset();
      has_new_.set();
    }
  }
  return {};
}

bool KeyLookup::is_in_wallet(const Uid& account) {
  const auto view = session_.wallet->accounts().view(account);
  return view && view->announced;
}

// An account that the wallet lacks stays unread, because a restored wallet may still find it.
Task<> KeyLookup::read_histories() {
  while (true) {
    has_new_.reset();
    const std::vector<Uid> accounts(unread_.begin(), unread_.end());
    const ItemFlow flow = [&](std::size_t i) { return read_or_warn(accounts[i]); };
    co_await in_parallel(session_.loop, accounts.size(), key_histories_at_once, flow);
    static_cast<void>(track_accounts());  // search() reports a failure
    if (has_new_.is_set()) continue;
    all_tried_.set();
    co_await (unread_.empty() ? has_new_.wait() : sleep_for(session_.loop, key_history_interval));
  }
}

Task<> KeyLookup::read_or_warn(Uid account) {
  if (!is_in_wallet(account)) co_return;
  if (const auto read = co_await read_history(account); !read && !locked_.contains(account))
    digest_.warning("cannot read the history of an account in 'pay_from', so its tokens' new keys get status 503",
                    {{"account", account.text()}, {"why", read.error().message}});
}

Task<client::Outcome<void>> KeyLookup::read_history(Uid account) {
  const auto current = co_await session_.wallet->accounts().catch_up(account);
  locked_.erase(account);
  if (!current && current.error().kind == client::FailureKind::other_pending) locked_.insert(account);
  ZEF_CO_TRY(current);
  ZEF_CO_TRY_ASSIGN(const auto& view, wallet::or_storage(session_.wallet->accounts().view(account)));
  unread_.erase(account);
  if (view.chain.next == protocol::SequenceNumber(0) && !view.pending)
    unused_.insert(account);
  else
    unused_.erase(account);
  co_return client::Outcome<void>();
}

std::vector<Uid> KeyLookup::accounts_of(const std::string& name) const {
  const bool removed = std::ranges::count(rights_.tokens(), name, &Token::name) == 0;
  std::set<Uid> accounts;
  for (const Token& token : rights_.tokens()) {
    if (!removed && token.name != name) continue;
    accounts.insert(token.pay_from.begin(), token.pay_from.end());
    for (const Uid& account : in_wallet_)
      if (token.has_in_subtree(account)) accounts.insert(account);
  }
  return {accounts.begin(), accounts.end()};
}

KeyLookup::Uses KeyLookup::uses_in_wallet(const std::string& key) {
  std::vector<KeyUse> uses;
  for (const std::string& name : token_names_)
    for (const std::string& reference : {name + "/" + key, name + "/" + quote_key(key)}) {
      ZEF_TRY_ASSIGN(auto& found, or_problem(session_.wallet->references().find(reference)));
      if (found) uses.push_back({reference, std::move(*found), name});
    }
  ZEF_TRY_ASSIGN(auto& shared, or_problem(session_.wallet->references().find("/" + key)));
  if (!shared && !key.starts_with('/')) ZEF_TRY_SET(shared, or_problem(session_.wallet->references().find(key)));
  if (!shared) return uses;
  ZEF_TRY_ASSIGN(auto& spender, or_problem(file_.spender_of("/" + key)));
  uses.push_back({"/" + key, std::move(*shared), std::move(spender)});
  return uses;
}

Task<std::expected<void, Problem>> KeyLookup::recall(std::vector<Uid> accounts, std::vector<std::string> references) {
  for (const Uid& account : accounts) {
    if (!is_in_wallet(account)) continue;
    if (const auto current = co_await read_history(account); !current) co_return key_unchecked(current.error().message);
    for (const std::string& reference : references) {
      ZEF_CO_TRY_ASSIGN(const auto& recalled, or_problem(session_.wallet->references().find(account, reference)));
      if (recalled) static_cast<void>(co_await refunds_.update(account));  // it may have been completed just now
    }
  }
  co_return std::expected<void, Problem>();
}

Task<std::expected<std::optional<wallet::ReferencedPayment>, Problem>> KeyLookup::find_in(
    const Uid& account, const std::string& reference) {
  if (unread_.contains(account) && (locked_.contains(account) || !is_in_wallet(account))) {
    auto found = co_await session_.wallet->references().peek(account, {reference});
    if (!found) co_return key_unchecked(found.error().message);
    co_return std::move(found->front());
  }
  if (unread_.contains(account))
    co_return key_unchecked(
        fmt::format("the shop has not read the history of account {}, which is in 'pay_from'", account.text()));
  ZEF_CO_TRY_ASSIGN(auto& found, or_problem(session_.wallet->references().find(account, reference)));
  co_return found && found->request.account == account ? std::move(found) : std::nullopt;
}

Task<KeyLookup::Uses> KeyLookup::search(const std::string& key, const Token& token) {
  ZEF_CO_TRY(or_problem(track_accounts()));
  std::vector<Uid> accounts = accounts_of(token.name);
  if (std::ranges::any_of(accounts, [&](const Uid& account) { return unread_.contains(account); })) {
    co_await all_tried_.wait_for(key_history_wait_max);
    ZEF_CO_TRY(or_problem(track_accounts()));
    accounts = accounts_of(token.name);
  }
  std::vector<KeyUse> uses;
  std::size_t searched = 0;
  for (const Uid& account : accounts) {
    if (unused_.contains(account)) continue;
    ZEF_CO_TRY_ASSIGN(auto& shared, co_await find_in(account, "/" + key));
    if (shared) uses.push_back({"/" + key, std::move(*shared), std::nullopt});
    ZEF_CO_TRY_ASSIGN(auto& named, co_await find_in(account, token.name + "/" + key));
    if (named) uses.push_back({token.name + "/" + key, std::move(*named), token.name});
    if (++searched % key_searches_per_turn == 0) co_await sleep_for(session_.loop, Duration());  // serves requests
  }
  co_return uses;
}

Task<KeyLookup::Uses> KeyLookup::uses_on_ledger(const std::string& key, const Token& token, std::vector<Uid> accounts) {
  const std::string shared = "/" + key;
  const std::vector<std::string> references{shared, token.name + shared};
  ZEF_CO_TRY(co_await recall(std::move(accounts), references));
  ZEF_CO_TRY_ASSIGN(auto& found, co_await search(key, token));
  ZEF_CO_TRY_ASSIGN(const auto& first, or_problem(session_.wallet->references().find(shared)));
  for (const std::string& name : token_names_)
    if (first && name != token.name) ZEF_CO_TRY(co_await recall(accounts_of(name), {name + shared}));
  // The wallet records one payment per reference, but after a restore two tokens may have used it for two accounts.
  ZEF_CO_TRY_ASSIGN(auto& uses, uses_in_wallet(key));
  for (KeyUse& use : found) {
    const auto is_same = [&](const KeyUse& it) {
      return it.reference == use.reference && it.payment.request.account == use.payment.request.account;
    };
    if (std::ranges::none_of(uses, is_same)) uses.push_back(std::move(use));
  }
  co_return std::move(uses);
}

Task<std::expected<KeyLookup::Found, Problem>> KeyLookup::look_up(const std::string& key, const Token& token,
                                                                  std::vector<Uid> accounts,
                                                                  const PaymentMatcher& matches) {
  ZEF_CO_TRY_ASSIGN(auto& uses, uses_in_wallet(key));
  const KeyUse* use = use_to_repeat(uses, token, matches);
  // If the order has lost its sequence number, a payment in its place must pass every check again.
  if (use != nullptr && matches(use->payment.request) && !use->payment.is_final) {
    const auto finished = co_await session_.wallet->accounts().finish_own(use->payment.request.account);
    ZEF_CO_TRY_SET(uses, uses_in_wallet(key));
    use = use_to_repeat(uses, token, matches);
    if (!finished && use != nullptr && !use->payment.is_final)
      co_return problem_of(client::Failure{client::FailureKind::unavailable, finished.error().message, std::nullopt});
  }
  if (use == nullptr || !matches(use->payment.request)) {  // the wallet may be a restored backup
    ZEF_CO_TRY_SET(uses, co_await uses_on_ledger(key, token, std::move(accounts)));
    use = use_to_repeat(uses, token, matches);
  }
  // HTTP libraries encode other characters in different ways, so a retry through another one would pay again.
  if (use == nullptr && !std::ranges::all_of(key, [](char c) { return c >= ' ' && c <= '~'; }))
    co_return rest::bad_request("a new payment's Idempotency-Key must be printable ASCII: percent-encode the rest");
  if (use == nullptr) co_return Found{"/" + key};
  const auto shared = std::ranges::find_if(uses, &KeyUse::is_shared);  // the first is the one that the wallet records
  if (!use->spender && use == &*shared && matches(use->payment.request))
    ZEF_CO_TRY(or_problem(file_.attribute(use->reference, token.name)));
  co_return Found{use->reference, use->payment, is_of_other_token(*use, rights_, token)};
}

}  // namespace zef::shop
