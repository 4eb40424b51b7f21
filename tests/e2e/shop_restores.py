"""Each order is shipped and refunded exactly once, while the shop is backed up, restored, given new tokens and killed.

The back end is examples/shop/shop.mjs, which polls. Beside it, a warehouse takes webhooks. The customer is a second
`zef wallet serve` that is never disturbed, so its events and the balances are independent evidence.

ORDERS=2000 sets the number of orders, SEED the choice of backups and moments."""

import collections
import concurrent.futures
import glob
import http.client
import json
import os
import random
import shutil
import signal
import socket
import subprocess
import sys
import time
import unittest
import urllib.parse

from shop import ShopCase, call, private_file
from support import Server, deposit_address, done, patience, wait_until

orders = int(os.environ.get("ORDERS", "40"))
seed = int(os.environ.get("SEED", random.randrange(10**9)))


def insist(request):
    """Retries after lost connections and 5xx statuses, as the manual prescribes."""
    end = time.monotonic() + patience
    while True:
        try:
            last = request()
            if last[0] < 500:
                return last
        except (OSError, http.client.HTTPException, ValueError) as error:
            last = error
        assert time.monotonic() < end, last
        time.sleep(0.1)


class BackEnd:
    def __init__(self, directory, wallet):
        self.shipped = os.path.join(directory, "shipped.txt")
        self.settings = {"ACCOUNT": "1", "SHIPPED": self.shipped, "PORT": "0", "WALLET": wallet}
        self.settings["STAFF_TOKEN"] = os.urandom(32).hex()
        self.process = self.address = None

    def restart(self, token):
        self.kill()
        script = os.path.join(os.environ["ZEF_SOURCE"], "examples", "shop", "shop.mjs")
        environment = {**os.environ, **self.settings, "TOKEN": token}
        self.process = subprocess.Popen(["node", script], stdout=subprocess.PIPE, text=True, env=environment)
        self.address = urllib.parse.urlsplit(self.process.stdout.readline().split()[-1]).netloc

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.communicate()
            self.process = None

    def as_staff(self, method, target, body=None):
        return call(self.address, method, target, body, {"Authorization": f"Bearer {self.settings['STAFF_TOKEN']}"})

    def references(self):
        with open(self.shipped) as file:
            return [line.rstrip("\n").partition(" ")[2] for line in file]


class Restores(ShopCase):
    def setUp(self):
        super().setUp()
        print(f"SEED={seed}", file=sys.stderr)
        self.random = random.Random(seed)
        self.backups, self.warehouse, self.counts = [], set(), collections.Counter()
        self.workers = [validator["workers"][0]["pid"] for validator in self.net.line["validators"]]
        self.rights = []
        self.add_token("shop")

        done("wallet", "backup", self.path("customer"), "--dir", self.net.dir)
        self.customer_token = os.urandom(32).hex()
        rights = [{"name": "c", "token": self.customer_token, "invoices": False, "pay_from": ["0"], "a_day": 10**9}]
        tokens = private_file(self.path("customer.json"), json.dumps(rights))
        self.customer = Server(
            "wallet", "serve", "--dir", self.net.dir, "--wallet", self.path("customer"), "--tokens", tokens
        )
        self.addCleanup(self.customer.kill)
        self.customer.ready()

        holder = socket.socket()  # keeps the port while the shop is down
        self.addCleanup(holder.close)
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind(("127.0.0.1", 0))
        self.flags = (*self.receive_webhooks(self.on_webhook), "--listen", f"127.0.0.1:{holder.getsockname()[1]}")
        self.serve(*self.flags)
        self.back_end = BackEnd(self.folder, self.url)
        self.addCleanup(self.back_end.kill)
        self.back_end.restart(self.tokens["shop"])

    def ask_customer(self, method, target, body=None, key=""):
        headers = {"Authorization": f"Bearer {self.customer_token}", "Idempotency-Key": key}
        return insist(lambda: call(self.customer.line["client"], method, target, body, headers))

    def on_webhook(self, event):
        if event["type"] == "invoice.settled":
            self.warehouse.add(event["data"]["invoice"]["reference"])
        for payment in event["data"]["payments"]:
            if "invoice" not in payment and event["data"]["account"] == "1":  # a restore has lost the invoice
                order = payment["memo"].replace("order ", "/orders/")
                status, invoice = self.back_end.as_staff("PUT", order, {"amount": payment["amount"]})
                if status != 200:
                    return 503
                if invoice["settled"]:
                    self.warehouse.add(invoice["reference"])
        return 204

    def add_token(self, name):
        """The previous token stays valid beside the new one."""
        self.tokens["shop"] = os.urandom(32).hex()
        new = {"name": name, "token": self.tokens["shop"], "invoices": True, "pay_from": ["1"], "a_day": 10**9}
        self.rights = [*self.rights[-1:], new]
        private_file(self.path("tokens.json"), json.dumps(self.rights))

    # ---- disruptions

    def back_up(self):
        self.backups.append(self.path(f"backup-{len(self.backups)}"))
        done("wallet", "backup", self.backups[-1], "--dir", self.net.dir)

    def restore(self, suffixes=("", ".shop"), backup=None):
        backup = backup or self.random.choice(self.backups[-4:])
        self.server.kill()
        for suffix in suffixes:
            target = os.path.join(self.net.dir, "wallet.sqlite" + suffix)
            for journal in glob.glob(glob.escape(target) + "-*"):
                os.remove(journal)
            shutil.copy(backup + suffix, target)
        self.serve(*self.flags)

    def restore_the_state_file_only(self):
        self.restore([".shop"])

    def restore_the_wallet_only(self):
        self.restore([""])

    def kill_the_shop(self):
        self.server.kill()
        self.serve(*self.flags)

    def kill_the_back_end_and_a_worker(self):
        self.back_end.restart(self.tokens["shop"])
        if self.workers and self.counts["kill_the_back_end_and_a_worker"] % 4 == 0:
            os.kill(self.workers.pop(), signal.SIGKILL)  # each pid once: afterwards it may be another process's

    def replace_the_token(self):
        self.add_token(self.random.choice([self.rights[-1]["name"], f"shop-{sum(self.counts.values())}"]))
        self.kill_the_shop()
        self.back_end.restart(self.tokens["shop"])

    # ---- orders

    def sell(self, number):
        self.assertEqual(
            insist(lambda: self.back_end.as_staff("PUT", f"/orders/{number}", {"amount": 10 + number}))[0], 200
        )
        payment = {"from": "0", "to": "1", "amount": 10 + number, "memo": f"order {number}"}
        self.assertEqual(self.ask_customer("POST", "/v1/payments", payment, payment["memo"])[0], 200)

    def refund(self, number):
        """Returns the refund's sequence number and fee."""
        # After a restore, a refunded order is not reported for shipping again.
        wait_until(lambda: f"order {number}" in self.back_end.references(), f"order {number} is shipped")
        wait_until(lambda: f"order {number}" in self.warehouse, f"a webhook has reported order {number}")
        status, refund = insist(lambda: self.back_end.as_staff("DELETE", f"/orders/{number}"))
        self.assertEqual((status, refund.get("amount")), (200, str(10 + number)), refund)
        return int(refund["sequence_number"]), int(refund["fee"])

    def refunds_received(self):
        memos, after = [], 0
        while (page := self.ask_customer("GET", f"/v1/events?after={after}")[1])["events"]:
            received = [event["data"] for event in page["events"] if event["data"]["account"] == "0"]
            memos += [payment["memo"] for data in received for payment in data["payments"]]
            after = page["next"]
        return memos

    def test_each_order_is_shipped_and_refunded_once(self):
        before = self.net.balance("1")
        self.back_up()
        cycle = [
            self.back_up,
            self.kill_the_shop,
            self.restore,
            self.replace_the_token,
            self.restore_the_wallet_only,
            self.back_up,
            self.kill_the_back_end_and_a_worker,
            self.restore_the_state_file_only,
        ]
        batch = min(25, max(1, orders // len(cycle)))
        refunds, unrefunded = {}, []
        # Each batch is sold, and the previous one refunded, during one disruption.
        with concurrent.futures.ThreadPoolExecutor(2) as sales, concurrent.futures.ThreadPoolExecutor(2) as returns:
            for index, first in enumerate(range(0, orders + batch, batch)):
                numbers = range(first, min(first + batch, orders))
                selling = [sales.submit(self.sell, number) for number in numbers]
                refunding = {number: returns.submit(self.refund, number) for number in unrefunded}
                self.random.choice([*selling, *refunding.values()]).result()
                disruption = cycle[index % len(cycle)]
                disruption()
                self.counts[disruption.__name__] += 1
                for sale in selling:
                    sale.result()
                refunds.update({number: refund.result() for number, refund in refunding.items()})
                unrefunded = numbers

        references = sorted(f"order {number}" for number in range(orders))
        self.assertEqual(sorted(self.warehouse), references)

        # The first backup knows no order. Every refund is requested again, and some under a new key.
        self.restore(backup=self.backups[0])
        self.assertEqual({number: self.refund(number) for number in range(orders)}, refunds)
        for number in range(0, orders, batch):
            target = f"/v1/invoices/order%20{number}/refunds"
            self.assertEqual(
                insist(lambda: self.ask("POST", target, Idempotency_Key="new"))[1]["title"], "RefundTooLarge"
            )

        self.assertEqual(sorted(self.back_end.references()), references)
        self.assertEqual(sorted(number for number, _ in refunds.values()), list(range(orders)))
        self.assertEqual(self.net.wallet("show", "1").json["accounts"][0]["next"], orders)
        fees = sum(fee for _, fee in refunds.values())
        wait_until(lambda: self.net.balance("1") == before - fees, "the shop has lost exactly the fees")
        wait_until(lambda: len(self.refunds_received()) >= orders, "the customer has seen the refunds")
        self.assertEqual(sorted(self.refunds_received()), [f"Refund: {reference}" for reference in references])
        print(f"{orders} orders; disruptions: {dict(self.counts)}", file=sys.stderr)


class Refunds(ShopCase):
    def setUp(self):
        super().setUp()
        done("wallet", "backup", self.path("customer"), "--dir", self.net.dir)
        self.serve()
        self.back_end = BackEnd(self.folder, self.url)
        self.addCleanup(self.back_end.kill)
        self.back_end.settings["ACCOUNT"] = "0"
        self.back_end.restart(self.tokens["shop"])

    def order(self, method, body=None, query=""):
        return insist(lambda: self.back_end.as_staff(method, f"/orders/7{query}", body))[1]

    def pay(self, payer, amount):
        def paid():
            return int(self.order("PUT", {"amount": 1000})["paid"])

        expected = paid() + amount
        customer = ("--dir", self.net.dir, "--wallet", self.path("customer"))
        done("wallet", "transfer", payer, 0, amount, "--memo", "order 7", *customer)
        wait_until(lambda: paid() == expected, "the payment counts")

    def test_only_staff_refund_and_only_a_full_refund_is_shown(self):
        self.pay(1, 1000)
        wait_until(self.back_end.references, "the order is shipped")
        for method, headers in (("DELETE", {}), ("PUT", {"Authorization": "Bearer guess"})):
            self.assertEqual(call(self.back_end.address, method, "/orders/7?to=2", None, headers)[0], 401)
        self.pay(1, 300)  # less than the fee, so it stays
        self.assertIn("Your order is paid", self.order("GET"))
        self.assertEqual([self.order("DELETE")["amount"] for _ in range(2)], ["1300"] * 2)
        self.assertIn("We have refunded", self.order("GET"))

        # The memo of this refund does not fit a deposit address, and the advice works.
        reference = "r" * 45
        self.ask("POST", "/v1/invoices", {"reference": reference, "account": "0", "amount": 5000})
        customer = ("--dir", self.net.dir, "--wallet", self.path("customer"))
        done("wallet", "transfer", 1, 0, 5000, "--memo", reference, *customer)
        wait_until(lambda: self.ask("GET", f"/v1/invoices/{reference}")[1]["settled"], "the invoice is paid")
        address = deposit_address(self.net.wallet("show", 0, "--offline").json["network"], 1, 42)
        target = f"/v1/invoices/{reference}/refunds"
        status, refused = self.ask("POST", target, {"to": address}, Idempotency_Key="deposit")
        self.assertEqual(status, 422)
        self.assertIn("the shop's own account in 'to'", refused["detail"])
        self.assertEqual(self.ask("POST", target, {"to": "0"}, Idempotency_Key="own")[1]["amount"], "5000")

    def test_a_refunded_order_is_cancelled_and_each_further_payment_is_paid_back(self):
        self.pay(1, 400)
        self.assertEqual(self.order("DELETE")["amount"], "400")
        self.pay(1, 300)
        self.assertEqual(self.order("DELETE")["amount"], "300")
        before = self.net.balance("0")
        self.pay(1, 5000)
        wait_until(lambda: self.net.balance("0") == before, "the payment goes back")
        self.assertIn("We have refunded", self.order("GET"))
        self.assertEqual(self.back_end.references(), [])

    def test_an_order_that_cannot_be_billed_does_not_stop_the_shop(self):
        self.back_end.kill()
        with open(self.back_end.shipped + ".orders", "w") as orders_file:
            orders_file.write(urllib.parse.quote('{"amount": 500}') + " order 6\n")
        customer = ("--dir", self.net.dir, "--wallet", self.path("customer"))
        done("wallet", "transfer", 1, 0, 500, "--memo", "order 6", *customer)
        wait_until(lambda: self.ask("GET", "/v1/unmatched-payments")[1]["payments"], "it arrives")
        self.ask("POST", "/v1/invoices", {"reference": "order 6", "account": "0", "amount": 600})
        self.back_end.restart(self.tokens["shop"])
        self.pay(1, 1000)
        self.assertEqual(wait_until(self.back_end.references, "the next order is shipped"), ["order 7"])

    def test_an_order_that_a_restore_holds_back_is_shipped_after_a_restart(self):
        def bill(number):
            self.assertEqual(
                insist(lambda: self.back_end.as_staff("PUT", f"/orders/{number}", {"amount": 5000}))[0], 200
            )

        def pay(payer, memo):
            customer = ("--dir", self.net.dir, "--wallet", self.path("customer"))
            done("wallet", "transfer", payer, 0, 5000, "--memo", memo, *customer)

        def unmatched():
            return {it["memo"]: it["payment_id"] for it in self.ask("GET", "/v1/unmatched-payments")[1]["payments"]}

        def assign():
            bill(7)
            body = {"payment": wait_until(lambda: unmatched().get("typo"), "the payment arrives")}
            self.assertEqual(insist(lambda: self.ask("POST", "/v1/invoices/order%207/assign", body))[0], 200)

        wait_until(lambda: self.ask("GET", "/readyz")[0] == 200, "the server has read its accounts")
        done("wallet", "backup", self.path("backup"), "--dir", self.net.dir)
        bill(8)
        pay(1, "typo")
        assign()
        wait_until(self.back_end.references, "the order is shipped")
        self.assertEqual(self.order("DELETE")["amount"], "5000")
        self.back_end.kill()
        self.server.kill()
        pay(2, "order 8")

        self.serve("--wallet", self.path("backup"))
        wait_until(lambda: {"typo", "order 8"} <= set(unmatched()), "the restored server has read both payments")
        self.back_end.settings["WALLET"] = self.url
        self.back_end.restart(self.tokens["shop"])
        bill(9)
        pay(3, "order 9")
        wait_until(lambda: "order 9" in self.back_end.references(), "a later order is shipped")
        self.assertIn("order 8", unmatched(), "it may be the payment that was refunded")
        self.back_end.restart(self.tokens["shop"])
        assign()
        wait_until(lambda: "order 8" in self.back_end.references(), "the held order is shipped")
        self.assertEqual(self.back_end.references(), ["order 7", "order 9", "order 8"])

    def test_staff_name_the_recipient_among_several_payers(self):
        self.pay(1, 600)
        self.pay(2, 400)
        self.assertIn("name the recipient in 'to'", self.order("DELETE")["error"])
        self.assertEqual(self.order("DELETE", query="?to=2")["to"], "2")


if __name__ == "__main__":
    unittest.main()
