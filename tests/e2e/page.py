"""The web wallet in Chromium: page.mjs has the everyday flows, page_occasional.mjs the rarer ones,
page_accidents.mjs what can go wrong, page_accounts.mjs addresses, cheques and shared accounts,
page_deposits.mjs deposit addresses and payment IDs,
page_protection.mjs the rules of a public site, and page_storefront.mjs the example shop. The first and the last run
on a network with a currency."""

import json
import os
import shutil
import subprocess
import unittest

from monitored import free_port
from support import Server
from web import SOURCE, WebTest

CURRENCY = ("--currency", "DEMO:6")


class WalletTest(WebTest):
    def network(self, *flags):
        return super().network("--workers", "1", "--gateway", *flags)

    def use_wallet(self, script, net, **environment):
        chromium = shutil.which("chromium")
        self.assertTrue(chromium, "chromium is missing; run scripts/setup test")
        self.node(
            os.path.join(SOURCE, "tests", "e2e", script),
            CHROMIUM=chromium,
            ZEF_NETWORK=json.dumps(net.line),
            ZEF_NETWORK_DIRECTORY=net.dir,
            ZEF_PHRASE=net.wallet("phrase").json["phrase"],
            **environment,
        )


class Everyday(WalletTest):
    def test_people_pay_receive_and_check_out(self):
        self.use_wallet("page.mjs", self.network(*CURRENCY))


class Occasional(WalletTest):
    def test_people_set_up_lock_and_swap(self):
        address = f"127.0.0.1:{free_port()}"
        net = self.network("--faucet", f"http://{address}")
        grants = ("--account", "3", "--gives", "70000", "--bits", "10")
        log = os.path.join(self.folder, "faucet.err")
        faucet = Server("faucet", "--dir", net.dir, *grants, "--listen", address, err=log)
        self.addCleanup(faucet.kill)
        faucet.ready()
        self.use_wallet("page_occasional.mjs", net, ZEF_FAUCET=faucet.line["url"])


class Accidents(WalletTest):
    def test_races_outages_theft_and_new_fees_get_true_answers(self):
        self.use_wallet("page_accidents.mjs", self.network("--garbage-grace-s", "1"))


class Accounts(WalletTest):
    def test_cheques_addresses_and_approvals(self):
        net = self.network()
        self.use_wallet("sdk_cheques.mjs", net)
        self.use_wallet("page_accounts.mjs", net)


class Deposits(WalletTest):
    def test_deposit_addresses_and_payment_ids(self):
        self.use_wallet("page_deposits.mjs", self.network())


class Protection(WalletTest):
    def test_a_public_site_requires_a_password_and_a_saved_phrase(self):
        self.use_wallet("page_protection.mjs", self.network())


class Storefront(WalletTest):
    def test_customers_buy_with_and_without_a_wallet(self):
        net = self.network("--live", *CURRENCY)
        command = ["node", os.path.join(SOURCE, "examples", "shop", "shop.mjs"), net.dir]
        environment = {**os.environ, "PORT": "0", "STAFF_TOKEN": "staff"}
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, env=environment) as shop:
            try:
                self.use_wallet("page_storefront.mjs", net, ZEF_SHOP=shop.stdout.readline().split()[-1])
            finally:
                shop.terminate()


if __name__ == "__main__":
    unittest.main()
