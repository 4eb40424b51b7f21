"""Deposit addresses and statements of the merchant API, against the balances that the validators report."""

import csv
import datetime
import json
import os
import unittest
import urllib.parse

from shop import ShopCase, private_file
from support import deposit_address, done, run, wait_until


class StatementCase(ShopCase):
    """The server has all accounts of the network, and the customers pay from a copy of its wallet."""

    def setUp(self):
        super().setUp()
        self.allow("1")
        done("wallet", "backup", self.path("customers"), "--dir", self.net.dir)

    def allow(self, *accounts, a_day=10**12):
        right = {"name": "shop", "token": self.tokens["shop"], "invoices": True, "pay_from": accounts, "a_day": a_day}
        private_file(self.path("tokens.new"), json.dumps([right]))
        os.replace(self.path("tokens.new"), self.path("tokens.json"))

    def customers(self, *words):
        return done("wallet", *words, "--dir", self.net.dir, "--wallet", self.path("customers"), "--json").json

    def get(self, target):
        status, body = self.ask("GET", f"/v1/{target}")
        self.assertEqual(status, 200, body)
        return body

    def post(self, target, key, body):
        status, body = self.ask("POST", f"/v1/{target}", body, Idempotency_Key=key)
        self.assertEqual(status, 200, body)
        return body

    def address(self, customer, account="1"):
        return self.get(f"deposit-address?account={account}&customer={customer}")["address"]

    def listed(self, query):
        """Oldest first, from pages of two."""
        found, cursor = [], ""
        while True:
            page = self.get(f"transactions?{query}&limit=2{cursor}")
            found += page["transactions"]
            if page["next"] is None:
                return found[::-1]
            cursor = f"&cursor={page['next']}"

    def statement(self, account, count, opening=None):
        """Waits for the transactions, and checks that their balances add up to the ledger's."""
        wait_until(lambda: len(self.listed(f"account={account}")) >= count, f"account {account} lists {count}")
        lines = self.listed(f"account={account}")
        self.assertEqual(len(lines), count, lines)
        balance = self.net.balance(account)
        for line in reversed(lines):
            self.assertEqual(int(line["balance"]), balance, lines)
            self.assertGreaterEqual(balance, 0)
            balance -= int(line["amount"]) - int(line["fee"])
        self.assertEqual(balance, balance if opening is None else opening)
        return lines

    def events(self, kind):
        return [event for event in self.get("events")["events"] if event["type"] == kind]


class Statements(StatementCase):
    def test_a_late_order_does_not_enter_the_exported_history_of_a_running_server(self):
        self.serve()
        self.statement("1", 0)
        cold = ("--dir", self.net.dir, "--wallet", self.path("watcher"))
        done("wallet", "create", *cold)
        done("wallet", "adopt", 2, "--watch-only", *cold)
        done("wallet", "transfer", 2, 1, 500, "--out", self.path("order"), *cold)
        cut = datetime.datetime.now(datetime.timezone.utc).replace(microsecond=0) + datetime.timedelta(seconds=1)
        wait_until(lambda: datetime.datetime.now(datetime.timezone.utc) > cut, "the period has ended")
        self.customers("approve", self.path("order"), "--yes")
        history = ("wallet", "history", 1, "--csv", "--dir", self.net.dir)
        wait_until(lambda: "pay_2_0_0" in done(*history).out, "the wallet has the payment")
        self.assertIn("pay_2_0_0", done(*history, "--from", cut.strftime("%FT%T")).out)

    def test_the_exported_history_of_a_running_server_shows_what_another_copy_spends(self):
        self.serve()
        self.customers("transfer", 2, 1, 500)
        self.statement("1", 1)
        self.customers("transfer", 1, 3, 700)
        history = ("wallet", "history", 1, "--csv", "--dir", self.net.dir)
        wait_until(lambda: "pay_1_0_0" in done(*history).out, "the wallet has the other copy's payment")
        newest = next(csv.DictReader(done(*history).out.splitlines()))
        self.assertEqual(int(newest["balance"]), self.net.balance("1"))

    def test_deposits_are_attributed_listed_and_found_under_the_payers_id(self):
        opening = self.net.balance("1")
        self.serve()
        first, second = self.address(42), self.address(43)
        self.assertEqual(first, deposit_address(self.net.line["network"], 1, 42))
        paid = self.customers("transfer", 2, first, 5000, "--memo", "rent")["id"]
        self.customers("transfer", 3, second, 7000)
        mistyped = first.replace(".42", ".43")
        self.assertEqual(
            run("wallet", "transfer", 3, mistyped, 9, "--dir", self.net.dir, "--wallet", self.path("customers")).status,
            2,
        )
        sent = self.post("payments", "out-1", {"from": "1", "to": self.address(42, "2"), "amount": 600})

        self.statement("1", 3, opening)
        (deposit,) = self.listed("account=1&customer=42")
        self.assertEqual(
            [deposit[name] for name in ("id", "direction", "from", "customer", "amount", "fee", "memo")],
            [paid, "in", "2", "42", "5000", "0", "rent"],
        )
        self.assertEqual(self.get(f"transactions/{urllib.parse.quote(paid, safe='')}"), deposit)
        withdrawal = self.get(f"transactions/{sent['id']}?direction=out")
        self.assertEqual([withdrawal[name] for name in ("amount", "fee", "to_customer")], ["-600", sent["fee"], "42"])
        self.assertIn(withdrawal, [event["data"]["transaction"] for event in self.events("payment.sent")])
        parts = [part for event in self.events("payment.received") for part in event["data"]["payments"]]
        self.assertIn((paid, "42", "rent"), [(part["payment_id"], part["customer"], part["memo"]) for part in parts])
        self.assertEqual(self.get("unmatched-payments")["payments"], [])

        day = datetime.date.fromisoformat(deposit["time"][:10])
        self.assertEqual(self.listed("account=1&to=2020-01-01T00:00:00Z"), [])
        self.assertIn(deposit, self.listed(f"from={day}&to={day + datetime.timedelta(1)}"))
        self.assertNotIn(deposit, self.listed(f"to={deposit['time']}"))
        self.assertIn(deposit, self.listed(f"from={deposit['time']}"))

    def test_wrong_queries_get_clear_errors(self):
        self.serve()
        for target, status, text in (
            ("transactions?acount=1", 400, "acount"),
            ("accounts?x=1", 400, "no parameter 'x'"),
            ("events?since=1", 400, "since"),
            ("transactions/pay_1_0_0?account=1", 400, "account"),
            ("transactions?from=yesterday", 400, "2026-01-31"),
            ("invoices?from=2026-02-01&to=2026-01-01", 400, "earlier"),
            ("transactions?customer=042", 400, "leading zeros"),
            (f"deposit-address?account=1&customer={2**64}", 400, "below 2^64"),
            ("deposit-address?account=1", 400, "both"),
            (f"deposit-address?account={self.address(1)}&customer=2", 400, "deposit address"),
            ("deposit-address?account=1/99&customer=2", 404, "does not belong"),
            ("transactions?account=1/99", 404, "does not belong"),
            ("transactions/pay_1_0_0", 404, "no transaction"),
            ("transactions/1:2:0:0", 404, "pay_"),
        ):
            refusal = self.ask("GET", f"/v1/{target}")
            self.assertEqual((refusal[0], text in refusal[1]["detail"]), (status, True), refusal)

    def test_a_statement_has_all_history_also_after_a_restore_and_without_the_state_file(self):
        opening = self.net.balance("1")
        self.customers("transfer", 2, 1, 111)
        self.customers("transfer", 1, "2:10", "3:20", "burn:30")
        self.serve("--batch")
        self.statement("1", 4, opening)
        self.assertEqual(self.get("events")["events"], [], "all that happened before the first start")
        done("wallet", "backup", self.path("backup"), "--dir", self.net.dir)

        self.customers("transfer", 2, self.address(7), 5000)
        self.customers("open", 1, "--funding", 4000)
        self.customers("rotate", 1)
        self.post("payments", "self", {"from": "1", "to": "1", "amount": 10})
        self.post("payments", "most", {"from": "1", "to": "2", "amount": opening - 20_000})
        lines = self.statement("1", 10, opening)
        self.assertEqual({line["kind"] for line in lines}, {"payment", "burn", "funding", "fee"})
        keys = {event["key"] for event in self.events("payment.sent") if event["data"]["account"] == "1"}
        self.assertEqual(len(keys), 4)

        def facts(lines):
            return sorted([line[name] for name in ("id", "direction", "amount", "fee", "memo")] for line in lines)

        self.server.kill()
        self.serve("--wallet", self.path("backup"))
        self.assertEqual(facts(self.statement("1", 10, opening)), facts(lines))
        self.assertLessEqual(keys, {event["key"] for event in self.events("payment.sent")})
        self.server.kill()
        self.serve("--state", private_file(self.path("new.shop"), ""))
        self.assertEqual(facts(self.statement("1", 10, opening)), facts(lines))
        self.assertEqual([line["amount"] for line in self.listed("customer=7")], ["5000"])

    def test_a_payment_goes_back_once_under_either_of_its_names_and_to_a_deposit_address(self):
        self.serve()
        paid = self.customers("transfer", 2, 1, 5000)["id"]
        (payment,) = wait_until(lambda: self.get("unmatched-payments")["payments"], "it arrives")
        self.assertEqual(payment["payment_id"], paid)
        body = {"to": self.address(5, "3")}
        back = self.post(f"unmatched-payments/{paid}/return", "a", body)
        self.assertEqual((back["to"], back["to_customer"]), ("3", "5"))
        self.assertEqual(self.post(f"unmatched-payments/{payment['id']}/return", "a", body), back)
        self.assertEqual(self.ask("POST", f"/v1/unmatched-payments/{paid}/return", Idempotency_Key="b")[0], 409)


if __name__ == "__main__":
    unittest.main()
