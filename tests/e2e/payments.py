"""Payments as people and their programs make, follow and show them: names, references, receipts, tables, Ctrl-C."""
import csv
import io
import json
import os
import signal
import subprocess
import unittest

from relay import SUBMIT_PROOF, first_held
from support import Network, Server, patience, remove, run, temporary_folder, wait_until, zef


class Payments(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = temporary_folder()
        cls.addClassCleanup(remove, cls.folder)
        cls.net = Network(cls.folder, "--accounts", "6", "--workers", "1")
        cls.addClassCleanup(cls.net.kill)

    def wallet(self, *arguments, status=0):
        outcome = run("wallet", *arguments, "--dir", self.net.dir)
        self.assertEqual(outcome.status, status, outcome)
        return outcome

    def test_accounts_have_names(self):
        self.wallet("name", "0", "savings")
        self.wallet("name", "4/77", "bob")  # somebody else's, perhaps not open yet
        self.assertIn("account 4/77 is not open", self.wallet("transfer", "savings", "bob", "5", status=2).err)
        self.assertIn("savings", self.wallet("show", "savings").out)
        for name in ("bob", "Bob"):
            self.assertIn("already named 'bob'", self.wallet("name", "1", name, status=4).err)
        self.wallet("name", "bob", "--forget")
        self.assertIn("'bob' is not an account", self.wallet("transfer", "0", "bob", "5", status=2).err)
        for name in ("3", "burn", "a:b", "-x"):
            self.assertEqual(run("wallet", "name", "1", "--dir", self.net.dir, "--", name).status, 2, name)

    def test_a_reference_pays_once(self):
        before = self.net.balance("1")
        for repeated in (False, True, True):
            json_out = self.wallet("transfer", "1", "2", "1000", "--reference", "invoice 7", "--json").json
            self.assertEqual(json_out.get("repeated", False), repeated)
        self.assertEqual(self.net.balance("1"), before - 1000 - json_out["fee"])
        self.assertIn("belongs to another payment",
                      self.wallet("transfer", "1", "2", "1001", "--reference", "invoice 7", status=2).err)

    def test_a_dry_run_signs_nothing(self):
        before = self.net.balance("3")
        self.assertIn("nothing was signed", self.wallet("transfer", "3", "2", "1000", "--dry-run").out)
        self.wallet("transfer", "3", "2", "999999999999", "--dry-run", status=1)
        self.assertEqual(self.net.balance("3"), before)

    def test_payments_are_told_once_over_restarts(self):
        cursor = os.path.join(self.folder, "cursor")
        watch = ("watch", "5", "--cursor", cursor, "--json")
        os.symlink("shared.cursor", cursor)
        self.assertEqual(self.wallet(*watch, "--once").out, "")
        self.assertTrue(os.path.islink(cursor))
        self.wallet("transfer", "3", "5", "100", "--memo", "one")
        # No wallet: an account's number and the network are enough.
        files = ("--genesis", os.path.join(self.net.dir, "genesis.json"),
                 "--network", os.path.join(self.net.dir, "network.json"))
        server = Server("wallet", "watch", "5", *files, "--cursor", cursor, "--json")
        self.addCleanup(server.kill)
        first = server.ready()
        self.assertEqual((first["account"], first["amount"], first["payments"][0]["memo_text"]), ("5", 100, "one"))
        self.assertIn("another process holds", self.wallet(*watch, "--once", status=4).err)
        self.wallet("transfer", "3", "5", "200")
        self.assertEqual(json.loads(server.process.stdout.readline())["amount"], 200)
        self.assertEqual(server.stop(signal.SIGINT), 0)
        self.wallet("transfer", "3", "5", "300")
        self.assertEqual([json.loads(line)["amount"] for line in self.wallet(*watch, "--once").out.splitlines()], [300])

        # An account that the cursor lacks is reported from its start, and one that is left out keeps its position.
        opened = self.wallet("open", "3", "--json").json["new_account"]
        self.wallet("transfer", "3", f"{opened}:400", "5:500")
        printed = []

        def has_printed(account, amount):
            lines = self.wallet("watch", account, "--cursor", cursor, "--json", "--once").out.splitlines()
            printed.extend(json.loads(line)["amount"] for line in lines)
            return amount in printed

        wait_until(lambda: has_printed(opened, 400), "the payment to the new account")
        wait_until(lambda: has_printed("5", 500), "the payment to the omitted account")
        self.assertEqual([amount for amount in printed if amount], [400, 500])

    def test_an_interrupted_single_watch_fails(self):
        for validator in self.net.line["validators"][:2]:
            os.kill(validator["balancer_pid"], signal.SIGSTOP)
            self.addCleanup(os.kill, validator["balancer_pid"], signal.SIGCONT)
        cursor = os.path.join(self.folder, "interrupted")
        watch = Server("wallet", "watch", "5", "--once", "--cursor", cursor, "--dir", self.net.dir, err=cursor + ".err")
        self.addCleanup(watch.kill)
        wait_until(lambda: "starting from now" in watch.errors(), "the missing cursor is announced")
        self.assertEqual(watch.stop(), 3)
        self.assertIn("interrupted before", watch.errors())

    def test_a_receipt_proves_a_payment_without_a_network(self):
        number = self.wallet("transfer", "2", "3", "1234", "--memo", "for the bike", "--json").json["sequence_number"]
        receipt = os.path.join(self.folder, "receipt.json")
        self.wallet("receipt", "2", number, "--out", receipt)
        self.assertIn("already exists", self.wallet("receipt", "2", number, "--out", receipt, status=4).err)
        genesis = os.path.join(self.net.dir, "genesis.json")
        said = run("wallet", "verify", receipt, "--genesis", genesis, "--offline")
        self.assertEqual(said.status, 0, said)
        self.assertIn('pays 1,234 to account 3, memo "for the bike"', said.out)
        self.assertEqual(run("wallet", "verify", receipt, "--genesis", genesis).status, 0)
        self.assert_another_network_confirms_nothing(receipt, genesis)
        with open(receipt) as file:
            content = json.load(file)
        proof = content["proof"]
        content["proof"] = proof[:200] + ("0" if proof[200] != "0" else "1") + proof[201:]
        with open(receipt, "w") as file:
            json.dump(content, file)
        self.assertNotEqual(run("wallet", "verify", receipt, "--genesis", genesis).status, 0)

    def test_verifying_a_receipt_delivers_a_withheld_payment(self):
        genesis, network = (os.path.join(self.net.dir, name) for name in ("genesis.json", "network.json"))
        account = self.wallet("open", "2", "--funding", "100000", "--json").json["new_account"]
        transfer = ("wallet", "transfer", account, "3", "77", "--dir", self.net.dir)
        first_held(network, transfer, lambda variant: variant == SUBMIT_PROOF)
        receipt = os.path.join(self.folder, "withheld.json")
        self.wallet("receipt", account, "0", "--out", receipt)
        before = int(self.wallet("show", "3", "--json").json["accounts"][0]["balance"])
        self.assertEqual(run("wallet", "verify", receipt, "--genesis", genesis).status, 0)
        wait_until(lambda: int(self.wallet("show", "3", "--json").json["accounts"][0]["balance"]) == before + 77, "the payment arrives")

    def assert_another_network_confirms_nothing(self, receipt, genesis):
        folder = temporary_folder()
        self.addCleanup(remove, folder)
        other = Network(folder, "--validators", 1, "--workers", 1)
        self.addCleanup(other.kill)
        with open(os.path.join(self.net.dir, "network.json")) as own, open(f"{other.dir}/network.json") as foreign:
            listed, address = json.load(own), json.load(foreign)["validators"][0]["address"]
        listed["validators"] = [seat | {"address": address} for seat in listed["validators"]]
        moved = os.path.join(self.folder, "moved.json")
        with open(moved, "w") as file:
            json.dump(listed, file)
        for command in (("wallet", "verify", receipt), ("epoch", "status")):
            self.assertEqual(run(*command, "--genesis", genesis, "--network", moved).status, 3, command)

    def test_history_is_a_table_for_spreadsheets(self):
        self.wallet("transfer", "4", "3:10", "2:20", "--memo", "=SUM(A1)")
        table = self.wallet("history", "4", "--csv").out
        self.assertTrue(table.startswith("\ufeff"))
        rows = list(csv.DictReader(io.StringIO(table[1:], newline="")))
        self.assertEqual([(row["other account"], row["out"], row["memo"]) for row in rows],
                         [("account 3", "10", "'=SUM(A1)"), ("account 2", "20", "'=SUM(A1)")])

    def test_ctrl_c_tells_what_was_signed(self):
        balancers = [validator["balancer_pid"] for validator in self.net.line["validators"][:2]]
        for pid in balancers:
            os.kill(pid, signal.SIGSTOP)
        try:
            paying = subprocess.Popen([zef, "wallet", "transfer", "3", "2", "10", "--dir", self.net.dir], text=True,
                                      stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
            self.addCleanup(paying.stderr.close)
            self.addCleanup(paying.stdout.close)
            self.assertIn("transferring", paying.stderr.readline())  # it says so after a second
            paying.send_signal(signal.SIGINT)
            said = paying.stderr.read()
            self.assertEqual(paying.wait(patience), 130)
            self.assertIn("no signed operation is unfinished", said)
        finally:
            for pid in balancers:
                os.kill(pid, signal.SIGCONT)


if __name__ == "__main__":
    unittest.main()
