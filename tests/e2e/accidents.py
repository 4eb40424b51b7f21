"""Programs that share an account's key sign different fast orders for one number, and each reaches other validators: no request gets a
quorum, and the account is stuck. The next epoch frees it where its validators can tell that none was certified (docs/operate/reconfiguration.md,
E5). `zef wallet` and the JavaScript library take care that this cannot happen, so the test asks validators one by one."""
import contextlib
import json
import os
import subprocess
import unittest

from payer_matrix.relay import Relays
from support import Network, done, remove, run, temporary_folder

library = os.path.join(os.environ["ZEF_SOURCE"], "sdk", "js", "src", "index.js")
# Signs a request for each amount, all for the account's next number, and has these validators vote for it.
careless = """
const { Client, Key, Network } = await import(process.env.LIBRARY);
const { readFile } = await import("node:fs/promises");
const { genesis, gateways, phrase, account, votes } = JSON.parse(process.env.ACCIDENT);
const network = await Network.fromGenesis(await readFile(genesis, "utf8"));
const key = await Key.fromPhrase(phrase, Number(account));
const client = new Client(network, gateways);
const { next, head } = await client.account(account);
for (const [amount, validators] of Object.entries(votes)) {
  const payments = [{ recipient: { Account: { uid: "0" } }, amount: BigInt(amount), memo: "" }];
  const request = { epoch: 0n, account, sequence_number: next, previous: head, operation: { Transfer: { payments } } };
  const order = { request, owner: key.publicKey, signature: await network.sign(key, request), proof: null };
  for (const validator of validators) {
    const answer = await client.ask(validator, { SubmitOrder: { order } });
    if (!answer.Voted) throw new Error(JSON.stringify(answer));
  }
}
"""
# Prints why a payment from the account fails.
paying = """
const { Client, Key, Network } = await import(process.env.LIBRARY);
const { readFile } = await import("node:fs/promises");
const { genesis, gateways, phrase, account } = JSON.parse(process.env.ACCIDENT);
const client = new Client(await Network.fromGenesis(await readFile(genesis, "utf8")), gateways, { tries: 2 });
const key = await Key.fromPhrase(phrase, Number(account));
await client.pay({ from: account, to: "0", amount: 5n, key, save() {} }).catch((error) => console.log(error.message));
"""


class Accidents(unittest.TestCase):
    def setUp(self):
        self.folder = temporary_folder()
        self.addCleanup(remove, self.folder)
        self.net = Network(self.folder, "--accounts", "8", "--workers", "1", "--gateway", "--no-healing")
        self.addCleanup(self.net.kill)
        relays = Relays()
        self.addCleanup(relays.close)
        self.relay = relays.before(self.net.line["validators"][3]["address"])
        self.phrase = self.net.wallet("phrase").json["phrase"]

    def vote(self, account, votes):
        """`votes`: by the amount that a request pays to account 0, the validators that vote for it."""
        self.in_javascript(careless, account, votes)

    def in_javascript(self, script, account, votes=None):
        accident = {"genesis": self.net.line["genesis"], "phrase": self.phrase, "account": account, "votes": votes,
                    "gateways": [validator["gateway"] for validator in self.net.line["validators"]]}
        told = subprocess.run(["node", "--input-type=module", "-e", script], capture_output=True, text=True, check=False,
                              env={**os.environ, "LIBRARY": library, "ACCIDENT": json.dumps(accident)}, timeout=60)
        self.assertEqual(told.returncode, 0, told.stderr)
        return told.stdout

    def next_epoch(self):
        proposal = os.path.join(self.folder, "next.json")
        changes = ("--fees-by", "10", "--address", f"validator-3={self.relay.address}")
        done("epoch", "draft", "--dir", self.net.dir, "--out", proposal, *changes)
        done("epoch", "approve", proposal, "--dir", self.net.dir, "--yes")
        done("epoch", "adopt", proposal, "--dir", self.net.dir)

    def pay(self, account):
        return run("wallet", "transfer", account, "7", "5", "--dir", self.net.dir)

    def expect_stuck(self, account, why, status=1):
        told = self.pay(account)
        self.assertEqual(told.status, status, told)
        self.assertIn("copies of", told.err)
        self.assertIn(why, told.err)

    @contextlib.contextmanager
    def without_the_last_validator(self):
        """Only after next_epoch(), which puts it behind the relay."""
        self.relay.is_online = False
        yield
        self.relay.is_online = True

    def test_the_next_epoch_frees_what_it_can(self):
        self.vote("1", {10: [0], 20: [1], 30: [2]})
        self.vote("2", {10: [0, 1], 20: [2], 30: [3]})
        self.vote("3", {10: [0, 1], 20: [2, 3]})
        self.assertIn("may be frozen", done("wallet", "show", "1", "--dir", self.net.dir).out)
        self.expect_stuck("1", "the account can pay again in the network's next epoch")
        self.expect_stuck("2", "the network's next epoch finishes one of them, and then the account can pay again")
        self.expect_stuck("3", "only a wallet that has the certificate of one of them can free the account")

        before = self.net.balance("0")
        self.next_epoch()
        self.assertEqual(self.pay("1").status, 0)
        self.assertEqual(self.pay("2").status, 0)
        self.expect_stuck("3", "only a wallet that has the certificate can free the account")
        operations = [self.net.wallet("show", account).json["accounts"][0]["next"] for account in "123"]
        self.assertEqual(operations, [1, 2, 0])
        self.assertEqual(self.net.balance("0") - before, 10)
        swept = done("epoch", "sweep", "--dir", self.net.dir, "--json").json
        self.assertEqual((swept["left"], swept["silent"]), ([], []), "whoever is stuck holds up nobody")
        self.expect_stuck("3", "only a wallet that has the certificate can free the account")
        self.assertIn("an earlier epoch may have certified either of two", self.in_javascript(paying, "3"))
        shown = self.net.wallet("show", "2", "3").json["accounts"]
        self.assertEqual(["either of two" in account.get("frozen", "") for account in shown], [False, True])
        self.assertIn("FROZEN", done("wallet", "show", "3", "--dir", self.net.dir).out)
        with self.without_the_last_validator():
            self.assertIn("may be frozen", done("wallet", "show", "3", "--dir", self.net.dir).out)

    def test_a_validator_that_is_away_may_free_an_account_when_it_is_back(self):
        self.vote("1", {10: [0, 1], 20: [2]})
        self.next_epoch()
        with self.without_the_last_validator():
            self.expect_stuck("1", "only validator-3 can show which of them may have been certified", status=3)
        paid = self.pay("1")
        self.assertEqual(paid.status, 0, paid)
        self.assertEqual(self.net.wallet("show", "1").json["accounts"][0]["next"], 2)


if __name__ == "__main__":
    unittest.main()
