"""A validator is updated while people pay: its processes are replaced one after the other, as docs/operate/upgrading.md says, by
those of this release. In `Update`, $ZEF_EARLIER is the program of the release that served before (`make update`). `Restart`
takes the same steps with this program alone, so it shows nothing about compatibility.

The processes are started as deploy/systemd does it. Workers of both releases serve side by side, and each takes over
what the other has saved. Finally `zef store upgrade` runs under load, which must disturb nothing, and each worker
crashes. `EarlierClients` runs the earlier wallet and auditor against this release.
"""
import contextlib
import filecmp
import json
import os
import re
import signal
import subprocess
import threading
import unittest

from relay import SUBMIT_ATTEMPT, SUBMIT_RELEASE, deliver, first_held, validators_of
from stored_objects import assert_intact, format_of
from support import Network, done, pin, remove, run, temporary_folder, wait_until, zef


class Validator:
    """One that makes up a whole network, with a wallet."""

    def __init__(self, folder, earlier):
        self.folder = folder
        self.earlier_program = earlier
        self.payer = earlier  # wallets are upgraded last
        self.processes = {}
        self.store = os.path.join(folder, "store")
        store = "file://" + self.store
        file = lambda name: os.path.join(folder, name)
        with open(os.open(file("passphrase"), os.O_CREAT | os.O_WRONLY, 0o600), "w") as passphrase:
            passphrase.write("open sesame\n")
        secret = ["--passphrase-file", file("passphrase")]
        self.earlier("genesis", "create", "--out", file("genesis.json"), "--validators", "1", "--keys-dir", file("keys"),
                     "--accounts", "2", "--wallet", file("wallet.sqlite"), *secret)
        network = done("genesis", "check", file("genesis.json"), "--json").json["network"]
        self.earlier("keys", "certificates", file("tls"), "--workers", "2")
        confirmed = ["--key-is-unused"] if earlier == zef else []
        self.earlier("store", "init", *confirmed, "--genesis", file("genesis.json"), "--validator", "0", "--workers", "2",
                     "--store", store)
        self.access = ["--store", store, "--tls", file("tls")]
        worker = ["--genesis", file("genesis.json"), "--key", file("keys/" + os.listdir(file("keys"))[0]), *secret,
                  *self.access, *pin(store)]
        self.commands = {"w0": ["worker", "--name", "w0", *worker], "w1": ["worker", "--name", "w1", *worker],
                         "controller": ["controller", "--workers-min", "2", "--workers-max", "2", *self.access],
                         "balancer": ["balancer", "--listen", "127.0.0.1:0", "--store", store]}
        for name in ("w0", "w1", "balancer"):
            self.start(name, earlier)
        wait_until(lambda: self.shards() == {"w0": 512, "w1": 512}, "both workers serve")
        self.start("controller", earlier)  # any sooner, it would give the shards of a worker that starts late to the other
        port = wait_until(lambda: re.search(r"127\.0\.0\.1:(\d+)", self.log("balancer")), "the balancer listens")[1]
        self.commands["balancer"][2] = f"127.0.0.1:{port}"  # for whoever comes next
        with open(file("network.json"), "w") as out:
            json.dump({"network": network, "validators": [
                {"index": 0, "name": "validator-0", "address": f"127.0.0.1:{port}"}]}, out)

    def earlier(self, *arguments):
        subprocess.run([self.earlier_program, *arguments], check=True, capture_output=True, stdin=subprocess.DEVNULL)

    def log(self, name):
        with open(os.path.join(self.folder, name + ".log")) as log:
            return log.read()

    def start(self, name, program):
        with open(os.path.join(self.folder, name + ".log"), "ab") as log:
            self.processes[name] = subprocess.Popen([program, *self.commands[name]], stdin=subprocess.DEVNULL, stdout=log,
                                                    stderr=log)

    def end(self, name, how=signal.SIGTERM):
        process = self.processes.pop(name)
        process.send_signal(how)
        return process.wait(90)

    def close(self):
        for name in list(self.processes):
            self.end(name, signal.SIGKILL)

    def shards(self):
        """How many each worker serves."""
        outcome = run("status", "--json", *self.access)
        if outcome.status != 0:
            return {}
        return {worker["name"]: worker["shards"] for worker in outcome.json["workers"] if worker["state"] == "serves"}

    def pay(self):
        return subprocess.run([self.payer, "wallet", "transfer", "0", "1", "1", "--dir", self.folder],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=90)


class Restart(unittest.TestCase):
    def first_program(self):
        print("restarting the same program; `make update` replaces a release", flush=True)
        return zef

    def setUp(self):
        folder = temporary_folder()
        self.addCleanup(remove, folder)
        self.validator = Validator(folder, self.first_program())
        self.addCleanup(self.validator.close)
        self.paid = 0

    @contextlib.contextmanager
    def load(self):
        """Pays during the block and three times after it. No payment may fail."""
        stop = threading.Event()
        failures = []

        def keep_paying():
            while not stop.is_set():
                outcome = self.validator.pay()
                if outcome.returncode == 0:
                    self.paid += 1
                else:
                    failures.append(outcome)

        payer = threading.Thread(target=keep_paying)
        payer.start()
        try:
            yield
            paid = self.paid
            wait_until(lambda: self.paid > paid + 2 or failures, "payments go on")
        finally:
            stop.set()
            payer.join()
        self.assertEqual(failures, [])

    def replace(self, name):
        """By this release, under load."""
        with self.load():
            self.assertEqual(self.validator.end(name), 0, name)
            self.validator.start(name, zef)
            wait_until(lambda: self.validator.shards().get("w0", 0) > 0 and self.validator.shards().get("w1", 0) > 0,
                       f"both workers serve after {name} was replaced")

    def upgrade_and_fail_over(self):
        validator = self.validator
        with self.load():
            paid = self.paid
            wait_until(lambda: self.paid > paid, "the load has started")
            done("store", "upgrade", *validator.access[:2])
        self.assertEqual(format_of(validator.store), 6)
        validator.payer = zef
        with self.load():
            validator.end("w0", signal.SIGKILL)
            wait_until(lambda: validator.shards() == {"w1": 1024}, "w1 takes over")
            validator.start("w0", zef)
            wait_until(lambda: validator.shards().get("w0", 0) > 0, "shards move")
            validator.end("w1", signal.SIGKILL)
            wait_until(lambda: validator.shards() == {"w0": 1024}, "w0 takes over")
        assert_intact(*validator.access)

    def test_processes_are_replaced_one_by_one(self):
        validator = self.validator
        self.replace("w1")
        self.replace("balancer")
        # Each takes over from the other release: the controller gives what a dead worker had to the one that is left.
        validator.end("w1", signal.SIGKILL)
        wait_until(lambda: validator.shards() == {"w0": 1024}, "the worker of the earlier release serves everything")
        self.paid += validator.pay().returncode == 0
        validator.start("w1", zef)
        wait_until(lambda: validator.shards().get("w1", 0) > 0, "the worker of this release gets its share back")
        validator.end("w0", signal.SIGKILL)
        wait_until(lambda: validator.shards() == {"w1": 1024}, "the worker of this release serves everything")
        self.paid += validator.pay().returncode == 0
        validator.start("w0", zef)
        wait_until(lambda: validator.shards().get("w0", 0) > 0, "all workers are of this release")
        self.replace("controller")
        self.replace("w0")
        self.upgrade_and_fail_over()
        shown = done("wallet", "show", "1", "--dir", validator.folder, "--json").json["accounts"][0]
        self.assertEqual(int(shown["balance"]), 1_000_000_000 + self.paid)
        self.assertGreater(self.paid, 10)


class Update(Restart):
    def first_program(self):
        earlier = os.environ["ZEF_EARLIER"]
        self.assertFalse(filecmp.cmp(earlier, zef, shallow=False), "$ZEF_EARLIER is the same program")
        print(f"replacing {earlier} with {zef}", flush=True)
        return earlier


class EarlierClients(unittest.TestCase):
    def test_they_pay_after_an_epoch_change_and_audit_a_contended_history(self):
        folder = temporary_folder()
        self.addCleanup(remove, folder)
        net = Network(folder, "--workers", 1, "--accounts", 4, "--public")
        self.addCleanup(net.kill)
        files, validators = ("--dir", net.dir), validators_of(f"{net.dir}/network.json")

        def earlier(*words):
            command = [os.environ["ZEF_EARLIER"], *map(str, words)]
            return subprocess.run(command, capture_output=True, text=True, check=False)

        # One payment is certified in a later round, and one by the next committee, which inherits its lock.
        for account, query in ((0, SUBMIT_ATTEMPT), (1, SUBMIT_RELEASE)):
            payment = ("wallet", "transfer", account, 3, 10, *files)
            frame = first_held(f"{net.dir}/network.json", payment, lambda variant, query=query: variant == query)
            for address in validators[:2]:
                wait_until(lambda frame=frame, address=address: deliver(frame, address) != 0, "the validator votes")
        done("wallet", "transfer", 0, 3, 100, *files)
        done("epoch", "draft", *files, "--out", f"{folder}/draft", "--fees-by", 2)
        done("epoch", "approve", f"{folder}/draft", "--yes", *files)
        done("epoch", "adopt", f"{folder}/draft", *files)
        done("epoch", "sweep", *files)

        wallet = ("--wallet", f"{folder}/earlier", *files)
        with open(os.open(f"{folder}/phrase", os.O_WRONLY | os.O_CREAT, 0o600), "w", encoding="utf-8") as file:
            file.write(done("wallet", "phrase", *files, "--json").json["phrase"])
        for words in (("restore", "--phrase-file", f"{folder}/phrase"), ("transfer", 1, 3, 1000)):
            outcome = earlier("wallet", *words, *wallet)
            self.assertEqual(outcome.returncode, 0, outcome)
        wait_until(lambda: net.balance("3") == 10**9 + 1110, "the three payments arrive")
        wait_until(lambda: run("audit", *files, "--through", "newest").status == 0, "the history is published")
        audit = earlier("audit", *files)
        self.assertEqual(audit.returncode, 0, audit)


if __name__ == "__main__":
    unittest.main()
