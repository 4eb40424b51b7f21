// The signer's server, which authorises signing requests.
//
// A worker is served if the transport has verified its certificate, and the store has an Active worker head with its id and
// the certificate's name. The head is re-read every few seconds while the worker sends requests, so a sealed worker is
// soon refused. During a store outage, which also stalls workers, a head is trusted for a minute. A pool's certificate
// covers all its workers (ledger/pool.h).
//
// Any certificate of the validator may request a test signature, once per second in total. The signer builds that
// message itself, in a domain that no verifier accepts.
//
// A vote on an epoch is a batch of one leaf (E2). No certificate permits it: it needs the signature of an approver's key,
// and must be the vote that the store's ballot records. Workers send the two children of a root, which is therefore no
// leaf. A root without its children could be such a vote, and is always refused.
//
// Thread rule: one executor.
#pragma once

#include <map>
#include <vector>

#include "base/log_digest.h"
#include "crypto/signer.h"
#include "ledger/identity/store_id.h"
#include "net/rpc.h"
#include "signer/messages.h"
#include "store/object_store.h"

namespace zef::signer {

class Gate {
 public:
  struct Options {
    net::Address address;
    std::uint64_t signatures_per_second_max = 250;  // for each worker, which asks for 200; more have to wait
    Duration poll_period = std::chrono::seconds(5);
    Duration trust_max = std::chrono::minutes(1);
    // Delays refusals, which limits the store requests that a caller can cause.
    Duration refusal_delay = std::chrono::seconds(1);
    // A new worker is served only while the store has this id: it may have been emptied since the signer started.
    std::optional<ledger::StoreId> store_id{};
    bool pool = false;  // the certificate ledger::pool_certificate is shared by a pool
    std::vector<crypto::PublicKey> approvers{};
  };
  // All outlive it. The store is only read.
  struct Parts {
    Executor& executor;
    store::ObjectStore& store;
    net::Transport& transport;
    const protocol::NetworkId& network;
    const crypto::Signer& key;
  };
  Gate(const Parts& parts, Options options);

  [[nodiscard]] Result<net::Address> start();

  // How many signatures workers have got, by their names.
  [[nodiscard]] const std::map<std::string, std::uint64_t>& signatures() const { return signatures_; }
  [[nodiscard]] std::uint64_t refusals() const { return refusals_; }
  struct Metrics {
    bool key_usable = false;
    std::uint64_t signatures = 0, refusals = 0, ballots = 0, kms_signatures = 0;
  };
  [[nodiscard]] Metrics metrics() const;
  // Why the key does not sign, at most a second ago; empty if it does.
  [[nodiscard]] const std::string& key_error() const { return key_error_; }

 private:
  struct Caller {
    net::ConnectionId connection{};
    std::uint64_t request_id = 0;
    std::string name;  // in its certificate
  };
  struct Worker {
    std::string name;                 // in its head
    bool active = false;              // its WAL accepts records
    std::optional<MonotonicTime> at;  // When its head was last read. Empty if it never was.
    bool refreshing = false;
    MonotonicTime next{};  // when it may have its next signature
  };

  Task<> serve(Caller caller, std::optional<SignerRequest> request);
  // Errors: unavailable (the caller may retry), refused.
  Task<Result<SignerResponse>> handle(const AskKey& request, const std::string& name);
  Task<Result<SignerResponse>> handle(const AskApprovers& request, const std::string& name);
  Task<Result<SignerResponse>> handle(const Sign& request, const std::string& name);
  Task<Result<SignerResponse>> handle(const SignNode& request, const std::string& name);
  Task<Result<SignerResponse>> handle(const AskTerms& request, const std::string& name);
  Task<Result<SignerResponse>> handle(const Probe& request, const std::string& name);
  Task<Result<SignerResponse>> handle(const SignBallot& request, const std::string& name);
  Task<Result<crypto::Signature>> sign_for(ledger::WorkerId id, const std::string& name, Bytes message);
  Task<Result<crypto::Signature>> use_key(Bytes message);
  Task<Result<void>> check(ledger::WorkerId id, const std::string& name);
  Task<Result<void>> check_ballot(crypto::Hash leaf);
  Task<Result<void>> refresh(ledger::WorkerId id);
  Task<> refresh_in_background(ledger::WorkerId id);
  Task<> watch_key();
  Task<std::unexpected<Error>> refuse(const std::string& name, Error why);
  [[nodiscard]] SigningTerms terms();

  Parts parts_;
  Options options_;
  Allowed allowed_;
  std::map<ledger::WorkerId, Worker> workers_;
  std::map<std::string, std::uint64_t> signatures_;
  std::uint64_t refusals_ = 0;
  std::uint64_t ballots_ = 0;
  std::uint64_t billed_reported_ = 0;  // to workers
  MonotonicTime next_probe_{};
  std::string key_error_;
  log::Digest digest_;
  net::RpcServer server_;
  TaskScope scope_;  // last: its tasks use everything above
};

}  // namespace zef::signer
