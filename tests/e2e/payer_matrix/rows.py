"""Chooses the rows: each offered cell, all valid pairs of values among the supported cells, and the pinned rows."""
import itertools
import typing

from .cells import CELLS, REFUSED, SUPPORTED, Cell

INTERRUPTIONS = ("none", "votes", "certificate", "restore", "copy")  # scenarios.py defines them
EPOCHS = ("genesis", "unswept", "replaced", "swept")  # stage.py defines them


class Row(typing.NamedTuple):
    client: str
    account: str
    operation: str
    scenario: str  # an interruption, or the scenario of a pinned row
    epoch: str

    @property
    def cell(self):
        return Cell(self.client, self.account, self.operation)

    def __str__(self):
        return "/".join(self)


def named(name):
    return Row(*name.split("/"))


def uninterrupted():
    return [Row(*cell, "none", "genesis") for cell in CELLS if cell in SUPPORTED + REFUSED]


def pinned():
    """Faults that need three or more conditions, which pairs can miss."""

    def before_the_sweep(scenario, *operations, accounts=("plain", "shared", "cold")):
        cells = [it for it in SUPPORTED if it.operation in operations and it.account in accounts]
        return [Row(*cell, scenario, "replaced") for cell in cells]

    return [
        *before_the_sweep("none", "everything", "close"),
        *before_the_sweep("closed-recipient", "transfer", "reference", "payouts", "everything", "close", "invoice"),
        *before_the_sweep("missed-reference", "reference", "payouts"),
        *before_the_sweep("old-votes", "reference", "cheque"),
        *before_the_sweep("old-certificate", "reference", "payouts", "invoice"),
        *before_the_sweep("late-approval", "transfer", "close", accounts=("shared", "cold")),
        *(Row(*cell, "restore", "genesis") for cell in SUPPORTED if cell.operation == "reference"),
        *map(
            named,
            (
                "cli/plain/reference/after-order-file/genesis",
                "cli/plain/payouts/after-order-file/genesis",
                "cli/plain/transfer/during-order-file/genesis",
                "cli/plain/reference/during-transfer/genesis",
                "shop/plain/reference/during-transfer/genesis",
                "js/plain/reference/during-transfer/genesis",
                "cli/plain/transfer/during-reference/genesis",
                "js/plain/transfer/during-reference/genesis",
                "cli/plain/transfer/lost-order/genesis",
                "cli/plain/reference/lost-order/genesis",
                "cli/plain/reference/lost-then-closed/genesis",
                "shop/plain/reference/lost-then-closed/genesis",
                "js/plain/reference/lost-then-closed/genesis",
                "shop/plain/invoice/new-owner/genesis",
            ),
        ),
    ]


def pairs_of(row):
    return set(itertools.combinations(enumerate(row), 2))


def pairwise(covering):
    """Greedily adds rows for the pairs that `covering` lacks. Ties go to the least used cell, then to the first."""
    candidates = [Row(*cell, *rest) for cell in SUPPORTED for rest in itertools.product(INTERRUPTIONS, EPOCHS)]
    pairs = {row: pairs_of(row) for row in candidates}
    missing = set().union(*pairs.values()).difference(*(pairs[row] for row in covering if row in pairs))
    chosen = []
    while missing:
        used = [row.cell for row in chosen]
        chosen.append(max(candidates, key=lambda row: (len(pairs[row] & missing), -used.count(row.cell))))
        missing -= pairs[chosen[-1]]
    return chosen


def quick():
    return uninterrupted() + [named("cli/plain/reference/restore/genesis"), named("cli/plain/close/none/replaced")]


def everything():
    """The pairs do not depend on the pinned rows, so pinning one renames no other."""
    return list(dict.fromkeys(uninterrupted() + pairwise(uninterrupted()) + pinned()))
