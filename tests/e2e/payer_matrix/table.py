"""Writes and checks the manual's table of supported combinations."""
import os
import pathlib
import re

from .cells import ACCOUNTS, CLIENTS, OPERATIONS, SUPPORTED

PAGE = "docs/pay/shared-accounts.md"
SECTION = re.compile(r"(?<=<!-- payer-matrix -->\n).*?(?=<!-- /payer-matrix -->)", re.S)
TITLES = {
    "cli": "CLI",
    "shop": "Merchant API",
    "js": "JavaScript",
    "cold": "offline",
    "transfer": "Transfer",
    "reference": "Transfer with a reference",
    "payouts": "Payout file",
    "everything": "Send everything",
    "open": "Open",
    "close": "Close",
    "cheque": "Cheque",
    "swap": "Swap",
    "settlement": "Settlement",
    "invoice": "Invoice with refund",
}


def table():
    def kinds(client, operation):
        return ", ".join(TITLES.get(it, it) for it in ACCOUNTS if (client, it, operation) in SUPPORTED) or "none"

    lines = [["Accounts that support", *(TITLES[it] for it in CLIENTS)], ["---"] * (1 + len(CLIENTS))]
    lines += [[TITLES[operation], *(kinds(it, operation) for it in CLIENTS)] for operation in OPERATIONS]
    return "\n" + "".join(f"| {' | '.join(line)} |\n" for line in lines) + "\n"


def update(write):
    """Returns what is wrong with the page, or None."""
    path = pathlib.Path(os.environ.get("ZEF_SOURCE") or pathlib.Path(__file__).resolve().parents[3], PAGE)
    old = path.read_text(encoding="utf-8")
    new, count = SECTION.subn(table(), old)
    if count != 1:
        return f"{PAGE} needs one pair of the markers <!-- payer-matrix --> and <!-- /payer-matrix -->"
    if new != old and not write:
        return f"{PAGE}: the table of supported combinations is out of date; run 'make reference'"
    if new != old:
        path.write_text(new, encoding="utf-8")
    return None
