"""The rows of the merchant API. They measure the process of `zef wallet serve`."""
import base64
import concurrent.futures
import functools
import http.server
import json
import threading
import time

from meters import Cost, cpu_seconds, peak_mib, serving
from support import Server, wait_until
from table import CONSTANT, LINEAR, row
from town import Http, Person

api = functools.partial(row, "shop")
TOKEN = "t" * 32
PROBES = 20
TRADERS = {}  # the owners of shops, by their number of sales


class Shop:
    def __init__(self, person, wallet, *flags):
        self.town, self.account, start = person.town, person.account, time.monotonic()
        rights = {"name": "shop", "token": TOKEN, "invoices": True, "pay_from": [self.account], "a_day": 10**12}
        tokens = self.town.new_path(json.dumps([rights]))
        self.server = Server("wallet", "serve", "--tokens", tokens, *flags, *wallet.flags, err=self.town.new_path())
        self.town.stack.callback(self.server.kill)
        self.address, self.pid = self.server.ready()["client"], self.server.process.pid
        self.http = self.connect()
        wait_until(lambda: self.http.send("/v1/transactions?limit=1")[0] == 200, "the shop has its statements")
        self.start_up = Cost(cpu_seconds(self.pid), time.monotonic() - start, peak_mib(self.pid))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.server.stop()

    def connect(self):
        return Http(self.address, {"Authorization": f"Bearer {TOKEN}"})

    def cost(self, work):
        return serving(work, self.pid)

    def pay(self, target, body, link=None):
        return (link or self.http).json(target, body, **{"Idempotency-Key": self.town.new_name()})

    def pay_out(self, to="1", link=None):
        return self.pay("/v1/payments", {"from": self.account, "to": to, "amount": 5000}, link)

    def sell(self, count):
        """Returns the references of invoices that `count` customers have paid."""
        references = [self.town.new_name() for _ in range(count)]
        for reference in references:
            self.http.json("/v1/invoices", {"reference": reference, "account": self.account, "amount": 5000})
        self.town.customers_pay(self.account, references)
        wait_until(lambda: not self.http.json("/v1/invoices?status=open&limit=1")["invoices"], "all invoices settle")
        return references


def new_trade(town, size):
    """Returns the cost of `size` sales. The shop is kept for the rows that need one with a past."""
    person = Person(town)
    town.customers(size)
    with Shop(person, person.wallet) as shop:
        cost = shop.cost(lambda: shop.sell(size))
    TRADERS[size] = person
    return cost


def established(town, size):
    if size not in TRADERS:
        new_trade(town, size)
    return Shop(TRADERS[size], TRADERS[size].wallet)


def after_sales(feature):
    """Adds a row for work that must not depend on the shop's past. A first call lets the shop finish starting."""

    def add(work):
        @api(f"{feature}, {PROBES} times", 100, "past sales", CONSTANT)
        def measure(town, size):
            with established(town, size) as shop:
                work(shop)
                return shop.cost(lambda: [work(shop) for _ in range(min(PROBES, size))])

    return add


api("invoices", 100, "sales", LINEAR)(new_trade)
after_sales("one sale")(lambda shop: shop.sell(1))
after_sales("sale and refund")(lambda shop: shop.pay(f"/v1/invoices/{shop.sell(1)[0]}/refunds", {}))
after_sales("payment")(Shop.pay_out)
after_sales("open an account")(lambda shop: shop.pay("/v1/accounts", {"from": shop.account, "amount": 5000}))
after_sales("list invoices")(lambda shop: shop.http.json("/v1/invoices?limit=50")["invoices"][0])
after_sales("list events")(lambda shop: shop.http.json("/v1/events?after=0")["events"][0])
after_sales("statement page")(lambda shop: shop.http.json("/v1/transactions?limit=50")["transactions"][0])
after_sales("/readyz and 50 idle ms")(lambda shop: (shop.http.send("/readyz"), time.sleep(0.05)))


@api("deposit", 100, "past sales", CONSTANT)
def deposit(town, size):
    payer, customer = town.payer(1), next(town.numbers)
    with established(town, size) as shop:

        def work():
            address = shop.http.json(f"/v1/deposit-address?account={shop.account}&customer={customer}")["address"]
            payer.wallet.copy().do("transfer", payer.account, address, 5000)
            listing = f"/v1/transactions?account={shop.account}&customer={customer}"
            wait_until(lambda: shop.http.json(listing)["transactions"], "the deposit arrives")

        return shop.cost(work)


@api("start-up", 100, "past sales", CONSTANT)
def start_up(town, size):
    with established(town, size) as shop:
        return shop.start_up


@api("first start-up", 100, "past credits", LINEAR)
def first_start_up(town, size):
    person = town.popular(size)
    with Shop(person, person.wallet.copy()) as shop:
        return shop.start_up


@api("first start-up, accounts", 10, "accounts", LINEAR)
def start_up_with_accounts(town, size):
    person = town.owner(size)
    with Shop(person, person.synced.copy()) as shop:
        return shop.start_up


@api("whole statement", 100, "transactions", LINEAR)
def statement(town, size):
    with established(town, size) as shop:

        def work():
            page = shop.http.json("/v1/transactions")
            count = len(page["transactions"])
            while page["next"]:
                page = shop.http.json(f"/v1/transactions?cursor={page['next']}")
                count += len(page["transactions"])
            assert count >= size, count

        return shop.cost(work)


class Receiver(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.server.keys.add(self.headers["webhook-id"])
        self.wfile.write(b"HTTP/1.1 204 No Content\r\n\r\n")


@api("sales with webhooks", 20, "sales", LINEAR)
def webhooks(town, size):
    person, secret = Person(town), town.new_path(f"whsec_{base64.b64encode(bytes(range(32))).decode()}\n")
    town.customers(size)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Receiver) as receiver:
        receiver.keys, url = set(), f"http://127.0.0.1:{receiver.server_port}/"
        threading.Thread(target=receiver.serve_forever, args=(0.02,), daemon=True).start()
        with Shop(person, person.wallet, "--webhook", url, "--webhook-secret-file", secret) as shop:
            cost = shop.cost(lambda: (shop.sell(size), wait_until(lambda: len(receiver.keys) >= 2 * size, "webhooks")))
        receiver.shutdown()
    return cost


@api("batched payments", 20, "payments", LINEAR)
def batches(town, size):
    person, recipients = Person(town), town.customers(size)
    with Shop(person, person.wallet, "--batch") as shop, concurrent.futures.ThreadPoolExecutor(20) as pool:
        shop.pay_out()
        return shop.cost(lambda: list(pool.map(lambda to: shop.pay_out(to, shop.connect()), recipients)))
