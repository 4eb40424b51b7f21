"""The example exchange: through kills and restored backups, its books equal the audit's export to the unit."""

import collections
import contextlib
import datetime
import json
import os
import shutil
import sqlite3
import subprocess
import sys
import unittest

from shop_statements import StatementCase
from support import deposit_address, done, patience, run, wait_until

EXAMPLE = os.path.join(os.environ["ZEF_SOURCE"], "examples", "exchange", "exchange.py")
CUSTOMERS = (0, 42, 2**64 - 1)


class Exchange(StatementCase):
    network_flags = ("--public",)
    maxDiff = None
    account, books = "1", "books"

    def start(self, *words):
        settings = {"EXCHANGE_API": self.url, "EXCHANGE_TOKEN": self.tokens["shop"], "EXCHANGE_ACCOUNT": self.account}
        command = [sys.executable, EXAMPLE, "--books", self.path(self.books), *map(str, words)]
        pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
        process = subprocess.Popen(command, env={**os.environ, **settings}, **pipes)
        self.addCleanup(process.kill)
        return process

    def attempt(self, *words):
        """Returns the result in a list, which is empty after a failure."""
        process = self.start(*words)
        out, self.complaint = process.communicate(timeout=patience)
        self.assertNotIn("Traceback", self.complaint)
        return [json.loads(out)] if process.returncode == 0 else []

    def exchange(self, *words):
        return wait_until(lambda: self.attempt(*words), f"exchange.py {words} succeeds")[0]

    def deposit_for_all(self, amount):
        addresses = [self.exchange("address", customer)["address"] for customer in CUSTOMERS]
        self.customers("transfer", 2, *(f"{address}:{amount}" for address in addresses))
        for customer in CUSTOMERS:
            self.expected[customer] += amount

    def withdraw(self, customer, name, amount):
        self.exchange("withdraw", customer, name, self.address(7, "3"), amount)
        order = {"from": "1", "to": self.address(7, "3"), "amount": amount, "memo": f"Withdrawal {customer}/{name}"}
        self.expected[customer] -= int(self.post("quotes", "", order)["total"])
        self.withdrawn[order["memo"]] = amount

    def kill_while_paying(self, name, victim):
        key = f"withdrawal-1-42-{sum(memo.startswith('Withdrawal 42/') for memo in self.withdrawn)}"
        self.withdraw(42, name, 700)
        syncing = self.start("sync")
        wait_until(lambda: self.ask("GET", f"/v1/payments/{key}")[0] != 404, "it is being paid")
        (self.server if victim == "server" else syncing).kill()
        syncing.communicate(timeout=patience)
        if victim == "server":
            self.serve()
        self.await_sent(42, name, 700)

    def await_sent(self, customer, name, amount):
        def is_sent():
            self.exchange("sync")
            return self.exchange("withdraw", customer, name, self.address(7, "3"), amount) == {"state": "sent"}

        wait_until(is_sent, f"withdrawal {name} is sent")

    def await_balances(self):
        def balances():
            self.exchange("sync")
            return {customer: self.exchange("balance", customer) for customer in CUSTOMERS}

        wait_until(lambda: balances() == self.expected, "the customers have their balances")

    def export(self):
        requests = sum(int(account["next"]) for account in self.customers("show")["accounts"])
        audit = ("audit", "--dir", self.net.dir, "--through", "newest", "--every", 1, "--json")
        wait_until(lambda: run(*audit).json["ledger_requests"] == requests, "the payments are published")
        buckets = [f"{self.net.dir}/validator-{i}/public" for i in range(4)]
        done("audit", "export", self.path("export"), *buckets, "--genesis", f"{self.net.dir}/genesis.json")
        return self.enterContext(contextlib.closing(sqlite3.connect(self.path("export"))))

    def test_the_books_equal_the_audits_export_through_kills_and_restores(self):
        self.expected, self.withdrawn = collections.Counter(), {}
        first_day = datetime.datetime.now(datetime.timezone.utc).date()
        self.serve()
        self.deposit_for_all(10_000)
        self.customers("transfer", 3, 1, 555, "--memo", "Withdrawal 42/forged")
        self.await_balances()
        self.assertEqual(self.attempt("withdraw", 42, "too-much", 3, 10_001), [])
        self.assertIn("has less than", self.complaint)
        self.exchange("withdraw", 42, "nowhere", "3/99", 100)
        self.exchange("withdraw", 0, "no-fee", 3, 9999)
        self.await_balances()  # they were refused
        self.withdraw(0, "due-in-backup", 300)
        done("wallet", "backup", self.path("backup"), "--dir", self.net.dir)
        shutil.copy(self.path("books"), self.path("books.backup"))

        for number, victim in enumerate(("example", "server") * 2):
            self.deposit_for_all(1000 + number)
            self.kill_while_paying(f"w{number}", victim)
        self.await_balances()

        # The server loses everything since the backup, and misses a deposit. The books are ahead of it.
        address = self.address(42)
        self.server.kill()
        self.customers("transfer", 2, address, 77)
        self.expected[42] += 77
        self.serve("--wallet", self.path("backup"))
        self.withdraw(CUSTOMERS[-1], "after-restore", 900)
        self.await_sent(CUSTOMERS[-1], "after-restore", 900)
        self.await_balances()

        # Then the books lose as much, and customers repeat their requests.
        shutil.copy(self.path("books.backup"), self.path("books"))
        self.exchange("reconcile")
        self.exchange("withdraw", 42, "w0", self.address(7, "3"), 700)
        self.await_balances()
        sums = self.exchange("reconcile")

        export = self.export()
        movements = export.execute(
            "SELECT id, sender = address, customer, amount, memo FROM movement, account"
            " WHERE uid = '1' AND kind = 'payment' AND address IN (sender, recipient)"
        ).fetchall()
        with contextlib.closing(sqlite3.connect(self.path("books"))) as books:
            entries = books.execute("SELECT id, direction, customer, amount FROM entries").fetchall()
        self.assertCountEqual(
            entries,
            [
                (name, "out", memo.split()[1].split("/")[0], str(-amount))
                if is_out
                else (name, "in", customer, str(amount))
                for name, is_out, customer, amount, memo in movements
            ],
        )
        paid = [(memo, amount) for _, is_out, _, amount, memo in movements if is_out]
        self.assertCountEqual(paid, self.withdrawn.items())
        opening, balance, fees = export.execute(
            "SELECT opening, balance, fees_paid + burned FROM account WHERE uid = '1'"
        ).fetchone()
        self.assertEqual(sums, {"customers": self.expected.total(), "own": opening + 555, "held": balance})

        days = [self.exchange("close", first_day + datetime.timedelta(days)) for days in (0, 1)]  # past midnight too
        self.assertEqual(sum(day["fees"] for day in days), fees)
        self.assertEqual(sum(day["out"] for day in days), sum(self.withdrawn.values()))
        self.assertEqual([day["closing"] for day in days if day["closing"]][-1], balance)

    def test_restored_books_pay_no_more_than_a_customer_has(self):
        self.expected, self.withdrawn = collections.Counter(), {}
        self.serve()
        self.deposit_for_all(9000)
        self.await_balances()
        self.exchange("withdraw", 42, "refused", "3/0", 7000)
        shutil.copy(self.path("books"), self.path("books.backup"))
        self.await_balances()
        self.customers("open", 3)
        self.withdraw(42, "paid", 6000)
        self.await_sent(42, "paid", 6000)
        self.exchange("reconcile")

        shutil.copy(self.path("books.backup"), self.path("books"))
        self.await_balances()
        self.assertEqual(self.attempt("withdraw", 42, "paid", 3, 9000), [])
        self.assertIn("another withdrawal", self.complaint)
        self.assertEqual(self.exchange("reconcile")["customers"], self.expected.total())

        # Books for another account of the server have keys of their own.
        self.allow("1", "0")
        self.account, self.books = "0", "other-books"
        self.customers("transfer", 2, self.address(42, "0"), 9000)
        wait_until(lambda: self.exchange("sync") and self.exchange("balance", 42) == 9000, "the deposit counts")
        self.exchange("withdraw", 42, "other", self.address(7, "3"), 500)
        wait_until(
            lambda: self.ask("POST", "/v1/quotes", {"from": "0", "to": "3", "amount": 5})[0] == 200, "it may pay"
        )
        self.await_sent(42, "other", 500)

    def test_books_that_have_not_seen_a_withdrawal_cannot_pay_another(self):
        self.expected, self.withdrawn = collections.Counter(), {}
        self.serve()
        self.deposit_for_all(9000)
        self.await_balances()
        shutil.copy(self.path("books"), self.path("books.backup"))
        self.withdraw(42, "first", 7000)
        self.await_sent(42, "first", 7000)
        held = self.net.balance(1)

        # As if the first were still waiting in the server, these books get no event of it.
        shutil.copy(self.path("books.backup"), self.path("books"))
        with contextlib.closing(sqlite3.connect(self.path("books"))) as books, books:
            books.execute("UPDATE cursor SET after = ?", (self.get("events")["next"],))
        self.assertEqual(self.exchange("withdraw", 42, "second", 3, 7000), {"state": "due"})
        self.exchange("sync")
        self.assertEqual(self.net.balance(1), held)
        self.exchange("reconcile")
        self.await_balances()
        self.assertEqual(self.exchange("withdraw", 42, "second", 3, 7000), {"state": "refused"})

    def test_a_withdrawal_that_cannot_be_paid_now_delays_nothing_else(self):
        self.expected, self.withdrawn = collections.Counter(), {}
        for customer in CUSTOMERS:  # before the server's first start, so there are no events
            self.customers("transfer", 2, deposit_address(self.net.line["network"], 1, customer), 12_000)
            self.expected[customer] = 12_000
        self.allow("1", a_day=5000)
        self.serve()
        self.await_balances()
        self.exchange("withdraw", 42, "over-the-limit", 3, 5000)
        self.await_balances()  # it was refused
        self.allow("1", "2")
        order = {"from": "2", "to": "3", "amount": 5}
        wait_until(lambda: self.ask("POST", "/v1/quotes", order)[0] == 200, "the limit is raised")
        self.exchange("withdraw", 0, "small", 3, 1000)
        self.exchange("withdraw", 42, "large", 3, 9000)
        self.exchange("withdraw", CUSTOMERS[-1], "later", 3, 1000)
        self.post("payments", "drain", {"from": "1", "to": "3", "amount": self.net.balance(1) - 8000})
        self.assertEqual(self.attempt("sync"), [])
        self.assertRegex(self.complaint, r"^exchange: a withdrawal of customer 42 stays due: [^\n]*\n$")
        for customer in (0, CUSTOMERS[-1]):
            self.assertEqual(self.ask("GET", f"/v1/payments/withdrawal-1-{customer}-0")[0], 200)
        self.assertEqual(self.attempt("reconcile"), [])
        self.assertIn("spent other customers' money: {'the exchange': -", self.complaint)
        self.assertLess(self.exchange("reconcile", "--reserve", 10**15)["own"], 0)


if __name__ == "__main__":
    unittest.main()
