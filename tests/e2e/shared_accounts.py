"""Shared accounts with real processes: the life of a 2-of-3 account, and what its members can get wrong."""
import json
import os
import pty
import shutil
import struct
import subprocess
import unittest
from unittest import mock

from relay import SUBMIT_RELEASE, deliver, first_held, validators_of
from support import Network, checked_key, done, patience, remove, run, temporary_folder, wait_until, zef


class People:
    """Wallets without passphrases, which spares the key derivation. "bank" has the accounts of the genesis."""

    def __init__(self, directory, network):
        self.directory, self.network = directory, network
        self.passphrase = ("--passphrase-file", f"{network}/passphrase")
        done("wallet", "backup", self.path("bank"), "--dir", network)
        self.do("bank", "passphrase", "--remove", *self.passphrase)
        self.do("empty", "create", *self.passphrase)
        self.do("empty", "passphrase", "--remove", *self.passphrase)

    def path(self, name):
        return os.path.join(self.directory, name)

    def files(self, name):
        network = self.network
        return (
            "--wallet",
            self.path(name),
            "--genesis",
            f"{network}/genesis.json",
            "--network",
            f"{network}/network.json",
        )

    def attempt(self, name, *words):
        return run("wallet", *words, *self.files(name))

    def do(self, name, *words):
        return done("wallet", *words, *self.files(name), "--json").json

    def member(self, name):
        """A new wallet with a phrase of its own; returns a key to hand out."""
        self.do("empty", "backup", self.path(name))
        self.do(name, "rekey")
        return self.do(name, "key")["checked_key"]

    def restore(self, name, *arguments):
        """Replaces the wallet by one that is made from its phrase alone."""
        phrase = self.path(name + ".phrase")
        with open(os.open(phrase, os.O_WRONLY | os.O_CREAT, 0o600), "w", encoding="utf-8") as file:
            file.write(self.do(name, "phrase")["phrase"])
        os.remove(self.path(name))
        restored = self.do(name, "restore", "--phrase-file", phrase, *arguments, *self.passphrase)
        self.do(name, "passphrase", "--remove", *self.passphrase)
        return restored

    def show(self, name, account):
        return self.do(name, "show", account)["accounts"][0]

    def wait_for_balance(self, name, account, amount):
        wait_until(lambda: int(self.show(name, account)["balance"]) == amount, f"account {account} holds {amount}")


def members(keys, threshold):
    return ("--member", *keys, "--threshold", threshold)


def read(path):
    with open(path, encoding="utf-8") as file:
        return json.load(file)


def write(path, order):
    with open(path, "w", encoding="utf-8") as file:
        json.dump(order, file)
    return path


class WithMembers(unittest.TestCase):
    network_flags = ()

    @classmethod
    def setUpClass(cls):
        directory = temporary_folder()
        cls.addClassCleanup(remove, directory)
        cls.net = Network(directory, "--workers", 1, "--accounts", 12, "--balance", 10**6, *cls.network_flags)
        cls.addClassCleanup(cls.net.kill)
        cls.people = People(directory, cls.net.dir)
        cls.keys = [cls.people.member(name) for name in ("alice", "bob", "carol")]

    def setUp(self):
        self.do = self.people.do
        self.order = self.people.path(f"{self._testMethodName}.json")
        self.second = self.people.path(f"{self._testMethodName}.2.json")

    def share(self, account, threshold=2):
        self.do("bank", "share", account, *members(self.keys, threshold))
        self.do("alice", "adopt", account)

    def share_jointly(self, account):
        """Gives the account to Alice and Bob, who must both approve, so that it can join a settlement."""
        self.do("bank", "share", account, *members(self.keys[:2], 2))
        self.do("alice", "adopt", account)

    def approve(self, name, *files):
        return self.do(name, "approve", *(files or [self.order]), "--yes")

    def refused(self, status, reason, name, *words):
        outcome = self.people.attempt(name, *words)
        self.assertEqual(outcome.status, status, outcome)
        self.assertIn(reason, outcome.err)


class Everyday(WithMembers):
    network_flags = ("--validators", 1)

    def test_a_group_that_makes_no_sense_is_refused(self):
        for group, reason in (
            (members(self.keys, 0), "threshold"),
            (members(self.keys, 4), "threshold"),
            (members(self.keys[:1], 1), "2 to 16"),
            (members(self.keys[:1] * 2, 2), "twice"),
            (members([self.keys[0], "00" * 32], 2), "not a usable"),
            (("--member", *self.keys), "--threshold"),
        ):
            self.refused(2, reason, "bank", "share", 0, *group)
        self.refused(1, "fund the account", "bank", "open", 0, *members(self.keys, 2), "--funding", 10**9)
        self.refused(2, "is not shared", "bank", "transfer", 0, 1, 5, "--out", self.order)
        self.assertEqual(self.people.show("bank", 0)["next"], 0)

    def test_a_bad_order_file_is_refused_and_nothing_is_signed(self):
        self.share(1)
        self.refused(2, "--out", "alice", "transfer", 1, 0, 500)
        self.do("alice", "transfer", 1, 0, 500, "--out", self.order)
        order = read(self.order)
        approval = order["approvals"][0]
        weaker = "01" + order["group"][2:]
        bad = self.people.path("bad.json")
        for status, reason, edit in (
            (2, "not a valid order", {"request": order["request"].replace("f401", "f501")}),
            (2, "not a valid order", {"approvals": [approval, approval]}),
            (2, "not a valid order", {"approvals": [{**approval, "member": (approval["member"] + 1) % 3}]}),
            (2, "not a valid order", {"approvals": [{**approval, "member": 3}]}),
            (2, "threshold", {"group": "00" + order["group"][2:]}),
            (2, "unknown key", {"note": "pays 5"}),
            (4, "another network", {"network": "11" * 32}),
            (1, "does not own", {"group": weaker, "approvals": []}),
        ):
            self.refused(status, reason, "bob", "approve", write(bad, {**order, **edit}), "--yes")
            self.assertEqual(read(bad), {**order, **edit})
        os.truncate(bad, 200)
        self.refused(2, "cut", "bob", "approve", bad, "--yes")
        self.refused(1, "no key of this wallet is a member", "bank", "approve", self.order, "--yes")
        self.refused(2, "--yes", "bob", "approve", self.order)
        self.refused(4, "already exists", "alice", "transfer", 1, 0, 500, "--out", self.people.path("bob"))
        self.assertEqual(self.approve("alice")["state"], "waiting")
        self.assertEqual(read(self.order), order)
        self.do("bob", "adopt", 1)
        self.do("bob", "skip", 1, "--out", self.second)  # needs no --instead, so nothing was approved

    def test_approve_shows_every_payment_and_asks(self):
        self.share(2)
        address = self.people.show("alice", 2)["address"]
        mistyped = address.replace("2-", "1-")
        self.refused(2, mistyped, "bob", "adopt", mistyped)
        self.do(
            "alice", "transfer", address, "0:11", "1:22", "3:33", "4:44", "--memo", "rent\x1b[2J", "--out", self.order
        )
        for answer, status in ((b"n\n", 1), (b"y\n", 0)):
            keyboard, terminal = pty.openpty()
            self.addCleanup(os.close, keyboard)
            self.addCleanup(os.close, terminal)
            os.write(keyboard, answer)
            command = [zef, "wallet", "approve", self.order, *self.people.files("bob")]
            asked = subprocess.run(command, stdin=terminal, capture_output=True, text=True, timeout=patience)
            self.assertEqual(asked.returncode, status, asked)
            self.assertRegex(asked.stdout, r'pays 44 to account 4-\w{4}, memo "rent\\x1b\[2J"')
            self.assertEqual(len(read(self.order)["approvals"]), 2 - status)
        self.assertIn("shared, 2 of 3", self.people.attempt("bob", "show").out)
        # The group of an executed order cannot be verified, so it is not shown.
        order = read(self.order)
        forged = write(self.second, {**order, "group": "01" + order["group"][2:], "approvals": []})
        self.assertNotIn("group", self.approve("carol", forged))


class Operations(WithMembers):
    network_flags = ("--validators", 1)

    def test_one_of_several_orders_for_a_number_is_executed(self):
        self.share(3)
        first = self.do("alice", "transfer", 3, 0, 500, "--out", self.order)
        self.assertEqual(self.do("alice", "transfer", 3, 0, 500, "--out", self.order), first)
        self.do("bob", "adopt", 3)
        self.refused(4, "already exists", "bob", "skip", 3, "--out", self.order)
        self.do("bob", "skip", 3, "--out", self.second)
        self.assertIn("approved_before", self.do("alice", "approve", self.second, "--dry-run"))
        self.assertEqual(self.approve("alice", self.second, "--instead")["state"], "done")
        self.refused(1, "can never be executed", "carol", "approve", self.order, "--yes")

    def test_approvals_on_copies_are_merged(self):
        self.share(4, threshold=3)
        self.do("alice", "transfer", 4, 0, 500, "--reference", "invoice-7", "--out", self.order)
        shutil.copy(self.order, self.second)
        self.assertEqual(self.approve("bob")["state"], "waiting")
        self.assertEqual(self.approve("carol", self.second)["state"], "waiting")
        self.assertEqual(self.approve("alice", self.order, self.second)["state"], "done")
        self.assertTrue(self.approve("carol", self.second)["repeated"])
        for name in ("alice", "bob"):
            again = self.do(name, "transfer", 4, 0, 500, "--reference", "invoice-7", "--out", self.order)
            self.assertTrue(again["repeated"])

    def test_a_threshold_of_1_needs_no_file(self):
        self.share(5, threshold=1)
        self.do("bob", "adopt", 5)
        tags = {self.do(name, "transfer", 5, 0, 500)["tag"] for name in ("alice", "bob")}
        self.assertEqual(len(tags), 2)
        paid = {self.do(name, "transfer", 5, f"key:{self.keys[2]}", 500)["tag"] for name in ("alice", "bob")}
        self.assertEqual(len(paid), 2)
        self.do("bob", "cheque", "cancel", self.do("bob", "cheque", "write", 5, 500)["cheque"])
        self.do("bob", "share", 5, "--remove", self.keys[0], "--threshold", 2)
        self.refused(4, "another key", "alice", "transfer", 5, 0, 500)

    def test_a_shared_account_opens_a_child_gives_it_away_and_closes(self):
        self.share(6)
        self.do("alice", "open", 6, "--funding", 50_000, "--out", self.order)
        child = self.approve("bob")["new_account"]
        wait_until(lambda: self.people.attempt("carol", "adopt", child).status == 0, "the child is open")
        group = checked_key(self.people.show("carol", child)["owner"])
        self.refused(2, "is a group", "carol", "give", child, group, "--out", self.order)
        self.do("carol", "give", child, self.keys[2], "--out", self.order)
        self.assertIn("a single key takes over", self.approve("bob")["warnings"][0])
        self.do("carol", "sync", child)
        self.do("carol", "transfer", child, 0, 5)
        self.do("alice", "close", 6, "--to", 0, "--out", self.order)
        self.approve("bob")
        self.assertTrue(self.people.show("alice", 6)["closed"])

    def test_a_member_with_a_new_phrase_replaces_its_key(self):
        key = self.people.member("erin")
        self.do("bank", "share", 7, *members([key, *self.keys[:2]], 2))
        self.do("erin", "adopt", 7)
        self.assertIn("zef wallet rotate 7", self.people.attempt("erin", "rekey").out)
        self.do("erin", "rotate", 7, "--out", self.order)
        self.approve("alice")
        self.assertNotIn(key, self.approve("alice", self.second)["new_group"]["members"])
        self.assertTrue(self.do("erin", "rekey")["ok"])

    def test_a_member_replaces_its_key_in_an_account_that_its_rekey_did_not_know(self):
        key = self.people.member("frank")
        account = self.do("bank", "open", 0, "--funding", 9000, *members([key, self.keys[0]], 1))["new_account"]
        self.assertIn("only those in 'zef wallet show' were checked", self.do("frank", "rekey")["warnings"][0])
        wait_until(lambda: f"rotate {account}" in self.people.attempt("frank", "adopt", account).err, "it is adopted")
        self.do("frank", "rotate", account)
        self.assertEqual(self.do("frank", "phrase")["not_covered"], [])

    def test_a_key_is_paid_by_an_order_and_a_cheque_is_refused(self):
        self.share(10)
        payment = ("transfer", 10, f"key:{self.keys[2]}", 700)
        self.refused(2, "cannot write a cheque", "alice", "cheque", "write", 10, 700)
        self.refused(2, "--out", "alice", *payment)
        self.refused(2, "memo or a reference", "alice", *payment, "--reference", "r", "--out", self.order)
        group = checked_key(self.people.show("alice", 10)["group"]["key"])
        self.refused(2, "is a group", "alice", "transfer", 10, f"key:{group}", 700, "--out", self.order)
        self.do("alice", *payment, "--out", self.order)
        child = self.approve("bob")["new_address"]
        wait_until(lambda: self.people.attempt("carol", "adopt", child).status == 0, "the child is open")
        self.assertEqual(self.people.show("carol", child)["balance"], "700")

    def test_everything_is_paid_once(self):
        self.share(11)
        payment = ("transfer", 11, 0, "everything", "--reference", "all", "--out", self.order)
        self.do("alice", *payment)
        self.approve("bob")
        self.assertEqual(self.people.show("bob", 11)["balance"], "0")
        self.do("bank", "transfer", 0, 11, 5000)
        self.people.wait_for_balance("bob", 11, 5000)
        for name in ("alice", "bob"):
            self.assertTrue(self.do(name, *payment)["repeated"])

    def test_a_swap_is_refused(self):
        self.share(8)
        swap = self.do("bank", "swap", "propose", 9, 8)["instance"]
        self.refused(2, "cannot join a swap", "alice", "swap", "accept", swap, "--account", 8, "--yes")


class Safeguards(WithMembers):
    network_flags = ("--validators", 1)

    def change_epoch(self):
        proposal = self.people.path("next.json")
        done("epoch", "draft", "--dir", self.net.dir, "--out", proposal, "--fees-by", 2)
        done("epoch", "approve", proposal, "--yes", "--dir", self.net.dir)
        done("epoch", "adopt", proposal, "--dir", self.net.dir)
        os.remove(proposal)
        wait_until(lambda: run("epoch", "sweep", "--dir", self.net.dir).status == 0, "all accounts move")

    def test_a_payout_order_is_quoted_at_the_fees_of_its_epoch(self):
        self.share(11)
        table = self.people.path("payouts.csv")
        with open(table, "w", encoding="utf-8") as file:
            file.write("to,amount,ref\n0,5,a\n0,6,b\n")
        command = ("alice", "transfer", 11, "--file", table, "--out", self.order)
        summary = self.people.attempt(*command).err
        self.assertIn("; fees ", summary)
        self.change_epoch()
        self.assertEqual(self.people.attempt(*command).err, summary)

    def test_money_that_arrives_before_a_closing_is_approved_stays(self):
        self.share(2)
        self.do("alice", "close", 2, "--to", 0, "--out", self.order)
        self.do("bank", "transfer", 0, 2, 5000)
        forced = run("wallet", "approve", self.order, "--yes", "--burn", *self.people.files("bob"))
        self.assertEqual((forced.status, "write a new order" in forced.err), (2, True), forced)
        self.assertEqual(self.approve("bob")["state"], "done")
        self.people.wait_for_balance("bob", 2, 5000)

    def test_a_memo_cannot_close_its_quotes(self):
        self.share(3)
        self.do("alice", "transfer", 3, 0, 5, "--memo", 'a\\" b"', "--out", self.order)
        shown = r'memo "a\\\" b\""'
        self.assertIn(shown, self.people.attempt("bob", "approve", self.order, "--yes").out)
        self.assertIn(shown, self.people.attempt("bob", "history", 3).out)

    def test_an_order_for_a_swap_of_the_account_is_refused(self):
        self.share(4)
        self.do("alice", "swap", "propose", 5, 6, "--payer", 4, "--out", self.order)
        order = read(self.order)
        party, shared = (struct.pack("<BQ", 1, account).hex() for account in (5, 4))
        self.assertEqual(order["request"].count(party), 1)
        write(self.order, {**order, "request": order["request"].replace(party, shared), "approvals": []})
        self.refused(2, "cannot join a swap", "bob", "approve", self.order, "--yes")

    def test_no_lock_lets_one_absent_member_block_the_others(self):
        account = self.do("bank", "open", 0, *members(self.keys, 1), "--funding", 50_000)["new_account"]
        wait_until(lambda: self.people.attempt("alice", "adopt", account).status == 0, "the account is open")
        proposal = ("settle", "propose", "--leg", f"1:{account}:5", "--leg", f"{account}:1:6")
        self.refused(2, "one absent member", "alice", *proposal)
        settlement = self.do("bank", *proposal)["instance"]
        self.refused(2, "one absent member", "alice", "settle", "accept", settlement, "--account", account, "--yes")

    def test_an_expired_lock_is_no_obstacle(self):
        self.share_jointly(7)
        settlement = self.do("bank", "settle", "propose", "--leg", "8:7:5", "--leg", "7:8:6")["instance"]
        self.do("alice", "settle", "accept", settlement, "--account", 7, "--yes", "--out", self.order)
        self.change_epoch()
        self.do("alice", "skip", 7, "--out", self.second)
        self.assertEqual(self.approve("bob", self.second)["state"], "done")

    def test_an_order_after_an_aborted_lock_survives_an_epoch(self):
        self.share_jointly(9)
        settlement = self.do("bank", "settle", "propose", "--leg", "10:9:5", "--leg", "9:10:6")["instance"]
        self.do("alice", "settle", "accept", settlement, "--account", 9, "--yes", "--out", self.order)
        self.assertEqual(self.approve("bob")["state"], "locked")
        self.do("alice", "settle", "abort", settlement)
        self.do("alice", "transfer", 9, 0, 5, "--out", self.second)
        self.change_epoch()
        self.assertEqual(self.approve("bob", self.second)["state"], "done")

    def test_zef_dir_supplies_the_network_of_a_named_wallet(self):
        wallet = ("wallet", "show", "--wallet", self.people.path("carol"))
        with mock.patch.dict(os.environ, ZEF_DIR=self.net.dir):
            done(*wallet)
            self.assertIn("--network is missing", run(*wallet, "--genesis", f"{self.net.dir}/genesis.json").err)


class Treasury(WithMembers):
    network_flags = ("--public", "--fee-period-ms", 200)

    def next_epoch(self):
        proposal = self.people.path("next.json")
        done("epoch", "draft", "--dir", self.net.dir, "--out", proposal, "--fees-by", 2)
        ready = done("epoch", "ready", proposal, "--dir", self.net.dir, "--json").json
        self.assertEqual([one["shared_accounts"] for one in ready["validators"]], [True] * 4)
        done("epoch", "approve", proposal, "--yes", "--dir", self.net.dir)
        done("epoch", "adopt", proposal, "--dir", self.net.dir)
        os.remove(proposal)

    def sweep(self):
        sweep = ("epoch", "sweep", "--dir", self.net.dir)
        wait_until(lambda: run(*sweep).status == 0, "all accounts move")

    def begin_and_die(self, account, amount):
        """Alice and Bob approve a payment, whose submitter dies after two validators have its release."""
        self.do("alice", "transfer", account, 1, amount, "--out", self.order)
        self.do("bob", "backup", self.people.path(f"bob-{amount}"))
        *files, _, network = self.people.files(f"bob-{amount}")
        approval = ("wallet", "approve", self.order, "--yes", *files)
        release = first_held(network, approval, lambda variant: variant == SUBMIT_RELEASE)
        for address in validators_of(network)[:2]:
            self.assertNotEqual(deliver(release, address), 0, "the response is a vote")

    def test_the_life_of_a_2_of_3_account(self):
        people, received = self.people, 10**6

        def expect_payment(amount):
            nonlocal received
            received += amount
            people.wait_for_balance("bank", 1, received)

        def pay(proposer, approver, amount):
            self.do(proposer, "transfer", account, 1, amount, "--out", self.order)
            self.assertEqual(self.approve(approver)["state"], "done")
            expect_payment(amount)

        account = self.do("bank", "open", 0, *members(self.keys, 2), "--funding", 500_000)["new_account"]
        wait_until(lambda: people.attempt("alice", "adopt", account).status == 0, "the account is open")
        self.assertCountEqual(map(checked_key, people.show("alice", account)["group"]["members"]), self.keys)
        pay("alice", "carol", 1000)

        # Carol's key is lost. The change of owner cannot overtake the description of the new group.
        dave = people.member("dave")
        self.do("alice", "share", account, "--remove", self.keys[2], "--add", dave, "--out", self.order)
        self.refused(1, "complete the order before it first", "bob", "approve", self.second, "--yes")
        self.approve("bob")
        new_members = self.approve("bob", self.second)["new_group"]["members"]
        self.assertCountEqual(map(checked_key, new_members), [*self.keys[:2], dave])
        self.do("dave", "adopt", account)
        self.do("dave", "transfer", account, 1, 2000, "--out", self.order)
        self.refused(1, "no key of this wallet is a member", "carol", "approve", self.order, "--yes")
        self.approve("alice")
        expect_payment(2000)

        # Only a group that needs all its members can lock its account.
        joint = 6
        self.share_jointly(joint)
        self.do("bob", "adopt", joint)
        legs = ("--leg", f"{joint}:1:3000", "--leg", f"2:{joint}:100")
        self.do("bob", "settle", "propose", *legs, "--out", self.order)
        proposed = self.approve("alice")
        self.assertEqual([leg["amount"] for leg in proposed["legs"]], [3000, 100])
        settlement = proposed["instance"]
        accept = ("settle", "accept", settlement, "--yes", "--account")
        self.do("alice", *accept, joint, "--out", self.order)
        self.assertEqual(self.approve("bob")["state"], "locked")
        self.refused(1, "only the member who proposed the lock", "bob", "settle", "abort", settlement)
        self.do("bank", *accept, 2, "--no-wait")
        for name in ("alice", "bob"):
            self.assertEqual(self.do(name, *accept, joint)["state"], "confirmed")
        expect_payment(3000)

        self.begin_and_die(account, 4000)
        self.do("dave", "sync")
        expect_payment(4000)

        # One epoch begins under an open vote, the next under an order that waits for its second approval.
        self.begin_and_die(account, 6000)
        self.next_epoch()
        self.sweep()  # no member acts, so only the operator can have completed the payment
        expect_payment(6000)
        self.do("alice", "transfer", account, 1, 5000, "--out", self.order)
        self.next_epoch()
        self.sweep()
        self.assertIn("written in epoch 1", self.approve("bob")["warnings"][0])
        expect_payment(5000)

        for name in ("bob", "dave"):
            self.assertEqual(people.restore(name, "--account", account)["shared"], [account])
        pay("dave", "bob", 7000)
        self.do("dave", "sync")
        history = self.do("dave", "history", account, "--limit", 100)["entries"]
        self.assertEqual(sum(entry["kind"] == "executed" for entry in history), people.show("dave", account)["next"])

        audit = wait_until(lambda: (it := run("audit", "--dir", self.net.dir)).status != 8 and it, "the audit ends")
        self.assertEqual(audit.status, 0, audit)

    def test_a_reward_account_is_shared(self):
        reward = read(f"{self.net.dir}/genesis.json")["validators"][0]["reward_account"]
        passphrase = ("--keys-passphrase-file", f"{self.net.dir}/passphrase")
        self.do("bank", "import", f"{self.net.dir}/validator-0/key", "--account", reward, *passphrase)
        self.do("bank", "transfer", 3, reward, 100_000)
        self.share(reward)
        before = int(self.people.show("alice", reward)["balance"])
        self.do("bank", "transfer", 3, 4, 5)
        wait_until(lambda: int(self.people.show("alice", reward)["balance"]) > before, "fees keep arriving")
        self.do("alice", "transfer", reward, 5, 500, "--out", self.order)
        self.approve("carol")
        self.people.wait_for_balance("bank", 5, 10**6 + 500)


if __name__ == "__main__":
    unittest.main()
