// @ts-check
// Paying, and asking to be paid: by a link to this page, as text and as a QR code. The link fills the form in and never
// pays.

import { showBeginning } from "./begin.js";
import {
  accountOf,
  amountOf,
  ask,
  choice,
  describeOrder,
  facts,
  field,
  form,
  grouped,
  link,
  make,
  memoBytes,
  note,
  quoted,
  text,
  title,
} from "./dom.js";
import { qrPicture } from "./qr.js";

const elsewhere = "If you have one at another, open that, and add to its address what begins with “#” in this one.";

/** @type {import("./page.js").View} */
export async function showPay(app, params) {
  const { wallet, client } = app;
  if (wallet === null) return showBeginning(app, `To pay, you need a wallet at this address. ${elsewhere}`);
  const own = (await wallet.accounts()).filter((it) => it.key);
  if (own.length === 0) return [title("Send"), note("", "This wallet has no account yet. ", link("wallet", "Get one"))];
  const payers = own.map(
    ({ account, state }) => /** @type {[string, string]} */ ([account, `account ${account}, has ${grouped(state.balance)}`]),
  );
  const asked = (/** @type {string} */ name) => params.get(name) ?? "";
  const fields = [
    choice("From", "from", payers, asked("from")),
    field("To account", { name: "to", value: asked("pay"), placeholder: "3/0/17", required: "" }),
    field("Amount", { name: "amount", value: asked("amount"), inputmode: "numeric", required: "" }, "In the smallest unit."),
    field("Memo", { name: "memo", value: asked("memo") }, "Everybody can read it. 64 bytes at most."),
  ];
  const checked = form(fields, "Check", async ({ from, memo, ...values }) => {
    const [to, amount] = [accountOf(values.to), amountOf(values.amount)];
    const isOpen = !!(await client.account(to))?.owner;
    const payment = { from, to, amount, memo: memoBytes(memo), newAccount: !isOpen };
    const operation = (/** @type {any} */ signing) => client.pay({ ...payment, ...signing });
    /** @type {{ fee: bigint, cost: bigint }} */
    const { fee, cost } = await wallet.check(from, operation);
    const strong = (/** @type {string} */ words) => make("strong", {}, words);
    const meaning = [
      text(
        `Account ${from} pays `,
        strong(grouped(amount)),
        " to account ",
        strong(to),
        ...(memo ? [", ", quoted(payment.memo)] : []),
        ".",
      ),
      facts([
        ["fee", grouped(fee)],
        ["tag", `${grouped(cost - fee - amount)}, burnt to tell equal payments apart`],
        ["together", grouped(cost)],
      ]),
    ];
    const before = (await wallet.state()).orders[from];
    if (before) meaning.push(note("bad", "Signed already, and still to be finished: ", ...describeOrder(before), "."));
    if (!isOpen)
      meaning.push(
        note("bad", `Account ${to} is not open. If nobody ever opens it, the money is lost. Is the number right?`),
      );
    const signed = ask(meaning, isOpen ? "Sign and send" : "Send it all the same", async () => {
      const { request } = await wallet.sign(from, operation);
      const proof = link(`${from}:${request.sequence_number}`, "Look at it");
      return [note("good", "✓ Paid: a quorum of validators has executed it. ", proof)];
    });
    return [signed];
  });
  return [title("Send"), checked];
}

/** @type {import("./page.js").View} */
export async function showReceive({ wallet }, params) {
  const account = accountOf(params.get("receive") ?? "");
  const isOwn = (await wallet?.state())?.accounts.includes(account);
  const stranger = `Account ${account} is none of this browser’s wallet. What is paid into it belongs to somebody else.`;
  const below = make("div", {});
  const amount = field("Amount", { name: "amount", inputmode: "numeric" }, "If you want a certain one.");
  const fields = make("form", {}, amount, field("Memo", { name: "memo" }, "So that you know what it was for."));
  const update = () => {
    const wish = new FormData(fields);
    try {
      const url = [`${location.origin}/#pay=${account}`];
      if (wish.get("amount")) url.push(`amount=${amountOf(String(wish.get("amount")))}`);
      if (wish.get("memo")) url.push(`memo=${encodeURIComponent(String(wish.get("memo")))}`);
      below.replaceChildren(...shared(url.join("&"), `Pays into account ${account}`));
    } catch (error) {
      below.replaceChildren(note("bad", /** @type {Error} */ (error).message));
    }
  };
  fields.addEventListener("input", update);
  fields.addEventListener("submit", (/** @type {Event} */ event) => event.preventDefault());
  update();
  const hint = text("Who opens it finds the form filled in, and still has to sign. ", link(account, "What has arrived"));
  return [title(`Receive into account ${account}`), ...(isOwn ? [] : [note("bad", stranger)]), fields, below, hint];
}

/** A link for others, to be scanned or copied. @param {string} url @param {string} label */
export function shared(url, label) {
  const copy = make("button", { type: "button", class: "quiet" }, "Copy the link");
  copy.addEventListener("click", async () => {
    await navigator.clipboard.writeText(url);
    copy.textContent = "Copied";
  });
  return [qrPicture(url, label), make("p", { class: "url" }, make("a", { href: url }, url)), copy];
}
