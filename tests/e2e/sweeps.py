"""Validators sweep by themselves, and tell when old ones may stop: docs/reference/epoch-rules.md, H10 to H13."""

import json
import re
import time
import unittest

from consent import NAMES, approve, await_status, propose, status
from day_two import WALLET, Operators, config, page
from support import done, run, wait_until

FILES = ("--genesis", "genesis.json", "--network", "network.json")
ACCOUNTS = 2000


class Sweeps(Operators):
    def found_with(self, addresses, accounts):
        for name in NAMES:
            done("validator", "init", name, "--name", name, "--address", addresses[name], "--workers", 2)
        descriptors = [f"{name}/descriptor.json" for name in NAMES]
        funds = ("--accounts", accounts, "--balance", 10**6)
        done("genesis", "create", *descriptors, "--out", "genesis.json", *funds, *WALLET)
        for name in NAMES:
            done("validator", "join", name, "--genesis", "genesis.json")

    def start_all(self, *flags, accounts=8):
        self.found_with({name: self.new_address() for name in NAMES}, accounts)
        self.servers = {name: self.start(name, *flags) for name in NAMES}

    def wallet(self, *words):
        return run("wallet", *words, *WALLET, *FILES)

    def assert_pays(self, account):
        paid = self.wallet("transfer", account, 0, 5)
        self.assertEqual(paid.status, 0, paid)

    def lock(self, account, other):
        """Locks the account into a swap that the other party never accepts."""
        self.assertEqual(self.wallet("swap", "propose", account, other).status, 0)
        accepted = self.wallet("swap", "accept", f"{account}/0", "--account", account, "--no-wait", "--yes")
        self.assertEqual(accepted.status, 0, accepted)

    def next_of(self, name, account):
        return int(json.loads(page(f"{self.servers[name].line['gateway']}/v1/accounts/{account}"))["state"]["next"])

    def await_sweep(self, epoch, *names):
        for name in names:
            await_status(name, f"it has swept epoch {epoch}", lambda it: it["swept"] == epoch)

    def migrated_by_healers(self):
        return sum(map(int, re.findall(r"has migrated (\d+) accounts", self.servers["alpha"].errors())))


class SameSeats(Sweeps):
    def change(self, epoch, *changes):
        approve(propose("alpha", *changes), "beta", "gamma")
        self.await_sweep(epoch, *NAMES[:3])

    def test_changes_of_fees_touch_no_idle_account(self):
        self.start_all(accounts=ACCOUNTS)
        fee = self.wallet("transfer", 1, 0, 5, "--json").json["fee"]
        for epoch in (1, 2, 3):
            self.change(epoch, "--fees-by", 100)
        self.assertEqual(self.migrated_by_healers(), 0)
        shown = done("epoch", "status", "--json", *FILES).json
        self.assertEqual([it["behind"] for it in shown["validators"]], [0] * 4)
        self.assertGreater(self.wallet("transfer", 2, 0, 5, "--json").json["fee"], 7 * fee)

    def test_a_healer_ends_an_abandoned_swap(self):
        self.start_all()
        self.lock(3, 5)
        self.change(1, "--fees-by", 10)
        self.assertEqual(self.next_of("alpha", 3), 2, "the start, and the abort")
        self.change(2, "--fees-by", 10)
        self.assertEqual(self.wallet("swap", "abort", "3/0").status, 0)
        self.assert_pays(3)
        self.assert_pays(5)

    def test_an_idle_account_pays_after_the_old_addresses_are_gone(self):
        self.start_all()
        moved = {name: self.new_address() for name in ("gamma", "delta")}
        changes = [f"--address={name}={address}" for name, address in moved.items()]
        done("epoch", "draft", "--out", "next.json", *changes, *config("alpha"))
        for step in (["approve", "--yes"], ["adopt", "--force"]):
            for name in NAMES[:3]:
                run("epoch", *step, "next.json", *config(name))
        await_status("delta", "it knows the epoch", lambda it: it["epoch"] == 1)
        for name, address in moved.items():
            self.servers[name].stop()
            self.servers[name] = self.start(name, "--listen", address)
        self.await_sweep(1, *NAMES)
        self.assert_pays(4)


class NewSeats(Sweeps):
    def create_newcomers(self):
        """Returns the flags that replace gamma and delta."""
        changes = []
        for seat in ("gamma", "delta"):
            address = self.new_address()
            key = done("validator", "init", f"{seat}-2", "--name", seat, "--address", address, "--json").json
            changes += ["--replace", f"{seat}={key['public_key']}@{address}", "--reward", f"{seat}=0"]
        return changes

    def start_newcomers(self, *join, flags=()):
        for name in ("gamma-2", "delta-2"):
            done("validator", "join", name, "--genesis", "genesis.json", *join)
            self.servers[name] = self.start(name, *flags)

    def test_old_validators_may_stop_once_every_member_has_swept(self):
        self.start_all(accounts=ACCOUNTS)
        for _ in range(3):
            self.pay()
        self.lock(3, 5)
        proposal = propose("alpha", *self.create_newcomers())
        self.start_newcomers()
        approve(proposal, "beta", "gamma")
        for name in ("gamma", "delta"):
            await_status(name, "it may stop", lambda it: it["may_stop"])
            self.assertEqual(run("status", "--once", *config(name)).status, 0, "an outgoing validator stays healthy")
        for name in ("gamma", "delta"):
            self.servers[name].stop()
        self.assertLess(self.migrated_by_healers(), 3 * ACCOUNTS, "the healers share the work")
        self.assertEqual([self.next_of(name, 0) for name in ("gamma-2", "delta-2")], [3, 3])
        self.assert_pays(ACCOUNTS - 1)
        for name in ("alpha", "beta", "gamma-2", "delta-2"):
            done("status", "--once", *config(name))

    def replace_without_healers(self):
        self.start_all("--no-healing")
        done("epoch", "draft", "--out", "next.json", *self.create_newcomers(), *config("alpha"))
        self.start_newcomers("--proposal", "next.json", flags=["--no-healing"])
        for step in (["approve", "--yes"], ["adopt"]):
            for name in NAMES[:3]:
                done("epoch", *step, "next.json", *config(name))

    def heal(self, *names):
        for name in names:
            self.servers[name].stop()
            self.servers[name] = self.start(name)

    def test_status_fails_while_unswept_accounts_lack_their_committee(self):
        self.replace_without_healers()
        done("status", "--once", *config("alpha"))
        for name in ("gamma", "delta"):
            self.servers[name].stop()
        for name in ("alpha", "gamma-2"):
            self.refused(3, "without the old validators gamma, delta", "status", "--once", *config(name))
        self.assertIn("sweep_stalled", run("doctor", "--json", *config("alpha")).out)

        self.servers["delta"] = self.start("delta")
        self.heal("alpha", "beta", "gamma-2")
        self.await_sweep(1, "alpha", "beta", "gamma-2")
        obstacles = ["delta has not swept epoch 1"]
        await_status("delta", "one member is missing", lambda it: (it["healing"] or {}).get("obstacles") == obstacles)
        self.assertIs(status("delta")["may_stop"], False)
        self.heal("delta-2")
        await_status("delta", "it may stop", lambda it: it["may_stop"])
        self.assert_pays(4)

    def test_healers_accept_a_sweep_whose_old_committee_is_gone(self):
        self.replace_without_healers()
        done("epoch", "sweep", *FILES)
        for name in ("gamma", "delta"):
            self.servers[name].stop()
        done("status", "--once", *config("alpha"))
        self.heal("alpha")
        self.await_sweep(1, "alpha")
        await_status("alpha", "it is level without the old committee", lambda it: it["healing"]["level_ms"])


class Hosted(Sweeps):
    def metric(self, name, series):
        metrics = page(f"http://{self.servers[name].line['metrics']}/metrics")
        return int(re.search(rf"^{series}\S* (\d+)$", metrics, re.M)[1])

    def test_they_end_a_swap_and_then_stay_at_rest(self):
        listeners = {name: self.new_address() for name in NAMES}
        self.found_with({name: f"http://{address}" for name, address in listeners.items()}, 8)
        hosted = ("--listen", "off", "--rest-after-s", 4)
        self.servers = {it: self.start(it, "--http-listen", listeners[it], *hosted) for it in NAMES}
        self.lock(3, 5)
        approve(propose("alpha", "--fees-by", 10), "beta", "gamma")

        def have_swept():
            time.sleep(1)
            return all(self.metric(it, "zef_healer_swept_epoch") == 1 for it in NAMES)

        def stay_at_rest():
            before = [self.metric(it, "zef_validator_wakes_total") for it in NAMES]
            time.sleep(25)  # two of a healer's shortest pauses; the absence of probes has no event
            after = [self.metric(it, "zef_validator_wakes_total") for it in NAMES]
            return after == before and not any(self.metric(it, "zef_validator_awake") for it in NAMES)

        wait_until(have_swept, "all have swept")
        wait_until(stay_at_rest, "they stop waking each other")
        self.assertEqual(self.next_of("alpha", 3), 2)


if __name__ == "__main__":
    unittest.main()
