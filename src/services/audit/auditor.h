// Audits what validators publish (books/public_files.h), with GET alone; docs/reference/audit-rules.md has the
// rules. One *pass* replays each source's new public heads (source.h), computes the audited ledger from all their requests
// (ledger.h), reviews their published claims (claims.h) and names each one's newest proven head. All state is on disk
// (workspace.h).
//
// Thread rule: one executor. One call at a time; an auditor whose call was cancelled can only be destroyed.
#pragma once

#include <filesystem>

#include "audit/location.h"
#include "audit/pace.h"
#include "audit/verdict.h"
#include "books/table.h"
#include "protocol/genesis.h"

namespace zef::audit {

// An account of the ledger. opening + received + state.fees - sent - fees_paid - burned = state.balance.
struct LedgerAccount {
  books::AccountRow state;
  protocol::Balance opening = 0;  // in the genesis
  protocol::Balance received = 0;
  protocol::Balance sent = 0;
  protocol::Balance fees_paid = 0;
  protocol::Balance burned = 0;
};

struct LedgerRequest {
  protocol::Request request;
  protocol::Hash hash;
  protocol::Balance fee = 0;
  protocol::Balance destroyed = 0;  // by closing the account, with all that it received later
  protocol::Balance weight = 0;     // of the newest committee's members that publish it
};

// Receives the ledger. The first error ends the visit.
struct LedgerVisitor {
  std::function<Result<void>(const LedgerAccount&)> account;
  std::function<Result<void>(const LedgerRequest&)> request;
  // An account's credits come in the order of their arrival at the first source, then those that it lacks.
  std::function<Result<void>(const protocol::Uid& recipient, std::uint64_t arrival, const protocol::ReceivedCredit&)>
      credit;
};

// The account holds at least `state.balance`, without fee income, unless it has made request `state.next`.
struct ProvenAccount {
  books::AccountRow state;
  // Credits that too few sources publish, and that the state leaves out:
  std::uint64_t unconfirmed_credits = 0;
  protocol::Balance unconfirmed_amount = 0;
};

class Auditor {
 public:
  struct Options {
    // Continues from this file, and saves each pass in it. Empty: a temporary file.
    std::filesystem::path state_file = {};
    // Audits only this account's history and claims; without a state file.
    std::optional<protocol::Uid> account = {};
    ProgressMeter::OnProgress progress = {};
    // How long a slow source may hold up the others in one pass (readers.h); without an account.
    std::optional<Duration> delay_max = {};
  };
  // The references must outlive the auditor. A source can withhold epochs, so the network must know the current one, from
  // the validators. It also learns the published ones. Errors: those of the state file.
  [[nodiscard]] static Result<Auditor> open(Executor& executor, const protocol::Genesis& genesis,
                                            const protocol::Network& network, std::vector<Location> locations,
                                            Options options);
  Auditor(Auditor&&) noexcept;
  ~Auditor();

  // One pass. The report has what is wrong with a source; an error is one of the local disk, and is final.
  // `confirmed` is the newest epoch that the caller has from the validators. A source that contradicts it is damaged.
  Task<Result<AuditResult>> advance(protocol::Epoch confirmed = protocol::first_epoch);
  // Whether a signed fault or a conflict was found. Later passes examine damage again.
  [[nodiscard]] bool has_lasting_fault() const;

  // After a pass with Options::account, whose report it updates. not_found: no source knows the account.
  Task<Result<ProvenAccount>> prove_account(AuditResult& report);
  // After a pass over all accounts, without Options::delay_max.
  Task<Result<void>> visit_ledger(LedgerVisitor visitor);

 private:
  struct State;
  explicit Auditor(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace zef::audit
