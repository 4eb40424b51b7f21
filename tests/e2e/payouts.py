"""Batched payouts and racing wallet copies, with real processes. The recipients' balances are the evidence.

SIZE=20 gives 10,000 rows, 2,000 payouts of a shop and 1,000 races."""

import asyncio
import concurrent.futures
import glob
import json
import os
import random
import shutil
import signal
import sqlite3
import subprocess
import sys
import threading
import time
import unittest
from contextlib import closing, suppress

from shop import ShopCase, call
from shop_restores import insist
from support import Network, Server, done, patience, remove, run, temporary_folder, wait_until

size = int(os.environ.get("SIZE", "1"))


class Distance:
    """Proxies that add a round trip of 100 ms."""

    def __init__(self):
        self.loop, self.relays = asyncio.new_event_loop(), []
        threading.Thread(target=self.loop.run_forever, daemon=True).start()

    async def forward(self, reader, writer):
        with suppress(OSError):
            while data := await reader.read(1 << 20):
                self.loop.call_later(0.05, lambda data=data: writer.is_closing() or writer.write(data))
        self.loop.call_later(0.1, writer.close)

    def proxy(self, address):
        async def relay(reader, writer):
            self.relays.append(asyncio.current_task())
            far_reader, far_writer = await asyncio.open_connection(*address.split(":"))
            await asyncio.gather(self.forward(reader, far_writer), self.forward(far_reader, writer))

        server = asyncio.run_coroutine_threadsafe(asyncio.start_server(relay, "127.0.0.1", 0), self.loop).result()
        return f"127.0.0.1:{server.sockets[0].getsockname()[1]}"

    def network_file(self, net):
        with open(os.path.join(net.dir, "network.json")) as file:
            network = json.load(file)
        for validator in network["validators"]:
            validator["address"] = self.proxy(validator["address"])
        with open(os.path.join(net.dir, "far.json"), "w") as file:
            json.dump(network, file)
        return file.name


def signed(net):
    with closing(sqlite3.connect(f"file:{net.dir}/wallet.sqlite?mode=ro", uri=True)) as wallet:
        return wallet.execute("SELECT COUNT(*) FROM payment_references").fetchone()[0]


class FromFile(unittest.TestCase):
    def test_each_row_is_paid_once_although_the_command_is_killed(self):
        directory, rows, kills = temporary_folder(), range(1, 500 * size + 1), min(2 * size, 5)
        self.addCleanup(remove, directory)
        net = Network(directory, "--accounts", str(len(rows) + 1), "--workers", "1")
        self.addCleanup(net.kill)
        table = os.path.join(directory, "payouts.csv")
        command = ["wallet", "transfer", "0", "--file", table, "--dir", net.dir, "--json"]
        command += ["--network", Distance().network_file(net)]

        def write(*lines):
            with open(table, "w", encoding="utf-8-sig") as file:
                file.write("\r\n".join(["Recipient;Amount;Memo;Reference", *lines]))

        def received():
            return [int(it["balance"]) - 10**9 for it in net.wallet("show").json["accounts"][1 : len(rows) + 1]]

        write("1;5;;good", "1/7;5;;unopened", "1;5,50;;fraction", "ada;5;;unknown")
        refused = run(*command)
        self.assertEqual((refused.status, [it["line"] for it in refused.json["problems"]]), (2, [3, 4, 5]))

        write(*(f"{row};{row};Salary, May;may-{row}" for row in rows))
        total = int(done(*command, "--dry-run").json["total_text"])
        began = time.monotonic()
        for kill in range(1, kills + 1):
            with subprocess.Popen([os.environ["ZEF"], *command], stderr=subprocess.DEVNULL) as process:
                wait_until(lambda kill=kill: signed(net) >= kill * len(rows) // (kills + 2), "progress")
                time.sleep(0.07 * (kill - 1))  # in another step of the batch
                process.kill()
        done(*command)
        print(f"{len(rows)} rows, {kills} kills: {time.monotonic() - began:.1f} s", file=sys.stderr)
        self.assertEqual(done(*command).json["paid_earlier"], len(rows))
        self.assertEqual(net.balance("0"), 10**9 - total)
        wait_until(lambda: received() == list(rows), "each recipient to have its amount")

        early = net.wallet("transfer", "0", "1", "5", "--wait", "certificate", "--sole-signer").json
        self.assertEqual(early["status"], "final")
        with open(table, "w") as file:
            file.write(early["receipt"])
        done("wallet", "verify", table, "--dir", net.dir)

    def test_a_rise_of_fees_stops_the_run_and_reports_the_paid_rows(self):
        directory, rows = temporary_folder(), 3000
        self.addCleanup(remove, directory)
        net = Network(directory, "--accounts", "2", "--workers", "1")
        self.addCleanup(net.kill)
        table, proposal = os.path.join(directory, "payouts.csv"), os.path.join(directory, "next.json")
        with open(table, "w") as file:
            file.writelines(["to,amount,ref\n", *(f"1,5,r{row}\n" for row in range(rows))])
        command = ["wallet", "transfer", "0", "--file", table, "--dir", net.dir, "--json"]
        limit = ["--max-fee", done(*command, "--dry-run").json["fee_text"]]
        done("epoch", "draft", "--out", proposal, "--fees-by", "100", "--dir", net.dir)
        done("epoch", "approve", proposal, "--yes", "--dir", net.dir)

        payer = Server(*command, *limit, "--network", Distance().network_file(net))
        self.addCleanup(payer.kill)
        wait_until(lambda: signed(net), "the first batch")
        payer.ask_to_stop(signal.SIGSTOP)
        done("epoch", "adopt", proposal, "--dir", net.dir)
        done("epoch", "sweep", "--dir", net.dir)
        payer.ask_to_stop(signal.SIGCONT)
        stopped = json.loads(payer.process.communicate(timeout=patience)[0])

        self.assertEqual((payer.process.wait(), stopped["ok"]), (1, False), stopped)
        self.assertIn(stopped["paid"], range(1, rows))
        self.assertEqual(done(*command).json["paid_earlier"], stopped["paid"])
        wait_until(lambda: net.balance("1") == 10**9 + 5 * rows, "each row to be paid once")


class FromShop(ShopCase):
    def order(self, key):
        return {"from": "0", "to": "1", "amount": 1000 + key}

    def assert_paid_once(self, keys):
        total = 10**9 + sum(self.order(key)["amount"] for key in keys)
        wait_until(lambda: self.net.balance("1") >= total, "all credits")
        self.assertEqual(self.net.balance("1"), total)

    def test_each_key_pays_once_across_kills_and_restores(self):
        keys, answered, backups, choice = range(100 * size), [], [], random.Random(size)
        flags = ("--batch", "--network", Distance().network_file(self.net))
        self.serve(*flags)

        def pay(key):
            status, body = insist(lambda: self.ask("POST", "/v1/payments", self.order(key), Idempotency_Key=str(key)))
            answered.append(key)
            self.assertEqual((status, body.get("amount")), (200, str(1000 + key)), body)
            return body["sequence_number"], int(body["fee"])

        def restart(backup):
            self.server.kill()
            for suffix in ("", ".shop") if backup else ():
                target = os.path.join(self.net.dir, "wallet.sqlite" + suffix)
                for journal in glob.glob(glob.escape(target) + "-*"):
                    os.remove(journal)
                shutil.copy(backup + suffix, target)
            self.serve(*flags)

        with concurrent.futures.ThreadPoolExecutor(min(16 * size, 64)) as pool:
            results = pool.map(pay, keys)
            for step in range(1, size + 2):
                backups.append(self.path(f"backup-{step}"))
                done("wallet", "backup", backups[-1], "--dir", self.net.dir)
                wait_until(lambda step=step: len(answered) >= step * len(keys) // (size + 2), "progress")
                time.sleep(choice.uniform(0, 0.4))  # in any step of a batch
                restart(choice.choice(backups) if step % 2 else None)
            results = list(results)
            restart(backups[0])
            self.assertEqual(list(pool.map(pay, keys)), results)
        self.assertLess(len({number for number, _ in results}), len(keys) / 2)
        self.assert_paid_once(keys)
        self.assertEqual(self.net.balance("0") + self.net.balance("1") + sum(fee for _, fee in results), 2 * 10**9)

    def test_three_racing_copies_freeze_nothing(self):
        copies = []
        for name in "abc":
            done("wallet", "backup", self.path(name), "--dir", self.net.dir)
            flags = ("--dir", self.net.dir, "--wallet", self.path(name), "--tokens", self.path("tokens.json"))
            copies.append(Server("wallet", "serve", *flags, err=self.path(name + ".err")))
            self.addCleanup(copies[-1].kill)
            copies[-1].ready()

        def pay(key):
            headers = {"Authorization": f"Bearer {self.tokens['shop']}", "Idempotency-Key": str(key)}
            status, body = call(copies[key % 3].line["client"], "POST", "/v1/payments", self.order(key), headers)
            self.assertEqual(status, 200, body)

        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            for race in range(50 * size):
                list(pool.map(pay, range(3 * race, 3 * race + 3)))
        self.assert_paid_once(range(150 * size))


if __name__ == "__main__":
    unittest.main()
