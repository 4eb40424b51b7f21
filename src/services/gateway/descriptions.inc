R"(
.aborted: The Commit certificate that aborted the instance which holds the account, if any
.account: The account's UID
.after: The last entry of the previous page; null for the first page
.amount: In base units
.attempt: What the owner has signed for this round
.decisions: The decisions that adopted epochs, in ascending order
.delegate: The key that acts for a locked account in the instance
.epoch: The epoch's number
.head: The hash that the account's next request must name as `previous`
.instance: The instance's UID
.member: The member's index among the group's keys
.more: Whether further pages follow
.more_after: The next page's `after`; null on the last page
.new_id: The sender's UID, followed by this request's sequence number
.new_owner: The new owner's Ed25519 public key, or a group key
.next: The sequence number of the account's next request
.nonce: Random bytes that the signed response covers, which proves that it is fresh
.order: The request with its authorisation
.proposal: The proposed decision
.request: The request
.round: The round's number, from 0
.sequence_number: The request's position in its account's history, from 0
.shard: The shard's number
.signature: The validator's signature over the statement beside it
.standings: The standings of a quorum of the old committee
.start: The proof of the request that started the instance, for a validator that does not know it yet
.validator: The validator's index in the committee
.votes: A quorum's signatures, each after its validator's index, in ascending order
.why: The cause, for people

NetworkInfo: A validator's network and seat
NetworkInfo.network: The network's ID, which is the hash of its genesis
NetworkInfo.version: The validator's release
Totals: Sums over one validator's accounts
Totals.accounts: The number of accounts, including closed ones
Totals.balances: The sum of all balances
Totals.burned: The amount that was destroyed
Totals.caused: The amounts sent to other accounts
Totals.received: The part of `caused` that was applied
Totals.fees: The fees paid
Totals.fees_credited: The fees credited to reward accounts
Totals.executed: The number of executed requests
Totals.effects_waiting: The number of effects between shards that are not acknowledged yet
Totals.conflicts: The number of conflicting certificates that the validator has recorded
SignedAccountState: An account's state, signed by one validator
SignedAccountState.state: What the validator has signed
AccountState: An account's state at one validator
AccountState.owner: The owner's public key or group key; null if the account is closed or not open yet
AccountState.balance: In base units. It is negative while the validator lacks credits that the account has spent
AccountState.closed: Whether the account is closed permanently
AccountState.pending: The hash of the request that the validator has voted for at `next`, if any
AccountState.received: The length of the validator's list of the account's credits
AccountState.nonce: That of the query; zeros in other responses
BatchSignature: One Ed25519 signature over a Merkle tree of messages, and the position of one message in it
BatchSignature.signature: The signature over the tree's root
BatchSignature.index: The message's position among the leaves
BatchSignature.size: The number of leaves
BatchSignature.path: The hashes that lead from the leaf to the root
ExecutedPage: A page of an account's history
ExecutedPage.proofs: In ascending order, each continuing the one before
ExecutedPage.more_from: The next page's `from`; null on the last page
ReceivedPage: A page of one validator's list of an account's credits. It is unsigned, so verify each entry
ReceivedPage.credits: In the order in which this validator applied them
ReceivedPage.next: The next page's `from`
ReceivedPage.total: The length of the whole list
ReceivedCredit: The sum of one request's payments to one account
ReceivedCredit.sender: The paying account
OwnedPages: The accounts of several keys. It is unsigned, so verify each entry
OwnedPages.pages: One for each key, in the query's order
OwnedPages.shards: How many shards were searched; fewer than all if the result is incomplete
OwnedPage: The open accounts of one key
OwnedPage.accounts: The richest first
OwnedAccount: An account of a key
OwnedAccount.magnitude: The bit length of its balance
EncodedBatch: Several queries, or their responses
EncodedBatch.items: Each as hexadecimal BCS. An empty response means that the query must be sent alone
CommitteeDirectory: What a client needs beside the genesis to reach the current committee
CommitteeDirectory.network: The network's ID
CommitteeDirectory.adoptions: The decisions on all epochs from 1 on
.contacts: At most one for each member of the newest and of the previous committee
SignedContact: A contact, signed by its validator
SignedContact.contact: What the validator has signed
ValidatorContact: Where clients reach a validator
ValidatorContact.validator: The validator's public key
ValidatorContact.issued_ms: In Unix milliseconds; a later contact replaces an earlier one
ValidatorContact.address: The validator's address, as in network.json
ValidatorContact.gateway: The URL of its HTTP API; empty if it has none

Request: An operation and its position in an account's history
Request.epoch: The epoch whose committee is to vote, and whose fees apply
Request.previous: The account's head, a hash that links every request back to the genesis
Request.operation: What the account does
Transfer: Pays one or more recipients
Transfer.payments: Including the burns with which wallets tag and date a transfer
Payment: One part of a transfer
Payment.recipient: An account, or nobody
Payment.memo: Up to 64 bytes in hexadecimal. For a deposit address, they start with ff637573 and the customer's number
Burn: Destroys the amount
Account: Pays an account
Account.uid: The recipient's UID
OpenAccount: Opens a child account
OpenAccount.funding: What the new account gets, in base units
ChangeOwner: Gives the account to another key
CloseAccount: Closes the account permanently, and destroys its balance
Skip: Uses a sequence number, and has no other effect
StartInstance: Starts an instance: the one-shot consensus that confirms or aborts a swap or a settlement
StartInstance.functionality: What happens if the instance confirms
StartInstance.accounts: The accounts that must lock
AtomicSwap: Each account goes to the delegate of the next participant
AtomicPayments: Payments that happen together or not at all
AtomicPayments.legs: The payments
Leg: One payment of a settlement
Leg.from: The paying participant
Leg.recipient: The receiving account
Participant: An account of an instance, and the sequence number at which it must lock
LockInto: Leaves the account's next operation to an instance's decision

Proof: Consecutive requests of one account, and the certificate that vouches for them
Proof.earlier: The requests that precede the certified one, in ascending order
Proof.certificate: For the last request
Proof.lock: The account's Lock certificate, if `certificate` aborts an instance
Certificate: A value that a quorum has signed
.value: What the validators vote for
Value: What a final vote signs
Value.kind: The statement
Confirm: The request is final
Lock: The request locks its account into an instance
PreCommit: The first vote on an instance's decision
Commit: An instance's final decision
.requests: What the accounts execute if the decision confirms
Timeout: A round of an instance has ended
Late: A request of an earlier epoch, certified by a later committee
Late.epoch: The epoch of the certifying committee
Proposal: A decision that is proposed to an instance
Proposal.decision: Whether the swap or settlement happens
Confirmed: The swap or settlement happens
Aborted: The swap or settlement does not happen
Vote: One validator's final vote
Voted: A final vote
.vote: The vote
RequestOrder: A request with its owner's signature or its group's approvals
RequestOrder.owner: The owner's public key, or the group key
RequestOrder.signature: The owner's, over the request or its attempt; all zeros for a group
RequestOrder.proof: For LockInto, the proof of the request that started the instance
RequestOrder.approved: For a shared account, its members' approvals
Approvals: What a shared account's order has in place of a signature
Approvals.group: The group that owns the account
Approvals.approvals: Exactly as many as the threshold, by ascending member
Group: The owner of a shared account
Group.threshold: How many members must approve a request
Group.keys: The members' public keys, in ascending order
Group.salt: Makes the group key a usable key
MemberApproval: One member's approval
MemberApproval.signature: The member's, over the group key and the hash of the attempt or the request
Attempt: A request in one round. It cannot be certified until its signer reveals the secret
Attempt.request: The request's hash
Attempt.commitment: The SHA-256 of a fresh secret
RoundOrder: An order whose authorisation covers an attempt
RoundVote: A vote that a later round can replace
RoundVote.kind: The step of the round
Prepare: The first vote on an attempt
Accept: The second vote on an attempt after round 0
SignedRoundVote: One validator's vote in a round
RoundCertificate: A quorum's votes in a round
Release: An attempt with its secret and its certificate. Any holder can have it certified
Release.secret: What the attempt has committed to
Release.certificate: The votes that the attempt has earned
InstanceState: An instance at one validator. Only its certificates can be verified
InstanceState.start: The request that started the instance
InstanceState.voted: The decision that this validator has voted for in this round, if any
InstanceState.lock: A PreCommit certificate, if any
InstanceState.locks: The Lock certificates shown so far, in the order of the accounts
InstanceState.decided: The Commit certificate that has ended the instance, if any

SubmitOrder: Asks for a final vote on a fast order
SubmitProof: Has the validator execute certified requests
.proof: The certified requests
SubmitAttempt: Asks for a Prepare vote
SubmitAttempt.carried: An earlier certificate for the same request, which overrides lower locks
SubmitRelease: Has the validator take a lock, and vote
SubmitRelease.release: The attempt with its secret and its certificate
QueryAccount: Reads an account
QueryExecuted: Reads the proofs of an account's requests
QueryExecuted.from: The first sequence number wanted
.limit: The most entries wanted; the validator may return fewer
QueryReceived: Reads the credits that an account has received
QueryReceived.from: The first position wanted in this validator's list
AwaitReceived: Waits a few seconds for a new credit
AwaitReceived.from: How many credits the caller knows in this validator's list
QueryNetwork: Asks the validator to identify itself
QueryTotals: Reads the validator's totals
QueryOwned: Lists the open accounts of keys
QueryOwned.owners: The keys, each with its position
OwnerCursor: A position in the list of a key's accounts
OwnerCursor.owner: The public key
QueryContacts: Reads the validators' contacts, and has this validator keep newer ones
QueryContacts.shown: The contacts that the sender knows; empty in a client's query
KnownContacts: The contacts that a validator knows
AskPending: Asks for the order that the validator keeps for a sequence number
AskPending.asking: What the owner or member has signed
AskPending.signature: The owner's or a member's, over `asking`
Asking: An account and one of its sequence numbers
PendingOrder: The fast order that the validator has voted for or is bound to. Verify its authorisation
PendingLock: The validator's lock. Verify it
PendingLock.lock: The release that the validator has accepted
SubmitProposal: Proposes a decision on behalf of a locked account
SubmitProposal.signature: The delegate's, over `proposal`
SubmitProposal.locks: The delegate's Lock certificate; to confirm, those of all accounts
SubmitProposal.carried: A PreCommit certificate that justifies the decision, if any
SubmitInstanceCertificate: Delivers a certificate to an instance
SubmitInstanceCertificate.certificate: A PreCommit, Commit or Timeout certificate
AskTimeout: Asks for a vote to end a round of an instance
AskTimeout.signature: The delegate's, over the epoch, the instance and the round
AskTimeout.lock: The delegate's Lock certificate
QueryInstance: Reads an instance
ShowLocks: Has the validator keep Lock certificates for the other participants
ShowLocks.locks: The Lock certificates
EndInstance: A committee member proposes to abort an instance that has no locked account
EndInstance.member: The member's public key
EndInstance.signature: The member's, over `proposal`
QueryTimeout: Asks how the validator entered the instance's current round
LastTimeout: How the validator entered the instance's current round
LastTimeout.certificate: The Timeout certificate of the previous round

AskEpochs: Reads the decisions that adopted epochs
AskEpochs.from: The first epoch wanted; 1 asks for all
ShowEpochs: Has the validator verify and store epochs
KnownEpochs: The epochs that a validator knows
Adoption: A committee's decision on the next epoch
Approval: A committee's first vote on the next epoch
.what: What the members have signed
Adopt: The final vote on the next epoch
Adopt.next: The proposed epoch
Approve: The first vote on the next epoch
Approve.next: The proposed epoch
NewEpoch: A committee and its fees
NewEpoch.number: The epoch's number
NewEpoch.previous: The hash of the epoch before; for epoch 1, the network's ID
NewEpoch.seats: The validators, by index
NewEpoch.fees: The prices in this epoch
Seat: A validator and where clients reach it
Seat.validator: The holder of the seat
Seat.address: As in network.json
ValidatorInfo: A member of a committee
ValidatorInfo.name: The validator's name
ValidatorInfo.public_key: The key with which it votes
ValidatorInfo.weight: Its voting power; with 0, its votes are refused
ValidatorInfo.reward_account: The account that receives its share of the fees
FeeSchedule: The prices that make up each validator's share of a fee, in base units
FeeSchedule.base: For each request
FeeSchedule.per_byte: For each byte of the request in BCS
FeeSchedule.per_remote_effect: For each effect on another account or an instance
FeeSchedule.per_creation: For creating an account or an instance
FeeSchedule.per_instance_account: For each account of an instance
FeeSchedule.min_credit: The smallest payment to an account
AskStanding: Asks for an account's standing, after which the validator gives it no new vote in that epoch
Standing: An account's status at a validator that has stopped voting for it in this epoch
Standing.pending: The orders that the validator has voted for at `next`, or may have to; two stand for any
SignedStanding: One validator's standing of an account
SignedStanding.standing: What the validator has signed
.signed_standing: The standing with its signature
ShownStanding: A standing with or without a lock
ShownStanding.lock: The vote of the member's lock, which the signature also covers; null without one
StandingWithLock: A member's standing, and the lock that it names
StandingWithLock.lock: The release that the member has accepted
ShowStandings: Migrates an account into the epoch after that of the standings
ShowLockedStandings: Works like ShowStandings, for standings of which some name a lock
ShowLockedStandings.highest: The highest lock among the standings with the highest `next`
AskTestimony: Asks the validator to attest which request it has executed at a number
Testimony: What a validator has executed at a number, and so at all before it
Testimony.request: The request's hash
SignedTestimony: One validator's attestation of an execution
SignedTestimony.testimony: What the validator has signed
Testimonies: Attestations of one execution by members of one epoch
Testimonies.signatures: Each after its validator's index, in ascending order
SubmitTestified: Works like SubmitProof, for a proof whose signers have retired
SubmitTestified.testimonies: For the proof's last request

QueryBehind: Lists the open accounts of a shard that are still in an earlier epoch
QueryBound: Lists the accounts of a shard that a request of the previous epoch may bind
Behind: A page of accounts that a migration concerns
.accounts: In ascending order
QueryListing: Lists accounts of a shard for a sweep
QueryListing.listing: 0 as QueryBehind, 1 as QueryBound, 2 an account whose opening is in flight, 3 those that a sweep must migrate
ListingPage: A page of accounts, which may be empty before the end
QueryBatch: Sends several queries about one shard at once
QueryBatch.queries: Each is handled after those before it
BatchAnswers: The responses to a QueryBatch
BatchAnswers.answers: In the order of the queries
QueryHistories: Reads the executed requests of several accounts of one shard
HistoryCursor: A position in an account's history
HistoryCursor.from: The first sequence number wanted
Histories: A page of histories, which may end anywhere
Histories.proofs: Ascending by account and sequence number
QueryChanges: Lists the accounts that have executed a request since the cursors
QueryChanges.cursors: One for each shard wanted
ShardCursor: A position in a shard's changes
ShardCursor.since: The shard's count of executed requests, up to which the sender knows all changes
ChangesPages: The changes of at least one of the shards wanted
ChangesPages.pages: One from each worker that has responded
SignedChangesPage: One worker's changes, signed by the validator
SignedChangesPage.page: What the validator has signed
ChangesPage: One worker's changes
ChangesPage.query: The hash of the query, which covers its nonce and cursors
ChangesPage.shards: The changes of each shard
ShardChanges: The accounts of one shard that have changed
ShardChanges.count: How many requests the shard has executed
ChangedAccount: An account that has executed a request
QueryAsPeer: Sends a bulk query on the budget that the validator keeps for another validator
QueryAsPeer.query: The bulk query
QueryAsPeer.credential: Shows which validator sends it
Credential: A signed introduction
Credential.introduction: What the sender has signed
Introduction: A validator's statement that the bearer acts for it at one recipient
Introduction.sender: The sending validator's public key
Introduction.recipient: The receiving validator's public key
Introduction.time_ms: In Unix milliseconds; at most an hour from the recipient's clock
QueryReport: Reads the validator's report
QueryReport.fresh: Whether a report has changed, so that the validator should read them again
SignedReport: A validator's signed report
SignedReport.report: What the validator has signed
SignedReport.prompted_ms: When the worker last received a query with `fresh`, in Unix milliseconds; 0 if never
ValidatorReport: What a validator publishes about itself
ValidatorReport.epoch: The newest epoch that the validator knows
ValidatorReport.progress: How far it has caught up and swept
ValidatorReport.consent: Its operator's consent to the next epoch, if any
ValidatorReport.lock: The approval to which its votes on the next epoch are bound, if any
HealerProgress: How far a validator has caught up and swept
HealerProgress.level: Whether a validator without a seat has caught up with the committee
HealerProgress.swept: The newest epoch whose sweep it has completed
HealerProgress.awaited: The indexes of silent old members that stuck accounts wait for
Consent: An operator's agreement to one proposal in one round
Consent.expires_ms: In Unix milliseconds
Consent.leaves_behind: Whether the adoption need not wait for the validator's sweep
Consent.approved: The validator's first vote; null if its lock forbids that vote
Consent.adopted: The validator's final vote, if it has cast one

Refused: The validator refuses the query
Refused.why: The reason, with what the client needs to continue
Malformed: The query cannot be decoded, or breaks a limit
WrongEpoch: The query is of another epoch than the account or the validator
WrongEpoch.current: The epoch that applies
InactiveAccount: The account does not exist, or has no owner yet
AccountClosed: The account is closed permanently
InvalidOwner: The signing key does not own the account
InvalidSignature: A signature is wrong
UnexpectedSequenceNumber: The request does not have the account's next number
UnexpectedSequenceNumber.expected: The account's next number at this validator
UnexpectedPrevious: The request does not follow the account's head
PreviousRequestPending: The validator has voted for another request with this number
PreviousRequestPending.pending: That request
InsufficientFunds: The account holds too little at this validator
InsufficientFunds.balance: What it holds, in base units
InsufficientFunds.needed: The amounts and the fee, in base units
InvalidOperation: A rule forbids the operation
InvalidCertificate: The certificate or proof is wrong
MissingOperations: The validator lacks earlier requests of the account; send their proofs first
ConflictingCertificate: The validator has executed another request at this number
NotSupportedYet: The validator does not implement this
NotSupportedYet.what: The missing feature
NotFound: The validator does not have what was asked for
Overloaded: The validator is busy; retry
Overloaded.retry_after_ms: How long to wait, in milliseconds
Unavailable: The validator cannot serve the query now; retry
Moved: The shard is moving to another worker; retry
InstanceRefused: The message does not fit the instance's state
InstanceRefused.retry_after_ms: The milliseconds until a Timeout vote is possible; 0 if waiting does not help
InstanceRefused.state: The state from which the client can continue
AccountLocked: The account cannot leave its epoch until the instance that holds it is decided
AccountLocked.order: The order that has locked the account
TestimonyNeeded: The certificate's signers have retired, so later members must attest its execution
TestimonyNeeded.from: The earliest epoch whose members count
Contended: Another attempt or request has the account's next number
Contended.lock: The release that the validator has accepted, if any
Contended.orders: The fast order that it has voted for or is bound to, unless the lock voids it
)"
