"""A running merchant API opens and finds accounts, reloads tokens, and pays in every way."""

import http.client
import unittest

from shop import private_file
from shop_statements import StatementCase
from support import done, patience, wait_until


class Chores(StatementCase):
    def refusal(self, target, key, body):
        status, problem = self.ask("POST", f"/v1/{target}", body, Idempotency_Key=key)
        return status, problem.get("title")

    def served(self):
        return [account["account"] for account in self.get("accounts")["accounts"]]

    def test_a_key_opens_one_account_and_pays_once_in_a_subtree_also_after_a_restore(self):
        self.allow("1/*")
        self.serve()
        done("wallet", "backup", self.path("backup"), "--dir", self.net.dir)
        terms = {"from": "1", "amount": 50_000}
        opened = self.post("accounts", "hot", terms)
        self.assertEqual(self.post("accounts", "hot", terms), opened)
        self.assertEqual(self.refusal("accounts", "hot", {**terms, "amount": 1}), (422, "Invalid"))
        self.assertEqual(self.refusal("accounts", "other", {"from": "2"}), (403, "Forbidden"))
        self.assertIn(opened["account"], self.served())
        nested = self.post("accounts", "nested", {"from": opened["account"], "amount": 9000})["account"]
        paid = self.post("payments", "out", {"from": nested, "to": "2", "amount": 5})
        least = self.post("accounts", "least", {"from": "1"})
        self.statement(opened["account"], 3, 0)
        self.assertEqual([it["id"] for it in self.get("unmatched-payments")["payments"] if it["account"] != "2"], [])

        self.server.kill()
        self.serve("--wallet", self.path("backup"))
        self.assertEqual(self.refusal("payments", "out", {"from": "1", "to": "2", "amount": 5}), (422, "Invalid"))
        self.assertEqual(self.post("payments", "out", {"from": nested, "to": "2", "amount": 5}), paid)
        self.assertEqual(
            [self.post("accounts", "hot", terms), self.post("accounts", "least", {"from": "1"})], [opened, least]
        )
        self.assertEqual(int(self.customers("show", 1)["accounts"][0]["next"]), 4)

    def test_an_account_that_another_wallet_opens_for_a_key_of_the_server_is_served(self):
        own = ("--dir", self.net.dir, "--wallet", self.path("own"))
        done("wallet", "create", *own)
        key = done("wallet", "key", *own).out.strip()
        self.serve(*own[2:])
        self.customers("open", 2, "--owner", key, "--funding", 7000)
        (account,) = wait_until(self.served, "the server finds the account")
        self.customers("transfer", 2, self.address(42, account), 500)
        wait_until(lambda: self.listed("customer=42"), "the deposit is listed")
        lines = [(it["kind"], it["balance"]) for it in self.listed(f"account={account}")]
        self.assertEqual(lines, [("funding", "7000"), ("payment", "7500")])

    def test_tokens_are_reloaded_and_a_removed_one_loses_its_stream(self):
        self.serve()
        old, payment = self.tokens["shop"], {"from": "2", "to": "1", "amount": 5}
        stream = http.client.HTTPConnection(self.place, timeout=patience)
        self.addCleanup(stream.close)
        stream.request("GET", "/v1/events", headers={"Authorization": f"Bearer {old}", "Accept": "text/event-stream"})
        events = stream.getresponse()
        self.assertEqual(self.refusal("payments", "a", payment), (403, "Forbidden"))
        private_file(self.path("tokens.json"), "[{")
        wait_until(lambda: "cannot reload the tokens" in self.server.errors(), "the server complains")
        self.assertEqual(self.refusal("payments", "a", {**payment, "from": "1"}), (503, "NotReady"))
        self.assertIn("tokens file", self.ask("GET", "/readyz")[1]["detail"])

        self.tokens["shop"] = "n" * 32
        self.allow("2")
        wait_until(lambda: self.ask("GET", "/v1/accounts", token=old)[0] == 401, "the old token is refused")
        paid = self.post("payments", "a", payment)
        self.assertNotIn(paid["id"].encode(), events.read())

    def test_a_payment_quotes_and_limits_its_fee_pays_several_recipients_or_sends_everything(self):
        opening = self.net.balance("1")
        self.allow("1", a_day=opening // 2)
        self.serve("--batch")
        several = {
            "from": "1",
            "payments": [{"to": "2", "amount": 10, "memo": "a"}, {"to": self.address(9, "3"), "amount": 20}],
        }
        quote = self.post("quotes", "", several)
        fee = int(quote["fee"])
        self.assertEqual([int(quote[name]) for name in ("amount", "total", "balance")], [30, 30 + fee, opening])
        one = {"from": "1", "to": "2", "amount": 5}
        for body, refusal in (
            ({**several, "max_fee": fee - 1}, (422, "Invalid")),
            ({**one, "max_fee": 0}, (422, "Invalid")),
            ({**one, "max_fee": None}, (400, "BadRequest")),
            ({**several, "to": "2"}, (400, "BadRequest")),
            ({**several, "payments": []}, (400, "BadRequest")),
            ({**several, "payments": [{"to": "2", "amount": "everything"}]}, (400, "BadRequest")),
            ({**several, "payments": [{"to": "2", "amount": 1}] * 255}, (400, "BadRequest")),
            ({**several, "payments": [{"to": "2", "amount": 2**63}] * 2}, (400, "BadRequest")),
            ({**several, "payments": [*several["payments"], {"to": "2/9", "amount": 1}]}, (422, "NotOpen")),
            ({**several, "payments": [{"to": "2", "amount": opening // 3}] * 2}, (403, "LimitReached")),
            ({**one, "amount": "everything"}, (403, "LimitReached")),
        ):
            self.assertEqual(self.refusal("payments", "k", body), refusal, body)
        self.assertEqual(self.refusal("quotes", "", {**one, "from": "2"}), (403, "Forbidden"))
        self.assertEqual(self.net.balance("1"), opening)

        paid = self.post("payments", "k", {**several, "max_fee": fee})
        self.assertEqual(
            (self.post("payments", "k", several), self.get("payments/k"), paid["fee"]), (paid, paid, str(fee))
        )
        self.assertEqual([it["id"] for it in self.statement("1", 2, opening)], [it["id"] for it in paid["payments"]])

        self.allow("1", "2", a_day=opening + 5000)
        wait_until(lambda: self.refusal("quotes", "", {**one, "from": "2"})[0] == 200, "the limit is raised")
        everything = {"from": "1", "to": self.address(9, "3"), "amount": "everything"}
        quote = self.post("quotes", "", everything)
        swept = self.post("payments", "all", everything)
        self.assertEqual((swept["amount"], swept["to_customer"], self.net.balance("1")), (quote["amount"], "9", 0))
        self.post("payments", "refill", {"from": "2", "to": "1", "amount": 30})
        self.assertEqual(self.post("payments", "all", everything), swept)
        self.assertEqual(self.refusal("payments", "k", everything), (422, "Invalid"))


if __name__ == "__main__":
    unittest.main()
