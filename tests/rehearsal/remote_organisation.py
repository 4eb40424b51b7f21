"""An organisation of the rehearsal: its buckets behave like a cloud's, and clients reach it through links.mjs."""
from cloud_bucket import CloudBucket
from organisation import Organisation
from ports import free_port

FRONT = [("balancer",), ("controller",), ("gateway",)]
SHAPES = {
    "pool": [*[("worker", "--name", "auto")] * 3, *FRONT],
    "fleet": [("signer",), ("worker", "--name", "w0"), ("worker", "--name", "w1"), *FRONT],
    "single": [("validator",)],
}


class RemoteOrganisation(Organisation):
    genesis = "genesis.bcs"

    def __init__(self, machine, settings, name, shape, program):
        """`shape` is a key of SHAPES, or a number of workers."""
        self.settings = settings
        commands = SHAPES.get(shape) or [*(("worker", "--name", f"w{it}") for it in range(shape)), *FRONT[:2]]
        super().__init__(machine, name, commands, program)
        self.frames, self.http = (
            {"validator": name, "protocol": it, "outer": free_port(), "inner": free_port()} for it in ("frames", "http")
        )
        self.address = f"127.0.0.1:{self.frames['outer']}"

    def create_buckets(self):
        self.store, self.anchor, self.public = (
            CloudBucket(self.machine.dir, f"{self.settings.seed} {self.name} {it}", public=it == "public")
            for it in ("store", "anchor", "public")
        )

    def init(self, *flags):
        super().init(*flags)
        self.edit(self.address, f"127.0.0.1:{self.frames['inner']}")
        for key in ("http-listen", "listen"):
            self.edit(f'# {key} = "0.0.0.0:8080"', f'{key} = "127.0.0.1:{self.http["inner"]}"')
        if self.having("signer"):
            self.add_approver()
        self.edit("genesis.json", self.genesis)
        self.configure(f"publish-every-ms = {5000 * min(60, self.settings.minutes)}")  # an hour has the default

    def join(self, *flags):
        super().join(*flags)
        self.publish()
