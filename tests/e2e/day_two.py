"""Operating a network of `zef validator` processes, each with the directory and configuration of the first guide."""

import os
import resource
import shutil
import signal
import socket
import unittest
import urllib.request
from pathlib import Path

from ports import free_port
from support import done, run, wait_until
from validator_setup import Case, contents, variables

WALLET = ("--wallet", "wallet.sqlite", "--passphrase-file", "alpha.passphrase")


def config(name):
    return "--config", f"{name}/zef.toml"


def page(url):
    with urllib.request.urlopen(url) as response:
        return response.read().decode()


class Operators(Case):
    def found_all(self, *names):
        for name in names:
            self.init(name)
        descriptors = [f"{name}/descriptor.json" for name in names]
        done("genesis", "create", *descriptors, "--out", "genesis.json", "--accounts", 2, "--balance", 10**6, *WALLET)
        for name in names:
            done("validator", "join", name, "--genesis", "genesis.json")

    def start(self, name, *flags, **options):
        return self.serve("validator", *config(name), *flags, **options)

    def pay(self, **options):
        done(
            "wallet", "transfer", 0, 1, 5, *WALLET, "--genesis", "genesis.json", "--network", "network.json", **options
        )

    def new_address(self):
        self.ports.append(free_port())
        return f"127.0.0.1:{self.ports[-1]}"


class Committee(Operators):
    def setUp(self):
        super().setUp()
        names = ("alpha", "beta", "gamma", "delta")
        self.found_all(*names)
        self.servers = {name: self.start(name) for name in names}

    def change_fees(self, epoch, *voters):
        proposal = f"{epoch}.json"
        done("epoch", "draft", "--out", proposal, "--fees-by", 10, *config("alpha"))
        for name in voters:
            done("epoch", "approve", proposal, "--yes", *config(name))
        outcomes = [done("epoch", "adopt", proposal, *config(name)) for name in voters]
        self.assertIn(f"the network is in epoch {epoch}", outcomes[-1].out)

    def test_an_operator_who_missed_an_epoch_casts_the_deciding_vote(self):
        self.change_fees(1, "alpha", "beta", "gamma")
        done("epoch", "sweep", *config("alpha"))
        self.servers["delta"].stop()
        self.change_fees(2, "alpha", "gamma", "beta")  # beta has epoch 1 only in its store
        run("epoch", "sweep", *config("alpha"))  # incomplete without delta
        self.change_fees(3, "alpha", "beta", "delta")  # delta has epoch 2 nowhere
        self.pay()

    def start_replacement(self, address):
        done("validator", "init", "new", "--name", "delta", "--address", address)
        draft = ("epoch", "draft", "--out", "next.json", "--replace", "delta=new/descriptor.json", *config("alpha"))
        self.refused(4, "--reward delta=ACCOUNT", *draft)
        done(*draft, "--reward", "delta=5")
        done("validator", "join", "new", "--genesis", "genesis.json", "--proposal", "next.json")
        self.start("new")

    def test_after_a_key_replacement(self):
        self.start_replacement(self.new_address())
        self.refused(3, "another key votes", "status", "--once", *config("new"))
        self.servers["gamma"].stop()
        for step in (["approve", "--yes"], ["adopt"]):
            for name in ("alpha", "beta", "delta"):
                done("epoch", *step, "next.json", *config(name))
        with self.subTest("the new key, which may have voted, gets no second store"):
            store = ("--store", f"file://{self.root}/other", *config("new"))
            done("store", "init", "--validator", 3, "--newcomer", *store)
            pin = ("--store-id", done("store", "id", *store).out.strip())
            self.refused(4, "could vote twice", "worker", "--name", "w0", *store, *pin)
        with self.subTest("a validator that missed the epoch counts the new key"):
            for name in ("beta", "delta"):
                self.servers[name].stop()
            self.start("gamma")
            findings = run("status", "--once", "--json", *config("gamma")).json["findings"]
            failures = [it["cause"] for it in findings if it["result"] == "failure"]
            self.assertEqual(failures, ["sweep_stalled"], "only the previous committee lacks a quorum")

    def test_a_replacement_without_a_seat_is_no_voter(self):
        self.servers["delta"].stop()
        self.start_replacement(self.servers["delta"].line["client"])
        done("status", "--once", *config("alpha"))
        self.refused(3, "no seat yet", "status", "--once", *config("new"))
        self.servers["gamma"].stop()
        self.refused(3, "no quorum", "status", "--once", *config("alpha"))
        doctor = run("doctor", *config("alpha"))
        self.assertNotEqual(doctor.status, 0)
        self.assertIn("does not sign with the key that has this seat", " ".join(doctor.out.split()))


class Founding(Operators):
    def test_a_binary_genesis_stays_binary(self):
        self.init("alpha")
        done("genesis", "create", "alpha/descriptor.json", "--out", "genesis.bcs")
        for _ in range(2):
            done("validator", "join", "alpha", "--genesis", "genesis.bcs")
        os.remove("alpha/genesis.json")
        self.start("alpha")
        done("doctor", *config("alpha"))


class Alone(Operators):
    def setUp(self):
        super().setUp()
        self.found_all("alpha")

    def test_idle_clients_leave_descriptors_for_the_store(self):
        server = self.start("alpha", preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (128, 512)))
        for listener in ("client", "gateway"):
            address = ("127.0.0.1", int(server.line[listener].rpartition(":")[2]))
            for _ in range(300):
                self.addCleanup(socket.create_connection(address, source_address=("127.0.0.2", 0)).close)
        self.assertIn("is lowered to 128 to fit the limit of 512 open files", server.errors())
        self.pay()

    def test_a_signer_added_later_signs_in_every_wake(self):
        done("validator", "init", "alpha", "--signer", self.new_address())
        done("config", "check", "alpha/zef.toml")
        signer = self.serve("signer", *config("alpha"))
        os.remove("alpha/validator.key")
        gateway = self.start("alpha", "--rest-after-s", 1).line["gateway"]
        for _ in range(2):
            self.pay()
            wait_until(lambda: '"resting"' in page(f"{gateway}/v1/status"), "the validator rests")
        self.assertRegex(page(f"http://{signer.line['metrics']}/metrics"), r"zef_signer_refusals_total\S* 0\n")
        done("keys", "certificates", "other-tls", "--workers", 1)
        stale = run("doctor", "--json", "--tls", "other-tls", *config("alpha"))
        self.assertEqual(stale.json["cause"], "tls_mismatch", stale)
        signer.stop()
        wait_until(lambda: "signer" in run("status", "--once", *config("alpha")).err, "the fault is known at rest")

    def test_the_doctor_has_the_process_repair_its_store(self):
        first = self.start("alpha")
        self.pay()
        first.stop()
        second = self.start("alpha", "--checkpoint-every-ms", 3_600_000)
        self.pay()
        for file in filter(Path.is_file, Path("alpha/store/checkpoints").rglob("*")):
            file.write_bytes(file.read_bytes()[:-1] + bytes([file.read_bytes()[-1] ^ 1]))
        self.assertIn("attempting a repair", run("doctor", *config("alpha")).err)
        wait_until(lambda: run("doctor", *config("alpha")).status == 0, "the checkpoints are replaced")
        second.kill()
        self.start("alpha")
        self.pay()

    def test_the_metrics_report_the_certificate_that_fails_first(self):
        done("validator", "init", "alpha", "--signer", self.new_address())
        self.serve("signer", *config("alpha"))
        public = ("--https", "--certificate", "alpha/tls/w1.pem", "--certificate-key", "alpha/tls/w1.key")
        metrics = f"http://{self.start('alpha', *public).line['metrics']}/metrics"
        for key in ("alpha/tls/w0.key", "alpha/tls/w1.key"):
            self.assertRegex(page(metrics), r"zef_certificate_end_seconds{.*} [1-9]")
            os.rename(key, "away")
            self.assertRegex(page(metrics), r"zef_certificate_end_seconds{.*} 0\n")
            os.rename("away", key)

    def test_a_signer_is_not_configured_by_halves(self):
        with open("alpha/zef.toml", "a") as file:
            file.write("[signer]\n")
        self.refused(2, "set 'listen' there", "validator", "init", "alpha", "--signer", self.new_address())

    def test_cost_metrics_outlast_a_wake(self):
        ready = self.start("alpha", "--rest-after-s", 1, "--costs-ms", 100, "--provider", "s3-standard").line

        def has_costs():
            return "zef_cost_dollars_per_hour{" in page(f"http://{ready['metrics']}/metrics")

        self.assertFalse(has_costs())
        for _ in range(2):  # the first rest records the usage
            self.pay()
            wait_until(lambda: '"resting"' in page(f"{ready['gateway']}/v1/status"), "the validator rests")
        self.assertTrue(has_costs())

    def test_the_check_refuses_what_a_server_refuses(self):
        text, address = Path("alpha/zef.toml").read_text(), self.new_address()
        shutil.copy("alpha/tls/w0.key", "alpha/other")
        for role, lines, cause in [
            ("validator", "https = true", "need --certificate"),
            ("validator", "https = true\ncertificate = 'tls/w1.pem'\ncertificate-key = 'other'", "other"),
            ("validator", f"http-listen = '{address}'\nmetrics = '{address}'", "a port of its own"),
            ("validator", "key = 'other'", "other"),
            ("validator", "key = 'pkcs11:nonsense'", "URL"),
            ("validator", "key = 'gcpkms://nonsense'", "gcpkms"),
            ("validator", "anchor = 'floppy:'", "--anchor"),
            ("validator", "log-spool = '~/logs'", "is not expanded"),
            ("worker", "name = 'w7'", "w7."),
            ("worker", "name = 'w0'\nadvertise = '0.0.0.0'", "--advertise"),
            ("signer", "passphrase-file = 'other'", "passphrase"),
            ("balancer", f"tls-listen = '{address}'", "must be used together"),
            ("controller", "target = 0.9", "oscillate"),
            ("gateway", "controller = 'http://127.0.0.1:1'", "--operator-token-file"),
            (
                "gateway",
                "controller = 'http://[::1]:1'\noperator-token-file = 'tls/w1.key'\nlisten = '[::]:0'",
                "clear text",
            ),
        ]:
            with self.subTest(lines):
                table = f"[{role}]\n"
                Path("alpha/new.toml").write_text(
                    (text if table in text else text + table).replace(table, f"{table}{lines}\n")
                )
                started = run(role, "--config", "alpha/new.toml")
                self.assertIn(started.status, (2, 4, 5), started)
                self.assertIn(cause, started.err)
                self.refused(2, cause, "config", "check", "alpha/new.toml")

    def test_the_check_leaves_a_running_validator_alone(self):
        server = self.start("alpha").process
        wait_until(Path("alpha/store/healing").exists, "the healer has recorded that it is level")
        server.send_signal(signal.SIGSTOP)  # it keeps its ports and locks, and every change is the check's
        os.waitid(os.P_PID, server.pid, os.WSTOPPED)
        before = contents("alpha")
        done("config", "check", "alpha/zef.toml", env=variables(ZEF_LOG_SPOOL="spool"))
        self.assertEqual({path for path, _ in contents("alpha").items() ^ before.items()}, set())
        self.assertFalse(Path("spool").exists())
        self.refused(2, "is not expanded", "keys", "certificates", "~/tls")

    def test_unused_settings_are_reported_at_start(self):
        with open("alpha/zef.toml", "a") as file:
            file.write("[worker]\nflush-delay-ms = 5\n")
        log = self.start("alpha", env=variables(ZEF_ANCHRO="a", ZEF_WORKERS_MAX="3")).errors()
        self.assertIn("ZEF_ANCHRO has no effect; did you mean 'ZEF_ANCHOR'?", log)
        self.assertIn("ignores 'flush-delay-ms' in [worker]", log)
        self.assertRegex(log, "this role ignores the settings .*ZEF_WORKERS_MAX")

    def test_only_a_newcomers_store_escapes_the_configured_id(self):
        self.start("alpha")
        other = ("--store", f"file://{self.root}/other", *config("alpha"))
        self.refused(4, "no id", "store", "init", "--validator", 0, *other, env=variables(ZEF_NEWCOMER="true"))
        done("store", "init", "--validator", 0, "--newcomer", *other)
        self.refused(4, "id", "worker", "--name", "w0", *other)


if __name__ == "__main__":
    unittest.main()
