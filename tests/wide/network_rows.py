"""The rows whose size is that of a whole network. Each size has a network of its own."""
import contextlib
import functools
import sqlite3

from chains import payment
from gateway_rows import PROBES, gateway, repeated
from meters import command
from sdk_rows import node, sdk
from support import zef
from table import LINEAR
from town import Town
from wallet_rows import cli

PAYERS = 100


@functools.cache
def published(town, size):
    """Returns the arguments that audit a stopped network with at least `size` payments."""
    other = Town(town.stack, "--public")
    payers = other.customers(min(size, PAYERS))
    rounds = -(-size // len(payers))
    payments = {
        it: [payment(payers[(i + n) % len(payers)]) for n in range(1, rounds + 1)] for i, it in enumerate(payers)
    }
    other.chains.extend(other.key, payments)
    other.network.stop()
    return f"{other.network.dir}/validator-0/public", "--genesis", f"{other.network.dir}/genesis.json", "--offline"


@cli("audit", 200, "payments", LINEAR)
def audit(town, size):
    return command(zef, "audit", *published(town, size))


@cli("audit export", 200, "payments", LINEAR)
def export(town, size):
    file = town.new_path()
    cost = command(zef, "audit", "export", file, *published(town, size))
    with contextlib.closing(sqlite3.connect(file)) as database:
        assert database.execute("SELECT count(*) FROM movement WHERE kind = 'payment'").fetchone()[0] >= size
    return cost


def connect(town):
    flags = ("--wallet", town.new_path(), "--passphrase-file", f"{town.network.dir}/passphrase")
    return command(zef, "wallet", "create", "--network", town.url, "--id", town.id, *flags, prints="created")


cli("connect, genesis", 100, "genesis accounts", LINEAR)(lambda town, size: connect(town.with_genesis(size)))
sdk("connect, genesis", 100, "genesis accounts", LINEAR)(lambda town, size: node(town.with_genesis(size), "connect"))
cli("connect, epochs", 1, "epoch", LINEAR)(lambda town, size: connect(town.with_epochs(size)))
sdk("connect, epochs", 1, "epoch", LINEAR)(lambda town, size: node(town.with_epochs(size), "connect", size))


@gateway(f"directory, {PROBES} times", 1, "epoch", LINEAR)
def directory(town, size):
    return repeated(town.with_epochs(size), "/v1/directory")
