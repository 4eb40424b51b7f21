#include "wallet/payouts/rewritten_references.h"

#include <fmt/core.h>

#include "base/text.h"
#include "client/tags.h"
#include "wallet/payouts/spreadsheet_values.h"

namespace zef::wallet {
namespace {

// The forms of references that are no values. Their digits take the place of the value. A spreadsheet can write a value
// as other text, such as "maj-28", but in no language as text that starts with "ref".
constexpr std::string_view prefixed_form = "prefixed text", ascii_form = "ASCII text", encoded_form = "other text";

CellValue cell_of(const std::string& reference) {
  if (looks_like_value(reference)) return value_of(reference).value_or(CellValue());
  const std::string_view plain = lower(reference).starts_with("ref") ? prefixed_form : ascii_form;
  return {std::string(depends_on_encoding(reference) ? encoded_form : plain), digits_of(reference)};
}

bool is_ascii_text(std::string_view form) { return form == prefixed_form || form == ascii_form; }

// The amount itself, and what an export writes if its cell shows fewer digits. A tie may go either way.
std::set<Amount> roundings_of(Amount amount) {
  std::set<Amount> roundings{amount};
  const Balance exact = amount.value();
  for (Balance step = 10; step <= 2 * exact; step *= 10)
    for (const Balance half : {step / 2, step / 2 - 1})
      if (const Balance rounded = (exact + half) / step * step; rounded <= Amount::max)
        roundings.emplace(static_cast<std::uint64_t>(rounded));
  return roundings;
}

// How far the original of an amount may be, if an export has rounded it.
std::uint64_t rounding_error_of(std::uint64_t amount) {
  std::uint64_t step = 1;
  for (; amount >= 10 && amount % 10 == 0; amount /= 10) step *= 10;
  return step / 2;
}

}  // namespace

RewrittenReferences::RewrittenReferences(const NetworkId& network, const Uid& from, std::span<const Payout> file,
                                         std::span<const std::size_t> unpaid,
                                         const std::vector<std::pair<SequenceNumber, std::string>>& known)
    : file_(file) {
  std::set<std::string> known_digits;  // these two spare most files the history
  bool knows_value = false;
  for (const auto& [number, reference] : known) {
    known_digits.insert(digits_of(reference));
    knows_value = knows_value || looks_like_value(reference);
  }
  for (const std::size_t position : unpaid) {
    const Payment& payment = file[position].payment;
    const CellValue cell = cell_of(file[position].reference);
    if (is_ascii_text(cell.form) && !known_digits.contains(cell.value) && (cell.form == prefixed_form || !knows_value))
      continue;
    const Terms terms(std::get<Account>(payment.recipient).uid, customer_of(payment), payment.amount);
    candidates_[terms][cell.form].emplace(cell.value, position);
  }
  if (candidates_.empty()) return;
  known_ = KnownReferences(network, from, known);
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
  const auto customer = customer_of(payment);
  for (const Amount amount : roundings_of(payment.amount))
    if (const auto found = candidates_.find({to->uid, customer, amount}); found != candidates_.end())
      report(found->second, request, earlier);
  // The export may have been paid first.
  const std::uint64_t paid = payment.amount.value(), error = rounding_error_of(paid);
  const Amount highest(paid + std::min(error, Amount::max - paid));
  const auto last = candidates_.upper_bound({to->uid, customer, highest});
  for (auto found = candidates_.lower_bound({to->uid, customer, Amount(paid - error)}); found != last; ++found)
    report(found->second, request, earlier);
}

// Reports every row, except those whose reference is known to differ from the earlier one.
void RewrittenReferences::report(Rows& rows, const Request& request, const std::string* earlier) {
  const bool was_text = earlier != nullptr && !looks_like_value(*earlier);
  const auto cell = earlier != nullptr ? value_of(*earlier) : std::nullopt;
  for (auto form = rows.begin(); form != rows.end();) {
    auto& values = form->second;
    const bool compares_texts = was_text && (is_ascii_text(form->first) || form->first == encoded_form);
    auto [row, last] = std::pair(values.begin(), values.end());
    if (earlier == nullptr && is_ascii_text(form->first))
      row = last;  // or no payment could recur
    else if (earlier != nullptr && (compares_texts || form->first == prefixed_form))
      std::tie(row, last) = values.equal_range(digits_of(*earlier));
    else if (cell && cell->form == form->first)
      std::tie(row, last) = values.equal_range(cell->value);
    while (row != last) {
      const std::string& reference = file_[row->second].reference;
      if (compares_texts && !may_have_same_letters(*earlier, reference)) {
        ++row;
        continue;
      }
      problems_[row->second] = fmt::format(
          "operation {} paid this recipient the same amount, apart from rounding, {}. An export may have changed "
          "that reference to '{}'. If the row is "
          "paid, delete it; if it is a new payment, give it a reference in ASCII that starts with 'ref-' and has "
          "another number",
          request.sequence_number.value(),
          earlier != nullptr ? fmt::format("under the reference '{}'", *earlier) : "under another reference",
          reference);
      row = values.erase(row);
    }
    form = values.empty() ? rows.erase(form) : std::next(form);
  }
}

}  // namespace zef::wallet
