// @ts-check
// One operation of an account, with the certificate that makes it final.

import { readPayment, timeOf } from "../../sdk/index.js";
import { epochOf } from "../../sdk/protocol/network.js";
import { identifiedPayments } from "../../sdk/protocol/payment_ids.js";
import {
  avatar,
  badge,
  card,
  cardWith,
  copyButton,
  empty,
  hex,
  largeMoney,
  listRow,
  pageHead,
  verified,
} from "../components.js";
import { describe, facts, grouped, link, make, text } from "../dom.js";
import { feeWithTags } from "../fees.js";
import { statedTime } from "../format.js";
import { icon } from "../icons.js";
import { cards, cluster, small, strong } from "../layout.js";
import { moneyWithUnit } from "../money.js";

/** @param {import("../page.js").App} app @param {string} account @param {bigint} number @param {string} [id] of one of its payments */
export async function showPayment({ client, network }, account, number, id) {
  const title = `Operation ${number} of account ${account}`;
  const found = await client.executed(account, number);
  if (!found) {
    const heading = `Account ${account} has not executed operation ${number} yet.`;
    return [pageHead(title), card("", empty("clock", heading, link(account, `View account ${account}`)))];
  }
  const { request, proof } = found;
  const payments = identifiedPayments(request).filter((it) => !id || it.id === id);
  if (id && payments.length === 0)
    return [
      pageHead("Not found"),
      card("", empty("search", `There is no payment ${id}.`, link(`${account}:${number}`, title))),
    ];
  const { votes, value } = proof.certificate;
  const checked = verified(`Final: certified by ${votes.length} ${votes.length === 1 ? "validator" : "validators"}`);
  checked.id = "checked";
  const details = facts([
    ["Account", link(account, `Account ${account}`)],
    ...paymentFacts(payments),
    ["Fee", moneyWithUnit(feeWithTags(network, request))],
    ...statedTime("Time", timeOf(request)),
    ["Epoch", grouped(request.epoch)],
    ["Hash", make("code", {}, await network.hashOf(request))],
  ]);
  return [
    pageHead(title, "", copyButton(location.href, "Copy link")),
    cards(
      card(
        "",
        checked,
        ...(request.operation.Transfer ? flow(account, payments) : []),
        text(`Account ${account} `, ...describe(request)),
        details,
      ),
      certificateCard(network.at(epochOf(value)), votes),
    ),
  ];
}

/** @param {ReturnType<typeof identifiedPayments>} payments @returns {[string, Node | string][]} */
function paymentFacts(payments) {
  if (payments.length === 0) return [];
  if (payments.length > 1) return [["Payment IDs", cluster(...payments.map((it) => link(it.id)))]];
  const { customer } = readPayment(payments[0]);
  /** @type {[string, Node | string][]} */
  const lines = [["Payment ID", make("code", {}, payments[0].id)]];
  return customer === null ? lines : [...lines, ["Customer", String(customer)]];
}

/** Sender, amount and recipient of a single payment. @param {string} account @param {ReturnType<typeof identifiedPayments>} payments */
function flow(account, payments) {
  const recipient = payments[0]?.recipient.Account?.uid;
  if (payments.length !== 1 || !recipient) return [];
  const party = (/** @type {string} */ uid) => make("span", { class: "named" }, avatar(uid, "user"), strong(uid));
  const parties = cluster(party(account), icon("arrow"), party(recipient));
  return [make("div", { class: "flow" }, largeMoney(payments[0].amount), parties)];
}

/** @param {import("../../sdk/protocol/network.js").Committee} committee @param {[number, any][]} votes */
function certificateCard({ validators, quorum }, votes) {
  const signatures = new Map(votes);
  const rows = validators.flatMap(({ name, public_key, weight }, i) => {
    const vote = signatures.get(i);
    const state = vote ? badge("good", "Signed", "check") : badge("", "Not needed");
    const row = listRow(avatar(public_key, "server"), make("bdi", {}, name), vote ? hex(vote.signature) : "", state);
    return weight > 0n ? [row] : [];
  });
  const weight = votes.reduce((sum, [i]) => sum + validators[i].weight, 0n);
  return cardWith(
    "Certificate",
    verified("Verified in this browser"),
    make("ul", { class: "list" }, ...rows),
    small(
      `The signers have weight ${grouped(weight)}, and a quorum is ${grouped(quorum)}. Any two quorums share an honest `,
      "validator, which never signs two conflicting operations. No consensus round is needed.",
    ),
  );
}
