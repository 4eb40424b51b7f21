"""The merchant API of `zef wallet serve`: tokens, concurrent payments, excess, webhooks and readiness."""
import base64
import concurrent.futures
import contextlib
import hashlib
import hmac
import http.client
import http.server
import json
import os
import signal
import sqlite3
import sys
import threading
import time
import unittest
import urllib.parse

from support import Network, Server, done, patience, remove, run, temporary_folder, wait_until


def private_file(path, text):
    with open(path, "w", opener=lambda name, flags: os.open(name, flags, 0o600)) as file:
        file.write(text)
    return path


class Receiver(http.server.ThreadingHTTPServer):
    """Takes webhooks. `respond(event)` returns a status, or a status and headers."""

    def __init__(self, secret, respond):
        super().__init__(("127.0.0.1", 0), WebhookHandler)
        self.secret, self.respond = secret, respond
        self.wrong = []
        self.lock = threading.Lock()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def take(self, headers, body):
        signed = f"{headers['webhook-id']}.{headers['webhook-timestamp']}.".encode() + body
        expected = "v1," + base64.b64encode(hmac.digest(self.secret, signed, hashlib.sha256)).decode()
        event = json.loads(body)
        with self.lock:
            if (headers["webhook-signature"], headers["webhook-id"]) != (expected, event["key"]):
                self.wrong.append(event)
            response = self.respond(event)
        return response if isinstance(response, tuple) else (response, {})

    def handle_error(self, *_):
        if not isinstance(sys.exception(), (OSError, ValueError)):  # other than a killed sender
            self.wrong.append(sys.exception())


class WebhookHandler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        status, headers = self.server.take(self.headers, self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response(status)
        for name, value in headers.items():
            self.send_header(name, value)
        self.end_headers()

    def log_message(self, *_):
        pass


def call(place, method, target, body=None, headers=None):
    connection = http.client.HTTPConnection(place, timeout=patience)
    try:
        connection.request(method, target, None if body is None else json.dumps(body), headers or {})
        response = connection.getresponse()
        text = response.read().decode()
        return response.status, json.loads(text) if text.startswith("{") else text
    finally:
        connection.close()


class ShopCase(unittest.TestCase):
    accounts = 4
    network_flags = ()

    def setUp(self):
        self.folder = temporary_folder()
        self.addCleanup(remove, self.folder)
        self.net = Network(self.folder, "--accounts", str(self.accounts), "--workers", "1", *self.network_flags)
        self.addCleanup(self.net.kill)
        self.tokens = {name: os.urandom(32).hex() for name in ("shop", "poor", "looks")}
        rights = [
            {"name": "shop", "invoices": True, "pay_from": ["0"], "a_day": 10**9},
            {"name": "poor", "invoices": False, "pay_from": ["0"], "a_day": 2000},
            {"name": "looks", "invoices": False, "pay_from": [], "a_day": 0},
        ]
        rights = [{**right, "token": self.tokens[right["name"]]} for right in rights]
        private_file(self.path("tokens.json"), json.dumps(rights))
        self.server = None
        self.addCleanup(lambda: self.server and self.server.kill())

    def path(self, name):
        return os.path.join(self.folder, name)

    def serve(self, *flags):
        self.server = Server(
            "wallet",
            "serve",
            "--dir",
            self.net.dir,
            "--tokens",
            self.path("tokens.json"),
            *flags,
            err=self.path("serve.err"),
        )
        self.url = self.server.ready()["url"]
        self.place = urllib.parse.urlsplit(self.url).netloc

    def ask(self, method, target, body=None, token="shop", **headers):
        headers = {name.replace("_", "-"): value for name, value in headers.items()}
        return call(
            self.place, method, target, body, {"Authorization": f"Bearer {self.tokens.get(token, token)}", **headers}
        )

    def receive_webhooks(self, respond):
        """Returns the flags for serve()."""
        secret = os.urandom(32)
        private_file(self.path("secret"), f"whsec_{base64.b64encode(secret).decode()}\n")
        receiver = Receiver(secret, respond)
        self.addCleanup(lambda: self.assertEqual(receiver.wrong, []))
        self.addCleanup(receiver.server_close)
        self.addCleanup(receiver.shutdown)
        return ("--webhook", f"http://127.0.0.1:{receiver.server_port}/", "--webhook-secret-file", self.path("secret"))


class ManyAccounts(ShopCase):
    accounts = 300

    def test_each_payment_is_reported_once_across_a_crash_and_invoices_settle_and_expire(self):
        def pay(to, memo):
            payment = {"from": "0", "to": to, "amount": 10, "memo": memo}
            self.assertLess(self.ask("POST", "/v1/payments", payment, Idempotency_Key=memo)[0], 300)

        def paid():
            events = self.ask("GET", "/v1/events")[1]["events"]
            return sorted(it["data"]["account"] for it in events if it["type"] == "payment.received")

        self.serve()
        self.ask("POST", "/v1/invoices", {"reference": "sale", "account": "250", "amount": 10})
        self.ask("POST", "/v1/invoices", {"reference": "unpaid", "account": "251", "amount": 10, "expires_in": 1})
        pay("250", "sale")
        pay("299", "deposit")
        wait_until(lambda: paid() == ["250", "299"], "both payments are reported")
        self.assertTrue(self.ask("GET", "/v1/invoices/sale")[1]["settled"])
        wait_until(lambda: self.ask("GET", "/v1/invoices/unpaid")[1]["status"] == "expired", "the invoice expires")
        self.server.kill()
        done("wallet", "transfer", "1", "299", "7", "--dir", self.net.dir)
        self.serve()
        pay("100", "later")
        wait_until(lambda: paid() == ["100", "250", "299", "299"], "the later payments are reported")
        wait_until(lambda: call(self.place, "GET", "/readyz")[0] == 200, "the shop is ready")


class Exchange(ShopCase):
    accounts = 41

    def test_a_key_pays_once_among_all_accounts_of_its_token_after_a_restore(self):
        def withdraw(key, account):
            payment = {"from": str(account), "to": "0", "amount": 500}
            return self.ask("POST", "/v1/payments", payment, Idempotency_Key=f"withdrawal-{key}")[0]

        accounts = [*map(str, range(1, 41)), "3/9"]  # the last one is not open yet
        right = {"name": "shop", "token": self.tokens["shop"], "pay_from": accounts, "a_day": 10**6}
        private_file(self.path("tokens.json"), json.dumps([right]))
        done("wallet", "backup", self.path("restored"), "--dir", self.net.dir)
        before = self.net.balance("0")
        self.serve()
        self.assertEqual([withdraw(account, account) for account in (2, 20, 39)], [200] * 3)
        self.server.kill()
        # An account that is locked into a swap must not keep the others from paying.
        swap = done("wallet", "swap", "propose", 5, 6, "--dir", self.net.dir, "--json").json["instance"]
        done("wallet", "swap", "accept", swap, "--account", 5, "--yes", "--no-wait", "--dir", self.net.dir)
        self.serve("--wallet", self.path("restored"))
        self.assertEqual([withdraw(key, 1) for key in (2, 20, 39)], [422] * 3)
        self.assertEqual([withdraw(39, 39), withdraw("new", 1)], [200, 200])
        self.assertEqual(self.net.balance("0"), before + 2000)


class Excess(ShopCase):
    price = 5_000_000

    def test_a_link_that_two_accounts_pay_costs_its_amount_once_across_a_restore(self):
        def pay(account, link):
            return run("wallet", "transfer", account, link, "--dir", self.net.dir, "--wallet", self.path(f"{account}"))

        def invoice():
            shown = self.ask("GET", "/v1/invoices/order-7")[1]
            return [shown["status"], *(int(shown[name]) / self.price for name in ("paid", "refunded", "overpaid"))]

        def settlements():
            return [it["key"] for it in self.ask("GET", "/v1/events")[1]["events"] if it["type"] == "invoice.settled"]

        def held():
            return self.net.balance("2") + self.net.balance("3")

        for customer in "23":  # neither wallet sees the other's payment
            done("wallet", "backup", self.path(customer), "--dir", self.net.dir)
        self.serve()
        terms = {"reference": "order-7", "account": "1", "amount": self.price}
        link = self.ask("POST", "/v1/invoices", terms)[1]["link"]
        done("wallet", "backup", self.path("backup"), "--dir", self.net.dir)
        shop, customers = self.net.balance("1"), held()
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            self.assertEqual([paid.status for paid in pool.map(pay, "23", [link] * 2)], [0, 0])
        wait_until(lambda: customers - held() < self.price + 5000, "one payment is back, less three fees")
        self.assertEqual((invoice(), self.net.balance("1")), (["settled", 2, 1, 0], shop + self.price))
        (key,) = settlements()

        self.server.kill()
        self.serve("--wallet", self.path("backup"))
        wait_until(lambda: invoice() == ["settled", 2, 1, 0], "the restored shop has read the payments")
        self.assertEqual(settlements(), [key])
        done("wallet", "transfer", 2, 1, self.price, "--memo", "order-7", "--dir", self.net.dir)
        wait_until(lambda: invoice() == ["settled", 3, 2, 0], "a third payment counts")
        wait_until(lambda: self.net.balance("1") == shop + self.price, "it goes back too")
        self.assertEqual(self.net.wallet("show", "1").json["accounts"][0]["next"], 2)


class Shop(ShopCase):
    def test_tokens_do_what_they_may(self):
        self.serve()
        pay = {"from": "0", "to": "1", "amount": 60}
        self.assertEqual(self.ask("GET", "/v1/accounts", token="nobody")[0], 401)
        self.assertEqual(self.ask("GET", "/v1/accounts", token="looks")[1]["accounts"][0]["account"], "0")
        self.assertEqual(self.ask("POST", "/v1/payments", pay, "looks", Idempotency_Key="a")[0], 403)
        status, first = self.ask("POST", "/v1/payments", pay, "poor", Idempotency_Key="a")
        self.assertEqual((status, first["status"], first["amount"]), (200, "done", "60"))
        status, again = self.ask("POST", "/v1/payments", pay, "poor", Idempotency_Key="a")
        self.assertEqual((status, again["sequence_number"]), (200, first["sequence_number"]))
        status, problem = self.ask("POST", "/v1/payments", pay, "poor", Idempotency_Key="b")
        self.assertEqual((status, problem["title"]), (403, "LimitReached"))
        other = {**pay, "amount": 40}
        self.assertEqual(self.ask("POST", "/v1/payments", other, "poor", Idempotency_Key="a")[0], 422)
        self.assertEqual(self.ask("GET", "/v1/payments/a", token="poor")[1]["status"], "done")
        self.assertEqual(self.ask("GET", "/v1/payments/a")[0], 404)  # the other token's

        for body, text in (
            ({**pay, "amount": "1e3"}, "amount"),
            ({**pay, "to": "x"}, "not an account"),
            ({**pay, "too": 1}, "too"),
            ([], "object"),
            ({**pay, "memo": "m" * 65}, "64"),
            ({**pay, "amount": -1}, "amount"),
        ):
            status, problem = self.ask("POST", "/v1/payments", body, Idempotency_Key="c")
            self.assertEqual((status, text in problem["detail"]), (400, True), problem)
        self.assertIn("Idempotency-Key", self.ask("POST", "/v1/payments", pay)[1]["detail"])
        self.assertEqual(
            self.ask("POST", "/v1/invoices", {"reference": "a", "account": "1", "amount": 1}, "looks")[0], 403
        )
        self.assertEqual(self.ask("GET", f"/v1/events?after={2**64 - 1}")[0], 409)
        self.assertEqual(
            self.ask("POST", "/v1/payments", {**pay, "to": "9/9"}, Idempotency_Key="d")[1]["title"], "NotOpen"
        )
        self.assertEqual(self.server.stop(), 0)
        os.chmod(self.path("tokens.json"), 0o644)
        refused = run("wallet", "serve", "--dir", self.net.dir, "--tokens", self.path("tokens.json"))
        self.assertEqual(refused.status, 4, refused)

    def test_returns_and_refunds_count_once_even_without_the_state_file(self):
        customer = self.path("customer.sqlite")
        done("wallet", "backup", customer, "--dir", self.net.dir)
        invoice = {"reference": "r", "account": "0", "amount": 1000, "count_earlier": True}

        def unmatched():  # the shop also serves the customer's account, and so lists the returns to it
            return [it for it in self.ask("GET", "/v1/unmatched-payments")[1]["payments"] if it["account"] == "0"]

        def pay_unmatched():
            done("wallet", "transfer", 1, 0, 1000, "--memo", "r", "--dir", self.net.dir, "--wallet", customer)
            return wait_until(unmatched, "it arrives")[0]["id"]

        self.serve()
        payment = pay_unmatched()
        path = f"/v1/unmatched-payments/{payment}/return"
        attempts = (("looks", "a"), ("poor", "b"), ("shop", "c"), ("shop", "c"), ("shop", "d"))
        responses = [self.ask("POST", path, token=token, Idempotency_Key=key) for token, key in attempts]
        self.assertEqual([status for status, _ in responses], [403, 403, 200, 200, 409], responses)
        self.assertEqual([responses[3][1][key] for key in ("to", "amount", "sequence_number")], ["1", "1000", "0"])
        self.assertNotEqual(pay_unmatched(), payment)
        self.assertEqual(self.ask("POST", "/v1/invoices", invoice)[1]["paid"], "1000")
        self.assertEqual(self.ask("POST", "/v1/invoices/r/assign", {"payment": payment})[0], 409)
        self.assertEqual(self.ask("POST", "/v1/invoices/r/refunds", Idempotency_Key="e")[0], 200)

        self.server.kill()
        self.serve("--state", private_file(self.path("new.shop"), ""))
        pay_unmatched()
        again = self.ask("POST", "/v1/invoices", invoice)[1]
        self.assertEqual((again["status"], again["refunded"]), ("settled", "0"))

    def test_a_cancelled_cheque_is_not_returned_to_its_link(self):
        self.serve()  # so that it reports what follows
        wait_until(lambda: call(self.place, "GET", "/readyz")[0] == 200, "the shop is ready")
        self.server.stop()
        cheque = done("wallet", "cheque", "write", 0, 5000, "--dir", self.net.dir, "--json").json["cheque"]
        done("wallet", "cheque", "cancel", cheque, "--dir", self.net.dir)
        self.serve()
        (payment,) = wait_until(lambda: self.ask("GET", "/v1/unmatched-payments")[1]["payments"], "it arrives")
        path = f"/v1/unmatched-payments/{urllib.parse.quote(payment['id'], safe='')}/return"
        status, problem = self.ask("POST", path, Idempotency_Key="a")
        self.assertEqual((status, problem.get("title")), (409, "OwnerChanged"), problem)
        self.assertEqual(self.ask("POST", path, {"to": "1"}, Idempotency_Key="a")[1]["to"], "1")

    def test_requests_at_the_same_moment(self):
        self.serve()

        def balance():
            return int(self.ask("GET", "/v1/accounts")[1]["accounts"][1]["balance"])

        def at_once(requests):
            """Sends all together, and again until each is done."""
            numbers = {}

            def insist(key, amount, token):
                while True:
                    status, answer = self.ask(
                        "POST", "/v1/payments", {"from": "0", "to": "1", "amount": amount}, token, Idempotency_Key=key
                    )
                    if status < 500:
                        numbers.setdefault(key, set()).add(answer.get("sequence_number", status))
                        return
                    time.sleep(0.05)

            threads = [threading.Thread(target=insist, args=request) for request in requests]
            for thread in threads:
                thread.start()
            for thread in threads:
                thread.join()
            return numbers

        before = balance()
        same = at_once([("same", 10, "shop")] * 8)
        self.assertEqual(len(same["same"]), 1)
        self.assertEqual(balance() - before, 10)
        others = at_once([(f"other {i}", 10, "shop") for i in range(8)])  # of one sum
        self.assertEqual(len(set.union(*others.values())), 8)
        for i in range(8):
            self.assertEqual(self.ask("GET", f"/v1/payments/other%20{i}")[1]["status"], "done")
        at_once([(f"other {i}", 10, "shop") for i in range(8)])
        self.assertEqual(balance() - before, 90)
        at_once([(f"poor {i}", 30, "poor") for i in range(8)])
        self.assertEqual(balance() - before, 90 + 30)  # the limit covers one of them with its fee

    def test_a_rejected_webhook_blocks_nothing_and_can_be_replayed(self):
        scripts = {"bad": [400, 500], "busy": [(429, {"Retry-After": "2"})], "gone": [410]}
        attempts, taken, ids = {}, [], {}

        def respond(event):
            if event["type"] == "payment.sent":
                return 204
            memo = event["data"]["payments"][0]["memo"]
            ids[memo] = event["id"]
            attempts.setdefault(memo, []).append(time.monotonic())
            if scripts.get(memo):
                return scripts[memo].pop(0)
            taken.append(memo)
            return 204

        def pay(*memos):
            for memo in memos:
                payment = {"from": "0", "to": "1", "amount": 10, "memo": memo}
                self.assertEqual(self.ask("POST", "/v1/payments", payment, Idempotency_Key=memo)[0], 200)

        def listed(query=""):
            return self.ask("GET", "/v1/webhooks" + query)[1]

        def undelivered_payments():
            types = {event["id"]: event["type"] for event in self.ask("GET", "/v1/events")[1]["events"]}
            return [types.get(delivery["id"]) for delivery in listed()["deliveries"]].count("payment.received")

        flags = (*self.receive_webhooks(respond), "--webhook-attempts", "2")
        self.serve(*flags)
        pay("bad", "good", "busy", "behind")
        wait_until(lambda: len(taken) == 3, "the other events are delivered")
        self.assertEqual(taken, ["good", "busy", "behind"])
        self.assertGreaterEqual(attempts["busy"][1] - attempts["busy"][0], 1.9, "Retry-After")
        (failed,) = wait_until(lambda: listed("?status=failed")["deliveries"], "the bad event fails")
        self.assertEqual((failed["id"], failed["attempts"], failed["error"]), (ids["bad"], 2, "status 500"))

        pay("gone", "waiting")
        wait_until(lambda: listed()["receiver"] == "disabled" and undelivered_payments() == 3, "410 disables it")
        self.server.kill()
        self.serve(*flags)
        self.assertEqual((listed()["receiver"], len(attempts["gone"]), len(taken)), ("disabled", 1, 3))
        self.assertEqual(self.ask("POST", "/v1/webhooks/replay", token="looks")[0], 403)
        self.assertEqual(self.ask("POST", "/v1/webhooks/replay", {"id": 99})[0], 404)
        self.assertEqual(self.ask("POST", "/v1/webhooks/replay")[1], {"replayed": 1})
        wait_until(lambda: not listed()["deliveries"], "all events are delivered")
        self.assertEqual(sorted(taken[3:]), ["bad", "gone", "waiting"])
        self.assertEqual(self.ask("POST", "/v1/webhooks/replay", {"id": ids["good"]})[1], {"replayed": 1})
        wait_until(lambda: taken[6:] == ["good"], "a delivered event is sent again")

    def test_a_running_shop_has_its_sales_in_its_history_and_notices_an_outage(self):
        self.serve("--metrics", "127.0.0.1:0", "--state", self.path("elsewhere"))
        metrics = self.server.line["metrics"]
        balancers = [validator["balancer_pid"] for validator in self.net.line["validators"]]

        def hang(pid):
            os.kill(pid, signal.SIGSTOP)
            self.addCleanup(os.kill, pid, signal.SIGCONT)

        hang(balancers[0])
        self.ask("POST", "/v1/invoices", {"reference": "sale 7", "account": "1", "amount": 10})
        self.ask("POST", "/v1/payments", {"from": "0", "to": "1", "amount": 10, "memo": "sale 7"}, Idempotency_Key="a")
        wait_until(lambda: self.ask("GET", "/v1/invoices/sale%207")[1]["settled"], "the invoice is settled")
        wait_until(
            lambda: "sale 7" in done("wallet", "history", "1", "--csv", "--dir", self.net.dir).out, "the CSV has it"
        )
        done("wallet", "backup", self.path("backup"), "--dir", self.net.dir)
        with contextlib.closing(sqlite3.connect(self.path("backup.shop"))) as backup:
            self.assertEqual(backup.execute("SELECT reference FROM invoices").fetchall(), [("sale 7",)])
        wait_until(lambda: call(self.place, "GET", "/readyz")[0] == 200, "one validator does not matter")

        hang(balancers[1])
        wait_until(lambda: call(metrics, "GET", "/readyz")[0] == 503, "the shop is not ready")
        self.assertIn("quorum", call(self.place, "GET", "/readyz")[1]["detail"])
        self.assertRegex(call(metrics, "GET", "/metrics")[1], r"zef_shop_network_reachable\{.*\} 0\n")
        self.assertEqual(call(self.place, "GET", "/healthz")[0], 200)

    def test_a_stolen_account_stops_selling_until_a_rekey_and_a_shared_one_sells_once_adopted(self):
        def copy(*words):
            return done("wallet", *words, "--dir", self.net.dir, "--wallet", self.path("copy"), "--json").json

        def statuses():
            return [account["status"] for account in self.ask("GET", "/v1/accounts")[1]["accounts"][:3]]

        done("wallet", "backup", self.path("copy"), "--dir", self.net.dir)
        other = ("--dir", self.net.dir, "--wallet", self.path("other"))
        done("wallet", "create", *other)
        foreign = done("wallet", "key", *other).out.strip()
        right = {"name": "shop", "token": self.tokens["shop"], "invoices": True, "pay_from": [*"012"], "a_day": 10**6}
        private_file(self.path("tokens.json"), json.dumps([right]))
        self.serve("--metrics", "127.0.0.1:0")
        for account in "12":
            self.ask("POST", "/v1/invoices", {"reference": account, "account": account, "amount": 10})
        copy("share", "2", "--member", copy("key")["checked_key"], "--member", foreign, "--threshold", "2")
        copy("give", "1", foreign)
        for account in "12":
            payment = {"from": "0", "to": account, "amount": 10, "memo": account}
            self.assertEqual(self.ask("POST", "/v1/payments", payment, Idempotency_Key=account)[0], 200)
        wait_until(lambda: str(self.ask("GET", "/v1/events")).count("payment.withheld") == 2, "both are withheld")
        self.assertEqual(statuses(), ["owned", "taken", "taken"])
        self.server.stop()
        done("wallet", "adopt", "2", "--dir", self.net.dir)
        self.serve("--metrics", "127.0.0.1:0")
        wait_until(lambda: self.ask("GET", "/v1/invoices/2")[1]["settled"], "the shared account sells")
        self.assertEqual(statuses(), ["owned", "taken", "shared"])
        self.assertFalse(self.ask("GET", "/v1/invoices/1")[1]["settled"])
        for target, body in (("invoices/2/refunds", {}), ("payments", {"from": "2", "to": "0", "amount": 20})):
            status, refusal = self.ask("POST", f"/v1/{target}", body, Idempotency_Key="shared")
            self.assertEqual((status, refusal["title"]), (403, "NotOwner"), refusal)
            self.assertIn("needs the approval of 2 of its 2 members", refusal["detail"])
        self.assertEqual(self.ask("GET", "/v1/payments/shared")[0], 404)
        self.assertRegex(call(self.place, "GET", "/readyz")[1]["detail"], "taken account 1, so.*has the new phrase")
        self.assertRegex(call(self.server.line["metrics"], "GET", "/metrics")[1], r"zef_shop_accounts_lost\{.*\} 1\n")

        self.server.kill()
        rekey = run("wallet", "rekey", "--dir", self.net.dir, "--json")
        unmoved = [(one["account"], one["error"]) for one in rekey.json["not_moved"]]
        self.assertEqual((rekey.status, unmoved), (1, [("1", "not_owner"), ("2", "other_pending")]))
        self.serve()
        self.assertEqual(call(self.place, "GET", "/readyz")[0], 200)


if __name__ == "__main__":
    unittest.main()
