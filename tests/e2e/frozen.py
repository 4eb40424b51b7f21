"""A relay without a key cannot freeze an account by splitting two devices' first signed messages between validators."""
import os
import unittest

from relay import READS, deliver, first_held, validators_of
from support import Network, remove, temporary_folder, wait_until


class DelayingRelay(unittest.TestCase):
    def setUp(self):
        self.folder = temporary_folder()
        self.addCleanup(remove, self.folder)
        self.net = Network(self.folder)
        self.addCleanup(self.net.stop)
        self.network_file = os.path.join(self.net.dir, "network.json")

    def first_signed_message(self, wallet, amount):
        self.assertEqual(self.net.wallet("backup", wallet).status, 0)
        payment = ("wallet", "transfer", 1, 2, amount, "--dir", self.net.dir, "--wallet", wallet)
        return first_held(self.network_file, payment, lambda variant: variant not in READS)

    def test_the_account_pays_and_neither_interrupted_payment_arrives(self):
        before = self.net.balance(2)
        laptop, phone = (os.path.join(self.folder, name) for name in ("laptop", "phone"))
        messages = self.first_signed_message(laptop, 1000), self.first_signed_message(phone, 20000)
        for index, address in enumerate(validators_of(self.network_file)):
            self.assertNotEqual(deliver(messages[index // 2], address), 0, "the validator votes")

        paid = self.net.wallet("transfer", 1, 2, 300000)
        self.assertEqual(paid.status, 0, paid)
        for wallet in (laptop, phone):
            synced = self.net.wallet("sync", 1, "--wallet", wallet)
            self.assertEqual(synced.status, 0, synced)
        wait_until(lambda: self.net.balance(2) > before, "the payment arrives")
        self.assertEqual(self.net.balance(2) - before, 300000)


if __name__ == "__main__":
    unittest.main()
