#include "wallet/payouts/rewritten_references.h"

#include <fmt/core.h>

#include "client/tags.h"
#include "wallet/file/wallet_file.h"
#include "wallet/payouts/spreadsheet_values.h"

namespace zef::wallet {
namespace {

bool may_be_rewritten(std::string_view cell) { return looks_like_value(cell) || depends_on_encoding(cell); }

std::string safe_reference_advice(const std::string& reference) {
  return depends_on_encoding(reference) ? std::string("give it a reference of ASCII letters, digits and hyphens")
                                        : fmt::format("write 'ref-{}'", reference);
}

}  // namespace

RewrittenReferences::RewrittenReferences(const NetworkId& network, const Uid& from, std::span<const Payout> file,
                                         std::span<const std::size_t> unpaid, const KnownReferences& known)
    : file_(file), known_(known) {
  for (const std::size_t position : unpaid) {
    const Payment& payment = file[position].payment;
    if (!may_be_rewritten(file[position].reference)) continue;
    Terms terms(std::get<Account>(payment.recipient).uid, customer_of(payment), payment.amount, std::nullopt);
    if (!may_be_rewritten(as_text(memo_of(payment)))) std::get<3>(terms) = to_bytes(memo_of(payment));
    const CellValue cell = value_of(file[position].reference).value_or(CellValue());
    candidates_[terms][cell.form].emplace(cell.value, position);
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
  const auto payments = std::get<Transfer>(without_tag(request)).payments;
  for (std::size_t i = 0; i < payments.size(); ++i) compare(request, payments[i], *tags[std::min(i, tags.size() - 1)]);
}

void RewrittenReferences::compare(const Request& request, const Payment& payment, const Payment& tag) {
  const auto* to = std::get_if<Account>(&payment.recipient);
  if (to == nullptr || tags_.contains(tag.memo)) return;
  const std::string* earlier = known_.of_tag(tag);
  if (earlier == nullptr &&
      std::ranges::equal(std::span(tag.memo).first(unreferenced_prefix.size()), unreferenced_prefix))
    return;
  for (const auto& memo : {std::optional(to_bytes(memo_of(payment))), std::optional<Bytes>()})
    if (const auto found = candidates_.find({to->uid, customer_of(payment), payment.amount, memo});
        found != candidates_.end())
      report(found->second, request, earlier);
}

void RewrittenReferences::report(Rows& rows, const Request& request, const std::string* earlier) {
  const auto cell = earlier != nullptr ? value_of(*earlier) : std::nullopt;
  for (auto form = rows.begin(); form != rows.end();) {
    auto& values = form->second;
    const auto [first, last] =
        cell && cell->form == form->first ? values.equal_range(cell->value) : std::pair(values.begin(), values.end());
    for (auto row = first; row != last; ++row)
      problems_[row->second] = fmt::format(
          "operation {0} made the same payment {1}, and a spreadsheet may have changed that reference to '{2}'. If the "
          "row is paid, delete it; if it is a new payment, {3}",
          request.sequence_number.value(),
          earlier != nullptr ? fmt::format("under the reference '{}'", *earlier) : "under another reference",
          file_[row->second].reference, safe_reference_advice(file_[row->second].reference));
    values.erase(first, last);
    form = values.empty() ? rows.erase(form) : std::next(form);
  }
}

}  // namespace zef::wallet
