#include "migration/batch_testimonies.h"

#include "client/quorum/gathering.h"
#include "protocol/votes.h"

namespace zef::migration {
namespace {

struct WantedTestimony {
  BatchedQuery* query;
  Testimony testimony;
  std::map<ValidatorIndex, BatchSignature> signatures{};
  Weight weight = 0;
};

std::vector<WantedTestimony> find_wanted(const Network& network, Epoch from, std::vector<BatchedQuery>& queries) {
  std::vector<WantedTestimony> wanted;
  for (BatchedQuery& query : queries) {
    const auto* submit = std::get_if<SubmitProof>(&query);
    if (submit == nullptr || speaks_for_itself(network, from, submit->proof.certificate)) continue;
    const auto form = form_of(submit->proof);
    if (!form) continue;
    const Request& last = *form->back().request;
    wanted.push_back({&query, {last.account, last.sequence_number, hash_of(network.id, last)}});
  }
  return wanted;
}

Task<bool> ask_member(BatchLink& member, const Batch& batch, std::vector<WantedTestimony>& wanted, Weight faulty_max) {
  auto answers = co_await member.ask(batch);
  for (std::size_t i = 0; answers && i < wanted.size(); ++i) {
    auto* given = std::get_if<SignedTestimony>(&(*answers)[i]);
    if (given == nullptr || wanted[i].weight > faulty_max || !member.has_signed(wanted[i].testimony, given->signature))
      continue;
    wanted[i].signatures.emplace(member.validator().index(), std::move(given->signature));
    wanted[i].weight += member.validator().weight();
  }
  co_return answers.has_value();
}

}  // namespace

// The previous committee is asked too if it is trusted, since too many current members may be new.
Task<void> add_testimonies(BatchLinks& links, ShardId shard, Epoch from, std::vector<BatchedQuery>& queries) {
  QuorumDriver& quorum = links.quorum();
  const Network& newest = quorum.network().newest();
  const std::uint64_t oldest = std::max(from.value(), std::max<std::uint64_t>(newest.epoch.value(), 1) - 1);
  for (std::uint64_t number = newest.epoch.value() + 1; number-- > oldest;) {
    std::vector<WantedTestimony> wanted = find_wanted(newest, from, queries);
    if (wanted.empty()) break;
    std::vector<BatchedQuery> asked;
    for (const WantedTestimony& it : wanted)
      asked.emplace_back(AskTestimony{it.testimony.account, it.testimony.sequence_number});
    const Batch batch(shard, std::move(asked));
    const Committee& committee = newest.in(Epoch(number)).committee;
    const auto is_attested = [&](const WantedTestimony& it) { return it.weight > committee.faulty_max(); };
    const auto asking = std::make_shared<Broadcast>(quorum.executor());
    TaskScope scope;
    for (BatchLink* member : links.members(Epoch(number)))
      asking->start(scope, member->validator(), ask_member(*member, batch, wanted, committee.faulty_max()));
    co_await asking->wait_for_weight(committee.quorum(), quorum.executor().now() + batch_time_max,
                                     quorum.options().standing_time,
                                     [&] { return std::ranges::all_of(wanted, is_attested); });
    for (WantedTestimony& it : wanted) {
      if (!is_attested(it)) continue;
      SubmitTestified testified{std::move(std::get<SubmitProof>(*it.query).proof), {Epoch(number), {}}};
      testified.testimonies.signatures.assign(it.signatures.begin(), it.signatures.end());
      *it.query = std::move(testified);
    }
  }
}

}  // namespace zef::migration
