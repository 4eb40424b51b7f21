"""The record of a rehearsal: one JSON object per line, with its `kind` and Unix time `at`.

Several processes append to it. The kinds, and their further keys:

  run       seed, validators, accounts   the load starts; `end` marks its end
  step      name, validator, members, began, alert   a fault or a task has ended. It must cause its `alert`, if it has
                                         one, and an outage
  begin     id, client, from, to, amount a client starts a payment, whose memo is the id
  told      id, outcome, detail          what the client reported: final, done, failed or unknown
  received  id, key, amount              the shop has reported an incoming payment
  vote      validator, slot, request, waited   a vote has left a validator, `waited` seconds after its order arrived
  refusal   validator                    a validator has refused to vote for a second request
  contention validator                   likewise, for a second attempt in one round
  alert     name, severity, subject, owner   an alert is firing in the owner's Prometheus; repeated while it lasts
  audit     report                       a pass of the auditor
  problem   what                         anything else that fails the rehearsal
"""
import collections
import json
import os
import time

# The steps that the report singles out.
CRASH, FEES, ADMISSION, RECOVERY, REPLACEMENT = (
    "kill a worker",
    "change the fees",
    "admit, and lower the fees",
    "restore and recover",
    "replace a validator",
)


class History:
    def __init__(self, path):
        self.path = path
        self.file = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644)
        self.opened = time.time()

    def add(self, kind, **fields):
        os.write(self.file, json.dumps({"kind": kind, "at": time.time(), **fields}).encode() + b"\n")

    def say(self, text):
        minutes, seconds = divmod(int(time.time() - self.opened), 60)
        print(f"{minutes:3}:{seconds:02} {text}", flush=True)

    def problem(self, what):
        self.add("problem", what=what)
        self.say(f"PROBLEM: {what}")


def by_kind(entries):
    kinds = collections.defaultdict(list)
    for entry in sorted(entries, key=lambda it: it["at"]):
        kinds[entry["kind"]].append(entry)
    return kinds


def read(path):
    with open(path) as lines:
        return by_kind(map(json.loads, lines))
