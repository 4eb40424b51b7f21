"""Each check of the rehearsal fails on a history with its violation. Every hour's schedule has every fault."""
import unittest
import xml.etree.ElementTree

import plot
import report
import schedule
import verdict
from history import ADMISSION, CRASH, FEES, RECOVERY, REPLACEMENT, by_kind


def entry(kind, at=1, **fields):
    return {"kind": kind, "at": at, **fields}


def vote(at, validator="alpha", request="a", waited=0.05):
    return entry("vote", at, validator=validator, slot=at, request=request, waited=waited)


def alert(at, name="ZefValidatorDown", severity="page", subject="alpha", owner="alpha"):
    return entry("alert", at, name=name, severity=severity, subject=subject, owner=owner)


class Verdict(unittest.TestCase):
    def setUp(self):
        """One payment to the shop, and an outage of alpha from 100 s to 220 s."""
        self.ledger, self.set_up_payments = {"p": [("7", "0", 5)]}, [("16/0", "17/0", 1)]
        self.entries = [
            entry("run", 0, seed=1, validators=["alpha"], accounts=1),
            entry("begin", id="p", client="wallet", to="0", amount=5, **{"from": "7"}),
            entry("told", 1.5, id="p", outcome="done"),
            entry("received", id="p", key="k", amount=5),
            entry("refusal", validator="alpha"),
            entry("contention", validator="alpha"),
            entry("audit", report={"verdict": "clean", "validators": []}),
            entry("step", 220, name="kill a validator", validator="alpha", began=100, alert="ZefValidatorDown"),
            alert(150),
            *(vote(at) for at in range(600) if not 100 < at < 220),
            entry("end", 600),
        ]

    def found(self, *more, without=()):
        history = by_kind([it for it in self.entries if it["kind"] not in without] + list(more))
        return {it.partition(":")[0] for it in verdict.violations(history, {"": self.set_up_payments} | self.ledger)}

    def test_a_correct_history_passes_also_with_repetitions(self):
        self.assertEqual(self.found(vote(3), entry("received", id="p", key="k", amount=5)), set())

    def test_a_replaced_validator_need_not_vote_again(self):
        votes = [vote(at, "delta") for at in range(500)]
        self.assertIn("outage without a fault", self.found(*votes))
        replaced = entry("step", 550, name=REPLACEMENT, validator="delta", began=490, alert="")
        self.assertEqual(self.found(*votes, replaced), set())

    def test_the_ledger_differs(self):
        paid = self.ledger["p"]
        for name, self.ledger in {"lost": {}, "doubled": {"p": paid * 2}, "altered": {"p": [("7", "0", 6)]}}.items():
            self.assertEqual(self.found(), {name, "misreported"})
        self.ledger = {"p": paid, "q": [("7", "8", 5)]}
        self.assertEqual(self.found(), {"invented"})
        self.ledger, self.set_up_payments = {"p": paid}, []
        self.assertEqual(self.found(), {"history"})

    def test_a_client_is_told_something_wrong(self):
        failed, unknown = (entry("told", id="p", outcome=it) for it in ("failed", "unknown"))
        self.assertEqual(self.found(failed, without=["told"]), {"false failure"})
        self.assertEqual(self.found(unknown, without=["told"]), {"frozen"})
        self.assertEqual(self.found(entry("received", id="p", key="other", amount=5)), {"misreported"})
        self.ledger = {}
        self.assertEqual(self.found(failed, without=["told", "received"]), {"refused", "untested"})

    def test_a_validator_signs_twice_or_is_accused(self):
        self.assertEqual(self.found(vote(3, request="b")), {"signed twice"})
        self.assertEqual(self.found(entry("audit", report={"verdict": "faulty", "validators": []})), {"accused"})
        self.assertEqual(self.found(entry("problem", what="a crash")), {"problem"})

    def test_alerts_do_not_match_outages(self):
        for useless in (alert(210), alert(150, "ZefValidatorSilent", "ticket")):
            self.assertEqual(self.found(useless, without=["alert"]), {"no alert"})
        for unfounded in (alert(50), alert(300), alert(150, subject="beta")):
            self.assertEqual(self.found(unfounded), {"unfounded page"})
        for name in ("ZefNoQuorum", *verdict.ACCUSATIONS):
            self.assertEqual(self.found(alert(150, name)), {"unfounded page"})
        harmless = entry("step", 500, name="freeze", validator="alpha", began=400, alert="ZefValidatorDown")
        self.assertEqual(self.found(harmless), {"no alert"})
        for validator, at in (("beta", 220), ("alpha", 120)):
            other = entry("step", at, name="upgrade", validator=validator, began=100, alert="")
            self.assertEqual(self.found(other, without=["step"]), {"outage without a fault"})

    def test_only_another_organisation_is_alerted(self):
        foreign = alert(150, owner="beta")
        self.assertEqual(self.found(foreign), set())
        self.assertEqual(self.found(foreign, without=["alert"]), {"no alert"})
        silent = entry("step", 220, name="upgrade", validator="alpha", began=100, alert="")
        self.assertEqual(self.found(silent, foreign, without=["alert", "step"]), {"no alert"})
        self.entries.remove(alert(150))
        self.assertEqual(self.found(foreign, alert(150, "ZefCannotSign")), {"no alert"})

    def test_a_lost_quorum_alerts_every_member(self):
        members = ["alpha", "beta", "gamma"]
        step = entry("step", 220, name="partition", validator="alpha", members=members, began=100, alert="ZefNoQuorum")
        votes = [vote(it["at"], name) for it in self.entries if it["kind"] == "vote" for name in members[1:]]
        alerts = [alert(150, "ZefNoQuorum", subject=it, owner=it) for it in members]
        self.assertEqual(self.found(step, *votes, *alerts, without=["step", "alert"]), set())
        step["members"] = [*members, "delta"]  # which keeps voting
        self.assertEqual(self.found(step, *votes, *alerts, without=["step", "alert"]), {"no alert"})

    def test_the_report_and_the_plot_show_the_history(self):
        crash = entry("step", 410, name=CRASH, validator="alpha", began=400, alert="")
        history = by_kind([*self.entries, crash, vote(401.5, waited=1.25)])
        for line in ("wallet, until done: p50 0.50 s", "failovers: 1.5 s", "alerts after: 50 s"):
            self.assertIn(line, "\n".join(report.lines(history)))
        self.assertIn(CRASH, xml.etree.ElementTree.fromstring(plot.svg(history)).itertext())

    def test_a_crash_that_delays_no_vote_has_a_failover_of_zero(self):
        crash = entry("step", 410, name=CRASH, validator="alpha", began=400.5, alert="")
        history = by_kind([*self.entries, crash, vote(400.49, waited=0.06)])
        self.assertIn("failovers: 0.0 s", report.lines(history))


class Schedule(unittest.TestCase):
    def test_the_seed_decides_the_order_of_all_faults(self):
        plans = [tuple(it.name for it in schedule.plan(seed, 60)) for seed in [0, *range(20)]]
        self.assertEqual(len(set(plans)), 20)
        for names in plans:
            self.assertLess({it.name for it in schedule.FAULTS} | {ADMISSION, FEES, RECOVERY}, set(names))
            self.assertEqual(names[:4], ("upgrade",) * 4)
            self.assertEqual(names[-1], REPLACEMENT)


if __name__ == "__main__":
    unittest.main()
