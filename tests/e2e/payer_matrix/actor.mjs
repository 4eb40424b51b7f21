// Runs the commands of js_payer.py with the SDK's public API: one line of JSON in, one out. Each command has a new client,
// so only the file `saved` survives it, except with `keep`. The process dies at the moment `killAt` (see relay.py).
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { createInterface } from "node:readline";

import * as zef from "../../../sdk/js/src/index.js";

let kept = null; // the client of the commands with `keep`

class Actor {
  ordersSent = 0;
  isCertified = false;
  claims = [];

  static async for(command) {
    const network = await zef.Network.fromGenesis(readFileSync(command.genesis, "utf8"));
    const keys = await Promise.all(command.phrases.map((phrase) => zef.Key.fromPhrase(phrase, 0)));
    const group = command.members && (await zef.makeGroup({ members: command.members, threshold: 2 }));
    const client = kept ?? new zef.Client(network, command.gateways, command.options);
    if (command.keep) kept = client;
    return new Actor(command, client, keys, group);
  }

  constructor(command, client, keys, group) {
    Object.assign(this, { command, client, keys, group });
    this.save = (order) => writeFileSync(command.saved, order);
    this.authority = group ? { proposeTo: group } : { key: keys[0], save: this.save };
    this.signing = { ...this.authority, dryRun: command.dryRun };
    const ask = zef.Client.prototype.ask.bind(client);
    const deafUntil = performance.now() + command.deafMs;
    let lastOrder = Promise.resolve();
    client.ask = (validator, query, ...more) => {
      this.watch(query);
      if (query.AskEpochs && performance.now() < deafUntil) return Promise.reject(new zef.Unavailable("no response"));
      if (command.killAt !== "vote" || !query.SubmitRelease) return ask(validator, query, ...more);
      const send = () => ask(validator, query, ...more).then((it) => (it.Refused ? it : die()));
      return (lastOrder = lastOrder.then(send, send));
    };
  }

  watch({ SubmitRelease, SubmitProof }) {
    const { from, killAt } = this.command;
    if (SubmitRelease?.release.order.order.request.account === from) ++this.ordersSent;
    if (this.ordersSent === 0) return;
    this.isCertified ||= SubmitProof?.proof.account === from;
    if ({ votes: true, certificate: this.isCertified, "next-order": this.isCertified && SubmitRelease }[killAt]) die();
  }

  /** Records what a call has reported. The SDK's `fee` omits the units that tags and stamps burn. */
  async record({ id, request, fee, cost, repeated, payment }) {
    const payments = request.operation.Transfer?.payments ?? [];
    const tags = BigInt(payments.length - zef.withoutTag(payments).length);
    const { operation, amount, dryRun } = this.command;
    // The cost of a payment to a key includes the tag and the stamp of its second request.
    if (dryRun) return { fee_text: operation === "open" ? cost - BigInt(amount) : fee + tags, repeated };
    const own = fee === undefined ? undefined : fee - (payment?.fee ?? 0n) + tags;
    this.claims.push({ number: request.sequence_number, fee: own, hash: await this.client.network.hashOf(request) });
    if (payment) await this.record(payment);
    return { id, repeated, new_account: request.operation.OpenAccount?.new_id };
  }

  /** Completes a call. With `hold`, the last proposal of a command is only saved. */
  async complete(done, isLast = true) {
    if (!done.order || this.command.dryRun) return { repeated: false, ...defined(await this.record(done)) };
    this.save(done.order);
    return this.command.hold && isLast ? {} : this.submit(done.fee);
  }

  async submit(fee) {
    const shared = new zef.SharedAccounts(this.client);
    const { saved } = this.command;
    let order = readFileSync(saved, "utf8");
    if ((await zef.readOrder(this.client.network, order)).approvals.length < 2)
      for (const key of this.keys) ({ order } = await shared.approve({ order, key, save: this.save }));
    const finished = await shared.submit(order, this.keys[1]);
    return this.command.instance ? {} : this.record({ ...finished, fee }); // a lock is never executed itself
  }

  async transfer(more = {}) {
    const { from, to, amount } = this.command;
    return this.complete(await this.client.pay({ from, to, amount, ...more, ...this.signing }));
  }

  reference() {
    return this.transfer({ reference: this.command.reference });
  }

  async everything() {
    const { from, to } = this.command;
    const { balance } = await this.client.account(from);
    if (balance === 0n) return this.complete(await this.client.pay({ from, to, amount: 0n, ...this.signing }));
    const least = BigInt(this.client.network.newest.fees.min_credit);
    const { cost } = await this.client.pay({ from, to, amount: least, ...this.authority, dryRun: true });
    return this.complete(await this.client.pay({ from, to, amount: balance - (cost - least), ...this.signing }));
  }

  async open() {
    const { from, owner, amount } = this.command;
    return this.complete(await this.client.open({ from, owner, funding: amount, ...this.signing }));
  }

  close() {
    return this.everything();
  }

  chequebook() {
    return zef.Chequebook.fromPhrase(this.command.phrases[0]);
  }

  async cheque() {
    const { from, amount } = this.command;
    const chequebook = await this.chequebook();
    const done = await new zef.Cheques(this.client).write({ from, amount, chequebook, ...this.signing });
    return { ...(await this.complete(done)), link: done.link };
  }

  async propose() {
    const { from, to } = this.command;
    const legs = this.command.legs?.map(([from, recipient, amount]) => ({ from, recipient, amount }));
    const terms = legs ? { legs } : { accounts: [from, to] };
    const done = await new zef.Swaps(this.client).propose({ from, ...terms, ...this.signing });
    await this.complete(done);
    return { instance: done.instance };
  }

  delegate() {
    return zef.Key.fromPhrase(this.command.phrases[0], this.group ? 0 : 1);
  }

  async lock() {
    const { instance, from } = this.command;
    const acceptance = { instance, account: from, delegate: await this.delegate(), ...this.signing };
    const done = await new zef.Swaps(this.client).accept(acceptance);
    if (this.group) await this.complete(done, false);
  }

  async swap() {
    await this.lock();
    return this.decide();
  }

  settlement() {
    return this.swap();
  }

  async decide() {
    const { from, saved } = this.command;
    const lock = this.group ? { account: from } : { order: readFileSync(saved, "utf8") };
    const locks = [{ ...lock, delegate: await this.delegate() }];
    const { decided, received } = await new zef.Swaps(this.client).decide({ instance: this.command.instance, locks });
    return { state: decided.toLowerCase(), received };
  }

  /** A proposal has no key with which to finish another member's order, so it asks the caller to do that. */
  async run() {
    const { operation, from, dryRun } = this.command;
    try {
      return await this[operation]();
    } catch (error) {
      if (dryRun || !/a member must finish it first/.test(error.message)) throw error;
      await new zef.SharedAccounts(this.client).finish({ account: from, key: this.keys[0], group: this.group });
      return this[operation]();
    }
  }

  /** Finishes the saved order. */
  async resume() {
    const { operation, instance, saved } = this.command;
    if (instance) {
      if (this.group) await this.submit();
      return this.decide();
    }
    const finish = async () => this.record(await this.client.finish(readFileSync(saved, "utf8"), this.keys[0]));
    const report = await (this.group ? this.submit() : finish());
    if (operation !== "cheque") return report;
    return { ...report, link: await new zef.Cheques(this.client).linkOf(await this.chequebook(), report.new_account) };
  }
}

const die = () => process.kill(process.pid, "SIGKILL");
const defined = (object) => Object.fromEntries(Object.entries(object).filter(([, value]) => value !== undefined));

for await (const line of createInterface({ input: process.stdin })) {
  const command = JSON.parse(line);
  const actor = await Actor.for(command);
  let report;
  try {
    report = { status: 0, ...(await actor[command.step]()) };
    if (!command.hold && !command.dryRun) rmSync(command.saved, { force: true });
  } catch (error) {
    const isFinal = error instanceof zef.NotPossible;
    report = { status: isFinal ? 1 : 3, message: isFinal ? error.message : error.stack };
  }
  if (!command.keep) actor.client.close();
  const { claims, ordersSent } = actor;
  console.log(JSON.stringify({ ...report, claims, ordersSent }, (_, it) => (typeof it === "bigint" ? Number(it) : it)));
}
