"""A validator that was removed from the committee earns nothing, and no money is lost."""

import json
import os
import unittest

from support import Network, done, remove, run, temporary_folder, wait_until


class VacantSeats(unittest.TestCase):
    def setUp(self):
        self.folder = temporary_folder()
        self.addCleanup(remove, self.folder)
        self.net = Network(
            self.folder, "--validators", "5", "--workers", "1", "--accounts", "2", "--fee-period-ms", "100"
        )
        self.addCleanup(self.net.kill)
        with open(os.path.join(self.net.dir, "genesis.json")) as file:
            self.rewards = [one["reward_account"] for one in json.load(file)["validators"]]

    def pay(self):
        """Pays once, and returns the fee and what each validator earned."""
        earned = [self.net.balance(account) for account in self.rewards]
        before = self.net.balance(0)
        done("wallet", "transfer", 0, 1, 5, "--dir", self.net.dir)
        fee = before - self.net.balance(0) - 5 - 2  # the tag and the time are burnt

        def credited():
            gains = [self.net.balance(account) - was for account, was in zip(self.rewards, earned)]
            return sum(gains) == fee and gains

        return fee, wait_until(credited, "the fee reaches the reward accounts")

    def test_a_removed_validator_earns_nothing(self):
        fee, gains = self.pay()
        share = fee // 5
        self.assertEqual(gains, [share] * 5)

        proposal = os.path.join(self.folder, "next.json")
        draft = ["epoch", "draft", "--dir", self.net.dir, "--out", proposal, "--remove", "validator-2"]
        refused = run(*draft, "--reward", f"validator-2={self.rewards[2]}")
        self.assertEqual(refused.status, 2, refused)
        self.assertIn("name the reward account of a remaining member", refused.err)
        self.assertIn(f"vacant seat goes to account {self.rewards[0]}", done(*draft).out)
        self.assertNotIn("warning", done("epoch", "approve", proposal, "--yes", "--dir", self.net.dir).err)
        self.assertIn("keep all of its validators running", done("epoch", "sweep", "--dir", self.net.dir).out)
        done("epoch", "adopt", proposal, "--dir", self.net.dir)
        self.assertIn("stop the old validator validator-2", done("epoch", "sweep", "--dir", self.net.dir).out)
        self.assertEqual(self.pay(), (fee, [2 * share, share, 0, share, share]))

        old_key = os.path.join(self.net.dir, "validator-2", "key")
        refill = (*draft[:5], proposal + ".2", "--replace")
        retired = run(*refill, f"validator-2={old_key}")
        self.assertEqual((retired.status, "would rejoin with a retired key" in retired.err), (4, True), retired)
        new_key = os.path.join(self.net.dir, "new.key")
        done("keys", "create", new_key, "--passphrase-file", os.path.join(self.net.dir, "passphrase"))
        back = done(*refill, f"validator-2={new_key}")
        self.assertIn(f"fees of validator-2 go to account {self.rewards[2]}", back.out)


if __name__ == "__main__":
    unittest.main()
