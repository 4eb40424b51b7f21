"""The rows of `zef wallet`."""
import functools

from chains import opening, payment
from equivocator import Key
from meters import command, in_sequence
from support import checked_key, zef
from table import CONSTANT, LINEAR, row
from town import Person, Wallet

cli = functools.partial(row, "cli")
FINAL = "is final"


def up_to_date(person):
    """A copy of the person's wallet that knows what earlier rows have done too."""
    wallet = person.synced.copy()
    wallet.do("sync")
    return wallet


def by_payer(town, size, verb, *words, **checks):
    payer = town.payer(size)
    return up_to_date(payer).cost(*verb.split(), payer.account, *words, **checks)


@cli("transfer", 100, "past operations", CONSTANT)
def transfer(town, size):
    return by_payer(town, size, "transfer", 1, 5000, prints=FINAL)


@cli("transfer from a large wallet", 10, "accounts", CONSTANT)
def transfer_among_accounts(town, size):
    owner = town.owner(size)
    return up_to_date(owner).cost("transfer", owner.account, 1, 5000, prints=FINAL)


@cli("transfer to several", 2, "recipients", LINEAR)
def several_recipients(town, size):
    return by_payer(town, 1, "transfer", *(f"{it}:5000" for it in town.customers(size)), prints="final")


@cli("transfer to a key", 100, "past operations", CONSTANT)
def transfer_to_key(town, size):
    return by_payer(town, size, "transfer", f"key:{checked_key(Key().public.hex())}", 50000, prints=FINAL)


@cli("reference", 100, "past operations", CONSTANT)
def reference(town, size):
    payer = town.payer(size)
    wallet = up_to_date(payer)
    wallet.do("transfer", payer.account, 1, 5000, "--reference", town.new_name())
    return wallet.cost("transfer", payer.account, 1, 5000, "--reference", town.new_name(), prints=FINAL)


@cli("first reference on a device", 100, "past operations", LINEAR)
def first_reference(town, size):
    payer = town.payer(size)
    return payer.wallet.copy().cost("transfer", payer.account, 1, 5000, "--reference", town.new_name(), prints=FINAL)


def new_payout(town, size):
    """Returns a person, the wallet that has paid their file, the command and its cost."""
    person = Person(town)
    rows = "".join(f"{to},5000,salary,ref-{i}\n" for i, to in enumerate(town.customers(size)))
    words = ("transfer", person.account, "--file", town.new_path("recipient,amount,memo,reference\n" + rows))
    wallet = person.wallet.copy()
    return person, wallet, words, wallet.cost(*words, prints=" paid ", times=size)


payout = functools.cache(new_payout)


@cli("payout file", 100, "rows", LINEAR)
def payout_file(town, size):
    return new_payout(town, size)[-1]


@cli("payout file, repeated", 100, "rows", LINEAR)
def payout_file_again(town, size):
    _, wallet, words, _ = payout(town, size)
    return wallet.cost(*words, prints="paid_earlier", times=size)


@cli("payout file, repeated elsewhere", 100, "rows", LINEAR)
def payout_file_elsewhere(town, size):
    person, _, words, _ = payout(town, size)
    return person.wallet.copy().cost(*words, prints="paid_earlier", times=size)


def first_sync(person, size):
    wallet = person.wallet.copy()
    cost = wallet.cost("sync")
    wallet.cost("history", person.account, "--csv", prints="\n", times=size + 1)
    return cost


cli("sync, one payer", 100, "credits", LINEAR)(lambda town, size: first_sync(town.pair(size)[1], size))
cli("sync, many payers", 100, "credits", LINEAR)(lambda town, size: first_sync(town.popular(size), size))
cli("sync, operations", 100, "operations", LINEAR)(lambda town, size: first_sync(town.payer(size), size))


@cli("sync, accounts", 10, "accounts", LINEAR)
def sync_accounts(town, size):
    owner = town.owner(size)
    return owner.wallet.copy().cost("sync", prints=f"\n{owner.account}", times=size)


@cli("sync, nothing new", 100, "past credits", CONSTANT)
def sync_again(town, size):
    return town.popular(size).synced.cost("sync")


@cli("history", 100, "past credits", CONSTANT)
def history(town, size):
    person = town.popular(size)
    return person.synced.cost("history", person.account, prints="received", times=min(size, 20))


@cli("history as CSV", 100, "credits", LINEAR)
def history_csv(town, size):
    person = town.popular(size)
    return person.synced.cost("history", person.account, "--csv", prints="received", times=size)


@cli("show", 100, "past credits", CONSTANT)
def show(town, size):
    return town.popular(size).synced.cost("show", prints="confirmed by a quorum")


@cli("show, accounts", 10, "accounts", LINEAR)
def show_accounts(town, size):
    return town.owner(size).synced.cost("show", prints=f"{size:,} accounts")


@cli("watch", 100, "new credits", LINEAR)
def watch(town, size):
    person, words = Person(town), ("watch", "--once", "--cursor", town.new_path())
    person.wallet.cost(*words)
    town.customers_pay(person.account, [""] * size)
    return person.wallet.cost(*words, prints="from account", times=size)


@cli("watch, nothing new", 100, "past credits", CONSTANT)
def watch_again(town, size):
    wallet, words = town.pair(size)[1].wallet, ("watch", "--once", "--cursor", town.new_path())
    wallet.cost(*words)
    return wallet.cost(*words)


@cli("receipt and verify", 100, "past operations", CONSTANT)
def receipt(town, size):
    file = town.new_path()
    written = by_payer(town, size, "receipt", size // 2, "--out", file)
    return in_sequence(written, command(zef, "wallet", "verify", file, "--dir", town.network.dir, prints="valid"))


@cli("verify a false receipt", 160, "kB", LINEAR)
def false_receipt(town, size):
    file = town.new_path('"' + "x" * (1000 * size))
    return command(zef, "wallet", "verify", file, "--dir", town.network.dir, "--offline", status=2)


@cli("backup", 100, "credits", LINEAR)
def backup(town, size):
    return town.popular(size).synced.cost("backup", town.new_path(), prints="backed up")


def restore(person, accounts):
    return Wallet(person.town).cost(
        "restore", "--phrase-file", person.town.new_path(person.phrase), prints=f"\n{person.account}", times=accounts
    )


cli("restore", 100, "past operations", CONSTANT)(lambda town, size: restore(town.payer(size), 1))
cli("restore, accounts", 10, "accounts", LINEAR)(lambda town, size: restore(town.owner(size), size))


@cli("rekey", 5, "accounts", LINEAR)
def rekey(town, size):
    return town.new_owner(size).synced.cost("rekey", "--show-phrase", prints=f"moved {size} account")


@cli("rekey on a new device", 5, "funded openings", LINEAR)
def rekey_after_openings(town, size):
    return town.new_opener(size).wallet.cost("rekey", "--show-phrase", prints="cheque")


@cli("cheque list on a new device", 5, "funded openings", LINEAR)
def cheque_search(town, size):
    return town.opener(size).wallet.copy().cost("cheque", "list", prints="1 open cheque")


@cli("cheque list after payments to keys", 20, "payments", LINEAR)
def cheque_search_after_payments(town, size):
    person = Person(town)
    person.does([opening(Key(), 0) for _ in range(size)])
    return person.wallet.cost("cheque", "list")


@cli("cheque list, repeated", 5, "funded openings", CONSTANT)
def cheque_search_again(town, size):
    wallet = town.opener(size).wallet.copy()
    wallet.do("cheque", "list")
    return wallet.cost("cheque", "list", prints="1 open cheque")


@cli("cheque write, claim and cancel", 100, "past operations", CONSTANT)
def cheques(town, size):
    payer = town.payer(size)
    wallet, write = up_to_date(payer), ("cheque", "write", payer.account, 50000)
    first, second = wallet.do(*write), wallet.do(*write)
    return in_sequence(
        wallet.cost(*write, prints="#cheque="),
        Person(town).wallet.cost("cheque", "claim", "--file", town.new_path(first["link"]), prints="claimed"),
        wallet.cost("cheque", "cancel", second["cheque"], prints="cancelled"),
    )


@cli("open and rotate", 100, "past operations", CONSTANT)
def open_and_rotate(town, size):
    payer = town.payer(size)
    wallet, words = up_to_date(payer), ("open", payer.account, "--funding", 50000)
    return in_sequence(wallet.cost(*words, prints="done"), wallet.cost("rotate", wallet.do(*words)["new_account"]))


@functools.cache
def shared_account(town, size):
    """Returns an account with a past, and the wallets of its two members."""
    person, members = Person(town), [Person(town).wallet for _ in range(2)]
    person.does([payment("1")] * size)
    keys = [word for member in members for word in ("--member", checked_key(member.do("key")["public_key"]))]
    person.wallet.do("share", person.account, *keys, "--threshold", 2)
    return person.account, members


@cli("shared account, adopt and pay", 20, "past operations", CONSTANT)
def shared(town, size):
    account, members = shared_account(town, size)
    (proposer, approver), order = [member.copy() for member in members], town.new_path()
    return in_sequence(
        proposer.cost("adopt", account),
        approver.cost("adopt", account),
        proposer.cost("transfer", account, 1, 5000, "--out", order),
        approver.cost("approve", order, "--yes", prints=FINAL),
    )


def agree(kind, first, second, number, *terms):
    """The first person proposes with their operation `number`, and both accept."""
    accept = (kind, "accept", f"{first.account}/{number}", "--yes", "--account")
    return in_sequence(
        first.synced.cost(kind, "propose", *terms),
        second.wallet.cost(*accept, second.account, "--no-wait"),
        first.synced.cost(*accept, first.account, prints="onfirmed"),
    )


@cli("settlement", 1, "further payment", LINEAR)
def settlement(town, size):
    parties = Person(town), Person(town)
    legs = [f"{parties[i % 2].account}:{to}:5000" for i, to in enumerate(town.customers(1 + size))]
    return agree("settle", *parties, 0, "--leg", *legs)


@cli("swap", 20, "past operations", CONSTANT)
def swap(town, size):
    first, second = Person(town), Person(town)
    first.does([payment("1")] * size)
    return agree("swap", first, second, size, first.account, second.account)
