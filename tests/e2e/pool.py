"""A pool of real processes on a fresh store, started and stopped as by a platform; and an evicted balancer."""

import json
import os
import re
import signal
import socket
import struct
import threading
import unittest
import urllib.error
import urllib.request

from support import Server, done, patience, pin, remove, run, temporary_folder, wait_until

QUERY_ACCOUNT = 2  # indices in the variants Query and Answer
ACCOUNT_STATE = 2
ACCOUNTS = 16


class Client:
    """One connection that never retries, so that it notices every error."""

    def __init__(self, address):
        host, port = address.rsplit(":", 1)
        self.socket = socket.create_connection((host, int(port)), timeout=patience)
        self.stream = self.socket.makefile("rb")

    def send(self, account):
        payload = struct.pack("<QBBQ", 1, QUERY_ACCOUNT, 1, account) + bytes(16)
        self.socket.sendall(struct.pack("<I", len(payload)) + payload)

    def receive(self):
        (length,) = struct.unpack("<I", self.stream.read(4))
        answer = self.stream.read(length)[8:]
        assert answer[0] == ACCOUNT_STATE, answer

    def close(self):
        self.stream.close()
        self.socket.close()


class Load(threading.Thread):
    def __init__(self, address):
        super().__init__(daemon=True)
        self.client = Client(address)
        self.ending = threading.Event()
        self.answers = 0
        self.error = None

    def run(self):
        try:
            while not self.ending.wait(0.02):
                self.client.send(self.answers % ACCOUNTS)
                self.client.receive()
                self.answers += 1
        except (AssertionError, OSError, struct.error) as error:
            self.error = error
        finally:
            self.client.close()


class Pool(unittest.TestCase):
    def setUp(self):
        self.folder = temporary_folder()
        self.addCleanup(remove, self.folder)
        with open(os.open(self.path("passphrase"), os.O_CREAT | os.O_WRONLY, 0o600), "w") as file:
            file.write("secret")
        self.secret = ("--passphrase-file", self.path("passphrase"))
        self.genesis = ("--genesis", self.path("genesis.json"))
        self.store = ("--store", "file://" + self.path("store"))
        self.inside = (*self.store, "--tls", self.path("tls"))
        self.wallet = ("--wallet", self.path("wallet.sqlite"), *self.secret)
        key = self.path("validator.key")
        done("keys", "create", key, *self.secret)
        accounts = ("--accounts", ACCOUNTS, *self.wallet)
        done("genesis", "create", "--out", self.path("genesis.json"), "--validator", f"alpha:{key}", *accounts)
        done("keys", "certificates", self.path("tls"))
        done("store", "init", "--key-is-unused", *self.genesis, "--validator", 0, *self.store)
        self.pinned = (*self.inside, *pin(self.store[1]))
        self.signer = self.start("signer", "--pool", *self.genesis, "--key", key, *self.secret, *self.pinned)
        self.start("controller", "--pool", *self.inside)
        self.balancer = self.start("balancer", *self.store, "--metrics", "127.0.0.1:0", "--hold-ms", 60000)

    def path(self, name):
        return os.path.join(self.folder, name)

    def start(self, *arguments):
        server = Server(*arguments, err=self.path("err"))
        self.addCleanup(server.kill)
        server.ready()
        return server

    def start_worker(self, *arguments):
        signer = ("--signer", self.signer.line["client"])
        return self.start("worker", "--name", "auto", *self.genesis, *signer, *self.pinned, *arguments)

    def shards(self):
        status = run("status", *self.inside, "--json").json
        return {worker["name"]: worker["shards"] for worker in status["workers"]}

    def pay(self):
        network = {
            "network": done("genesis", "check", self.path("genesis.json"), "--json").json["network"],
            "validators": [{"index": 0, "name": "alpha", "address": self.balancer.line["client"]}],
        }
        with open(self.path("addresses.json"), "w") as file:
            json.dump(network, file)
        files = (*self.wallet, *self.genesis, "--network", self.path("addresses.json"))
        return done("wallet", "transfer", 0, 1, 1000, *files).out

    def test_workers_come_die_and_go_without_an_error_for_clients(self):
        first = self.start_worker()
        self.assertRegex(first.line["worker"], "^pool-[a-z]{10}$")
        load = Load(self.balancer.line["client"])
        load.start()
        self.addCleanup(load.ending.set)
        self.assertIn("operation 0", self.pay())

        # Another container gets the address of one that was killed.
        first.kill()
        addresses = ("--listen", first.line["client"], "--internal-listen", first.line["internal"])
        second = self.start_worker(*addresses, "--successor-wait-s", patience)
        wait_until(lambda: self.shards() == {second.line["worker"]: 1024}, "the second worker has all shards")

        # An update of the only worker: it serves until its successor is there, and hands everything over.
        second.ask_to_stop()
        wait_until(lambda: f"{second.line['worker']} is draining" in second.errors(), "it drains")
        answers = load.answers
        wait_until(lambda: load.answers > answers + ACCOUNTS or load.error, "the draining worker answers")
        third = self.start_worker()
        self.assertEqual(second.process.wait(patience), 0)
        wait_until(lambda: self.shards() == {third.line["worker"]: 1024}, "only the third worker is listed")
        self.assertIn(f"{third.line['worker']} received", third.errors())

        self.assertIn("operation 1", self.pay())
        load.ending.set()
        load.join()
        self.assertIsNone(load.error)

    def test_an_evicted_balancer_is_not_ready_and_answers_what_it_has_accepted(self):
        def page(name):
            try:
                with urllib.request.urlopen(f"http://{self.balancer.line['metrics']}/{name}") as response:
                    return response.read().decode()
            except urllib.error.HTTPError as error:
                return str(error.code)

        client = Client(self.balancer.line["client"])
        self.addCleanup(client.close)
        client.send(0)  # held: there is no worker yet
        wait_until(lambda: re.search(r"\nzef_balancer_queries_total\S* 1", page("metrics")), "the query has arrived")
        self.balancer.ask_to_stop(signal.SIGTERM)
        wait_until(lambda: page("readyz") == "503", "it is not ready")
        self.start_worker()
        client.receive()
        self.assertEqual(client.stream.read(1), b"")
        client.close()
        self.assertEqual(self.balancer.process.wait(patience), 0)


class Flags(unittest.TestCase):
    def test_a_pool_has_no_driver(self):
        folder = temporary_folder()
        self.addCleanup(remove, folder)
        outcome = run("controller", "--pool", "--stateful-set", "zef", "--store", f"file://{folder}", "--tls", folder)
        self.assertEqual(outcome.status, 2, str(outcome))
        self.assertIn("--pool cannot be used", outcome.err)


if __name__ == "__main__":
    unittest.main()
