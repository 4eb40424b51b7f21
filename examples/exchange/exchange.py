#!/usr/bin/env python3
"""The books of a small exchange, on the merchant API of `zef wallet serve` (docs/integrate/exchange.md).

One account holds all customers' money. The books have one entry for each of its transactions, under the payment's ID,
so a transaction counts once however often it is reported. Any command may be killed and repeated.

The environment names the server (EXCHANGE_API), its token (EXCHANGE_TOKEN) and the account (EXCHANGE_ACCOUNT).
"""

import argparse
import collections
import datetime
import fcntl
import json
import os
import re
import sqlite3
import sys
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Iterator
from typing import Any

Json = dict[str, Any]

# Numbers are text, because amounts and customers may exceed SQLite's integers. The customer '' is the exchange itself.
SCHEMA = """
CREATE TABLE IF NOT EXISTS entries(id, direction, customer, withdrawal, amount, fee, PRIMARY KEY(id, direction));
CREATE INDEX IF NOT EXISTS entries_by_customer ON entries(customer, withdrawal);
CREATE TABLE IF NOT EXISTS withdrawals(customer, name, recipient, amount, refused, PRIMARY KEY(customer, name));
CREATE VIEW IF NOT EXISTS due AS SELECT customer, name, recipient, amount FROM withdrawals AS w
  WHERE NOT refused AND NOT EXISTS (SELECT 1 FROM entries WHERE customer = w.customer AND withdrawal = w.name);
CREATE TABLE IF NOT EXISTS cursor(one INTEGER PRIMARY KEY, after);
INSERT OR IGNORE INTO cursor VALUES(1, 0);
"""
NAME = "[A-Za-z0-9-]{1,20}"  # so that a withdrawal's memo fits beside a customer's number


class Problem(Exception):
    """A response with a status of 400 or more."""

    def __init__(self, details: Json) -> None:
        super().__init__(details["detail"])
        self.status, self.title = details["status"], details["title"]


class Exchange:
    def __init__(self, books: str, api: str, token: str, account: str) -> None:
        self.api, self.token, self.account = api, token, account
        self.lock = os.open(f"{books}.lock", os.O_CREAT | os.O_WRONLY, 0o600)
        self.books = sqlite3.connect(books, timeout=60)
        self.books.executescript(SCHEMA)

    def call(self, path: str, body: Json | None = None, key: str = "", **query: object) -> Json:
        url = f"{self.api}/v1/{path}?{urllib.parse.urlencode(query)}"
        headers = {"Authorization": f"Bearer {self.token}", "Idempotency-Key": key}
        request = urllib.request.Request(url, json.dumps(body).encode() if body else None, headers)
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as response:
                return dict(json.load(response))
        except urllib.error.HTTPError as error:
            raise Problem(json.load(error)) from None

    # ---- deposits

    def address(self, customer: int) -> Json:
        return self.call("deposit-address", account=self.account, customer=customer)

    def record(self, line: Json) -> None:
        """A withdrawal's memo names its customer, so even restored books charge the right one."""
        sent = line["direction"] == "out" and re.fullmatch(rf"Withdrawal (\d+)/({NAME})", line["memo"])
        customer, name = sent.groups() if sent else (line.get("customer", ""), "")
        entry = (line["id"], line["direction"], customer, name, line["amount"], line["fee"])
        self.books.execute("INSERT OR IGNORE INTO entries VALUES(?, ?, ?, ?, ?, ?)", entry)

    def follow_events(self) -> None:
        (after,) = self.books.execute("SELECT after FROM cursor").fetchone()
        while True:
            try:
                page = self.call("events", after=after)
            except Problem as problem:
                if problem.title != "ForeignCursor":
                    raise
                page = self.call("events", after=(after := 0))  # the server was restored
            if after == 0:  # payments from before the server's first start have no events
                list(self.statement())
            with self.books:  # the entries and the cursor change together
                for event in page["events"]:
                    if event["data"]["account"] == self.account:
                        self.record_event(event)
                self.books.execute("UPDATE cursor SET after = ?", (after := page["next"],))
            if not page["events"]:
                return

    def record_event(self, event: Json) -> None:
        if event["type"] == "payment.sent":
            self.record(event["data"]["transaction"])
        if event["type"] == "payment.received":
            for payment in event["data"]["payments"]:
                if "customer" in payment:  # the statement brings the exchange's own income
                    self.record({**payment, "id": payment["payment_id"], "direction": "in", "fee": "0"})

    # ---- withdrawals

    def balance(self, customer: int) -> int:
        """What the customer may spend: a withdrawal's amount is deducted from its request on, and only once."""
        amounts = self.books.execute(
            "SELECT amount, fee FROM entries WHERE customer = :it "
            "UNION ALL SELECT '-' || amount, 0 FROM due WHERE customer = :it",
            {"it": str(customer)},
        )
        return sum(int(amount) - int(fee) for amount, fee in amounts)

    def withdraw(self, customer: int, name: str, recipient: str, amount: int) -> Json:
        """Only notes the request. Repeating it changes nothing."""
        if not re.fullmatch(NAME, name) or amount <= 0:
            raise ValueError("a withdrawal needs a positive amount, and a name of up to 20 letters, digits and dashes")
        terms = (str(customer), name, recipient, str(amount))
        with self.books:  # the insertion locks the books, and an exception takes it back
            is_new = self.books.execute("INSERT OR IGNORE INTO withdrawals VALUES(?, ?, ?, ?, FALSE)", terms).rowcount
            *stored, is_refused = self.books.execute(
                "SELECT * FROM withdrawals WHERE customer = ? AND name = ?", terms[:2]
            ).fetchone()
            paid = self.books.execute(
                "SELECT amount FROM entries WHERE customer = ? AND withdrawal = ?", terms[:2]
            ).fetchone()
            if tuple(stored) != terms or (paid and int(paid[0]) != -amount):
                raise ValueError(f"another withdrawal of customer {customer} is named {name}")
            if is_new and not paid and self.balance(customer) < 0:
                raise ValueError(f"customer {customer} has less than {amount}")
        return {"state": "sent" if paid else "refused" if is_refused else "due"}

    def send_next(self, customer: str) -> None:
        """Sends the customer's oldest due withdrawal, under a key that counts the earlier ones in the books.

        Each key pays once. Books that lack a paid withdrawal therefore choose a used key, and cannot pay another.
        """
        with self.books:
            self.books.execute("BEGIN")  # the three reads see the same books
            oldest = self.books.execute(
                "SELECT name, recipient, amount FROM withdrawals WHERE (customer, name) IN"
                " (SELECT customer, name FROM due WHERE customer = ?) ORDER BY rowid",
                (customer,),
            ).fetchone()
            (count,) = self.books.execute(
                "SELECT count(*) FROM entries WHERE customer = ? AND withdrawal != ''", (customer,)
            ).fetchone()
            entries = self.books.execute("SELECT amount, fee FROM entries WHERE customer = ?", (customer,))
            held = sum(int(amount) - int(fee) for amount, fee in entries)
        if not oldest:
            return
        name, recipient, amount = oldest
        order = {"from": self.account, "to": recipient, "amount": amount, "memo": f"Withdrawal {customer}/{name}"}
        order["max_fee"] = rest = held - int(amount)  # the customer pays the fee
        is_covered = rest >= 0  # restored books may have accepted too much
        key = f"withdrawal-{self.account}-{customer}-{count}"
        why = self.pay(order, key) if is_covered else "the customer has too little"
        if why:
            print(f"withdrawal {customer}/{name} is refused: {why}", file=sys.stderr)
            with self.books:
                self.books.execute(
                    "UPDATE withdrawals SET refused = TRUE WHERE customer = ? AND name = ?", (customer, name)
                )

    def pay(self, order: Json, key: str) -> str:
        """Returns why the order is refused, if it is. After an exception it may have paid, or may pay later."""
        try:
            self.call("payments", order, key=key)
        except Problem as problem:
            if problem.status not in (400, 422) and problem.title != "LimitReached":
                raise
            return "" if self.is_used(key) else str(problem)  # the events will bring the withdrawal that used it
        return ""

    def is_used(self, key: str) -> bool:
        try:
            return bool(self.call(f"payments/{urllib.parse.quote(key, safe='')}"))
        except Problem as problem:
            if problem.status != 404:
                raise
            return False

    def sync(self) -> Json:
        """A withdrawal that cannot be paid now delays neither the deposits nor other customers' withdrawals."""
        fcntl.flock(self.lock, fcntl.LOCK_EX)  # until the process ends: no run may send what another has refused
        self.follow_events()
        delayed = []
        for (customer,) in self.books.execute("SELECT DISTINCT customer FROM due").fetchall():
            try:
                self.send_next(customer)
            except Problem as problem:
                delayed.append(f"a withdrawal of customer {customer} stays due: {problem}")
        self.follow_events()
        if delayed:
            raise ValueError("\n".join(delayed))
        return {"entries": self.books.execute("SELECT count(*) FROM entries").fetchone()[0]}

    # ---- the end of the day

    def statement(self, **query: object) -> Iterator[Json]:
        """Yields the transactions, newest first, and records those that no event has brought."""
        while True:
            page = self.call("transactions", None, "", account=self.account, limit=1000, **query)
            with self.books:
                for line in page["transactions"]:
                    self.record(line)
            yield from page["transactions"]
            if page["next"] is None:
                return
            query["cursor"] = page["next"]

    def close(self, day: datetime.date) -> Json:
        """The sums of one UTC day. The balances are null if it had no transaction."""
        sums: Json = {"opening": None, "in": 0, "out": 0, "fees": 0, "closing": None}
        for line in self.statement(**{"from": day, "to": day + datetime.timedelta(days=1)}):
            sums[line["direction"]] += abs(int(line["amount"]))
            sums["fees"] += int(line["fee"])
            sums["opening"] = int(line["balance"]) - int(line["amount"]) + int(line["fee"])
            if sums["closing"] is None:
                sums["closing"] = int(line["balance"])
        return sums

    def reconcile(self, reserve: int = 0) -> Json:
        """Copies the whole statement, and compares the books with the balance that a quorum of validators reports.

        `reserve` is what the exchange keeps in other accounts."""
        held = {it["account"]: it["balance"] for it in self.call("accounts")["accounts"]}.get(self.account)
        if held is None:
            raise ValueError(f"the server reports no balance of account {self.account}")
        opening = int(held)
        for line in self.statement():
            opening = int(line["balance"]) - int(line["amount"]) + int(line["fee"])
        balances = collections.Counter({"": opening})
        for customer, amount, fee in self.books.execute("SELECT customer, amount, fee FROM entries"):
            balances[customer] += int(amount) - int(fee)
        covered = {**balances, "": balances[""] + reserve}
        if overdrawn := {customer or "the exchange": balance for customer, balance in covered.items() if balance < 0}:
            raise ValueError(f"these have spent other customers' money: {overdrawn}")
        sums = {"customers": balances.total() - balances[""], "own": balances[""]}
        if sum(sums.values()) != int(held):
            raise ValueError(f"the books have {sums}, but the account holds {held}: a payment may be in flight")
        return {**sums, "held": int(held)}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--books", default="books.sqlite")
    commands = parser.add_subparsers(dest="command", required=True)
    arguments: dict[str, dict[str, Any]] = {
        "address": {"customer": int},
        "balance": {"customer": int},
        "withdraw": {"customer": int, "name": str, "recipient": str, "amount": int},
        "sync": {},
        "close": {"day": datetime.date.fromisoformat},
        "reconcile": {},
    }
    for command, kinds in arguments.items():
        subparser = commands.add_parser(command)
        for name, kind in kinds.items():
            subparser.add_argument(name, type=kind)
    commands.choices["reconcile"].add_argument("--reserve", type=int, default=0, help="units in other accounts")
    given = vars(parser.parse_args())
    settings = [os.environ.get(f"EXCHANGE_{name}", "") for name in ("API", "TOKEN", "ACCOUNT")]
    if not all(settings):
        parser.error("set EXCHANGE_API, EXCHANGE_TOKEN and EXCHANGE_ACCOUNT")
    try:
        exchange = Exchange(given.pop("books"), *settings)
        print(json.dumps(getattr(exchange, given.pop("command"))(**given)))
    except (Problem, OSError, ValueError) as error:
        print(f"exchange: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
