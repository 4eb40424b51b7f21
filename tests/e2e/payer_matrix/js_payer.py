"""The JavaScript SDK as a payer, through actor.mjs."""
import contextlib
import dataclasses
import json
import os
import queue
import select
import signal
import subprocess
import time

from support import patience

from .payer import INSTANCES, Claim, Payer, Result

ACTOR = os.path.join(os.path.dirname(__file__), "actor.mjs")


def end(actor):
    actor.kill()
    with contextlib.suppress(OSError, ValueError):
        actor.communicate()


def take_actor(stage):
    """Node starts slowly, so an actor serves one command after another until it is killed."""
    with contextlib.suppress(queue.Empty):
        return stage.idle_actors.get_nowait()
    actor = subprocess.Popen(["node", ACTOR], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    stage.callback(end, actor)
    return actor


class JsPayer(Payer):
    def __init__(self, case, name):
        super().__init__(case, name)
        self.saved = case.people.path(f"saved-{name}")
        self.orders_sent = 0  # by the last command
        self.kept = None  # the actor of a session

    def command(self, step, action, **options):
        case, stage = self.case, self.case.stage
        gateways, retired = stage.gateways()
        command = {
            **dataclasses.asdict(action),
            "to": action.address,
            "step": step,
            "genesis": stage.file("genesis.json"),
            "gateways": gateways,
            "options": {"retired": retired},
            "from": case.account,
            "legs": action.legs(case.account) if action.operation == "settlement" else None,
            "phrases": [case.phrase, stage.phrases["bob"]],
            "members": case.keys if case.row.account == "shared" else None,
            "owner": stage.keys["carol"],
            "saved": self.saved,
            "keep": bool(self.kept),
            "deafMs": 1000 * (case.deaf_until - time.monotonic()),
            **options,
        }
        actor = self.kept or take_actor(stage)
        print(json.dumps(command), file=actor.stdin, flush=True)
        assert select.select([actor.stdout], [], [], patience)[0], f"the SDK did not return in {patience} s"
        line = actor.stdout.readline()
        if options.get("killAt"):
            assert (
                not line and actor.wait() == -signal.SIGKILL
            ), f"the SDK did not reach its {options['killAt']}: {line}"
            return None
        assert line, f"Node exited with status {actor.wait()}"
        if not self.kept:
            stage.idle_actors.put(actor)
        report = json.loads(line)
        self.orders_sent = report.pop("ordersSent")
        claims = [Claim(**it) for it in report.pop("claims", [])]
        return Result(report.pop("status"), report.pop("message", ""), claims, report.pop("repeated", None), report)

    @contextlib.contextmanager
    def session(self):
        self.kept = take_actor(self.case.stage)
        try:
            yield
        finally:
            end(self.kept)
            self.kept = None

    def begin(self, action):
        if action.operation not in INSTANCES:
            return action
        proposed = self.command("run", action, operation="propose")
        return proposed if proposed.status else self.case.join(action, proposed.fields["instance"])

    def run(self, action, kill_at=None):
        return self.command("run", action, killAt=kill_at)

    def resume(self, action):
        return self.command("resume" if os.path.exists(self.saved) else "run", action)

    def dry_run(self, action):
        return None if action.operation in ("close", *INSTANCES) else self.command("run", action, dryRun=True)

    def propose(self, action):
        return self.command("run", action, hold=True)

    def lock(self, action):
        return self.command("lock", action, hold=True)

    def submit(self):
        return self.command("submit", self.case.action)

    def copy(self):
        return JsPayer(self.case, "copy")

    def restore(self):
        """The actor derives its keys from the phrase for each command, so only a saved order can be lost."""
        with contextlib.suppress(FileNotFoundError):
            os.remove(self.saved)

    def has_order(self, action):
        return os.path.exists(self.saved) or self.orders_sent > 0
