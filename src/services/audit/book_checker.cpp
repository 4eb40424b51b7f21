#include "audit/book_checker.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/keyed_hash.h"
#include "base/overload.h"
#include "protocol/effects.h"
#include "protocol/votes.h"

namespace zef::audit {

using namespace protocol;

namespace {

constexpr std::size_t queued_requests_max = 2048;
constexpr std::size_t queued_bytes_max = 512U << 10;

}  // namespace

View& Reading::view_in(AccountRecord& record) const {
  const auto found = std::ranges::find(record.views, source.replay.id, &View::source);
  if (found != record.views.end()) return *found;
  ++source.replay.last.counts.accounts;
  return record.views.emplace_back(View{.source = source.replay.id});
}

RuleResult<VerifiedProof> take_proof_of(const Uid& account, VerificationBatch& batch, std::size_t index) {
  auto verified = batch.take_proof(index);
  if (!verified || verified->proof().account == account) return verified;
  return std::unexpected(InvalidCertificate{"the certificate belongs to account " + verified->proof().account.text()});
}

std::string why_invalid(const Refusal& refusal) {
  if (std::holds_alternative<WrongEpoch>(refusal)) return "the certificate is of an epoch that no source publishes";
  const auto* invalid = std::get_if<InvalidCertificate>(&refusal);
  return invalid != nullptr ? invalid->why : describe(refusal);
}

BookChecker::BookChecker(const Reading& reading, const books::Index& index, Scan scan)
    : reading_(reading), index_(index), scan_(scan) {}

void BookChecker::add(books::BlockParser& parser) {
  if (queued_account_ != parser.account()) {
    queued_account_ = parser.account();
    steps_.emplace_back(AccountKey{parser.shard(), parser.account()});
    ++queued_requests_;
  }
  if (const auto* certified = std::get_if<books::Certified>(&parser.entry())) {
    Proof proof = books::proof_of(work_.network.id, parser.account(), *certified);
    queued_requests_ += proof.earlier.size() + 1;
    steps_.emplace_back(batch_.add(std::move(proof)));
  } else if (auto* credit = std::get_if<books::NumberedCredit>(&parser.entry())) {
    steps_.emplace_back(std::move(*credit));
  } else {
    ++outcome_.evidence[slot_of(parser.shard())];
  }
  queued_bytes_ += parser.entry_bytes();
  if (queued_requests_ >= queued_requests_max || queued_bytes_ >= queued_bytes_max) flush();
}

void BookChecker::flush() {
  batch_.run();
  for (const Step& step : steps_)
    std::visit(Overload{[this](const AccountKey& key) { begin_account(key); },
                        [this](std::size_t proof) { check_proof(proof); },
                        [this](const books::NumberedCredit& credit) { check_credit(credit); }},
               step);
  batch_.clear();
  steps_.clear();
  queued_requests_ = queued_bytes_ = 0;
}

BookChecker::Outcome BookChecker::finish() {
  flush();
  if (std::exchange(view_, nullptr) != nullptr) work_.accounts.store(record_);
  return outcome_;
}

void BookChecker::blame(std::string_view rule, std::string what) {
  reading_.source.faults.add({reading_.certified.path_of(books::book_key(index_.hash())), record_.key.account.text(),
                              std::string(rule), std::move(what)});
  broken_ = true;
}

void BookChecker::begin_account(const AccountKey& key) {
  if (view_ != nullptr) work_.accounts.store(record_);
  record_ = work_.accounts.load(key);
  view_ = &reading_.view_in(record_);
  broken_ = false;
  last_credit_.reset();
  if (std::exchange(view_->scan, scan_.id) != scan_.id) view_->scanned = {};
  // Readers of single accounts rely on the filter.
  if (!index_.may_contain(key.account)) blame("book", "the book's Bloom filter omits the account");
}

// Whether all entries before this one were read.
bool BookChecker::follows(std::uint64_t Counters::* kind, std::uint64_t number) {
  const std::uint64_t known = view_->counters().*kind;
  const std::uint64_t reached = scan_.from_start ? view_->scanned.*kind : known;
  if (number <= reached) return true;
  outcome_.has_gap = true;
  if (scan_.last_attempt)
    blame(reached < known ? "back" : "missing",
          fmt::format("{} {} to {} are missing from the earlier books",
                      kind == &Counters::requests ? "requests" : "credits", reached, number - 1));
  return false;
}

// Before a new entry is added to the view.
void BookChecker::count(std::uint64_t Counters::* kind, std::uint64_t number) {
  if (number < view_->scanned.*kind) return;
  view_->scanned.*kind = number + 1;
  SipHash hash({work_.header.digest_key.first, work_.header.digest_key.second});
  for (const std::uint64_t part : record_.key.account.parts()) hash.add(part);
  hash.add(number << 1 | (kind == &Counters::requests ? 1 : 0));
  const std::uint64_t fingerprint = hash.finish();
  const ShardId shard = record_.key.shard;
  const bool is_new = number == view_->counters().*kind;
  if (is_new || (scan_.restated & bit_of(shard)) != 0) outcome_.counted[slot_of(shard)] += fingerprint;
  if (!is_new) return;
  outcome_.added[slot_of(shard)] += fingerprint;
  view_->note_change(reading_.head());
}

void BookChecker::count_votes(const Certificate& certificate) {
  const Epoch epoch = epoch_of(certificate.value);
  if (replay_.votes.size() <= epoch.value()) replay_.votes.resize(epoch.value() + 1);
  Votes& votes = replay_.votes[epoch.value()];
  votes.by_validator.resize(work_.network.in(epoch).committee.size());
  ++votes.certificates;
  ++replay_.last.counts.certificates;
  for (const auto& [validator, signature] : certificate.votes) ++votes.by_validator[validator.value()];
}

void BookChecker::check_proof(std::size_t index) {
  const auto verified = take_proof_of(record_.key.account, batch_, index);
  if (broken_) return;
  if (!verified && reading_.unreadable_epoch && std::holds_alternative<WrongEpoch>(verified.error())) {
    outcome_.needs_epoch = broken_ = true;
    return;
  }
  if (!verified) return blame("certificate", why_invalid(verified.error()));
  if (!follows(&Counters::requests, verified->requests().front().request->sequence_number.value())) return;
  const std::uint64_t before = view_->requests;
  for (const Item& item : verified->requests())
    if (!broken_) check_request(item);
  if (view_->requests > before) count_votes(verified->proof().certificate);
}

void BookChecker::report_equivocation(const Item& item, const Fact& known) {
  const std::uint64_t number = item.request->sequence_number.value();
  const auto other = std::ranges::find(work_.sources, known.source, [](const SourceState& it) { return it.chain.id; });
  if (number < view_->requests || other == work_.sources.end() || &*other == &reading_.source)
    return blame("twice", fmt::format("two different certified requests have the number {}", number));
  blame("differ", fmt::format("request {} is {} here, and {} at {}", number, item.hash.hex(), known.after.head.hex(),
                              other->url));
}

void BookChecker::check_request(const Item& item) {
  const Request& request = *item.request;
  const std::uint64_t number = request.sequence_number.value();
  if (number < record_.facts.size)
    if (const Fact& known = work_.accounts.fact(record_, number); known.after.head != item.hash)
      return report_equivocation(item, known);
  if (number < view_->requests) return count(&Counters::requests, number);

  const std::vector<Delivery> deliveries = deliveries_of(request, item.hash);
  if (number == record_.facts.size)
    if (auto problem = work_.ledger.append(record_, item, deliveries, reading_.source.chain.id))
      return blame(problem->rule, std::move(problem->what));
  count(&Counters::requests, number);
  ++view_->requests;
  ++replay_.last.counts.requests;
  replay_.fees.add(request.epoch, fee_of(work_.network, request).value());
  if (number == 0 && request.account.depth() > 1)
    work_.claims.add({.kind = Claim::Kind::opened,
                      .source = replay_.id,
                      .since = reading_.head(),
                      .account = request.account,
                      .origin = request.previous});
  for (const Delivery& delivery : deliveries)
    if (delivery.amount && !work_.only)
      work_.claims.add_credit(Claim::Kind::sent, replay_.id, reading_.head(), delivery.recipient,
                              {request.account, request.sequence_number, *delivery.amount});
}

void BookChecker::check_credit(const books::NumberedCredit& entry) {
  const auto& [arrival, credit] = entry;
  const AccountKey& key = record_.key;
  if (broken_ || !follows(&Counters::credits, arrival)) return;
  if (arrival < view_->receipts.size) {
    if (work_.accounts.receipt(key, *view_, arrival).credit == credit) return count(&Counters::credits, arrival);
    return blame("credit", fmt::format("credit {} is published twice with different contents", arrival));
  }
  // Other repetitions are found by the review, after they have taken disk space.
  if (std::exchange(last_credit_, credit) == credit)
    return blame("credit", fmt::format("request {} of {} is credited for the second time",
                                       credit.sequence_number.value(), credit.sender.text()));
  if (credit.amount.value() > work_.supply)
    return blame("supply",
                 fmt::format("credit {} is {}, which exceeds the total supply", arrival, credit.amount.value()));
  count(&Counters::credits, arrival);
  work_.accounts.append(key, *view_, credit);
  ++replay_.last.counts.credits;
  if (credit.sequence_number.value() == key.account.parts().back() && credit.sender == key.account.parent())
    view_->funded_by = arrival + 1;
  work_.claims.add_credit(Claim::Kind::received, replay_.id, reading_.head(), key, credit);
}

}  // namespace zef::audit
