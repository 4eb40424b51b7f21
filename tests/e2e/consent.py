"""Operators only consent, and their validators decide the epoch: docs/operate/reconfiguration.md."""

import json
import re
import time
import unittest
from pathlib import Path

from day_two import WALLET, Operators, config, page
from support import Network, done, remove, run, temporary_folder, wait_until

NAMES = ("alpha", "beta", "gamma", "delta")


def status(name):
    return run("status", "--once", "--json", *config(name)).json


def propose(name, *changes):
    return done("epoch", "propose", *changes, "--yes", "--json", *config(name)).json["id"]


def approve(proposal, *names):
    return [done("epoch", "approve", proposal, "--yes", *config(name)) for name in names][-1]


def await_status(name, what, holds):
    return wait_until(lambda: holds(status(name)) or time.sleep(1), f"{name}: {what}")


def await_epoch(epoch, *names):
    for name in names:
        await_status(name, f"epoch {epoch} begins", lambda it: it["epoch"] == epoch)


class Founded(Operators):
    def setUp(self):
        super().setUp()
        self.found_all(*NAMES)
        self.servers = {name: self.start(name) for name in NAMES}


class Fees(Founded):
    def test_three_commands_change_the_fees_twice(self):
        self.pay()
        for epoch in (1, 2):
            proposal = propose("alpha", "--fees-by", 10)
            (listed,) = status("delta")["proposals"]
            self.assertEqual((listed["id"], listed["epoch"], listed["approved"]), (proposal, epoch, ["alpha"]))
            self.assertIn("a payment costs its sender", listed["changes"][-1])
            self.assertIn(f"zef epoch approve {proposal}", done("status", "--once", *config("delta")).out)
            self.assertIn("the operators of gamma, delta", approve(proposal, "beta").out)
            self.assertIn("a quorum has approved", approve(proposal, "gamma").out)
            await_epoch(epoch, *NAMES)
            self.assertEqual(status("delta")["proposals"], [])
            self.refused(2, "it is decided", "epoch", "approve", proposal, "--yes", *config("delta"))
            self.pay()

    def test_a_withdrawn_consent_does_not_count(self):
        self.assertIn("no consent", done("epoch", "withdraw", *config("beta")).out)
        proposal = propose("alpha", "--fees-by", 10)
        self.assertEqual(propose("beta", "--fees-by", 10), proposal, "equal proposals split no votes")
        self.assertIn(proposal, done("epoch", "withdraw", *config("beta")).out)
        self.refused(4, "has withdrawn", "epoch", "approve", proposal, "--yes", *config("beta"))
        approve(proposal, "gamma")
        awaits = "more approvals, from beta, delta"
        await_status("gamma", "it waits", lambda it: it["adoption_awaits"] == awaits)
        self.assertEqual(status("alpha")["proposals"][0]["approved"], ["alpha", "gamma"])

        later = propose("beta", "--fees-by", 20)
        self.assertEqual([it["id"] for it in status("delta")["proposals"]], [later, proposal])
        approve(later, "alpha", "delta")
        await_epoch(1, *NAMES)

    def test_a_consent_outlives_the_process_and_needs_none(self):
        proposal = propose("alpha", "--fees-by", 10)
        approve(proposal, "beta")
        for name in ("beta", "gamma"):
            self.servers[name].stop()
        self.assertIn("gamma does not report it", approve(proposal, "gamma").err)
        self.assertIn("gamma", status("gamma")["proposals"][0]["approved"], "status reads the store")
        self.start("beta")
        Path("unreadable.json").write_text("")
        without_healer = self.start("gamma", "--network", "unreadable.json")
        self.assertEqual(status("gamma").get("cause"), "no_healer")
        without_healer.stop()
        self.start("gamma")
        await_epoch(1, *NAMES)

    def test_mistakes_are_refused_before_anything_is_signed(self):
        self.refused(2, "changes nothing", "epoch", "propose", "--yes", *config("alpha"))
        self.refused(2, "add --yes", "epoch", "propose", "--fees-by", 10, *config("alpha"))
        self.assertEqual(status("alpha")["proposals"], [])
        proposal = propose("alpha", "--fees-by", 10)
        self.refused(2, f"Open proposals: {proposal}", "epoch", "approve", "0" * 32, "--yes", *config("beta"))
        self.refused(2, "need a proposal file", "epoch", "approve", proposal, "--round", 1, *config("beta"))
        self.refused(2, "by itself", "epoch", "adopt", proposal, *config("alpha"))
        self.refused(4, "must approve", "epoch", "adopt", proposal, "--force", *config("alpha"))
        Path("beta/store/lost-votes").write_text("1")
        self.refused(4, "lost votes", "epoch", "approve", proposal, "--yes", *config("beta"))
        self.assertEqual(status("alpha")["proposals"][0]["approved"], ["alpha"])


class Replacement(Founded):
    def create_newcomer(self, directory, seat):
        """Returns the flags that give it the seat."""
        address = self.new_address()
        descriptor = done("validator", "init", directory, "--name", seat, "--address", address, "--json").json
        return "--replace", f"{seat}={descriptor['public_key']}@{address}", "--reward", f"{seat}=0"

    def test_seven_commands_and_no_file(self):
        for _ in range(3):
            self.pay()
        changes = self.create_newcomer("new", "delta")
        join = ("validator", "join", "new", "--genesis", "genesis.json")
        self.refused(4, "zef epoch propose", *join)
        proposal = propose("alpha", *changes)
        self.assertIn(f"by proposal {proposal}", done(*join).out)
        approve(proposal, "beta", "gamma")
        await_status("alpha", "it waits for the newcomer", lambda it: "delta at" in (it["adoption_awaits"] or ""))
        self.assertEqual(status("alpha")["proposals"][0]["adopted"], [])
        self.assertIsNone(status("delta")["may_stop"])

        gateway = self.start("new").line["gateway"]
        await_status("delta", "it may stop", lambda it: it["may_stop"])
        self.assertIn("may stop", done("status", "--once", *config("delta")).out)
        for name in ("delta", "gamma"):
            self.servers[name].stop()
        self.assertEqual(int(json.loads(page(f"{gateway}/v1/accounts/0"))["state"]["next"]), 3)
        self.pay()

    def test_join_demands_an_id_if_several_proposals_name_the_key(self):
        changes = self.create_newcomer("new", "delta")
        wanted = propose("alpha", *changes)
        rival = propose("beta", *(it.replace("delta=", "gamma=") for it in changes))
        join = ("validator", "join", "new", "--genesis", "genesis.json")
        self.refused(2, f"{rival} (validator 2), {wanted} (validator 3)", *join)
        self.assertFalse(Path("new/joined").exists())
        self.assertEqual(done(*join, "--proposal", wanted, "--json").json["validator"], 3)

    def test_only_force_adopts_without_the_newcomer(self):
        proposal = propose("alpha", *self.create_newcomer("new", "delta"))
        approve(proposal, "beta", "gamma")
        self.assertEqual(run("epoch", "ready", proposal, *config("alpha")).status, 3)
        done("epoch", "adopt", proposal, "--force", *config("alpha"))
        self.refused(4, "already adopted", "epoch", "withdraw", *config("alpha"))
        self.refused(4, "has not consented", "epoch", "adopt", proposal, "--force", *config("delta"))
        for name in ("beta", "gamma"):
            done("epoch", "adopt", proposal, "--force", *config(name))
        await_epoch(1, "alpha", "delta")


class Hosted(Operators):
    """Validators at URLs, each of which a query would start."""

    def metric(self, server, series):
        return int(re.search(rf"^{series}\S* (\d+)$", page(f"http://{server.line['metrics']}/metrics"), re.M)[1])

    def test_they_decide_at_rest_and_then_stay_at_rest(self):
        listeners = {name: self.new_address() for name in NAMES}
        for name, address in listeners.items():
            done("validator", "init", name, "--name", name, "--address", f"http://{address}")
        descriptors = [f"{name}/descriptor.json" for name in NAMES]
        done("genesis", "create", *descriptors, "--out", "genesis.json", "--accounts", 2, "--balance", 10**6, *WALLET)
        for name in NAMES:
            done("validator", "join", name, "--genesis", "genesis.json")
        hosted = ("--listen", "off", "--rest-after-s", 4)
        servers = [self.start(it, "--http-listen", listeners[it], *hosted) for it in NAMES]

        def all_rest():
            return not any(self.metric(it, "zef_validator_awake") for it in servers)

        def stay_at_rest():
            before = [self.metric(it, "zef_validator_wakes_total") for it in servers]
            time.sleep(25)  # two of a healer's shortest pauses; the absence of probes has no event
            return all_rest() and [self.metric(it, "zef_validator_wakes_total") for it in servers] == before

        proposal = propose("alpha", "--fees-by", 10)
        for name in ("beta", "gamma"):
            wait_until(all_rest, "an open consent lets them rest")
            approve(proposal, name)
        for name in NAMES:
            progress = Path(name, "store/progress")
            wait_until(progress.exists, f"{name} has swept, without any further query")
        wait_until(stay_at_rest, "they stop waking each other")
        self.assertEqual(status("delta")["swept"], 1)
        self.pay()


class Fleets(unittest.TestCase):
    def test_controllers_decide_what_a_local_network_proposes_and_show_it_meanwhile(self):
        folder = temporary_folder()
        self.addCleanup(remove, folder)
        net = Network(folder, "--accounts", 2, "--signer")
        self.addCleanup(net.stop)
        local = ("--dir", net.dir)
        controller = f"http://{net.line['validators'][0]['controller_metrics']}"

        def shown():
            time.sleep(0.5)
            return json.loads(page(f"{controller}/status.json"))["status"]

        unreachable = [f"--address=validator-{i}=127.0.0.1:{i}" for i in (1, 2)]
        proposal = done("epoch", "propose", *unreachable, "--yes", "--json", *local).json["id"]
        wait_until(lambda: "does not respond" in (shown().get("adoption_awaits") or ""), "it waits for a quorum")
        wait_until(lambda: proposal in page(controller), "the page lists the proposal")
        done("epoch", "withdraw", *local)
        wait_until(lambda: shown()["proposals"] == [], "the proposal is gone")

        done("epoch", "propose", "--fees-by", 10, "--yes", *local)
        wait_until(lambda: shown().get("swept") == 1, "the epoch is decided and swept")
        self.assertEqual(net.wallet("transfer", 0, 1, 5).status, 0)


if __name__ == "__main__":
    unittest.main()
