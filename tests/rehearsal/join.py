"""Measures the healers' tasks among used accounts, in the rehearsal's conditions (make join)."""
import argparse
import contextlib
import json
import os
import pathlib
import re
import signal
import statistics
import sys
import time
import urllib.request

import history
import population
from machine import Machine, Service, wait_for
from organisation import in_parallel
from ports import free_port
from remote_organisation import RemoteOrganisation
from support import zef

NAMES, NEWCOMERS = ("alpha", "beta", "gamma", "delta"), ("epsilon", "zeta")
LEVEL, SWEPT = "zef_healer_level_timestamp_seconds", "zef_healer_swept_epoch"
TASKS = ("repair", "overhead", "bucket", "peers", "sweep", "fees")
TASK_SECONDS_MAX = 3600


def cpu_seconds(service):
    fields = pathlib.Path(f"/proc/{service.process.pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def peak_mib(process):
    """0 once it has exited."""
    peak = re.search(r"VmHWM:\s+(\d+)", pathlib.Path(f"/proc/{process.pid}/status").read_text())
    return int(peak[1]) >> 10 if peak else 0


def healer_of(validator):
    return validator.having("validator", "controller")[0]


def metric(validator, series, service=None):
    """By default of the healer's process; 0 if the series is absent. Unlike the status, this wakes no validator."""
    address = validator.metrics[validator.services.index(service or healer_of(validator))]
    with urllib.request.urlopen(f"http://{address}/metrics", timeout=60) as page:
        return sum(map(float, re.findall(rf"^{series}\S* (\S+)$", page.read().decode(), re.M)))


def await_metric(validators, series, least):
    for validator in validators:
        wait_for(lambda it=validator: metric(it, series) >= least, f"{series} reaches {least}", TASK_SECONDS_MAX)


def restart(validator, heals):
    command = healer_of(validator).command
    command[:] = [it for it in command if it != "--no-healing"] + ([] if heals else ["--no-healing"])
    validator.stop()
    validator.start()


def usage(validators):
    """CPU seconds, GETs and bytes read, of all validators together."""
    series = ('zef_store_requests_total{[^}]*request="get"', "zef_store_read_bytes_total")
    return [
        sum(cpu_seconds(service) for it in validators for service in it.services),
        *(sum(metric(it, name) for it in validators) for name in series),
    ]


def await_quiet(validators):
    """Cooling and compaction continue for minutes after the accounts were opened."""

    def is_quiet():
        before = usage(validators)[2]
        time.sleep(10)
        return usage(validators)[2] - before < 1e6

    wait_for(is_quiet, "the validators are quiet", TASK_SECONDS_MAX)


class Joins:
    def __init__(self, machine, settings):
        self.machine, self.settings = machine, settings
        shape = settings.workers or "single"
        self.members = [RemoteOrganisation(machine, settings, it, shape, settings.earlier or zef) for it in NAMES]
        self.newcomers = [RemoteOrganisation(machine, settings, it, shape, zef) for it in NEWCOMERS]
        if settings.earlier:
            self.newcomers.append(RemoteOrganisation(machine, settings, "earlier", shape, settings.earlier))
        self.publisher, self.payments = self.members[-1], []
        inner, outer = self.publisher.public.server_address[1], free_port()
        self.public_url = self.publisher.public.web_url.replace(f":{inner}/", f":{outer}/")
        ports = [(it.frames["outer"], it.frames["inner"]) for it in self.members + self.newcomers] + [(outer, inner)]
        links = [{"outer": it[0], "inner": it[1]} for it in ports]
        script = pathlib.Path(__file__).with_name("links.mjs")
        self.links = Service(machine, "links", ["node", script, json.dumps(links)])
        self.payers = self.payers_at(settings.rate)

    def payers_at(self, rate, program=None):
        program = program or population.program()
        command = [program, "pay", "genesis.bcs", "network.json", self.settings.accounts, rate]
        return Service(self.machine, "payers", command, on_line=self.payments.append)

    def start(self, organisation, *flags):
        """Garbage goes early, so that the buckets fit on the disk."""
        organisation.configure("garbage-grace-s = 120")
        organisation.done("validator", "join", organisation.name, "--genesis", organisation.genesis, *flags)
        if organisation is self.publisher:
            organisation.publish()
        organisation.start()

    def set_up(self):
        self.links.start()
        workers = ("--workers", self.settings.workers) if self.settings.workers else ()
        in_parallel(lambda it: it.init("--anchor", it.anchor.url, *workers), self.members + self.newcomers)
        descriptors = [f"{it}/descriptor.json" for it in NAMES]
        self.machine.done("genesis", "create", *descriptors, "--out", "genesis.json", program=self.publisher.program)
        population.add_parents(self.machine)
        # A healer would bring a member votes that were made with its key, but not by it.
        for member in () if self.settings.earlier else self.members:
            healer_of(member).command.append("--no-healing")
        in_parallel(self.start, self.members)
        population.open_accounts(self.machine, self.members, self.settings.accounts, self.settings.payments)

    def join_earlier_release(self):
        """In release 0.5.0, a command catches the newcomer up. The payers are those of its own build."""
        for member in self.members:  # a clean stop publishes everything
            member.stop()
            member.start()
        self.publisher.done("epoch", "status")  # which wakes them
        in_parallel(RemoteOrganisation.await_health, self.members)
        payers = self.payers_at(self.settings.rate, self.settings.earlier.parent / "tests/rehearsal/zef_used_accounts")
        payers.start()
        newcomer = self.newcomers.pop()
        self.publisher.done("epoch", "draft", "--out", "earlier.json", "--replace", "alpha=earlier/descriptor.json")
        self.start(newcomer, "--proposal", "earlier.json", "--network", f"{self.publisher.name}/network.json")
        with self.measuring("the earlier release's catch-up from peers", [newcomer, *self.members]):
            self.publisher.done("validator", "catch-up", "earlier.json")
        payers.kill()
        newcomer.kill()

    def upgrade(self, member):
        member.stop()
        member.program = zef
        for service in member.services:
            service.command[0] = zef
        member.done("store", "upgrade")
        member.start()

    def start_healers(self):
        for member in self.members:  # a clean stop publishes everything
            restart(member, heals=True)
        began = time.time()
        self.publisher.done("epoch", "status")  # which wakes them
        await_metric(self.members, LEVEL, began)
        in_parallel(RemoteOrganisation.await_health, self.members)
        in_parallel(self.limit_cpu, self.members)

    def limit_cpu(self, validator):
        """Each worker then runs as on a slow machine of its own."""
        script = pathlib.Path(__file__).with_name("cpu_limit.py")
        for worker in validator.having("worker") if self.settings.worker_cpu else ():
            self.machine.spawn([sys.executable, script, self.settings.worker_cpu, worker.process.pid])

    def restart_and_await_level(self, validator):
        began = time.time()
        validator.start()
        await_metric([validator], LEVEL, began)
        return time.time() - began

    def repair(self):
        """Without other payments, so that the validators do nothing else."""
        laggard, *others = self.members
        laggard.stop()
        payers, first = self.payers_at(1), len(self.payments)
        payers.start()
        wait_for(lambda: len(self.payments) >= first + 10, "ten payments are made")
        payers.kill()
        time.sleep(35)  # for the checkpoints and the passes that these payments cause
        await_quiet(others)
        before = usage(others)
        seconds = self.restart_and_await_level(laggard)
        cpu, gets, read = (now - earlier for now, earlier in zip(usage(others), before))
        print(f"ten missed payments: {seconds:.1f} s, including the start")
        print(f"  the peers together: {cpu:.2f} s of CPU time, {gets:.0f} GETs, {read / 1000:.0f} KB read", flush=True)

    def repair_under_load(self):
        self.members[0].stop()
        print(f"a restart under load: level after {self.restart_and_await_level(self.members[0]):.1f} s", flush=True)

    def overhead(self):
        """Alternates, so that a drift of the machine's speed affects both sides."""
        costs = {False: [], True: []}
        for heals in (False, True) * 3:
            for member in self.members:
                restart(member, heals)
            time.sleep(15)
            before, first = usage(self.members)[0], len(self.payments)
            time.sleep(30)  # one period of checkpoints
            costs[heals].append((usage(self.members)[0] - before) / (len(self.payments) - first) / len(self.members))
        without, healed = (statistics.median(costs[it]) * 1e6 for it in (False, True))
        print(f"CPU time per payment and validator: {healed:.0f} us, and {without:.0f} us without healers", flush=True)
        print("  each run, with and without:", *([round(it * 1e6) for it in costs[heals]] for heals in (True, False)))

    def change_fees(self):
        proposal = self.publisher.done("epoch", "propose", "--fees-by", 10, "--yes", "--json").json["id"]
        epoch = metric(self.publisher, SWEPT) + 1
        for voter in self.members[1:3]:
            voter.done("epoch", "approve", proposal, "--yes")
        first, began = len(self.payments), time.monotonic()
        await_metric(self.members, SWEPT, epoch)
        print(f"a change of fees: complete {time.monotonic() - began:.0f} s after the last consent")
        self.report_payments(first)

    def measure(self, what, validators, is_done):
        """Until `is_done` holds for the status of the first validator."""

        def look():
            return is_done(validators[0].run("status", "--once", "--json").json) or time.sleep(2)

        with self.measuring(what, validators):
            wait_for(look, what, TASK_SECONDS_MAX)

    @contextlib.contextmanager
    def measuring(self, what, validators):
        services = [service for it in validators for service in it.services]
        before, first, began = list(map(cpu_seconds, services)), len(self.payments), time.monotonic()
        yield
        print(f"{what}: {time.monotonic() - began:.0f} s")
        for service, earlier in zip(services, before):
            used = cpu_seconds(service) - earlier
            print(f"  {service.name}: {used:.1f} s of CPU time, {peak_mib(service.process)} MiB so far")
        self.report_payments(first)
        assert len(self.payments) - first > self.settings.rate * (time.monotonic() - began) / 2, "the payers stalled"

    def report_payments(self, first):
        payments = self.payments[first:]
        cuts = statistics.quantiles([it["seconds"] for it in payments], n=100)
        failed = sum(not it["paid"] for it in payments)
        print(f"  {len(payments):,} payments, {failed} failed: p50 {cuts[49]:.2f} s, p99 {cuts[98]:.2f} s", flush=True)

    def join(self, what, newcomer, approvers):
        """A consent gives the newcomer its own budget at the approver."""
        replace = ("--replace", f"alpha={newcomer.name}/descriptor.json", "--reward", "alpha=0")
        proposal = self.publisher.done("epoch", "propose", *replace, "--yes", "--json").json["id"]
        for voter in approvers:
            voter.done("epoch", "approve", proposal, "--yes")
        self.start(newcomer, "--proposal", proposal, "--network", f"{self.publisher.name}/network.json")
        self.limit_cpu(newcomer)
        self.measure(what, [newcomer, *self.members], lambda it: (it.get("healing") or {}).get("level_ms"))
        workers = newcomer.having("worker", "validator")
        executed = sum(metric(newcomer, "zef_worker_executions_total", it) for it in workers)
        assert executed >= self.settings.accounts, f"the newcomer is level after only {executed:.0f} certificates"

    def run(self):
        tasks = self.settings.tasks
        self.set_up()
        if self.settings.earlier:
            self.join_earlier_release()
            in_parallel(self.upgrade, self.members)
        self.start_healers()
        if "repair" in tasks:
            self.repair()
        first = len(self.payments)
        self.payers.start()
        wait_for(lambda: len(self.payments) > first + 10 * self.settings.rate, "payments are made")
        print("before:")
        self.report_payments(first + self.settings.rate)
        if "repair" in tasks:
            self.repair_under_load()
        if "overhead" in tasks:
            self.overhead()
        if "bucket" in tasks:
            self.newcomers[0].configure(f'history-from = ["{self.public_url}"]')
            self.join("catch-up from a bucket", self.newcomers[0], [])
            self.newcomers[0].kill()
        if "peers" in tasks or "sweep" in tasks:
            self.join("catch-up from peers", self.newcomers[1], self.members[:-1] if "sweep" in tasks else [])
        if "sweep" in tasks:
            self.measure("adoption and sweep", [*self.members, self.newcomers[1]], lambda it: it.get("may_stop"))
            self.members[0].stop()
            self.members[0] = self.newcomers[1]
        if "fees" in tasks:
            self.change_fees()
        assert all(it["paid"] for it in self.payments), "a payment failed: see logs/payers.log"


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", type=lambda it: pathlib.Path(it).resolve(), help="a new directory for all files")
    parser.add_argument("--accounts", type=int, default=1_000_000)
    parser.add_argument("--payments", type=int, default=9, help="in the history of each account")
    parser.add_argument("--rate", type=int, default=100, help="payments per second meanwhile")
    parser.add_argument("--workers", type=int, help="of each validator, instead of a single process")
    parser.add_argument("--worker-cpu", type=float, help="the share of a core to which each worker is limited")
    parser.add_argument("--earlier", type=pathlib.Path, help="release 0.5.0, whose join is timed before an upgrade")
    parser.add_argument("--tasks", nargs="+", choices=TASKS, default=TASKS)
    parser.set_defaults(seed=1, minutes=12)  # for RemoteOrganisation: publish every minute
    settings = parser.parse_args()
    settings.directory.mkdir(parents=True)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    sys.setswitchinterval(0.05)
    machine = Machine(settings.directory, history.History(settings.directory / "history.jsonl"), settings.accounts)
    try:
        Joins(machine, settings).run()
    finally:
        machine.close()


if __name__ == "__main__":
    main()
