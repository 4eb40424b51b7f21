#include "wallet/references.h"

#include <fmt/core.h>

#include "client/tags.h"
#include "crypto/sha256.h"
#include "wallet/accounts/drivers.h"
#include "wallet/accounts/history_pages.h"

namespace zef::wallet {
namespace {

// "/R" for R, and R for "/R". Empty for "//R", because the shop's keys "/R" and R differ.
std::optional<std::string> other_spelling(const std::string& reference) {
  if (reference.starts_with("//")) return std::nullopt;
  return reference.starts_with('/') ? reference.substr(1) : "/" + reference;
}

Result<std::optional<SequenceNumber>> find_either_tag(WalletFile& file, const Uid& account, const Payment& tag) {
  auto found = file.find_tag(account, tag.memo);
  return !found || *found ? std::move(found) : file.find_tag(account, tag_of_everything(tag).memo);
}

// The payment that this request makes under the reference.
ReferencedPayment referenced_part(const NetworkId& network, Request request, const std::string& reference,
                                  RequestState state) {
  ReferencedPayment part{std::move(request), state == RequestState::executed, state != RequestState::signed_};
  if (!is_batch(part.request.operation)) return part;
  const auto& payments = std::get<Transfer>(part.request.operation).payments;
  const auto tag = std::ranges::find(payments, reference_tag(network, part.request.account, reference));
  if (tag == payments.end()) return part;
  part.batch = std::make_shared<const Request>(part.request);
  part.request.operation = Transfer{{*(tag - 1), *tag}};
  return part;
}

bool is_tagged_for(const NetworkId& network, const Request& request, const std::string& reference) {
  const Payment tag = reference_tag(network, request.account, reference);
  return std::ranges::any_of(tags_of(request.operation),
                             [&](const Payment* it) { return *it == tag || *it == tag_of_everything(tag); });
}

}  // namespace

Payment reference_tag(const NetworkId& network, const Uid& account, const std::string& reference) {
  Bytes context = to_bytes(std::string_view("zefchain-reference-1"));
  append(context, network.view());
  codec::encode_into(context, account);
  const Hash hash = crypto::sha256(context, as_bytes(reference));
  return {.recipient = Burn{}, .amount = tag_amount, .memo = {hash.bytes.begin(), hash.bytes.begin() + tag_bytes}};
}

Payment tag_of_everything(Payment tag) {
  tag.memo.back() ^= 1U;
  return tag;
}

bool is_tagged_as_everything(const NetworkId& network, const Request& request, const std::string& reference) {
  const Payment* tag = tag_of(request.operation);
  return tag != nullptr && *tag == tag_of_everything(reference_tag(network, request.account, reference));
}

PaymentId ReferencedPayment::id() const {
  PaymentId id{request.account, request.sequence_number};
  if (!batch) return id;
  const auto& payments = std::get<Transfer>(batch->operation).payments;
  const auto tag = std::ranges::find(payments, std::get<Transfer>(request.operation).payments.back());
  id.index = static_cast<std::uint8_t>(tag - payments.begin() - 1);
  return id;
}

PaymentId referenced_id(const NetworkId& network, const Request& request, const std::string& reference) {
  const std::string spelling =
      is_tagged_for(network, request, reference) ? reference : other_spelling(reference).value_or(reference);
  return referenced_part(network, request, spelling, RequestState::executed).id();
}

std::string reference_conflict(const std::string& reference, const Request& other) {
  return fmt::format(
      "the reference '{}' belongs to another payment, operation {} of account {}; use a new reference for a new "
      "payment",
      reference, other.sequence_number.value(), other.account.text());
}

Result<std::optional<ReferencedPayment>> References::find(const std::string& reference) {
  ZEF_TRY_ASSIGN(auto& sequels, file_.sequels());
  for (Sequel& sequel : sequels)
    if (std::ranges::count(sequel.references, reference) > 0) return ReferencedPayment{std::move(sequel.request)};
  ZEF_TRY_ASSIGN(const auto& known, file_.referenced(reference));
  if (!known) return std::nullopt;
  ZEF_TRY_ASSIGN(auto& stored, file_.request(known->account, known->number));
  if (!stored || stored->state == RequestState::over) return std::nullopt;  // it never happened, and never will
  return referenced_part(drivers_.network().id, std::move(stored->request), reference, stored->state);
}

Result<std::optional<ReferencedPayment>> References::find_spelling(const Uid& from, const std::string& reference) {
  const NetworkId& network = drivers_.network().id;
  ZEF_TRY_ASSIGN(auto& recorded, find(reference));
  if (recorded && recorded->done && recorded->request.account == from) return std::move(recorded);  // it may lack a tag
  ZEF_TRY_ASSIGN(const auto& number, find_either_tag(file_, from, reference_tag(network, from, reference)));
  if (!number) {
    ZEF_TRY_ASSIGN(auto& pending, file_.unfinished(from));  // that of an order file has no row
    if (!pending || !is_tagged_for(network, pending->request, reference)) return std::move(recorded);
    return referenced_part(network, std::move(pending->request), reference, pending->state);
  }
  ZEF_TRY_ASSIGN(auto& stored, file_.request(from, *number));
  if (!stored) return fail(ErrorKind::corrupt, "the wallet is missing a tagged request; restore it from a backup");
  if (!recorded && file_.is_writable())
    ZEF_TRY(file_.put_reference(reference, stored->request));  // for references_of()
  return referenced_part(network, std::move(stored->request), reference, stored->state);
}

Result<std::optional<ReferencedPayment>> References::find(const Uid& from, const std::string& reference) {
  ZEF_TRY_ASSIGN(auto& exact, find_spelling(from, reference));
  const auto spelling = other_spelling(reference);
  if (!spelling || (exact && exact->request.account == from)) return std::move(exact);
  ZEF_TRY_ASSIGN(auto& other, find_spelling(from, *spelling));
  if (other && (!exact || other->request.account == from)) return std::move(other);
  return std::move(exact);
}

Result<bool> References::may_sign(const Uid& from, const std::vector<std::string>& references, SequenceNumber number) {
  ZEF_TRY_ASSIGN(const SequenceNumber missing, file_.first_missing(from, number));
  if (missing != number) return false;
  for (const std::string& reference : references) {
    ZEF_TRY_ASSIGN(const auto& earlier, find(from, reference));
    if (earlier) return false;
  }
  return true;
}

void References::FetchedTags::add(const std::vector<Request>& page) {
  for (const Request& request : page)
    for (const Payment* tag : tags_of(request.operation)) numbers.emplace(tag->memo, request.sequence_number);
  next = std::max(next, SequenceNumber(page.back().sequence_number.value() + 1));
}

Task<Outcome<std::vector<std::optional<ReferencedPayment>>>> References::peek(Uid from,
                                                                              std::vector<std::string> references) {
  if (!drivers_.is_connected()) co_return failed(FailureKind::unavailable, not_connected);
  const auto state = co_await drivers_.quorum().read_account(from, Fresh::operations);
  if (!state && state.error().kind != FailureKind::not_found) co_return std::unexpected(state.error());
  const SequenceNumber end = state ? state->next : SequenceNumber(0);
  std::vector<std::optional<ReferencedPayment>> found(references.size());
  std::map<Bytes, std::pair<std::size_t, bool>> wanted;  // by both forms of a tag: the index, and whether it is exact
  std::size_t exact_found = 0;
  const auto search = [&](const Request& request) {
    std::shared_ptr<const Request> batch;  // kept once for all its payments
    for (const Payment* tag : tags_of(request.operation)) {
      const auto entry = wanted.extract(tag->memo);
      if (!entry) continue;
      wanted.erase(tag_of_everything(*tag).memo);
      const auto [index, is_exact] = entry.mapped();
      if (!is_exact && found[index]) continue;
      if (is_exact) ++exact_found;
      const std::string spelling = is_exact ? references[index] : other_spelling(references[index]).value();
      auto& one =
          found[index].emplace(referenced_part(drivers_.network().id, request, spelling, RequestState::executed));
      one.batch = batch = batch ? batch : one.batch;
    }
  };
  std::set<SequenceNumber> in_file;
  const auto want = [&](const std::string& spelling, std::size_t index, bool is_exact) -> Outcome<void> {
    const Payment tag = reference_tag(drivers_.network().id, from, spelling);
    wanted[tag.memo] = wanted[tag_of_everything(tag).memo] = std::pair(index, is_exact);
    ZEF_TRY_ASSIGN(const auto& number, or_storage(find_either_tag(file_, from, tag)));
    if (number) in_file.insert(*number);
    return {};
  };
  for (std::size_t i = 0; i < references.size(); ++i)
    if (const auto other = other_spelling(references[i])) ZEF_CO_TRY(want(*other, i, false));
  for (std::size_t i = 0; i < references.size(); ++i) ZEF_CO_TRY(want(references[i], i, true));
  for (const SequenceNumber number : in_file) {
    ZEF_CO_TRY_ASSIGN(const auto& stored, or_storage(file_.request(from, number)));
    if (stored) search(stored->request);
  }
  // Beside another process, the file may lack the index that first_missing() creates.
  FetchedTags& fetched = fetched_[from];
  const SequenceNumber unread = std::max(fetched.next, file_.first_missing(from, end).value_or(SequenceNumber(0)));
  std::set<SequenceNumber> fetched_before;
  for (const auto& [tag, reference] : wanted)
    if (const auto known = fetched.numbers.find(tag); known != fetched.numbers.end())
      fetched_before.insert(known->second);
  for (auto number = fetched_before.begin(); number != fetched_before.end();) {
    const SequenceNumber after(fetched_before.rbegin()->value() + 1);
    ZEF_CO_TRY_ASSIGN(const auto& page, co_await fetch_operations(drivers_.quorum(), from, *number, after));
    number = fetched_before.upper_bound(page.back().sequence_number);
    std::ranges::for_each(page, search);
  }
  for (SequenceNumber next = unread; next < end && exact_found < references.size();) {
    ZEF_CO_TRY_ASSIGN(const auto& page, co_await fetch_operations(drivers_.quorum(), from, next, end));
    next = SequenceNumber(page.back().sequence_number.value() + 1);
    fetched.add(page);
    std::ranges::for_each(page, search);
  }
  co_return found;
}

}  // namespace zef::wallet
