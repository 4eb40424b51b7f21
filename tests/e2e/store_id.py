"""An empty store never gives an old key a fresh start: servers wait for `zef store init`, and check the pinned id."""
import datetime
import json
import os
import pathlib
import shutil
import unittest

from support import Network, Server, done, pin, remove, run, temporary_folder, wait_until

refused = 4
KEYLESS = ("controller", "balancer")


class ByHand(unittest.TestCase):
    def setUp(self):
        self.folder = temporary_folder()
        self.addCleanup(remove, self.folder)
        with open(os.open(self.path("passphrase"), os.O_CREAT | os.O_WRONLY, 0o600), "w") as file:
            file.write("secret")
        secret = ("--passphrase-file", self.path("passphrase"))
        self.genesis = ("--genesis", self.path("genesis.json"))
        done(
            "genesis",
            "create",
            "--out",
            self.path("genesis.json"),
            "--validators",
            1,
            "--keys-dir",
            self.path("keys"),
            "--accounts",
            2,
            "--wallet",
            self.path("wallet.sqlite"),
            *secret,
        )
        done("keys", "certificates", self.path("tls"), "--workers", 1)
        self.store = ("--store", "file://" + self.path("store"))
        key = ("--key", self.path("keys/" + os.listdir(self.path("keys"))[0]), *secret)
        inside = (*self.store, "--tls", self.path("tls"))
        self.keyless_worker = ("worker", "--name", "w0", *self.genesis, *inside)
        self.servers = {
            "worker": (*self.keyless_worker, *key),
            "signer": ("signer", *self.genesis, *key, *inside),
            "controller": ("controller", "--workers-min", 1, "--workers-max", 1, *inside),
            "balancer": ("balancer", *self.store),
        }

    def path(self, name):
        return os.path.join(self.folder, name)

    def init(self, *flags):
        return run("store", "init", *self.genesis, "--validator", 0, "--workers", 1, *self.store, *flags)

    def new_store(self):
        """Initialises the store, and returns its id."""
        outcome = self.init("--key-is-unused")
        self.assertEqual(outcome.status, 0, outcome)
        store_id = done("store", "id", *self.store).out.strip()
        self.assertIn(f"its id is {store_id}", outcome.out)
        return store_id

    def start(self, name, *arguments):
        server = Server(*arguments, err=self.path(name + ".err"))
        self.addCleanup(server.kill)
        return server

    def assert_refused(self, outcome, words):
        self.assertEqual((outcome.status, outcome.out), (refused, ""), outcome)
        self.assertIn(words, outcome.err)

    def test_no_key_is_used_without_a_pinned_id(self):
        self.new_store()
        for command in (
            self.servers["worker"],
            self.servers["signer"],
            (*self.keyless_worker, "--signer", "127.0.0.1:1"),
        ):
            self.assert_refused(run(*command), "no store id is pinned")

    def test_servers_without_a_key_wait_for_the_initialisation(self):
        servers = [self.start(name, *self.servers[name]) for name in KEYLESS]
        for server in servers:
            wait_until(lambda: "run 'zef store init' once" in server.errors(), "the server logs what it waits for")
        self.assert_refused(run("store", "id", *self.store), "not initialised")
        self.new_store()
        for server in servers:
            server.ready()

    def test_only_the_initialisation_creates_a_directory(self):
        for name in KEYLESS:
            self.assert_refused(run(*self.servers[name], "--store-wait-s", 0), "not initialised")
        for command in self.servers.values():
            self.assert_refused(run(*command, "--store-id", "0" * 32, "--wait-for-store"), "this store has no id")
        status = ("status", "--once", "--tls", self.path("tls"))
        for command in (("store", "id"), ("store", "publish"), ("costs",), status):
            self.assertNotEqual(run(*command, *self.store).status, 0, command)
        run("logs", *self.store)
        self.assertFalse(os.path.exists(self.path("store")))

    def test_a_job_initialises_only_until_its_date(self):
        def until(days):
            return "--until", datetime.datetime.now(datetime.timezone.utc).date() + datetime.timedelta(days)

        self.assert_refused(self.init(*until(-1)), "the permission to initialise a store ended")
        for flags in (until(9), ("--until", "2026-02-30"), ("--until", "tomorrow")):
            self.assertEqual(self.init(*flags).status, 2)
        self.assertFalse(os.path.exists(self.path("store")))
        self.assertEqual(self.init(*until(1)).status, 0)
        self.assertEqual(self.init(*until(-1), "--store-id", self.new_store()).status, 0)

    def test_a_store_that_was_emptied_is_refused_even_if_it_was_initialised_again(self):
        pinned = self.new_store()
        self.assertEqual(self.new_store(), pinned, "a second initialisation changes nothing")
        worker = self.start("worker", *self.servers["worker"], "--store-id", pinned)
        worker.ready()
        self.assertEqual(worker.stop(), 0)

        shutil.rmtree(self.path("store"))
        self.assert_refused(self.init("--store-id", pinned), "this store has no id")
        self.assert_refused(run(*self.servers["worker"], "--store-id", pinned), "this store has no id")
        self.assert_refused(self.init(), "--key-is-unused")
        self.assertFalse(os.path.exists(self.path("store")))
        other = self.new_store()
        for command in self.servers.values():
            self.assert_refused(
                run(*command, env={**os.environ, "ZEF_STORE_ID": pinned}), f"this store has the id {other}"
            )
        self.assertFalse(os.path.exists(self.path("store/workers")))
        self.assertEqual(run(*self.servers["balancer"], "--store-id", "abc").status, 2)

    def test_a_running_signer_does_not_sign_for_a_store_that_was_replaced(self):
        signer = self.start("signer", *self.servers["signer"], "--store-id", self.new_store())
        address = signer.ready()["client"]
        self.init_again_in_place()
        self.start("worker", *self.keyless_worker, "--signer", address, *pin(self.store[1])).ready()
        self.pay_in_background()
        wait_until(lambda: "it is the wrong store, or it was emptied" in signer.errors(), "the signer refuses")

    def test_a_worker_with_the_certificates_of_another_ca_does_not_seal_the_running_one(self):
        pinned = (*self.servers["worker"], "--store-id", self.new_store())
        worker = self.start("worker", *pinned)
        worker.ready()
        done("keys", "certificates", self.path("other"), "--workers", 1)
        command = [self.path("other") if word == self.path("tls") else word for word in pinned]
        self.assert_refused(run(*command), "Check that --tls has this validator's CA")
        self.assertEqual(worker.stop(), 0, "a worker that was sealed cannot drain")

    def init_again_in_place(self):
        """Deletes all objects, but not the directory that running processes have open."""
        for name in os.listdir(self.path("store")):
            if not name.startswith("~"):
                path = self.path("store/" + name)
                shutil.rmtree(path) if os.path.isdir(path) else os.remove(path)
        self.new_store()

    def pay_in_background(self):
        address = self.start("balancer", *self.servers["balancer"]).ready()["client"]
        network = done("genesis", "check", self.path("genesis.json"), "--json").json["network"]
        with open(self.path("network.json"), "w") as file:
            json.dump(
                {"network": network, "validators": [{"index": 0, "name": "validator-0", "address": address}]}, file
            )
        self.start("wallet", "wallet", "transfer", 0, 1, 5, "--dir", self.folder)

    def test_init_does_not_recreate_what_a_used_store_has_lost(self):
        worker = self.start("worker", *self.servers["worker"], "--store-id", self.new_store())
        worker.ready()
        worker.kill()
        os.remove(self.path("store/id"))  # as an earlier release left it
        os.remove(self.path("store/shards/03"))
        self.new_store()
        self.assertFalse(os.path.exists(self.path("store/shards/03")))
        os.remove(self.path("store/network"))
        self.assert_refused(self.init("--key-is-unused"), "this store was partly emptied")

    def test_a_damaged_id_or_network_is_named_and_can_be_written_again(self):
        pinned = ("--store-id", self.new_store())
        worker = (*self.servers["worker"], "--store-wait-s", 0)
        first = self.start("worker", *worker, *pinned)
        first.ready()
        self.assertEqual(first.stop(), 0)
        network = done("genesis", "check", self.path("genesis.json"), "--json").json["network"]
        for key, digits in (("id", pinned[1]), ("network", network + "0000")):
            path, intact = pathlib.Path(self.path("store/" + key)), bytes.fromhex(digits)
            for damaged in (bytes([intact[0] ^ 1]) + intact[1:], None):
                path.unlink()
                if damaged:
                    path.write_bytes(damaged)
                outcome = run(*worker, *pinned)
                self.assert_refused(outcome, "alerts.md#store-damaged")
                self.assertNotIn("zef store init", outcome.err)
                self.assertEqual(
                    run("doctor", "--json", *self.store, *self.genesis, *pinned).json["cause"], "store_damaged"
                )
            if key == "id":
                self.assert_refused(run("store", "id", *self.store, *pinned), "this store has no id")
            else:
                self.assert_refused(run(*self.servers["balancer"], "--store-wait-s", 0), "network: missing")
            self.assertFalse(path.exists())
            path.write_bytes(intact)
        self.start("worker", *worker, *pinned).ready()


class Local(unittest.TestCase):
    def test_net_up_refuses_a_store_that_was_emptied(self):
        folder = temporary_folder()
        self.addCleanup(remove, folder)
        network = Network(folder, "--validators", 1, "--workers", 1, "--accounts", 2)
        self.addCleanup(network.kill)
        proposal = os.path.join(folder, "next.json")
        done("epoch", "draft", "--dir", network.dir, "--out", proposal, "--fees-by", 10)
        self.assertEqual(network.stop(), 0)
        store = os.path.join(network.dir, "validator-0", "store")

        def assert_refused(words):
            outcome = run("net", "up", "--dir", network.dir)
            self.assertEqual(outcome.status, refused, outcome)
            self.assertIn(words, outcome.err)

        shutil.rmtree(store)
        assert_refused("this store has no id")
        done(
            "store",
            "init",
            "--key-is-unused",
            "--genesis",
            os.path.join(network.dir, "genesis.json"),
            "--validator",
            0,
            "--store",
            "file://" + store,
        )
        assert_refused("it is the wrong store, or it was emptied")
        vote = run("epoch", "approve", proposal, "--dir", network.dir, "--yes")
        self.assertEqual(vote.status, refused, vote)
        self.assertIn("it is the wrong store", vote.err)
        shutil.rmtree(store)
        os.remove(os.path.join(network.dir, "validator-0", "store-id"))  # as an earlier release left it
        assert_refused("this store is not initialised")


class Newcomers(unittest.TestCase):
    def test_a_newcomers_store_serves_a_new_key_and_refuses_the_old_one(self):
        folder = temporary_folder()
        self.addCleanup(remove, folder)
        net = Network(folder, "--workers", "1", "--accounts", "2")
        self.addCleanup(net.kill)
        tls, new_key = os.path.join(folder, "tls"), os.path.join(folder, "key")
        secret = ("--passphrase-file", os.path.join(net.dir, "passphrase"))
        place = ("--genesis", os.path.join(net.dir, "genesis.json"), "--store", f"file://{folder}/store")
        done("keys", "create", new_key, *secret)
        done("keys", "certificates", tls, "--workers", 1)
        network = ("--network", os.path.join(net.dir, "network.json"))
        done("store", "init", *place, "--validator", 0, "--workers", 1, "--newcomer", *network)
        for command in (("worker", "--name", "w0"), ("signer",)):
            flags = (*command, *place, *pin(place[-1]), *secret, "--tls", tls)
            for newcomer in ((), ("--newcomer",)):
                outcome = run(*flags, *newcomer, "--key", os.path.join(net.dir, "validator-0", "key"))
                self.assertEqual(outcome.status, refused, outcome)
                self.assertIn("could vote twice", outcome.err)
            server = Server(*flags, "--newcomer", "--key", new_key)
            self.addCleanup(server.kill)
            server.ready()


if __name__ == "__main__":
    unittest.main()
