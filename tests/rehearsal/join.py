"""Measures two joins and a sweep among used accounts, in the rehearsal's conditions (make join)."""
import argparse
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


class Joins:
    def __init__(self, machine, settings):
        self.machine, self.settings = machine, settings
        self.members = [RemoteOrganisation(machine, settings, it, "single", zef) for it in NAMES]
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

    def measure(self, what, validators, is_done):
        """Until `is_done` holds for the status of the first validator."""
        services = [it.services[0] for it in validators]
        before, first, began = list(map(cpu_seconds, services)), len(self.payments), time.monotonic()
        while not is_done(validators[0].run("status", "--once", "--json").json):
            time.sleep(2)
        print(f"{what}: {time.monotonic() - began:.0f} s")
        for validator, service, earlier in zip(validators, services, before):
            used = cpu_seconds(service) - earlier
            print(f"  {validator.name}: {used:.1f} s of CPU time, {peak_mib(service.process)} MiB so far")
        self.report_payments(first)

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
        self.measure(what, [newcomer, *self.members], lambda it: (it.get("healing") or {}).get("level_ms"))

    def run(self):
        self.set_up()
        wait_for(lambda: len(self.payments) > 10 * self.settings.rate, "payments are made")
        print("before:")
        self.report_payments(self.settings.rate)
        self.newcomers[0].configure(f'history-from = ["{self.public_url}"]')
        self.join("catch-up from a bucket", self.newcomers[0], [])
        self.newcomers[0].kill()
        self.join("catch-up from peers", self.newcomers[1], self.members[:-1])
        self.measure("adoption and sweep", [*self.members, self.newcomers[1]], lambda it: it.get("may_stop"))
        assert all(it["paid"] for it in self.payments), "a payment failed: see logs/payers.log"


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", type=lambda it: pathlib.Path(it).resolve(), help="a new directory for all files")
    parser.add_argument("--accounts", type=int, default=1_000_000)
    parser.add_argument("--payments", type=int, default=9, help="in the history of each account")
    parser.add_argument("--rate", type=int, default=100, help="payments per second meanwhile")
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
