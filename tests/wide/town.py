"""A local network of one validator, and the people with long pasts that several rows share."""
import functools
import http.client
import itertools
import json
import pathlib
import shutil

import meters
from chains import Chains, PhraseKey, opening, payment
from equivocator import Key
from support import Network, done, patience, remove, temporary_folder, zef

RICH = 10**13
PARENTS = 16


class Http:
    def __init__(self, address, headers=None):
        self.link = http.client.HTTPConnection(address.removeprefix("http://").rstrip("/"), timeout=patience)
        self.headers = headers or {}

    def send(self, target, body=None, **headers):
        self.link.request("GET" if body is None else "POST", target, body, self.headers | headers)
        response = self.link.getresponse()
        return response.status, response.read()

    def json(self, target, body=None, **headers):
        text = None if body is None else json.dumps(body)
        status, content = self.send(target, text, **{"Content-Type": "application/json"}, **headers)
        assert status in (200, 201, 202), (target, status, content)
        return json.loads(content)


class Wallet:
    def __init__(self, town):
        self.town, self.path = town, town.new_path()
        self.flags = ("--wallet", self.path, "--dir", town.network.dir)

    def do(self, *words):
        return done("wallet", *words, *self.flags, "--json", timeout=None).json

    def cost(self, *words, **checks):
        return meters.command(zef, "wallet", *words, *self.flags, **checks)

    def copy(self):
        """The same wallet on another device."""
        other = Wallet(self.town)
        for suffix in "", "-wal", ".shop", ".shop-wal":
            if pathlib.Path(self.path + suffix).exists():
                shutil.copy(self.path + suffix, other.path + suffix)
        return other


class Person:
    """Has a recovery phrase and an account. `wallet` knows nothing of what the account does later."""

    def __init__(self, town):
        self.town, self.wallet = town, Wallet(town)
        self.phrase = self.wallet.do("create", "--show-phrase")["phrase"]
        self.key = PhraseKey(self.phrase, 0)
        (self.account,) = town.chains.extend(town.key, {"0": [opening(self.key, RICH)]})
        self.wallet.do("adopt", self.account)

    def does(self, operations):
        return self.town.chains.extend(self.key, {self.account: operations})

    @functools.cached_property
    def synced(self):
        wallet = self.wallet.copy()
        wallet.do("sync")
        return wallet


class Town:
    def __init__(self, stack, *flags, accounts=2):
        self.stack, self.folder, self.numbers = stack, temporary_folder(), itertools.count()
        stack.callback(remove, self.folder)
        usual = ("--validators", 1, "--workers", 1, "--flush-delay-ms", 0, "--gateway")
        self.network = Network(self.folder, *usual, "--accounts", accounts, "--balance", 10**17 // accounts, *flags)
        stack.callback(lambda: self.network.process.poll() is None and self.network.stop())
        file = json.loads(pathlib.Path(self.network.dir, "network.json").read_text())
        self.id, self.validator = file["network"], self.network.line["validators"][0]
        self.url = self.validator["gateway"]
        self.chains = Chains(file["validators"][0]["address"], self.id)
        self.key = PhraseKey(self.network.wallet("phrase").json["phrase"], 0)
        self.opened = []

    def new_name(self):
        return f"name-{next(self.numbers)}"

    def new_path(self, text=None):
        path = pathlib.Path(self.folder, self.new_name())
        if text is not None:
            path.touch(0o600)
            path.write_text(text)
        return str(path)

    @functools.cached_property
    def parents(self):
        return self.chains.extend(self.key, {"0": [opening(self.key, RICH)] * PARENTS})

    def open(self, owner, count):
        each = [opening(owner, 10**7)] * -(-count // PARENTS)
        return self.chains.extend(self.key, dict.fromkeys(self.parents[:count], each))[:count]

    def customers(self, count):
        if count > len(self.opened):
            self.opened += self.open(self.key, count - len(self.opened))
        return self.opened[:count]

    def customers_pay(self, account, memos):
        payments = {payer: [payment(account, memo=memo)] for payer, memo in zip(self.customers(len(memos)), memos)}
        self.chains.extend(self.key, payments)

    @functools.cache
    def pair(self, count):
        """A payer who has made `count` payments, and the person who has received them."""
        payer, recipient = Person(self), Person(self)
        payer.does([payment(recipient.account)] * count)
        return payer, recipient

    def payer(self, count):
        return self.pair(count)[0]

    @functools.cache
    def popular(self, count):
        """A person whom `count` accounts have paid."""
        person = Person(self)
        self.customers_pay(person.account, [""] * count)
        return person

    def new_owner(self, count):
        """A person with `count` accounts."""
        person = Person(self)
        person.does([opening(person.key, 10**7)] * (count - 1))
        return person

    owner = functools.cache(new_owner)

    def new_opener(self, count):
        """A person who has written a cheque, and then opened funded accounts for `count` other people."""
        person = Person(self)
        person.wallet.copy().cost("cheque", "write", person.account, 50000)
        person.does([opening(Key(), 10**6) for _ in range(count)])
        return person

    opener = functools.cache(new_opener)

    @functools.cache
    def with_genesis(self, accounts):
        return Town(self.stack, accounts=accounts)

    @functools.cache
    def with_epochs(self, count):
        town = Town(self.stack)
        local = ("--dir", town.network.dir)
        for epoch in range(count):
            file = town.new_path()
            done("epoch", "draft", "--out", file, "--fee-base", 1000 + epoch, "--leave-behind", *local)
            done("epoch", "approve", file, "--yes", *local)
            done("epoch", "adopt", file, "--force", *local)
        return town
