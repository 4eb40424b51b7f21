"""The gateway's rows. They measure the CPU time of the whole validator, and the memory of its gateway."""
import functools
import pathlib

from chains import uid
from meters import serving
from table import CONSTANT, LINEAR, row
from town import Http

gateway = functools.partial(row, "gateway")
PROBES = 20
BATCH = 16


def served(town, work):
    link, parent = Http(town.url), town.network.process.pid
    children = pathlib.Path(f"/proc/{parent}/task/{parent}/children").read_text().split()
    (pid,) = [int(it) for it in children if "\0gateway\0" in pathlib.Path(f"/proc/{it}/cmdline").read_text()]
    return serving(lambda: work(link), pid, *town.network.pids())


def repeated(town, target):
    return served(town, lambda link: [link.json(target) for _ in range(PROBES)])


@gateway(f"account, {PROBES} times", 100, "past credits", CONSTANT)
def account(town, size):
    return repeated(town, f"/v1/accounts/{town.popular(size).account}")


@gateway(f"history page, {PROBES} times", 100, "past operations", CONSTANT)
def history(town, size):
    """The limit counts proofs, and after compaction one proof has up to 256 operations."""
    return repeated(town, f"/v1/accounts/{town.payer(size).account}/history?from={size // 2}&limit=1")


@gateway(f"credits page, {PROBES} times", 100, "past credits", CONSTANT)
def credits(town, size):
    return repeated(town, f"/v1/accounts/{town.popular(size).account}/credits?from={size // 2}&limit=20")


@gateway(f"owner search, {PROBES} times", 10, "accounts", LINEAR)
def owners(town, size):
    return repeated(town, f"/v1/owners/{town.owner(size).key.public.hex()}/accounts")


@gateway("batch", 100, "queries", LINEAR)
def batch(town, size):
    queries = [b"\x02" + uid(it) + bytes(16) for it in town.customers(size)]

    def work(link):
        for first in range(0, size, BATCH):
            some = queries[first : first + BATCH]
            body = bytes([len(some)]) + b"".join(bytes([len(it)]) + it for it in some)
            status, content = link.send("/v1/batch", body, **{"Content-Type": "application/octet-stream"})
            assert status == 200 and len(content) > 100 * len(some), (status, content)

    return served(town, work)
