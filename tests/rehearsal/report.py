"""Measurements from a history, as text."""
import collections

from history import ADMISSION, CRASH, FEES, RECOVERY, REPLACEMENT
from verdict import ALERT_SECONDS, alert_delay, grouped, outages


def quantile(values, share):
    return sorted(values)[min(len(values) - 1, int(share * len(values)))]


def latencies(history, client, outcome="done"):
    """Pairs of a payment's start and its duration, including all retries."""
    began = {it["id"]: it["at"] for it in history["begin"] if it["client"] == client}
    ended = (it for it in history["told"] if it["outcome"] == outcome and it["id"] in began)
    return [(began[it["id"]], it["at"] - began[it["id"]]) for it in ended]


def failovers(history):
    """For each worker crash, the time until the validator released the vote that it held longest, or 0."""
    votes = grouped(history["vote"], "validator")
    for step in grouped(history["step"], "name")[CRASH]:
        held = [it for it in votes[step["validator"]] if -0.1 < it["at"] - it["waited"] - step["began"] < 5]
        if held:
            yield max(0.0, max(held, key=lambda it: it["waited"])["at"] - step["began"])


def lines(history):
    run, told = history["run"][0], collections.Counter(it["outcome"] for it in history["told"])
    minutes = (history["end"][0]["at"] - run["at"]) / 60
    yield f"seed {run['seed']}: {minutes:.0f} minutes, {run['accounts']:,} accounts, {len(history['step'])} steps"
    yield f"payments: {told['done']:,} done, {told['failed']:,} refused, {told['unknown']:,} retries"
    refusals = len(history["refusal"]) + len(history["contention"])
    yield f"votes: {len(history['vote']):,} compared, {refusals:,} conflicting orders refused"
    yield f"audits: {len(history['audit'])}"
    for client, outcome in (("JavaScript", "final"), ("JavaScript", "done"), ("shop", "done"), ("wallet", "done")):
        if seconds := [it for _, it in latencies(history, client, outcome)]:
            quantiles = ", ".join(f"p{it} {quantile(seconds, it / 100):.2f} s" for it in (50, 90, 99))
            yield f"{client}, until {outcome}: {quantiles}"
    for step in history["step"]:
        if step["name"] in (FEES, ADMISSION, RECOVERY, REPLACEMENT):
            yield f"{step['name']}: {step['at'] - step['began']:.0f} s"
    yield "failovers: " + ", ".join(f"{it:.1f} s" for it in sorted(failovers(history)))
    delays = [alert_delay(history, it) for it in outages(history) if it.ended - it.began >= ALERT_SECONDS]
    yield "alerts after: " + (", ".join(f"{it:.0f} s" for it in sorted(filter(None, delays))) or "no long outage")
