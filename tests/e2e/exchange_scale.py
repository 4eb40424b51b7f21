"""Measures the merchant API of an exchange with a long past, beside one with a thousand transactions.

    ZEF=build/release/zef python3 tests/e2e/exchange_scale.py [--transactions 1000000] [--customers 100000]

The past is written into the state file directly: its transactions and events, and one payer for each customer in the
saved position. The validators, the server and the measured deposits are real, and relays put the validators at a
distance. It prints one line of JSON for each size, and fails only if an idle server sends five queries per second to a
validator.
"""

import argparse
import asyncio
import contextlib
import http.client
import json
import os
import random
import sqlite3
import statistics
import struct
import sys
import threading
import time

from relay import SUBMIT_PROOF, VARIANT_AT
from shop import private_file
from support import Network, Server, done, patience, remove, temporary_folder

ROUND_TRIP = 0.2
TOKEN = {"Authorization": "Bearer " + "t" * 32}
FIRST_TIME, YEAR = 1_700_000_000 * 10**6, 365 * 86400 * 10**6

# Every nineteenth transaction is a withdrawal.
PAST = """
CREATE TEMP VIEW past AS WITH RECURSIVE numbers(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < {size})
  SELECT n, n % 19 != 0 AS incoming, n * 7919 % {customers} AS customer FROM numbers;
INSERT INTO transactions SELECT {first} + n * {gap}, 'pay_3/' || customer || '_' || n || '_0', incoming, 0, '1',
  '3/' || customer, iif(incoming, customer, ''), '5000', '0', '', '1700000000', 5000 * n, 0 FROM past;
INSERT INTO events(id, key, type, subject, account, json) SELECT n, 'evt_' || hex(randomblob(16)), 'payment.received',
  '1:3/' || customer || ':' || n, '1', json_object('padding', hex(zeroblob(120))) FROM past;
"""


class Relays:
    """One in front of each validator. They delay every frame by half a round trip, and note the queries."""

    def __init__(self, network, name):
        self.loop, self.queries, self.tasks = asyncio.new_event_loop(), [], []
        threading.Thread(target=self.loop.run_forever, daemon=True).start()
        with open(os.path.join(network.dir, "network.json")) as file:
            addresses = json.load(file)
        for validator in addresses["validators"]:
            validator["address"] = self.listen(validator["address"])
        self.file = private_file(os.path.join(network.dir, name), json.dumps(addresses))

    async def forward(self, reader, writer, validator=None):
        with contextlib.suppress(OSError, asyncio.IncompleteReadError):
            while head := await reader.readexactly(4):
                frame = head + await reader.readexactly(struct.unpack("<I", head)[0])
                if validator:
                    self.queries.append((time.monotonic(), validator, frame[VARIANT_AT]))
                self.loop.call_later(ROUND_TRIP / 2, lambda frame=frame: writer.is_closing() or writer.write(frame))
        self.loop.call_later(ROUND_TRIP, writer.close)

    def listen(self, address):
        async def relay(reader, writer):
            self.tasks.append(asyncio.current_task())
            far_reader, far_writer = await asyncio.open_connection(*address.split(":"))
            await asyncio.gather(self.forward(reader, far_writer, address), self.forward(far_reader, writer))

        server = asyncio.run_coroutine_threadsafe(asyncio.start_server(relay, "127.0.0.1", 0), self.loop).result()
        return f"127.0.0.1:{server.sockets[0].getsockname()[1]}"


def uleb(number):
    return bytes([number]) if number < 128 else bytes([number % 128 + 128]) + uleb(number // 128)


def write_past(path, size, customers):
    with contextlib.closing(sqlite3.connect(path)) as file, file:
        file.executescript("PRAGMA synchronous = OFF; PRAGMA cache_size = -500000")
        file.executescript(PAST.format(size=size, customers=customers, first=FIRST_TIME, gap=YEAR // size))
        state = json.loads(file.execute("SELECT value FROM progress WHERE name = 'arrivals'").fetchone()[0])
        payers = b"".join(struct.pack("<BQQQ", 2, 3, customer, size) for customer in range(customers))
        (account,) = [account for account in state["accounts"] if account["account"] == "1"]
        account["known"] = (uleb(customers) + payers + bytes(2)).hex()  # BCS of KnownCredits::Saved
        file.execute("UPDATE progress SET value = ? WHERE name = 'arrivals'", (json.dumps(state),))
        return [name for (name,) in file.execute("SELECT id FROM transactions ORDER BY random() LIMIT 500")]


class Exchange:
    def __init__(self, stack, size, customers):
        self.size, self.customers, self.folder = size, customers, temporary_folder()
        stack.callback(remove, self.folder)
        self.network = Network(self.folder, "--accounts", "4", "--workers", "1")
        stack.callback(self.network.kill)
        self.relays = Relays(self.network, "server.json")
        done("wallet", "backup", f"{self.folder}/server", "--dir", self.network.dir)
        private_file(f"{self.folder}/tokens", json.dumps([{"name": "exchange", "token": "t" * 32}]))
        self.serve(stack)
        self.get("transactions")  # which waits for the statements
        self.server.stop()
        self.ids = write_past(f"{self.folder}/server.shop", size, customers)
        self.serve(stack)

    def serve(self, stack):
        files = (
            "--wallet",
            f"{self.folder}/server",
            "--tokens",
            f"{self.folder}/tokens",
            "--network",
            self.relays.file,
        )
        self.server = Server("wallet", "serve", "--dir", self.network.dir, *files)
        stack.callback(self.server.kill)
        self.connection = http.client.HTTPConnection(self.server.ready()["client"], timeout=patience)

    def get(self, target):
        self.connection.request("GET", f"/v1/{target}", headers=TOKEN)
        response = self.connection.getresponse()
        body = response.read()
        assert response.status == 200, body
        return body

    def targets(self):
        moment = FIRST_TIME + random.randrange(YEAR // 2, YEAR)
        return {
            "page_ms": f"transactions?account=1&cursor={moment}",
            "range_ms": f"transactions?from={FIRST_TIME // 10**6}&to={moment // 10**6}",
            "customer_ms": f"transactions?account=1&customer={random.randrange(self.customers)}",
            "lookup_ms": f"transactions/{random.choice(self.ids)}",
        }

    def deposit_round_trips(self, count):
        """From the moment at which the certificate reaches the validators until the event arrives."""
        payer, address = Relays(self.network, "payer.json"), json.loads(
            self.get("deposit-address?account=1&customer=7")
        )
        self.connection.request(
            "GET", f"/v1/events?after={self.size}", headers={**TOKEN, "Accept": "text/event-stream"}
        )
        events, arrivals, delays = self.connection.getresponse(), [], []

        def read_until_deposit():
            while b'"customer":"7"' not in (line := events.readline()):
                assert line, "the stream has ended"
            arrivals.append(time.monotonic())

        for _ in range(count):
            payer.queries.clear()
            reader = threading.Thread(target=read_until_deposit, daemon=True)
            reader.start()
            done("wallet", "transfer", 2, address["address"], 5000, "--dir", self.network.dir, "--network", payer.file)
            reader.join(patience)
            sent = min(at for at, _, kind in payer.queries if kind == SUBMIT_PROOF)
            delays.append(arrivals.pop() - (sent + ROUND_TRIP / 2))
        return [round(delay / ROUND_TRIP, 2) for delay in (statistics.median(delays), max(delays))]

    def idle_queries_per_second(self, since):
        validators = [validator for at, validator, _ in self.relays.queries if at >= since]
        return round(max(map(validators.count, set(validators))) / (time.monotonic() - since), 2)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    for name, default in ("transactions", 1_000_000), ("customers", 100_000), ("deposits", 21), ("idle-s", 60):
        parser.add_argument(f"--{name}", type=int, default=default)
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        exchanges = [Exchange(stack, 1000, 100), Exchange(stack, options.transactions, options.customers)]
        times = {}
        for _ in range(300):  # in turn, so that both meet the same load on the machine
            for exchange in exchanges:
                for name, target in exchange.targets().items():
                    start = time.perf_counter()
                    exchange.get(target)
                    times.setdefault(exchange, {}).setdefault(name, []).append(time.perf_counter() - start)
        time.sleep(5)  # the servers finish starting
        since = time.monotonic()
        time.sleep(options.idle_s)
        rates = [exchange.idle_queries_per_second(since) for exchange in exchanges]
        for exchange, rate in zip(exchanges, rates):
            exchange.connection.close()
            median, longest = exchange.deposit_round_trips(options.deposits)
            result = {"transactions": exchange.size, "customers": exchange.customers}
            result |= {name: round(1000 * statistics.median(all), 2) for name, all in times[exchange].items()}
            result |= {"idle_queries_per_s": rate, "deposit_round_trips": median, "deposit_round_trips_max": longest}
            print(json.dumps(result))
    return 0 if max(rates) < 5 else 1


if __name__ == "__main__":
    sys.exit(main())
