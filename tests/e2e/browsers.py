"""The web UI's main paths in Firefox and WebKitGTK, and over HTTPS behind nginx. `make browsers` runs this."""

import re
import unittest

from support import wait_until
from web import WebTest
from webdriver import Firefox, WebKit

PASSWORD = "correct horse"
PUBLIC_HOST = "wallet.test"
KEY_OF_ZEROS = "3b6a27bcceb6a42d62a3a8d02a6f0d73653215771de243a63ac048a18b59da29"
# A page that is frozen for the Back button during a transaction must not block the next one.
KEEP_READING = """
return import(new URL("page/wallet/store.js", location.href)).then(async ({ Store }) => {
  const store = await Store.open(arguments[0]);
  const read = () => store.get("state").then(read, () => {});
  read();
  read();
});
"""


class MainPaths(WebTest):
    def setUp(self):
        super().setUp()
        self.net = self.network("--workers", "1", "--gateway", "--live", "--currency", "DEMO:6")
        self.shop = self.example_shop(self.net)

    def open(self, browser):
        self.addCleanup(browser.close)
        browser.connect()
        print(f"{self.id()}: version {browser.version}")
        return browser

    def create_wallet(self, browser, site):
        browser.visit(f"{site}#wallet")
        browser.press("Create a wallet")
        browser.text("#words")
        words = browser.evaluate("return [...document.querySelectorAll('#words li')].map((it) => it.textContent)")
        asked = re.search(r"Word (\d+)", browser.text("label", "of your phrase"))
        browser.fill(asked[0], words[int(asked[1]) - 1])

    def get_the_grant(self, browser):
        browser.press("Get test money")
        browser.text("#total", "12.50")

    def pay(self, browser, site):
        before = self.net.balance("1")
        browser.visit(f"{site}#pay")
        browser.fill("To account", "1")
        browser.fill("Amount", "1.25")
        browser.press("Review")
        browser.press("Sign and send")
        browser.text(".good", "1.25 DEMO")
        wait_until(lambda: self.net.balance("1") == before + 1_250_000, "the payment arrives")

    def unlock(self, browser):
        browser.fill("Password", PASSWORD)
        browser.press("Unlock")

    def buy(self, browser, site):
        """Returns the order's link."""
        browser.evaluate(KEEP_READING, f"zefchain {self.net.line['network']}")
        browser.visit(self.shop)
        browser.press("Buy: Apple tart")
        browser.text(".claims", "9.50 DEMO")
        link = site + browser.evaluate("return location.hash")
        browser.visit(link)  # the example shop's links lead to the gateway on loopback
        self.unlock(browser)
        browser.press("Pay 9.50 DEMO")
        browser.text("h2", "Your order is paid")
        return link

    def use(self, browser, site):
        self.create_wallet(browser, site)
        browser.fill("Password", PASSWORD)
        browser.fill("Type it again", PASSWORD)
        browser.press("Continue")
        self.get_the_grant(browser)
        self.pay(browser, site)
        browser.visit(f"{site}#wallet")
        browser.reload()
        self.unlock(browser)
        browser.text("#total", "11.24")
        browser.visit(self.buy(browser, site))
        browser.text(".note.good", "Paid. 9.50 DEMO")
        browser.press("Payment from account")
        browser.text("#checked", "Final: certified by")
        browser.fill("Account or payment", "1")
        browser.press("Look up")
        browser.text("#credits", "+1.25 DEMO")

    def use_with_and_without_a_password(self, browser):
        """Without one, the browser stores keys that scripts cannot read. Each gateway has its own wallet."""
        first, second = (it["gateway"] + "/" for it in self.net.line["validators"][:2])
        self.use(browser, first)
        self.create_wallet(browser, second)
        browser.press("Continue")
        self.get_the_grant(browser)
        browser.reload()
        self.pay(browser, second)
        self.import_a_key_that_starts_with_zero(browser)

    def import_a_key_that_starts_with_zero(self, browser):
        """WebKitGTK's usual import refuses one, and two phrases of three have one."""
        script = "return import('/sdk/index.js').then((it) => it.Key.fromSeed(new Uint8Array(32)))"
        self.assertEqual(browser.evaluate(script + ".then((key) => key.publicKey)"), KEY_OF_ZEROS)

    def test_firefox(self):
        self.use_with_and_without_a_password(self.open(Firefox(self.folder)))

    def test_webkit(self):
        self.use_with_and_without_a_password(self.open(WebKit(self.folder)))

    def test_https_behind_nginx(self):
        proxy = self.behind_nginx(self.net, https_host=PUBLIC_HOST)
        self.use(self.open(Firefox(self.folder, PUBLIC_HOST)), f"{proxy}/apps/zef/")


if __name__ == "__main__":
    unittest.main()
