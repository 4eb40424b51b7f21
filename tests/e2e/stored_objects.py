"""Checks of a validator's store that several tests share."""
import json
import pathlib
import re
import urllib.request

from support import run, wait_until

INTACT = "the shard map, checkpoints, WAL and books are intact"
# With so little memory, even a single idle account cools.
COOL_AT_ONCE = ("--cool-after-s", 1, "--account-memory-mib", 1)


def format_of(directory):
    path = pathlib.Path(directory, "format")
    return int.from_bytes(path.read_bytes()[:4], "little") if path.exists() else 1


def assert_intact(*access):
    """The scrub of `zef doctor` must verify every object, and every shard must be served."""

    def served():
        outcome = run("doctor", "--json", *access)
        assert INTACT in outcome.out, outcome
        return "every shard has a running worker" in outcome.out

    wait_until(served, "every shard is served")


def working_rows(worker):
    with urllib.request.urlopen(f"http://{worker.line['metrics']}/metrics") as response:
        return float(re.search(r"^zef_worker_working_rows\S* (\S+)", response.read().decode(), re.M)[1])


def failures_in(report):
    """Returns the messages of the failed checks in the output of `zef doctor --json`."""
    checks = json.loads(report)["checks"]
    return [check["message"] for check in checks if check["result"] not in ("ok", "skipped", "warning")]
