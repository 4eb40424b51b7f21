// The queries that clients send to validators, and the responses. docs/reference/protocol.md specifies them in section
// 8, and defines the rules R, P, C, L and S and the invariants I. Rules E are in docs/reference/epoch-rules.md. Any query
// may get Refused instead of the response named here.
//
// A frame (net/rpc.h) holds a u64 request id and BCS(Query). The response has the same id and BCS(Answer). The order of
// fields and of alternatives is part of the wire format.
#pragma once

#include "protocol/changes.h"
#include "protocol/contacts.h"
#include "protocol/entering.h"
#include "protocol/epochs.h"
#include "protocol/refusal.h"
#include "protocol/reports.h"
#include "protocol/testimony.h"

namespace zef::protocol {

// ---- Queries

// Asks for a vote on a *fast order*, whose signature covers the request itself (rules R, P5). The response is Voted.
struct SubmitOrder {
  RequestOrder order;
  static constexpr auto fields = codec::fields<&SubmitOrder::order>;
};
// Has the validator execute certified requests (rules C). It responds with a SignedAccountState once that is durable.
struct SubmitProof {
  Proof proof;
  static constexpr auto fields = codec::fields<&SubmitProof::proof>;
};
// Reads an account. The response is a SignedAccountState.
struct QueryAccount {
  Uid account;
  FixedBytes<struct QueryNonceTag, 16> nonce;  // repeated in the signed response, which proves that it is fresh
  static constexpr auto fields = codec::fields<&QueryAccount::account, &QueryAccount::nonce>;
};
// Reads the proofs of an account's executed requests, starting at `from`. The response is an ExecutedPage.
struct QueryExecuted {
  Uid account;
  SequenceNumber from;
  std::uint32_t limit = 0;  // the maximum number of proofs; the validator clamps it to 1 to 256
  static constexpr auto fields = codec::fields<&QueryExecuted::account, &QueryExecuted::from, &QueryExecuted::limit>;
};
// Reads the credits that an account has received, starting at position `from` of this validator's list. Their order
// differs between validators. The response is a ReceivedPage.
struct QueryReceived {
  Uid account;
  std::uint64_t from = 0;
  std::uint32_t limit = 0;
  static constexpr auto fields = codec::fields<&QueryReceived::account, &QueryReceived::from, &QueryReceived::limit>;
};
// Asks the validator to identify itself. The response is NetworkInfo.
struct QueryNetwork {
  static constexpr auto fields = codec::fields<>;
};
// Reads the validator's Totals, summed over all its workers.
struct QueryTotals {
  static constexpr auto fields = codec::fields<>;
};

// ---- Queries of an account's rounds (rules P)

// Asks for a Prepare vote (P3). The response is a SignedRoundVote.
struct SubmitAttempt {
  RoundOrder order;
  codec::Rare<RoundCertificate> carried;  // an earlier certificate for the same request, which overrides lower locks
  static constexpr auto fields = codec::fields<&SubmitAttempt::order, &SubmitAttempt::carried>;
};
// Has the validator take a lock (P4). The response is Voted if earns_final_vote(), and otherwise a SignedRoundVote.
struct SubmitRelease {
  Release release;
  static constexpr auto fields = codec::fields<&SubmitRelease::release>;
};

// ---- Queries to an instance (rules L). `start` proves the request that started the instance, for a validator that
// does not know it yet.

// Proposes a decision on behalf of a locked account (L3). The response is Voted, with a PreCommit value.
struct SubmitProposal {
  Proposal proposal;
  PublicKey delegate;
  BatchSignature signature;                  // by `delegate`, over `proposal`
  codec::Bounded<Certificate, 1, 16> locks;  // the delegate's Lock certificate; to confirm, those of all accounts
  codec::Rare<Certificate> carried;          // a PreCommit certificate that justifies the decision (L4 a)
  codec::Rare<Proof> start;
  static constexpr auto fields =
      codec::fields<&SubmitProposal::proposal, &SubmitProposal::delegate, &SubmitProposal::signature,
                    &SubmitProposal::locks, &SubmitProposal::carried, &SubmitProposal::start>;
};
// Delivers a certificate to an instance. The response to a PreCommit certificate is Voted, with a Commit value. The
// response to a Commit or Timeout certificate is the InstanceState.
struct SubmitInstanceCertificate {
  Uid instance;
  Certificate certificate;
  codec::Rare<Proof> start;
  static constexpr auto fields =
      codec::fields<&SubmitInstanceCertificate::instance, &SubmitInstanceCertificate::certificate,
                    &SubmitInstanceCertificate::start>;
};
// Asks for a vote to end a round (L5). The response is Voted, with a Timeout value.
struct AskTimeout {
  Uid instance;
  Round round;
  PublicKey delegate;
  BatchSignature signature;  // by `delegate`, over AskedTimeout
  Certificate lock;          // the delegate's Lock certificate
  codec::Rare<Proof> start;
  static constexpr auto fields = codec::fields<&AskTimeout::instance, &AskTimeout::round, &AskTimeout::delegate,
                                               &AskTimeout::signature, &AskTimeout::lock, &AskTimeout::start>;
};
// Has the validator keep Lock certificates for the other participants. The response is the InstanceState.
struct ShowLocks {
  Uid instance;
  codec::Bounded<Certificate, 1, 16> locks;
  codec::Rare<Proof> start;
  static constexpr auto fields = codec::fields<&ShowLocks::instance, &ShowLocks::locks, &ShowLocks::start>;
};
// Reads an instance. The response is the InstanceState.
struct QueryInstance {
  Uid instance;
  static constexpr auto fields = codec::fields<&QueryInstance::instance>;
};

// A committee member proposes to abort an instance that has no locked account (E9). The response is Voted, with a
// PreCommit value.
struct EndInstance {
  Proposal proposal;
  PublicKey member;
  BatchSignature signature;  // by `member`, over `proposal`
  codec::Rare<Proof> start;
  static constexpr auto fields =
      codec::fields<&EndInstance::proposal, &EndInstance::member, &EndInstance::signature, &EndInstance::start>;
};

// ---- Queries about epochs (rules E)

// Reads the decisions that adopted epochs. The response is KnownEpochs.
struct AskEpochs {
  Epoch from;  // the first epoch wanted; 1 asks for all
  static constexpr auto fields = codec::fields<&AskEpochs::from>;
};
// Has the validator verify and store these epochs. The response is KnownEpochs, with any later epochs that it knows.
struct ShowEpochs {
  codec::Bounded<Adoption, 1, 64> decisions;
  static constexpr auto fields = codec::fields<&ShowEpochs::decisions>;
};
// Asks for the account's standing: its signed status at the end of `epoch`. The validator then gives the account no new
// vote in that epoch (E3). The response is a SignedStanding or a StandingWithLock.
struct AskStanding {
  Uid account;
  Epoch epoch;
  codec::Rare<Certificate> aborted;  // the certificate that aborted the instance holding the account (E9)
  static constexpr auto fields = codec::fields<&AskStanding::account, &AskStanding::epoch, &AskStanding::aborted>;
};
// Migrates the account into the epoch after that of the standings, unless it is there or in a later one already (E4).
// The response is a SignedAccountState.
struct ShowStandings {
  Uid account;
  codec::Bounded<SignedStanding, 1, committee_size_max> standings;
  static constexpr auto fields = codec::fields<&ShowStandings::account, &ShowStandings::standings>;
};
// Works like ShowStandings, for standings of which some name a lock (P7).
struct ShowLockedStandings {
  Uid account;
  codec::Bounded<ShownStanding, 1, committee_size_max> standings;
  codec::Rare<Release> highest;  // the highest lock among the standings with the highest `next`
  static constexpr auto fields =
      codec::fields<&ShowLockedStandings::account, &ShowLockedStandings::standings, &ShowLockedStandings::highest>;
};
// Lists the open accounts of a shard that are still in an epoch before `epoch`. The response is Behind.
struct QueryBehind {
  ShardId shard;
  Epoch epoch;
  std::optional<Uid> after;  // the last account of the previous page
  static constexpr auto fields = codec::fields<&QueryBehind::shard, &QueryBehind::epoch, &QueryBehind::after>;
};
// Lists the accounts of a shard that have a bound (E5) or an inherited lock (P7) in `epoch`. A bound is the set of
// requests that the previous committee may have certified. The response is Behind.
struct QueryBound {
  ShardId shard;
  Epoch epoch;
  std::optional<Uid> after;  // the last account of the previous page
  static constexpr auto fields = codec::fields<&QueryBound::shard, &QueryBound::epoch, &QueryBound::after>;
};
// Asks the validator to attest which request it executed at this number (E11). The response is a SignedTestimony.
struct AskTestimony {
  Uid account;
  SequenceNumber sequence_number;
  static constexpr auto fields = codec::fields<&AskTestimony::account, &AskTestimony::sequence_number>;
};
// Works like SubmitProof, for a proof that was refused with TestimonyNeeded.
struct SubmitTestified {
  Proof proof;
  Testimonies testimonies;  // for the proof's last request
  static constexpr auto fields = codec::fields<&SubmitTestified::proof, &SubmitTestified::testimonies>;
};

// ---- Queries for hints and pending work

inline constexpr std::size_t owners_per_query_max = 32;
inline constexpr std::size_t owned_accounts_max = 1024;  // in all pages of one response
struct OwnedAccount {
  Uid account;
  std::uint8_t magnitude = 0;  // the bit length of its balance
  friend bool operator==(const OwnedAccount&, const OwnedAccount&) = default;
  static constexpr auto fields = codec::fields<&OwnedAccount::account, &OwnedAccount::magnitude>;
};
struct OwnerCursor {
  PublicKey owner;
  std::optional<OwnedAccount> after;  // the last entry of the previous page
  static constexpr auto fields = codec::fields<&OwnerCursor::owner, &OwnerCursor::after>;
};
// Lists the open accounts of these keys, merged over all workers of the validator. The response is OwnedPages, which is
// unsigned and therefore only a hint (protocol/owned_pages.h).
struct QueryOwned {
  codec::Bounded<OwnerCursor, 1, owners_per_query_max> owners;
  static constexpr auto fields = codec::fields<&QueryOwned::owners>;
};

// The owner, or a member of a shared account, asks for the order that the validator voted for or is bound to (S4). The
// response is a PendingLock if the validator has a lock, and otherwise a PendingOrder.
struct AskPending {
  Asking asking;
  std::uint8_t member = 0;
  Signature signature;  // over `asking`, as a batch of one leaf
  static constexpr auto fields = codec::fields<&AskPending::asking, &AskPending::member, &AskPending::signature>;
};

// Asks for the Timeout certificate with which the validator entered its round (L5). The response is LastTimeout.
struct QueryTimeout {
  Uid instance;
  static constexpr auto fields = codec::fields<&QueryTimeout::instance>;
};

// A long poll for credits: the validator delays its response for a few seconds while the account has exactly `from`
// credits. The response is a ReceivedPage. It is only a hint, and may lack any of the new credits.
struct AwaitReceived {
  Uid account;
  std::uint64_t from = 0;
  static constexpr auto fields = codec::fields<&AwaitReceived::account, &AwaitReceived::from>;
};

// ---- Queries about many accounts of one shard, for catch-ups and sweeps

inline constexpr std::size_t batch_queries_max = 256;

// The queries that a QueryBatch may contain.
using BatchedQuery = std::variant<SubmitProof, SubmitTestified, QueryAccount, AskStanding, ShowStandings, AskTestimony>;
// Returns the account that the query concerns.
[[nodiscard]] const Uid& account_in(const BatchedQuery& query);
// Sends several queries at once. Each is handled as if it had come alone, after those before it. The response is
// BatchAnswers.
struct QueryBatch {
  ShardId shard;
  codec::Bounded<BatchedQuery, 1, batch_queries_max> queries;
  static constexpr auto fields = codec::fields<&QueryBatch::shard, &QueryBatch::queries>;
};

// Selects the accounts that a QueryListing returns.
using Listing = Strong<struct ListingTag, std::uint8_t, 3>;
inline constexpr Listing list_behind{0};  // the accounts of QueryBehind
inline constexpr Listing list_bound{1};   // the accounts of QueryBound
// At most one account that has opened another, which list_unswept will contain once that effect has arrived.
inline constexpr Listing list_opening{2};
// The accounts of QueryBehind that a sweep must migrate (H12). Refused with WrongEpoch until the epoch is known.
inline constexpr Listing list_unswept{3};
// Lists accounts of a shard. The response is a ListingPage. Unlike Behind, a page may be empty before the end, so that
// the work for each page is bounded.
struct QueryListing {
  ShardId shard;
  Listing listing;
  Epoch epoch;
  std::optional<Uid> after;
  static constexpr auto fields =
      codec::fields<&QueryListing::shard, &QueryListing::listing, &QueryListing::epoch, &QueryListing::after>;
};

struct HistoryCursor {
  Uid account;
  SequenceNumber from;
  static constexpr auto fields = codec::fields<&HistoryCursor::account, &HistoryCursor::from>;
};
// Reads the executed requests of several accounts. The response is Histories.
struct QueryHistories {
  ShardId shard;
  codec::Bounded<HistoryCursor, 1, batch_queries_max> accounts;  // in ascending order
  static constexpr auto fields = codec::fields<&QueryHistories::shard, &QueryHistories::accounts>;
};

// The queries that wait for a worker's budget of store reads and bytes.
using BulkQuery = std::variant<QueryBatch, QueryListing, QueryHistories, QueryChanges>;
// Sends a bulk query at the expense of the budget that the validator keeps for another validator (H4). The response is
// that of the query. With an invalid credential, or once that budget is spent, the query counts as any client's.
struct QueryAsPeer {
  BulkQuery query;
  Credential credential;
  static constexpr auto fields = codec::fields<&QueryAsPeer::query, &QueryAsPeer::credential>;
};

using Query = std::variant<SubmitOrder, SubmitProof, QueryAccount, QueryExecuted, QueryReceived, QueryNetwork,
                           QueryTotals, SubmitProposal, SubmitInstanceCertificate, AskTimeout, QueryInstance, ShowLocks,
                           AskEpochs, ShowEpochs, AskStanding, ShowStandings, QueryBehind, EndInstance, AskTestimony,
                           SubmitTestified, QueryBound, QueryOwned, AskPending, QueryTimeout, AwaitReceived, QueryBatch,
                           QueryListing, QueryHistories, SubmitAttempt, SubmitRelease, ShowLockedStandings,
                           QueryChanges, QueryAsPeer, QueryReport, QueryContacts>;

// The queries that can change an instance, and accessors for their common fields.
using InstanceMessage = std::variant<SubmitProposal, SubmitInstanceCertificate, AskTimeout, ShowLocks, EndInstance>;
[[nodiscard]] const Uid& instance_of(const InstanceMessage& message);
[[nodiscard]] const codec::Rare<Proof>& start_of(const InstanceMessage& message);

// ---- Responses

struct Voted {
  Vote vote;
  static constexpr auto fields = codec::fields<&Voted::vote>;
};

struct SignedRoundVote {
  RoundVote vote;
  ValidatorIndex validator;
  BatchSignature signature;  // by the validator, over `vote`
  static constexpr auto fields =
      codec::fields<&SignedRoundVote::vote, &SignedRoundVote::validator, &SignedRoundVote::signature>;
};

// An account's state at one validator.
struct AccountState {
  Uid account;
  std::optional<PublicKey> owner;  // Empty if the account is closed or not open yet.
  Balance balance = 0;
  SequenceNumber next;  // the sequence number of the next request
  Hash head;            // the hash that the next request must name as `previous`
  bool closed = false;
  std::optional<Hash> pending;                 // the hash of the request that the validator voted for at `next`
  std::uint64_t received = 0;                  // the length of the list that QueryReceived reads
  FixedBytes<struct QueryNonceTag, 16> nonce;  // that of the QueryAccount; zeros in other responses
  friend bool operator==(const AccountState&, const AccountState&) = default;
  static constexpr auto fields = codec::fields<&AccountState::account, &AccountState::owner, &AccountState::balance,
                                               &AccountState::next, &AccountState::head, &AccountState::closed,
                                               &AccountState::pending, &AccountState::received, &AccountState::nonce>;
};
struct SignedAccountState {
  AccountState state;
  ValidatorIndex validator;
  BatchSignature signature;  // by the validator, over `state`
  static constexpr auto fields =
      codec::fields<&SignedAccountState::state, &SignedAccountState::validator, &SignedAccountState::signature>;
};

struct ExecutedPage {
  std::vector<Proof> proofs;                // in ascending order, each continuing the one before
  std::optional<SequenceNumber> more_from;  // The next page's `from`. Empty if this is the last page.
  static constexpr auto fields = codec::fields<&ExecutedPage::proofs, &ExecutedPage::more_from>;
};

// A credit is the sum of one request's payments to one recipient. Sender, sequence number and recipient identify it.
struct ReceivedCredit {
  Uid sender;
  SequenceNumber sequence_number;
  Amount amount;
  friend bool operator==(const ReceivedCredit&, const ReceivedCredit&) = default;
  static constexpr auto fields =
      codec::fields<&ReceivedCredit::sender, &ReceivedCredit::sequence_number, &ReceivedCredit::amount>;
};
struct ReceivedPage {
  std::vector<ReceivedCredit> credits;
  std::uint64_t next = 0;   // the next page's `from`, which is this one's plus credits.size()
  std::uint64_t total = 0;  // the length of the whole list
  static constexpr auto fields = codec::fields<&ReceivedPage::credits, &ReceivedPage::next, &ReceivedPage::total>;
};

struct NetworkInfo {
  NetworkId network;
  ValidatorIndex validator;
  std::string version;
  static constexpr auto fields = codec::fields<&NetworkInfo::network, &NetworkInfo::validator, &NetworkInfo::version>;
};

// Sums over a validator's accounts. Money is conserved (I4), so at any consistent cut:
//
//   balances + (caused - received) + (fees - fees_credited) + burned = the genesis supply
struct Totals {
  std::uint64_t accounts = 0;  // accounts with a record of any kind, including closed ones
  Balance balances = 0;
  Balance burned = 0;
  Balance caused = 0;                 // the amounts sent in remote effects, such as credits
  Balance received = 0;               // the amounts of the remote effects that were applied
  Balance fees = 0;                   // the fees paid
  Balance fees_credited = 0;          // the fees credited to reward accounts
  std::uint64_t executed = 0;         // the number of executed requests
  std::uint64_t effects_waiting = 0;  // the number of remote effects not acknowledged yet
  std::uint64_t conflicts = 0;        // the number of conflicting certificates recorded (C5)
  friend bool operator==(const Totals&, const Totals&) = default;
  static constexpr auto fields = codec::fields<&Totals::accounts, &Totals::balances, &Totals::burned, &Totals::caused,
                                               &Totals::received, &Totals::fees, &Totals::fees_credited,
                                               &Totals::executed, &Totals::effects_waiting, &Totals::conflicts>;
};

// Adds the totals of one shard or worker to a sum.
void add_to(Totals& sum, const Totals& more);

struct Refused {
  Refusal why;
  static constexpr auto fields = codec::fields<&Refused::why>;
};

struct KnownEpochs {
  std::vector<Adoption> decisions;
  static constexpr auto fields = codec::fields<&KnownEpochs::decisions>;
};
struct Behind {
  std::vector<Uid> accounts;  // in ascending order
  bool more = false;          // If set, pass the last account as `after` to get the next page.
  static constexpr auto fields = codec::fields<&Behind::accounts, &Behind::more>;
};
struct SignedTestimony {
  Testimony testimony;
  ValidatorIndex validator;
  BatchSignature signature;  // by the validator, over `testimony`
  static constexpr auto fields =
      codec::fields<&SignedTestimony::testimony, &SignedTestimony::validator, &SignedTestimony::signature>;
};
struct OwnedPage {
  codec::Bounded<OwnedAccount, 0, owned_accounts_max> accounts;  // the richest first
  bool more = false;
  static constexpr auto fields = codec::fields<&OwnedPage::accounts, &OwnedPage::more>;
};
struct OwnedPages {
  codec::Bounded<OwnedPage, 1, owners_per_query_max> pages;  // one per owner, in the query's order
  std::uint16_t shards = 0;                                  // the number searched; shard_count if complete
  static constexpr auto fields = codec::fields<&OwnedPages::pages, &OwnedPages::shards>;
};
struct PendingOrder {
  RequestOrder order;  // The validator does not sign it, so the client must verify its authorisation.
  static constexpr auto fields = codec::fields<&PendingOrder::order>;
};

struct PendingLock {
  Release lock;  // The client must verify it.
  static constexpr auto fields = codec::fields<&PendingLock::lock>;
};

struct LastTimeout {
  Certificate certificate;
  static constexpr auto fields = codec::fields<&LastTimeout::certificate>;
};

using BatchedAnswer = std::variant<Refused, SignedAccountState, SignedStanding, SignedTestimony>;
struct BatchAnswers {
  codec::Bounded<BatchedAnswer, 1, batch_queries_max> answers;  // in the order of the queries
  static constexpr auto fields = codec::fields<&BatchAnswers::answers>;
};
struct ListingPage {
  std::vector<Uid> accounts;      // in ascending order
  std::optional<Uid> more_after;  // The next page's `after`. Empty if this is the last page.
  static constexpr auto fields = codec::fields<&ListingPage::accounts, &ListingPage::more_after>;
};
// The proofs ascend by account and sequence number. The page may end anywhere, so query again for what is missing.
struct Histories {
  std::vector<Proof> proofs;
  static constexpr auto fields = codec::fields<&Histories::proofs>;
};

using Answer = std::variant<Refused, Voted, SignedAccountState, ExecutedPage, ReceivedPage, NetworkInfo, Totals,
                            InstanceState, KnownEpochs, SignedStanding, Behind, SignedTestimony, OwnedPages,
                            PendingOrder, LastTimeout, BatchAnswers, ListingPage, Histories, SignedRoundVote,
                            StandingWithLock, PendingLock, ChangesPages, SignedReport, KnownContacts>;

// These functions convert between the batched and the plain variants. An Answer that no batch may contain becomes a
// refusal.
[[nodiscard]] Query unbatched(BatchedQuery query);
[[nodiscard]] BatchedAnswer batched(Answer answer);
[[nodiscard]] Query plain(BulkQuery query);

}  // namespace zef::protocol

ZEF_CODEC_DECLARE(zef::protocol::Refusal);
ZEF_CODEC_DECLARE(zef::protocol::AccountState);
ZEF_CODEC_DECLARE(zef::protocol::BatchedQuery);
ZEF_CODEC_DECLARE(zef::protocol::Query);
ZEF_CODEC_DECLARE(zef::protocol::Answer);
