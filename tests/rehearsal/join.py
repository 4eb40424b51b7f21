"""Measures two joins and a sweep among used accounts, in the rehearsal's conditions (make join)."""
import argparse
import concurrent.futures
import json
import os
import pathlib
import re
import signal
import statistics
import sys
import time

import history
import population
from machine import Machine, Service, wait_for
from organisation import in_parallel
from remote_organisation import RemoteOrganisation
from support import zef

NAMES = ("alpha", "beta", "gamma", "delta")


def cpu_seconds(service):
    fields = pathlib.Path(f"/proc/{service.process.pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def peak_mib(process):
    """0 once it has exited."""
    peak = re.search(r"VmHWM:\s+(\d+)", pathlib.Path(f"/proc/{process.pid}/status").read_text())
    return int(peak[1]) >> 10 if peak else 0


def sample_peak_mib(process):
    """Until it exits. Its ru_maxrss would include the memory of this process, from before the exec."""
    peak = 0
    while current := peak_mib(process):
        peak = current
        time.sleep(0.2)
    return peak


class Joins:
    def __init__(self, machine, settings):
        self.machine, self.settings = machine, settings
        programs = [settings.earlier] * settings.mixed + [zef] * (len(NAMES) - settings.mixed)
        self.members = [RemoteOrganisation(machine, settings, name, "single", it) for name, it in zip(NAMES, programs)]
        self.newcomers = [RemoteOrganisation(machine, settings, it, "single", zef) for it in ("epsilon", "zeta")]
        self.publisher, self.payments = self.members[-1], []
        inner, outer = self.publisher.public.server_address[1], machine.free_port()
        self.public_url = self.publisher.public.web_url.replace(f":{inner}/", f":{outer}/")
        ports = [(it.frames["outer"], it.frames["inner"]) for it in self.members + self.newcomers] + [(outer, inner)]
        links = [{"outer": it[0], "inner": it[1]} for it in ports]
        script = pathlib.Path(__file__).with_name("links.mjs")
        self.links = Service(machine, "links", ["node", script, json.dumps(links)])
        command = [population.program(), "pay", "genesis.bcs", "network.json", settings.accounts, settings.rate]
        self.payers = Service(machine, "payers", command, on_line=self.payments.append)

    def start(self, organisation, *flags):
        """Garbage goes early, so that the buckets fit on the disk."""
        organisation.configure("garbage-grace-s = 120")
        organisation.done("validator", "join", organisation.name, "--genesis", organisation.genesis, *flags)
        if organisation is self.publisher:
            organisation.publish()
        organisation.start()

    def set_up(self):
        self.links.start()
        in_parallel(lambda it: it.init("--anchor", it.anchor.url), self.members + self.newcomers)
        self.machine.done("genesis", "create", *(f"{it}/descriptor.json" for it in NAMES), "--out", "genesis.json")
        population.add_parents(self.machine)
        in_parallel(self.start, self.members)
        population.open_accounts(self.machine, self.members, self.settings.accounts, self.settings.payments)
        for member in self.members:  # a clean stop publishes everything
            member.stop()
            member.start()
        self.publisher.done("epoch", "status")  # which wakes them
        in_parallel(RemoteOrganisation.await_health, self.members)
        self.payers.start()

    def measure(self, what, validators, *words):
        services = [it.services[0] for it in validators]
        before, first, began = list(map(cpu_seconds, services)), len(self.payments), time.monotonic()
        with open(self.machine.dir / "logs/commands.log", "a") as log:
            process = self.machine.spawn(["nice", zef, *words], self.publisher.variables, stderr=log)
            with concurrent.futures.ThreadPoolExecutor(1) as pool:
                sampling = pool.submit(sample_peak_mib, process)
                output = process.stdout.read()
            _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        assert process.returncode == 0, f"{what} ended with status {process.returncode}: {output[-2000:]}"
        print(f"{what}: {time.monotonic() - began:.0f} s;", output.splitlines()[0])
        print(f"  command: {usage.ru_utime + usage.ru_stime:.1f} s of CPU time, {sampling.result()} MiB")
        for validator, service, earlier in zip(validators, services, before):
            used = cpu_seconds(service) - earlier
            print(f"  {validator.name}: {used:.1f} s of CPU time, {peak_mib(service.process)} MiB so far")
        self.report_payments(first)

    def report_payments(self, first):
        payments = self.payments[first:]
        cuts = statistics.quantiles([it["seconds"] for it in payments], n=100)
        failed = sum(not it["paid"] for it in payments)
        print(f"  {len(payments):,} payments, {failed} failed: p50 {cuts[49]:.2f} s, p99 {cuts[98]:.2f} s", flush=True)

    def join(self, what, newcomer, *flags):
        proposal = f"{newcomer.name}.json"
        replace = ("--replace", f"alpha={newcomer.name}/descriptor.json", "--reward", "alpha=0")
        self.publisher.done("epoch", "draft", "--out", proposal, *replace)
        self.start(newcomer, "--proposal", proposal, "--network", f"{self.publisher.name}/network.json")
        self.measure(what, [newcomer, *self.members], "validator", "catch-up", proposal, *flags)
        return proposal

    def run(self):
        self.set_up()
        wait_for(lambda: len(self.payments) > 10 * self.settings.rate, "payments are made")
        print("before:")
        self.report_payments(self.settings.rate)
        self.join("catch-up from a bucket", self.newcomers[0], "--from", self.public_url)
        self.newcomers[0].kill()
        proposal = self.join("catch-up from peers", self.newcomers[1])
        for words in (("approve", proposal, "--yes"), ("adopt", proposal)):
            for voter in self.members[1:]:
                voter.done("epoch", *words)
        self.measure("sweep", [self.newcomers[1], *self.members], "epoch", "sweep")
        assert all(it["paid"] for it in self.payments), "a payment failed: see logs/payers.log"


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", type=lambda it: pathlib.Path(it).resolve(), help="a new directory for all files")
    parser.add_argument("--accounts", type=int, default=1_000_000)
    parser.add_argument("--payments", type=int, default=9, help="in the history of each account")
    parser.add_argument("--rate", type=int, default=100, help="payments per second meanwhile")
    parser.add_argument("--earlier", help="the program of an earlier release")
    parser.add_argument("--mixed", type=int, default=0, choices=range(5), help="members that run --earlier")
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
