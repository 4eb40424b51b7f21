"""Judges a history (history.py) against the audited ledger. Each check yields its violations."""
import collections
import contextlib
import itertools
import json
import sqlite3

from history import REPLACEMENT

BALANCE = 10**9  # each payer has at least this, and less than ten times as much
SHOP = 0  # the account at which the shop is paid
OUTAGE_SECONDS = 15  # without a vote from a validator
ALERT_SECONDS = 100  # the rules' longest `for` on an outage, plus the intervals of probe, scrape and evaluation
CLEAR_SECONDS = 60  # for which a page may outlast its outage
RESUME_SECONDS = 30  # for which an outage may outlast its step, while the clients back off
ACCUSATIONS = ("ZefDoubleSigning", "ZefLostVotes")

Outage = collections.namedtuple("Outage", "validator began ended")


def read_ledger(path):
    """Returns the payments to accounts in an audit's export, as lists by memo. Those of the set-up have none."""
    ledger = collections.defaultdict(list)
    with contextlib.closing(sqlite3.connect(f"file:{path}?mode=ro", uri=True)) as database:
        for account, operation in database.execute("SELECT account, operation FROM request"):
            for it in json.loads(operation).get("Transfer", {}).get("payments", []):
                if "Account" in it["recipient"]:
                    paid = (account, it["recipient"]["Account"]["uid"], int(it["amount"]))
                    ledger[bytes.fromhex(it["memo"]).decode(errors="replace")].append(paid)
    return dict(ledger)


def grouped(entries, key):
    groups = collections.defaultdict(list)
    for entry in entries:
        groups[entry[key]].append(entry)
    return groups


def check_payments(history, ledger):
    reports = grouped(history["told"], "id")
    for payment in history["begin"]:
        name = payment["id"]
        told, paid = {it["outcome"] for it in reports[name]}, ledger.get(name, [])
        if len(paid) > 1:
            yield f"doubled: {name} was paid {len(paid)} times"
        elif paid and paid[0] != (payment["from"], payment["to"], payment["amount"]):
            yield f"altered: {name} was paid as {paid[0]}"
        elif not paid and told & {"final", "done"}:
            yield f"lost: {name} was reported as paid, but is not in the ledger"
        elif paid and "failed" in told:
            yield f"false failure: {name} is in the ledger: {reports[name][-1]}"
        elif "failed" in told and payment["amount"] <= BALANCE:
            yield f"refused: {name} was valid: {reports[name][-1]}"
        elif not told & {"done", "failed"} and payment["client"] != "dishonest":
            yield f"frozen: {name} of account {payment['from']} never ended: {reports[name][-1:]}"
    if len(ledger.get("", [])) != history["run"][0]["accounts"]:
        yield f"history: the used accounts made one payment each, but the ledger has {len(ledger.get('', []))}"
    for name in ledger.keys() - {"", *(it["id"] for it in history["begin"])}:
        yield f"invented: no client made the payment {name}"


def check_shop(history, ledger):
    reports = grouped(history["received"], "id")
    for name in ledger.keys() | reports.keys():
        paid = [amount for _, to, amount in ledger.get(name, []) if to == str(SHOP)]
        reported = list({it["key"]: it["amount"] for it in reports.get(name, [])}.values())
        if paid != reported:
            yield f"misreported: the shop received {paid} as {name}, and reported {reported}"


def check_votes(history):
    requests = {}
    for vote in history["vote"]:
        if requests.setdefault((vote["validator"], vote["slot"]), vote["request"]) != vote["request"]:
            yield f"signed twice: {vote['validator']} in {vote['slot']}"


def check_audits(history):
    for entry in history["audit"]:
        if entry["report"]["verdict"] == "faulty":
            yield f"accused: {[it.get('faults') for it in entry['report']['validators']]}"


def outages(history):
    """Observed on the network, independently of the schedule and of the validators' own metrics."""
    end = history["end"][0]["at"]
    left = {it["validator"]: it["began"] for it in history["step"] if it["name"] == REPLACEMENT}
    for validator, votes in grouped(history["vote"], "validator").items():
        until = left.get(validator, end)
        for began, ended in itertools.pairwise([*(it["at"] for it in votes if it["at"] < until), until]):
            if ended - began >= OUTAGE_SECONDS:
                yield Outage(validator, began, ended)


def concerns(alert, outage):
    return alert["subject"] == outage.validator or alert["name"] == "ZefNoQuorum"


def is_direct(alert):
    """Tickets about an outage's consequences do not count."""
    return alert["severity"] == "page" or alert["name"] == "ZefValidatorSilent"


def alert_delay(history, outage):
    """Seconds until the validator's own Prometheus named the outage, or None."""
    for alert in grouped(history["alert"], "owner")[outage.validator]:
        if is_direct(alert) and concerns(alert, outage) and 0 < alert["at"] - outage.began <= ALERT_SECONDS:
            return alert["at"] - outage.began
    return None


def explains(step, outage):
    affected = step["validator"] == outage.validator or step["alert"] == "ZefNoQuorum"
    return affected and step["began"] - OUTAGE_SECONDS < outage.began and outage.ended < step["at"] + RESUME_SECONDS


def check_outages(history):
    start, observed = history["run"][0]["at"], list(outages(history))
    for it in observed:
        text = f"{it.validator} did not vote from {it.began - start:.0f} s to {it.ended - start:.0f} s"
        if it.ended - it.began >= ALERT_SECONDS and alert_delay(history, it) is None:
            yield f"no alert: {text}"
        if not any(explains(step, it) for step in history["step"]):
            yield f"outage without a fault: {text}"
    for step in (it for it in history["step"] if it["alert"]):
        caused = [it for it in observed if explains(step, it)]
        alerts = [it for it in history["alert"] if it["name"] == step["alert"] and is_direct(it)]
        timely = [
            alert for alert in alerts for it in caused if concerns(alert, it) and it.began < alert["at"] < it.ended
        ]
        affected = step["members"] if step["alert"] == "ZefNoQuorum" else [step["validator"]]
        for owner in sorted(set(affected) - grouped(timely, "owner").keys()):
            text = f"'{step['name']}' at {step['began'] - start:.0f} s"
            yield f"no alert: {text} caused no outage with {step['alert']} in the Prometheus of {owner}"


def check_pages(history):
    start, observed = history["run"][0]["at"], list(outages(history))
    unfounded = collections.defaultdict(list)
    for page in (it for it in history["alert"] if it["severity"] == "page"):
        current = (it for it in observed if it.began < page["at"] < it.ended + CLEAR_SECONDS)
        silent = {it.validator for it in current if concerns(page, it)}
        if page["name"] in ACCUSATIONS or len(silent) < (2 if page["name"] == "ZefNoQuorum" else 1):
            unfounded[page["name"], page["subject"], page["owner"]].append(page["at"] - start)
    for (name, subject, owner), times in unfounded.items():
        yield f"unfounded page: {name} for {subject} at {owner}, between {times[0]:.0f} s and {times[-1]:.0f} s"


def check_coverage(history):
    for kind in ("told", "received", "audit"):
        if not history[kind]:
            yield f"untested: the history has no entry of the kind '{kind}'"
    for kind in ("vote", "refusal", "contention"):
        for name in set(history["run"][0]["validators"]) - grouped(history[kind], "validator").keys():
            yield f"untested: the history has no {kind} of {name}"


def violations(history, ledger):
    """Without a ledger, the run has ended early, and a `problem` says why."""
    yield from (f"problem: {it['what']}" for it in history["problem"])
    for check in (check_votes, check_audits, check_outages, check_pages, check_coverage):
        yield from check(history)
    if ledger is not None:
        yield from check_payments(history, ledger)
        yield from check_shop(history, ledger)
