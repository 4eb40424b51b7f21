"""A network of four validators, which moves into one epoch state after its rows have made their accounts.

genesis   No epoch has changed.
degraded  As genesis, but validator 0 goes offline and never returns.
unswept   An epoch has raised the fees and the minimum credit, and no account has migrated.
swept     As unswept, after the sweep.
replaced  An unswept epoch has replaced seats 2 and 3. Validator 1 and the newcomers, a quorum, have missed the rows'
          last events of the old epoch. Validator 0 has executed them, and has been offline since the adoption. Only the
          retired validators can therefore tell a client. With one replaced seat, every quorum would have a witness.
retired   An epoch has replaced seats 2 and 3. The sweep has succeeded, and the replaced validators have stopped.
resized   An unswept epoch has added seats 4 and 5, and vacated seat 2. Every quorum has a seat that the genesis lacks.
"""
import contextlib
import itertools
import os
import queue

from shared_accounts import People, read, write
from support import Network, Server, done, pin, remove, temporary_folder

from .ledger import BALANCE, Ledger
from .relay import Relays

OFFLINE, FORGETFUL, VACATED = 0, 1, 2
NEWCOMERS = {"replaced": (2, 3), "retired": (2, 3), "resized": (4, 5)}  # their seats
MIN_CREDIT = 70  # after a change of epoch; below the amount of every payment that is signed then
SERVER_FLAGS = ("--flush-delay-ms", 2, "--no-healing")  # healers would repair the states that the rows need


class Stage(contextlib.ExitStack):
    def __init__(self, epoch, accounts):
        super().__init__()
        self.epoch, self.accounts = epoch, accounts + len(NEWCOMERS.get(epoch, ()))  # with reward accounts
        self.unused = map(str, itertools.count())
        self.idle_actors = queue.SimpleQueue()
        self.is_changed = False

    def start(self):
        self.directory = temporary_folder()
        self.callback(remove, self.directory)
        flags = ("--workers", 1, "--accounts", self.accounts, "--balance", BALANCE, "--gateway", *SERVER_FLAGS)
        self.net = Network(self.directory, *flags)
        self.callback(self.net.stop)
        self.relays = Relays()
        self.callback(self.relays.close)
        validators = self.net.line["validators"]
        self.ledger = Ledger([it["gateway"] for it in validators], read(self.file("genesis.json"))["fees"])
        self.seats = {seat: self.relays.before(it["address"]) for seat, it in enumerate(validators)}
        addresses = read(self.file("network.json"))
        for validator, relay in zip(addresses["validators"], self.seats.values()):
            validator["address"] = relay.address
        write(self.file("network.json"), addresses)

        # The rows copy these wallets.
        self.people = People(self.directory, self.net.dir)
        self.keys = {name: self.people.member(name) for name in ("alice", "bob")}
        self.keys["carol"] = self.people.do("bank", "key")["checked_key"]
        self.phrases = {name: self.people.do(name, "phrase")["phrase"] for name in ("alice", "bob")}

    def file(self, name):
        return os.path.join(self.net.dir, name)

    def gateways(self):
        """Returns the SDK's `gateways` and `retired`."""
        known = self.ledger.retired | self.ledger.committee  # a vacated seat keeps its index
        urls = [known[seat] if it.is_online else f"http://{it.address}" for seat, it in self.seats.items()]
        return (urls, self.ledger.retired) if self.is_changed else (urls, {})

    def with_web_ui(self):
        """The network's line, whose first gateway has a fixed list. Without healers, the directory has no contacts."""
        first, *others = self.net.line["validators"]
        gateways = [it["gateway"] for it in (first, *others)]
        flags = ("--balancer", first["address"], "--genesis", self.file("genesis.json"), "--gateways", *gateways)
        server = Server("gateway", "--listen", "127.0.0.1:0", *flags, err=os.path.join(self.directory, "web.log"))
        self.callback(server.kill)
        return self.net.line | {"validators": [first | {"gateway": server.ready()["gateway"]}, *others]}

    def start_newcomer(self, seat):
        """Returns its flags for the draft, its relay and its gateway."""
        path = os.path.join(self.directory, f"newcomer-{seat}")
        os.mkdir(path)
        secret = ("--passphrase-file", self.file("passphrase"))
        place = ("--genesis", self.file("genesis.json"), "--store", f"file://{path}/store", "--newcomer")
        done("keys", "create", f"{path}/key", *secret)
        done("store", "init", *place, "--validator", seat, "--workers", 1, "--network", self.file("network.json"))
        place += pin(f"file://{path}/store")
        server = Server(
            "validator", *place, "--key", f"{path}/key", *secret, "--rest-after-s", 0, *SERVER_FLAGS, err=f"{path}/log"
        )
        self.callback(server.kill)
        line = server.ready()
        relay = self.relays.before(line["client"])
        name, is_added = f"validator-{seat}", seat not in self.seats
        flags = [f"--{'add' if is_added else 'replace'}={name}={path}/key@{relay.address}"]
        if is_added:
            flags.append(f"--reward={name}={next(self.unused)}")
        return flags, relay, line["gateway"]

    def operate(self, *words):
        return done(*words, "--dir", self.net.dir)

    def change_epoch(self, miss):
        """`miss` makes the events that the new quorum lacks in the state "replaced"."""
        if self.epoch in ("genesis", "degraded"):
            self.seats[OFFLINE].is_online = self.epoch == "genesis"
            return
        newcomers = {seat: self.start_newcomer(seat) for seat in NEWCOMERS.get(self.epoch, ())}
        changes = [flag for flags, _, _ in newcomers.values() for flag in flags]
        if self.epoch == "resized":
            changes.append(f"--remove=validator-{VACATED}")
        proposal = os.path.join(self.directory, "next.json")
        prices = ("--fees-by", 10, "--min-credit", MIN_CREDIT)
        self.operate("epoch", "draft", "--out", proposal, *prices, *changes)
        self.operate("epoch", "approve", proposal, "--yes")
        if newcomers:
            self.operate("validator", "catch-up", proposal)
        if self.epoch == "replaced":
            self.seats[FORGETFUL].is_online = False
            miss()
            self.seats[FORGETFUL].is_online = True
        self.operate("epoch", "adopt", proposal)
        self.is_changed = True
        outgoing = {seat: self.seats[seat] for seat in ([VACATED] if self.epoch == "resized" else newcomers)}
        for seat in outgoing:
            self.ledger.retired[seat] = self.ledger.committee.pop(seat)
        for seat, (_, relay, gateway) in newcomers.items():
            self.ledger.committee[seat], self.seats[seat] = gateway, relay
        self.ledger.prices.append((read(proposal)["next"]["fees"], len(self.seats)))
        self.seats[OFFLINE].is_online = self.epoch != "replaced"
        if self.epoch in ("swept", "retired"):
            self.operate("epoch", "sweep")
        if self.epoch == "retired":
            self.ledger.retired.clear()
            for relay in outgoing.values():
                relay.is_online = False

    def online_members(self):
        return [url for seat, url in self.ledger.committee.items() if self.seats[seat].is_online]

    def settle(self):
        """Gives the newest committee everything, so that its balances can be compared."""
        if self.epoch in ("replaced", "resized"):
            self.seats[OFFLINE].is_online = True
            self.operate("epoch", "sweep")
