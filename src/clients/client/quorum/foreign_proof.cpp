#include "client/foreign_proof.h"

#include "base/concurrent.h"
#include "base/mutant.h"
#include "client/quorum/proofs.h"

namespace zef::client {
namespace {

std::unexpected<Failure> epoch_unconfirmed() {
  return failed(FailureKind::unavailable, "too few validators responded about the current epoch: try again");
}

}  // namespace

Task<Outcome<ExecutionSummary>> execute_foreign(QuorumDriver& quorum, Proof proof) {
  // The signers may have retired since this client last asked.
  if (!co_await quorum.learn_epochs(quorum.options().query_time_max)) co_return epoch_unconfirmed();
  if (const auto verified = verify_one_proof(quorum.network(), proof); !verified)
    co_return failed(FailureKind::invalid, "the certificate is not valid: " + describe(verified.error()),
                     verified.error());
  ZEF_CO_TRY(co_await quorum.bear_out(proof));
  co_return co_await quorum.execute(std::move(proof));
}

Task<Outcome<void>> execute_receipt(QuorumDriver& quorum, Proof proof) {
  Concurrent epochs(quorum.executor(), quorum.learn_epochs(quorum.options().query_time_max));
  const Epoch known = quorum.network().epoch;
  ZEF_CO_TRY(co_await quorum.bear_out(proof));
  if (!mutant("receipt_not_executed")) ZEF_CO_TRY(co_await quorum.execute(proof));
  if (!co_await epochs.result()) co_return epoch_unconfirmed();
  co_return quorum.network().epoch == known ? Outcome<void>{} : co_await quorum.bear_out(std::move(proof));
}

}  // namespace zef::client
