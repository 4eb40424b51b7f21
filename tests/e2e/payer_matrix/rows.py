"""Chooses the rows: each offered cell, all valid pairs of values among the supported cells, and the pinned rows."""
import functools
import itertools
import typing

from pairwise import cover_pairs

from .cells import ACCOUNTS, CELLS, OPERATIONS, REFUSED, SUPPORTED, Cell

INTERRUPTIONS = ("none", "votes", "certificate", "restore", "copy", "rival", "twice")  # scenarios.py defines them
EPOCHS = ("genesis", "degraded", "unswept", "replaced", "swept", "retired", "resized")  # stage.py defines them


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

    def each(epoch, scenario, *operations, accounts=ACCOUNTS):
        cells = [it for it in SUPPORTED if it.operation in operations and it.account in accounts]
        return [Row(*cell, scenario, epoch) for cell in cells]

    before_the_sweep = functools.partial(each, "replaced")

    return [
        *before_the_sweep("none", "everything", "close"),
        *before_the_sweep("closed-recipient", "transfer", "reference", "payouts", "everything", "close", "invoice"),
        *before_the_sweep("missed-payment", "transfer", "cheque", "reference", "payouts"),
        *before_the_sweep("missed-own-payment", "transfer", accounts=("shared", "cold")),
        *before_the_sweep("old-votes", "reference", "cheque"),
        *before_the_sweep("old-certificate", "reference", "payouts", "invoice"),
        *before_the_sweep("late-approval", "transfer", "close", accounts=("shared", "cold")),
        *before_the_sweep("rival", "transfer", "open"),
        *each("retired", "old-votes", "transfer", "reference", "cheque"),
        *each("retired", "old-certificate", "reference", "payouts", "invoice", "settlement"),
        *before_the_sweep("old-lock", "swap", "settlement"),
        *each("resized", "old-lock", "settlement"),
        *each("resized", "none", "swap", "settlement"),
        *each("degraded", "rival", *OPERATIONS),
        *each("genesis", "stub-then-votes", "cheque"),
        *each("genesis", "stub-then-certificate", "cheque"),
        *each("degraded", "stub-then-copy", "cheque"),
        *each("degraded", "stub-then-rival", "cheque"),
        *before_the_sweep("stub-then-old-votes", "cheque"),
        *each("genesis", "restore", "reference"),
        *each("genesis", "twice", "transfer", "cheque"),
        *each("swept", "hidden-epoch", "reference"),
        *each("unswept", "hidden-epoch-copy", "reference"),
        *each("genesis", "other-clients", "reference", accounts=("plain", "shared")),
        *before_the_sweep("other-clients", "reference", accounts=("plain",)),
        *(
            Row("cli", it, "reference", "invoice-in-parts", epoch)
            for it in ACCOUNTS
            for epoch in ("genesis", "replaced")
        ),
        *each("genesis", "deposit", "transfer", "reference", "payouts", "everything", "close"),
        *each("genesis", "deposit-certificate", "transfer", "reference", "payouts", accounts=("plain",)),
        *each("genesis", "deposit-restore", "reference", "payouts", accounts=("plain",)),
        *each("genesis", "deposit-other-clients", "reference", accounts=("plain",)),
        *before_the_sweep("deposit-old-votes", "reference", accounts=("plain",)),
        *(Row("cli", it, "reference", "deposit-links", "genesis") for it in ACCOUNTS),
        *map(
            named,
            (
                "js/plain/reference/deposit-in-browser/genesis",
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
                "cli/plain/close/paid-while-closing/genesis",
                "shop/plain/invoice/new-owner/genesis",
                "shop/plain/reference/other-account/genesis",
            ),
        ),
    ]


def pairwise(covering):
    candidates = [Row(*cell, *rest) for cell in SUPPORTED for rest in itertools.product(INTERRUPTIONS, EPOCHS)]
    return cover_pairs(candidates, covering, kind_of=lambda row: row.cell)


def quick():
    interrupted = (
        "cli/plain/reference/restore/genesis",
        "shop/plain/reference/other-clients/genesis",
        "js/plain/transfer/twice/genesis",
        "js/plain/reference/deposit-other-clients/genesis",
        "cli/plain/close/none/replaced",
        "cli/plain/open/rival/replaced",
        "js/plain/open/rival/replaced",
    )
    settlements = ("js/shared/settlement/none/genesis", "cli/plain/settlement/old-lock/replaced")  # each is costly
    return [it for it in uninterrupted() if it.operation != "settlement"] + list(map(named, interrupted + settlements))


def everything():
    """The pairs do not depend on the pinned rows, so pinning one renames no other."""
    return list(dict.fromkeys(uninterrupted() + pairwise(uninterrupted()) + pinned()))
