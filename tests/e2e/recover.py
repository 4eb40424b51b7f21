"""`zef validator recover` on four validators. docs.py runs the runbook's ordinary path."""

import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import threading
import tomllib
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from ports import free_port
from support import alive, done, remove, wait_until, zef
from support import run as run_zef
from validator_setup import Case, contents, variables

OTHERS = ("beta", "gamma", "delta")
NETWORK = ("--genesis", "genesis.json", "--network", "network.json")
SECRET = ("--passphrase-file", "beta.passphrase")
WAITING = "waiting for a quorum"


def settings():
    return tomllib.loads(Path("alpha/zef.toml").read_text())


def pay(sender):
    done("wallet", "transfer", sender, (sender + 1) % 10, 1000, "--wallet", "wallet.sqlite", *NETWORK, *SECRET)


def adopt(proposal):
    for vote in (("approve", "--yes"), ("adopt",)):
        for name in OTHERS:
            done("epoch", *vote, proposal, "--config", f"{name}/zef.toml")


@contextlib.contextmanager
def payments():
    """Every payment must succeed."""
    stop = threading.Event()

    def keep_paying():
        count = 0
        while not stop.is_set():
            pay(count % 10)
            count += 1
        return count

    with ThreadPoolExecutor() as pool:
        paid = pool.submit(keep_paying)
        try:
            yield
        finally:
            stop.set()
        print(paid.result(), "payments during the recovery")


class Run:
    """One run of the command, from a shell that names the validator's configuration."""

    def __init__(self, flags, **environment):
        command = [zef, "validator", "recover", "alpha", *flags]
        env = variables(ZEF_CONFIG="alpha/zef.toml", **environment)
        with open("recover.out", "w") as output:
            self.process = subprocess.Popen(command, env=env, stdin=subprocess.DEVNULL, stdout=output, stderr=output)

    def output(self):
        return Path("recover.out").read_text()

    def reach(self, step):
        """Waits for a file to exist, or for a pattern in the output."""

        def reached():
            return step.exists() if isinstance(step, Path) else re.search(step, self.output())

        with contextlib.suppress(AssertionError):
            wait_until(lambda: self.process.poll() is not None or reached(), step)
        assert reached(), f"did not reach {step}:\n{self.output()}"
        return self

    def finish(self):
        self.reach("the validator is recovered")
        assert self.process.wait() == 0, self.output()
        return self.output()

    def kill(self):
        """Also waits for the run's validator, which the kernel kills."""
        pid = self.process.pid
        if self.process.poll() is not None:
            return
        os.kill(pid, signal.SIGSTOP)
        children = subprocess.run(["ps", "-o", "pid=", "--ppid", str(pid)], capture_output=True).stdout.split()
        self.process.kill()
        self.process.wait()
        wait_until(lambda: not any(alive(int(child)) for child in children), "the run's validator exits")


class Committee(Case):
    server_flags = ()

    def found_committee(self, *flags_of_alpha):
        names = ("alpha", *OTHERS)
        for name in names:
            self.init(name, *(flags_of_alpha if name == "alpha" else ()))
        funded = ("--accounts", 100, "--balance", 10**9, "--wallet", "wallet.sqlite", *SECRET)
        done("genesis", "create", *(f"{name}/descriptor.json" for name in names), "--out", "genesis.json", *funded)
        self.servers = {}
        for name in names:
            done("validator", "join", name, "--genesis", "genesis.json")
            self.publish(name, f"{name}-public")
            self.start(name)
        pay(0)
        done("wallet", "transfer", 50, 100, 10**6, "--wallet", "wallet.sqlite", *NETWORK, *SECRET)  # alpha's fees

    def start(self, name):
        self.servers[name] = self.serve("validator", "--config", f"{name}/zef.toml", *self.server_flags)

    def publish(self, name, directory):
        done("store", "publish", self.url(directory), "--config", f"{name}/zef.toml")

    def url(self, name):
        return f"file://{self.root}/{name}"

    def recover(self, *flags, **environment):
        run = Run(flags, **environment)
        self.addCleanup(run.kill)
        return run

    def assert_recovered(self, epoch):
        """With delta stopped, each payment needs the new key's vote."""
        key = f"alpha/{settings()['key']}"
        status = done("epoch", "status", *NETWORK, "--json").json
        own = status["validators"][0]
        self.assertEqual(
            (status["epoch"], own["key"], own["behind"]), (epoch, done("keys", "show", key).out.strip(), 0)
        )
        self.assertEqual(json.loads(done("validator", "init", "alpha").out)["public_key"], own["key"])
        self.servers["delta"].stop()
        for sender in (0, 50):
            pay(sender)
        fees = ("--wallet", "fees.sqlite", "--passphrase-file", settings()["passphrase-file"])
        done("wallet", "create", *fees, "--genesis", "genesis.json")
        done("wallet", "import", key, "--account", 100, *fees, *NETWORK)
        done("wallet", "transfer", 100, 0, 1000, *fees, *NETWORK)


class Killed(Committee):
    def test_it_finishes_although_it_is_killed_at_every_step_under_load(self):
        self.found_committee("--anchor", self.url("alpha/anchor"))
        self.servers["alpha"].kill()
        before = contents("alpha")
        command = ("validator", "recover", "alpha", "--store", self.url("new"))
        self.refused(2, "add --anchor", *command)
        self.refused(4, "old anchor", *command, "--anchor", self.url("alpha/anchor"))
        flags = ("--store", self.url("new"), "--anchor", self.url("new-anchor"))
        with payments():
            files = [Path("alpha.recovery-1.passphrase")]
            files += [Path("alpha/recovery-1", name) for name in ("validator.key", "progress.json")]
            files += [Path("new/id"), Path("new/newcomer"), Path("new-anchor/anchor/owners")]
            # A run may get further before its signal arrives. The next one then skips those steps.
            for step in (*files, "has the id", "names the new key", "serves at", f"caught up|{WAITING}", WAITING):
                self.recover(*flags).reach(step).kill()
            done("epoch", "approve", "alpha/recovery-1/proposal.json", "--yes", "--config", "beta/zef.toml")
            run = self.recover(*flags).reach(WAITING)
            self.assertEqual(len(json.loads(Path("alpha/recovery-1/proposal.json").read_text())["approved"]), 1)
            run.kill()
            adopt("alpha/recovery-1/proposal.json")
            for step in ("is in the committee", "have migrated|completed earlier", "owns the reward account"):
                self.recover(*flags).reach(step).kill()
            self.recover(*flags).finish()
        after = contents("alpha")
        self.assertEqual({path.name for path in before if before[path] != after[path]}, {"zef.toml", "descriptor.json"})
        self.assertEqual(after[Path("alpha/zef.before-recovery-1.toml")], before[Path("alpha/zef.toml")])
        self.assertEqual([path.name for path in Path("alpha").glob("recovery-*")], ["recovery-1"])
        self.publish("alpha", "new-public")
        self.start("alpha")
        self.assert_recovered(1)
        for name in ("alpha", "beta"):
            self.servers[name].stop()
        audit = run_zef("audit", "new-public", "beta-public", "--genesis", "genesis.json", "--offline")
        self.assertIn(audit.status, (0, 8), audit)  # 8: a slow shutdown has not published everything


class Mistakes(Committee):
    def test_mistakes_are_refused_and_a_second_loss_is_recovered(self):
        self.found_committee()
        command, new = ("validator", "recover", "alpha", "--store"), self.url("new")
        self.refused(4, "stop it first", *command, new)
        self.servers["alpha"].stop()
        remove("alpha/store")
        before = contents("alpha")
        self.refused(2, "name the directory of the validator", "validator", "recover", "other", "--store", new)
        for old in ("alpha/store", "alpha/../alpha/store/", "alpha/store/inside"):
            self.refused(4, "overlaps the validator's old store", *command, self.url(old))
        self.refused(4, "not empty", *command, self.url("beta/store"))
        self.refused(2, "--store", *command, "no-url")
        self.refused(2, "the address of beta", *command, new, "--address", f"127.0.0.1:{self.ports[1]}")
        old_key = ("--key", "alpha/validator.key", "--passphrase-file", "alpha.passphrase")
        self.refused(4, "needs a new key", *command, new, *old_key)
        self.servers["delta"].stop()
        self.refused(3, "needs a quorum", *command, new)
        self.start("delta")
        self.assertEqual((contents("alpha"), contents("new")), (before, {}))

        run = self.recover("--store", new).reach(WAITING)
        self.refused(4, ".lock", *command, new)
        run.kill()
        remove("new")
        self.refused(4, "no longer at", *command, new)
        self.refused(4, "recovery-1/abandoned", *command, self.url("second"))
        Path("alpha/recovery-1/abandoned").touch()
        run = self.recover("--store", self.url("second"), ZEF_STORE_ID=settings()["store-id"]).reach(WAITING)
        adopt("alpha/recovery-2/proposal.json")
        self.assertIn("ZEF_STORE_ID overrides", run.finish())
        self.assertNotIn("redirect the fees", run.output())
        publish = ("store", "publish", "--config", "alpha/zef.toml")
        self.refused(4, "the history of another key", *publish, self.url("alpha-public"))
        self.start("alpha")
        self.assert_recovered(1)


class Changes(Committee):
    def test_a_validator_with_a_signer_recovers_while_the_signer_is_stopped(self):
        self.found_committee()
        self.servers["alpha"].stop()
        done("validator", "init", "alpha", "--signer", f"127.0.0.1:{free_port()}")
        remove("alpha/store")
        run = self.recover("--store", self.url("new")).reach(WAITING)
        adopt("alpha/recovery-1/proposal.json")
        run.finish()
        self.serve("signer", "--config", "alpha/zef.toml")
        self.start("alpha")
        self.assert_recovered(1)

    def test_the_new_key_of_a_separate_signer_stays_out_of_the_workers_directory(self):
        self.found_committee()
        self.servers["alpha"].stop()
        done("validator", "init", "alpha", "--signer", f"127.0.0.1:{free_port()}")
        os.mkdir("signer")
        shutil.move("alpha/validator.key", "signer")
        shutil.move("alpha.passphrase", "signer/passphrase")
        config = Path("alpha/zef.toml")
        config.write_text(re.sub("(?m)^(key|passphrase-file) = .*\n", "", config.read_text()))
        remove("alpha/store")
        new, key = ("--store", self.url("new")), ("--key", "signer/new.key", "--passphrase-file", "signer/passphrase")
        self.refused(2, "zef keys create", "validator", "recover", "alpha", *new)
        done("keys", "create", *key[1:])
        self.refused(4, "the signer has that key", "validator", "recover", "alpha", *new, *key)
        run = self.recover(*new, *key, "--reward", "100").reach(WAITING)
        adopt("alpha/recovery-1/proposal.json")
        self.assertRegex(run.finish(), "(?s)keep the old key.*zef store publish.*give the signer the new key")
        self.recover(*new).finish()
        self.assertEqual(
            (settings().keys() & {"key", "passphrase-file"}, list(Path("alpha").rglob("validator.key"))), (set(), [])
        )
        old_key = ("--key", "signer/validator.key", *key[2:])
        self.refused(4, "belongs to the key", "signer", "--config", config, *old_key)
        self.serve("signer", "--config", config, *key)
        self.start("alpha")
        self.servers["delta"].stop()
        pay(1)

    def test_a_new_address_a_rival_proposal_a_lost_key_and_the_operators_own_servers(self):
        self.found_committee()
        self.servers["alpha"].stop()
        shutil.move("alpha/validator.key", "mislaid.key")
        address = f"127.0.0.1:{free_port()}"
        flags = ("--store", self.url("new"), "--address", address)
        for reward in ((), ("--reward", 100)):
            self.refused(4, "fees would be lost", "validator", "recover", "alpha", *flags, *reward)
        self.assertFalse(Path("alpha/recovery-1").exists())
        run = self.recover(*flags, "--reward", "5").reach(WAITING)
        done("epoch", "draft", "--out", "fees.json", "--fees-by", 10, *NETWORK)
        adopt("fees.json")
        run.reach("for epoch 2")
        adopt("alpha/recovery-1/proposal.json")
        self.assertIn("keep the old key, which still owns the reward account 100", run.finish())
        self.assertRegex(run.output(), "the reward account 5 belongs to the key .* 'zef epoch propose --reward'")
        self.assertEqual(settings()["validator"]["listen"], address)
        self.start("alpha")
        self.assertRegex(
            done("epoch", "sweep", *NETWORK).out, "if it still runs with the key .* keep that key.* account 100"
        )
        self.servers["alpha"].stop()

        shutil.move("mislaid.key", "alpha/validator.key")
        config = Path("alpha/zef.toml")
        config.write_text(config.read_text().replace(f'listen = "{address}"', "", 1))  # only [balancer] has it
        self.recover("--store", self.url("second")).reach(WAITING).kill()
        elsewhere = f"127.0.0.1:{free_port()}"
        run = self.recover("--store", self.url("second"), ZEF_VALIDATOR_LISTEN=elsewhere).reach("freed its ports")
        self.serve("gateway", "--config", config, "--listen", elsewhere)
        for role in (("worker", "--name", "w0"), ("worker", "--name", "w1"), ("balancer",), ("controller",)):
            self.serve(*role, "--config", config)
        run.reach(WAITING)
        adopt("alpha/recovery-2/proposal.json")
        run.finish()
        self.assert_recovered(3)


class Unswept(Committee):
    """The store is lost before the sweep of epoch 1, while account 3 is locked into a swap of epoch 0."""

    server_flags = ("--no-healing",)

    def setUp(self):
        super().setUp()
        self.found_committee()
        wallet = ("--wallet", "wallet.sqlite", *NETWORK, *SECRET)
        done("wallet", "swap", "propose", 3, 5, *wallet)
        done("wallet", "swap", "accept", "3/0", "--account", 3, "--no-wait", "--yes", *wallet)
        done("epoch", "draft", "--out", "fees.json", "--fees-by", 10, *NETWORK)
        adopt("fees.json")
        self.servers["alpha"].kill()
        remove("alpha/store")

    def assert_finishes(self, run):
        run.reach("for epoch 2")
        adopt("alpha/recovery-1/proposal.json")
        self.assertNotIn("--leave-behind", run.finish())
        done("wallet", "swap", "abort", "3/0", "--wallet", "wallet.sqlite", *NETWORK, *SECRET)
        pay(3)

    def test_the_old_key_ends_the_swap(self):
        self.assert_finishes(self.recover("--store", self.url("new")))

    def test_without_the_old_key_it_waits_for_another_operators_sweep(self):
        os.remove("alpha/validator.key")
        run = self.recover("--store", self.url("new"), "--reward", "101")
        run.reach("ask another operator to run 'zef epoch sweep'")
        run_zef("epoch", "sweep", "--config", "beta/zef.toml")  # its status depends on the unseated validator
        self.assert_finishes(run)


if __name__ == "__main__":
    unittest.main()
