"""An auditor, and for it and each organisation a Prometheus with the shipped rules and intervals. All report to the
history."""
import time

from machine import Service, wait_for
from monitored import Prometheus, shipped, write_targets
from ports import free_port
from support import zef

AUDITOR = "auditor"
UNPROVEN_SECONDS = 1800  # after which ZefAuditUnproven fires


class Observers:
    def __init__(self, machine):
        self.machine, self.history = machine, machine.history
        self.metrics = f"127.0.0.1:{free_port()}"
        self.auditor = Service(machine, "auditor", [], on_line=self.record_audit)
        self.verdict = None  # of the running auditor
        self.sources = []
        self.prometheuses = {}  # by owner

    def watch(self, organisations):
        """Starts to watch these validators. The buckets of a replaced key stay in the audit."""
        if self.prometheuses:
            self.auditor.kill()
        self.monitor(AUDITOR, [self.metrics], job="auditor")
        for organisation in organisations:
            self.monitor(organisation.name, organisation.metrics, validator=organisation.name)
        self.sources += [it.public.web_url for it in organisations if it.public.web_url not in self.sources]
        flags = ["--genesis", "genesis.bcs", "--offline", "--resume", "audit.state"]
        flags += ["--metrics", self.metrics, "--json"]
        self.auditor.command = ["nice", zef, "audit", *self.sources, "--watch", *flags]
        self.verdict = None
        self.auditor.launch()

    def forget(self, organisation):
        """For a validator that is about to stop for good."""
        self.prometheuses[organisation.name].kill()

    def record_audit(self, report):
        self.history.add("audit", report=report)
        self.verdict = report["verdict"]

    def await_clean_audit(self):
        """A validator that has just joined needs a publication period for its first tables."""
        wait_for(lambda: self.verdict == "clean", "the auditor's verdict is clean", UNPROVEN_SECONDS)

    def monitor(self, owner, targets, **labels):
        """Gives the owner a Prometheus that scrapes only its own processes, unless it has one."""
        if owner in self.prometheuses:
            return
        directory = self.machine.dir / "prometheus" / owner
        directory.mkdir(parents=True)
        write_targets(directory, [{"targets": targets, "labels": labels}])
        rules = (shipped / "rules.yml").read_text()
        self.prometheuses[owner] = Prometheus(directory, rules, "metrics.json", "10s", free_port())
        self.machine.children.add(self.prometheuses[owner].process)
        self.machine.thread(self.record_alerts, owner)

    def record_alerts(self, owner):
        prometheus, known = self.prometheuses[owner], set()
        while prometheus.process.poll() is None:
            alerts = prometheus.ask("alerts").get("alerts", [])
            labels = [it["labels"] for it in alerts if it["state"] == "firing"]
            firing = {(it["alertname"], it["severity"], it.get("peer") or it.get("validator")) for it in labels}
            for name, severity, subject in firing:
                self.history.add("alert", name=name, severity=severity, subject=subject, owner=owner)
            for name, severity, subject in firing - known:
                self.history.say(f"  {severity} for {owner}: {name}, {subject}")
            known = firing
            time.sleep(2)

    def stop(self):
        for prometheus in self.prometheuses.values():
            prometheus.kill()
        self.auditor.kill()

    def export_ledger(self):
        """Completes the continuous audit, and has a fresh one write ledger.sqlite."""
        given = (*self.sources, "--genesis", "genesis.bcs", "--offline")
        export = self.machine.thread(self.machine.done, "audit", "export", "ledger.sqlite", *given)
        audit = self.machine.run("audit", *given, "--resume", "audit.state", "--json")
        export.join()
        self.record_audit(audit.json)
        assert audit.status == 0, f"the final audit is not clean: {audit.out}"
        assert audit.json["quorum"], "the final audit does not cover a quorum"
