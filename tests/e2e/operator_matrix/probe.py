"""What clients get from the network. None of this uses a validator's health checks."""
import functools
import itertools
import json
import pathlib
import subprocess

from support import zef

SCRIPT = pathlib.Path(__file__).with_name("vote.mjs")
WALLET = ("--wallet", "wallet.sqlite", "--genesis", "genesis.json", "--network", "network.json")
WALLET_ACCOUNTS, VOTE_ACCOUNTS = 4, 64  # each request for a vote uses a new account, because old votes are repeated
BALANCE = 10**6
PAYMENT_SECONDS = 30
ATTEMPT_SECONDS = 6  # for a payment that should fail, after which the payer gives up


@functools.cache
def owner():
    return json.loads(subprocess.run(["node", SCRIPT, "key"], capture_output=True, check=True).stdout)


class Probe:
    def __init__(self, stage):
        self.stage, self.machine = stage, stage.machine
        self.unused = self.owned = self.payer = self.payee = None
        self.amounts = itertools.count(5)  # the wallet takes an equal payment for a repetition of an unfinished one

    def create_genesis(self, founders):
        secret = ("--passphrase-file", f"{founders[0].name}.passphrase")
        accounts = ("--accounts", WALLET_ACCOUNTS, "--balance", BALANCE, "--wallet", "wallet.sqlite", *secret)
        descriptors = [f"{it.name}/descriptor.json" for it in founders]
        owned = [f"--account={owner()}:{BALANCE}"] * VOTE_ACCOUNTS
        self.machine.done("genesis", "create", *descriptors, "--out", "genesis.json", *accounts, *owned)
        self.machine.done("wallet", "passphrase", "--remove", *WALLET, *secret)
        owners = [it["owner"] for it in json.loads((self.machine.dir / "genesis.json").read_text())["accounts"]]
        self.unused = iter([account for account, key in enumerate(owners) if key == owner()])
        self.owned = iter([account for account, key in enumerate(owners) if key != owner()])
        self.change_accounts()

    def change_accounts(self):
        """Later payments are between two accounts without history."""
        self.payer, self.payee = next(self.owned), next(self.owned)

    def query(self, command, account):
        stage = self.stage
        addresses = [it.address for it in stage.seats]
        given = {"addresses": addresses, "others": [it.address for it in stage.others], "account": str(account)}
        return self.machine.done(SCRIPT, command, json.dumps(given), program="node").json

    def vote(self):
        """Returns whether the validator under test gave a valid vote of the newest epoch, and its response."""
        result = self.query("vote", next(self.unused))
        return result["voted"] and result["epoch"] == self.stage.epoch, result

    def executed(self):
        """How many of the wallet's payments the validator under test has executed."""
        return self.query("next", self.payer)["next"]

    def pay(self, seconds=PAYMENT_SECONDS):
        """Returns whether a payment became final, and the wallet's last words."""
        wallet = self.machine.spawn([zef, "wallet", "transfer", self.payer, self.payee, next(self.amounts), *WALLET])
        try:
            _, err = wallet.communicate(timeout=seconds)
        except subprocess.TimeoutExpired:
            wallet.kill()
            err = f"{wallet.communicate()[1]} (given up after {seconds} s)"
        return wallet.returncode == 0, " ".join(err[-300:].split())

    def must_pay(self):
        paid, why = self.pay()
        assert paid, f"the payment failed: {why}"

    def attempt_payment(self):
        """Traffic, for faults that nothing else can reveal."""
        self.pay(ATTEMPT_SECONDS)

    def head(self, member=None):
        return (member or self.stage.subject).public.read("certified/head")
