#include "measurements/https_wallets.h"

#include <fmt/core.h>

#include "demo/direct_orders.h"
#include "ledger/parallel.h"
#include "protocol/batch_request.h"

namespace zef::measurements {

using namespace protocol;

namespace {

constexpr int refusals_max = 100;  // of one query, while the validator is overloaded

bool is_refusal(ByteView answer) { return answer.empty() || answer.front() == Answer(Refused{}).index(); }

Result<Bytes> proof_of(const std::vector<Bytes>& answers, std::size_t quorum) {
  Proof proof;
  for (const Bytes& answer : std::span(answers).first(quorum)) {
    auto decoded = codec::decode<Answer>(answer);
    auto* voted = decoded ? std::get_if<Voted>(&*decoded) : nullptr;
    if (voted == nullptr) return fail(ErrorKind::corrupt, "a validator's response to an order is no vote");
    proof.certificate.value = std::move(voted->vote.value);
    proof.certificate.votes.emplace_back(voted->vote.validator, std::move(voted->vote.signature));
  }
  proof.account = std::get<Confirm>(proof.certificate.value.kind).request.account;
  return codec::encode(Query(SubmitProof{std::move(proof)}));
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

HttpsWallets::Prepared HttpsWallets::next_payment(std::size_t wallet) {
  if (!made_) {
    const Request request = wallets_[wallet].chain.pay(network_, Uid::genesis(wallet), recipient_of(wallet));
    return {codec::encode(Query(SubmitOrder{demo::sign_order(network_, keys_[wallet], request)})), {}};
  }
  std::deque<Prepared>& prepared = wallets_[wallet].prepared;
  if (prepared.empty()) {
    const std::size_t first = wallet - wallet % vote_batch_;
    MadeTransfers::Part part = made_->next(first, std::min(vote_batch_, wallets_.size() - first));
    for (std::size_t i = 0; i < part.orders.size(); ++i)
      wallets_[first + i].prepared.push_back({std::move(part.orders[i]), std::move(part.proofs[i])});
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

Task<Result<bool>> HttpsWallets::read_from(HttpsPoster& link, const std::vector<Bytes>& queries) {
  EncodedBatch batch;
  batch.items.assign(queries.begin(), queries.end());
  ZEF_CO_TRY_ASSIGN(const auto& response, co_await link.post("/v1/batch", codec::encode(batch)));
  EncodedBatch responses = codec::decode<EncodedBatch>(as_bytes(response.body)).value_or(EncodedBatch());
  responses.items.resize(queries.size());
  for (std::size_t i = 0; i < queries.size(); ++i)
    if (is_refusal(responses.items[i])) ZEF_CO_TRY(co_await ask(link, queries[i]));
  co_return true;
}

Task<Result<void>> HttpsWallets::read(std::size_t wallet) {
  const std::vector<Bytes> queries{codec::encode(Query(AskEpochs{Epoch(1)})),
                                   codec::encode(Query(QueryAccount{recipient_of(wallet), {}})),
                                   codec::encode(Query(QueryAccount{Uid::genesis(wallet), {}}))};
  std::vector<HttpsPoster>& links = wallets_[wallet].links;
  const auto from_gateway = [&](std::size_t i) { return read_from(links[i], queries); };
  ZEF_CO_TRY(co_await ledger::gather<bool>(loop_, links.size(), links.size(), from_gateway));
  co_return Result<void>();
}

Task<Result<void>> HttpsWallets::pay(std::size_t wallet) {
  ZEF_CO_TRY(co_await read(wallet));
  Prepared payment = next_payment(wallet);
  ZEF_CO_TRY_ASSIGN(const auto& votes, co_await ask_all(wallet, payment.order));
  if (payment.proof.empty())  // all weights are 1
    ZEF_CO_TRY_SET(payment.proof, proof_of(votes, static_cast<std::size_t>(network_.committee.quorum())));
  ZEF_CO_TRY(co_await ask_all(wallet, payment.proof));
  co_return Result<void>();
}

}  // namespace zef::measurements
