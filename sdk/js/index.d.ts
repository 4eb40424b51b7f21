// The supported API of the zefchain package. test/types/conformance.ts checks it against the implementation.
//
// A misspelt option, such as `maxFee`, throws TypeError. So does a safeguard that the call does not have, such as
// `feeMax` in `new Client`. Options that resemble no known one are ignored.

/** Bytes in hexadecimal: keys, hashes, signatures and memos. Public keys in arguments may also be checked keys. */
export type Hex = string;
/** An account or instance ID, such as "3/0/17". Arguments may also be checked addresses, such as "3/0/17-k7qm". */
export type Uid = string;
/** A signed operation, as `save` receives it and `finish` takes it. Any holder can have it executed. */
export type SavedOrder = string;
/** A protocol value without a declared type. It has the shape of the gateway's JSON, with BigInt for 64-bit integers. */
export type ProtocolValue = any;

export interface Payment {
  recipient: { Account?: { uid: Uid }; Burn?: object };
  amount: bigint;
  /** As it is signed. It starts with a customer's number if a deposit address was paid: see `readPayment`. */
  memo: Hex;
}

/** One payment of a settlement. */
export interface Leg<Amount = bigint> {
  from: Uid;
  recipient: Uid;
  amount: Amount;
}

/** Exactly one member is present. */
export interface Operation {
  Transfer?: { payments: Payment[] };
  OpenAccount?: { new_id: Uid; new_owner: Hex; funding: bigint };
  ChangeOwner?: { new_owner: Hex };
  CloseAccount?: object;
  Skip?: object;
  StartInstance?: {
    new_id: Uid;
    functionality: { AtomicSwap?: object; AtomicPayments?: { legs: Leg[] } };
    accounts: { account: Uid; sequence_number: bigint }[];
  };
  LockInto?: { instance: Uid; delegate: Hex };
}

export interface Request {
  epoch: bigint;
  account: Uid;
  sequence_number: bigint;
  previous: Hex;
  operation: Operation;
}

export interface Certificate {
  value: ProtocolValue;
  votes: [validator: number, signature: ProtocolValue][];
}

/** Evidence that a quorum certified an account's requests. */
export interface Proof {
  account: Uid;
  earlier: Request[];
  certificate: Certificate;
  lock: Certificate | null;
}

/** An account's state, as at least one honest validator has it. */
export interface Account {
  account: Uid;
  /** null if the account is closed or not open yet. */
  owner: Hex | null;
  /** A quorum has at least this balance. */
  balance: bigint;
  /** The sequence number of the next operation. */
  next: bigint;
  head: Hex;
  closed: boolean;
  /** The hash of a request that was released or has fast votes, and is not executed. */
  pending: Hex | null;
  /** Whether any validator reports such a request. */
  begun: boolean;
}

/** What one request of a sender paid into an account. */
export interface Credit {
  sender: Uid;
  number: bigint;
  amount: bigint;
  /** `customer` is the number in the deposit address that was paid, or null. `memo` is the payer's, without it. */
  payments: { id: string; amount: bigint; customer: bigint | null; memo: Hex }[];
  /** As `timeOf` returns it for the sender's request. */
  time: number | null;
}

/** The operation was not executed and never will be. A saved order can be discarded. */
export class NotPossible extends Error {}
/** The fee exceeds `feeMax`, so nothing was signed. */
export class FeeTooHigh extends NotPossible {
  constructor(fee: bigint, feeMax: bigint, currency?: Currency | null);
  fee: bigint;
}
/** No quorum responded, so the outcome is unknown. Pass a saved order to `finish`. */
export class Unavailable extends Error {}
/** The validators refused. A saved order may still execute later. */
export class Refused extends Error {
  constructor(refusal: ProtocolValue);
  refusal: ProtocolValue;
}

/** An order file is damaged, or contradicts the ledger. Nothing was signed. */
export class InvalidOrder extends RangeError {
  constructor(why: string);
}
/** Another order has competed with a shared account's order, and only new approvals can decide the sequence number. */
export class NeedsApprovals extends Refused {
  constructor(message: string, order: string);
  /** The order file to approve. It is for the other request if that one must be completed first. */
  order: string;
}
/** @deprecated Never thrown, because rival approvals cannot block an account. */
export class AlreadyApproved extends Error {}

/** An Ed25519 key whose secret cannot be exported. */
export class Key {
  /** `secret` is a WebCrypto CryptoKey. */
  constructor(secret: any, publicKey: Hex);
  static fromSeed(seed: Uint8Array): Promise<Key>;
  /** Key `number` of a wallet, as `zef wallet` derives it. */
  static fromPhrase(phrase: string, number: number): Promise<Key>;
  /** Stretches the phrase once, and returns a function that derives its keys. */
  static branch(phrase: string): Promise<(number: number) => Promise<Key>>;
  readonly secret: any;
  readonly publicKey: Hex;
  sign(message: Uint8Array): Promise<Uint8Array>;
}

/** Generates a recovery phrase of 12 words. */
export function newPhrase(): Promise<string>;
/** Validates and normalises a recovery phrase. Throws RangeError for an invalid one. */
export function readPhrase(text: string): Promise<string>;
/** The first `count` keys of a wallet. */
export function keysOf(phrase: string, count: number): Promise<Key[]>;

export interface Validator {
  name: string;
  public_key: Hex;
  weight: bigint;
}

export interface Committee {
  validators: Validator[];
  fees: ProtocolValue;
  /** The weight that decides. */
  quorum: bigint;
  /** The highest weight that may be faulty. */
  faulty: bigint;
}

/** A network's genesis and the epochs learnt since. */
export class Network {
  constructor(genesis: ProtocolValue, id: Uint8Array);
  /** From the text of genesis.json. Compare `id` with an ID that you trust. */
  static fromGenesis(text: string): Promise<Network>;
  /** From the bytes of genesis.bcs. */
  static fromBytes(bytes: Uint8Array): Promise<Network>;
  readonly id: Hex;
  readonly genesis: ProtocolValue;
  /** From the end of the network's name, as in "acme [EUR:2]"; null if the name has none. */
  readonly currency: Currency | null;
  readonly epoch: bigint;
  readonly newest: Committee;
  readonly validators: Validator[];
  readonly quorum: bigint;
  readonly faulty: bigint;
  at(epoch: bigint | number): Committee | undefined;
  hashOf(request: Request): Promise<Hex>;
  /** Whether a quorum of the certificate's epoch signed it. */
  certifies(certificate: Certificate): Promise<boolean>;
}

/** A text is no address of this network. */
export class InvalidAddress extends RangeError {
  constructor(reason: InvalidAddress["reason"], message: string);
  /**
   * "typo": one slip explains the check characters. "network": they fit one of `otherNetworks`. "mismatch": neither.
   * "deposit": a deposit address, where only an account can be used.
   */
  reason: "malformed" | "typo" | "network" | "mismatch" | "deposit";
}
/** The checked address of an account, such as "3/0/17-k7qm". */
export function addressOf(network: { id: Hex }, uid: Uid): Promise<string>;
/** The UID in a checked address or a bare UID. Throws InvalidAddress; `otherNetworks` only improve that error. */
export function readAddress(network: { id: Hex }, text: string, otherNetworks?: { id: Hex }[]): Promise<Uid>;

/** Whom a payment is for: an account, and perhaps one customer of its owner. */
export interface Payee {
  account: Uid;
  customer: bigint | null;
}
/** The deposit address of a customer, such as "3/0/17.42-5zz7". The number is from 0 to 2 ** 64 - 1. */
export function depositAddress(network: { id: Hex }, uid: Uid, customer: bigint | number): Promise<string>;
/** As `readAddress`, but it also accepts a deposit address. To pay one, pass the address itself to `pay`. */
export function readPayee(network: { id: Hex }, text: string, otherNetworks?: { id: Hex }[]): Promise<Payee>;
/** A signed payment, with its customer and the payer's memo apart. `account` is null for a burn. */
export function readPayment(payment: Payment): {
  account: Uid | null;
  customer: bigint | null;
  amount: bigint;
  memo: Hex;
};
/** The parts of a payment's ID, such as "pay_3/0/17_4_0", or null. `index` is its position in the request's payments. */
export function readPaymentId(text: string): { account: Uid; number: bigint; index: number } | null;

/** A coin has 10 ** `decimals` base units. Every amount in this API is in base units. */
export interface Currency {
  code: string;
  decimals: number;
}
/** A text is no amount of this network. */
export class InvalidAmount extends RangeError {
  constructor(reason: InvalidAmount["reason"], message: string);
  /** "no_code": a fraction without the code. "ambiguous": the mark in "1,500 EUR" may group digits or start decimals. */
  reason: "malformed" | "no_code" | "other_currency" | "ambiguous" | "too_precise" | "too_large";
}
/** Base units as people read them: "1,500.00 EUR", or "150,000" without a currency. */
export function formatAmount(units: bigint | number | string, currency: Currency | null): string;
/** The base units in "12.50 EUR". A bare integer is already in base units. Never rounds. Throws InvalidAmount. */
export function parseAmount(text: string, currency: Currency | null): bigint;

/** A text is no public key. */
export class InvalidKey extends RangeError {
  constructor(reason: InvalidKey["reason"], message: string);
  /** "mistyped": the text resembles a checked key, but fails its check. */
  reason: "malformed" | "mistyped";
}
/** A public key with a hyphen and four check characters. Do not pass a typed key, whose errors would look verified. */
export function checkedKey(key: Hex): Promise<string>;
/** The digits of a checked or bare public key. Throws InvalidKey, whose message calls the text `subject`. */
export function readKey(text: string, subject?: string): Promise<Hex>;

export interface ClientOptions {
  /**
   * Milliseconds to wait for one response. Default: 20,000. It also limits the retries of a gateway that is busy or
   * starting. Funds get 1.5 times as long to reach a quorum.
   */
  timeout?: number;
  /** Attempts to reach a quorum. Default: 5. */
  tries?: number;
  /** Has no effect, because every transfer has a tag. */
  tag?: true;
  /**
   * No key of this client signs elsewhere, so it may sign fast orders. A quoted payment is then final after one round
   * trip. If it is untrue, a race can freeze an account. It is ignored for shared accounts, for payments to keys, for
   * claiming or cancelling a cheque, in `finish`, for the first request of a child account, and for an account on which
   * the client has seen a vote or request that it did not sign.
   */
  soleSigner?: boolean;
  /**
   * With fixed gateways: those of replaced validators that still run, by index. Until the sweep, migration needs them,
   * and reads ask them for operations that the new committee lacks.
   */
  retired?: Record<number, string>;
  /** Use Node's HTTP client in the place of `fetch`. It takes less CPU time, and ignores a proxy that is set for `fetch`. */
  nodeHttp?: boolean;
}

export interface SigningOptions {
  key: Key;
  /** Has no effect, because every transfer has a tag. */
  tag?: true;
  /** Overrides the option of the client. */
  soleSigner?: boolean;
  /** The highest fee to sign for. A higher one throws FeeTooHigh. */
  feeMax?: bigint | number;
  /** How often to sign again after a saved order has lost its sequence number to another copy of the key. Default: 16. */
  retries?: number;
}

/**
 * Stores an order durably before it is sent. If a call ends before this, its request is never executed. After a lost race
 * it is called again, with the order's replacement.
 */
export type Save = (order: SavedOrder) => unknown;

/** A call either saves its order or, with `dryRun`, only runs the checks. */
export type Signing<Saver = Save> = SigningOptions &
  ({ save: Saver; dryRun?: boolean } | { save?: Saver; dryRun: true });

/**
 * For a shared account: the call runs the checks, signs nothing, and returns an order file for the members. A proposed
 * transfer states the time of its draft.
 */
export interface Proposing {
  /** The group that owns the account. */
  proposeTo: Group;
  feeMax?: bigint | number;
}

/** Who authorises a call: a key, or the members of a group. */
export type Authority<Saver = Save> = Signing<Saver> | Proposing;

/** A payment has at most one memo, of at most 64 bytes, or 52 for a deposit address. */
export type Memo = { memoText?: string; memo?: undefined } | { memo?: Hex; memoText?: undefined };

export interface Finished {
  /** The payment's ID, once it is certified. For a request with several payments, that of the first. */
  id?: string;
  request: Request;
  /** null for a dry run or a lock. */
  proof: Proof | null;
  /** The certificate of a lock. */
  lock: Certificate | null;
}

export interface Done extends Finished {
  fee: bigint;
  /** Amounts, fee, and the units of a transfer's tag and stamp. */
  cost: bigint;
  /** Only with `proposeTo`: the text of an order file without approvals. */
  order?: string;
  /** Only with `reference`, or for a Skip. If true, the result describes an earlier request instead of a new one. */
  repeated?: boolean;
}

/** A payment that a quorum has certified. Keep its saved order until `executed` resolves. */
export interface Final extends Done {
  status: "final";
  proof: Proof;
  /** The text of a receipt file, for `zef wallet verify` or a shop. */
  receipt: string;
  /**
   * Resolves once a quorum has executed the payment. If it rejects, the payment is still final: `finish` its order. The
   * account's next operation waits for it, and `close` interrupts it. Ignoring it causes no unhandled rejection.
   */
  executed: Promise<void>;
}

export type PaymentOptions = Memo & {
  from: Uid;
  /** An account, or a deposit address. */
  to: Uid;
  amount: bigint | number;
  /**
   * A non-empty text with which the paying account pays once, also across restarts, copies of the key and `zef wallet`.
   * An equal earlier payment is returned with `repeated`, and a different one throws NotPossible. A client's first
   * use reads the account's history. Other calls that could pay twice throw TypeError for this option.
   * "R", "/R" and the shop's key "R" name the same payment. So do composed and decomposed accents.
   */
  reference?: string | null;
  /** What the call waits for. Default: "execution". */
  wait?: "certificate" | "execution";
  /**
   * The result of this payment's dry run. With `wait: "certificate"`, it replaces the read once, within 10 s. Only
   * a sole signer skips the read of the recipient too. The client reads anyway if the quote is for another payment, or
   * if it has seen another request or epoch since.
   */
  quote?: Done;
};

/** The URL or the ID is wrong, or the server there lies. No client was made, and nothing was signed. */
export class InvalidNetwork extends RangeError {}

export class Client {
  /**
   * Connects through any validator's gateway, and follows the validators as they move or are replaced. Only `id`, the
   * network's ID, must come from a trusted source. Throws InvalidNetwork if the URL or the ID is wrong or the gateway lies,
   * and Unavailable unless a quorum responds.
   */
  static connect(url: string | { href: string }, id: string, options?: Omit<ClientOptions, "retired">): Promise<Client>;
  /**
   * A client with fixed gateways, which does not follow replaced validators. `gateways`: URLs in committee order, with ""
   * for a validator that has none. A URL may have a path.
   */
  constructor(network: Network, gateways: string[], options?: ClientOptions);
  readonly network: Network;
  gateways: string[];

  /** null for an unknown account. Operations that only some validators have are delivered first. */
  account(account: Uid): Promise<Account | null>;
  /** The open accounts of these keys, richest first; up to `limit` (256) per key. */
  accountsOf(publicKeys: Iterable<Hex>, options?: { limit?: number }): Promise<Uid[]>;
  /** Each validator's signed state, or null where it gave none. */
  states(account: Uid): Promise<(ProtocolValue | null)[]>;
  /** The request at a sequence number, or null if there is none yet. */
  executed(account: Uid, at: bigint | number): Promise<{ request: Request; proof: Proof } | null>;
  /** One validator's unverified response to any protocol query. */
  ask(validator: number, query: ProtocolValue, timeout?: number): Promise<ProtocolValue>;

  /** Pays, and returns once the payment is final. Its execution continues. */
  pay(payment: SigningOptions & PaymentOptions & { save: Save; wait: "certificate"; dryRun?: false }): Promise<Final>;
  /** Pays, and returns once a quorum has executed the payment. The recipient must be open. */
  pay(payment: Authority & PaymentOptions): Promise<Done>;
  /**
   * Opens a child account for a public key. With `funding` for another key than the signer's, the account is opened empty,
   * and the transfer in `payment` follows. One saved order, `fee` and `feeMax` cover both requests.
   */
  open(
    options: Authority & { from: Uid; owner: Hex; funding?: bigint | number },
  ): Promise<Done & { account: Uid; payment?: Done }>;
  /** Gives an account to another public key. Store that key first. */
  changeOwner(options: Authority & { account: Uid; owner: Hex }): Promise<Done>;
  /**
   * Runs any operation. `operation` receives the request's sequence number. A Skip throws NotPossible if the order that
   * it was to cancel is executed. If it completes an interrupted Skip, it returns that one with `repeated`.
   *
   * A transfer has at most 254 payments, to open accounts, and gets a tag and a stamp. A CloseAccount throws NotPossible.
   */
  run(
    options: Authority & { account: Uid; operation: (number: bigint) => Operation | Promise<Operation> },
  ): Promise<Done>;
  /**
   * Completes a saved order. Idempotent. If another copy of the key has competed for its number, it may throw Unavailable
   * until it is given the account's `key`. A payment to a key returns only once its `payment` is executed too.
   *
   * A CloseAccount that an earlier release has saved destroys the balance and later payments. It throws Refused, unless
   * `burn` is true or it has too many votes to be cancelled by a Skip.
   */
  finish(order: SavedOrder, key?: Key, options?: { burn?: boolean }): Promise<Finished & { payment?: Finished }>;
  /** Verifies a proof from any source and has a quorum execute it. Throws NotPossible if it is invalid. */
  execute(proof: Proof): Promise<void>;
  /** Migrates an account to the newest known epoch. Operations do this when they need it. */
  move(account: Uid): Promise<void>;
  /** Cancels the queries in flight, which would keep a Node process alive, and sends no more. */
  close(): void;
}

/** An account's certified requests with the sequence numbers `from` to `to` - 1. */
export function operations(client: Client, account: Uid, from: bigint, to: bigint): Promise<Request[]>;
/** An account's newest credits, newest first. Those that less than a quorum lists are delivered to the others. */
export function credits(client: Client, account: Uid, limit: number): Promise<Credit[]>;
/** Restores the accounts of these keys; `named` are accounts to start from. */
export function findAccounts(client: Client, publicKeys: Iterable<Hex>, named?: Iterable<Uid>): Promise<Uid[]>;
/** A transfer's payments without its tags and stamp. With `payer`, also without the self-payment that ends a batch. */
export function withoutTag(payments: Payment[], payer?: Uid): Payment[];
/** The Unix seconds that a transfer's payer states, or null. No validator checks them, so let them decide nothing. */
export function timeOf(request: Pick<Request, "operation">): number | null;
/** The text of a memo, or null if its bytes are not UTF-8. */
export function textOfMemo(memo: Hex): string | null;

export type Decision = "Confirmed" | "Aborted";

/** An account that takes part in a swap or settlement at its operation `number`. */
export interface Party {
  account: Uid;
  /** The account's checked address. */
  address: string;
  number: bigint;
  next: bigint;
  locked: boolean;
  delegate: Hex | null;
  /** Its owner and balance cannot change before it is locked. */
  ready: boolean;
  /** It has passed `number` and can never be locked. */
  gone: boolean;
  owner: Hex | null;
  balance: bigint;
  /** The account that its owner receives in a swap. */
  receives: Uid | null;
  pays: bigint;
  gets: bigint;
  fee: bigint;
}

export interface Report {
  instance: Uid;
  creator: Uid;
  swap: boolean;
  legs: Leg[];
  parties: Party[];
  decided: Decision | null;
  waitsFor: Uid[];
  /** Whether it is undecided, and its epoch ended before all accounts locked. */
  expired?: boolean;
  /** The closed accounts that an undecided settlement pays. `accept` refuses it. */
  closedRecipients?: Uid[];
  /** The unopened accounts that it pays. `accept` refuses it too. */
  unopenedRecipients?: { account: Uid }[];
  /** The network's currency, in which `objection` shows amounts. */
  currency?: Currency | null;
}

export class Swaps {
  constructor(client: Client);
  /** Proposes a swap of `accounts`, or a settlement of `legs`. `from` pays for the proposal. */
  propose(
    proposal: Authority & { from: Uid; accounts?: Uid[]; legs?: Leg<bigint | number>[] },
  ): Promise<Done & { instance: Uid }>;
  inspect(instance: Uid): Promise<Report>;
  /**
   * Locks an account. `delegate` then acts for it, and owns the account received. Throws NotPossible if another request
   * takes the lock's sequence number. Only the delegate can free the account, so pass the account's own key. A shared account
   * can be locked only if its group needs all members, and `delegate` must be the key of one.
   */
  accept(
    acceptance: Authority<(order: SavedOrder, delegate: Key) => unknown> & {
      instance: Uid;
      account: Uid;
      delegate: Key;
      /** The minimum balance of the account received, before that account pays its `fee` for the swap. */
      atLeast?: bigint;
    },
  ): Promise<Done>;
  /**
   * Confirms or aborts, then executes the decision. Idempotent. `time` is in milliseconds. Throws Unavailable if there
   * is no decision by then. `received` has only the accounts that went to one of these delegates.
   */
  decide(options: {
    instance: Uid;
    /** `key`: the account's, as for `finish`. */
    locks: { order?: SavedOrder; account?: Uid; delegate: Key; key?: Key }[];
    wish?: "confirm" | "abort";
    time?: number;
  }): Promise<{ decided: Decision; received: Uid[]; given: Uid[] }>;
}

/** Why an account should not be locked now, or "" if locking is safe. */
export function objection(report: Report, account: Uid, atLeast?: bigint): string;

/** The keys that own a shared account. Any `threshold` of them can approve a request. */
export interface Group {
  threshold: number;
  /** 2 to 16 public keys, in ascending order. */
  keys: Hex[];
  salt: number;
}

export interface Members {
  /** Public keys, in any order. */
  members: Iterable<Hex>;
  threshold: number;
}

/** Throws RangeError if the members and threshold make no group. */
export function makeGroup(members: Members): Promise<Group>;
/** The `owner` of the group's accounts. */
export function groupKey(group: Group): Promise<Hex>;

/** The text or the bytes of an order file, which `zef wallet approve` also reads and writes. */
export type OrderFile = string | Uint8Array;

/** The contents of an order file. */
export interface Order {
  request: Request;
  group: Group;
  /** `member` is an index into the group's keys. */
  approvals: { member: number; signature: Hex }[];
  /** For a lock, the proof of the request that proposed the settlement. */
  start: Proof | null;
  /** The group to which the request gives an account. */
  newGroup: Group | null;
  /** The attempt that members approve. null in a file of format zef-order-1, whose approvals make a fast order. */
  attempt: { round: number; secret: Hex } | null;
}

/** Checks an order file and its approvals, but asks no validator: show users a `Review`. Throws InvalidOrder. */
export function readOrder(network: Network, file: OrderFile): Promise<Order>;
/** One order file with the approvals of all these copies of one attempt. Throws InvalidOrder. */
export function mergeOrders(network: Network, files: Iterable<OrderFile>): Promise<string>;

export interface Warning {
  kind: "single-key" | "weak-group" | "burn" | "delegate" | "earlier-epoch" | "earlier-format" | "rival" | "begun";
  text: string;
}

/** What an order does, as verified with the validators. */
export interface Review {
  /** The order file in its canonical form. */
  order: string;
  request: Request;
  hash: Hex;
  account: Uid;
  /** Verified to own the account if `status` is "open". */
  group: Group;
  approvedBy: Hex[];
  /** How many more approvals the order needs. */
  missing: number;
  /** "superseded": another request has used the sequence number. */
  status: "open" | "executed" | "superseded";
  /** Why the order cannot be approved, or "" if it can. */
  objection: string;
  /** What a member must know before approving. */
  warnings: Warning[];
  fee: bigint;
  /** Amounts, fee, and the units of a transfer's tag and stamp. */
  cost: bigint;
  balance: bigint;
  /** A transfer's payments, without its tag, its stamp and its description of a group. */
  payments: Payment[];
  /** The group that a transfer describes on the ledger. */
  describes: Group | null;
  /** Who gets the account, or the child that is opened. Without a `group`, a single key does. */
  newOwner: { key: Hex; group: Group | null } | null;
  /** The settlement that the order locks the account into. */
  settlement: Report | null;
}

export interface Shared extends Done {
  group: Group;
  /** A dry run or proposal whose request only describes the group. Repeat a proposal once that is executed. */
  isDescription: boolean;
}

export class SharedAccounts {
  constructor(client: Client);
  /**
   * Describes a group on the ledger, and gives an account to it. `save` is called for each of the two requests, and
   * `fee`, `cost` and `feeMax` cover both.
   */
  share(options: Authority & Members & { account: Uid }): Promise<Shared>;
  /** Opens a child account for a group, in the same way. */
  open(options: Authority & Members & { from: Uid; funding?: bigint | number }): Promise<Shared & { account: Uid }>;
  /**
   * The group that owns an account, from the history of the account or its parent; null if there is none. It may read
   * both histories in full, so store the result. The group is current while `groupKey` equals the account's `owner`.
   */
  groupOf(account: Uid): Promise<Group | null>;
  /**
   * Throws InvalidOrder. An order that closes its account, or pays one that is not open, has an objection, unless it has too
   * many votes to be cancelled.
   */
  review(order: OrderFile): Promise<Review>;
  /**
   * Reviews an order and adds a member's approval. Throws NotPossible for an objection. An incomplete file of format
   * zef-order-1 gets an attempt, so the members who have approved it must do so again.
   */
  approve(approval: {
    order: OrderFile;
    key: Key;
    /** Receives the approved order before it is returned. */
    save?: (order: string, account: Uid) => unknown;
    /** @deprecated Ignored. */
    load?: (account: Uid) => unknown;
    feeMax?: bigint | number;
  }): Promise<{ order: string; missing: number }>;
  /**
   * Submits an order with enough approvals. Idempotent. With a member's key, it finishes an order that came first.
   * Throws NeedsApprovals if a rival has spoilt the order's round.
   * A CloseAccount that an earlier release has approved throws Refused, unless it has too many votes to be cancelled.
   */
  submit(order: OrderFile, key?: Key): Promise<Finished>;
  /**
   * Completes the order that other members left unfinished, without new approvals; null if there is none. Throws
   * NeedsApprovals as `submit` does.
   */
  finish(options: { account: Uid; key: Key; group?: Group }): Promise<Finished | null>;
}

/** The branch of a recovery phrase from which its cheques' keys derive. It controls no other account. */
export class Chequebook {
  constructor(node: Uint8Array);
  static fromPhrase(phrase: string): Promise<Chequebook>;
  /** 64 secret bytes. */
  readonly node: Uint8Array;
}

export interface Cheque {
  cheque: Uid;
  writer: Uid;
  /**
   * "pending": an operation has votes and is unfinished, such as a lock. "claimed": a claim or a cancellation has given it to
   * `owner`. "cancelled": the link's key has paid the writer back. "spent": that key has made another operation.
   */
  state: "open" | "pending" | "claimed" | "cancelled" | "spent";
  /** What a claim leaves in the account. Once the cheque is used, the amount that it was written for. */
  amount: bigint;
  /** The fee of a claim, which the cheque pays. */
  fee: bigint;
  /** The key that the cheque's account was given to, if any. */
  owner: Hex | null;
  /** The balance that the link still controls once the cheque is used, if `cancel` can recover it; otherwise 0. */
  leftover: bigint;
}

/** A link supplies the key. `owner` is a stored key of the caller. */
export type ChequeUse<Taker = { owner: Hex }> = Taker & { link: string; feeMax?: bigint | number } & (
    { save: Save; dryRun?: boolean } | { save?: Save; dryRun: true }
  );

export class Cheques {
  constructor(client: Client);
  /**
   * Opens a cheque that holds `amount` and the fee of claiming it. `base` is the URL of a web wallet. An account's first
   * cheque follows a stub, by which `list` finds it. `fee` and `feeMax` cover both, and a dry run returns the stub's request.
   */
  write(
    options: Signing & { from: Uid; chequebook: Chequebook; amount: bigint | number; base?: string },
  ): Promise<Done & { cheque: Uid; link: string }>;
  /**
   * Every cheque of a chequebook, whoever owns the writing account now. `accounts` are searched too, for cheques that an
   * earlier release wrote without a stub.
   */
  list(options: { chequebook: Chequebook; accounts?: Uid[]; base?: string }): Promise<(Cheque & { link: string })[]>;
  /** The link of a cheque that was written from this chequebook on any device, or null. */
  linkOf(chequebook: Chequebook, cheque: Uid, base?: string): Promise<string | null>;
  /** Verifies a link with the validators. Throws RangeError for a bad one. */
  inspect(link: string): Promise<Cheque>;
  /** The state of a cheque, without its key. */
  status(cheque: Uid): Promise<Cheque>;
  /**
   * Gives the cheque's account to `owner`. Throws NotPossible if the cheque is used. Of concurrent claims for one
   * `owner`, one succeeds. `amount` is the account's balance after the claim.
   */
  claim(options: ChequeUse): Promise<Done & { cheque: Uid; account: Uid; amount: bigint }>;
  /**
   * Gives an unused cheque, or one with a leftover, to `key`, and then moves its balance: to `to`, which must be yours, or
   * else to the writer or the richest account, if `key` owns it. An account with an unfinished operation gets nothing.
   * `save` receives both orders in turn, and `fee` covers both. Repeat the call to continue after an interruption.
   * If `moved` is null, the cheque stays an account of the key, as it always does with `owner` in the place of `key`.
   */
  cancel(
    options: ChequeUse<{ key: Key; to?: Uid } | { owner: Hex }>,
  ): Promise<Done & { moved: { to: Uid; amount: bigint } | null }>;
}

/** Finds a cheque link in pasted text, offline. Throws RangeError if it is damaged or for another network. */
export function readChequeLink(network: { id: Hex }, link: string): Promise<{ cheque: Uid; key: Key }>;

/** A BCS type of the protocol. */
export interface Type<T = ProtocolValue> {
  write(writer: never, value: T): void;
  read(reader: never): T;
}

export const types: {
  AccountState: Type;
  Adopt: Type;
  Adoption: Type;
  Answer: Type;
  Approval: Type;
  AskedTimeout: Type;
  Asking: Type;
  Attempt: Type;
  Contact: Type;
  Genesis: Type;
  Group: Type<Group>;
  Hash: Type<Hex>;
  KeyPayment: Type;
  LockedStanding: Type;
  NewEpoch: Type;
  Proof: Type<Proof>;
  Proposal: Type;
  Query: Type;
  Release: Type;
  Request: Type<Request>;
  RequestOrder: Type;
  RoundVote: Type;
  SignedContacts: Type;
  Standing: Type;
  Testimony: Type;
  Uid: Type<Uid>;
  Value: Type;
};
export function encode<T>(type: Type<T>, value: T): Uint8Array;
export function decode<T>(type: Type<T>, bytes: Uint8Array): T;
/** JSON.parse, but integers of 16 digits or more become BigInt. */
export function parseExactly(text: string): ProtocolValue;
