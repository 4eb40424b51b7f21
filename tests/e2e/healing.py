"""Validators repair their own lag, and then cost nothing: docs/internals/healing.md."""

import json
import os
import time
import unittest
from pathlib import Path

from day_two import Operators, config, page
from support import Network, done, remove, run, temporary_folder, wait_until

NAMES = ("alpha", "beta", "gamma", "delta")


class Singles(Operators):
    def setUp(self):
        super().setUp()
        self.found_all(*NAMES)
        self.servers, self.gateways = {}, {name: self.new_address() for name in NAMES}
        for name in NAMES:
            self.up(name)

    def up(self, name, *flags):
        """A gateway on another port would be news, which the validator wakes to publish."""
        self.servers[name] = self.start(name, "--rest-after-s", 5, "--http-listen", self.gateways[name], *flags)

    def read(self, name, path):
        return json.loads(page(self.servers[name].line["gateway"] + path))

    def lives(self):
        """This wakes no validator."""
        return [(it["state"], it["wakes"]) for it in (self.read(name, "/v1/status") for name in NAMES)]

    def miss_payments(self, *flags):
        self.pay()
        self.servers["delta"].stop()
        for _ in range(8):
            self.pay()
        self.up("delta", *flags)

    def executed_by_delta_alone(self):
        """The others stop first, so that this read cannot cause the repair."""
        for name in NAMES[:3]:
            self.servers[name].stop()
        return int(self.read("delta", "/v1/accounts/0")["state"]["next"])

    def await_rest(self):
        def stay_at_rest():
            before = self.lives()
            time.sleep(12)
            return before == self.lives() and all(state == "resting" for state, _ in before)

        wait_until(stay_at_rest, "all validators rest, and none wakes another")

    def test_a_restarted_validator_catches_up_and_all_rest_again(self):
        self.miss_payments()
        self.await_rest()
        self.assertTrue(run("status", "--once", "--json", *config("delta")).json["healing"]["level_ms"])

        self.await_rest()
        self.servers["delta"].stop()
        self.up("delta")
        self.await_rest()
        self.assertEqual(self.lives()[3], ("resting", 0), "the saved cursors show that nothing has changed")
        self.assertEqual(self.executed_by_delta_alone(), 9)

    def test_a_lost_object_only_costs_a_pass_from_zero(self):
        self.pay()
        self.await_rest()
        self.servers["delta"].stop()
        Path("delta/store/healing").unlink()
        self.pay()
        self.up("delta")
        self.await_rest()
        self.assertEqual(self.executed_by_delta_alone(), 2)

    def test_the_command_repairs_a_validator_without_a_healer(self):
        self.miss_payments("--no-healing")
        self.await_rest()
        repaired = done("validator", "catch-up", "--to", "delta", "--json", *config("alpha")).json
        self.assertEqual((repaired["accounts"], repaired["waiting"]), (1, 0))
        self.assertEqual(self.executed_by_delta_alone(), 9)


class Fleets(unittest.TestCase):
    def test_a_controller_brings_what_no_wallet_has_sent(self):
        folder = temporary_folder()
        self.addCleanup(remove, folder)
        net = Network(folder, "--accounts", 4, "--workers", 2)
        self.addCleanup(net.stop)
        network = json.loads(Path(net.dir, "network.json").read_text())
        network["validators"][3]["address"] = "127.0.0.1:9"  # nothing listens there
        without = os.path.join(folder, "network.json")
        Path(without).write_text(json.dumps(network))
        for payer in range(4):
            done("wallet", "transfer", payer, (payer + 1) % 4, 5, "--dir", net.dir, "--network", without)

        def executed():
            validators = run("status", "--dir", net.dir, "--json").json["network"]["validators"]
            return [one["executed"] for one in validators]

        wait_until(lambda: executed() == [4] * 4, "the fourth validator has the payments")


if __name__ == "__main__":
    unittest.main()
