#include "sim/rival_judge.h"

#include <algorithm>

#include "protocol/effects.h"
#include "protocol/votes.h"
#include "sim/frames.h"

namespace zef::sim {

using namespace protocol;

void RivalJudge::sent(std::size_t validator, const Sent& sent) {
  if (const auto submit = message_in<SubmitOrder>(sent)) {
    const Request& request = submit->order.request;
    Number& number = number_at({request.account, request.sequence_number});
    if (submit->order.approved) number.group_orders.insert(hash_of(rules().id, request));
    const Epoch newest = rules().newest().epoch;
    if (!sent.hostile && wallets_.contains(request.account)) check_funds(request);
    if (restored_.contains(request.account) && number.submitted.insert(hash_of(rules().id, request)).second &&
        !sent.hostile)
      check_no_rival(request, number, last_read(request.account, sent.client));
    for (const Epoch epoch : {std::min(request.epoch, newest), newest}) number.epochs[epoch].unclaimed |= sent.hostile;
  } else if (const auto read = restored_.empty() ? std::nullopt : message_in<QueryAccount>(sent)) {
    if (restored_.contains(read->account)) reads_[{read->account, sent.client}][validator] = journal_.now();
  } else if (const auto voted = sent.hostile ? message_in<Voted>(sent) : std::nullopt) {
    if (const Request* request = request_in(voted->vote.value))
      number_at({request->account, request->sequence_number}).epochs[epoch_of(voted->vote.value)].unclaimed = true;
  } else if (const auto reported =
                 wallets_.empty() || sent.hostile ? std::nullopt : message_in<SignedAccountState>(sent)) {
    if (!wallets_.contains(reported->state.account)) return;
    Balance& highest = number_at({reported->state.account, reported->state.next}).balances[validator];
    highest = std::max(highest, reported->state.balance);
  }
}

void RivalJudge::logged(std::size_t validator, const Request& request, Epoch epoch) {
  number_at({request.account, request.sequence_number})
      .epochs[epoch]
      .logged.emplace(validator, hash_of(rules().id, request));
}

void RivalJudge::voted(std::size_t validator, const Request& request, Epoch epoch) {
  Number& number = number_at({request.account, request.sequence_number});
  const Hash hash = hash_of(rules().id, request);
  if (wallets_.contains(request.account) && request.epoch == epoch &&
      request.sequence_number >= chains_[request.account].next && !has_claimed(number, hash))
    check_claim(validator, request, number.epochs[epoch]);
  number.epochs[epoch].cast.emplace(validator, hash);
  number.epochs[epoch].logged.emplace(validator, hash);
  number.epochs[epoch].cast_at.emplace(validator, journal_.now());
  if (std::holds_alternative<Skip>(request.operation)) number.transfers.try_emplace(hash);
  if (const auto* transfer = std::get_if<Transfer>(&request.operation)) number.transfers.try_emplace(hash, *transfer);
}

// E12, and step 1 of "Claim a sequence number": transfers to closed accounts are not completed.
bool RivalJudge::must_complete(const Number& number, const Hash& abandoned) const {
  const auto found = number.transfers.find(abandoned);
  return found != number.transfers.end() && std::ranges::none_of(found->second.payments, [&](const Payment& payment) {
           const auto* recipient = std::get_if<Account>(&payment.recipient);
           return recipient != nullptr && closed_.contains(recipient->uid);
         });
}

void RivalJudge::bound(std::size_t validator, const RequestKey& key, Epoch epoch,
                       std::span<const RequestOrder> orders) {
  std::vector<Hash>& bound = number_at(key).epochs[epoch].bounds[validator];
  bound.clear();
  for (const RequestOrder& order : orders) bound.push_back(hash_of(rules().id, order.request));
}

void RivalJudge::executed(const Request& request) {
  if (std::holds_alternative<CloseAccount>(request.operation)) closed_.insert(request.account);
  Chain& chain = chains_[request.account];
  chain.next = std::max(chain.next, SequenceNumber(request.sequence_number.value() + 1));
  chain.numbers.erase(chain.numbers.begin(), chain.numbers.lower_bound(chain.next));
}

// The payment of nothing, with which a wallet asks for a rival request, needs no funds.
void RivalJudge::check_funds(const Request& request) {
  if (request.sequence_number < chains_[request.account].next || amount_spent(request) == Amount(0)) return;
  const Number& number = number_at({request.account, request.sequence_number});
  for (std::uint64_t epoch = 0; epoch <= rules().newest().epoch.value(); ++epoch) {
    client::Weight funded = faulty_weight(Epoch(epoch));
    for (const auto& [validator, balance] : number.balances)
      if (balance >= client::cost_of(rules(), request)) funded += committees_.weight(Epoch(epoch), validator);
    if (funded >= rules().in(Epoch(epoch)).committee.quorum()) return;
  }
  journal_.violation("funds", request.account.text(),
                     fmt::format("a wallet signs request {} of account {} before a quorum has reported the funds",
                                 request.sequence_number.value(), request.account.text()));
}

// When the client began its last read of the account, which asks each member of the committee. A client must read just
// before it signs, so a missing or stale read does not excuse it.
MonotonicTime RivalJudge::last_read(const Uid& account, Site client) {
  constexpr Duration read_age_max = std::chrono::seconds(1);
  MonotonicTime began = journal_.now();
  for (const auto& [validator, asked_at] : reads_[{account, client}])
    if (committees_.weight(rules().newest().epoch, validator) > 0) began = std::min(began, asked_at);
  return std::max(began, journal_.now() - read_age_max);
}

// Every quorum shows the wallet one of the votes of more than f weight, if they precede its last read.
void RivalJudge::check_no_rival(const Request& request, Number& number, MonotonicTime read_at) {
  const Epoch newest = rules().newest().epoch;
  if (!is_calm_ || faulty_weight(newest) > 0 || request.epoch != newest || amount_spent(request) == Amount(0)) return;
  client::Weight abandoned = 0;
  const Votes& votes = number.epochs[newest];
  for (const auto& [validator, hash] : votes.cast)
    if (must_complete(number, hash) && votes.cast_at.at(validator) <= read_at)
      abandoned += committees_.weight(newest, validator);
  if (abandoned > rules().newest().committee.faulty_max())
    journal_.violation(
        "rival", request.account.text(),
        fmt::format("a wallet signs a rival of an abandoned order of account {}", request.account.text()));
}

// Whether the request may have votes of more than f weight in some epoch. It then goes to all validators, of which some
// may still vote in an earlier one.
bool RivalJudge::has_claimed(const Number& number, const Hash& request) const {
  return std::ranges::any_of(number.epochs, [&](const auto& entry) {
    const auto& [epoch, votes] = entry;
    client::Weight won = faulty_weight(epoch);
    for (const auto& [validator, hash] : votes.cast)
      if (hash == request) won += committees_.weight(epoch, validator);
    return won > rules().in(epoch).committee.faulty_max();
  });
}

// The invariant of model/claim_model.h. A Byzantine validator may have voted for anything.
void RivalJudge::check_claim(std::size_t validator, const Request& request, const Votes& votes) {
  const Committee& committee = rules().in(request.epoch).committee;
  const Hash hash = hash_of(rules().id, request);
  const std::size_t first = shard_of(request.account).value() + request.sequence_number.value();
  client::Weight passed = 0;
  for (std::size_t i = 0; i < committee.size(); ++i) {
    const ValidatorIndex index(static_cast<std::uint16_t>((first + i) % committee.size()));
    const std::size_t other = committees_.member(request.epoch, index);
    if (other == validator) break;
    if (const auto vote = votes.cast.find(other);
        !byzantine_[other] && (vote == votes.cast.end() || vote->second != hash))
      passed += committee.find(index)->weight;
  }
  if (!votes.unclaimed && passed > committee.faulty_max())
    journal_.violation("claim", request.account.text(),
                       fmt::format("request {} of account {} gets a vote after missing votes of more than f weight",
                                   request.sequence_number.value(), request.account.text()));
}

client::Weight RivalJudge::faulty_weight(Epoch epoch) const {
  client::Weight weight = 0;
  for (const std::size_t validator : committees_.members(epoch))
    if (byzantine_[validator]) weight += committees_.weight(epoch, validator);
  return weight;
}

// Whether honest members can give a quorum to no request that the wallet can submit.
bool RivalJudge::is_blocked(const Number& number, const Request* own, bool by_bounds) const {
  const protocol::Network& newest = rules().newest();
  const auto found = number.epochs.find(newest.epoch);
  if (found == number.epochs.end()) return false;
  const Votes& votes = found->second;
  const Hash own_hash = own != nullptr ? hash_of(rules().id, *own) : Hash();
  Weights taken{{own_hash, 0}};
  client::Weight free = 0;
  for (const std::size_t validator : committees_.members(newest.epoch)) {
    const client::Weight weight = byzantine_[validator] ? 0 : committees_.weight(newest.epoch, validator);
    const auto bound = votes.bounds.find(validator);
    if (const auto vote = votes.cast.find(validator); vote != votes.cast.end())
      taken[vote->second] += weight;
    else if (!by_bounds || bound == votes.bounds.end() || bound->second.empty())
      free += weight;
    else if (bound->second.size() == 1)
      taken[bound->second.front()] += weight;
  }
  return std::ranges::none_of(taken, [&](const auto& entry) {
    const auto& [hash, weight] = entry;
    return weight + free >= newest.committee.quorum() &&
           (hash == own_hash || weight > newest.committee.faulty_max() || must_complete(number, hash) ||
            number.group_orders.contains(hash));
  });
}

// E5: even with the standings of all honest members, either of two requests may have been certified.
bool RivalJudge::is_undecidable(const Votes& votes, Epoch epoch) const {
  const Committee& committee = rules().in(epoch).committee;
  const client::Weight unknown = faulty_weight(epoch);
  Weights weights;
  for (const auto& [validator, hash] : votes.logged) weights[hash] += committees_.weight(epoch, validator);
  return std::ranges::count_if(weights, [&](const auto& entry) {
           return entry.second + unknown >= committee.quorum() - committee.faulty_max();
         }) > 1;
}

bool RivalJudge::excuses(const Uid& account, const Request* own) const {
  const auto chain = chains_.find(account);
  if (chain == chains_.end() || !chain->second.numbers.contains(chain->second.next)) return false;
  const Number& number = chain->second.numbers.at(chain->second.next);
  return std::ranges::any_of(number.epochs, [&](const auto& entry) {
    const auto& [epoch, votes] = entry;
    if (!votes.unclaimed && faulty_weight(epoch) == 0) return false;
    if (epoch == rules().newest().epoch) return is_blocked(number, own, false);
    return is_undecidable(votes, epoch) && is_blocked(number, own, true);
  });
}

void RivalJudge::check_swept(const std::function<bool(const Uid&)>& has_honest_owner) {
  const Epoch newest = rules().newest().epoch;
  const Epoch before(newest.value() - 1);
  if (faulty_weight(before) + faulty_weight(newest) > 0) return;  // a liar can make the sweep's claim yield
  for (auto& [account, chain] : chains_) {
    Number& number = chain.numbers[chain.next];
    const bool disclosed = std::ranges::any_of(number.epochs[before].cast, [&](const auto& vote) {
      return must_complete(number, vote.second) && committees_.weight(before, vote.first) > 0;
    });
    if (disclosed && number.epochs[newest].cast.empty() && has_honest_owner(account) && !excuses(account, nullptr))
      journal_.violation("sweep", account.text(),
                         fmt::format("the sweep leaves a disclosed order of account {} open", account.text()));
  }
}

}  // namespace zef::sim
