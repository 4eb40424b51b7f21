// A strict TypeScript program that uses the packed library, without the DOM's types or Node's. tests/e2e/sdk.py compiles
// it and calls `payInvoice` on a real network.
import {
  Client,
  credits,
  FeeTooHigh,
  Key,
  Network,
  SharedAccounts,
  textOfMemo,
  type Account,
  type Done,
} from "zefchain";

export async function payInvoice(genesis: string, gateways: string[], phrase: string): Promise<string[]> {
  const client = new Client(await Network.fromGenesis(genesis), gateways);
  const key = await Key.fromPhrase(phrase, 0);
  const [from] = await client.accountsOf([key.publicKey]);
  if (from === undefined) throw new Error("the key has no account");
  const saved: string[] = [];
  const payment = { from, key, to: "1", amount: 1000n, memoText: "100234" };
  const { fee } = await client.pay({ ...payment, dryRun: true });
  const refused = await client
    .pay({ ...payment, feeMax: fee - 1n, save: (order) => saved.push(order) })
    .catch((error: unknown) => error);
  const done: Done = await client.pay({ ...payment, feeMax: fee, save: (order) => saved.push(order) });
  const account: Account | null = await client.account(from);
  let received = await credits(client, "1", 1);
  while (received[0]?.sender !== from) received = await credits(client, "1", 1);
  client.close();
  return [
    `refused: ${refused instanceof FeeTooHigh && refused.fee === done.fee}`,
    `saved: ${saved.length}`,
    `next: ${account?.next}`,
    `memo: ${received[0].payments.map((it) => textOfMemo(it.memo)).join()}`,
  ];
}

export async function payTogether(client: Client, account: string, keys: Key[]): Promise<string[]> {
  const shared = new SharedAccounts(client);
  const proposeTo = await shared.groupOf(account);
  if (proposeTo === null) return [];
  let { order = "" } = await client.pay({ from: account, to: "1", amount: 5n, proposeTo });
  const { warnings } = await shared.review(order);
  const saved = new Map<string, string>();
  for (const key of keys)
    ({ order } = await shared.approve({
      order,
      key,
      load: (it) => saved.get(it),
      save: (text, it) => saved.set(it, text),
    }));
  await shared.submit(order);
  return warnings.map((it) => it.text);
}

export function mistakes(client: Client, key: Key): void {
  const payment = { from: "0", key, to: "1", amount: 1n };
  // @ts-expect-error: an order must be saved
  void client.pay(payment);
  // @ts-expect-error: one memo only
  void client.pay({ ...payment, memo: "00", memoText: "a", dryRun: true });
  // @ts-expect-error: a misspelt option
  void client.pay({ ...payment, memotext: "a", dryRun: true });
  // @ts-expect-error: an approval needs a key
  void new SharedAccounts(client).approve({ order: "" });
  // @ts-expect-error: IDs are strings
  void client.account(3);
}
