"""Signing commands that are killed after signing and then repeated: each operation happens once."""
import itertools
import unittest
from concurrent.futures import ThreadPoolExecutor

from relay import SUBMIT_ATTEMPT, SUBMIT_PROOF, SUBMIT_RELEASE, first_held
from shared_accounts import WithMembers, members
from support import done


class Interrupting(WithMembers):
    network_flags = ("--validators", 1)

    def interrupt(self, name, *words, at=SUBMIT_PROOF, after=0):
        """Runs a command through a relay, and kills it at a query of kind `at`, once `after` such have passed."""
        *files, _, network = self.people.files(name)
        seen = itertools.count()
        first_held(network, ("wallet", *words, *files), lambda variant: variant == at and next(seen) >= after)

    def next_of(self, account):
        return self.people.show("bank", account)["next"]

    def repeat(self, name, account, *words, operations=1, **when):
        before = self.next_of(account)
        self.interrupt(name, *words, **when)
        result = self.do(name, *words)
        self.assertEqual(self.next_of(account), before + operations, words)
        return result


class Alone(Interrupting):
    def test_each_command_happens_once(self):
        for at in (SUBMIT_ATTEMPT, SUBMIT_RELEASE, SUBMIT_PROOF):
            for words in (
                ("open", 0, "--funding", 11),
                ("open", 0, "--owner", self.keys[0], "--funding", 12),
                ("rotate", 0),
                ("skip", 0),
                ("swap", "propose", 0, 1),
                ("settle", "propose", "--leg", "0:1:5", "--leg", "1:0:6"),
            ):
                self.repeat("bank", 0, *words, at=at)
        opened = self.repeat("bank", 0, "open", 0, "--label", "savings")
        self.assertEqual(self.people.show("bank", "savings")["account"], opened["new_account"])
        self.repeat("bank", 0, "open", 0, *members(self.keys, 2), "--funding", 13, operations=2, after=1)
        self.repeat("bank", 2, "transfer", 2, 0, "everything")
        self.repeat("bank", 3, "give", 3, self.keys[0])
        self.repeat("bank", 4, "close", 4, "--to", 0)
        for after in range(2):
            self.repeat("bank", 0, "transfer", 0, f"key:{self.keys[0]}", 14, operations=2, after=after)
        self.repeat("bank", 5, "share", 5, *members(self.keys, 2), operations=2, after=1)

    def test_the_proposal_of_an_ended_epoch_is_made_again(self):
        # Sorts last in its class, whose other cases need the first epoch.
        words, proposal = ("swap", "propose", 0, 1), self.people.path("epoch.json")
        self.interrupt("bank", *words, at=SUBMIT_RELEASE)
        done("epoch", "draft", "--dir", self.net.dir, "--out", proposal, "--fees-by", 10)
        done("epoch", "approve", proposal, "--dir", self.net.dir, "--yes")
        done("epoch", "adopt", proposal, "--dir", self.net.dir)
        self.assertFalse(self.do("bank", "swap", "status", self.do("bank", *words)["instance"])["expired"])

    def test_skip_cancels_a_release_that_was_not_sent(self):
        before = self.next_of(9)
        self.interrupt("bank", "transfer", 9, 0, 900, at=SUBMIT_RELEASE)
        self.assertEqual(self.do("bank", "skip", 9)["sequence_number"], before)
        self.do("bank", "sync", 9)
        self.assertEqual(self.next_of(9), before + 1)
        self.assertGreater(int(self.people.show("bank", 9)["balance"]), 1_000_000 - 900)

    def test_a_payment_that_was_not_released_is_never_paid(self):
        before = self.next_of(1)
        self.interrupt("bank", "transfer", 1, 0, 900, at=SUBMIT_ATTEMPT)
        self.do("bank", "sync", 1)
        self.assertEqual(self.next_of(1), before)

    def test_an_own_account_is_not_paid_before_its_opening_is_certified(self):
        child = f"8/{self.next_of(8)}"
        self.interrupt("bank", "open", 8, at=SUBMIT_RELEASE)
        self.refused(2, "is not open", "bank", "transfer", 6, child, 5)
        self.assertEqual(self.do("bank", "open", 8)["new_account"], child)
        self.do("bank", "transfer", 8, child, 5)

    def test_another_command_is_no_repetition(self):
        for first, second in (
            (("open", 6, "--funding", 11), ("open", 6, "--funding", 12)),
            (("open", 6, "--owner", self.keys[0]), ("open", 6)),
            (("transfer", 6, 0, 5), ("transfer", 6, 0, "everything")),
        ):
            before = self.next_of(6)
            self.interrupt("bank", *first)
            self.do("bank", *second)
            self.assertEqual(self.next_of(6), before + 2, second)

    def test_an_expired_link_completes_its_payment_and_signs_no_other(self):
        for recipient, operations in (("0", 1), (f"key:{self.keys[2]}", 2)):
            link, before = f"#pay={recipient}&amount=500&memo=late&invoice=1&expires=", self.next_of(8)
            self.refused(1, "has expired", "bank", "transfer", 8, link + "1")
            self.assertEqual(self.next_of(8), before)
            if operations == 1:
                self.interrupt("bank", "transfer", 8, link + "9000000000", at=SUBMIT_RELEASE)
            else:
                self.do("bank", "transfer", 8, link + "9000000000")
            self.do("bank", "transfer", 8, link + "1")
            self.assertTrue(self.do("bank", "transfer", 8, link + "1")["repeated"])
            self.assertEqual(self.next_of(8), before + operations)

    def test_a_payment_to_a_key_that_a_copy_has_finished(self):
        payment = ("transfer", 7, f"key:{self.keys[1]}", 500, "--reference", "z")
        self.do("bank", "backup", self.people.path("copy"))
        self.interrupt("bank", *payment)
        paid = self.do("copy", *payment)
        again = self.do("bank", *payment)
        self.assertEqual((again["repeated"], again["request_hash"]), (True, paid["request_hash"]))
        self.assertEqual((self.next_of(7), self.people.show("bank", 7)["pending"]), (3, None))
        self.assertEqual(paid["new_account"], "7/1")  # the copy opens its own


class Shared(Interrupting):
    def test_an_order_that_was_being_submitted_is_not_proposed_again(self):
        self.share(1)
        for member, words in (
            ("bob", ("transfer", 1, 0, 55)),
            ("alice", ("transfer", 1, 0, 56)),
            ("bob", ("transfer", 1, 0, 57, "--reference", "r")),
            ("bob", ("transfer", 1, f"key:{self.keys[2]}", 58)),
            ("bob", ("open", 1, "--owner", self.keys[2], "--funding", 59)),
            ("bob", ("skip", 1)),
        ):
            proposed = self.do("alice", *words, "--out", self.order)
            self.interrupt("bob", "approve", self.order, "--yes")
            again = self.do(member, *words, "--out", self.second)
            self.assertEqual(again["request_hash"], proposed["request_hash"], words)
            self.assertNotIn("files", again)
            self.assertEqual(self.next_of(1), proposed["sequence_number"] + 1)
            self.do("bob", "sync", 1)  # or its next command begins by submitting this proof

    def test_an_unfinished_order_neither_gains_a_reference_nor_is_sent_by_a_conflict(self):
        self.share(5)
        self.do("alice", "transfer", 5, 0, 70, "--out", self.order)
        self.interrupt("bob", "approve", self.order, "--yes")
        twin = self.people.attempt("alice", "transfer", 5, 0, 70, "--reference", "b", "--out", self.second)
        self.assertEqual(twin.status, 1, twin.err)
        self.assertIn("the same payment without this reference", twin.err)
        self.do("bob", "sync", 5)

        before = self.next_of(5)
        self.do("alice", "transfer", 5, 0, 5000, "--reference", "a", "--out", self.order)
        self.interrupt("bob", "approve", self.order, "--yes")
        conflict = self.people.attempt("bob", "transfer", 5, 0, 500, "--reference", "a", "--out", self.second)
        self.assertEqual((conflict.status, self.next_of(5)), (2, before), conflict.err)

    def test_a_group_changes_once(self):
        self.share(2, threshold=1)
        for after in (0, 1):
            self.repeat("alice", 2, "rotate", 2, operations=2, after=after)
        self.repeat("alice", 2, "share", 2, "--remove", self.keys[2], operations=2, after=1)
        self.share(3)
        rotation = ("rotate", 3, "--out", self.order)
        self.assertEqual(self.do("alice", *rotation), self.do("alice", *rotation))

    def test_members_pay_a_key_at_the_same_time(self):
        self.share(4, threshold=1)
        self.do("bob", "adopt", 4)

        def pay(name):
            return [self.do(name, "transfer", 4, f"key:{self.keys[2]}", 32)["tag"] for _ in range(4)]

        with ThreadPoolExecutor() as pool:
            self.assertEqual(len({tag for tags in pool.map(pay, ("alice", "bob")) for tag in tags}), 8)


if __name__ == "__main__":
    unittest.main()
