#include "measurements/large_responses.h"

#include "demo/direct_orders.h"
#include "protocol/group.h"

namespace zef::measurements {

using namespace drills;
using namespace demo;

namespace {

using namespace protocol;

Transfer largest_transfer() {
  Payment burn{Burn{}, Amount(1), {}};
  burn.memo.resize(64);
  Transfer transfer;
  transfer.payments.resize(109, burn);
  return transfer;
}

// Signs with the keys of an account and of the three validators that do not run.
class LargeValues {
 public:
  LargeValues(DrillStage& stage, std::vector<crypto::SigningKey> cosigners)
      : stage_(stage),
        network_(stage.network->genesis()),
        cosigners_(std::move(cosigners)),
        key_(std::move(stage.network->account_keys().back())),
        chain_(client::genesis_chain(stage.network->genesis(), network_, stage.network->account_keys().size() - 1,
                                     true)) {}

  Task<Result<LargeResponses>> store() {
    const Proof oldest = certify(Skip{}, 1);
    std::vector<Query> values{SubmitProof{oldest}};
    for (const std::size_t count : {proof_requests_max - 1, proof_requests_max, proof_requests_max})
      values.emplace_back(SubmitProof{certify(largest_transfer(), count)});
    const StartInstance start = largest_instance();
    values.emplace_back(SubmitProof{certify(start, 1)});
    values.emplace_back(order(largest_transfer()));
    ZEF_CO_TRY(co_await submit_each(stage_, std::move(values)));
    std::vector<Query> epochs;
    for (std::size_t bytes = 0; bytes < 1U << 20;) bytes += codec::encode(epochs.emplace_back(next_epochs())).size();
    co_return LargeResponses{in_first_epoch(oldest, start.new_id), std::move(epochs),
                             after_epochs(oldest.certificate, start.new_id)};
  }

 private:
  [[nodiscard]] std::vector<NamedQuery> in_first_epoch(const Proof& oldest, const Uid& instance) const {
    const Uid& account = chain_.account;
    QueryOwned owned;
    owned.owners.resize(owners_per_query_max, {key_.public_key(), {}});
    const auto batch_of = [&](const BatchedQuery& query) {
      QueryBatch batch{shard_of(account), {}};
      batch.queries.resize(batch_queries_max, query);
      return batch;
    };
    return {{"QueryExecuted", QueryExecuted{account, SequenceNumber(1), 256}},
            {"QueryReceived", QueryReceived{account, 0, 256}},
            {"AskTestimony", AskTestimony{account, SequenceNumber(1)}},
            {"SubmitProof", SubmitProof{oldest}},
            {"SubmitTestified", SubmitTestified{oldest, {first_epoch, oldest.certificate.votes}}},
            {"SubmitOrder, repeated", order(largest_transfer())},
            {"SubmitOrder, rival", order(Skip{})},
            {"QueryAccount", QueryAccount{account, {}}},
            {"QueryNetwork", QueryNetwork{}},
            {"QueryTotals", QueryTotals{}},
            {"QueryOwned", owned},
            {"QueryInstance", QueryInstance{instance}},
            {"QueryTimeout", QueryTimeout{instance}},
            {"QueryBound", QueryBound{shard_of(account), first_epoch, {}}},
            {"QueryHistories", QueryHistories{shard_of(account), {{account, SequenceNumber(1)}}}},
            {"QueryBatch of states", batch_of(QueryAccount{account, {}})},
            {"QueryBatch of testimonies", batch_of(AskTestimony{account, SequenceNumber(1)})},
            {"AskPending", ask_pending(network_.id, {account, chain_.next}, key_)}};
  }

  // The instance's queries carry no valid signature, as those of a stranger would not.
  [[nodiscard]] std::vector<NamedQuery> after_epochs(const Certificate& any, const Uid& instance) const {
    const Uid& account = chain_.account;
    const BatchSignature& signature = any.votes.front().second;
    const Proposal proposal{.instance = instance};
    return {{"SubmitProposal", SubmitProposal{.proposal = proposal, .signature = signature, .locks = {any}}},
            {"SubmitInstanceCertificate", SubmitInstanceCertificate{.instance = instance, .certificate = any}},
            {"AskTimeout", AskTimeout{.instance = instance, .signature = signature, .lock = any}},
            {"ShowLocks", ShowLocks{.instance = instance, .locks = {any}}},
            {"EndInstance", EndInstance{.proposal = proposal, .signature = signature}},
            {"AskEpochs", AskEpochs{Epoch(1)}},
            {"ShowEpochs", ShowEpochs{{network_.epochs->decisions().front()}}},
            {"QueryBehind", QueryBehind{shard_of(account), Epoch(1), {}}},
            {"QueryListing", QueryListing{shard_of(account), list_behind, Epoch(1), {}}},
            {"ShowStandings",
             ShowStandings{account, {SignedStanding{.standing = {.account = account}, .signature = signature}}}},
            {"AskStanding", AskStanding{account, first_epoch, {}}}};
  }

  [[nodiscard]] BallotVotes cosign(const Hash& leaf) const {
    BallotVotes votes;
    for (const crypto::SigningKey& key : cosigners_)
      votes.emplace_back(ValidatorIndex(static_cast<std::uint16_t>(votes.size() + 1)), sign_leaf(network_, key, leaf));
    return votes;
  }
  [[nodiscard]] Request next(Operation operation) const {
    return {first_epoch, chain_.account, chain_.next, chain_.head, std::move(operation)};
  }
  [[nodiscard]] SubmitOrder order(Operation operation) const {
    return {sign_order(network_, key_, next(std::move(operation)))};
  }
  Proof certify(const Operation& operation, std::size_t count) {
    Proof proof{.account = chain_.account};
    for (std::size_t i = 1; i <= count; ++i) {
      const Request request = next(operation);
      chain_ = client::chain_after(network_, chain_, request);
      stage_.load->expect_executed(request);
      if (i < count)
        proof.earlier.push_back(request);
      else
        proof.certificate.value = {Confirm{request}};
    }
    proof.certificate.votes = cosign(signing_leaf(network_.id, proof.certificate.value));
    return proof;
  }
  [[nodiscard]] StartInstance largest_instance() const {
    AtomicPayments payments;
    payments.legs.resize(256, {chain_.account, Uid::genesis(0), Amount(1000)});
    return {chain_.account.child(chain_.next),
            payments,
            {Participant{chain_.account, {}}, Participant{Uid::genesis(0), {}}}};
  }
  ShowEpochs next_epochs() {
    const std::vector<std::string> addresses(network_.committee.size(), std::string(200, 'a') + ".invalid:1");
    ShowEpochs shown;
    while (shown.decisions.size() < decltype(shown.decisions)::max_size_allowed) {
      const Adopt adopt{Round(0), same_again(network_.newest(), addresses)};
      shown.decisions.push_back({adopt, cosign(signing_leaf(network_.id, adopt))});
      ZEF_CHECK(learn(network_, shown.decisions.back()));
    }
    return shown;
  }

  DrillStage& stage_;
  Network network_;  // a copy, so that the load stays in the first epoch
  std::vector<crypto::SigningKey> cosigners_;
  crypto::SigningKey key_;
  client::ChainState chain_;
};

}  // namespace

Task<Result<void>> submit_each(DrillStage& stage, std::vector<Query> queries) {
  net::RpcClient validator(stage.loop, *stage.tcp, stage.network->addresses().front());
  for (const Query& query : queries) {
    ZEF_CO_TRY_ASSIGN(const auto& bytes, co_await validator.call(codec::encode(query), std::chrono::seconds(60)));
    const Answer answer = codec::decode<Answer>(bytes).value_or(Refused{});
    if (const auto* refused = std::get_if<Refused>(&answer)) co_return fail(ErrorKind::refused, describe(refused->why));
  }
  co_return Result<void>{};
}

Task<Result<LargeResponses>> prepare_large_responses(DrillStage& stage) {
  ZEF_CO_TRY_ASSIGN(auto& cosigners, stage.cosigner_keys());
  LargeValues values(stage, std::move(cosigners));
  co_return co_await values.store();
}

}  // namespace zef::measurements
