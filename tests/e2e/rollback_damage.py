"""A store with every kind of object, the ways to damage one, and the check of what is left afterwards."""
import unittest

from equivocator import EXECUTED, MOVED, PENDING, UNAVAILABLE, VOTED, group_of
from rollback_validator import ACCOUNTS, Validator
from stored_objects import INTACT, failures_in
from support import done, wait_until

# The damage hits group 4, which w0 serves. These accounts of that group have a pending vote in the named place.
IN_CHECKPOINT, IN_SEALED_WAL, IN_INNER_SLOT, IN_LAST_SLOT = 1, 4, 20, 30
# An account of each group, in which payments must continue.
PAYERS = {group_of(account): account for account in ACCOUNTS}.values()

# What damage may cost. The groups that may then be blocked follow.
NOTHING, HISTORY, GROUP, WORKER, ALL = "nothing", "history", "group", "worker", "all"
GROUPS = {NOTHING: (), HISTORY: (4,), GROUP: (4,), WORKER: range(8), ALL: range(16)}


def flip(content, at):
    return content[:at] + bytes([content[at] ^ 1]) + content[at + 1 :]


def flipped(bucket, key):
    content = bucket.versions(key)[-1]
    return flip(content, len(content) // 2)


def deleted(bucket, key):
    return None


def older(bucket, key):
    """The previous version. An object that was written once gets the content of an earlier one of its kind, if any."""
    contents = bucket.versions(key)
    if len(contents) > 1:
        return contents[-2]
    writes = bucket.backup()
    earlier = writes[: writes.index((key, contents[0]))]
    # Its own directory comes first, because two workers write in any order.
    earlier.sort(key=lambda write: write[0].startswith(key.rpartition("/")[0]))
    kind = (key.split("/")[0], len(key))
    return next((content for name, content in reversed(earlier) if (name.split("/")[0], len(name)) == kind), None)


DAMAGES = (flipped, deleted, older)


class DamagedStore(unittest.TestCase):
    """Two workers that have changed the epoch, paid, stopped, voted and crashed. Each case starts from that store."""

    damages = DAMAGES

    @classmethod
    def setUpClass(cls):
        cls.validator = validator = cls.enterClassContext(Validator(workers=2))
        cls.bucket, cls.client = validator.bucket, validator.client
        validator.start(validator.workers)
        cls.change_epoch()
        cls.paid = {account: cls.client.pay(account) for account in {IN_CHECKPOINT, *PAYERS}}
        cls.states = {account: cls.client.state(account) for account in ACCOUNTS}
        cls.earlier_rivals = [cls.client.leave_pending(IN_CHECKPOINT)]
        validator.crash("w1")  # or it would receive the shards of w0
        validator.stop()
        cls.keys = {"checkpoint": cls.last_written("checkpoints/04/"), "book": cls.last_written("books/04/")}
        validator.start(validator.workers)
        cls.earlier_rivals.append(cls.vote_in("sealed slot", IN_SEALED_WAL))
        validator.crash()
        cls.backup = cls.bucket.backup()

    @classmethod
    def change_epoch(cls):
        validator = cls.validator
        network, proposal = validator.publish_address(), validator.path("proposal.json")
        done("epoch", "draft", *network, "--out", proposal, "--fees-by", 10)
        validator.done("epoch", "approve", proposal, *network, *validator.key, *validator.pin, "--yes")
        validator.done("epoch", "adopt", proposal, *network, *validator.key, *validator.pin)
        done("epoch", "sweep", *network)
        validator.crash("balancer")
        cls.client.epoch = 1
        for account in ACCOUNTS:  # a sweep for new fees leaves idle accounts
            cls.client.migrate(account)

    @classmethod
    def last_written(cls, prefix, containing=b""):
        return [key for key, content in cls.bucket.backup() if key.startswith(prefix) and containing in content][-1]

    @classmethod
    def vote_in(cls, kind, account):
        """Notes the slot of a new vote as the object of that kind, and returns the vote's rival."""
        first, rival = cls.client.rivals(account)
        cls.client.vote(first)
        cls.keys[kind] = cls.last_written("workers/", containing=first.request)
        return rival

    def run_workers(self):
        self.validator.crash()
        self.bucket.restore(self.backup)
        self.validator.start(self.validator.workers)
        votes = [self.vote_in("inner slot", IN_INNER_SLOT), self.vote_in("last slot", IN_LAST_SLOT)]
        self.rivals = self.earlier_rivals + votes
        sealed, active = (self.keys[kind].split("/")[1] for kind in ("sealed slot", "last slot"))
        self.keys |= {
            "active head": f"workers/{active}/head",
            "sealed head": f"workers/{sealed}/head",
            "SEAL": self.bucket.keys(f"workers/{sealed}/log/")[-1],
            "open watermark": f"anchor/watermarks/{active}",
            "closed watermark": f"anchor/watermarks/{sealed}",
            "epoch": f"epochs/{1:016x}",
        }

    def damage(self, kind, how):
        key = self.keys.get(kind, kind)
        with self.bucket.lock:
            content = how(self.bucket, key)
            self.assertNotEqual(content, self.bucket.objects[key])
            self.bucket.write(key, content)
        return key

    def cases(self, costs):
        cases = [(kind, how, row[DAMAGES.index(how)]) for kind, row in costs.items() for how in self.damages]
        return [case for case in cases if case[-1]]

    def check_after_crash(self, costs):
        self.run_workers()
        self.validator.crash()
        crashed = self.bucket.backup()
        for kind, how, cost in self.cases(costs):
            with self.subTest(kind=kind, damage=how.__name__):
                self.validator.crash()
                self.bucket.restore(crashed)
                self.restart_and_check(self.damage(kind, how), cost)

    def check_under_workers(self, costs):
        for kind, how, cost in self.cases(costs):
            with self.subTest(kind=kind, damage=how.__name__):
                self.run_workers()
                if kind == "active head":  # only a failover replaces it
                    self.validator.start(["controller"])
                key = self.damage(kind, how)
                self.consult_doctor(key, cost)
                self.validator.crash()
                self.restart_and_check(key, cost)

    def consult_doctor(self, key, cost):
        """The doctor may find nothing only if the damage is harmless, or if the workers have already repaired it."""
        report = self.validator.doctor()
        if cost != NOTHING or INTACT not in report:
            self.assert_names(key, "\n".join(failures_in(report)))
        if cost == NOTHING and INTACT not in report:
            self.validator.await_repair()

    def assert_names(self, key, message):
        self.assertRegex(message, rf"\b{key}\b")

    def assert_logs(self, key, worker):
        if worker.line:  # it writes its log in the background
            wait_until(lambda: key in worker.errors(), f"the worker logs {key}")
        self.assert_names(key, worker.errors())

    def restart_and_check(self, key, cost):
        workers = self.validator.attempt(self.validator.workers)
        responses = {rival.account: self.client.ask(rival.query) for rival in self.rivals}
        self.assertEqual([account for account in responses if responses[account].startswith(VOTED)], [], "second votes")
        for worker in workers:
            if not worker.line:
                self.assertGreater(worker.process.returncode, 0, worker.errors())
                self.assert_logs(key, worker)
        blocked = 1024 - sum(worker.line["shards"] for worker in workers if worker.line)
        self.assertLessEqual(blocked, 0 if cost == HISTORY else 64 * len(GROUPS[cost]), self.validator.logs())
        if blocked:
            self.assert_logs(key, workers[0])
        lost_history = False
        for account in ACCOUNTS:
            history = self.client.history(account)
            if not history.startswith(EXECUTED):
                self.assertIn(group_of(account), GROUPS[cost], (history, self.validator.logs()))
                if blocked:
                    self.assert_blocked(key, account, history, workers)
                    continue
                lost_history = True
                self.assert_logs(key, workers[0])
            elif account in self.paid:
                self.assertIn(self.paid[account].request, history)
            self.assertEqual(self.client.state(account), self.states[account])
            if account in responses:
                self.assertEqual(responses[account][:2], PENDING, responses[account])
            elif account in PAYERS:
                self.client.pay(account)
        self.assertEqual(bool(blocked) or lost_history, cost != NOTHING, "the damage must hit an object that is needed")

    def assert_blocked(self, key, account, response, workers):
        if response == MOVED and not all(worker.line for worker in workers):
            return  # its worker has refused to start
        if response == MOVED:  # an unreadable group has no owner, so the balancer refuses its queries
            balancer = self.validator.running.get("balancer") or self.validator.start(["balancer"])[0]
            self.client.addresses = [balancer.line["client"]]
            response = self.client.history(account)
            self.validator.route()
        self.assertEqual(response[:2], UNAVAILABLE)
        self.assert_names(key, str(response))
