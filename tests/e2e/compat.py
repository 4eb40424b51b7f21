"""Networks that earlier versions stored open, whole, and go on, in the next epoch too (tests/compat/README.md says what is in
them). `zef net up` upgrades their stores itself, and `Upgrade` runs `zef store upgrade`."""
import glob
import hashlib
import json
import os
import pathlib
import re
import shutil
import signal
import tarfile
import time
import unittest
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from epochs import Newcomer
from ports import free_port
from stored_histories import assert_recorded_histories, history_of, recorded_histories
from stored_objects import COOL_AT_ONCE, INTACT, assert_intact, format_of, working_rows
from support import Server, alive, done, patience, pin, remove, run, temporary_folder, wait_until

stored = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "compat")
balances = {"0": 999_943_436, "0/2": 42_056, "1": 1_000_000_250, "3": 1_000_007_030, "4/0": 0}


class Stored(unittest.TestCase):
    def unpack(self, version, name):
        self.folder = temporary_folder()
        self.addCleanup(remove, self.folder)
        self.archive = f"version-{version}-{name}"
        with tarfile.open(os.path.join(stored, self.archive + ".tar.xz")) as archive:
            archive.extractall(self.folder)
        self.dir = os.path.join(self.folder, name)
        self.old_wallet = os.path.join(self.folder, "old.sqlite")
        for suffix in ("", "-wal"):
            if os.path.exists(self.file("wallet.sqlite" + suffix)):
                shutil.copy(self.file("wallet.sqlite" + suffix), self.old_wallet + suffix)
        if version == 1:  # later networks have signed their addresses into an epoch
            self.move_to_free_ports()

    def move_to_free_ports(self):
        path = pathlib.Path(self.file("network.json"))
        network = json.loads(path.read_text())
        for validator in network["validators"]:
            validator["address"] = f"127.0.0.1:{free_port()}"
        path.write_text(json.dumps(network))

    def file(self, name):
        return os.path.join(self.dir, name)

    def serve(self, *flags, heals=False):
        """Without healers, the stored state stays as it is until the test changes it."""

        def start():
            """An epoch fixes a stored network's ports, so another test may have drawn one, until it ends."""
            server = Server("net", "up", "--dir", self.dir, "--json", *flags, *(() if heals else ("--no-healing",)))
            self.addCleanup(server.kill)
            if "of 127.0.0.1 is in use" not in server.ready().get("message", ""):
                return server
            server.kill()
            return time.sleep(2)

        server = wait_until(start, "the stored network's ports are free")
        self.assertIn("validators", server.line)
        return server

    def accounts(self, *wallet):
        shown = done("wallet", "show", *(wallet or ("--dir", self.dir)), "--json").json["accounts"]
        return {account["account"]: account for account in shown}

    def balance(self, account):
        return int(self.accounts()[account]["balance"])

    def pay(self):
        """What it costs account 0/2 to pay 7 to account 1."""
        before = self.balance("1")
        paid = done("wallet", "transfer", "0/2", "1:7", "--dir", self.dir, "--json").json
        wait_until(lambda: self.balance("1") == before + 7, f"account 1 has {before + 7}")
        return paid["fee"] - 2  # without the units that the tag and the stamp burn

    def compare_history(self):
        self.assertIn("pays 1,000 to account 1", done("wallet", "history", "0", "--dir", self.dir).out)

    def change(self, *changes):
        """Begins the next epoch."""
        proposal = os.path.join(self.folder, "next.json")
        done("epoch", "draft", "--dir", self.dir, "--out", proposal, *changes)
        done("epoch", "approve", proposal, "--dir", self.dir, "--yes")
        done("epoch", "adopt", proposal, "--dir", self.dir)
        os.remove(proposal)
        wait_until(lambda: "has not acknowledged the epoch" not in done("epoch", "announce", "--dir", self.dir).err,
                   "all validators take the next epoch")

    def sweep(self):
        report = wait_until(lambda: (swept := run("epoch", "sweep", "--dir", self.dir, "--json")).status == 0 and swept,
                            "all accounts move").json
        self.assertEqual((report["left"], report["silent"]), ([], []))
        return report

    def compare_with_old_wallet(self):
        """A copy of the wallet from before finds everything as it is now."""
        old = ["--wallet", self.old_wallet, "--genesis", self.file("genesis.json"), "--network", self.file("network.json"),
               "--passphrase-file", self.file("passphrase")]
        done("wallet", "sync", *old)
        now, known = self.accounts(), self.accounts(*old)
        for uid, account in now.items():
            if not account["label"].startswith("fees of"):  # which come at any time
                self.assertEqual([known[uid][what] for what in ("balance", "next", "closed")],
                                 [account[what] for what in ("balance", "next", "closed")], uid)

    def compare_with_version_1(self):
        accounts = self.accounts()
        self.assertEqual({account: int(accounts[account]["balance"]) for account in balances}, balances)
        self.assertTrue(accounts["4/0"]["closed"])
        self.assertEqual(accounts["7"]["locked_into"], "7/0")


class Version1(Stored):
    def open_and_go_on(self):
        for round in range(2):  # the second time this version opens what it stored itself
            server = self.serve()
            if round == 0:
                self.compare_with_version_1()
            self.pay()
            self.compare_history()
            self.assertEqual(server.stop(), 0)

    def test_version_1_that_was_stopped(self):
        self.unpack(1, "clean")
        self.open_and_go_on()
        server = self.serve("--garbage-grace-s", "1")
        fee = self.pay()
        before = self.accounts()
        self.change("--fees-by", "100")
        # Its owner has not settled what account 7 is locked into: the sweep ends it (E9).
        self.assertEqual(self.sweep()["instances_ended"], 1)
        after = self.accounts()
        self.assertLess(int(after["7"]["balance"]), int(before["7"]["balance"]), "it has paid for its lock")
        for uid in (*balances, "2", "5", "6", "8"):
            self.assertEqual(after[uid]["balance"], before[uid]["balance"], uid)
        self.assertEqual(self.pay(), 2 * fee)
        done("wallet", "settle", "abort", "7/0", "--dir", self.dir)
        done("wallet", "transfer", "7", "1:7", "--dir", self.dir)
        self.compare_history()
        self.compare_with_old_wallet()
        self.assertEqual(server.stop(), 0)
        self.serve()
        self.assertEqual(self.pay(), 2 * fee)

    def test_version_1_that_was_killed(self):
        self.unpack(1, "killed")
        self.open_and_go_on()
        server = self.serve("--garbage-grace-s", "1")
        done("wallet", "settle", "abort", "7/0", "--dir", self.dir)
        fee = self.pay()
        newcomer = Newcomer(self, self.folder, 3)
        self.addCleanup(newcomer.kill)
        self.change("--replace", f"validator-3={newcomer.key}@{newcomer.address}", "--fees-by", "100")
        self.sweep()
        balancer = server.line["validators"][0]["balancer_pid"]
        os.kill(balancer, signal.SIGSTOP)  # so that the new one is needed
        self.addCleanup(os.kill, balancer, signal.SIGCONT)
        self.assertEqual(self.pay(), 2 * fee)
        self.compare_history()
        self.compare_with_old_wallet()


class WithShop(Stored):
    """What the networks from format 3 on have in common."""

    flags = ("--public", "--no-gateway", "--garbage-grace-s", "1")

    def compare_with_expected(self):
        with open(self.file("expected.json")) as file:
            expected = {account["account"]: account for account in json.load(file)["accounts"]}
        accounts = self.accounts()
        self.assertEqual(accounts.keys(), expected.keys())
        for uid, account in expected.items():
            if account["label"].startswith("fees of"):  # which may have been in flight
                self.assertGreaterEqual(int(accounts[uid]["balance"]), int(account.pop("balance")), uid)
            self.assertEqual({key: accounts[uid][key] for key in account}, account)

    def arrivals(self):
        """The payments to account 3 since the stored cursor."""
        watched = done("wallet", "watch", "3", "--once", "--cursor", self.file("watch.cursor"), "--dir", self.dir, "--json")
        return watched.out.splitlines()

    def continue_shop(self):
        shop = Server("wallet", "serve", "--dir", self.dir, "--tokens", self.file("tokens.json"))
        self.addCleanup(shop.kill)
        url = shop.ready()["url"]
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))

        def ask(target, body=None, key=""):
            headers = {"Authorization": "Bearer " + "ab" * 32, **({"Idempotency-Key": key} if key else {})}
            request = urllib.request.Request(url + target, body and json.dumps(body).encode(), headers)
            with direct.open(request, timeout=patience) as response:
                return json.load(response)

        def pay(number):
            payment = {"from": "9", "to": "10", "amount": 1000, "memo": f"order {number}"}
            return int(ask("/v1/payments", payment, f"order-{number}")["sequence_number"])

        self.assertTrue(ask("/v1/invoices/order%207")["settled"])
        self.assertEqual(pay(7), 0, "it was paid already")
        ask("/v1/invoices", {"reference": "order 8", "account": "10", "amount": 1000})
        self.assertEqual(pay(8), 1)
        wait_until(lambda: ask("/v1/invoices/order%208")["settled"], "the new invoice is settled")
        *events, settled = [event for event in ask("/v1/events?after=0")["events"] if event["type"] != "payment.sent"]
        self.assertEqual((settled["type"], settled["data"]["invoice"]["reference"]), ("invoice.settled", "order 8"))
        self.compare_events([event["id"] for event in events], [event["data"]["payments"][0] for event in events])
        for uid in "3", "9", "10":
            wait_until(lambda: ask(f"/v1/transactions?account={uid}")["transactions"], f"account {uid} has a statement")
            lines, balance = ask(f"/v1/transactions?account={uid}")["transactions"], int(self.accounts()[uid]["balance"])
            for line in lines:
                self.assertEqual(int(line["balance"]), balance, lines)
                balance -= int(line["amount"]) - int(line["fee"])
        old = ask("/v1/invoices/order%207")["payments"][0]
        self.assertEqual(ask(f"/v1/transactions/{old['payment_id']}")["time"], events[0]["timestamp"])
        self.assertEqual(shop.stop(), 0)

    def published_requests(self):
        """The fewest that a validator has published; nothing as long as the audit is incomplete. A fault fails."""
        audit = run("audit", "--dir", self.dir, "--json")
        self.assertIn(audit.status, (0, 8), audit)
        return min(validator["requests"] for validator in audit.json["validators"]) if audit.status == 0 else None

    def open(self, version, name):
        self.unpack(version, name)
        server = self.serve(*self.flags)
        self.compare_with_expected()
        return server

    def go_on(self, server, other_requests=0):
        """`other_requests` were executed for accounts that the wallet does not list."""
        self.assertIn("valid: account 0 pays 1,000", done("wallet", "verify", self.file("receipt.json"), "--dir", self.dir).out)
        self.assertEqual(self.arrivals(), [])
        self.continue_shop()
        self.assertEqual(self.sweep()["moved"], 0, "the unfinished sweep of epoch 1 has left only idle accounts")
        done("wallet", "settle", "abort", "7/0", "--dir", self.dir)
        done("wallet", "transfer", "7", "3:7", "--dir", self.dir)
        self.assertEqual(len(wait_until(self.arrivals, "the payment to account 3 is reported")), 1)
        fee = self.pay()
        self.change("--fees-by", "100")
        self.sweep()
        self.assertEqual(server.stop(), 0)

        self.serve(*self.flags, heals=True)  # this version opens what it stored itself
        self.assertEqual(self.pay(), 2 * fee)
        self.compare_history()
        self.compare_with_old_wallet()
        executed = other_requests + sum(account["next"] for account in self.accounts().values())
        wait_until(lambda: self.published_requests() == executed, "the old public books are continued")

    def change_seats(self):
        """The healers migrate the accounts that are still in the stored epochs."""
        def behind():
            validators = run("epoch", "status", "--dir", self.dir, "--json").json["validators"]
            return [it["behind"] for it in validators[:3]]

        self.change("--remove", "validator-3")
        wait_until(lambda: behind() == [0, 0, 0], "all accounts have migrated")
        self.pay()

    def scrub(self):
        """Checks each validator, because a quorum would hide one with blocked shards."""
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda index: assert_intact("--dir", self.dir, "--validator", index), range(4)))

    def resume_audit(self, version):
        """Returns the bytes read by an audit from that release's state, and by the next."""
        self.unpack(version, "clean")
        shutil.copy(os.path.join(stored, f"version-{version}-clean.audit"), self.file("audit"))
        audit = ("audit", "validator-0/public", "--genesis", "genesis.json", "--offline", "--json")
        fresh, first, second = (done(*audit, *flags, cwd=self.dir).json["validators"][0]
                                for flags in ((), ("--resume", "audit"), ("--resume", "audit")))
        self.assertEqual([first["requests"], second["requests"]], [fresh["requests"]] * 2)
        # The saved accounts are compared: one request hash is changed wherever the file holds it.
        last = done("audit", "account", "0", *audit[1:], cwd=self.dir).json["certified_hash"]
        with open(os.path.join(stored, f"version-{version}-clean.audit"), "rb") as file:
            saved = file.read()[:-32].replace(bytes.fromhex(last), bytes(32))
        with open(self.file("audit"), "wb") as file:
            file.write(saved + hashlib.sha256(saved[saved.index(b"ZEFAUDIT"):]).digest())
        faults = run(*audit, "--resume", "audit", cwd=self.dir).json["validators"][0]["faults"]
        self.assertIn(("twice", "0"), [(fault["rule"], fault["account"]) for fault in faults])
        return first["bytes"], second["bytes"]


class Version3(WithShop):
    def compare_events(self, ids, payments):
        self.assertEqual((ids[0], [payment["memo"] for payment in payments]), (1, ["order 7", "order 8"]))
        self.assertGreater(ids[1], ids[0])

    def test_an_audit_resumes_from_the_file_of_that_release(self):
        first, second = self.resume_audit(3)
        self.assertLess(second, first)

    def test_version_3_that_was_stopped(self):
        self.go_on(self.open(3, "clean"))
        self.change_seats()

    def test_version_3_that_was_killed(self):
        self.go_on(self.open(3, "killed"))


class WithCheque(WithShop):
    """What the networks from format 4 on have in common."""

    def compare_events(self, ids, payments):
        """The shop also reports the payments of the stored orders, which arrived while the shop was stopped."""
        self.assertEqual([(int(payment["amount"]), payment["memo"]) for payment in payments],
                         [(1000, "order 7"), *((amount, "") for amount in self.order_amounts), (1000, "order 8")])
        self.assertEqual(ids[0], self.stored_event_ids[os.path.basename(self.dir)])
        self.assertEqual(ids, sorted(set(ids)))

    def as_bob(self, *words):
        return ("wallet", *words, "--wallet", self.file("bob.sqlite"), "--genesis", self.file("genesis.json"), "--network",
                self.file("network.json"), "--passphrase-file", self.file("passphrase"), "--json")

    def finish_order(self):
        """The stored order has one of two approvals. That is for a fast order, so both members approve the attempt."""
        before = self.balance("4")
        self.assertEqual(done(*self.as_bob("approve", self.file("order.json"), "--yes")).json["state"], "waiting")
        paid = done("wallet", "approve", self.file("order.json"), "--yes", "--dir", self.dir, "--json").json
        self.assertEqual((paid["account"], paid["sequence_number"]), ("11", 2))
        wait_until(lambda: self.balance("4") == before + 321, "account 4 receives the order's payment")

    def claim_cheque(self):
        """Returns the number of requests of the cheque's account, which Bob owns afterwards."""
        def states():
            cheques = done("wallet", "cheque", "list", "--dir", self.dir, "--json").json["cheques"]
            return {cheque["cheque"]: cheque["state"] for cheque in cheques}

        self.assertEqual(states(), {"4/0": "open"})
        claimed = done(*self.as_bob("cheque", "claim", "--file", self.file("cheque.txt"))).json
        self.assertEqual((claimed["account"], claimed["amount"]), ("4/0", 2500))
        shown = done(*self.as_bob("show", "4/0")).json["accounts"][0]
        self.assertEqual((shown["owned"], shown["balance"]), (True, "2500"))
        self.assertEqual(states(), {"4/0": "claimed"})
        return shown["next"]


class Version4(WithCheque):
    stored_event_ids = {"clean": 1798362478124046, "killed": 1798362500567248}
    order_amounts = (321,)

    def open_and_continue(self, name):
        server = self.open(4, name)
        self.finish_order()
        self.go_on(server, other_requests=self.claim_cheque())
        self.change_seats()

    def test_an_audit_resumes_from_the_file_of_that_release(self):
        first, second = self.resume_audit(4)
        self.assertLess(second, first)

    def test_version_4_that_was_stopped(self):
        self.open_and_continue("clean")

    def test_version_4_that_was_killed(self):
        self.open_and_continue("killed")


class Version5(WithCheque):
    version = 5
    stored_event_ids = {"clean": 1798791983330385, "killed": 1798792033894704}
    order_amounts = (321, 444, 5)

    def cold_lookups(self, validator):
        """How often the workers of a validator have read an account from a table in the store."""
        with open(self.file("metrics.json")) as file:
            targets = json.load(file)[validator]["targets"]
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        pages = "".join(direct.open(f"http://{target}/metrics", timeout=patience).read().decode() for target in targets)
        return sum(map(float, re.findall(r'^zef_tables_lookups_total\S*from="store"\S* (\S+)', pages, re.M)))

    def repeat_payouts(self):
        before = self.accounts()["0"]
        paid = done("wallet", "transfer", "0", "--file", self.file("payouts.csv"), "--dir", self.dir, "--json").json
        self.assertEqual((paid["paid"], paid["paid_earlier"]), (0, 2))
        self.assertEqual(self.accounts()["0"], before)

    def finish_cold_order(self):
        """The offline wallet has signed the stored order. It then signs a new one."""
        order, before = self.file("cold-order.json"), self.balance("1")
        paid = done("wallet", "approve", order, "--yes", "--dir", self.dir, "--json").json
        self.assertEqual((paid["account"], paid["sequence_number"]), ("0/4", 1))
        order = self.file("next-order.json")
        done("wallet", "transfer", "0/4", "1:5", "--out", order, "--dir", self.dir)
        done("wallet", "approve", order, "--offline", "--yes", "--wallet", self.file("cold.sqlite"), "--genesis",
             self.file("genesis.json"), "--network", self.file("network.json"), "--passphrase-file", self.file("passphrase"))
        done("wallet", "approve", order, "--yes", "--dir", self.dir)
        wait_until(lambda: self.balance("1") == before + 444 + 5, "account 1 receives both payments")

    def audit(self, *flags):
        """The saved state names its sources by these relative paths."""
        return run("audit", "--dir", os.path.basename(self.dir), "--offline", "--json", *flags, cwd=self.folder)

    def open_and_continue(self, name):
        server = self.open(self.version, name)
        for validator in (0, 1):  # the others have no tables
            wait_until(lambda: self.accounts() and self.cold_lookups(validator), "accounts are read from tables")
        self.scrub()
        self.repeat_payouts()
        self.finish_cold_order()
        self.finish_order()
        self.go_on(server, other_requests=self.claim_cheque())
        self.repeat_payouts()
        resumed = self.audit("--resume", self.file("audit.state"))
        self.assertIn(resumed.status, (0, 8), resumed)  # a publication may be in progress
        self.assertEqual([validator["faults"] for validator in resumed.json["validators"]], [[]] * 4)
        self.change_seats()

    def test_an_audit_resumes_from_the_file_of_that_release(self):
        """Unlike a converted state, it saves reading from the first run on."""
        self.unpack(self.version, "clean")
        fresh, resumed = (self.audit(*flags).json["validators"] for flags in ((), ("--resume", self.file("audit.state"))))
        for one, other in zip(fresh, resumed, strict=True):
            self.assertEqual((other["requests"], other["faults"]), (one["requests"], []))
            self.assertLess(other["bytes"], one["bytes"])

    def test_version_5_that_was_stopped(self):
        self.open_and_continue("clean")

    def test_version_5_that_was_killed(self):
        self.open_and_continue("killed")


class Release050(Version5):
    version = "0.5.0"
    stored_event_ids = {"clean": 1799101344200523, "killed": 1799101391773816}


class Anchored(Stored):
    """One validator with an external anchor, and a copy of its store from before the last payments."""

    def setUp(self):
        self.unpack(5, "anchored")
        self.store = ("--store", "file://" + self.file("store"))
        self.anchor = ("--anchor", "file://" + self.file("anchor"))
        self.validator = ("validator", *self.store, "--genesis", self.file("genesis.json"), "--key", self.file("key"),
                          "--passphrase-file", self.file("passphrase"), *pin(self.store[1]))

    def enrol(self):
        return run("store", "anchor", self.anchor[1], *self.store)

    def swap_stores(self):
        for old, new in (("store", "other"), ("older", "store"), ("other", "older")):
            os.rename(self.file(old), self.file(new))

    def assert_refused(self, outcome, words):
        self.assertEqual(outcome.status, 4, outcome)
        self.assertIn(words, outcome.err)

    def test_the_stored_anchor_refuses_the_older_store(self):
        self.assert_refused(run(*self.validator), "--anchor")
        self.assert_refused(run(*self.validator, *self.anchor), "the anchor does not list this store URL")
        self.swap_stores()
        self.assert_refused(self.enrol(), "the store is older than its anchor")
        self.swap_stores()
        self.assertEqual(self.enrol().status, 0)
        self.swap_stores()
        self.assert_refused(run(*self.validator, *self.anchor), "the store is older than its anchor")

    def test_the_current_store_is_whole_and_continues(self):
        self.assertEqual(self.enrol().status, 0)  # adds the URL at which the store is unpacked
        self.assertIn("upgrade_due", run("doctor", "--json", *self.store, *self.anchor).out)
        self.assert_refused(run("store", "upgrade", *self.store), "--anchor")
        done("store", "upgrade", *self.store, *self.anchor)
        self.assertIn(INTACT, run("doctor", "--json", *self.store, *self.anchor).out)
        with open(self.file("expected.json")) as file:
            expected = {account["account"]: account for account in json.load(file)["accounts"]}
        network = done("genesis", "check", self.file("genesis.json"), "--json").json["network"]
        for paid in (0, 7):  # the second time this version opens what it stored itself
            server = Server(*self.validator, *self.anchor)
            self.addCleanup(server.kill)
            seat = {"index": 0, "name": "validator-0", "address": server.ready()["client"]}
            with open(self.file("network.json"), "w") as file:
                json.dump({"network": network, "validators": [seat]}, file)
            if not paid:
                self.assertEqual([self.accounts()[uid] for uid in "01"], [expected[uid] for uid in "01"])
            done("wallet", "transfer", "0", "1:7", "--dir", self.dir)
            wait_until(lambda: self.balance("1") == int(expected["1"]["balance"]) + paid + 7, "account 1 is paid")
            self.compare_history()
            self.assertEqual(server.stop(), 0)


class Upgraded(WithShop):
    flags = ("--public", "--garbage-grace-s", "1")

    def crash(self, server):
        workers = [worker["pid"] for validator in server.line["validators"] for worker in validator["workers"]]
        server.ask_to_stop(signal.SIGSTOP)  # so that it restarts no worker
        for pid in workers:
            os.kill(pid, signal.SIGKILL)
        server.kill()
        wait_until(lambda: not any(map(alive, workers)), "the workers have exited")

    def cool(self, stores):
        """Runs the workers alone, until no account is left in memory."""
        workers = []
        for store in stores:
            home = os.path.dirname(store)
            for name in ("w0", "w1"):
                workers.append(Server("worker", "--name", name, "--store", "file://" + store, "--key", home + "/key",
                                      "--tls", home + "/tls", "--genesis", self.file("genesis.json"),
                                      "--passphrase-file", self.file("passphrase"), *pin("file://" + store),
                                      *COOL_AT_ONCE))
                self.addCleanup(workers[-1].kill)
                workers[-1].ready()
        while left := sum(map(working_rows, workers)):
            wait_until(lambda: sum(map(working_rows, workers)) < left, "more accounts cool")
        for worker in workers:
            worker.kill()
        self.assertTrue(all(glob.glob(store + "/tables/*/*") for store in stores))

    def compare_balances(self):
        if os.path.exists(self.file("expected.json")):
            self.compare_with_expected()
        else:
            self.compare_with_version_1()

    def assert_whole(self, server):
        """Every validator has the recorded histories and a clean scrub, and publishes all requests for a clean audit."""
        self.compare_balances()
        assert_recorded_histories(self, self.archive, server)
        self.scrub()
        executed = sum(account["next"] for account in self.accounts().values())
        wait_until(lambda: (self.published_requests() or 0) >= executed, "the audit is complete")

    def check_upgrade(self, version, name, cools=False):
        """The network must be whole after the upgrade, after a crash, and without the objects of format 1."""
        self.unpack(version, name)
        stores = glob.glob(self.file("validator-*/store"))
        self.assertEqual(len(stores), 4)
        for store in stores:
            self.assertEqual(done("store", "upgrade", "--store", "file://" + store).out, "the store has format 6\n")
            self.assertEqual(format_of(store), 6)
            for kind in ("archive", "history"):
                remove(os.path.join(store, kind))
        if cools:
            self.cool(stores)
        server = self.serve(*self.flags)
        self.assert_whole(server)
        self.crash(server)
        server = self.serve(*self.flags)
        assert_recorded_histories(self, self.archive, server)
        self.pay()
        self.compare_history()
        self.compare_with_old_wallet()


class Upgrade(Upgraded):
    def test_version_1(self):
        for name in ("clean", "killed", "archived", "converting"):
            with self.subTest(name):
                self.check_upgrade(1, name, cools=name == "archived")
                self.doCleanups()

    def test_later_versions(self):
        for version in (3, 4, 5, "0.5.0"):
            for name in ("clean", "killed"):
                with self.subTest(version=version, name=name):
                    self.check_upgrade(version, name, cools=(version, name) == (4, "clean"))
                    self.doCleanups()


class Outdated(Stored):
    """Stores that still need the upgrade."""

    def unpack_validator(self, version, name):
        self.unpack(version, name)
        self.path = self.file("validator-0/store")
        self.store = ("--store", "file://" + self.path)
        self.key = ("--genesis", self.file("genesis.json"), "--key", self.file("validator-0/key"), "--passphrase-file",
                    self.file("passphrase"))

    def files(self):
        """Directories for unfinished files and locks do not count."""
        paths = (path for path in pathlib.Path(self.path).rglob("*") if path.is_file())
        return {path: path.read_bytes() for path in paths}

    def test_servers_change_nothing_and_name_the_command(self):
        for version, name, has_new_layout in ((1, "killed", False), (3, "clean", False), (4, "killed", True),
                                              (1, "converting", True)):
            self.unpack_validator(version, name)
            if name == "converting":  # as an operator of release 0.5.0 could
                os.rmdir(self.path + "/~tmp")
                for marker in ("~tmp", "~new"):
                    pathlib.Path(self.path, marker).touch()
            self.assertEqual(os.path.isfile(self.path + "/~new"), has_new_layout)
            key = (*self.key, *(pin(self.store[1]) if has_new_layout else ("--store-id", "ab" * 16)))
            tls, before = ("--tls", self.file("validator-0/tls")), self.files()
            for command in (("worker", "--name", "w0", *key, *tls), ("controller", *tls, "--pool", "--wait-for-store"),
                            ("balancer", "--listen", "127.0.0.1:0"), ("status", *tls),
                            ("validator", *key, "--listen", "127.0.0.1:0", "--http-listen", "127.0.0.1:0"),
                            ("store", "publish", "--off")):
                with self.subTest(version=version, name=name, command=command[0]):
                    outcome = run(*command, *self.store)
                    self.assertEqual(outcome.status, 4, outcome)
                    self.assertIn("zef store upgrade", outcome.err)
                    self.assertEqual(self.files(), before)
            self.assertIn("zef store upgrade", run("doctor", *self.store).out)

    def test_a_wrong_pin_prevents_the_upgrade(self):
        self.unpack_validator(3, "killed")
        before = self.files()
        self.assertEqual(run("store", "upgrade", *self.store, "--store-id", "ab" * 16).status, 4)
        self.assertEqual(self.files(), before)

    def test_a_single_process_upgrades_at_the_operators_request(self):
        self.unpack_validator(4, "killed")  # an older store has no id to pin
        server = Server("validator", *self.store, *self.key, "--raise-format", "--listen", "127.0.0.1:0", "--http-listen",
                        "127.0.0.1:0", *pin(self.store[1]))
        self.addCleanup(server.kill)
        self.assertEqual(history_of(server.ready()["gateway"], "0"), recorded_histories(self.archive)["0"][0])

    def test_an_enrolment_converts_nothing(self):
        """A conversion seals the WALs, which would hide from the anchor that the store is an old copy."""
        self.unpack_validator(4, "killed")
        anchor, before = "file://" + self.file("anchor"), self.files()
        self.assertIn("zef store upgrade", run("store", "anchor", anchor, *self.store).err)
        self.assertEqual(self.files(), before)
        done("store", "upgrade", *self.store)
        done("store", "anchor", anchor, *self.store)
        self.assertIn(INTACT, run("doctor", "--json", *self.store, "--anchor", anchor).out)

    def test_a_lost_identity_is_named(self):
        self.unpack_validator(3, "clean")
        os.remove(self.path + "/network")
        self.assertIn("network: missing", run("store", "upgrade", *self.store).err)

    def test_a_directory_that_is_no_store_stays_unchanged(self):
        kept = pathlib.Path(temporary_folder(), "~tmp", "notes")
        self.addCleanup(remove, kept.parent.parent)
        kept.parent.mkdir()
        kept.touch()
        self.assertNotEqual(run("store", "upgrade", "--store", f"file://{kept.parent.parent}").status, 0)
        self.assertTrue(kept.exists())


if __name__ == "__main__":
    unittest.main()
