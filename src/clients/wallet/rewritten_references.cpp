#include "wallet/rewritten_references.h"

#include <fmt/core.h>

#include "client/tags.h"
#include "wallet/spreadsheet_values.h"
#include "wallet/wallet_impl.h"

namespace zef::wallet {

RewrittenReferences::RewrittenReferences(const NetworkId& network, const Uid& from, std::span<const Payout> file,
                                         std::span<const std::size_t> unpaid, const KnownReferences& known)
    : file_(file), known_(known) {
  for (const std::size_t position : unpaid) {
    const Payment& payment = file[position].payment;
    if (looks_like_value(file[position].reference))
      candidates_[{std::get<Account>(payment.recipient).uid, payment.amount}].push_back(position);
  }
  if (candidates_.empty()) return;
  for (const Payout& payout : file) {
    const Payment tag = reference_tag(network, from, payout.reference);
    tags_.insert({tag.memo, tag_of_everything(tag).memo});
  }
}

void RewrittenReferences::compare(const Request& request) {
  const auto tags = tags_of(request.operation);
  if (tags.empty()) return;
  const auto& payments = std::get<Transfer>(request.operation).payments;
  // In a batch, each tag follows its payment.
  for (std::size_t i = 0; i + 1 < payments.size(); i += tags.size() > 1 ? 2 : 1)
    compare(request, payments[i], tags.size() > 1 ? payments[i + 1] : payments.back());
}

void RewrittenReferences::compare(const Request& request, const Payment& payment, const Payment& tag) {
  const auto* to = std::get_if<Account>(&payment.recipient);
  const auto found = to == nullptr ? candidates_.end() : candidates_.find({to->uid, payment.amount});
  if (found == candidates_.end() || tags_.contains(tag.memo)) return;
  const std::string* earlier = known_.of_tag(tag);
  if (earlier == nullptr &&
      std::ranges::equal(std::span(tag.memo).first(unreferenced_prefix.size()), unreferenced_prefix))
    return;
  // A row is reported once, so that many equal rows and payments do not take quadratic time.
  std::erase_if(found->second, [&](std::size_t position) {
    const Payout& row = file_[position];
    if (row.payment.memo != payment.memo && !looks_like_value(as_text(row.payment.memo))) return false;
    if (earlier != nullptr && are_distinct_values(*earlier, row.reference)) return false;
    problems_[position] = fmt::format(
        "operation {} made the same payment {}, and a spreadsheet may have changed that reference to '{}'. If the row "
        "is "
        "paid, delete it; if it is a new payment, write 'ref-{}'",
        request.sequence_number.value(),
        earlier != nullptr ? fmt::format("under the reference '{}'", *earlier) : "under another reference",
        row.reference, row.reference);
    return true;
  });
}

}  // namespace zef::wallet
