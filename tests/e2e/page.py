"""The web wallet in Chromium: page.mjs has the everyday flows, page_occasional.mjs the rarer ones,
page_accidents.mjs what can go wrong, page_accounts.mjs addresses, cheques and shared accounts,
page_deposits.mjs deposit addresses and payment IDs, page_pending.mjs slow payments, page_interruptions.mjs interrupted
ones, page_recovery.mjs activity and old phrases, page_forms.mjs input and focus, page_protection.mjs the rules of a
public site, and page_storefront.mjs the example shop. Several run on a network with a currency."""

import json
import os
import shutil
import subprocess
import unittest

from ports import free_port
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


class Pending(WalletTest):
    def test_slow_payments_stay_in_sight(self):
        self.use_wallet("page_pending.mjs", self.network(*CURRENCY), ZEF_FLOWS="Pending")


class Repeats(WalletTest):
    def test_a_payment_of_another_tab_or_device_is_not_made_again_unasked(self):
        self.use_wallet("page_pending.mjs", self.network(*CURRENCY), ZEF_FLOWS="Repeats")


class Interruptions(WalletTest):
    def test_a_sample_of_interrupted_payments_is_made_once(self):
        self.use_wallet("page_interruptions.mjs", self.network(), KINDS="4", POINTS="1")


class EveryInterruption(WalletTest):
    """KINDS, POINTS and SEED select fewer; see page_interruptions.mjs. So does a smaller number of VALIDATORS."""

    def node(self, *arguments, **environment):
        """Prints its progress, and takes longer than the other scripts may."""
        subprocess.run(
            ["node", *arguments], env={"KINDS": "all", "POINTS": "all", **os.environ, **environment}, check=True
        )

    def test_every_interrupted_payment_is_made_once(self):
        self.use_wallet("page_interruptions.mjs", self.network("--validators", os.environ.get("VALIDATORS", 4)))


class Recovery(WalletTest):
    def test_activity_and_old_phrases_are_true(self):
        self.use_wallet("page_recovery.mjs", self.network())


class Forms(WalletTest):
    def test_forms_take_what_people_type(self):
        faucet = f"http://127.0.0.1:{free_port()}"
        self.use_wallet("page_forms.mjs", self.network("--currency", "EUR:6", "--faucet", faucet), ZEF_FAUCET=faucet)


class Storefront(WalletTest):
    def test_customers_buy_with_and_without_a_wallet(self):
        net = self.network("--live", *CURRENCY)
        self.use_wallet("page_storefront.mjs", net, ZEF_SHOP=self.example_shop(net))


if __name__ == "__main__":
    unittest.main()
