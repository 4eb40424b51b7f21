// The word of today's validators for a certificate by some that have left (docs/epochs.md, E11).
#include "client/quorum_impl.h"
#include "protocol/votes.h"

namespace zef::client {

struct TestimonyHunt {
  TestimonyHunt(Executor& executor, Testimony wanted) : testimony(std::move(wanted)), done(executor) {}
  struct Committee {
    std::map<ValidatorIndex, BatchSignature> signatures;
    Weight weight = 0;
  };
  Testimony testimony;
  std::map<Epoch, Committee> committees;
  std::optional<Testimonies> enough;
  Weight denying = 0;  // of the newest committee
  std::size_t running = 0;
  Event done;
};

Task<void> QuorumDriver::Impl::ask_testimony(std::shared_ptr<TestimonyHunt> hunt, ValidatorConnection& validator) {
  const Testimony& wanted = hunt->testimony;
  const MonotonicTime deadline = executor.now() + options.query_time_max;
  Backoff delays = backoff();
  while (!hunt->enough && !past(deadline)) {
    const auto answer = co_await validator.ask(AskTestimony{wanted.account, wanted.sequence_number}, until(deadline));
    if (!answer) break;
    if (const auto* refused = std::get_if<Refused>(&*answer); refused != nullptr && is_transient(refused->why)) {
      co_await sleep_for(executor, std::min(std::max(delays.take(rng), asked_delay(refused->why)), until(deadline)));
      continue;
    }
    const auto* said = std::get_if<SignedTestimony>(&*answer);
    if (said == nullptr ||
        !verify_signed(network, caches.validators, validator.info().public_key, wanted, said->signature)) {
      if (following == nullptr) hunt->denying += validator.weight();
      break;
    }
    TestimonyHunt::Committee& ours = hunt->committees[network.epoch];
    ours.signatures.emplace(validator.index(), said->signature);
    ours.weight += validator.weight();
    if (ours.weight > network.committee.faulty_max() && !hunt->enough) {
      hunt->enough = Testimonies{.epoch = network.epoch, .signatures = {}};
      hunt->enough->signatures.assign(ours.signatures.begin(), ours.signatures.end());
    }
    break;
  }
  if (--hunt->running == 0 || hunt->enough) hunt->done.set();
}

// The committee before is asked too, if its word counts: too many of this one may be new.
Task<Outcome<Testimonies>> QuorumDriver::Impl::gather_testimonies(std::shared_ptr<const Proof> proof, Epoch from) {
  const auto requests = requests_of(network, *proof);
  if (!requests) co_return failed(FailureKind::invalid, describe(requests.error()), requests.error());
  const auto hunt = std::make_shared<TestimonyHunt>(
      executor, Testimony{proof->account, requests->back().request->sequence_number, requests->back().hash});
  std::vector<std::pair<Impl*, ValidatorConnection*>> asked;
  for (Impl* one : {this, previous})
    if (one != nullptr && one->network.epoch >= from)
      for (const auto& validator : one->validators)
        if (validator->weight() > 0) asked.emplace_back(one, validator.get());
  hunt->running = asked.size();
  for (const auto& [one, validator] : asked) one->scope.spawn(one->ask_testimony(hunt, *validator));
  if (!asked.empty()) co_await hunt->done.wait_for(options.query_time_max);
  if (hunt->enough) co_return *hunt->enough;
  if (hunt->denying >= network.committee.quorum())
    co_return failed(FailureKind::not_found,
                     "the certificate is by validators that have left, and those of today have not executed it");
  co_return failed(FailureKind::unavailable,
                   "the certificate is by validators that have left, and too few of today say that they have executed "
                   "it: try again");
}

Task<Outcome<void>> QuorumDriver::Impl::bear_out(Proof proof) {
  if (speaks_for_itself(network, network.epoch, proof.certificate)) co_return Outcome<void>{};
  const auto shared = std::make_shared<const Proof>(std::move(proof));
  auto heard = co_await gather_testimonies(shared, network.epoch);
  // Its account may not have moved yet: then this committee takes the word of the one before, and says so afterwards.
  if (!heard && epoch_of(shared->certificate.value).value() + 1 == network.epoch.value() && co_await execute(shared))
    heard = co_await gather_testimonies(shared, network.epoch);
  if (!heard) co_return std::unexpected(std::move(heard.error()));
  co_return Outcome<void>{};
}

Task<std::vector<Proof>> QuorumDriver::Impl::fetch_reliable(Uid account, SequenceNumber from, SequenceNumber to,
                                                            std::uint32_t limit) {
  std::vector<Proof> page;
  for (std::size_t liars = 0; page.empty() && liars <= validators.size() / 3; ++liars) {
    page = co_await fetch_page(account, from, to, limit, nullptr);
    if (page.empty()) break;
    auto end = page.begin();
    while (end != page.end() &&
           (speaks_for_itself(network, network.epoch, end->certificate) || co_await bear_out(*end)))
      ++end;
    if (end != page.end()) preferred = (preferred + 1) % validators.size();
    page.erase(end, page.end());
  }
  co_return page;
}

}  // namespace zef::client
