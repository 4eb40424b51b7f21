"""A row's network in its epoch state, with a Prometheus that scrapes only the organisation under test.

That organisation, the subject, has the first seat. Its peers are single processes. The epoch states are:

  genesis    no change so far
  unswept    the fees have changed, and no sweep has run
  replaced   the subject has taken over its seat from another key at another address, which is swept and stopped
  removed    a peer was removed, swept and stopped, so that its seat is vacant
"""
import contextlib
import random
import re
import time

import operations
from history import History
from machine import Machine, wait_for
from monitored import Prometheus, get, shipped, write_targets
from organisation import in_parallel
from ports import free_port

from .member import Member
from .probe import Probe
from .truth import Needs, Truth

SEAT = "alpha"
PEERS = ("beta", "gamma", "delta", "epsilon")
REST_SECONDS_MAX = 45


class QuietHistory(History):
    """Concurrent rows print only their results."""

    def __init__(self, path):
        super().__init__(path)
        self.problems = []

    def say(self, text):
        self.add("note", text=text)

    def problem(self, what):
        self.problems.append(what)


def page(service, path):
    """The status and text of a page on the metrics port, which ends every service's command."""
    return get(f"http://{service.command[-1]}{path}")


def metric(service, name):
    """The value of a metric that has one series, or None."""
    found = re.search(rf"^{name}(?:{{.*}})? (\S+)$", page(service, "/metrics")[1], re.M)
    return found and float(found[1])


class Stage:
    def __init__(self, directory, row, needs):
        self.row, self.needs = row, needs
        self.resources = contextlib.ExitStack()
        self.history = QuietHistory(directory / "history.jsonl")
        self.machine = Machine(directory, self.history, accounts=0)
        self.machine.niceness, self.machine.command_seconds_max = 0, 150
        self.rng = random.Random(str(row))
        self.probe = Probe(self)
        self.subject = self.prometheus = None
        self.started = None  # when the epoch state was reached
        self.members = []  # whose keys may vote on the next epoch
        self.seats = []  # where clients look for each seat
        self.others = []  # organisations at other addresses
        self.proposals = self.epoch = 0
        self.healthy = Truth(publishes=needs.publishes, doctor_warnings=() if needs.approver else ("no_approver",))

    def close(self):
        self.machine.close()
        self.resources.close()

    @property
    def peers(self):
        return [it for it in self.members if it is not self.subject]

    def create_peer(self, name):
        """The peers of a resting subject rest too, which shows that they do not keep each other awake."""
        shape = "resting" if self.row.shape == "resting" else "single"
        return Member(self, name, self.row._replace(shape=shape, key="inprocess", store="file", anchor=""), Needs())

    def start(self):
        epoch = self.row.epoch
        self.subject = Member(self, SEAT, self.row, self.needs)
        first = self.create_peer("predecessor") if epoch == "replaced" else self.subject
        self.members = [first, *map(self.create_peer, PEERS[: self.needs.members - 1 + (epoch == "removed")])]
        self.seats = list(self.members)
        rules = (shipped / "rules.yml").read_text()
        self.watch(self.subject.metrics)
        self.prometheus = Prometheus(self.machine.dir, rules, "metrics.json", "1s", free_port())
        self.machine.children.add(self.prometheus.process)

        in_parallel(lambda it: it.init(SEAT if it is first else None), self.members)
        self.probe.create_genesis(self.members)
        in_parallel(self.launch, self.members)
        self.probe.must_pay()
        if epoch == "unswept":
            self.decide(operations.draft(self, first, "--fees-by=10"))
        elif epoch == "replaced":
            self.replace(first, self.subject)
            self.retire(first)
        elif epoch == "removed":
            self.decide(operations.draft(self, first, "--remove", self.members[-1].name))
            self.retire(self.members.pop())
        self.started = time.monotonic()

    def watch(self, targets):
        write_targets(self.machine.dir, [{"targets": targets, "labels": {"validator": SEAT}}] if targets else [])

    def launch(self, member, *flags):
        member.join(*flags)
        if member.needs.publishes:
            member.publish()
        member.start()

    def decide(self, proposal, absent=None):
        operations.decide(self, proposal, self.rng, absent)
        self.epoch += 1

    def propose(self, successor):
        """Drafts the replacement of the first seat's key."""
        successor.init(SEAT)
        replace = ("--replace", f"{SEAT}={successor.name}/descriptor.json", "--reward", f"{SEAT}=0")
        return operations.draft(self, self.members[-1], *replace)

    def replace(self, old, successor):
        """docs/operate/reconfiguration.md, up to the adoption."""
        proposal = self.propose(successor)
        self.launch(successor, "--proposal", proposal, "--network", f"{old.name}/network.json")
        old.done("validator", "catch-up", proposal)
        self.decide(proposal)
        self.members[0] = successor
        self.seats[0] = self.subject

    def sweep(self):
        self.members[-1].done("epoch", "sweep")

    def retire(self, member):
        self.sweep()
        self.probe.must_pay()  # the wallet learns the new addresses
        member.stop()

    def recover(self):
        """docs/incidents/lost-store.md, for a subject that is stopped."""
        operations.recover(self, self.subject, self.rng)
        self.epoch += 1

    def await_rest(self, members=None):
        """Returns at once unless the row's shape is `resting`."""
        for member in members or [self.subject] if self.row.shape == "resting" else ():
            process = member.voters[0]
            wait_for(
                lambda it=process: metric(it, "zef_validator_awake") == 0, f"{member.name} rests", REST_SECONDS_MAX
            )
