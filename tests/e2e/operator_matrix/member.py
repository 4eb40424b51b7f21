"""An organisation in a row: the one under test, with the row's shape, key, store and anchor, or a peer."""
import itertools

from organisation import Organisation
from support import zef

from .storage import Directory, FaultyBucket

FRONT = [("balancer",), ("controller",)]
COMMANDS = {
    "single": [("validator",)],
    "resting": [("validator",)],
    "fleet": [("worker", "--name", "w0"), ("worker", "--name", "w1"), *FRONT],
    "pool": [*[("worker", "--name", "auto")] * 2, *FRONT],
}
# Shorter periods than the defaults, so that a row waits less. Only a resting process rests within a row.
SETTINGS = {"health-every-s": 2, "publish-every-ms": 1000, "rest-after-s": 3600}
REST_SECONDS = 3


class Member(Organisation):
    def __init__(self, stage, name, row, needs):
        self.row, self.needs, self.resources = row, needs, stage.resources
        self.generations = itertools.count()
        signer = [("signer",)] if row.key == "signer" else []
        super().__init__(stage.machine, name, signer + COMMANDS[row.shape], zef)

    def create_buckets(self):
        generation = next(self.generations)
        self.store, self.public = (self.create_bucket(it, generation) for it in ("store", "public"))
        self.anchor = self.create_bucket("anchor", generation) if self.row.anchor == "external" else None

    def create_bucket(self, purpose, generation):
        if self.row.store == "s3" or purpose == self.needs.bucket:
            bucket = FaultyBucket(public=purpose == "public")
        else:
            path = self.machine.dir / "buckets" / f"{self.name}-{purpose}-{generation}"
            bucket = Directory(path, lockable=purpose == self.needs.lockable)
        self.resources.callback(bucket.close)
        return bucket

    def init(self, seat=None):
        anchor = ("--anchor", self.anchor.url) if self.anchor else ()
        waiver = ("--accept-rollback-risk",) if self.is_unprotected else ()
        super().init("--workers", 2, *anchor, *waiver, seat=seat)
        if self.having("signer") and self.needs.approver:
            self.add_approver()
        resting = {"rest-after-s": REST_SECONDS} if self.row.shape == "resting" else {}
        for key, value in (SETTINGS | resting | dict(self.needs.settings)).items():
            self.configure(f"{key} = {value}")

    @property
    def voters(self):
        return self.having("worker", "validator")

    @property
    def is_single(self):
        return bool(self.having("validator"))

    @property
    def is_unprotected(self):
        """Whether the store has no anchor, or one on its own file system."""
        if isinstance(self.store, Directory) and isinstance(self.anchor, Directory):
            return self.store.path.stat().st_dev == self.anchor.path.stat().st_dev
        return self.anchor is None
