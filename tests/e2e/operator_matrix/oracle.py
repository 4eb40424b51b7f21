"""Compares a Truth with what the operator's observers report, and with what the probe finds.

Readiness and alerts are read first, because they must find a fault unaided. `zef status` then makes the workers test
themselves, the doctor wakes a resting process, and the probe follows. Readiness and alerts must then still agree.

Bounds: readiness, alerts and the probe have CONVERGE_SECONDS in all, and at least GRACE_SECONDS each. Status and doctor
have as long to turn green, but must report a fault at the first call. Alerts count while they are pending.
"""
import re
import time

from machine import wait_for

from .probe import ATTEMPT_SECONDS, PAYMENT_SECONDS
from .stage import page
from .truth import EITHER, HEALTHY

CONVERGE_SECONDS, GRACE_SECONDS = 45, 5
PUBLISH_SECONDS, SILENCE_SECONDS = 20, 3  # until a head appears, and for which none may
EVALUATION_SECONDS = 2  # from a scrape to the alerts
UNAVAILABLE = 3
ACCUSATIONS = ("ZefDoubleSigning", "ZefLostVotes", "equivocation", "lost_votes")
NO_QUORUM = ("ZefNoQuorum", "no_quorum")
# Its five-minute window sees every slow start on a busy machine.
LOAD = ("ZefSlowAnswers",)
# Their windows still contain an outage that has ended.
AFTERMATH = ("ZefQueriesFail", "ZefOverloaded")


def problems_in(findings):
    return [it for it in findings if it["result"] in ("warning", "failure")]


class Oracle:
    def __init__(self, stage):
        self.stage, self.probe = stage, stage.probe
        self.past = set(LOAD)  # alerts about earlier events, which may remain
        self.reports = []  # of the checks that failed
        self.said = {}  # by observer, in the current check

    @property
    def subject(self):
        return self.stage.subject

    def check(self, moment, truth=HEALTHY, observers=None, seconds=CONVERGE_SECONDS):
        """Records a disagreement and returns, so that the later moments are checked too."""
        if not truth.alerts:
            self.stage.await_rest(self.stage.members)
        end = time.monotonic() + seconds
        self.said, wrong, heard = {}, [], set()
        passive = (self.readiness, self.alerts)
        for observer in observers or (*passive, self.status, self.doctor, self.clients, *passive):
            if wrong and observer in heard:
                continue  # which would replace what it said
            heard.add(observer)
            at_once = truth.causes and observer in (self.status, self.doctor)
            limit = 0 if at_once else max(end, time.monotonic() + GRACE_SECONDS)
            while (found := list(observer(truth))) and time.monotonic() < limit:
                time.sleep(0.5 if observer in passive else 2)
            wrong += [f"{observer.__name__}: {it}" for it in found]
        self.stage.history.add("check", moment=moment, wrong=wrong, said=self.said)
        if wrong:
            said = [f"| {name}: {text}" for name, text in self.said.items()]
            self.reports.append("\n      ".join([f"{moment}:", *wrong, *said]))
        if truth.causes:
            self.past.update(AFTERMATH)

    def check_lasting(self, moment, truth, observers=None):
        """A fault that a restart does not repair must be reported after one too, once a client has paid."""
        self.check(moment, truth, observers)
        self.subject.stop()
        self.subject.start()
        started = time.time()
        self.probe.attempt_payment()
        query = f"min(timestamp(up)) > {started + EVALUATION_SECONDS}"
        wait_for(lambda: self.stage.prometheus.query(query), "the alerts are about the new processes", 30)
        self.stage.await_rest()
        self.check(f"{moment}, after a restart", truth, observers)

    def unfounded(self, names, truth, true):
        """An outage has many consequences, so while there is one only what is certainly false counts."""
        names = set(names) - {*true, *truth.tolerated, *self.past}
        if truth.votes and truth.pays:
            return sorted(names)
        return sorted(names & {*ACCUSATIONS, *(NO_QUORUM if truth.pays else ())})

    def readiness(self, truth):
        for service in self.subject.services:
            if not service.wanted or service in truth.frozen:
                continue
            try:
                status, text = page(service, "/readyz")
            except OSError as error:
                status, text = 0, str(error)
            self.said[f"/readyz of {service.name}"] = f"{status} {text.strip()[:300]}"
            if truth.unready and service in self.subject.voters:
                if status != 503 or not re.search(f"^{truth.unready}: ", text, re.M):
                    yield f"{service.name} should be unready with the cause {truth.unready}"
            elif truth.unready == "store" and service.command[1] == "controller":
                continue  # it has the same store, but need not have used it since
            elif status != 200 or text not in ("serves\n", "rests\n"):
                yield f"{service.name} should be ready"

    def alerts(self, truth):
        prometheus = self.stage.prometheus
        active = [it["labels"] for it in prometheus.ask("alerts").get("alerts", [])]
        self.said["alerts"] = ", ".join(sorted({f"{it['alertname']} ({it['severity']})" for it in active})) or "none"
        names = {it["alertname"] for it in active}
        roles = {it["metric"]["role"] for it in prometheus.query("zef:role:expected")}
        if missing := {it.command[1] for it in self.subject.services} - {"signer"} - roles:
            yield f"the rules do not know the roles {sorted(missing)}"
        yield from (f"{it} is missing" for it in truth.alerts if it not in names)
        severities = {it["severity"] for it in active if it["alertname"] in truth.alerts}
        if truth.causes and severities and "page" not in severities:
            yield "the fault's alert does not page"
        yield from (f"{it} is unfounded" for it in self.unfounded(names, truth, truth.alerts))

    def judge(self, name, outcome, findings, truth, causes, warnings):
        """What status and doctor have in common."""
        problems = problems_in(findings)
        listed = [f"{it['result']} {it['cause']}: {it['message'][:250]}" for it in problems]
        self.said[name] = "; ".join([f"status {outcome.status}", *(listed or [outcome.err.strip()[-300:]])])
        found = {it["cause"] for it in problems}
        failed = {it["cause"] for it in problems if it["result"] == "failure"}
        if causes and (outcome.status == 0 or not failed & set(causes)):
            yield f"should fail with {' or '.join(causes)}"
        elif causes and not all(re.search(truth.words, it) for it in (outcome.json["message"], outcome.err)):
            yield f"the message should match '{truth.words}'"
        elif not causes and (outcome.status != 0 or failed) and not (failed and failed <= set(truth.tolerated)):
            yield "should not fail"
        if not truth.causes:
            yield from (f"should report {it}" for it in warnings if it not in found)
        yield from (f"{it} is unfounded" for it in self.unfounded(found, truth, causes + warnings))

    def status(self, truth):
        outcome = self.subject.run("status", "--once", "--json")
        report = outcome.json
        yield from self.judge("status", outcome, report.get("findings", []), truth, truth.causes, truth.warnings)
        if report.get("healthy", False) != (outcome.status == 0):
            yield "`healthy` contradicts the exit status"
        if truth.all_down and self.subject.run("status").status != UNAVAILABLE:
            yield "should fail without --once too"

    def doctor(self, truth):
        outcome = self.subject.run("doctor", "--json")
        report, causes = outcome.json, truth.causes or truth.doctor_causes
        yield from self.judge(
            "doctor", outcome, report["checks"], truth, causes, truth.warnings + truth.doctor_warnings
        )
        if causes and outcome.status != 0:
            if (outcome.status, report.get("cause") in causes) != (1, True):
                yield f"should exit with 1, and give {' or '.join(causes)} as the most fundamental cause"
            if not re.search(truth.doctor_words, report["message"]):
                yield f"the message should match '{truth.doctor_words}'"
        yield from (f"{it['cause']} has no fix" for it in problems_in(report["checks"]) if not it.get("fix"))

    def clients(self, truth):
        voted, response = self.probe.vote()
        self.said["probe's vote"] = f"{'valid' if voted else 'none'}: {str(response)[:300]}"
        if truth.votes is not EITHER and voted != truth.votes:
            yield f"the validator should give {'a' if truth.votes else 'no'} vote"
            return
        head = self.probe.head()
        paid, why = self.probe.pay(PAYMENT_SECONDS if truth.pays else ATTEMPT_SECONDS)
        self.said["probe's payment"] = "final" if paid else f"failed: {why}"
        if paid != truth.pays:
            yield f"a payment should {'succeed' if truth.pays else 'fail'}"
        elif paid and voted and truth.publishes is not EITHER:
            end = time.monotonic() + (PUBLISH_SECONDS if truth.publishes else SILENCE_SECONDS)
            while not (changed := self.probe.head() != head) and time.monotonic() < end:
                time.sleep(0.2)
            self.said["public head"] = "new" if changed else "unchanged"
            if changed != truth.publishes:
                yield f"the payment should {'' if truth.publishes else 'not '}lead to a new public head"
