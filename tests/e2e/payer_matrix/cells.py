"""Declares each combination of client, kind of account and operation as supported, refused or not offered."""
import collections
import itertools

CLIENTS = ("cli", "shop", "js")
ACCOUNTS = ("plain", "shared", "cold")  # shared: 2 of 3, or of 2 to settle. cold: the client's wallet is watch-only.
OPERATIONS = (
    "transfer",
    "reference",
    "payouts",
    "everything",
    "open",
    "close",
    "cheque",
    "swap",
    "settlement",
    "invoice",
)

Cell = collections.namedtuple("Cell", "client account operation")
Refused = collections.namedtuple("Refused", "obstacle")  # a regular expression for a part of the message

YES = "supported"
NONE = "not offered"  # the client has no command, route or call for it
SHARED = Refused(r"shared|approval of \d")
COLD = Refused(r"watch-only")

# The columns are ACCOUNTS.
_TABLES = {
    "cli": {
        "transfer": (YES, YES, YES),
        "reference": (YES, YES, YES),
        "payouts": (YES, YES, YES),
        "everything": (YES, YES, YES),
        "open": (YES, YES, YES),
        "close": (YES, YES, YES),
        "cheque": (YES, SHARED, COLD),
        "swap": (YES, SHARED, COLD),
        "settlement": (YES, YES, COLD),
        "invoice": (NONE, NONE, NONE),
    },
    "shop": {
        "transfer": (NONE, NONE, NONE),  # every payment has an Idempotency-Key, which is its reference
        "reference": (YES, SHARED, COLD),
        "payouts": (NONE, NONE, NONE),
        "everything": (NONE, NONE, NONE),
        "open": (NONE, NONE, NONE),
        "close": (NONE, NONE, NONE),
        "cheque": (NONE, NONE, NONE),
        "swap": (NONE, NONE, NONE),
        "settlement": (NONE, NONE, NONE),
        "invoice": (YES, SHARED, COLD),  # every account sells, but only a plain one refunds
    },
    "js": {  # the SDK reads no order file of an account that is not shared
        "transfer": (YES, YES, NONE),
        "reference": (YES, YES, NONE),
        "payouts": (NONE, NONE, NONE),
        "everything": (YES, YES, NONE),
        "open": (YES, YES, NONE),
        "close": (YES, YES, NONE),
        "cheque": (YES, SHARED, NONE),
        "swap": (YES, SHARED, NONE),
        "settlement": (YES, YES, NONE),
        "invoice": (NONE, NONE, NONE),
    },
}

CELLS = {
    Cell(client, account, operation): _TABLES[client][operation][ACCOUNTS.index(account)]
    for client, account, operation in itertools.product(CLIENTS, ACCOUNTS, OPERATIONS)
}
SUPPORTED = [cell for cell, declared in CELLS.items() if declared == YES]
REFUSED = [cell for cell, declared in CELLS.items() if isinstance(declared, Refused)]
