// The protocol's types, in the order of their fields (docs/reference/protocol.md, sections 1 to 4, 6 and 8).

import { bool, bytes, fixed, i128, list, option, pair, struct, text, u16, u32, u64, u8, variant } from "../foundation/bcs.js";

const nothing = struct({});
export const Hash = fixed(32);
const PublicKey = fixed(32);
const SequenceNumber = u64;

const parts = list(u64, 1, 32);
/** An account or instance: text like "3/0/17". @type {import("../foundation/bcs.js").Type<string>} */
export const Uid = {
  write(writer, value) {
    if (!/^(0|[1-9][0-9]*)(\/(0|[1-9][0-9]*))*$/.test(value)) throw new RangeError(`'${value}' is not an account ID`);
    parts.write(writer, value.split("/").map((it) => (it.length < 10 ? Number(it) : it)));
  },
  read: (reader) => parts.read(reader).join("/"),
};

const BatchSignature = struct({ signature: fixed(64), index: u32, size: u32, path: list(Hash, 0, 16) });

const Payment = struct({ recipient: variant({ Burn: nothing, Account: struct({ uid: Uid }) }), amount: u64, memo: bytes });
const Functionality = variant({
  AtomicSwap: nothing,
  AtomicPayments: struct({ legs: list(struct({ from: Uid, recipient: Uid, amount: u64 }), 1, 256) }),
});
export const Request = struct({
  epoch: u64,
  account: Uid,
  sequence_number: SequenceNumber,
  previous: Hash,
  operation: variant({
    Transfer: struct({ payments: list(Payment, 1, 256) }),
    OpenAccount: struct({ new_id: Uid, new_owner: PublicKey, funding: u64 }),
    ChangeOwner: struct({ new_owner: PublicKey }),
    CloseAccount: nothing,
    Skip: nothing,
    StartInstance: struct({
      new_id: Uid,
      functionality: Functionality,
      accounts: list(struct({ account: Uid, sequence_number: SequenceNumber }), 2, 16),
    }),
    LockInto: struct({ instance: Uid, delegate: PublicKey }),
  }),
});

const Decision = variant({ Confirmed: nothing, Aborted: nothing });
export const Proposal = struct({ epoch: u64, instance: Uid, round: u32, decision: Decision });
export const AskedTimeout = struct({ epoch: u64, instance: Uid, round: u32 });
const Decided = struct({ epoch: u64, proposal: Proposal, requests: list(Request, 0, 16) });
const ofRequest = struct({ request: Request });
export const Value = struct({
  kind: variant({
    Confirm: ofRequest,
    Lock: ofRequest,
    PreCommit: Decided,
    Commit: Decided,
    Timeout: AskedTimeout,
    Late: struct({ epoch: u64, request: Request }),
  }),
});
const votes = list(pair(u16, BatchSignature), 1, 256);
const Certificate = struct({ value: Value, votes });
export const Proof = struct({
  account: Uid,
  earlier: list(Request, 0, 256),
  certificate: Certificate,
  lock: option(Certificate),
});

export const Group = struct({ threshold: u8, keys: list(PublicKey, 2, 16), salt: u8 });
export const Approval = struct({ group: PublicKey, request: Hash });
export const Asking = struct({ account: Uid, sequence_number: SequenceNumber });
const approvals = list(struct({ member: u8, signature: fixed(64) }), 1, 16);
const Extra = variant({
  None: nothing,
  Start: struct({ proof: Proof }),
  Approved: struct({ group: Group, approvals, start: option(Proof) }),
});
const OrderOnWire = struct({ request: Request, owner: PublicKey, signature: BatchSignature, extra: Extra });
/**
 * An order shows its `Extra` as `proof`, which may be null, and `approved`, which only a group order has.
 * @type {import("../foundation/bcs.js").Type<any>}
 */
export const RequestOrder = {
  write(writer, { proof, approved, ...order }) {
    const extra = approved ? { Approved: { ...approved, start: proof } } : proof ? { Start: { proof } } : { None: {} };
    OrderOnWire.write(writer, { ...order, extra });
  },
  read(reader) {
    const { extra, ...order } = OrderOnWire.read(reader);
    if (!extra.Approved) return { ...order, proof: extra.Start?.proof ?? null };
    const { start, ...approved } = extra.Approved;
    return { ...order, proof: start, approved };
  },
};

export const Attempt = struct({ round: u32, request: Hash, commitment: Hash });
const RoundOrder = struct({ order: RequestOrder, attempt: Attempt });
export const RoundVote = struct({ kind: variant({ Prepare: nothing, Accept: nothing }), epoch: u64, attempt: Attempt });
const RoundCertificate = struct({ vote: RoundVote, votes });
export const Release = struct({ order: RoundOrder, secret: fixed(32), certificate: RoundCertificate });
/** No message, but the saved order of a payment to a key: the opening's release, and the transfer's attempt. */
export const KeyPayment = struct({ release: Release, transfer: struct({ order: RoundOrder, secret: fixed(32) }) });

const nonce = fixed(16);
export const AccountState = struct({
  account: Uid,
  owner: option(PublicKey),
  balance: i128,
  next: SequenceNumber,
  head: Hash,
  closed: bool,
  pending: option(Hash),
  received: u64,
  nonce,
});
const InstanceState = struct({
  start: Request,
  round: u32,
  voted: option(Decision),
  lock: option(Certificate),
  locks: list(Certificate),
  decided: option(Certificate),
});

const ValidatorInfo = struct({ name: text, public_key: PublicKey, weight: u64, reward_account: Uid });
const FeeSchedule = struct({
  base: u64,
  per_byte: u64,
  per_remote_effect: u64,
  per_creation: u64,
  per_instance_account: u64,
  min_credit: u64,
});
export const NewEpoch = struct({
  number: u64,
  previous: Hash,
  seats: list(struct({ validator: ValidatorInfo, address: text }), 1, 256),
  fees: FeeSchedule,
});
export const Adopt = struct({ round: u32, next: NewEpoch });
export const Adoption = struct({ what: Adopt, votes });
export const Standing = struct({
  account: Uid,
  epoch: u64,
  next: SequenceNumber,
  head: Hash,
  pending: list(RequestOrder, 0, 2),
});
const SignedStanding = struct({ standing: Standing, validator: u16, signature: BatchSignature });
export const LockedStanding = struct({ standing: Standing, lock: RoundVote });
const ShownStanding = struct({ signed_standing: SignedStanding, lock: option(RoundVote) });
export const Testimony = struct({ account: Uid, sequence_number: SequenceNumber, request: Hash });

const OwnedAccount = struct({ account: Uid, magnitude: u8 });

const start = option(Proof);
const SubmitProof = struct({ proof: Proof });
const SubmitTestified = struct({ proof: Proof, testimonies: struct({ epoch: u64, signatures: votes }) });
const QueryAccount = struct({ account: Uid, nonce });
const AskStanding = struct({ account: Uid, epoch: u64, aborted: option(Certificate) });
const ShowStandings = struct({ account: Uid, standings: list(SignedStanding, 1, 256) });
const AskTestimony = struct({ account: Uid, sequence_number: SequenceNumber });
const BatchedQuery = variant({ SubmitProof, SubmitTestified, QueryAccount, AskStanding, ShowStandings, AskTestimony });
const QueryBatch = struct({ shard: u16, queries: list(BatchedQuery, 1, 256) });
const QueryListing = struct({ shard: u16, listing: u8, epoch: u64, after: option(Uid) });
const QueryHistories = struct({ shard: u16, accounts: list(struct({ account: Uid, from: SequenceNumber }), 1, 256) });

// What validators exchange with each other.
const QueryChanges = struct({ nonce, cursors: list(struct({ shard: u16, since: u64, after: option(Uid) }), 1, 1024) });
const ShardChanges = struct({
  shard: u16,
  count: u64,
  accounts: list(struct({ account: Uid, next: SequenceNumber })),
  more_after: option(Uid),
});
const ChangesPage = struct({ query: Hash, shards: list(ShardChanges, 0, 1024) });
const Introduction = struct({ sender: PublicKey, recipient: PublicKey, time_ms: u64 });
const Approve = Adopt;
const Consent = struct({
  what: Approve,
  expires_ms: u64,
  leaves_behind: bool,
  approved: option(BatchSignature),
  adopted: option(BatchSignature),
});
const Report = struct({
  epoch: u64,
  progress: struct({ level: bool, swept: u64, awaited: list(u16, 0, 256) }),
  consent: option(Consent),
  lock: option(struct({ what: Approve, votes })),
});

export const Contact = struct({ validator: PublicKey, issued_ms: u64, address: text, gateway: text });
export const SignedContacts = list(struct({ contact: Contact, signature: BatchSignature }), 0, 512);
export const Query = variant({
  SubmitOrder: struct({ order: RequestOrder }),
  SubmitProof,
  QueryAccount,
  QueryExecuted: struct({ account: Uid, from: SequenceNumber, limit: u32 }),
  QueryReceived: struct({ account: Uid, from: u64, limit: u32 }),
  QueryNetwork: nothing,
  QueryTotals: nothing,
  SubmitProposal: struct({
    proposal: Proposal,
    delegate: PublicKey,
    signature: BatchSignature,
    locks: list(Certificate, 1, 16),
    carried: option(Certificate),
    start,
  }),
  SubmitInstanceCertificate: struct({ instance: Uid, certificate: Certificate, start }),
  AskTimeout: struct({
    instance: Uid,
    round: u32,
    delegate: PublicKey,
    signature: BatchSignature,
    lock: Certificate,
    start,
  }),
  QueryInstance: struct({ instance: Uid }),
  ShowLocks: struct({ instance: Uid, locks: list(Certificate, 1, 16), start }),
  AskEpochs: struct({ from: u64 }),
  ShowEpochs: struct({ decisions: list(Adoption, 1, 64) }),
  AskStanding,
  ShowStandings,
  QueryBehind: struct({ shard: u16, epoch: u64, after: option(Uid) }),
  EndInstance: struct({ proposal: Proposal, member: PublicKey, signature: BatchSignature, start }),
  AskTestimony,
  SubmitTestified,
  QueryBound: struct({ shard: u16, epoch: u64, after: option(Uid) }),
  QueryOwned: struct({ owners: list(struct({ owner: PublicKey, after: option(OwnedAccount) }), 1, 32) }),
  AskPending: struct({ asking: Asking, member: u8, signature: fixed(64) }),
  QueryTimeout: struct({ instance: Uid }),
  AwaitReceived: struct({ account: Uid, from: u64 }),
  QueryBatch,
  QueryListing,
  QueryHistories,
  SubmitAttempt: struct({ order: RoundOrder, carried: option(RoundCertificate) }),
  SubmitRelease: struct({ release: Release }),
  ShowLockedStandings: struct({ account: Uid, standings: list(ShownStanding, 1, 256), highest: option(Release) }),
  QueryChanges,
  QueryAsPeer: struct({
    query: variant({ QueryBatch, QueryListing, QueryHistories, QueryChanges }),
    credential: struct({ introduction: Introduction, signature: BatchSignature }),
  }),
  QueryReport: struct({ fresh: bool }),
  QueryContacts: struct({ shown: SignedContacts }),
});

const why = struct({ why: text });
const Refusal = variant({
  Malformed: why,
  WrongEpoch: struct({ current: u64 }),
  InactiveAccount: struct({ account: Uid }),
  AccountClosed: struct({ next: SequenceNumber, head: Hash }),
  InvalidOwner: nothing,
  InvalidSignature: nothing,
  UnexpectedSequenceNumber: struct({ expected: SequenceNumber }),
  UnexpectedPrevious: struct({ head: Hash }),
  PreviousRequestPending: struct({ pending: Request }),
  InsufficientFunds: struct({ balance: i128, needed: i128 }),
  InvalidOperation: why,
  InvalidCertificate: why,
  MissingOperations: struct({ next: SequenceNumber }),
  ConflictingCertificate: struct({ sequence_number: SequenceNumber }),
  NotSupportedYet: struct({ what: text }),
  NotFound: nothing,
  Overloaded: struct({ retry_after_ms: u32 }),
  Unavailable: why,
  Moved: struct({ shard: u16 }),
  InstanceRefused: struct({ why: text, retry_after_ms: u32, state: InstanceState }),
  AccountLocked: struct({ order: RequestOrder }),
  TestimonyNeeded: struct({ from: u64 }),
  Contended: struct({ round: u32, lock: option(Release), orders: list(RequestOrder, 0, 2) }),
});

const Refused = struct({ why: Refusal });
const SignedAccountState = struct({ state: AccountState, validator: u16, signature: BatchSignature });
const SignedTestimony = struct({ testimony: Testimony, validator: u16, signature: BatchSignature });
const BatchedAnswer = variant({ Refused, SignedAccountState, SignedStanding, SignedTestimony });

export const Answer = variant({
  Refused,
  Voted: struct({ vote: struct({ value: Value, validator: u16, signature: BatchSignature }) }),
  SignedAccountState,
  ExecutedPage: struct({ proofs: list(Proof), more_from: option(SequenceNumber) }),
  ReceivedPage: struct({
    credits: list(struct({ sender: Uid, sequence_number: SequenceNumber, amount: u64 })),
    next: u64,
    total: u64,
  }),
  NetworkInfo: struct({ network: Hash, validator: u16, version: text }),
  Totals: struct({
    accounts: u64,
    balances: i128,
    burned: i128,
    caused: i128,
    received: i128,
    fees: i128,
    fees_credited: i128,
    executed: u64,
    effects_waiting: u64,
    conflicts: u64,
  }),
  InstanceState,
  KnownEpochs: struct({ decisions: list(Adoption) }),
  SignedStanding,
  Behind: struct({ accounts: list(Uid), more: bool }),
  SignedTestimony,
  OwnedPages: struct({ pages: list(struct({ accounts: list(OwnedAccount, 0, 1024), more: bool }), 1, 32), shards: u16 }),
  PendingOrder: struct({ order: RequestOrder }),
  LastTimeout: struct({ certificate: Certificate }),
  BatchAnswers: struct({ answers: list(BatchedAnswer, 1, 256) }),
  ListingPage: struct({ accounts: list(Uid), more_after: option(Uid) }),
  Histories: struct({ proofs: list(Proof) }),
  SignedRoundVote: struct({ vote: RoundVote, validator: u16, signature: BatchSignature }),
  StandingWithLock: struct({ signed_standing: SignedStanding, lock: Release }),
  PendingLock: struct({ lock: Release }),
  ChangesPages: struct({ pages: list(struct({ page: ChangesPage, signature: BatchSignature }), 0, 1024) }),
  SignedReport: struct({ report: Report, signature: BatchSignature, prompted_ms: u64 }),
  KnownContacts: struct({ contacts: SignedContacts }),
});

export const Genesis = struct({
  network_name: text,
  nonce: fixed(32),
  validators: list(ValidatorInfo, 1, 256),
  fees: FeeSchedule,
  accounts: list(struct({ owner: PublicKey, balance: u64 })),
});
