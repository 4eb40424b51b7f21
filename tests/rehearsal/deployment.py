"""Everything that runs in a rehearsal, and its first day."""
import json
import pathlib

import population
from clients import Clients
from machine import Service
from observers import Observers
from organisation import in_parallel
from remote_organisation import RemoteOrganisation
from support import zef
from verdict import BALANCE

FOUNDERS = {"alpha": "pool", "beta": "fleet", "gamma": "single", "delta": "single"}
HERE = pathlib.Path(__file__).parent


class Deployment:
    def __init__(self, machine, settings):
        self.machine, self.settings, self.history = machine, settings, machine.history
        self.members = [RemoteOrganisation(machine, settings, *it, settings.earlier) for it in FOUNDERS.items()]
        self.applicant = RemoteOrganisation(machine, settings, "epsilon", "single", zef)
        everyone = [*self.members, self.applicant]
        self.successor = RemoteOrganisation(machine, settings, "zeta", "single", zef)
        links = [link for it in (*everyone, self.successor) for link in (it.frames, it.http)]
        self.links = Service(machine, "links", ["node", HERE / "links.mjs", json.dumps(links)])
        self.clients = Clients(machine, settings, everyone)
        self.observers = Observers(machine)

    def start(self):
        self.links.start()
        in_parallel(lambda it: it.init("--accept-rollback-risk"), self.members)  # the upgrade adds their anchors
        in_parallel(lambda it: it.init("--anchor", it.anchor.url), (self.applicant, self.successor))
        descriptors = [f"{it.name}/descriptor.json" for it in self.members]
        accounts = [*self.clients.create_keys(), f"--account=epsilon/validator.key:{BALANCE}"]
        create = ("genesis", "create", *descriptors, *accounts, "--out", "genesis.json")
        self.machine.done(*create, program=self.settings.earlier)
        population.add_parents(self.machine)
        for step in (RemoteOrganisation.join, RemoteOrganisation.start, RemoteOrganisation.await_health):
            in_parallel(step, self.members)
        population.open_accounts(self.machine, self.members, self.settings.accounts, payments=1)
        self.clients.create_wallets()
        self.observers.watch(self.members)
        self.clients.start()

    def stop(self):
        self.clients.stop()
        in_parallel(lambda it: it.done("doctor"), self.members)
        self.observers.await_clean_audit()
        self.observers.stop()
        for member in self.members:
            member.stop()  # which publishes the last payments
        self.observers.export_ledger()
