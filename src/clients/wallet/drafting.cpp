#include "wallet/drafting.h"

#include "client/account/groups.h"
#include "client/quorum/verdict.h"
#include "client/tags.h"
#include "wallet/wallet_impl.h"

namespace zef::wallet {

Outcome<Request> advance(const Network& network, ChainState& chain, const Step& step) {
  ZEF_TRY_ASSIGN(auto& request, next_request(network, chain, step.operation));
  if (const auto checked = check_rules(network, chain, request, std::nullopt); !checked)
    return failed(kind_of(checked.error()), describe(checked.error()), checked.error());
  chain = chain_after(network, chain, request);
  return std::move(request);
}

Outcome<void> refuse_network_id(const NetworkId& network, const Operation& operation,
                                const std::optional<Group>& new_group) {
  std::vector<PublicKey> keys;
  if (const PublicKey* owner = new_owner_of(operation)) keys.push_back(*owner);
  for (const auto& group : {new_group, described_by(operation)})
    if (group) keys.insert(keys.end(), group->keys.begin(), group->keys.end());
  if (std::ranges::none_of(keys, [&](const PublicKey& key) { return key.bytes == network.bytes; })) return {};
  return failed(FailureKind::invalid,
                "the key is the network's ID, for which nobody can sign; use a key from 'zef wallet key'");
}

Outcome<Request> as_approved_before(WalletFile& file, Request request, bool any_tag) {
  any_tag &= !is_batch(request.operation);  // whose tags are references
  ZEF_TRY_ASSIGN(auto& approved, or_storage(file.approved(request.account, request.sequence_number)));
  for (Request& earlier : approved) {
    if (earlier.previous != request.previous) continue;
    if (earlier.operation == request.operation) return std::move(earlier);
    if (!any_tag || without_tag(earlier.operation) != without_tag(request.operation)) continue;
    ZEF_TRY_ASSIGN(const bool referenced, or_storage(file.may_have_reference(earlier)));
    if (!referenced) return std::move(earlier);
  }
  return request;
}

Outcome<void> tag_order(Operation& operation, QuorumDriver& quorum, const Uid& account,
                        const ProposalOptions& options) {
  auto* transfer = std::get_if<Transfer>(&operation);
  if (!options.reference.empty()) {
    ZEF_CHECK(transfer != nullptr);
    const Payment tag = reference_tag(quorum.network().id, account, options.reference);
    transfer->payments.push_back(options.everything ? tag_of_everything(tag) : tag);
  } else if (transfer != nullptr && tag_of(operation) == nullptr && !described_by(operation)) {
    ZEF_TRY(add_tag(operation, quorum.rng()));
    if (tag_of(operation) != nullptr) std::ranges::copy(unreferenced_prefix, transfer->payments.back().memo.begin());
  }
  return {};
}

}  // namespace zef::wallet
