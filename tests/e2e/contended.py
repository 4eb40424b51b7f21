"""Orders that are interrupted or overtaken after their release: the account stays usable, and each status is true."""
import time
import unittest

from relay import SUBMIT_ATTEMPT, SUBMIT_PROOF, SUBMIT_RELEASE, deliver, first_held, validators_of
from shared_accounts import WithMembers
from support import done, wait_until


class Contended(WithMembers):
    def interrupt(self, name, *words, at, reaching=()):
        """Kills the command at a query of this kind, which then reaches only these validators."""
        *files, _, network = self.people.files(name)
        frame = first_held(network, ("wallet", *words, *files), lambda variant: variant == at)
        for index in reaching:
            wait_until(lambda index=index: deliver(frame, validators_of(network)[index]) != 0, "the validator votes")

    def overtake(self, account, rival="carol"):
        """Bob's release of self.order reaches two validators, and a later order's attempt the other two."""
        drafted = int(time.time())
        wait_until(lambda: time.time() >= drafted + 1, "the next order gets a later round")
        self.do(rival, "adopt", account)
        self.do(rival, "transfer", account, 0, 700, "--out", self.second)
        *files, _, network = self.people.files("alice")
        approval = ("wallet", "approve", self.second, "--yes", *files)
        attempt = first_held(network, approval, lambda variant: variant == SUBMIT_ATTEMPT)
        self.interrupt("bob", "approve", self.order, "--yes", at=SUBMIT_RELEASE, reaching=(0, 1))
        for address in validators_of(network)[2:]:
            wait_until(lambda address=address: deliver(attempt, address) != 0, "the validator prepares")
        self.refused(3, "may still be executed", "bob", "approve", self.order, "--yes")

    def test_an_overtaken_payment_is_pending_until_new_approvals_complete_it(self):
        self.share(1)
        self.do("alice", "transfer", 1, 10, 1000, "--out", self.order)
        self.overtake(1)
        self.approve("alice")
        self.assertEqual(self.approve("bob")["state"], "done")
        self.people.wait_for_balance("bank", 10, 10**6 + 1000)

    def test_an_overtaken_lock_is_completed_although_its_settlement_has_lapsed(self):
        self.share_jointly(2)
        settlement = self.do("bank", "settle", "propose", "--leg", "2:5:10", "--leg", "5:2:20", "--account", 6)[
            "instance"
        ]
        self.do("alice", "settle", "accept", settlement, "--account", 2, "--yes", "--out", self.order)
        self.overtake(2, rival="bob")
        self.do("bank", "skip", 5)
        self.approve("alice")
        self.assertEqual(self.approve("bob")["state"], "locked")
        self.do("alice", "settle", "abort", settlement)
        self.do("alice", "skip", 2, "--out", self.order + "3")
        self.assertEqual(self.approve("bob", self.order + "3")["state"], "done")

    def finish_with_new_orders(self, account, propose, approve):
        """Gets the account's number decided with a new Skip, whose refusal recovers the payment to account 6."""
        before = int(self.people.show("bank", 6)["balance"])
        skip, begun = self.people.path(f"{account}-skip.json"), time.time()
        wait_until(lambda: time.time() >= begun + 1, "the Skip gets a later round")
        propose("skip", account, "--out", skip)
        refusal = approve(skip)
        self.assertEqual(refusal.status, 3, refusal.err)
        self.assertIn(skip + ".first", refusal.err)
        self.assertNotIn("zef wallet sync", refusal.err)
        self.assertEqual(approve(skip + ".first").status, 0)
        self.people.wait_for_balance("bank", 6, before + 1000)

    def test_members_complete_an_overtaken_payment_whose_file_is_lost(self):
        def approve(file):
            self.approve("carol", file)
            return self.people.attempt("alice", "approve", file, "--yes")

        self.share(8)
        self.do("alice", "transfer", 8, 6, 1000, "--out", self.order)
        self.overtake(8)
        self.finish_with_new_orders(8, lambda *words: self.do("carol", *words), approve)

    def test_a_cold_key_completes_a_released_payment_whose_file_is_lost(self):
        def approve(file):
            done("wallet", "approve", file, "--offline", "--yes", *self.people.files("cold"))
            return self.people.attempt("online", "approve", file, "--yes")

        self.do("bank", "give", 9, self.people.member("cold"))
        self.people.member("online")
        self.do("online", "adopt", 9, "--watch-only")
        self.do("online", "transfer", 9, 6, 1000, "--out", self.order)
        done("wallet", "approve", self.order, "--offline", "--yes", *self.people.files("cold"))
        self.interrupt("online", "approve", self.order, "--yes", at=SUBMIT_RELEASE, reaching=(0, 1))
        self.finish_with_new_orders(9, lambda *words: self.do("online", *words), approve)

    def test_rekey_is_unfinished_while_a_contended_claim_may_pay_the_old_phrase(self):
        self.people.member("dave")
        cheque = self.do("bank", "cheque", "write", 0, 50_000)
        self.interrupt("dave", "cheque", "claim", cheque["link"], at=SUBMIT_RELEASE)
        self.interrupt("bank", "cheque", "cancel", cheque["cheque"], at=SUBMIT_RELEASE)
        rekey = self.people.attempt("dave", "rekey", "--json")
        self.assertEqual(rekey.status, 1)
        (left,) = rekey.json["not_moved"]
        self.assertEqual(left["account"], cheque["cheque"])
        self.assertIn("repeat 'zef wallet cheque claim' with its link", left["message"])
        self.do("dave", "cheque", "claim", cheque["link"])
        self.assertEqual(self.do("dave", "rekey")["moved"], [cheque["cheque"]])

    def test_a_repeated_skip_reports_the_cancellation(self):
        self.interrupt("bank", "transfer", 7, 11, 1000, at=SUBMIT_RELEASE)
        self.interrupt("bank", "skip", 7, at=SUBMIT_PROOF, reaching=range(4))
        self.assertTrue(self.do("bank", "skip", 7)["repeated"])
        self.assertEqual(int(self.people.show("bank", 11)["balance"]), 10**6)

    def test_a_skip_that_a_copy_completes_is_reported_as_a_cancellation(self):
        self.do("bank", "backup", self.people.path("copy"))
        self.interrupt("bank", "skip", 11, at=SUBMIT_RELEASE, reaching=(0, 1, 2))
        self.assertTrue(self.do("copy", "skip", 11)["repeated"])


if __name__ == "__main__":
    unittest.main()
