"""Runs a network under production conditions and judges it
(make rehearsal; docs/internals/testing.md#the-rehearsal)."""
import argparse
import pathlib
import resource
import signal
import sys
import traceback

import history
import plot
import report
import schedule
import verdict
from deployment import Deployment
from machine import Machine


def read_settings():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", type=lambda it: pathlib.Path(it).resolve(), help="a new directory for all files")
    parser.add_argument("--earlier", required=True, help="the previous release's program, from scripts/earlier")
    for name in ("--minutes", "--accounts", "--seed"):
        parser.add_argument(name, required=True, type=int)
    settings = parser.parse_args()
    if settings.minutes < 1 or settings.accounts < 1000:
        parser.error("a rehearsal needs at least 1 minute and 1,000 accounts")
    if settings.directory.exists():
        parser.error(f"{settings.directory} exists: remove it, or choose another directory")
    return settings


def rehearse(settings):
    record = history.History(settings.directory / "history.jsonl")
    machine = Machine(settings.directory, record, settings.accounts)
    try:
        record.say(f"setting up {settings.accounts:,} accounts in {settings.directory}")
        deployment = Deployment(machine, settings)
        deployment.start()
        names = [it.name for it in (*deployment.members, deployment.applicant)]
        record.add("run", seed=settings.seed, validators=names, accounts=settings.accounts)
        schedule.perform(deployment)
        record.add("end")
        record.say("stopping and auditing")
        deployment.stop()
    except (Exception, KeyboardInterrupt):
        record.add("end")
        record.problem(traceback.format_exc())
    finally:
        machine.close()


def judge(directory):
    """Returns the exit status."""
    entries, export = history.read(directory / "history.jsonl"), directory / "ledger.sqlite"
    if not entries["run"]:
        return 1
    (directory / "latency.svg").write_text(plot.svg(entries))
    found = list(verdict.violations(entries, verdict.read_ledger(export) if export.exists() else None))
    print("", *report.lines(entries), *found[:50], sep="\n")
    print(f"FAILED: {len(found)} violations" if found else "passed", f"(history, logs and plot: {directory})")
    return 1 if found else 0


if __name__ == "__main__":
    given = read_settings()
    given.directory.mkdir(parents=True)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    sys.setswitchinterval(0.05)  # each of the hundreds of threads that wait for the interpreter wakes this often
    rehearse(given)
    sys.exit(judge(given.directory))
