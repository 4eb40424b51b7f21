"""The merchant API of `zef wallet serve` as a payer. An invoice is created and paid first; its action is the refund."""
import contextlib
import glob
import http.client
import json
import os
import shutil
import urllib.parse
from concurrent.futures import ThreadPoolExecutor

from shop import call, private_file
from support import Server, patience, wait_until

from .payer import Claim, Payer, Result

INVOICE = "order-7"


class ShopPayer(Payer):
    def __init__(self, case, name):
        super().__init__(case, name)
        self.token = os.urandom(32).hex()
        self.server = self.place = None
        case.stage.callback(self.stop)

    def start(self):
        if self.server:
            return
        people = self.case.people
        right = {
            "name": "shop",
            "token": self.token,
            "invoices": True,
            "pay_from": self.case.accounts,
            "a_day": 10**9,
        }
        tokens = private_file(people.path(f"tokens-{self.name}.json"), json.dumps([right]))
        self.server = Server(
            "wallet", "serve", *people.files(self.name), "--tokens", tokens, err=people.path("shop.log")
        )
        self.place = urllib.parse.urlsplit(self.server.ready()["url"]).netloc

    def stop(self):
        if self.server:
            self.server.kill()
        self.server = None

    def ask(self, method, target, body=None, key=None):
        self.start()
        headers = {"Authorization": f"Bearer {self.token}", **({"Idempotency-Key": key} if key else {})}
        return call(self.place, method, f"/v1/{target}", body, headers)

    def insist(self, *request):
        """Retries as the manual advises, until the response is final."""

        def final():
            status, body = self.ask(*request)
            return status < 500 and body.get("status") != "pending" and (status, body)

        return wait_until(final, f"the shop completes {request}")

    def invoice(self):
        return self.insist("GET", f"invoices/{INVOICE}")[1]

    def begin(self, action):
        if action.operation != "invoice":
            return action
        account = self.case.account
        status, body = self.insist(
            "POST", "invoices", {"reference": INVOICE, "account": account, "amount": action.amount}
        )
        assert status < 400, f"the shop does not sell: {body}"
        assert body["status"] == "open", f"an unpaid invoice is {body['status']}"
        self.case.bank("transfer", action.to, account, action.amount, "--memo", INVOICE)
        invoice = wait_until(lambda: (it := self.invoice())["status"] != "open" and it, "the invoice is settled")
        assert (invoice["status"], int(invoice["paid"])) == ("settled", action.amount), f"the paid invoice is {invoice}"
        self.case.people.do(self.name, "backup", self.case.people.path(f"before-refund-{self.name}"))
        return action

    def refusal(self, status, body):
        listed = self.insist("GET", "accounts")[1]["accounts"]
        assert "taken" not in body["detail"] + str(
            listed
        ), f"the shop calls its account taken: {body['detail']} {listed}"
        return Result(status, body["detail"], fields=body)

    def request(self, action, **more):
        if action.operation == "invoice":
            return "POST", f"invoices/{INVOICE}/refunds", more, action.reference
        return (
            "POST",
            "payments",
            {"from": self.case.account, "to": action.address, "amount": action.amount},
            action.reference,
        )

    def run(self, action, kill_at=None, **more):
        if kill_at:
            return self.kill_during(self.request(action), kill_at)
        status, body = self.insist(*self.request(action, **more))
        if status >= 400:
            return self.refusal(status, body)
        assert (body["status"], body["to"]) == ("done", action.to), f"the shop reports {body}"
        assert self.insist("GET", f"payments/{urllib.parse.quote(action.reference)}") == (
            200,
            body,
        ), "its key is unknown"
        if action.operation == "invoice":
            wait_until(lambda: int(self.invoice()["refunded"]), "the invoice shows its refund")
            assert int(self.invoice()["refunded"]) == action.amount, f"the refunded invoice is {self.invoice()}"
        claim = Claim(int(body["sequence_number"]), int(body["fee"]), amount=int(body["amount"]))
        return Result(0, claims=[claim], fields={"id": body.get("id")})

    def kill_during(self, request, moment):
        self.start()
        with ThreadPoolExecutor(1) as pool, self.case.trap(moment) as is_due:
            response = pool.submit(self.insist, *request)
            for _ in range(10 * patience):
                if is_due() or response.done():
                    break
            self.server.kill()
            with contextlib.suppress(OSError, http.client.HTTPException):
                raise AssertionError(f"the shop responded before its {moment}: {response.result()}")
        self.stop()
        assert is_due(), f"the shop did not reach its {moment}"

    def copy(self):
        self.case.people.do(self.name, "backup", self.case.people.path("copy"))
        return ShopPayer(self.case, "copy")

    def restore(self):
        """The state file is lost too, unless it has an invoice: then it comes from a backup before the refund."""
        self.stop()
        path = self.case.people.path
        for file in glob.glob(path(f"{self.name}.shop*")):
            os.remove(file)
        self.case.restore_wallet(self.name)
        os.close(os.open(path(f"{self.name}.shop"), os.O_CREAT, 0o600))
        with contextlib.suppress(FileNotFoundError):
            shutil.copy(path(f"before-refund-{self.name}.shop"), path(f"{self.name}.shop"))

    def has_order(self, action):
        is_known = self.insist("GET", f"payments/{urllib.parse.quote(action.reference)}")[0] != 404
        return is_known or bool(self.case.people.show(self.name, self.case.account)["pending"])
