#include "signer/gate.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "crypto/batch_signer.h"
#include "crypto/verify.h"
#include "ledger/anchor/ballot_store.h"
#include "ledger/external_key.h"
#include "ledger/map/map_objects.h"
#include "ledger/pool.h"

namespace zef::signer {
namespace {

// Beyond this number, idle workers are forgotten.
constexpr std::size_t workers_max = 4096;
constexpr Duration probe_period = std::chrono::seconds(1);  // for all callers together
constexpr Duration key_watch_period = std::chrono::seconds(1);

}  // namespace

Gate::Gate(const Parts& parts, Options options)
    : parts_(parts),
      options_(std::move(options)),
      allowed_(parts.network),
      digest_(parts.executor, "signer"),
      server_(parts.executor, parts.transport,
              {.on_call =
                   [this](net::ConnectionId connection, std::uint64_t id, ByteView body) {
                     auto request = codec::decode<SignerRequest>(body);
                     scope_.spawn(serve({connection, id, server_.peer_name(connection)},
                                        request ? std::optional(std::move(*request)) : std::nullopt));
                   }},
              {.limits = {.frame_bytes_max = 1U << 16}, .connections_max = 1024, .calls_per_connection_max = 16}) {}

Result<net::Address> Gate::start() {
  scope_.spawn(watch_key());
  return server_.listen(options_.address);
}

Task<> Gate::serve(Caller caller, std::optional<SignerRequest> request) {
  Result<SignerResponse> answer;
  if (request)
    answer = co_await std::visit([&](const auto& what) { return handle(what, caller.name); }, *request);
  else
    answer = co_await refuse(caller.name, {ErrorKind::refused, "unknown request type"});
  if (!answer) {
    const NotSigned no{.why = answer.error().message, .for_now = answer.error().kind != ErrorKind::refused};
    answer = !request || std::holds_alternative<Sign>(*request) ? SignerResponse(no) : SignerResponse(Declined{no});
  }
  server_.respond(caller.connection, caller.request_id, codec::encode(*answer));
}

Task<Result<SignerResponse>> Gate::handle(const AskKey& /*request*/, const std::string& /*name*/) {
  co_return KeyInfo{parts_.key.public_key()};
}

Task<Result<SignerResponse>> Gate::handle(const AskApprovers& /*request*/, const std::string& /*name*/) {
  co_return Approvers{options_.approvers.size()};
}

Task<Result<SignerResponse>> Gate::handle(const Sign& request, const std::string& name) {
  if (!allowed_.contains(request.message))
    co_return co_await refuse(
        name, {ErrorKind::refused, "the message is neither a batch root nor a public head of this network"});
  if (allowed_.is_root(request.message))
    co_return co_await refuse(
        name, {ErrorKind::refused, "the batch root is opaque, and could be a vote on an epoch: upgrade this worker"});
  ZEF_CO_TRY_ASSIGN(const auto& signature,
                    co_await sign_for(request.worker, name, to_bytes(ByteView(request.message))));
  co_return Signed{signature};
}

Task<Result<SignerResponse>> Gate::handle(const SignNode& request, const std::string& name) {
  Bytes message = ledger::node_message(protocol::batch_root_prefix(parts_.network), request.left, request.right);
  ZEF_CO_TRY_ASSIGN(const auto& signature, co_await sign_for(request.worker, name, std::move(message)));
  co_return SignedNode{signature, terms()};
}

Task<Result<SignerResponse>> Gate::handle(const AskTerms& request, const std::string& name) {
  if (auto checked = co_await check(request.worker, name); !checked)
    co_return co_await refuse(name, std::move(checked.error()));
  ZEF_CO_TRY(co_await ledger::check_key(parts_.key));
  co_return terms();
}

Task<Result<SignerResponse>> Gate::handle(const Probe& request, const std::string& /*name*/) {
  const MonotonicTime now = parts_.executor.now();
  const Duration wait = std::max(next_probe_, now) - now;
  if (wait > probe_period) co_return fail(ErrorKind::unavailable, "too many test signatures are waiting: retry");
  next_probe_ = now + wait + probe_period;
  if (wait > Duration::zero()) co_await sleep_for(parts_.executor, wait);
  // The caller would give up on a key that hangs before it learnt the cause.
  ZEF_CO_TRY(co_await ledger::check_key(parts_.key));
  ZEF_CO_TRY_ASSIGN(const auto& signature, co_await use_key(ledger::probe_message(parts_.network, request.nonce)));
  co_return Signed{signature};
}

Task<Result<SignerResponse>> Gate::handle(const SignBallot& request, const std::string& name) {
  const crypto::PublicKey& key = parts_.key.public_key();
  if (std::ranges::find(options_.approvers, request.approver) == options_.approvers.end())
    co_return co_await refuse(
        name, {ErrorKind::refused, fmt::format("the key {} is not among the signer's --approver keys: approve again, "
                                               "with one of those as --approver-key",
                                               request.approver.hex())});
  if (!crypto::verify(request.approver, permission_message(parts_.network, key, request.leaf), request.permission))
    co_return co_await refuse(
        name, {ErrorKind::refused, "the approver's signature is not valid: check that --genesis is the signer's"});
  if (!request.leaf) co_return KeyInfo{key};
  if (auto recorded = co_await check_ballot(*request.leaf); !recorded)
    co_return co_await refuse(name, std::move(recorded.error()));
  Bytes message = crypto::root_message(protocol::batch_root_prefix(parts_.network), *request.leaf);
  ZEF_CO_TRY_ASSIGN(const auto& signature, co_await use_key(std::move(message)));
  ++ballots_;
  log::info("signer", "signed a vote on an epoch for the approver {}", request.approver.hex());
  co_return Signed{signature};
}

// E2: the ballot is stored before the vote leaves, so the signer signs no vote that the ballot does not record.
Task<Result<void>> Gate::check_ballot(crypto::Hash leaf) {
  if (options_.store_id) ZEF_CO_TRY(co_await ledger::check_store_id(parts_.store, *options_.store_id));
  ZEF_CO_TRY_ASSIGN(const auto& ballot, co_await ledger::read_ballot(parts_.store));
  const auto is_leaf = [&](const auto& vote) { return protocol::signing_leaf(parts_.network, vote) == leaf; };
  if (ballot.approved && is_leaf(protocol::Approve{ballot.round, *ballot.approved})) co_return Result<void>{};
  if (ballot.lock && ballot.lock->what.round == ballot.round &&
      is_leaf(protocol::Adopt{ballot.round, ballot.lock->what.next}))
    co_return Result<void>{};
  co_return fail(ErrorKind::refused, "the signer's store does not record this vote: check that --store names it");
}

Task<Result<crypto::Signature>> Gate::sign_for(ledger::WorkerId id, const std::string& name, Bytes message) {
  if (auto checked = co_await check(id, name); !checked) co_return co_await refuse(name, std::move(checked.error()));
  const MonotonicTime now = parts_.executor.now();
  Worker& worker = workers_.at(id);
  const MonotonicTime turn = std::max(worker.next, now);
  worker.next = turn + Duration(std::chrono::seconds(1)) / options_.signatures_per_second_max;
  if (turn > now) co_await sleep_for(parts_.executor, turn - now);
  auto signature = co_await use_key(std::move(message));
  if (signature) ++signatures_[name];
  co_return signature;
}

Task<Result<crypto::Signature>> Gate::use_key(Bytes message) {
  auto signature = co_await from_callback<Result<crypto::Signature>>(
      [&](auto done) { parts_.key.request(message, std::move(done)); });
  if (!signature) digest_.warning("cannot sign", {{"why", signature.error().message}});
  co_return signature;
}

Gate::Metrics Gate::metrics() const {
  Metrics now{key_error_.empty(), 0, refusals_, ballots_, ledger::billed_signatures(parts_.key)};
  for (const auto& [name, count] : signatures_) now.signatures += count;
  return now;
}

SigningTerms Gate::terms() {
  const auto us = [](Duration time) { return static_cast<std::uint32_t>(time / std::chrono::microseconds(1)); };
  const ledger::SigningPace pace = ledger::pace_of(parts_.key);
  const std::uint64_t billed = ledger::billed_signatures(parts_.key);
  const Duration own = Duration(std::chrono::seconds(1)) / options_.signatures_per_second_max;
  return {us(std::max(pace.period, own)), us(pace.free_period), billed - std::exchange(billed_reported_, billed)};
}

Task<> Gate::watch_key() {
  for (;; co_await sleep_for(parts_.executor, key_watch_period)) {
    const auto usable = co_await ledger::check_key(parts_.key);
    if (!usable && key_error_.empty()) log::error("signer", "the key cannot sign: {}", usable.error().message);
    if (usable && !key_error_.empty()) log::info("signer", "the key signs again");
    key_error_ = usable ? "" : usable.error().message;
  }
}

Task<Result<void>> Gate::check(ledger::WorkerId id, const std::string& name) {
  const auto known = workers_.find(id);
  const Duration age =
      known != workers_.end() && known->second.at ? parts_.executor.now() - *known->second.at : Duration::max();
  if (age > options_.trust_max) {
    ZEF_CO_TRY(co_await refresh(id));
  } else if (age > options_.poll_period && !std::exchange(known->second.refreshing, true)) {
    scope_.spawn(refresh_in_background(id));
  }
  const auto worker = workers_.find(id);
  const bool of_pool =
      worker != workers_.end() && name == ledger::pool_certificate && ledger::is_pool_worker(worker->second.name);
  if (of_pool && !options_.pool)
    co_return fail(ErrorKind::refused,
                   fmt::format("worker {} belongs to a pool: start the signer with --pool", worker->second.name));
  if (worker == workers_.end() || (worker->second.name != name && !of_pool))
    co_return fail(ErrorKind::refused, fmt::format("the store has no worker with this id and the name {}", name));
  if (!worker->second.active)
    co_return fail(ErrorKind::refused,
                   fmt::format("the WAL of worker {} is sealed: another worker has taken over", worker->second.name));
  co_return Result<void>{};
}

Task<Result<void>> Gate::refresh(ledger::WorkerId id) {
  const MonotonicTime asked = parts_.executor.now();
  const auto head = co_await ledger::read_head(parts_.store, id);
  if (!head && head.error().kind != ErrorKind::not_found && head.error().kind != ErrorKind::corrupt)
    co_return fail(ErrorKind::unavailable, head.error().message);
  if (!head) {
    workers_.erase(id);
    co_return Result<void>{};
  }
  // After the head: an emptied store never gets this id back, so that head was in the right store.
  if (options_.store_id && !workers_.contains(id))
    if (auto same = co_await ledger::check_store_id(parts_.store, *options_.store_id); !same)
      co_return fail(same.error().kind == ErrorKind::refused ? ErrorKind::refused : ErrorKind::unavailable,
                     same.error().message);
  if (workers_.size() >= workers_max && !workers_.contains(id))
    std::erase_if(workers_, [&](const auto& one) { return one.second.at < asked - options_.trust_max; });
  Worker& worker = workers_[id];
  worker.name = head->value.name;
  worker.active = std::holds_alternative<ledger::Active>(head->value.state);
  worker.at = asked;
  co_return Result<void>{};
}

Task<> Gate::refresh_in_background(ledger::WorkerId id) {
  const auto looked = co_await refresh(id);
  if (!looked) digest_.warning("cannot check whether a worker is sealed", {{"why", looked.error().message}});
  if (const auto worker = workers_.find(id); worker != workers_.end()) worker->second.refreshing = false;
}

Task<std::unexpected<Error>> Gate::refuse(const std::string& name, Error why) {
  ++refusals_;
  digest_.warning("refused to sign", {{"for", name}, {"why", why.message}});
  co_await sleep_for(parts_.executor, options_.refusal_delay);
  co_return std::unexpected(std::move(why));
}

}  // namespace zef::signer
