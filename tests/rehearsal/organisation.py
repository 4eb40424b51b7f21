"""An organisation and its validator, set up as in docs/operate/first-validator.md."""
import concurrent.futures
import time

from cloud_bucket import CloudBucket
from machine import Service, wait_for

FRONT = [("balancer",), ("controller",), ("gateway",)]
SHAPES = {
    "pool": [*[("worker", "--name", "auto")] * 3, *FRONT],
    "fleet": [("signer",), ("worker", "--name", "w0"), ("worker", "--name", "w1"), *FRONT],
    "single": [("validator",)],
}


def in_parallel(function, items):
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        return list(pool.map(function, items))


class Organisation:
    def __init__(self, machine, settings, name, shape, program):
        self.machine, self.settings, self.name, self.shape, self.program = machine, settings, name, shape, program
        self.config = machine.dir / name / "zef.toml"
        self.variables = {"ZEF_CONFIG": str(self.config)}
        self.frames, self.http = (
            {"validator": name, "protocol": it, "outer": machine.free_port(), "inner": machine.free_port()}
            for it in ("frames", "http")
        )
        self.address = f"127.0.0.1:{self.frames['outer']}"
        self.services, self.metrics = [], []
        for index, words in enumerate(SHAPES[shape]):
            self.metrics.append(f"127.0.0.1:{machine.free_port()}")
            command = [program, *words, "--metrics", self.metrics[-1]]
            self.services.append(Service(machine, f"{name}-{words[0]}-{index}", command, self.variables))
        self.voting_flags = ()
        self.create_buckets()

    def create_buckets(self):
        self.store, self.anchor, self.public = (
            CloudBucket(self.machine.dir, f"{self.settings.seed} {self.name} {it}", public=it == "public")
            for it in ("store", "anchor", "public")
        )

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

    def init(self, *flags):
        flags += ("--name", self.name, "--address", self.address, "--store", self.store.url)
        if self.shape == "fleet":
            flags += ("--signer", f"127.0.0.1:{self.machine.free_port()}")
        self.machine.done("validator", "init", self.name, *flags, program=self.program)
        self.edit(self.address, f"127.0.0.1:{self.frames['inner']}")
        for key in ("http-listen", "listen"):
            self.edit(f'# {key} = "0.0.0.0:8080"', f'{key} = "127.0.0.1:{self.http["inner"]}"')
        if self.shape == "fleet":  # docs/operate/signer.md, "Votes on epochs"
            key = (f"{self.name}/approver.key", "--passphrase-file", f"{self.name}/passphrase")
            approver = self.done("keys", "create", *key).out.strip()
            self.edit("[signer]", f'[signer]\napprover = "{approver}"')
            self.voting_flags = ("--approver-key", *key)
        self.edit("genesis.json", "genesis.bcs")  # release 1c4121e would otherwise install it as JSON
        self.edit("[validator]", f'[validator]\nmetrics = "{self.metrics[0]}"')  # for the process that a recovery runs
        if self.shape == "pool":
            self.edit("workers-min = 2\nworkers-max = 2", "pool = true")
        self.configure(f"publish-every-ms = {5000 * min(60, self.settings.minutes)}")  # an hour has the default

    def join(self, *flags):
        self.done("validator", "join", self.name, "--genesis", "genesis.bcs", *flags)
        self.publish()

    def publish(self):
        self.done("store", "publish", *(f"--{it}={self.public.part(it)}" for it in ("certified", "states")))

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
