"""Prometheus with the shipped rules and intervals, and an auditor. Both report to the history."""
import json
import time

from machine import Service, wait_for
from monitored import Prometheus, shipped
from support import zef

UNPROVEN_SECONDS = 1800  # after which ZefAuditUnproven fires


class Observers:
    def __init__(self, machine):
        self.machine, self.history = machine, machine.history
        self.metrics = f"127.0.0.1:{machine.free_port()}"
        self.auditor = Service(machine, "auditor", [], on_line=self.record_audit)
        self.verdict = None  # of the running auditor
        self.sources = []
        self.prometheus = None

    def watch(self, organisations):
        """Starts to watch these validators. The buckets of a replaced key stay in the audit."""
        targets = [{"targets": it.metrics, "labels": {"validator": it.name}} for it in organisations]
        targets.append({"targets": [self.metrics], "labels": {"job": "auditor"}})
        (self.machine.dir / "targets").write_text(json.dumps(targets))
        listed = (self.machine.dir / "targets").rename(self.machine.dir / "metrics.json")
        if self.prometheus:
            self.auditor.kill()
        else:
            self.prometheus = Prometheus(self.machine.dir, (shipped / "rules.yml").read_text(), listed, "10s")
            self.machine.children.add(self.prometheus.process)
            self.machine.thread(self.record_alerts)
        self.sources += [it.public.web_url for it in organisations if it.public.web_url not in self.sources]
        flags = ["--genesis", "genesis.bcs", "--resume", "audit.state", "--metrics", self.metrics, "--json"]
        self.auditor.command = ["nice", zef, "audit", *self.sources, "--watch", *flags]
        self.verdict = None
        self.auditor.launch()

    def record_audit(self, report):
        self.history.add("audit", report=report)
        self.verdict = report["verdict"]

    def await_clean_audit(self):
        """A validator that has just joined needs a publication period for its first tables."""
        wait_for(lambda: self.verdict == "clean", "the auditor's verdict is clean", UNPROVEN_SECONDS)

    def record_alerts(self):
        known = set()
        while self.prometheus.process.poll() is None:
            alerts = self.prometheus.ask("alerts").get("alerts", [])
            labels = [it["labels"] for it in alerts if it["state"] == "firing"]
            firing = {(it["alertname"], it["severity"], it.get("peer") or it.get("validator")) for it in labels}
            for name, severity, subject in firing:
                self.history.add("alert", name=name, severity=severity, subject=subject)
            for name, severity, subject in firing - known:
                self.history.say(f"  {severity}: {name}, {subject}")
            known = firing
            time.sleep(2)

    def stop(self):
        self.prometheus.kill()
        self.auditor.kill()

    def export_ledger(self):
        """Completes the continuous audit, and has a fresh one write ledger.sqlite."""
        given = (*self.sources, "--genesis", "genesis.bcs")
        export = self.machine.thread(self.machine.done, "audit", "export", "ledger.sqlite", *given)
        audit = self.machine.run("audit", *given, "--resume", "audit.state", "--json")
        export.join()
        self.record_audit(audit.json)
        assert audit.status == 0, f"the final audit is not clean: {audit.out}"
        assert audit.json["quorum"], "the final audit does not cover a quorum"
