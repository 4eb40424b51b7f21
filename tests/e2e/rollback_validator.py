"""A committee of one whose processes a test starts, stops and crashes one by one."""
import contextlib
import itertools
import json
import os
import random
import select

from equivocator import Equivocator, Key
from memory_bucket import ENVIRONMENT, Bucket
from stored_objects import INTACT
from support import Server, done, patience, remove, run, temporary_folder, wait_until

ACCOUNTS = range(48)
REFUSED = 4
# Without periodic checkpoints and fee payouts, only the test decides which objects a shard needs.
QUIET = ("--checkpoint-every-ms", 86_400_000, "--checkpoint-log-slots", 0, "--fee-period-ms", 86_400_000)


class Validator(contextlib.ExitStack):
    """Its store is a bucket in memory, or with `on_disk` the directory `store`."""

    def __init__(self, workers, on_disk=False):
        super().__init__()
        self.directory = temporary_folder()
        self.callback(remove, self.directory)
        self.workers = [f"w{index}" for index in range(workers)]
        self.running, self.buckets, self.numbers = {}, [], itertools.count()
        # A successor calls its predecessor's port, which on 127.0.0.1 another test may have taken.
        self.host = "127." + ".".join(str(random.randrange(1, 255)) for _ in range(3))
        self.bucket = None if on_disk else self.new_bucket()
        self.callback(self.crash)
        self.url = "file://" + self.path("store") if on_disk else self.bucket.url
        self.anchor = ()
        owner = Key()
        key = self.write("key", Key().encrypted(b"secret"))
        self.key = ("--key", key, "--passphrase-file", self.write("passphrase", "secret"))
        self.genesis = ("--genesis", self.path("genesis.json"))
        self.tls = ("--tls", self.path("tls"))
        accounts = ("--account", owner.public.hex() + ":1000000") * len(ACCOUNTS)
        done("genesis", "create", "--out", self.genesis[1], "--validator", "alpha:" + key, *accounts)
        self.network = done("genesis", "check", self.genesis[1], "--json").json["network"]
        self.client = Equivocator(owner, self.network)
        done("keys", "certificates", self.tls[1], "--workers", workers)
        self.done("store", "init", "--key-is-unused", *self.genesis, "--validator", 0, "--workers", workers)
        self.pin = ("--store-id", self.done("store", "id").out.strip())

    def path(self, name):
        return os.path.join(self.directory, name)

    def write(self, name, text):
        with open(os.open(self.path(name), os.O_CREAT | os.O_WRONLY | os.O_TRUNC, 0o600), "w") as file:
            file.write(text)
        return self.path(name)

    def new_bucket(self):
        self.buckets.append(Bucket())
        self.callback(self.buckets[-1].close)
        return self.buckets[-1]

    def run(self, *arguments):
        return run(*arguments, "--store", self.url, env=ENVIRONMENT)

    def done(self, *arguments):
        return done(*arguments, "--store", self.url, env=ENVIRONMENT)

    def enrol(self, url):
        self.done("store", "anchor", url)
        self.anchor = ("--anchor", url)

    def command(self, name):
        listen = ("--listen", self.host + ":0")
        voter = (*self.genesis, *self.key, *self.anchor, *listen, *QUIET)
        count = len(self.workers)
        return {
            "validator": ("validator", *voter, "--http-listen", listen[1]),
            "balancer": ("balancer", *listen),
            "controller": ("controller", *self.tls, *self.anchor, "--workers-min", count, "--workers-max", count),
        }.get(name, ("worker", "--name", name, *voter, *self.tls, "--internal-listen", listen[1]))

    def attempt(self, names, *flags):
        """Starts the processes, and returns them. One that has exited instead of getting ready has no `line`."""
        for name in names:
            identity = f"{name}-{next(self.numbers)}"
            command = (*self.command(name), "--store", self.url, *self.pin, "--store-wait-s", 0, *flags)
            environment = ENVIRONMENT | {"AWS_ACCESS_KEY_ID": identity}
            self.running[name] = Server(*command, err=self.path(identity + ".err"), env=environment)
            self.running[name].identity = identity
        for name in names:
            server = self.running[name]
            if server.process.stdout in select.select([server.process.stdout], [], [], patience)[0]:
                server.line = json.loads(server.process.stdout.readline() or "null")
            if not server.line:
                server.process.wait(patience)
        self.route()
        return [self.running[name] for name in names]

    def route(self):
        lines = [server.line for name, server in self.running.items() if name in ("validator", *self.workers)]
        self.client.addresses = [line.get("client") or line["listen"] for line in lines if line]

    def start(self, names, *flags):
        servers = self.attempt(names, *flags)
        assert all(server.line for server in servers), self.logs()
        return servers

    def stop(self):
        for server in reversed(self.running.values()):
            assert server.stop() == 0, server.errors()
        self.crash()

    def crash(self, *names):
        for name in names or list(self.running):
            server = self.running.pop(name)
            server.kill()
            for bucket in self.buckets:
                with bucket.lock:
                    bucket.killed.add(server.identity)
        self.route()

    def logs(self):
        return "".join(server.errors() for server in self.running.values())

    def doctor(self):
        return self.run("doctor", "--json", *self.genesis, *self.tls, *self.pin, *self.anchor).out

    def await_repair(self):
        """Without --tls, the doctor only reads the store."""
        wait_until(lambda: INTACT in self.run("doctor", "--json").out, "the store is repaired")

    def publish_address(self):
        """Starts a balancer, and returns the flags with which commands reach it."""
        seat = {"index": 0, "name": "alpha", "address": self.start(["balancer"])[0].line["client"]}
        network = self.write("network.json", json.dumps({"network": self.network, "validators": [seat]}))
        return (*self.genesis, "--network", network)
