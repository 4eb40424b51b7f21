// Typed queries to one validator over one connection. Responses are checked as far as is possible in isolation, which
// does not make them trusted (quorum_driver.h).
//
// Thread rule: the executor's thread. The transport, network and caches outlive the connection. Destroying it drops the
// queries in flight.
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <variant>

#include "base/executor.h"
#include "base/task.h"
#include "client/connection/outcome.h"
#include "net/rpc.h"
#include "protocol/messages.h"
#include "protocol/verification.h"

namespace zef::client {

// How long a platform may hold the first query to a URL while it starts the validator.
inline constexpr Duration cold_start_time_max = std::chrono::seconds(40);

// Why a query failed: a missing or invalid response, or a refusal.
using ValidatorError = std::variant<Error, Refusal>;
template <class T>
using Asked = std::expected<T, ValidatorError>;
[[nodiscard]] std::string describe_validator_error(const ValidatorError& validator_error);

struct ConnectionCounters {
  std::uint64_t asked = 0;
  std::uint64_t undecodable = 0;     // responses that could not be decoded
  std::uint64_t unexpected = 0;      // responses that do not match the query
  std::uint64_t bad_signatures = 0;  // votes, account states
  std::uint64_t wrong_values = 0;    // votes for another value, states of another account, old nonces
};

using Nonce = decltype(AccountState::nonce);

// A query is repeated after transient refusals, by default until its timeout.
struct Retries {
  Duration time_max{};                // for all attempts, if it is longer than the timeout of one
  std::function<bool()> abandoned{};  // the caller no longer needs the response
};

class ValidatorConnection {
 public:
  ValidatorConnection(Executor& executor, net::Transport& transport, const Network& network, RootCaches& caches,
                      ValidatorIndex index, net::Address address, net::RpcClientOptions options = {});

  [[nodiscard]] ValidatorIndex index() const { return index_; }
  [[nodiscard]] std::uint64_t weight() const { return info_->weight; }
  [[nodiscard]] const ValidatorInfo& info() const { return *info_; }
  [[nodiscard]] const net::Address& address() const { return rpc_.address(); }
  void set_address(net::Address address) { rpc_.set_address(std::move(address)); }
  [[nodiscard]] bool connected() const { return rpc_.connected(); }
  [[nodiscard]] const ConnectionCounters& counters() const { return counters_; }

  // The newest epoch that the validator is assumed to know; initially that of its committee.
  [[nodiscard]] Epoch knows() const { return knows_; }
  void set_knows(Epoch epoch) { knows_ = epoch; }
  void knows_at_most(Epoch epoch) { knows_ = std::min(knows_, epoch); }

  // Whether it missed the last wait for stragglers. Optional waits skip such a validator, until it responds in time again.
  [[nodiscard]] bool is_late() const { return late_; }
  void set_late(bool late) { late_ = late; }

  // Sends any query. A refusal counts as a response.
  [[nodiscard]] Task<Result<Answer>> ask(Query query, Duration timeout, Retries retries = {});
  // One attempt at a query that goes to several validators and was encoded once. The caller retries, as for vote().
  [[nodiscard]] Task<Result<Answer>> ask_encoded(std::shared_ptr<const Bytes> query, Duration timeout);

  // The same with the raw response, for read_answer().
  [[nodiscard]] Task<Result<Bytes>> ask_raw(std::shared_ptr<const Bytes> query, Duration timeout);
  // The same without a task. `done` receives the raw response, for read_answer().
  void ask_encoded(const Bytes& query, Duration timeout, net::RpcClient::Done done);
  [[nodiscard]] Result<Answer> read_answer(Result<Bytes> body);
  // The checks of vote(), execute() and account(), except for signatures.
  [[nodiscard]] Asked<Vote> read_vote(Result<Answer> answer, const Value& value);
  // What a response means that is not this validator's `wanted` vote.
  [[nodiscard]] ValidatorError instead_of_vote(Result<Answer> answer, const RoundVote& wanted);
  [[nodiscard]] Asked<SignedAccountState> read_state(Result<Answer> answer, const Uid& account, const Nonce& nonce);
  // For callers that verify signatures themselves.
  void count_bad_signature() { ++counters_.bad_signatures; }

  // A vote of this validator for exactly this value. Its signature is not checked yet: see check_vote().
  [[nodiscard]] Task<Asked<Vote>> vote(std::shared_ptr<const Bytes> submit_order, std::shared_ptr<const Value> value,
                                       Duration timeout);
  [[nodiscard]] bool check_vote(const Vote& vote);
  // The state after an execution, signed by this validator and of this account.
  [[nodiscard]] Task<Asked<AccountState>> execute(std::shared_ptr<const Bytes> submit_proof, Uid account,
                                                  Duration timeout);
  // The account's current state, signed with this nonce.
  [[nodiscard]] Task<Asked<AccountState>> account(Uid account, Nonce nonce, Duration timeout, Retries retries = {});
  // Unverified pages. The caller must check their certificates.
  [[nodiscard]] Task<Asked<ExecutedPage>> executed(Uid account, SequenceNumber from, std::uint32_t limit,
                                                   Duration timeout);
  [[nodiscard]] Task<Asked<ReceivedPage>> received(Uid account, std::uint64_t from, std::uint32_t limit,
                                                   Duration timeout);
  // Unsigned, so only for display and network-wide checks.
  [[nodiscard]] Task<Asked<Totals>> totals(Duration timeout);

 private:
  Task<Result<Answer>> ask_with_retries(std::shared_ptr<const Bytes> query, Duration timeout, Retries retries = {});
  template <class T>
  Asked<T> expect(Result<Answer> answer);
  Asked<AccountState> check_state(Asked<SignedAccountState> state);
  std::unexpected<ValidatorError> misbehaved(std::uint64_t ConnectionCounters::* counter, std::string_view what);

  Executor* executor_;
  const Network* network_;
  RootCaches* caches_;
  ValidatorIndex index_;
  const ValidatorInfo* info_;
  Epoch knows_;
  bool late_ = false;
  net::RpcClient rpc_;
  ConnectionCounters counters_;
};

}  // namespace zef::client
