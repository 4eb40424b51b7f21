#include "demo/acknowledged.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

namespace zef::demo {
namespace {

using namespace protocol;

constexpr std::uint32_t page = 256;
constexpr Duration recheck_time_max = std::chrono::seconds(40);
constexpr Duration recheck_after = std::chrono::milliseconds(100);

// Retries while the validator is overloaded. Any other error goes to `found`, and nothing is returned.
template <class Page>
Task<std::optional<Page>> read_page(Executor& executor, std::function<Task<client::Asked<Page>>()> ask,
                                    DrillFindings& found) {
  for (;;) {
    auto got = co_await ask();
    if (got) co_return std::move(*got);
    if (!is_overload(got.error())) {
      found.add_error(client::describe_validator_error(got.error()));
      co_return std::nullopt;
    }
    co_await sleep_for(executor, recheck_after);
  }
}

}  // namespace

bool is_overload(const client::ValidatorError& error) {
  const auto* refusal = std::get_if<Refusal>(&error);
  return refusal != nullptr && std::holds_alternative<Overloaded>(*refusal);
}

void Acknowledged::add(const Request& request) {
  accounts_[request.account].executed.push_back(hash_of(network_.id, request));
  const auto* transfer = std::get_if<Transfer>(&request.operation);
  if (transfer == nullptr) return;
  const Payment& payment = transfer->payments.front();
  if (const auto* recipient = std::get_if<Account>(&payment.recipient))
    accounts_[recipient->uid].received[{request.account, request.sequence_number}] = payment.amount;
}

Task<void> Acknowledged::compare(Executor& executor, client::ValidatorConnection& validator, Uid account,
                                 DrillFindings& found) const {
  AccountHistory history = accounts_.contains(account) ? accounts_.at(account) : AccountHistory();
  std::vector<Hash> there;
  for (std::optional<SequenceNumber> from = SequenceNumber(0); from;) {
    const auto got = co_await read_page<ExecutedPage>(
        executor, [&] { return validator.executed(account, *from, page, recheck_time_max); }, found);
    if (!got) break;
    for (const Proof& proof : got->proofs)
      if (const auto requests = requests_of(network_, proof))
        for (const auto& item : *requests)
          if (item.request->sequence_number.value() == there.size()) there.push_back(item.hash);
    from = got->more_from;
  }
  const auto [extra, missing] = std::ranges::mismatch(there, history.executed);
  found.lost += static_cast<std::uint64_t>(history.executed.end() - missing);
  found.duplicated += static_cast<std::uint64_t>(there.end() - extra);

  Credits& expected = history.received;
  for (std::uint64_t from = 0;;) {
    const auto got = co_await read_page<ReceivedPage>(
        executor, [&] { return validator.received(account, from, page, recheck_time_max); }, found);
    if (!got) break;
    for (const ReceivedCredit& credit : got->credits) {
      const auto known = expected.find({credit.sender, credit.sequence_number});
      if (known == expected.end() || known->second != credit.amount)
        ++found.duplicated;
      else
        expected.erase(known);
    }
    if (got->credits.empty() || got->next >= got->total) break;
    from = got->next;
  }
  found.lost += expected.size();
}

}  // namespace zef::demo
