#include "wallet/references.h"

#include <fmt/core.h>

#include "client/tags.h"
#include "crypto/sha256.h"
#include "wallet/accounts/drivers.h"
#include "wallet/accounts/history_pages.h"
#include "wallet/payments/reference_spellings.h"

namespace zef::wallet {
namespace {

Result<std::optional<SequenceNumber>> find_either_tag(WalletFile& file, const Uid& account, const Payment& tag) {
  auto found = file.find_tag(account, tag.memo);
  return !found || *found ? std::move(found) : file.find_tag(account, tag_of_everything(tag).memo);
}

// The payment that this request makes under the reference.
ReferencedPayment referenced_part(const NetworkId& network, const std::shared_ptr<const Request>& whole,
                                  const std::string& reference, RequestState state) {
  const bool done = state == RequestState::executed;
  const bool is_final = state != RequestState::signed_;
  if (!is_batch(whole->operation)) return {*whole, done, is_final};
  const auto& payments = std::get<Transfer>(whole->operation).payments;
  const auto tag = std::ranges::find(payments, reference_tag(network, whole->account, reference));
  if (tag == payments.end()) return {*whole, done, is_final};
  Request part{whole->epoch, whole->account, whole->sequence_number, whole->previous, Transfer{{*(tag - 1), *tag}}};
  return {std::move(part), done, is_final, whole};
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
  return tag != nullptr && std::ranges::any_of(spellings_of(reference), [&](const std::string& spelling) {
           return *tag == tag_of_everything(reference_tag(network, request.account, spelling));
         });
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
  const auto spellings = spellings_of(reference);
  const auto tagged = std::ranges::find_if(spellings, std::bind_front(is_tagged_for, network, std::cref(request)));
  const std::string& spelling = tagged != spellings.end() ? *tagged : reference;
  return referenced_part(network, std::make_shared<const Request>(request), spelling, RequestState::executed).id();
}

std::string reference_conflict(const std::string& reference, const Uid& from, const ReferencedPayment& other) {
  const std::string account = other.request.account.text();
  std::string remedy = other.is_final
                           ? "use a new reference for a new payment"
                           : "it is pending, so cancel it with 'zef wallet skip " + account + "' to replace it";
  if (other.request.account != from)
    remedy = fmt::format("to repeat that payment, pay from account {}; otherwise, {}", account, remedy);
  return fmt::format("the reference '{}' belongs to another payment, operation {} of account {}; {}", reference,
                     other.request.sequence_number.value(), account, remedy);
}

// Searches the file for any number of references, and reads each request once. The file must not change meanwhile.
class References::Lookup {
 public:
  using Found = Result<std::optional<ReferencedPayment>>;

  explicit Lookup(References& references, WantedPayments wanted = {})
      : file_(references.file_), network_(references.drivers_.network().id), wanted_(wanted) {}

  Found find_recorded(const std::string& reference) {
    if (!sequels_) ZEF_TRY_SET(sequels_, file_.sequels());
    for (const Sequel& sequel : *sequels_)
      if (std::ranges::count(sequel.references, reference) > 0) return ReferencedPayment{sequel.request};
    ZEF_TRY_ASSIGN(const auto& known, file_.referenced(reference));
    if (!known) return std::nullopt;
    ZEF_TRY_ASSIGN(const auto& stored, request(known->account, known->number));
    if (!stored.request || stored.state == RequestState::over) return std::nullopt;  // it never will happen
    return referenced_part(network_, stored.request, reference, stored.state);
  }

  // Stops after the first payment that it finds, unless `is_exhaustive`.
  Result<std::vector<std::optional<ReferencedPayment>>> find(const Uid& from, std::span<const std::string> references,
                                                             bool is_exhaustive) {
    ZEF_CHECK(wanted_.payments.empty() || references.size() == 1 || references.size() == wanted_.payments.size());
    std::vector<std::optional<ReferencedPayment>> found;
    ZEF_TRY(file_.in_snapshot([&]() -> Result<void> {
      ZEF_TRY_SET(pending_, shared(file_.unfinished(from)));
      if (!wanted_.payments.empty()) ZEF_TRY_SET(others_, file_.accounts_used_elsewhere());
      for (std::size_t i = 0; i < references.size(); ++i) {
        const bool is_one_each = references.size() > 1 && !wanted_.payments.empty();
        const auto payments = is_one_each ? wanted_.payments.subspan(i, 1) : wanted_.payments;
        ZEF_TRY_SET(found.emplace_back(), find_any_spelling(from, references[i], payments));
        if (found.back() && !is_exhaustive) break;
      }
      return {};
    }));
    if (!unrecorded_.empty() && file_.is_writable())
      ZEF_TRY(file_.put_references(from, unrecorded_));  // for references_of()
    return found;
  }

 private:
  struct Shared {
    std::shared_ptr<const Request> request;  // null if the file has none
    RequestState state;
  };

  static Result<Shared> shared(Result<std::optional<StoredRequest>> read) {
    ZEF_TRY_ASSIGN(auto& stored, std::move(read));
    return stored ? Shared{std::make_shared<const Request>(std::move(stored->request)), stored->state} : Shared{};
  }

  Result<Shared> request(const Uid& account, SequenceNumber number) {
    const auto [entry, is_new] = requests_.try_emplace({account, number});
    if (is_new) ZEF_TRY_SET(entry->second, shared(file_.request(account, number)));
    return entry->second;
  }

  Found find_spelling(const Uid& from, const std::string& reference, std::span<const Payment> payments) {
    ZEF_TRY_ASSIGN(auto& recorded, find_recorded(reference));
    if (recorded && recorded->done && recorded->request.account == from)
      return std::move(recorded);  // it may lack a tag
    ZEF_TRY_ASSIGN(auto& tagged, find_tagged(from, reference));
    if (tagged && !recorded) unrecorded_.emplace_back(tagged->request.sequence_number, reference);
    if (tagged) return std::move(tagged);
    if (pending_.request && is_tagged_for(network_, *pending_.request, reference))  // an order file's has no row
      return referenced_part(network_, pending_.request, reference, pending_.state);
    if (recorded) return std::move(recorded);
    for (const Uid& other : others_) {
      if (other == from) continue;
      ZEF_TRY_SET(tagged, find_tagged(other, reference));
      if (!tagged) continue;
      ZEF_TRY_ASSIGN(const bool counts, shares_recipient(tagged->request, payments));
      if (counts) return std::move(tagged);
    }
    return std::nullopt;
  }

  // The account may be a stranger's, or may have been, so its references count only for the recipients that it has paid.
  Result<bool> shares_recipient(const Request& made, std::span<const Payment> payments) {
    const auto paid = std::get<Transfer>(without_tag(made.operation)).payments;
    if (!wanted_.key)
      return std::ranges::find_first_of(paid, payments, {}, &Payment::recipient, &Payment::recipient) != paid.end();
    const auto* to = paid.empty() ? nullptr : std::get_if<Account>(&paid.front().recipient);
    if (to == nullptr || to->uid.parent() != made.account) return false;
    ZEF_TRY_ASSIGN(const auto& stored, request(made.account, SequenceNumber(to->uid.parts().back())));
    const auto* opening = stored.request ? std::get_if<OpenAccount>(&stored.request->operation) : nullptr;
    return opening != nullptr && opening->new_owner == wanted_.key;
  }

  Found find_tagged(const Uid& account, const std::string& reference) {
    ZEF_TRY_ASSIGN(const auto& number, find_either_tag(file_, account, reference_tag(network_, account, reference)));
    if (!number) return std::nullopt;
    ZEF_TRY_ASSIGN(const auto& stored, request(account, *number));
    if (!stored.request)
      return fail(ErrorKind::corrupt, "the wallet is missing a tagged request; restore it from a backup");
    return referenced_part(network_, stored.request, reference, stored.state);
  }

  Found find_any_spelling(const Uid& from, const std::string& reference, std::span<const Payment> payments) {
    std::optional<ReferencedPayment> of_another;  // account
    for (const std::string& spelling : spellings_of(reference)) {
      ZEF_TRY_ASSIGN(auto& found, find_spelling(from, spelling, payments));
      if (found && found->request.account == from) return std::move(found);
      if (!of_another) of_another = std::move(found);
    }
    return of_another;
  }

  WalletFile& file_;
  const NetworkId& network_;
  WantedPayments wanted_;
  std::vector<Uid> others_;  // the accounts that may have paid a wanted recipient
  std::optional<std::vector<Sequel>> sequels_;
  Shared pending_{};
  std::map<std::pair<Uid, SequenceNumber>, Shared> requests_;
  std::vector<std::pair<SequenceNumber, std::string>> unrecorded_;  // found by their tags alone
};

Result<std::optional<ReferencedPayment>> References::find(const std::string& reference) {
  return Lookup(*this).find_recorded(reference);
}

Result<std::optional<ReferencedPayment>> References::find(const Uid& from, const std::string& reference) {
  ZEF_TRY_ASSIGN(auto& found, Lookup(*this).find(from, {&reference, 1}, /*is_exhaustive=*/true));
  return std::move(found.front());
}

Result<std::vector<std::optional<ReferencedPayment>>> References::find_all(const Uid& from,
                                                                           std::span<const std::string> references,
                                                                           WantedPayments wanted) {
  return Lookup(*this, wanted).find(from, references, /*is_exhaustive=*/true);
}

Result<std::size_t> References::count_unused(const Uid& from, std::span<const std::string> references,
                                             WantedPayments wanted) {
  ZEF_TRY_ASSIGN(const auto& found, Lookup(*this, wanted).find(from, references, /*is_exhaustive=*/false));
  return found.size() - (!found.empty() && found.back() ? 1 : 0);
}

Result<bool> References::may_sign(const Uid& from, const std::vector<std::string>& references, SequenceNumber number) {
  ZEF_TRY_ASSIGN(const SequenceNumber missing, file_.first_missing(from, number));
  if (missing != number) return false;
  ZEF_TRY_ASSIGN(const std::size_t unused, count_unused(from, references));
  return unused == references.size();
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
  std::map<Bytes, std::pair<std::size_t, std::string>> wanted;  // by both forms of a tag: the index and the spelling
  std::size_t exact_found = 0;
  const auto search = [&](const Request& request) {
    std::shared_ptr<const Request> whole;  // kept once for all its payments
    for (const Payment* tag : tags_of(request.operation)) {
      const auto entry = wanted.extract(tag->memo);
      if (!entry) continue;
      wanted.erase(tag_of_everything(*tag).memo);
      const auto& [index, spelling] = entry.mapped();
      const bool is_exact = spelling == references[index];
      if (!is_exact && found[index]) continue;
      if (is_exact) ++exact_found;
      if (!whole) whole = std::make_shared<const Request>(request);
      found[index] = referenced_part(drivers_.network().id, whole, spelling, RequestState::executed);
    }
  };
  std::set<SequenceNumber> in_file;
  const auto want = [&](const std::string& spelling, std::size_t index) -> Result<void> {
    const Payment tag = reference_tag(drivers_.network().id, from, spelling);
    wanted[tag.memo] = wanted[tag_of_everything(tag).memo] = std::pair(index, spelling);
    ZEF_TRY_ASSIGN(const auto& number, find_either_tag(file_, from, tag));
    if (number) in_file.insert(*number);
    return {};
  };
  const auto want_all = [&]() -> Result<void> {
    for (std::size_t i = 0; i < references.size(); ++i)
      for (const std::string& other : spellings_of(references[i]))
        if (other != references[i]) ZEF_TRY(want(other, i));
    for (std::size_t i = 0; i < references.size(); ++i) ZEF_TRY(want(references[i], i));
    return {};
  };
  ZEF_CO_TRY(or_storage(file_.in_snapshot(want_all)));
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
