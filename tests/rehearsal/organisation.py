"""An organisation and its validator, set up as in docs/operate/first-validator.md."""
import concurrent.futures
import time

from machine import Service, wait_for
from ports import free_port
from support import zef


def in_parallel(function, items):
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        return list(pool.map(function, items))


class Organisation:
    """`commands` has the words of each process. A subclass supplies the buckets."""

    genesis = "genesis.json"

    def __init__(self, machine, name, commands, program):
        self.machine, self.name, self.program = machine, name, program
        self.address = f"127.0.0.1:{free_port()}"
        self.config = machine.dir / name / "zef.toml"
        self.variables = {"ZEF_CONFIG": str(self.config)}
        self.services, self.metrics = [], []
        for index, words in enumerate(commands):
            self.metrics.append(f"127.0.0.1:{free_port()}")
            command = [program, *words, "--metrics", self.metrics[-1]]
            self.services.append(Service(machine, f"{name}-{words[0]}-{index}", command, self.variables))
        self.voting_flags = ()
        self.create_buckets()

    def create_buckets(self):
        """Sets `store`, `anchor` and `public` to empty buckets. `anchor` may be None."""
        raise NotImplementedError

    def run(self, *words):
        return self.machine.run(*words, program=self.program, variables=self.variables)

    def done(self, *words):
        return self.machine.done(*words, program=self.program, variables=self.variables)

    def edit(self, old, new):
        text = self.config.read_text()
        assert old in text, f"{self.config} lacks {old}"
        self.config.write_text(text.replace(old, new))

    def configure(self, line):
        self.edit("\nstore-id =", f"\n{line}\nstore-id =")

    def init(self, *flags, seat=None):
        """`seat` is the name in the committee, if it differs from the directory's."""
        flags += ("--name", seat or self.name, "--address", self.address, "--store", self.store.url)
        if self.having("signer"):
            flags += ("--signer", f"127.0.0.1:{free_port()}")
        self.machine.done("validator", "init", self.name, *flags, program=self.program)
        if (inside := self.config.with_name("passphrase")).exists():  # as release 0.5.0 creates it
            (self.machine.dir / f"{self.name}.passphrase").hardlink_to(inside)
        voter = self.having("worker", "validator")[0]
        self.edit("[validator]", f'[validator]\nmetrics = "{voter.command[-1]}"')  # for the process of a recovery
        if "auto" in voter.command:
            self.edit("workers-min = 2\nworkers-max = 2", "pool = true")
            if self.having("signer"):
                self.edit("[signer]", "[signer]\npool = true")

    def add_approver(self):
        """docs/operate/keys.md, "Votes on epochs"."""
        key = (f"{self.name}/approver.key", "--passphrase-file", f"{self.name}.passphrase")
        approver = self.done("keys", "create", *key).out.strip()
        self.edit("[signer]", f'[signer]\napprover = "{approver}"')
        self.voting_flags = ("--approver-key", *key)

    def join(self, *flags):
        self.done("validator", "join", self.name, "--genesis", self.genesis, *flags)

    def publish(self):
        parts = [f"--{it}={self.public.part(it)}" for it in ("certified", "states")]  # as release 0.5.0 takes them
        self.done("store", "publish", *([self.public.url] if self.program == zef else parts))

    def having(self, *roles):
        return [it for it in self.services if it.command[1] in roles]

    def start(self):
        for roles in (["signer"], ["worker", "validator"], ["balancer", "controller", "gateway"]):
            in_parallel(Service.start, self.having(*roles))

    def stop(self):
        for roles in (["gateway", "balancer", "controller"], ["worker", "validator"], ["signer"]):
            in_parallel(Service.stop, self.having(*roles))

    def kill(self):
        for service in self.services:
            service.kill()

    def await_health(self):
        wait_for(lambda: self.run("status", "--once").status == 0 or time.sleep(2), f"{self.name} is healthy")
