"""Deposit addresses and payment IDs on the command line.
The payer matrix has the other clients and kinds of account."""
import csv
import datetime
import io
import os
import time
import unittest

from support import Network, deposit_address, done, remove, run, temporary_folder, wait_until

USAGE = 2


class Deposits(unittest.TestCase):
    """Each test has accounts of its own."""

    @classmethod
    def setUpClass(cls):
        cls.folder = temporary_folder()
        cls.addClassCleanup(remove, cls.folder)
        cls.network = Network(cls.folder, "--validators", 1, "--workers", 1, "--accounts", 14)
        cls.addClassCleanup(cls.network.kill)
        cls.network_id = cls.network.wallet("show", 0, "--offline").json["network"]

    def address(self, account, customer):
        return deposit_address(self.network_id, account, customer)

    def do(self, *words):
        outcome = self.network.wallet(*words)
        self.assertEqual(outcome.status, 0, outcome)
        return outcome.json

    def says(self, *words):
        return done("wallet", *words, "--dir", self.network.dir).out

    def refuses(self, reason, *words):
        outcome = run("wallet", *words, "--dir", self.network.dir)
        self.assertEqual(outcome.status, USAGE, outcome)
        self.assertIn(reason, outcome.err)

    def table(self, account, *flags):
        return list(csv.DictReader(io.StringIO(self.says("history", account, "--csv", *flags)[1:], newline="")))

    def received(self, account, count):
        """The payments of the account's credits, oldest first."""

        def read():
            self.do("sync", account)
            entries = [it for it in reversed(self.do("history", account)["entries"]) if it["kind"] == "received"]
            return len(entries) == count and [payment for it in entries for payment in it["payments"]]

        return wait_until(read, "the credits arrive")

    def test_payer_and_recipient_see_the_same_ids_and_customers(self):
        first, last = self.address(1, 42), self.address(1, 2**64 - 1)
        paid = self.do("transfer", 0, f"{first}:500", "1:600", f"{last}:700", "--memo", "rent")
        self.assertEqual(paid["id"], "pay_0_0_0")
        self.assertEqual(
            [(it["id"], it["to"], it.get("customer"), it["memo_text"]) for it in paid["payments"]],
            [
                ("pay_0_0_0", "1", "42", "rent"),
                ("pay_0_0_1", "1", None, "rent"),
                ("pay_0_0_2", "1", str(2**64 - 1), "rent"),
            ],
        )
        self.assertEqual(self.received(1, 1), paid["payments"])
        self.assertIn("to customer 42 of account 1", self.says("history", 0))
        self.assertIn("from account 0 for customers 42, ", self.says("history", 1))
        for account in (0, 1):
            rows = [(it["id"], it["customer"], it["memo"]) for it in self.table(account)]
            self.assertEqual(rows[:2], [("pay_0_0_0", "customer 42", "rent"), ("pay_0_0_1", "", "rent")])

        receipt = os.path.join(self.folder, "receipt")
        self.assertEqual(self.do("receipt", "pay_0_0_2", "--out", receipt)["id"], "pay_0_0_2")
        self.assertEqual(self.do("verify", receipt)["payments"], paid["payments"])
        self.assertIn("payment IDs: pay_0_0_0, pay_0_0_1, pay_0_0_2", self.says("verify", receipt))
        self.assertIn("has no payment pay_0_0_3", self.network.wallet("receipt", "pay_0_0_3").err)
        self.refuses("give a payment's ID", "receipt", 0)

    def test_a_contact_keeps_its_customer(self):
        self.do("name", self.address(3, 42), "exchange")
        self.do("name", self.address(3, 43), "partner")
        self.do("name", 3, "own")
        listed = {it["name"]: it["address"] for it in self.do("name")["names"]}
        self.assertEqual((listed["exchange"], listed["partner"]), (self.address(3, 42), self.address(3, 43)))
        self.assertIn(f"recipient's address: {self.address(3, 42)}", self.says("transfer", 2, "exchange", 500))
        self.do("transfer", 2, "own", 600)
        self.do("close", 2, "--to", "partner")
        self.assertEqual([it.get("customer") for it in self.received(3, 3)], ["42", None, "43"])
        self.refuses("is a deposit address", "show", "exchange")
        self.do("name", "exchange", "--forget")
        self.assertEqual({it["name"] for it in self.do("name")["names"] if it["account"] == "3"}, {"own", "partner"})

    def test_nothing_is_paid_without_the_number(self):
        address = self.address(5, 42)
        self.refuses("typing error", "transfer", 4, address.replace(".42", ".43"), 5)
        self.refuses("typing error", "transfer", 4, f"{address.replace('.42', '.24')}:5")
        self.refuses("check characters", "transfer", 4, "5.42", 5)
        self.refuses("another network", "transfer", 4, f"#pay={deposit_address('00' * 32, 5, 42)}&amount=5")
        self.refuses("the limit is 52 for a deposit address", "transfer", 4, address, 5, "--memo", "x" * 53)
        self.refuses("mark a customer's number", "transfer", 4, 5, 5, "--memo", os.fsdecode(b"\xffcus12345678"))
        self.refuses("is a deposit address", "transfer", address, 4, 5)
        self.refuses("is a deposit address", "swap", "propose", 4, address)
        self.refuses("is a deposit address", "settle", "propose", f"--leg=4:{address}:5", "--leg=5:4:5")
        self.assertEqual([it["next"] for it in self.do("show", 4, 5)["accounts"]], [0, 0])

    def test_a_row_of_a_batch_keeps_its_id(self):
        path = os.path.join(self.folder, "payouts.csv")
        with open(path, "w", encoding="utf-8") as file:
            file.writelines(f"{self.address(7, it)},500,,ref-{it}\n" for it in (42, 43))
        for status in ("paid", "paid_earlier"):
            rows = self.do("transfer", 6, "--file", path)["payouts"]
            self.assertEqual(
                [(it["status"], it["id"], it["customer"], it["address"]) for it in rows],
                [(status, "pay_6_0_0", "42", self.address(7, 42)), (status, "pay_6_0_2", "43", self.address(7, 43))],
            )
        self.assertEqual([it["id"] for it in self.received(7, 1)], ["pay_6_0_0", "pay_6_0_2"])
        for flags in ((), ("--dry-run",)):
            again = self.do("transfer", 6, self.address(7, 43), 500, "--reference", "ref-43", *flags)
            self.assertEqual((again["repeated"], again["id"]), (True, "pay_6_0_2"))
        self.refuses("belongs to another payment", "transfer", 6, self.address(7, 42), 500, "--reference", "ref-43")

    def test_a_date_range_keeps_the_balances_of_the_whole_history(self):
        self.do("transfer", 8, 9, 500)
        (row,) = self.table(8)
        moment = datetime.datetime.fromisoformat(row["time (UTC)"])
        day, next_day = moment.date(), moment.date() + datetime.timedelta(days=1)
        self.assertEqual(self.table(8, "--from", day, "--to", next_day), [row])
        self.assertEqual(self.table(8, "--from", f"{moment.isoformat()}Z"), [row])
        self.assertEqual(self.table(8, "--to", moment.isoformat()), [])
        self.assertEqual(self.table(8, "--from", next_day), [])
        self.refuses("expected a UTC date", "history", 8, "--csv", "--from", "2027-02-30")
        self.refuses("give the next day", "history", 8, "--csv", "--from", day, "--to", day)
        self.refuses("--csv", "history", 8, "--from", day)

    def test_an_order_that_is_submitted_after_an_export_belongs_to_the_next_period(self):
        order, cold = os.path.join(self.folder, "order"), ("--wallet", os.path.join(self.folder, "watcher"))
        self.do("create", *cold)
        self.do("adopt", 10, "--watch-only", *cold)
        self.do("transfer", 10, 11, 500, "--out", order, *cold)
        cut = int(time.time()) + 1
        wait_until(lambda: time.time() > cut, "the period has ended")
        cut = datetime.datetime.fromtimestamp(cut, datetime.timezone.utc).strftime("%FT%T")
        self.do("sync", 11)
        self.do("approve", order, "--yes")
        (payment,) = self.received(11, 1)
        self.assertEqual(self.table(11, "--to", cut), [])
        self.assertEqual([it["id"] for it in self.table(11, "--from", cut)], [payment["id"]])

    def test_the_funding_of_an_opening_has_one_id(self):
        opened = self.do("open", 12, "--funding", 5000)

        def entries():
            self.do("sync", opened["new_account"])
            return self.do("history", opened["new_account"])["entries"]

        (entry,) = wait_until(entries, "the funding arrives")
        self.assertEqual((entry["id"], self.table(opened["new_account"])[0]["id"]), (opened["id"],) * 2)

    def test_a_deposit_address_in_an_ignored_column_is_not_dropped(self):
        path = os.path.join(self.folder, "columns.csv")
        with open(path, "w", encoding="utf-8") as file:
            file.write(f"recipient,deposit address,amount,reference\n1,{self.address(1, 42)},500,a\n")
        self.assertIn("put it into the recipient's column", str(self.network.wallet("transfer", 13, "--file", path)))
        self.assertEqual(self.do("show", 13)["accounts"][0]["next"], 0)


if __name__ == "__main__":
    unittest.main()
