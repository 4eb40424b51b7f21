#include "audit/head_chain.h"

namespace zef::audit {
namespace {

constexpr std::size_t unlinked_heads_max = 64;  // while one is left, the verdict is not clean

}  // namespace

HeadId HeadChain::at(std::uint64_t number) {
  if (number == state_.newest.number) return state_.newest;
  return {number, hashes_.get(key_of(state_.id, number)).value_or(protocol::Hash())};
}

Task<Result<bool>> HeadChain::descend_to(std::uint64_t base) {
  while (state_.base > base) {
    if (certified_ == nullptr) co_return false;
    const auto head = co_await read_linked_head(*certified_, network_, at(state_.base), base + 1, state_.base);
    if (!head && is_absence(head.error())) co_return false;
    if (!head) co_return std::unexpected(head.error());
    const auto signer = books::signer_of(network_, *head);
    if (!signer || head->head.validator != state_.validator)
      co_return certified_->about(books::head_key(state_.base),
                                  {ErrorKind::corrupt, "the validator's signature is not valid"});
    if (signer != state_.key) break;
    if (state_.base == 1 && head->head.before != protocol::Hash())
      co_return certified_->about(books::head_key(1),
                                  {ErrorKind::corrupt, "the first public head names a predecessor"});
    hashes_.put(key_of(state_.id, --state_.base), head->head.before);
  }
  co_return true;
}

Task<Result<Link>> HeadChain::link_to(HeadId other) {
  ZEF_CO_TRY(co_await descend_to(other.number));
  if (state_.base <= other.number) co_return at(other.number) == other ? Link::linked : Link::forked;
  if (certified_ == nullptr) co_return Link::unlinked;
  ZEF_CO_TRY_ASSIGN(const auto& fork, co_await find_contradiction(*certified_, network_, state_.key.value(), other));
  co_return fork ? Link::forked : Link::unlinked;
}

Task<Result<std::optional<HeadId>>> HeadChain::advance_to(HeadId newest) {
  const HeadId previous = std::exchange(state_.newest, newest);
  const std::uint64_t previous_base = state_.base;
  std::vector<HeadId>& unlinked = state_.unlinked;
  if (previous != newest) {
    state_.base = newest.number;
    if (unlinked.size() == unlinked_heads_max) unlinked.pop_back();
    if (previous.number > 0) unlinked.push_back(previous);
  }
  for (; !unlinked.empty(); unlinked.pop_back()) {
    ZEF_CO_TRY_ASSIGN(const Link link, co_await link_to(unlinked.back()));
    if (link == Link::forked) co_return unlinked.back();
    if (link == Link::unlinked) break;
    if (unlinked.back() == previous) state_.base = previous_base;
  }
  co_return std::nullopt;
}

}  // namespace zef::audit
