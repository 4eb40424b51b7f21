"""A network with a currency: amounts, checked keys, payment links, payout files and a shop without keys."""

import csv
import io
import json
import os
import pty
import subprocess
import unittest
from pathlib import Path

from shop import call, private_file
from support import Network, Server, done, remove, run, temporary_folder, wait_until, zef

START = 10**9


class WithCurrency(unittest.TestCase):
    """Each test has its own accounts."""

    @classmethod
    def setUpClass(cls):
        cls.directory = Path(temporary_folder())
        cls.addClassCleanup(remove, cls.directory)
        cls.net = Network(cls.directory, "--accounts", "16", "--workers", "1", "--currency", "EUR:6")
        cls.addClassCleanup(cls.net.kill)
        done("wallet", "passphrase", "--remove", "--dir", cls.net.dir)

    def wallet(self, *words, name=None):
        return run("wallet", *words, "--dir", self.net.dir, *(("--wallet", self.directory / name) if name else ()))

    def do(self, *words, name=None):
        outcome = self.wallet(*words, "--json", name=name)
        self.assertEqual(outcome.status, 0, outcome)
        return outcome.json

    def refused(self, cause, *words, name=None):
        outcome = self.wallet(*words, name=name)
        self.assertEqual(outcome.status, 2, outcome)
        self.assertIn(cause, outcome.err)

    def assert_received(self, account, units):
        wait_until(lambda: self.net.balance(account) >= START + units, "the credit")
        self.assertEqual(self.net.balance(account), START + units)

    def at_terminal(self, answer, *words):
        """Returns the exit status and the screen."""
        ours, theirs = pty.openpty()
        command = [zef, "wallet", *map(str, words), "--dir", self.net.dir]
        os.write(ours, answer.encode() + b"\n")
        status = subprocess.run(command, stdin=theirs, stdout=theirs, stderr=theirs, check=False, timeout=90).returncode
        os.write(theirs, b"END")
        screen = b""
        while not screen.endswith(b"END"):
            screen += os.read(ours, 1 << 16)
        os.close(ours)
        os.close(theirs)
        return status, screen.decode()

    def table(self, *rows, header="recipient,amount (EUR),memo,reference"):
        path = self.directory / f"{self._testMethodName}.csv"
        path.write_text("\n".join([header, *rows]), encoding="utf-8")
        return ("--file", path)

    def test_coins_need_the_code_and_units_are_announced(self):
        self.assertIn(
            "pays 12.50 EUR to account 1; operation 0, fee 0.001058 EUR",
            self.wallet("transfer", 0, 1, "12.50", "EUR").out,
        )
        self.assertIn("12 units = 0.000012 EUR", self.wallet("transfer", 0, 1, 12).err)
        self.refused("write it with the code", "transfer", 0, 1, "12.50")
        self.refused("currency is EUR", "transfer", 0, 1, "12USD")
        self.refused("can never exist", "transfer", 0, "1:5", "99:5", "--dry-run")
        self.refused("as one word", "transfer", 0, 1, 500, "--max-fee", 1000, "EUR")
        self.refused("payment 2 ('2:1,500EUR')", "transfer", 0, "1:5EUR", "2:1,500EUR")
        self.assertIn("needs 5,000.001058 EUR", self.wallet("transfer", 0, 1, "5000EUR").err)
        self.assert_received(1, 12_500_012)
        shown = self.do("show", 1)["accounts"][0]
        self.assertEqual((shown["balance"], shown["balance_display"]), ("1012500012", "1,012.500012 EUR"))

    def test_a_payment_link_pays_base_units_and_an_invoice_once(self):
        address = self.do("show", 3)["accounts"][0]["address"]
        link = f"https://example.com/#pay={address}&amount=1000&memo=order+7&invoice=1"
        self.assertEqual(self.at_terminal("n", "transfer", 2, link)[0], 1)
        self.assertEqual(self.do("transfer", 2, link)["payments"][0]["memo_text"], "order 7")
        self.assertTrue(self.do("transfer", 2, link)["repeated"])
        self.assertTrue(
            self.do("transfer", 2, 3, 1000, "--memo", "order 7", "--reference", "invoice:3:1000:order 7")["repeated"]
        )
        self.assertEqual(self.wallet("transfer", 2, link + "x&expires=1000000000&memo=y").status, 2)
        self.assertIn("has expired", self.wallet("transfer", 2, "#pay=3&amount=5&expires=1000000000").err)
        self.refused("in quotes", "transfer", 2, "#pay=3")
        self.do("transfer", 2, "#pay=3", "1EUR")
        self.refused("omit --reference", "transfer", 2, link, "--reference", "mine")
        for expires in (9_000_000_000, 9_000_000_001):  # without a memo, nothing identifies an invoice
            self.assertNotIn("repeated", self.do("transfer", 2, f"#pay=3&amount=5&expires={expires}"))
        self.assert_received(3, 1_001_010)

    def test_the_link_for_the_rest_of_an_invoice_pays_once(self):
        rest = "#pay=0&memo=parts&invoice=1&amount=500&paid=500"
        self.do("transfer", 2, 0, 500, "--memo", "parts")
        self.assertNotIn("repeated", self.do("transfer", 2, rest))
        self.assertTrue(self.do("transfer", 2, rest)["repeated"])

    def test_a_label_that_means_another_recipient_is_refused(self):
        self.do("backup", self.directory / "labels")
        for label in ("13", "burn"):
            account = self.do("open", 12, "--label", label, name="labels")["new_account"]
            for words in ((label, 5), ("0:5", f"{label}:5"), self.table(f"{label},1,,a")):
                self.refused(f"'{label}' is the name of {account}-", "transfer", 12, *words, "--dry-run", name="labels")
        self.refused("is also the ID of 13-", "close", account, "--to", 13, name="labels")
        address = self.do("show", 13, name="labels")["accounts"][0]["address"]
        for words in ((12, address, 5), (12, "#pay=13&amount=5"), (13, account, 5)):
            self.do("transfer", *words, "--dry-run", name="labels")

    def test_a_mistyped_key_takes_no_account(self):
        self.do("create", name="friend")
        made = self.do("key", name="friend")
        key, checked = made["public_key"], made["checked_key"]
        mistyped = ("1" if checked[0] == "0" else "0") + checked[1:]
        for words in (("give", 4, mistyped), ("open", 4, "--owner", mistyped), ("transfer", 4, f"key:{mistyped}", 5)):
            self.refused("typing error", *words)
        self.assertEqual(self.wallet("give", 4, self.net.line["network"]).status, 2)
        for words in (("give", 4, key), ("open", 4, "--owner", key), ("transfer", 4, f"key:{key}", 5)):
            self.refused("has no check characters", *words)
        self.refused(
            "has no check characters",
            "share",
            4,
            "--member",
            key,
            "--member",
            self.do("key")["checked_key"],
            "--threshold",
            2,
        )
        self.assertEqual(self.do("show", 4)["accounts"][0]["next"], 0)
        self.assertNotIn("warning", self.wallet("give", 4, checked).err)
        (self.directory / "friend.pub").write_text(key)
        self.do("give", 5, self.directory / "friend.pub")
        self.assertEqual(self.do("sync", name="friend")["added"], ["4", "5"])

        self.assertRegex(self.wallet("key", name="friend").out, r"\A[0-9a-f]{64}-[0-9a-z]{4}\n\Z")

    def test_a_file_that_a_spreadsheet_has_saved_again_pays_once(self):
        first = self.table("7,12.5,May,000123", "7,3,May,may-b")
        self.assertEqual([it["status"] for it in self.do("transfer", 6, *first, "--dry-run")["payouts"]], ["due"] * 2)
        self.do("backup", self.directory / "before")
        paid = self.do("transfer", 6, *first)["payouts"][0]
        self.assertEqual(
            [paid[it] for it in ("line", "reference", "status", "amount_display")], [2, "000123", "paid", "12.50 EUR"]
        )
        saved = self.table("7,12.5,May,123", "7,3,May,may-b")
        self.refused("under the reference '000123'", "transfer", 6, *saved)
        self.refused("under another reference", "transfer", 6, *saved, "--dry-run", name="before")
        later = self.do("transfer", 6, *self.table("7,12.5,May,000124", "7,3,May,may-b"))["payouts"]
        self.assertEqual([it["status"] for it in later], ["paid", "paid_earlier"])
        self.refused("turned another ID into this date", "transfer", 6, *self.table("3/1/27,1,,d"))
        self.refused("names account 8", "transfer", 6, *self.table("8,7,1,f", header="from,to,amount (EUR),ref"))
        self.refused(
            "the column 'from': address", "transfer", 6, *self.table("6-0000,7,1,f", header="from,to,amount,ref")
        )
        self.do(
            "transfer",
            6,
            *self.table("1/5/2027,7,1,f", "2027/05/01,7,1,h", "Ann,7,1,g", header="from,to,amount,ref"),
            "--dry-run",
        )
        self.assert_received(7, 28_000_000)
        history = csv.DictReader(io.StringIO(self.wallet("history", 6, "--csv").out))
        lines = sorted((it["reference"], it["out (EUR)"]) for it in history)
        self.assertEqual(lines, [("000123", "12.50"), ("000124", "12.50"), ("may-b", "3.00")])

    def test_a_file_in_another_encoding_pays_once(self):
        row = "15,1,Grüße,Müller-2027-05"
        self.do("transfer", 14, *self.table(row))
        for changed in (row.encode().decode("cp1252"), row.encode("ascii", "replace").decode()):
            self.refused("starts with 'ref-'", "transfer", 14, *self.table(changed))
        self.assertEqual(self.do("transfer", 14, *self.table(row.replace("05", "06")))["payouts"][0]["status"], "paid")
        self.assert_received(15, 2_000_000)

    def test_a_cold_account_pays_a_file_in_orders(self):
        self.do("create", name="online")
        self.do("adopt", 8, "--watch-only", name="online")
        order = self.directory / "order.json"
        command = ("transfer", 8, *self.table(*(f"9,0.01,,row-{row}" for row in range(257))), "--out", order)
        for remaining in (130, 3, 0):
            written = self.do(*command, name="online")
            self.assertEqual((written["state"], written["remaining"]), ("waiting", remaining))
            self.assertEqual(self.do(*command, name="online")["request_hash"], written["request_hash"])
            self.do("approve", order, "--offline", "--yes")
            self.do("approve", order, "--yes", name="online")
        self.assertEqual(self.do(*command, name="online")["paid_earlier"], 257)
        self.assert_received(9, 2_570_000)

    def test_a_shop_without_keys_sells_until_its_account_changes_hands(self):
        self.do("create", name="shop")
        self.do("adopt", 10, "--watch-only", name="shop")
        token = os.urandom(32).hex()
        right = {"name": "shop", "token": token, "invoices": True, "pay_from": ["10"], "a_day": "100 EUR"}
        files = [
            "--wallet",
            self.directory / "shop",
            "--tokens",
            private_file(self.directory / "tokens", json.dumps([right])),
        ]
        files += ["--genesis", self.net.line["genesis"], "--network", self.net.line["network_file"]]  # no passphrase
        server = Server("wallet", "serve", *files, err=self.directory / "shop.err")
        self.addCleanup(server.kill)
        place = server.ready()["client"]

        def ask(method, target, body=None):
            return call(
                place, method, f"/v1/{target}", body, {"Authorization": f"Bearer {token}", "Idempotency-Key": "k"}
            )

        wanted = {"reference": "loaf", "account": "10", "amount": "4.50 EUR"}
        for amount in (4.5, "4.50", "4.50 USD"):
            self.assertEqual(ask("POST", "invoices", {**wanted, "amount": amount})[0], 400)
        invoice = ask("POST", "invoices", wanted)[1]
        self.assertEqual((invoice["amount"], invoice["due_display"]), ("4500000", "4.50 EUR"))
        self.do("transfer", 11, invoice["link"])
        wait_until(lambda: ask("GET", "invoices/loaf")[1]["settled"], "the invoice to settle")
        self.assertEqual(ask("GET", "events")[1]["events"][-2]["data"]["amount_display"], "4.50 EUR")
        self.assertIn("watch-only", ask("POST", "invoices/loaf/refunds", {})[1]["detail"])
        self.do("transfer", 10, 11, "1EUR", "--memo", "Refund: loaf")
        wait_until(lambda: ask("GET", "invoices/loaf")[1]["refunded"] == "1000000", "the refund to show")
        self.assertEqual(ask("GET", "accounts")[1]["accounts"][0]["status"], "watched")

        self.do("rotate", 10)
        wait_until(lambda: ask("GET", "accounts")[1]["accounts"][0]["status"] == "taken", "the new owner to show")
        self.assertEqual(ask("POST", "invoices", {**wanted, "reference": "tart"})[0], 409)
        server.stop()
        server = Server("wallet", "serve", *files, err=self.directory / "shop.err")
        self.addCleanup(server.kill)
        place = server.ready()["client"]
        self.assertEqual(ask("GET", "accounts")[1]["accounts"][0]["status"], "taken")

    def test_a_network_keeps_its_currency(self):
        genesis = self.directory / "other.json"
        key = self.do("key")["checked_key"]
        member = ("--validator", f"a:{key}:{key}", "--fee-base", 100)
        create = ("genesis", "create", "--out", genesis, *member, "--account", f"{key}:5CHF")
        self.assertEqual(run(*create, "--currency", "chf:2").status, 2)
        self.assertRegex(
            done(*create, "--currency", "CHF:2").out, r"zefchain \[CHF:2\]\)\n.*supply 5.00 CHF\n.*fee of 2.66 CHF"
        )


if __name__ == "__main__":
    unittest.main()
