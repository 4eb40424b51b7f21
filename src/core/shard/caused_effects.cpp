#include "shard/caused_effects.h"

#include "protocol/signing.h"

namespace zef::shard {

using namespace protocol;

const Effect* CausedEffects::at(const Request& request, std::size_t ordinal) {
  constexpr std::size_t worth_keeping = 8;
  if (newest_ != &request) {
    newest_ = &request;
    const auto* transfer = std::get_if<Transfer>(&request.operation);
    const bool keep = transfer != nullptr && transfer->payments.size() > worth_keeping;
    auto& effects = keep ? many_[&request] : few_;
    if (!keep || effects.empty()) {
      // Only what opens an account carries the request's hash.
      const bool opens = std::holds_alternative<OpenAccount>(request.operation);
      effects = effects_of(request, opens ? hash_of(network_, request) : Hash{});
      derived_ += effects.size();
    }
    effects_ = &effects;
  }
  return ordinal < effects_->size() ? &(*effects_)[ordinal] : nullptr;
}

}  // namespace zef::shard
