"""Validators are replaced and fees rise while people pay (docs/operate/reconfiguration.md): nobody who pays notices, the old validators stop,
and their keys are worth nothing. A validator whose store was lost comes back with a new key by the same steps."""
import os
import shutil
import threading
import time
import unittest

from support import Network, Server, done, pin, remove, run, temporary_folder, wait_until


class Newcomer:
    """A validator of its own, made by the steps of the operators' guide."""

    def __init__(self, net, folder, place, publishes=False):
        self.folder = os.path.join(folder, f"newcomer-{time.monotonic_ns()}")
        os.mkdir(self.folder)
        file = lambda name: os.path.join(self.folder, name)
        secret = ["--passphrase-file", os.path.join(net.dir, "passphrase")]
        genesis = ["--genesis", os.path.join(net.dir, "genesis.json")]
        self.key = file("key")
        self.store = f"file://{file('store')}"
        done("keys", "create", self.key, *secret)
        done("keys", "certificates", file("tls"), "--workers", "2")
        done("store", "init", *genesis, "--validator", place, "--workers", "2", "--newcomer", "--store", self.store,
             "--network", os.path.join(net.dir, "network.json"))
        self.public = file("public")
        if publishes:
            done("store", "publish", f"file://{self.public}", "--store", self.store)
        self.vote = [*genesis, *secret, "--store", self.store, *pin(self.store), "--key", self.key]
        self.servers = [
            Server("worker", "--name", name, *self.vote, "--publish-every-ms", "2000", "--tls",
                   file("tls"), "--newcomer", "--fee-period-ms", "200", err=file(name + ".log")) for name in ("w0", "w1")]
        for server in self.servers:
            server.ready()
        self.address = "127.0.0.1:0"
        self.open()

    def open(self):
        """Lets clients in, where they found it before."""
        self.balancer = Server("balancer", "--listen", self.address, "--store", self.store,
                               err=os.path.join(self.folder, "balancer.log"))
        self.servers.append(self.balancer)
        self.address = self.balancer.ready()["client"]

    def kill(self):
        for server in self.servers:
            server.kill()


class Payer(threading.Thread):
    """Pays without a pause, as people do who have heard nothing of epochs."""

    def __init__(self, net):
        super().__init__()
        self.net, self.stopped, self.paid, self.errors, self.longest = net, False, 0, [], 0.0

    def run(self):
        while not self.stopped:
            began = time.monotonic()
            outcome = self.net.wallet("transfer", str(self.paid % 3), "5:1")
            self.longest = max(self.longest, time.monotonic() - began)
            if outcome.status == 0:
                self.paid += 1
            else:
                self.errors.append(str(outcome))

    def more(self):
        before = self.paid
        wait_until(lambda: self.paid > before + 3 or self.errors, "payments go on")

    def end(self):
        self.stopped = True
        self.join()


class Epochs(unittest.TestCase):
    def setUp(self):
        self.folder = temporary_folder()
        self.addCleanup(remove, self.folder)
        self.net = Network(self.folder, "--accounts", "8", "--workers", "2", "--fee-period-ms", "200", "--public")
        self.addCleanup(self.net.kill)

    def newcomer(self, place, **options):
        made = Newcomer(self.net, self.folder, place, **options)
        self.addCleanup(made.kill)
        return made

    def draft(self, *changes):
        proposal = os.path.join(self.folder, f"next-{time.monotonic_ns()}.json")
        return proposal, done("epoch", "draft", "--dir", self.net.dir, "--out", proposal, *changes).out

    def awaited(self, proposal):
        """Validators that are not ready for it, and why."""
        outcome = run("epoch", "ready", proposal, "--dir", self.net.dir, "--json")
        awaited = {one["name"]: one["trouble"] for one in outcome.json["validators"] if not one["ready"]}
        self.assertEqual((outcome.status, outcome.json["ready"]), (3, False) if awaited else (0, True), outcome)
        return awaited

    def change(self, *changes, votes=None, follow=0):
        proposal, told = self.draft(*changes)
        if follow:
            self.assertIn("still catching up", done("epoch", "ready", proposal, "--dir", self.net.dir).out)
            level = done("validator", "catch-up", proposal, "--dir", self.net.dir, "--json").json
            self.assertEqual([(one["compared"], one["brought"], one["left"]) for one in level["newcomers"]],
                             [(12, 3, [])] * follow)
        self.assertEqual(self.awaited(proposal), {})
        for vote in votes or [["--dir", self.net.dir]]:
            done("epoch", "approve", proposal, "--yes", *vote)
        for vote in votes or [["--dir", self.net.dir]]:
            decided = done("epoch", "adopt", proposal, *vote)
        if votes:
            done("epoch", "announce", proposal, "--dir", self.net.dir)
        else:
            self.assertIn("is decided", decided.out)
        return told

    def sweep(self):
        report = wait_until(lambda: (swept := run("epoch", "sweep", "--dir", self.net.dir, "--json")).status == 0 and swept,
                            "all accounts move").json
        self.assertEqual((report["left"], report["silent"]), ([], []))

    def status(self):
        return done("epoch", "status", "--dir", self.net.dir, "--json").json

    def test_a_proposal_waits_until_its_validators_are_ready(self):
        newcomer, misplaced = self.newcomer(3), self.newcomer(1)
        newcomer.balancer.kill()
        proposal, _ = self.draft("--replace", f"validator-3={newcomer.key}@{newcomer.address}")
        awaited = self.awaited(proposal)
        self.assertEqual(list(awaited), ["validator-3"])
        self.assertIn("does not respond", awaited["validator-3"])
        self.assertIn("wait for validator-3", run("epoch", "ready", proposal, "--dir", self.net.dir).out)
        absent = run("validator", "catch-up", proposal, "--dir", self.net.dir)
        self.assertEqual(absent.status, 3, absent)
        self.assertIn("validator-3 does not respond", absent.err)
        newcomer.open()
        self.assertEqual(self.awaited(proposal), {})

        proposal, _ = self.draft("--replace", f"validator-0={newcomer.key}@{misplaced.address}", "--replace",
                                 f"validator-3={misplaced.key}@{newcomer.address}")
        awaited = self.awaited(proposal)
        self.assertIn("uses the store of validator index 1", awaited["validator-0"])
        self.assertIn("signs with a different key", awaited["validator-3"])
        done("epoch", "approve", proposal, "--yes", "--dir", self.net.dir)
        refused = run("epoch", "adopt", proposal, "--dir", self.net.dir)
        self.assertEqual(refused.status, 3, refused)
        self.assertIn("no quorum of epoch 1's committee is ready", refused.err)
        self.assertIn(f"validator-3 at {newcomer.address} is not ready", refused.err)
        self.assertEqual(self.status()["epoch"], 0)
        self.assertIn("adopted; next", done("epoch", "adopt", proposal, *self.vote_of(2), "--force").out)

        nothing = run("epoch", "draft", "--dir", self.net.dir, "--out", proposal + ".2", "--fees-by", "0.01")
        self.assertEqual(nothing.status, 2, nothing)
        self.assertIn("changes nothing", nothing.err)

    def test_validators_are_replaced_and_fees_rise_while_people_pay(self):
        number = self.net.wallet("transfer", "0", "6:1", "--json").json["sequence_number"]
        receipt = os.path.join(self.folder, "receipt.json")
        self.assertEqual(self.net.wallet("receipt", "0", number, "--out", receipt).status, 0)
        payer = Payer(self.net)
        payer.start()
        self.addCleanup(payer.end)
        payer.more()
        third = self.newcomer(3)
        told = self.change("--replace", f"validator-3={third.key}@{third.address}", "--fees-by", "10")
        self.assertIn("validator-3 signs with the new key", told)
        self.assertIn("a payment costs its sender 1162 instead of 1058 (+9.8 %)", told)
        payer.more()
        self.sweep()
        self.assertEqual([one["behind"] for one in self.status()["validators"]], [0] * 4)

        first, second = self.newcomer(0), self.newcomer(1)
        self.change("--replace", f"validator-0={first.key}@{first.address}", "--replace",
                    f"validator-1={second.key}@{second.address}", follow=2)
        payer.more()
        self.sweep()
        payer.end()
        self.assertEqual(payer.errors, [])
        print(f"{payer.paid} payments, the longest took {payer.longest:.2f} s")

        # The keys of those that were replaced are worth nothing.
        self.assertEqual(self.status()["epoch"], 2)
        proposal = os.path.join(self.folder, "forged.json")
        done("epoch", "draft", "--dir", self.net.dir, "--out", proposal, "--fees-by", "-50")
        refused = run("epoch", "approve", proposal, "--yes", *self.vote_of(3), "--network",
                      os.path.join(self.net.dir, "network.json"))
        self.assertEqual(refused.status, 4, refused)
        self.assertIn("has no vote in epoch 2", refused.err)

        # One loses its store, and comes back.
        third.kill()
        shutil.rmtree(os.path.join(third.folder, "store"))
        back = self.newcomer(3, publishes=True)
        self.assertEqual(run("validator", "catch-up", "--dir", self.net.dir, "--to", back.address).status, 2)
        early = os.path.join(self.folder, "early.json")
        done("epoch", "draft", "--dir", self.net.dir, "--out", early, f"--replace=validator-3={back.key}@{back.address}")
        # With certificates of keys that have left.
        source = os.path.join(self.net.dir, "validator-2", "public")
        done("validator", "catch-up", early, "--dir", self.net.dir, "--from", source)
        self.assertIn("valid: account 0", done("wallet", "verify", receipt, "--dir", self.net.dir).out)
        self.change("--replace", f"validator-3={back.key}@{back.address}",
                    votes=[first.vote, second.vote, self.vote_of(2)])
        self.sweep()

        # What is public follows from the genesis, certificates of all committees included.
        wait_until(lambda: self.published("epochs") >= 3, "the newest epoch is public")
        alone = run("audit", "--dir", self.net.dir, "--json")  # only one of these sources is still a member
        self.assertEqual((alone.status, alone.json["unconfirmed_requests"] > 0), (8, True), alone)
        with_second_member = ("audit", "--dir", self.net.dir, back.public)
        audit = wait_until(lambda: (it := run(*with_second_member)).status != 8 and it, "the audit is complete")
        self.assertEqual(audit.status, 0, audit)

        received = self.net.balance("5")
        self.assertEqual(received, 1_000_000_000 + payer.paid)
        self.net.kill()  # the three newcomers are a quorum
        payment = ("transfer", "0", "5:1", "--reference", "last", "--wait", "certificate", "--json")
        number = self.net.wallet(*payment).json["sequence_number"]
        self.assertEqual(self.net.balance("5"), received + 1)

        os.remove(os.path.join(self.net.dir, "network.json.epochs"))
        self.assertIn("run 'zef wallet sync'", self.net.wallet("receipt", "0", number).err)
        self.assertEqual(self.net.wallet(*payment).json["sequence_number"], number)

    def test_a_receipt_by_keys_that_have_left_proves_nothing(self):
        # The same keys run a second network, in which something is paid that never was in the first.
        self.net.stop()
        twin = os.path.join(self.folder, "twin")
        os.mkdir(twin)
        shutil.copytree(self.net.dir, os.path.join(twin, os.path.basename(self.net.dir)))
        forger = Network(twin)
        self.addCleanup(forger.kill)
        receipt = os.path.join(self.folder, "forged.json")
        self.assertEqual(forger.wallet("transfer", "0", "1:1000").status, 0)
        self.assertEqual(forger.wallet("receipt", "0", "0", "--out", receipt).status, 0)
        forger.stop()

        self.net = Network(self.folder)
        self.addCleanup(self.net.kill)
        first, second = self.newcomer(0), self.newcomer(1)
        self.change("--replace", f"validator-0={first.key}@{first.address}", "--replace",
                    f"validator-1={second.key}@{second.address}")
        self.sweep()
        asked = run("wallet", "verify", receipt, "--dir", self.net.dir, "--json")
        self.assertEqual((asked.status, asked.json["error"]), (1, "proves_nothing"), asked)
        self.assertIn("retired committee", asked.err)
        genesis = os.path.join(self.net.dir, "genesis.json")
        self.assertEqual(run("wallet", "verify", receipt, "--genesis", genesis).status, 1)
        self.assertEqual(run("wallet", "verify", receipt, "--genesis", genesis, "--offline").status, 1)
        alone = ("wallet", "verify", receipt, "--genesis", shutil.copy(genesis, twin))
        self.assertEqual(run(*alone).status, 2)
        self.assertIs(done(*alone, "--offline", "--json").json["validators_asked"], False)
        self.net.stop()
        self.assertEqual(run("wallet", "verify", receipt, "--dir", self.net.dir).status, 3)
        self.assertEqual(run("audit", os.path.join(self.net.dir, "validator-2"), "--genesis", genesis).status, 3)
        for command in ("status", "announce"):
            self.assertEqual(run("epoch", command, "--dir", self.net.dir).status, 3)

    def published(self, kind):
        folder = os.path.join(self.net.dir, "validator-2", "public", "certified", kind)
        return sum(len(files) for _, _, files in os.walk(folder))

    def vote_of(self, place):
        """Of a validator that the network began with."""
        file = lambda *names: os.path.join(self.net.dir, *names)
        validator = f"validator-{place}"
        store = f"file://{file(validator, 'store')}"
        return ["--genesis", file("genesis.json"), "--store", store, *pin(store), "--key",
                file(validator, "key"), "--passphrase-file", file("passphrase")]


if __name__ == "__main__":
    unittest.main()
