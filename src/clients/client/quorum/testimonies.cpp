// Attestations by current validators for a retired committee's certificate (docs/reference/epoch-rules.md, E11).
#include "client/quorum/quorum_impl.h"
#include "protocol/votes.h"

namespace zef::client {

namespace {

// Its weight is that of the members of the newest committee which deny the execution.
struct TestimonyQuery : Broadcast {
  TestimonyQuery(Executor& executor, Testimony wanted_in) : Broadcast(executor), wanted(std::move(wanted_in)) {}
  struct Committee {
    std::map<ValidatorIndex, BatchSignature> signatures;
    Weight weight = 0;
  };
  Testimony wanted;
  std::map<Epoch, Committee> committees;
  std::optional<Testimonies> enough;

  Task<bool> ask(QuorumDriver::Impl& driver, ValidatorConnection& validator) {
    const Network& network = driver.network;
    const auto answer =
        co_await validator.ask(AskTestimony{wanted.account, wanted.sequence_number}, driver.options.query_time_max,
                               {.abandoned = [this] { return enough.has_value(); }});
    const auto* refused = answer ? std::get_if<Refused>(&*answer) : nullptr;
    if (!answer || (refused != nullptr && is_transient(refused->why))) co_return false;
    const auto* reported = std::get_if<SignedTestimony>(&*answer);
    if (reported == nullptr ||
        !verify_signed(network, driver.caches.validators, validator.info().public_key, wanted, reported->signature))
      co_return driver.following == nullptr;
    Committee& ours = committees[network.epoch];
    ours.signatures.emplace(validator.index(), reported->signature);
    ours.weight += validator.weight();
    if (ours.weight > network.committee.faulty_max() && !enough) {
      enough = Testimonies{.epoch = network.epoch, .signatures = {}};
      enough->signatures.assign(ours.signatures.begin(), ours.signatures.end());
    }
    co_return false;
  }
};

}  // namespace

// The previous committee is queried too if it is trusted, since too many current members may be new.
Task<Outcome<Testimonies>> QuorumDriver::Impl::gather_testimonies(std::shared_ptr<const Proof> proof, Epoch from) {
  const auto requests = requests_of(network, *proof);
  if (!requests) co_return failed(FailureKind::invalid, describe(requests.error()), requests.error());
  const auto query = std::make_shared<TestimonyQuery>(
      executor, Testimony{proof->account, requests->back().request->sequence_number, requests->back().hash});
  for (Impl* one : {this, previous})
    if (one != nullptr && one->network.epoch >= from)
      one->broadcast(*query, Whom::voters, [&](auto& validator) { return query->ask(*one, validator); });
  const bool asks_previous = previous != nullptr && previous->network.epoch >= from;
  co_await query->wait(executor.now() + options.query_time_max, [&] {
    return query->enough || (!asks_previous && query->weight() >= network.committee.quorum());
  });
  if (query->enough) co_return *query->enough;
  if (query->weight() >= network.committee.quorum())
    co_return failed(
        FailureKind::not_found,
        "the certificate was signed by a retired committee, and the current validators have not executed it");
  co_return failed(FailureKind::unavailable,
                   "the certificate was signed by a retired committee, and too few current validators attest its "
                   "execution: try again");
}

Task<Outcome<void>> QuorumDriver::Impl::bear_out(Proof proof) {
  if (speaks_for_itself(network, network.epoch, proof.certificate)) co_return Outcome<void>{};
  const auto shared = std::make_shared<const Proof>(std::move(proof));
  auto heard = co_await gather_testimonies(shared, network.epoch);
  // The account may not have migrated. This committee then accepts the previous one's proof, and attests afterwards.
  if (!heard && epoch_of(shared->certificate.value).value() + 1 == network.epoch.value() && co_await execute(shared))
    heard = co_await gather_testimonies(shared, network.epoch);
  ZEF_CO_TRY(std::move(heard));
  co_return Outcome<void>{};
}

Task<std::vector<Proof>> QuorumDriver::Impl::fetch_reliable(Uid account, SequenceNumber from, SequenceNumber to,
                                                            std::uint32_t limit) {
  std::vector<Proof> page;
  for (std::size_t liars = 0; page.empty() && liars <= validators.size() / 3; ++liars) {
    page = co_await fetch_page(account, from, to, limit, nullptr, false, options.operation_time_max);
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
