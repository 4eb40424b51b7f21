"""Audits of honest validators under load end with status 0: through a failover, an epoch change, a key replacement and
a rest.

Environment: RATE (payments per second), AUDITS (in all phases together), PERIOD (seconds between publications) and
ZEF_STEADY_LOAD (the program of steady_load.cpp; by default in the build directory of $ZEF).
"""
import collections
import concurrent.futures
import json
import os
import pathlib
import subprocess
import time
import unittest

from support import Server, done, patience, pin, remove, run, temporary_folder, wait_until, zef

rate = int(os.environ.get("RATE", 10))
audits = int(os.environ.get("AUDITS", 20))
period = int(os.environ.get("PERIOD", 5))
steady_load = os.environ.get("ZEF_STEADY_LOAD", pathlib.Path(zef).resolve().parent / "tests/e2e/zef_steady_load")
phases = ["steady", "failover", "epoch change", "key replacement", "rest"]


class Validator:
    """Three publishing workers, a balancer and a controller. Nothing restarts a process."""

    def __init__(self, test, directory, index, address, *newcomer):
        self.test, self.dir, self.public = test, directory, directory / "public"
        self.store = ["--store", f"file://{directory}/store"]
        tls = ["--tls", directory / "certificates"]
        self.worker_flags = [*test.genesis, *test.secret, *tls, *newcomer, "--key", directory / "key"]
        self.worker_flags += ["--publish-every-ms", period * 1000]
        network = ["--network", test.dir / "network.json"] if newcomer else []
        done("keys", "certificates", tls[1], "--workers", 3)
        done(
            "store",
            "init",
            "--key-is-unused",
            *test.genesis,
            *self.store,
            "--validator",
            index,
            "--workers",
            3,
            *newcomer,
            *network,
        )
        done("store", "publish", *self.store, f"file://{self.public}")
        self.store += pin(self.store[1])
        (directory / "store-id").write_text(self.store[-1])  # where commands with --dir find it
        self.workers = [self.start_worker(f"w{i}") for i in range(3)]
        self.address = self.start("balancer", "--listen", address).line["client"]
        self.controller = self.start("controller", *tls, "--workers-min", 3, "--workers-max", 3)

    def start(self, role, *flags):
        server = Server(role, *self.store, *flags, err=self.dir / f"{role}.log")
        self.test.addCleanup(server.kill)
        server.ready()
        return server

    def start_worker(self, name):
        return self.start("worker", "--name", name, *self.worker_flags)

    def heads(self):
        return sum(len(files) for _, _, files in os.walk(self.public / "certified/heads"))


class BusyAudit(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(temporary_folder())
        self.addCleanup(remove, self.root)
        self.dir = self.root / "net"
        subprocess.run([steady_load, "create", self.dir, str(max(32, rate))], check=True)
        self.genesis = ["--genesis", self.dir / "genesis.json"]
        self.secret = ["--passphrase-file", self.dir / "passphrase"]
        seats = json.loads((self.dir / "network.json").read_text())["validators"]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            started = pool.map(lambda it: Validator(self, self.dir / it["name"], it["index"], it["address"]), seats)
            self.validators = list(started)
        self.outcomes = []

    def audit(self, validators, *flags):
        return run("audit", *(it.public for it in validators), *self.genesis, "--offline", "--json", *flags)

    def audit_during(self, phase, event):
        """Runs the phase's share of the audits over 1.5 periods, beside the event. Every second audit resumes."""
        count = len(range(phases.index(phase), audits, len(phases)))
        began = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            happening = pool.submit(event)
            for i in range(1, count + 1):
                if i == count:
                    happening.result()
                time.sleep(max(0, began + 1.5 * period * i / count - time.monotonic()))
                resume = ["--resume", self.root / "audit.state"] if len(self.outcomes) % 2 else []
                self.outcomes.append((phase, self.audit(self.validators, *resume)))
            happening.result()

    def epoch(self, *words):
        return done("epoch", *words, "--dir", self.dir)

    def propose(self, name, *changes):
        self.epoch("draft", "--out", self.root / name, *changes)
        self.epoch("approve", self.root / name, "--yes")
        return self.root / name

    def adopt(self, proposal):
        self.epoch("adopt", proposal)
        wait_until(lambda: run("epoch", "sweep", "--dir", self.dir).status == 0, "all accounts enter the epoch")

    def fail_over(self):
        self.validators[1].workers[0].kill()
        done("net", "wait", "--dir", self.dir)
        self.validators[1].workers[0] = self.validators[1].start_worker("w0")

    def replace_key(self):
        directory = self.root / "successor"
        directory.mkdir()
        done("keys", "create", directory / "key", *self.secret)
        new = Validator(self, directory, 3, "127.0.0.1:0", "--newcomer")
        seat = f"validator-3={directory}/key@{new.address}"
        proposal = self.propose("key.json", "--replace", seat, "--rename", "validator-3=successor")
        done("validator", "catch-up", proposal, "--dir", self.dir)
        wait_until(lambda: new.heads() >= 3, "the newcomer publishes")
        self.before_adoption = self.audit([new])
        self.adopt(proposal)
        wait_until(lambda: any(new.public.glob(f"certified/epochs/**/{2:016x}")), "the successor publishes its epoch")
        self.validators.append(new)

    def rest(self):
        self.load.terminate()
        self.paid = json.loads(self.load.communicate(timeout=patience)[0])
        stopping = self.validators[0]
        for server in [stopping.controller, *stopping.workers]:
            self.assertEqual(server.stop(), 0, server.errors())

    def report(self):
        paid, failed, seconds = (self.paid[key] for key in ("paid", "failed", "seconds"))
        print(f"{paid} payments in {seconds:.0f} s: {paid / seconds:.1f} per second of {rate} wanted; {failed} failed")
        if failed:
            print(*(line for line in (self.root / "load.log").read_text().splitlines() if "failed payment" in line))
        for phase in [*phases, "all"]:
            outcomes = [outcome for name, outcome in self.outcomes if phase in (name, "all")]
            statuses = collections.Counter(it.status for it in outcomes)
            ages = collections.Counter(one.get("age") for it in outcomes for one in it.json.get("validators", []))
            print(f"{phase}: statuses {dict(statuses)}, ages {dict(sorted(ages.items(), key=str))}")
        print(f"the newcomer before its adoption: status {self.before_adoption.status}", flush=True)

    def test_every_audit_proves_a_recent_head(self):
        wait_until(lambda: self.audit(self.validators).status == 0, "all shards are published")
        with open(self.root / "load.log", "wb") as log:
            self.load = subprocess.Popen([steady_load, "pay", self.dir, str(rate)], stdout=subprocess.PIPE, stderr=log)
        self.addCleanup(self.load.wait)
        self.addCleanup(self.load.kill)
        wait_until(lambda: all(it.heads() > 3 for it in self.validators), "payments are published")
        self.audit_during("steady", lambda: None)
        self.audit_during("failover", self.fail_over)
        self.audit_during("epoch change", lambda: self.adopt(self.propose("fees.json", "--fees-by", 10)))
        self.audit_during("key replacement", self.replace_key)
        self.audit_during("rest", self.rest)
        self.report()

        self.assertEqual(self.before_adoption.status, 8, self.before_adoption)
        for phase, outcome in self.outcomes:
            # A request from before the change of keys counts only once a second member has published it.
            gaps = [gap for it in outcome.json["validators"] for gap in it["gaps"]]
            waits = phase == "key replacement" and gaps and all("retired keys may have forged" in it for it in gaps)
            self.assertEqual(outcome.status, 8 if waits else 0, f"{phase}: {outcome}")
            self.assertTrue(waits or outcome.json["quorum"], f"{phase}: {outcome}")
            self.assertLessEqual(max(it["age"] for it in outcome.json["validators"]), 4, outcome)

        def settled():
            outcome = self.audit(self.validators)
            self.assertEqual(outcome.status, 0, outcome)
            sources = outcome.json["validators"]
            return all(it["proven_head"] == it["newest_head"] for it in sources) and sources

        sources = wait_until(settled, "the last heads prove themselves")
        self.assertEqual([it["retired"] for it in sources], [False, False, False, True, False])
        self.assertEqual(len({it["key"] for it in sources}), 5)
        self.assertGreaterEqual(sources[0]["requests"] + sources[0]["behind"], self.paid["paid"])


if __name__ == "__main__":
    unittest.main()
