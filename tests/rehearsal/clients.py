"""The load: wallet commands, a shop and JavaScript. Each follows its manual, and records what it was told."""
import http.client
import itertools
import json
import pathlib
import random
import shutil
import subprocess
import threading
import time

from machine import Service
from monitored import write_private
from population import uid_of
from ports import free_port
from shop import call
from verdict import BALANCE, SHOP

SHOP_ACCOUNTS = 6  # from SHOP on; the next one belongs to the wallet
WALLET = SHOP_ACCOUNTS
SHOP_PERIOD, WALLET_PERIOD = 2, 20  # seconds, for each account or copy
TOKEN = "rehearsal-" * 4
SECRET = ("--passphrase-file", "passphrase")


class Clients:
    def __init__(self, machine, settings, organisations):
        self.machine, self.settings, self.history = machine, settings, machine.history
        self.program = settings.earlier
        self.stopping = threading.Event()
        self.threads = []
        self.cursor = 0
        self.address = f"127.0.0.1:{free_port()}"
        serve = self.wallet("shop", "serve", "--listen", self.address, "--tokens", "tokens.json")
        self.shop = Service(machine, "shop", [self.program, *serve])
        given = {"seed": settings.seed, "accounts": settings.accounts, "shop": str(SHOP)}
        given["names"] = [it.name for it in organisations]
        given["gateways"] = [f"http://127.0.0.1:{it.http['outer']}" for it in organisations]
        given["earlierSdk"] = str(pathlib.Path(settings.earlier).parents[2] / "sdk/js/src/index.js")
        script = pathlib.Path(__file__).with_name("payers.mjs")
        self.javascript = Service(machine, "javascript", ["node", script, json.dumps(given)])

    @staticmethod
    def wallet(name, *words):
        files = ("--wallet", f"{name}/wallet.sqlite", "--network", f"{name}/network.json", "--genesis", "genesis.bcs")
        return ("wallet", *words, *files, *SECRET)

    def create_keys(self):
        """Returns the flags that put their accounts into the genesis."""
        write_private(self.machine.dir / "passphrase", "a rehearsal's passphrase\n")
        for name in ("shop", "wallet"):
            self.machine.done("keys", "create", f"{name}.key", *SECRET, program=self.program)
        return [f"--account={name}.key:{BALANCE}" for name in ["shop"] * SHOP_ACCOUNTS + ["wallet"]]

    def create_wallets(self):
        directory = self.machine.dir
        (directory / "shop").mkdir()
        shutil.copy(directory / "network.json", directory / "shop")
        for words in (["create"], ["passphrase", "--remove"]):
            self.machine.done(*self.wallet("shop", *words), program=self.program)
        shutil.copytree(directory / "shop", directory / "wallet")  # `create` would check every key of the genesis again
        for name in ("shop", "wallet"):
            key = (f"{name}.key", "--keys-passphrase-file", "passphrase")
            self.machine.done(*self.wallet(name, "import", *key), program=self.program)
        shutil.copytree(directory / "wallet", directory / "copy")
        rights = {"invoices": True, "pay_from": list(map(str, range(SHOP_ACCOUNTS))), "a_day": 10**15}
        write_private(directory / "tokens.json", json.dumps([{"name": "shop", "token": TOKEN, **rights}]))

    def start(self):
        self.shop.start()
        self.javascript.start()
        payers = [("shop", f"shop{it}", it, SHOP_PERIOD, self.pay_by_shop) for it in range(SHOP_ACCOUNTS)]
        payers += [("wallet", it, WALLET, WALLET_PERIOD, self.pay_by_command) for it in ("wallet", "copy")]
        self.threads = [self.machine.thread(self.keep_paying, *it) for it in payers]
        self.threads.append(self.machine.thread(self.follow_events))

    def upgrade(self, program):
        self.shop.stop()
        self.program = self.shop.command[0] = program
        self.shop.start()
        self.javascript.tell("upgrade")

    def stop(self):
        self.stopping.set()
        self.javascript.stop()
        for thread in self.threads:
            thread.join(60)
        time.sleep(10)  # the time that the shop has to report the last payments
        self.read_events()
        self.shop.stop()

    def keep_paying(self, client, name, account, period, attempt):
        rng = random.Random(f"{self.settings.seed} {name}")
        for number in itertools.count():
            due = time.monotonic() + period * rng.uniform(0.5, 1.5)
            to = SHOP if client == "wallet" and number % 2 else uid_of(rng.randrange(self.settings.accounts))
            amount = rng.randrange(1, 1000) if rng.randrange(50) else 10 * BALANCE
            reference, payment = f"{name}-{number}", {"from": str(account), "to": str(to), "amount": amount}
            self.history.add("begin", id=reference, client=client, **payment)
            while True:
                outcome, detail = attempt(name, reference, payment, rng)
                self.history.add("told", id=reference, outcome=outcome, detail="" if outcome == "done" else detail)
                if outcome != "unknown":
                    break
                time.sleep(1)
            if self.stopping.wait(max(0, due - time.monotonic())):
                return

    def pay_by_command(self, name, reference, payment, rng):
        """One command in ten is killed while it runs."""
        words = self.wallet(name, "transfer", *payment.values(), "--memo", reference, "--reference", reference)
        process = self.machine.spawn([self.program, *words])
        try:
            _, errors = process.communicate(timeout=None if rng.randrange(10) else rng.uniform(0.3, 2))
        except subprocess.TimeoutExpired:
            process.kill()
            _, errors = process.communicate()
        outcome = {0: "done", 3: "unknown", -9: "unknown"}.get(process.returncode, "failed")
        return outcome, f"status {process.returncode}: {errors}"

    def ask_shop(self, method, target, body=None, headers=None):
        try:
            return call(self.address, method, target, body, {"Authorization": f"Bearer {TOKEN}", **(headers or {})})
        except (OSError, http.client.HTTPException) as error:
            return 0, repr(error)

    def pay_by_shop(self, _name, reference, payment, _rng):
        key = {"Idempotency-Key": reference}
        status, body = self.ask_shop("POST", "/v1/payments", {**payment, "memo": reference}, key)
        return {2: "done", 4: "failed"}.get(status // 100, "unknown"), f"status {status}: {body}"

    def read_events(self):
        while True:
            status, page = self.ask_shop("GET", f"/v1/events?after={self.cursor}")
            if status != 200 or not page["events"]:
                return
            for event in page["events"]:
                for payment in event["data"]["payments"]:
                    self.history.add("received", id=payment["memo"], key=event["key"], amount=int(payment["amount"]))
            self.cursor = page["next"]

    def follow_events(self):
        while not self.stopping.wait(1):
            self.read_events()
