"""Books of a whole network: anybody audits them, a damaged file is found, and a validator that lags catches up."""
import json
import os
import shutil
import unittest

from support import Network, done, remove, run, temporary_folder, wait_until


def files_below(folder):
    return [os.path.join(root, name) for root, _, names in os.walk(folder) for name in names]


class Books(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = temporary_folder()
        cls.network = Network(cls.folder, "--public", "--accounts", "8", "--no-healing")
        cls.dir = cls.network.dir

    @classmethod
    def tearDownClass(cls):
        cls.network.kill()
        remove(cls.folder)

    def audit(self, *arguments):
        outcome = run("audit", "--json", "--offline", *arguments)
        self.assertIn(outcome.status, (0, 1, 2, 8), outcome)
        return outcome

    def requests(self):
        """What each validator has published; nothing as long as the audit is incomplete."""
        outcome = self.audit("--dir", self.dir)
        if outcome.status == 8 or outcome.status == 2 and outcome.json["error"] == "not_found":
            return []
        self.assertEqual(outcome.status, 0, outcome)
        return [validator["requests"] for validator in outcome.json["validators"]]

    def pay(self, count, network=None):
        more = ["--network", network] if network else []
        for i in range(count):
            done("wallet", "transfer", "--dir", self.dir, *more, str(i % 8), str((i + 1) % 8), "7")

    def test_1_a_network_that_works_has_no_faults_and_a_damaged_copy_has(self):
        self.pay(6)
        wait_until(lambda: self.requests() == [6] * 4, "all payments are public")
        # The tables are older than these payments: the books are asked all the same.
        proof = done("audit", "account", "0", os.path.join(self.dir, "validator-2", "public"), "--genesis",
                     os.path.join(self.dir, "genesis.json"), "--json").json
        self.assertEqual(proof["certified_next"], 1, proof)
        copy = os.path.join(self.folder, "copy")
        shutil.copytree(os.path.join(self.dir, "validator-1", "public"), copy)
        genesis = os.path.join(self.dir, "genesis.json")
        self.assertEqual(self.audit(copy, "--genesis", genesis).status, 0)
        book = max(files_below(os.path.join(copy, "certified", "books")), key=os.path.getsize)
        with open(book, "r+b") as file:
            file.seek(os.path.getsize(book) // 2)
            byte = file.read(1)
            file.seek(-1, os.SEEK_CUR)
            file.write(bytes([byte[0] ^ 1]))
        damaged = self.audit(copy, "--genesis", genesis)
        self.assertEqual(damaged.status, 1, damaged)
        self.assertIn(os.path.basename(book), damaged.out)

    def test_2_a_validator_that_was_left_out_catches_up_from_the_books_of_others(self):
        before = wait_until(self.requests, "everybody publishes")
        with open(os.path.join(self.dir, "network.json")) as file:
            network = json.load(file)
        network["validators"][3]["address"] = "127.0.0.1:9"  # nobody listens there
        without = os.path.join(self.folder, "network.json")
        with open(without, "w") as file:
            json.dump(network, file)
        self.pay(5, without)
        after = [requests + 5 for requests in before[:3]] + [before[3]]
        wait_until(lambda: self.requests() == after, "the other three have published the payments")
        damaged = os.path.join(self.folder, "damaged")
        os.makedirs(os.path.join(damaged, "certified"))
        with open(os.path.join(damaged, "certified", "head"), "wb") as file:
            file.write(b"\1\0 no head")
        followed = run("validator", "catch-up", "--to", "validator-3", "--dir", self.dir, "--from", damaged, "--from",
                       os.path.join(self.dir, "validator-0", "public"))
        self.assertEqual((followed.status, damaged in followed.err), (5, True), followed)
        wait_until(lambda: self.requests() == [after[0]] * 4, "the fourth has them too")
        stale = shutil.copytree(os.path.join(self.dir, "validator-0", "public"), os.path.join(self.folder, "stale"))
        self.pay(2, without)
        done("validator", "catch-up", "--to", "validator-3", "--dir", self.dir, "--from", stale)
        wait_until(lambda: self.requests() == [after[0] + 2] * 4, "the committee has supplied the rest")
        again = done("validator", "catch-up", "--to", "3", "--dir", self.dir, "--json")
        self.assertEqual((again.json["accounts"], again.json["waiting"]), (0, 0), again)

    def test_3_wrong_input_is_told(self):
        nobody = run("validator", "catch-up", "--to", "validator-9", "--dir", self.dir)
        self.assertEqual(nobody.status, 2, nobody)
        self.assertIn("no such validator", nobody.err)
        half = run("store", "publish", "--store", "file://" + os.path.join(self.dir, "validator-0", "store"),
                   "--certified", "file:///tmp/x")
        self.assertEqual(half.status, 2, half)
        shown = done("store", "publish", "--store", "file://" + os.path.join(self.dir, "validator-0", "store"))
        self.assertIn("validator-0/public/certified", shown.out)

    def test_4_a_clean_stop_publishes_the_last_payment(self):
        before = wait_until(self.requests, "everybody publishes")
        self.pay(1)
        self.assertEqual(self.network.stop(), 0)
        published = sorted(self.requests())
        self.assertEqual(published[1:], [before[0] + 1] * 3)  # the wallet waits for a quorum only


if __name__ == "__main__":
    unittest.main(verbosity=2)
