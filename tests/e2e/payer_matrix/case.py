"""One row's accounts, wallets and client. No other row touches them, so rows can run concurrently."""
import contextlib
import dataclasses
import glob
import json
import os
import shutil
import subprocess
import tempfile
import time

from shared_accounts import People, members, read, write
from shop import private_file
from support import patience

from .cells import SUPPORTED
from .cli_payer import CliPayer
from .js_payer import JsPayer
from .oracle import Oracle
from .payer import INSTANCES, Action
from .shop_payer import ShopPayer

FUNDING, MISSED_CREDIT = 1_000_000, 500_000_000
PAYERS = {"cli": CliPayer, "shop": ShopPayer, "js": JsPayer}


class Wallets(People):
    """Copies of a stage's wallets. They have their own network files, so each row must learn the epoch itself."""

    def __init__(self, stage):
        self.stage = stage
        self.directory = self.network = tempfile.mkdtemp(prefix="row-", dir=stage.directory)
        self.passphrase = stage.people.passphrase
        for name in ("genesis.json", "network.json"):
            shutil.copy(stage.file(name), self.directory)
        for name in ("bank", "empty", "bob"):
            self.take(name, name)

    def take(self, name, template):
        shutil.copy(self.stage.people.path(template), self.path(name))

    def discard(self, name):
        for path in [self.path(name), *glob.glob(self.path(f"{name}-*"))]:
            os.remove(path)


def accounts_needed(row):
    return {"closed-recipient": 5, "lost-then-closed": 4}.get(row.scenario, 3)


class Case:
    def __init__(self, stage, row):
        self.stage, self.row = stage, row
        self.late_credit = 0  # that a client may miss, and so leave in the account
        self.roots = [next(stage.unused) for _ in range(accounts_needed(row))]
        self.parent, self.recipient, self.partner, *self.spares = self.roots
        self.payers = []
        self.deaf_until = 0  # when queries for epochs get responses again
        self.missed = []  # (account, field): what the new quorum must not know when the row starts
        self.action = Action(row.operation, self.partner if row.operation in INSTANCES else self.recipient)
        if row.operation in ("reference", "payouts", "invoice"):
            self.action = dataclasses.replace(self.action, reference="salary 1")

    def set_up(self):
        """Opens the paying account, and gives it to the wallet "payer"."""
        stage, row = self.stage, self.row
        self.people = people = Wallets(stage)
        signer = "cold" if row.account == "cold" else "payer"
        key = stage.keys["alice"]
        # A search by key must not find the accounts of other rows.
        is_restored = row.client == "cli" and row.scenario.endswith("restore")
        has_own_phrase = row.scenario.endswith(("other-clients", "in-browser"))
        if row.client == "shop" or is_restored or has_own_phrase:
            key = people.member(signer)
        elif row.client == "cli":
            people.take(signer, "alice")
        self.phrase = people.do(signer, "phrase")["phrase"] if has_own_phrase else stage.phrases["alice"]
        self.keys = [key, stage.keys["bob"], stage.keys["carol"]]
        if row.operation == "settlement":  # only a group that needs all its members can lock
            self.keys.pop()
        owner = members(self.keys, 2) if row.account == "shared" else ("--owner", key)
        self.account = self.bank("open", self.parent, "--funding", FUNDING, *owner)["new_account"]
        if row.account == "cold":
            self.watch("payer")
        elif row.client != "js" or has_own_phrase:
            people.do("payer", "adopt", self.account)
        self.accounts = [self.account]  # of the wallet
        self.payer = PAYERS[row.client](self, "payer")
        self.oracle = Oracle(self)

    def stop(self):
        for payer in self.payers:
            payer.stop()

    def other_clients(self):
        """Returns each other client that supports the row's cell, with a backup of this moment."""
        clients = [it for it in PAYERS if it != self.row.client and self.row.cell._replace(client=it) in SUPPORTED]
        for client in clients:
            self.people.do("payer", "backup", self.people.path(client))
        return [PAYERS[it](self, it) for it in clients]

    def add_account(self):
        self.accounts.append(
            self.bank("open", self.parent, "--funding", FUNDING, "--owner", self.keys[0])["new_account"]
        )
        self.people.do("payer", "adopt", self.accounts[-1])

    @contextlib.contextmanager
    def trap(self, moment):
        """Yields a function that waits briefly for the moment at which to kill the client."""
        with self.stage.relays.trap(self.account, moment) as sprung:

            def is_due():
                return sprung.wait(0.1) and (moment != "vote" or bool(self.oracle.votes() or time.sleep(0.05)))

            yield is_due

    def hide_epochs(self, seconds):
        """The wallets lose their file of epochs, and relays of their own ignore queries for them at first."""
        path = self.people.path("network.json")
        with contextlib.suppress(FileNotFoundError):
            os.remove(f"{path}.epochs")
        addresses = read(path)
        self.deaf_until = time.monotonic() + seconds
        for validator in addresses["validators"]:
            relay = self.stage.relays.before(validator["address"])
            relay.deaf_until, validator["address"] = self.deaf_until, relay.address
        write(path, addresses)

    def bank(self, *words):
        return self.people.do("bank", *words)

    def watch(self, name):
        self.people.take(name, "empty")
        self.people.do(name, "adopt", self.account, "--watch-only")

    def restore_wallet(self, name):
        people = self.people
        is_cold = self.row.account == "cold"
        signer = "cold" if is_cold else name
        phrase = private_file(people.path("phrase"), people.do(signer, "phrase")["phrase"])
        people.discard(signer)
        shared = ("--account", self.account) if self.row.account == "shared" else ()
        people.do(signer, "restore", "--phrase-file", phrase, "--gap", 20, "--empty", *shared, *people.passphrase)
        people.do(signer, "passphrase", "--remove", *people.passphrase)
        if is_cold and not self.stage.ledger.newest_state(self.account)["closed"]:
            people.discard(name)
            self.watch(name)

    def join(self, action, instance=None):
        """The partner locks its account into an instance. Without one, it proposes a swap itself."""
        command = INSTANCES[action.operation]
        instance = instance or self.bank("swap", "propose", action.to, self.account)["instance"]
        self.bank(command, "accept", instance, "--account", action.to, "--yes", "--no-wait")
        return dataclasses.replace(action, instance=instance)

    def miss_credit(self):
        self.bank("transfer", self.partner, self.account, MISSED_CREDIT)
        self.missed.append((self.account, "received"))
        self.late_credit = MISSED_CREDIT

    def close_for_good(self, account):
        """Leaves a tombstone as other software could, and thereby destroys the account's balance."""
        stage = self.stage
        self.bank("give", account, stage.keys["bob"])
        given = {
            "genesis": stage.file("genesis.json"),
            "gateways": stage.gateways()[0],
            "phrase": stage.phrases["bob"],
            "account": account,
        }
        script = os.path.join(os.path.dirname(__file__), "close_for_good.mjs")
        subprocess.run(["node", script], input=json.dumps(given), text=True, timeout=patience, check=True)
        self.oracle.allowed_loss += stage.ledger.replay(self.roots)[1][account]

    def miss_closing(self, account):
        self.close_for_good(account)
        self.missed.append((account, "closed"))

    def check_missed(self):
        """Fails the row if it would not test what it claims to."""
        ledger = self.stage.ledger
        for account, field in self.missed:
            known = max(it[field] for it in ledger.states(account, ledger.retired.values()))
            stale = [it[field] < known for it in ledger.states(account, self.stage.online_members())]
            assert (
                stale == [True] * ledger.quorum
            ), f"the new quorum does not lack '{field}' of account {account}: {stale}"
