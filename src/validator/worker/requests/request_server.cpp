#include "worker/requests/request_server.h"

#include <algorithm>

#include "base/log.h"
#include "base/mutant.h"
#include "base/overload.h"
#include "ledger/balancer_calls.h"
#include "ledger/blocked_refusal.h"
#include "protocol/log_facts.h"

namespace zef::worker {
namespace {

using namespace protocol;

constexpr std::uint32_t retry_after_ms = 50;
constexpr Duration slow_from = std::chrono::seconds(1);  // slower responses are logged
constexpr int effects_linger_ticks = 4;                  // under load, effects wait so many pacer delays for others

// A query about all shards cannot be answered while one of them is blocked.
Unavailable refusal_for_blocked(const ledger::BlockedShards& blocked) {
  return Unavailable{ledger::blocked_shard_refusal(blocked.begin()->second.message)};
}

}  // namespace

// ---- input

void RequestServer::on_client_call(Caller caller, ByteView body) {
  if (parts_.stopped) return;  // a fenced worker sends nothing
  const auto refuse = [&](Refusal why) { respond(caller, encoded_refusal(std::move(why))); };
  if (const auto addressee = ledger::decode_addressee(body)) {
    respond(caller, {});
    if (*addressee != parts_.self) clients_.finish(caller.connection);
    return;
  }
  if (!parts_.serving) return refuse(Unavailable{"this worker is starting"});
  if (releases_.size() >= options_.releases_max || log_->backlog_bytes() >= options_.backlog_bytes_max ||
      watermark_->is_overdue())
    return refuse(Overloaded{retry_after_ms});
  if (ledger::is_totals_call(body)) return sum_totals(caller, body);
  const Stage before = parts_.stages.enter(Stage::decode);
  auto query = codec::decode<Query>(body);
  if (auto* from_peer = query ? std::get_if<QueryAsPeer>(&*query) : nullptr) {
    caller.budget = peer_budgets_.find(from_peer->credential);
    query = plain(std::move(from_peer->query));
  }
  if (auto* shown = query ? std::get_if<ShowEpochs>(&*query) : nullptr) {
    scope_.spawn(respond_later(caller, parts_.epochs.take(std::move(*shown))));
  } else if (auto* owned = query ? std::get_if<QueryOwned>(&*query) : nullptr) {
    caller.asked = parts_.executor.now();
    if (!parts_.shards.blocked().empty())
      refuse(refusal_for_blocked(parts_.shards.blocked()));
    else if (const auto refused = listings_.ask(caller, std::move(*owned)))
      respond(caller, codec::encode(*refused));
  } else if (auto* changes = query ? std::get_if<QueryChanges>(&*query) : nullptr) {
    caller.asked = parts_.executor.now();
    changes_.ask(caller, std::move(*changes));
  } else if (auto* batch = query ? std::get_if<QueryBatch>(&*query) : nullptr) {
    batches_.ask(caller, std::move(*batch), body.size());
  } else if (auto* histories = query ? std::get_if<QueryHistories>(&*query) : nullptr) {
    history_.ask({caller, std::move(*histories)});  // it returns only what is durable, so it does not wait for the WAL
  } else if (query) {
    pacer_.add_query();
    caller.asked = pacer_.gathering_since();
    tick_->add(caller, std::move(*query));
  }
  parts_.stages.enter(before);
  if (!query) refuse(Malformed{std::string(to_string(query.error()))});
}

void RequestServer::sum_totals(Caller caller, ByteView call) {
  if (!parts_.shards.blocked().empty())
    return respond(caller, encoded_refusal(refusal_for_blocked(parts_.shards.blocked())));
  if (!std::ranges::equal(call,
                          ledger::encode_totals_call([this](ShardId id) { return parts_.shards.find(id) != nullptr; })))
    return respond(caller, encoded_refusal(Moved{}));
  caller.asked = parts_.executor.now();
  tick_->answer_totals(caller);
  release();
}

Task<> RequestServer::respond_later(Caller caller, Task<Answer> task) {
  const Answer answer = co_await std::move(task);
  if (!parts_.stopped) respond(caller, codec::encode(answer));
}

void RequestServer::on_peer_call(Caller caller, ByteView body) {
  if (parts_.stopped) return;
  const Stage before = parts_.stages.enter(Stage::decode);
  auto request = codec::decode<PeerRequest>(body);
  parts_.stages.enter(before);
  if (!request) {
    log::error("worker", "cannot decode a message on the internal port: {}", to_string(request.error()));
    return respond_to_peer(caller, codec::encode(DeliveryResults{}));
  }
  auto* effects = std::get_if<DeliverEffects>(&*request);
  if (effects == nullptr) return handlers_.on_command(caller, std::move(*request));
  if (!parts_.serving) return respond_to_peer(caller, codec::encode(DeliveryResults{}));
  for (const shard::EffectBatch& batch : effects->batches) pacer_.add_effects(batch.effects.size());
  tick_->add(caller, std::move(*effects));
}

void RequestServer::on_delivery_result(DeliveryResult result) {
  if (delivery_.holds_up_effects(result))
    pacer_.add_effects(1);
  else
    pacer_.add_acknowledgement();
  tick_->add_result(std::move(result));
}

void RequestServer::commit(ServedShard& owned, std::vector<shard::Record> records) {
  tick_->commit(owned, std::move(records));
  schedule_tick();
}

void RequestServer::send_fee_totals() {
  tick_->add_fee_totals();
  schedule_tick();
}

// ---- the tick

void RequestServer::run_tick() {
  if (parts_.stopped || !tick_ || tick_->empty()) return;
  tick_->run(parts_.executor.now());
  if (tick_->take_stale_route()) parts_.directory.refresh_soon();
  release();  // what needed no record may leave at once
  if (!tick_->empty()) schedule_tick();
}

// ---- output

void RequestServer::release() {
  if (parts_.stopped) return;
  const Stage before = parts_.stages.enter(Stage::send);
  slow_if_before_ = log::enabled(log::Level::debug) ? MonotonicTime::max() : parts_.executor.now() - slow_from;
  const ledger::RecordNumber releasable = watermark_->releasable();
  releases_.release(releasable, [this](Release item) { leave(item); });
  parts_.stages.enter(before);
}

void RequestServer::leave(Release& item) {
  std::visit(Overload{[this](ClientAnswer& answer) {
                        if (answer.caller.asked < slow_if_before_) [[unlikely]]
                          log_response(answer);
                        respond(answer.caller, answer.body);
                      },
                      [this](PeerAnswer& answer) { respond_to_peer(answer.caller, answer.body); },
                      [this](EffectsOut& out) { delivery_.leave(out, effects_linger_ticks * pacer_.delay()); },
                      [this](HistoryRead& read) {
                        ZEF_CHECK(read.end <= log_->confirmed());  // R7: a page reveals records too
                        history_.ask(std::move(read));
                      }},
             item);
}

void RequestServer::respond(Caller caller, ByteView body) {
  if (caller.part != 0) [[unlikely]]
    return batches_.collect(caller, body);
  clients_.respond(caller.connection, caller.request_id, body);
}

void RequestServer::respond_when_durable(Caller caller, const Answer& answer) {
  if (parts_.stopped) return;
  Bytes body = codec::encode(answer);
  if (!releases_.has_space_for(body.size())) body = encoded_refusal(Overloaded{retry_after_ms});
  releases_.push(log_->appended(), ClientAnswer{caller, std::move(body)});
  release();
}

void RequestServer::sign_and_respond(Caller caller, ConfirmedAnswer answer) {
  if (const auto* page = std::get_if<ChangesPage>(&answer); page != nullptr && mutant("changes_before_wal"))
    return respond(caller, codec::encode(Answer(ChangesPages{{SignedChangesPage{*page, {}}}})));
  tick_->add(caller, std::move(answer));
  schedule_tick();
}

// Logs a response, its latency and the newest durable slot. Refusals name no account, so the balancer logs them.
void RequestServer::log_response(const ClientAnswer& answer) {
  constexpr std::string_view slow = "slow answer";
  const Duration time = parts_.executor.now() - answer.caller.asked;
  const bool debug = log::enabled(log::Level::debug);
  if (!debug && slow_answers_.only_counts(slow)) return slow_answers_.write(log::Level::info, slow, {});
  const auto decoded = codec::decode<Answer>(answer.body);
  if (!decoded || std::holds_alternative<Refused>(*decoded)) return;
  LogFacts facts = facts_of_answer(parts_.network.id, *decoded);
  facts.emplace_back("answer", name_of(*decoded));
  facts.emplace_back("ms", static_cast<std::uint64_t>(time / std::chrono::milliseconds(1)));
  if (const ledger::Slot slots = log_->slots_confirmed(); slots > 0) facts.emplace_back("slot", slots - 1);
  if (debug) return log::write(log::Level::debug, "worker", "answered", facts);
  slow_answers_.write(log::Level::info, slow, std::move(facts));
}

// ---- wiring

RequestServer::RequestServer(Parts parts, Handlers handlers, Options options)
    : parts_(parts),
      handlers_(std::move(handlers)),
      options_(options),
      pacer_(parts_.executor,
             {.unanswered = [this] { return std::max(clients_.outstanding(), waiters_.size()) - waiters_.size(); },
              .tick = [this] { run_tick(); }},
             options_.pacing),
      delivery_({.executor = delivery_executor_,
                 .transport = parts_.internal_transport,
                 .directory = parts_.directory,
                 .network = parts_.network,
                 .shards = parts_.shards,
                 .releases = releases_},
                {.on_work = [this] { schedule_tick(); },
                 .on_result = [this](DeliveryResult result) { on_delivery_result(std::move(result)); }},
                options_.delivery),
      clients_(parts_.executor, parts_.client_transport, client_handlers(), options_.server),
      internals_(
          parts_.executor, parts_.internal_transport,
          {.on_call = [this](net::ConnectionId c, std::uint64_t id, ByteView body) { on_peer_call({c, id}, body); }}) {}

void RequestServer::open(ValidatorIndex validator, ledger::Wal& log, ledger::WatermarkWriter& watermark) {
  ZEF_CHECK(!tick_);  // record numbers in the release queue belong to one WAL
  log_ = &log;
  watermark_ = &watermark;
  log.on_confirmed([this](ledger::RecordNumber) {
    handlers_.on_confirmed();
    tick_->sign_held();
    release();
  });
  const auto compare = [this](std::shared_ptr<const Proof> proof) {
    equivocation_.compare(std::move(proof), log_->appended());
  };
  const auto report = [this](Caller caller, QueryReport query, std::uint64_t shard_epoch) {
    scope_.spawn(respond_later(caller, parts_.reports.respond(query, shard_epoch)));
  };
  const auto contacts = [this](Caller caller, QueryContacts query, std::uint64_t shard_epoch) {
    scope_.spawn(respond_later(caller, parts_.contacts.respond(std::move(query), shard_epoch)));
  };
  tick_ = std::make_unique<Tick>(Tick::Parts{.executor = parts_.executor,
                                             .network = parts_.network,
                                             .validator = validator,
                                             .key = parts_.key,
                                             .caches = parts_.caches,
                                             .shards = parts_.shards,
                                             .log = log,
                                             .releases = releases_,
                                             .delivery = delivery_,
                                             .stages = parts_.stages,
                                             .lost_votes = parts_.lost_votes,
                                             .format = parts_.format,
                                             .epochs = parts_.epochs,
                                             .cold = cold_,
                                             .listings = listings_,
                                             .waiters = waiters_,
                                             .is_full = handlers_.is_full,
                                             .on_rows_read = [this] { pacer_.add_effects(1); },
                                             .on_forgotten = compare,
                                             .on_report = report,
                                             .on_contacts = contacts,
                                             .on_signed_late = [this] { release(); },
                                             .signing_period = options_.signing_period,
                                             .key_in_process = options_.key_in_process});
}

void RequestServer::stop_waiting() {
  pacer_.stop_waiting();
  waiters_.stop();
}

const Tick::Metrics& RequestServer::ticks() const {
  static constexpr Tick::Metrics none;
  return tick_ ? tick_->metrics() : none;
}

net::RpcServer::Handlers RequestServer::client_handlers() {
  return {.on_call = [this](net::ConnectionId c, std::uint64_t id, ByteView body) { on_client_call({c, id}, body); },
          .on_closed = [this](net::ConnectionId) { history_.on_drained(); },
          .on_drained = [this](net::ConnectionId) { history_.on_drained(); },
          .refusal_body = ledger::transport_refusal};
}

EquivocationChecker::Parts RequestServer::equivocation_parts() {
  const auto add_evidence = [this](std::shared_ptr<const Proof> proof, SequenceNumber at) {
    tick_->add_evidence(std::move(proof), at);
    schedule_tick();
  };
  return {.executor = parts_.executor,
          .books = parts_.books,
          .network = parts_.network,
          .shards = parts_.shards,
          .on_equivocation = add_evidence};
}

HistoryQueue::Parts RequestServer::history_parts() {
  const auto answer = [this](Caller caller, const Answer& response) {
    const Bytes body = codec::encode(response);
    if (!parts_.stopped) respond(caller, body);
    return body.size();
  };
  const auto unsent_bytes = [this](net::ConnectionId connection) { return clients_.unsent_bytes(connection); };
  return {.executor = parts_.executor,
          .books = parts_.books,
          .network = parts_.network.id,
          .shards = parts_.shards,
          .budget = bulk_,
          .answer = answer,
          .unsent_bytes = unsent_bytes,
          .sign = std::bind_front(&RequestServer::sign_and_respond, this),
          .durable = [this] { return watermark_->releasable(); }};
}

Batches::Parts RequestServer::batch_parts() {
  return {.reader = parts_.tables,
          .shards = parts_.shards,
          .budget = bulk_,
          .add =
              [this](Caller caller, Query query, bool follows) {
                tick_->add(caller, std::move(query), follows);
                schedule_tick();
              },
          .respond =
              [this](Caller caller, ByteView body) {
                if (!parts_.stopped) respond(caller, body);
              },
          .admits_proofs = handlers_.admits_proofs};
}

}  // namespace zef::worker
