#include "measurements/https_wallets.h"

#include <fmt/core.h>

#include "demo/direct_orders.h"
#include "ledger/objects/parallel.h"
#include "protocol/batch_request.h"

namespace zef::measurements {

using namespace protocol;

namespace {

constexpr int refusals_max = 100;  // of one query, while the validator is overloaded

bool is_refusal(ByteView answer) { return answer.empty() || answer.front() == Answer(Refused{}).index(); }

// The votes of a quorum. All weights are 1.
template <class Expected>
Result<decltype(Certificate::votes)> votes_in(const std::vector<Bytes>& answers, const Committee& committee) {
  decltype(Certificate::votes) votes;
  for (const Bytes& answer : std::span(answers).first(static_cast<std::size_t>(committee.quorum()))) {
    auto decoded = codec::decode<Answer>(answer);
    auto* got = decoded ? std::get_if<Expected>(&*decoded) : nullptr;
    if (got == nullptr) return fail(ErrorKind::corrupt, "a validator's response to an order is no vote");
    if constexpr (std::is_same_v<Expected, Voted>)
      votes.emplace_back(got->vote.validator, std::move(got->vote.signature));
    else
      votes.emplace_back(got->validator, std::move(got->signature));
  }
  return votes;
}

}  // namespace

HttpsWallets::HttpsWallets(net::Loop& loop, const Network& network, const net::TlsContext& tls, Options options)
    : loop_(loop), network_(network), vote_batch_(options.vote_batch), wallets_(options.keys.accounts.size()) {
  for (Wallet& wallet : wallets_) {
    wallet.chain.head = *Hash::from(network.id.view());
    for (const net::Address& gateway : options.gateways) wallet.links.emplace_back(loop, tls, gateway);
  }
  if (options.keys.voters.empty())
    keys_ = std::move(options.keys.accounts);
  else
    made_.emplace(network, std::move(options.keys), vote_batch_);
}

Uid HttpsWallets::recipient_of(std::size_t wallet) const { return Uid::genesis((wallet + 1) % wallets_.size()); }

HttpsWallets::Prepared HttpsWallets::next_prepared(std::size_t wallet) {
  std::deque<Prepared>& prepared = wallets_[wallet].prepared;
  if (prepared.empty()) {
    const std::size_t first = wallet - wallet % vote_batch_;
    MadeTransfers::Part part = made_->next(first, std::min(vote_batch_, wallets_.size() - first));
    for (std::size_t i = 0; i < part.proofs.size(); ++i)
      wallets_[first + i].prepared.push_back(
          {std::move(part.attempts[i]), std::move(part.releases[i]), std::move(part.proofs[i])});
  }
  Prepared next = std::move(prepared.front());
  prepared.pop_front();
  return next;
}

Task<Result<Bytes>> HttpsWallets::ask(HttpsPoster& link, const Bytes& query) {
  for (int refusals = 0;; ++refusals) {
    ZEF_CO_TRY_ASSIGN(const auto& response, co_await link.post("/v1/queries", query));
    if (response.status == 200) co_return to_bytes(as_bytes(response.body));
    if (response.status != 503 || refusals == refusals_max)
      co_return fail(ErrorKind::refused, fmt::format("a gateway returned HTTP status {}", response.status));
    co_await sleep_for(loop_, std::chrono::milliseconds(100));
  }
}

Task<Result<std::vector<Bytes>>> HttpsWallets::ask_all(std::size_t wallet, const Bytes& query) {
  std::vector<HttpsPoster>& links = wallets_[wallet].links;
  return ledger::gather<Bytes>(loop_, links.size(), links.size(),
                               [this, &links, &query](std::size_t i) { return ask(links[i], query); });
}

Task<Result<Bytes>> HttpsWallets::ask_together(HttpsPoster& link, const std::vector<Bytes>& queries) {
  EncodedBatch batch;
  batch.items.assign(queries.begin(), queries.end());
  ZEF_CO_TRY_ASSIGN(const auto& response, co_await link.post("/v1/batch", codec::encode(batch)));
  EncodedBatch responses = codec::decode<EncodedBatch>(as_bytes(response.body)).value_or(EncodedBatch());
  responses.items.resize(queries.size());
  for (std::size_t i = 0; i < queries.size(); ++i)
    if (is_refusal(responses.items[i])) ZEF_CO_TRY_SET(responses.items[i], co_await ask(link, queries[i]));
  co_return Bytes(std::move(responses.items.back()));
}

Task<Result<std::vector<Bytes>>> HttpsWallets::ask_all_first(std::size_t wallet, Bytes query) {
  std::vector<Bytes> queries{codec::encode(Query(QueryAccount{recipient_of(wallet), {}}))};
  Wallet& payer = wallets_[wallet];
  queries.push_back(payer.unsent_proof.empty() ? codec::encode(Query(AskEpochs{Epoch(1)}))
                                               : std::exchange(payer.unsent_proof, {}));
  queries.push_back(std::move(query));
  std::vector<HttpsPoster>& links = wallets_[wallet].links;
  const auto from_gateway = [&](std::size_t i) { return ask_together(links[i], queries); };
  co_return co_await ledger::gather<Bytes>(loop_, links.size(), links.size(), from_gateway);
}

Task<Result<void>> HttpsWallets::finish(std::size_t wallet) {
  if (const Bytes proof = std::exchange(wallets_[wallet].unsent_proof, {}); !proof.empty())
    ZEF_CO_TRY(co_await ask_all(wallet, proof));
  co_return Result<void>();
}

Task<Result<void>> HttpsWallets::read(std::size_t wallet) {
  Bytes own = codec::encode(Query(QueryAccount{Uid::genesis(wallet), {}}));
  ZEF_CO_TRY(co_await ask_all_first(wallet, std::move(own)));
  co_return Result<void>();
}

Task<Result<void>> HttpsWallets::certify(std::size_t wallet) {
  if (!made_) co_return co_await certify_with_votes(wallet);
  Prepared payment = next_prepared(wallet);
  ZEF_CO_TRY(co_await ask_all_first(wallet, std::move(payment.attempt)));
  ZEF_CO_TRY(co_await ask_all(wallet, payment.release));
  wallets_[wallet].unsent_proof = std::move(payment.proof);
  co_return Result<void>();
}

Task<Result<void>> HttpsWallets::certify_with_votes(std::size_t wallet) {
  const Request request = wallets_[wallet].chain.pay(network_, Uid::genesis(wallet), recipient_of(wallet));
  Release release = demo::sign_attempt(network_, keys_[wallet], request);
  Bytes query = codec::encode(Query(SubmitAttempt{release.order, {}}));
  ZEF_CO_TRY_ASSIGN(const auto& prepared, co_await ask_all_first(wallet, query));
  ZEF_CO_TRY_SET(release.certificate.votes, votes_in<SignedRoundVote>(prepared, network_.committee));
  query = codec::encode(Query(SubmitRelease{std::move(release)}));
  ZEF_CO_TRY_ASSIGN(const auto& voted, co_await ask_all(wallet, query));
  Proof proof{request.account, {}, {Value{Confirm{request}}, {}}, {}};
  ZEF_CO_TRY_SET(proof.certificate.votes, votes_in<Voted>(voted, network_.committee));
  wallets_[wallet].unsent_proof = codec::encode(Query(SubmitProof{std::move(proof)}));
  co_return Result<void>();
}

}  // namespace zef::measurements
