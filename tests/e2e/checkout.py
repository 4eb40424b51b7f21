"""The checkout and the example shop in Chromium (checkout.mjs), with a `zef wallet serve` that the test can ask too."""

import json
import os
import unittest

from page import CURRENCY, WalletTest
from support import Server


class CheckoutTest(WalletTest):
    def check_out(self, flows):
        net = self.network(*CURRENCY)
        token, tokens = os.urandom(32).hex(), os.path.join(self.folder, "tokens.json")
        with open(os.open(tokens, os.O_WRONLY | os.O_CREAT, 0o600), "w") as file:
            json.dump([{"name": "shop", "token": token, "invoices": True, "pay_from": ["1"], "a_day": 10**9}], file)
        log = os.path.join(self.folder, "serve.err")
        server = Server("wallet", "serve", "--dir", net.dir, "--listen", "127.0.0.1:0", "--tokens", tokens, err=log)
        self.addCleanup(server.kill)
        api = {"WALLET": server.ready()["url"], "TOKEN": token}
        shop = self.example_shop(net, ACCOUNT="1", SHIPPED=os.path.join(self.folder, "shipped.txt"), **api)
        self.use_wallet("checkout.mjs", net, ZEF_SHOP=shop, ZEF_FLOWS=flows, **api)


class Sums(CheckoutTest):
    def test_parts_and_refunds_are_counted(self):
        self.check_out("Sums")


class Rarer(CheckoutTest):
    def test_late_double_cancelled_pending_and_old_payments_are_shown_truly(self):
        self.check_out("Rarer")


if __name__ == "__main__":
    unittest.main()
