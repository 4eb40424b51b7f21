"""Signing on a machine without a network: a watch-only wallet writes and submits, and `approve --offline` signs."""
import shutil
import unittest
from pathlib import Path

from shared_accounts import WithMembers, members, read, write
from support import done, run


class ColdKeys(WithMembers):
    def offline(self, name, *words):
        """Runs `approve` without the validators' addresses."""
        return run("wallet", "approve", "--offline", *words, *self.people.files(name)[:4])

    def sign(self, name, file=None):
        outcome = self.offline(name, file or self.order, "--yes")
        self.assertEqual(outcome.status, 0, outcome)
        return outcome.out

    def watch(self, account):
        self.do("bank", "give", account, self.keys[0])
        self.assertTrue(self.do("empty", "adopt", account, "--watch-only")["watch_only"])

    def test_an_ordinary_account_pays_once(self):
        self.watch(0)
        self.refused(2, "add --out", "empty", "transfer", 0, 11, 700)
        payment = ("transfer", 0, 11, 700, "--memo", "rent", "--reference", "May", "--out", self.order)
        self.do("empty", *payment)
        self.assertEqual(self.approve("empty")["state"], "waiting")
        self.assertIn("no key of this wallet", self.offline("bob", self.order, "--yes").err)
        self.assertRegex(self.sign("alice"), r"(?s)pays 700 to account 11-.*rent.*not verified: .*balance")
        self.refused(4, "already exists", "empty", "skip", 0, "--out", self.order)
        forged = read(self.order)
        forged["request"] = forged["request"].replace(b"rent".hex(), b"tent".hex())
        self.refused(2, "signature is invalid", "empty", "approve", write(self.second, forged), "--yes")
        self.assertEqual(self.people.show("empty", 0)["next"], 1)

        self.assertEqual(self.approve("carol")["state"], "done")  # any wallet can submit
        self.assertTrue(self.approve("empty")["repeated"])
        self.assertTrue(self.do("empty", *payment)["repeated"])
        self.people.wait_for_balance("bank", 11, 10**6 + 700)
        self.do("empty", "transfer", 0, 11, 700, "--memo", "rent", "--out", self.order)
        self.assertIn("has signed the same as operation 1", self.offline("alice", self.order, "--dry-run").out)

    def test_one_of_several_signed_orders_for_a_number_is_executed(self):
        self.watch(1)
        self.do("empty", "transfer", 1, 10, 5, "--out", self.order)
        self.assertTrue(self.do("empty", "transfer", 1, 10, 6, "--out", self.second)["warnings"])
        self.sign("alice")
        self.assertEqual(self.offline("alice", self.second, "--yes").status, 0)
        self.assertEqual(len(read(self.second)["approvals"]), 1)
        self.do("alice", "adopt", 1)
        self.do("alice", "skip", 1)
        for order in (self.order, self.second):
            self.refused(1, "operation 1", "empty", "approve", order, "--yes")

    def test_a_cold_wallet_is_restored_offline(self):
        self.watch(7)
        secret = Path(self.second)
        secret.touch(0o600)
        secret.write_text(self.do("alice", "phrase")["phrase"])
        files = (*self.people.files("restored")[:4], "--passphrase-file", f"{self.net.dir}/passphrase")
        done("wallet", "restore", "--empty", "--phrase-file", self.second, *files)
        self.do("empty", "skip", 7, "--out", self.order)
        self.assertIn("a dry run does not unlock", self.offline("restored", self.order, "--dry-run").err)
        done("wallet", "approve", "--offline", "--yes", self.order, *files)
        self.assertEqual(self.approve("empty")["state"], "done")

    def test_a_wrong_file_is_named(self):
        account = self.do("bank", "open", 10, "--funding", 5000, "--owner", self.keys[0])["new_account"]
        self.do("empty", "adopt", account, "--watch-only")
        self.do("empty", "skip", account, "--out", self.order)
        genesis = f"{self.net.dir}/genesis.json"
        Path(self.second).write_text(self.keys[0])
        wrong = {genesis: "a genesis", self.second: "a public key", self.people.path("alice"): "a wallet"}
        for file, kind in wrong.items():
            self.assertRegex(self.offline("alice", file, "--yes").err, f"is {kind}.*but an order file is needed")
        self.refused(2, "is an order file, but a public key", "bank", "give", 8, self.order)
        self.refused(2, "is a public key, but an encrypted key", "bank", "import", self.second)
        self.assertIn("add --offline", run("wallet", "approve", self.order, *self.people.files("alice")[:4]).err)
        self.assertIn("this file is unsigned", done("wallet", "approve", self.order, *self.people.files("empty")).out)

    def test_the_submitter_verifies_what_the_signer_could_not(self):
        self.watch(2)
        self.do("empty", "transfer", 2, 9, 5, "--out", self.order)
        order = Path(self.order)
        account, unopened = "0109" + "00" * 7, "0209" + "00" * 15  # 9 and 9/0 in BCS
        self.assertEqual(order.read_text().count(account), 1)
        order.write_text(order.read_text().replace(account, unopened))
        self.sign("alice")
        self.refused(2, "is not open", "empty", "approve", self.order, "--yes")

    def test_an_account_passes_to_a_group_whose_members_all_sign_offline(self):
        self.watch(3)
        self.do("empty", "share", 3, *members(self.keys, 2), "--out", self.order)
        for file in (self.order, self.second):
            self.sign("alice", file)
        for file in (self.order, self.second):
            self.approve("empty", file)
        self.assertNotIn("watch_only", self.people.show("empty", 3))  # a new owner may be a thief
        self.do("empty", "adopt", 3, "--watch-only")
        self.do("empty", "transfer", 3, 8, "everything", "--out", self.order)
        shutil.copy(self.order, self.second)
        self.sign("bob")
        self.sign("carol", self.second)
        self.assertEqual(self.approve("empty", self.order, self.second)["state"], "done")
        self.people.wait_for_balance("empty", 3, 0)

    def test_an_offline_member_sees_the_terms_of_a_settlement(self):
        self.share_jointly(4)
        instance = self.do("bank", "settle", "propose", "--leg", "4:5:300", "--leg", "5:4:20", "--account", 6)[
            "instance"
        ]
        self.do("alice", "settle", "accept", instance, "--account", 4, "--yes", "--out", self.order)
        forged = read(self.order)
        forged["start"] = forged["start"].replace((300).to_bytes(8, "little").hex(), (3).to_bytes(8, "little").hex())
        self.assertIn("cannot be verified", self.offline("bob", write(self.second, forged), "--yes").err)
        forged = read(self.order)
        forged["request"] = forged["request"].replace(self.keys[0][:64], self.keys[2][:64])
        refusal = self.offline("bob", write(self.second, {**forged, "approvals": []}), "--yes").err
        self.assertRegex(" ".join(refusal.split()), "no owner's key.*member who is online.*new epoch")
        self.assertIn("pays 300 to account 5", self.sign("bob"))
        self.assertEqual(self.approve("empty")["state"], "locked")


if __name__ == "__main__":
    unittest.main()
