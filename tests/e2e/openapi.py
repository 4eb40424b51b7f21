"""The three OpenAPI documents pass Redocly's linter without a warning, and a client generated from the shop's pays."""

import json
import os
import re
import subprocess
import unittest

import jsonschema

from shop import ShopCase, call, private_file
from support import Server, done, patience

tests = os.path.join(os.environ["ZEF_SOURCE"], "tests")

READ_QR_CODE = """
const { size, dark } = JSON.parse(require("fs").readFileSync(0, "utf8"));
const [scale, modules] = [4, new Set(dark)];
const side = size * scale;
const pixels = new Uint8ClampedArray(side * side * 4).map((_, i) => {
  const [x, y] = [(i >> 2) % side, Math.floor((i >> 2) / side)].map((pixel) => Math.floor(pixel / scale));
  return i % 4 < 3 && modules.has(`${x},${y}`) ? 0 : 255;
});
process.stdout.write(require("jsqr")(pixels, side, side).data);
"""


class OpenApi(ShopCase):
    def node(self, *arguments, **options):
        outcome = subprocess.run(["node", *arguments], capture_output=True, text=True, timeout=2 * patience, **options)
        self.assertEqual(outcome.returncode, 0, outcome.stderr)
        return outcome.stdout

    def read_qr_code(self, svg):
        image = {"size": int(re.search(r'viewBox="0 0 (\d+)', svg)[1]), "dark": re.findall(r"M(\d+,\d+)h1v1h-1z", svg)}
        return self.node("-e", READ_QR_CODE, input=json.dumps(image), cwd=os.path.join(tests, "stores"))

    def test_the_documents_are_clean_and_a_generated_client_pays(self):
        rights = [
            {"name": "shop", "token": self.tokens["shop"], "invoices": True, "pay_from": ["0", "1"], "a_day": 5000}
        ]
        private_file(self.path("tokens.json"), json.dumps(rights))
        done("wallet", "backup", self.path("faucet"), "--dir", self.net.dir)
        self.serve("--wallet-url", "https://example.com/zef/", "--shop-name", "Tea & Co")
        servers = {"shop": self.server}
        for name, *flags in (("gateway",), ("faucet", "--wallet", self.path("faucet"), "--account", "3")):
            servers[name] = Server(name, "--dir", self.net.dir, *flags, err=self.path(f"{name}.err"))
            self.addCleanup(servers[name].kill)
            servers[name].ready()
        documents = {}
        for name, server in servers.items():
            documents[name] = call(server.line["client"], "GET", "/v1/openapi.json")[1]
            private_file(self.path(f"{name}.json"), json.dumps(documents[name]))
        self.node(os.path.join(tests, "openapi", "check.mjs"), self.folder)

        paid = json.loads(
            self.node(self.path("pay.js"), env={**os.environ, "SHOP": self.url, "TOKEN": self.tokens["shop"]})
        )
        self.assertEqual([paid["after"][name] for name in ("status", "paid", "refunded")], ["settled", "1000", "400"])
        self.assertRegex(
            paid["link"],
            r"^https://example.com/zef/#pay=1-[0-9a-z]{4}&amount=1000&memo=order%207/cancel&invoice=1"
            r"&expires=\d+&label=Tea%20%26%20Co&description=Tea$",
        )
        self.assertEqual(self.read_qr_code(paid["qrCode"]), paid["link"])
        for target, name in (
            ("invoices", "InvoiceList"),
            ("invoices/order%207%2Fcancel", "Invoice"),
            ("events", "EventList"),
            ("accounts", "AccountList"),
            ("payments/refund", "Payment"),
            ("transactions", "TransactionList"),
            ("deposit-address?account=1&customer=42", "DepositAddress"),
        ):
            schema = {"$ref": f"#/components/schemas/{name}", "components": documents["shop"]["components"]}
            jsonschema.validate(self.ask("GET", f"/v1/{target}")[1], schema)


if __name__ == "__main__":
    unittest.main()
