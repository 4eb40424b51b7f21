"""What a row does, and what the manual promises for it.

A scenario is a generator with three parts: before the epoch changes, while the new quorum misses everything (only in
the state "replaced"), and afterwards. All rows of a network finish one part before any starts the next.
"""
import dataclasses
import json
import os
import re
import shutil
import subprocess
import time

from support import patience

from .cells import CELLS, Refused
from .cli_payer import DRY_RUNS, CliPayer
from .oracle import effects_of, intended_by
from .payer import INSTANCES, Action, Result
from .stage import MIN_CREDIT

ONCE_ONLY = ("everything", "close", *INSTANCES)  # nothing is left for a second one
DEAF_SECONDS = 7  # longer than a client waits for one query
CLOSED = r"account \S+ is closed|has closed|was closed"


def ordinary(body):
    """A scenario that starts after the change of epoch, and after a credit that the new quorum may have missed."""

    def scenario(case):
        yield
        if case.row.epoch == "replaced":
            case.miss_credit()
        yield
        declared = CELLS[case.row.cell]
        begun = case.payer.begin(case.action)
        if isinstance(declared, Refused):
            return unsupported(case, begun, declared.obstacle)
        assert isinstance(begun, Action), f"the first step was refused: {begun.message}"
        return body(case, case.payer, case.oracle, begun)

    return scenario


def is_refused(case, action, attempt, obstacle, payer=None):
    """Nothing is saved or sent, and the message names the obstacle."""
    relays, before = case.stage.relays, case.oracle.requests()
    sent = relays.orders[case.account]
    result = attempt(action)
    assert result.status in (1, 2) or 400 <= result.status < 500, f"not refused: {result}"
    assert re.search(obstacle, result.message), f"the refusal does not match '{obstacle}': {result.message}"
    assert case.oracle.requests() == before, f"an operation was executed despite the refusal: {result.message}"
    assert relays.orders[case.account] == sent, f"an order was sent despite the refusal: {result.message}"
    assert not (payer or case.payer).has_order(action), f"an order was saved despite the refusal: {result.message}"
    return result


def dry_run_refuses(dry_run, refusal, obstacle):
    if dry_run:
        assert dry_run.status == refusal.status, f"the dry run has status {dry_run.status}, unlike: {refusal.message}"
        assert re.search(obstacle, dry_run.message), f"the dry run does not match '{obstacle}': {dry_run.message}"


def advice_works(case, action, refusal):
    for flag, result in case.payer.follow_advice(action, refusal):
        assert result.status == 0, f"'{refusal.message}' advises {flag}, which fails: {result.message}"


def unsupported(case, begun, obstacle):
    payer = case.payer
    if isinstance(begun, Result):
        is_refused(case, case.action, lambda _: begun, obstacle)
        return
    refusal = is_refused(case, begun, payer.run, obstacle)
    advice_works(case, begun, refusal)
    dry_run_refuses(payer.dry_run(begun), refusal, obstacle)
    assert begun.operation != "payouts" or refusal.status == 2, f"the status is {refusal.status}"


@ordinary
def uninterrupted(case, payer, oracle, action):
    if isinstance(payer, CliPayer) and payer.by_order and case.row.epoch == "genesis":
        refusal = is_refused(case, action, payer.without_out, "--out")  # the rest of the row follows that advice
        dry_run_refuses(action.operation in DRY_RUNS and payer.without_out(action, "--dry-run"), refusal, "--out")
    # A dry run could bring the validators up to date, and so hide a stale read of the action itself.
    dry_run = None if case.missed else payer.dry_run(action)
    result = oracle.succeeds(action, payer.run, repeated=False)
    if dry_run:
        oracle.agrees(dry_run, result)
    if action.reference:
        oracle.succeeds(action, payer.run, repeated=True)
    if action.operation == "reference":
        other = dataclasses.replace(action, amount=action.amount + 1)
        conflict = payer.run(other)
        assert conflict.status in (1, 2, 422), f"a used reference was accepted for another payment: {conflict}"
        dry_run_refuses(payer.dry_run(other), conflict, "reference")
    oracle.has_executed(action)


def killed(moment):
    """The client dies before any validator has its order ("votes"), or before any has its "certificate"."""

    @ordinary
    def scenario(case, payer, oracle, action):
        before = oracle.requests()
        payer.run(action, kill_at=moment)
        assert oracle.requests() == before, "the client was killed too late"
        oracle.succeeds(action, payer.resume)
        if action.reference:
            oracle.succeeds(action, payer.run, repeated=True)
        oracle.has_executed(action)

    return scenario


def repeat(oracle, action, payer):
    if action.operation in ONCE_ONLY:
        oracle.is_harmless(action, payer.run)
        oracle.has_executed(action)
    else:
        oracle.succeeds(action, payer.run, repeated=bool(action.reference))
        oracle.has_executed(*[action] * (1 if action.reference else 2))


@ordinary
def restored(case, payer, oracle, action):
    """A wallet from the phrase repeats a completed action. Only a reference stops it from happening again."""
    oracle.succeeds(action, payer.run, repeated=False)
    payer.restore()
    repeat(oracle, action, payer)


@ordinary
def second_copy(case, payer, oracle, action):
    """The client dies with a certificate. An older copy continues, and then the client resumes."""
    copy = payer.copy()
    payer.run(action, kill_at="certificate")
    if case.row.account == "cold":  # a watch-only wallet must submit each order before it writes the next
        copy.files = list(payer.files)
        oracle.succeeds(action, copy.resume)
    others = []
    if action.reference:
        oracle.succeeds(action, copy.run)
    elif action.operation in ONCE_ONLY:
        oracle.is_harmless(action, copy.run)
    else:
        others = [Action("transfer", case.parent, 77)]
        oracle.succeeds(others[0], copy.run)
    oracle.succeeds(action, payer.resume)
    if action.operation == "cheque" and not oracle.earlier:  # the certificate was the stub's
        oracle.has_executed(*others, action)
    else:
        oracle.has_executed(action, *others)


def renew_cold_order(payer, copy, action, other):
    """A watch-only copy cannot ask for the lock (S4), so its attempt may have used up the round of the first order."""
    oracle = payer.case.oracle
    before = oracle.requests()

    def resume(_):
        result = payer.resume(action)
        if result.status != 3:
            return result
        assert f"{payer.files[0]} now holds a new attempt" in result.message, f"no new attempt: {result.message}"
        assert oracle.requests() == before, f"an operation was executed despite: {result.message}"
        signed = payer.sign_offline(payer.files[0])
        assert signed.status == 0, f"the new attempt was not signed: {signed.err}"
        return payer.resume(action)

    result = oracle.succeeds(action, resume, repeated=False)
    void = copy.resume(other)
    assert void.status == 1 and "used by another request" in void.message, f"the copy's order is not void: {void}"
    # The copy was told to complete the first order, in a file of its own. That must not pay again.
    copy.files = [f"{copy.files[0]}.first"]
    signed = copy.sign_offline(copy.files[0])
    assert signed.status == 0, f"the copy's file for the first order was not signed: {signed.err}"
    executed = oracle.requests()
    again = oracle.succeeds(action, copy.resume)
    assert oracle.requests() == executed and again.claims == result.claims, f"the files are two orders: {again}"


@ordinary
def rival(case, payer, oracle, action):
    """The client dies with one vote, and an older copy pays something else. Both must get through in the end."""
    copy, other = payer.copy(), Action("reference", case.parent, 77, "other")
    payer.run(action, kill_at="vote")
    votes, before = oracle.votes(), len(oracle.requests())
    assert len(votes) == 1, f"the client was not killed after one vote: {votes}"
    first = copy.run(other)
    oracle.is_not_blocked()
    if (
        first.status == 3 and case.row.account == "plain"
    ):  # whether a second order splits the votes depends on the shard
        assert not copy.has_order(other), f"the copy has signed an order that cannot get a quorum: {first.message}"
    executed = oracle.requests()[before:]
    if len(executed) > 1 and executed[0]["hash"] in votes and not effects_of(executed[0]):
        # The copy has completed an empty opening, and has taken the number of the request that was to follow.
        if action.operation == "cheque":  # after a stub, the repeated call writes the cheque
            oracle.succeeds(action, payer.resume, repeated=False)
        else:
            lost = payer.resume(action)
            assert lost.status == 1 and "nothing was paid" in lost.message, f"half a payment was reported as {lost}"
            oracle.succeeds(action, payer.run, repeated=False)
        actions = [other, action]
    elif case.row.account == "cold" and first.status == 3 and not executed:
        renew_cold_order(payer, copy, action, other)
        actions = [action]
    elif [it["hash"] for it in executed[:1]] in ([], votes):
        oracle.succeeds(action, payer.resume)
        actions = [action]
    elif action.operation in INSTANCES:  # its proposal names the number that the copy has used
        refusal = payer.run(action)
        assert refusal.status in (1, 2), f"the lock has lost its number, but is not refused: {refusal}"
        assert effects_of(oracle.requests()[-1]) == intended_by(other), "the account was locked"
        return
    else:
        oracle.succeeds(action, payer.run)
        actions = [other, action]
    if other not in actions and action.operation not in ONCE_ONLY:
        is_proposed_again = case.row.account == "shared" and first.status != 0  # an approval is for one number
        oracle.succeeds(other, copy.run if is_proposed_again else copy.resume, repeated=first.status == 0)
        actions.append(other)
    oracle.has_executed(*actions)


@ordinary
def twice(case, payer, oracle, action):
    """One client repeats an action at once. Only a reference stops it from happening again."""
    with payer.session():
        oracle.succeeds(action, payer.run, repeated=False)
        repeat(oracle, action, payer)


def hidden_epoch(by_copy):
    """The account has left the old epoch for good. A wallet that lacks the new one cannot learn it at first."""

    def scenario(case):
        payer, oracle = case.payer, case.oracle
        late = payer.copy() if by_copy else payer
        yield
        yield
        earlier = [Action("reference", case.parent, 77, it) for it in ("first", "second")]  # which use the late window
        for action in earlier:
            oracle.succeeds(action, payer.run, repeated=False)
        payer.stop()
        case.hide_epochs(DEAF_SECONDS)
        result = late.run(case.action)
        if result.status == 3:
            time.sleep(max(0, case.deaf_until - time.monotonic()))
            result = late.resume(case.action)
        oracle.succeeds(case.action, lambda _: result)
        oracle.has_executed(*earlier, case.action)

    return scenario


@ordinary
def other_clients(case, payer, oracle, action):
    """Each other client repeats the reference from an older copy. Then a payout file has it as its first row."""
    others = case.other_clients()
    oracle.succeeds(action, payer.run, repeated=False)
    for other in others:
        oracle.succeeds(action, other.run, repeated=True)
    oracle.has_executed(action)
    payouts = dataclasses.replace(action, operation="payouts")
    oracle.succeeds(payouts, next(it for it in (payer, *others) if isinstance(it, CliPayer)).run, repeated=False)
    oracle.has_executed(payouts)


@ordinary
def other_account(case, payer, oracle, action):
    """A restored shop repeats a key from another of its accounts."""
    case.add_account()
    oracle.succeeds(action, payer.run, repeated=False)
    payer.restore()
    case.account = case.accounts[-1]
    refusal = payer.run(action)
    assert refusal.status in (2, 422), f"not refused: {refusal}"
    oracle.has_executed()


@ordinary
def invoice_in_parts(case, payer, oracle, action):
    """Half of an invoice is paid by hand, and half by its second link, which no copy pays again."""
    copy, half = payer.copy(), action.amount
    deposit = Action("transfer", action.to, half, memo="order")
    link = f"#pay={action.to}&memo=order&invoice=1&amount={half}&paid={half}"
    rest = dataclasses.replace(action, memo="order", link=link)
    oracle.succeeds(deposit, payer.run, repeated=False)
    oracle.succeeds(rest, payer.run, repeated=False)
    oracle.succeeds(rest, copy.run, repeated=True)
    oracle.has_executed(deposit, rest)


@ordinary
def paid_while_closing(case, payer, oracle, action):
    """The client dies while it closes the account, and money arrives. That stays the owner's."""
    payer.run(action, kill_at="certificate")
    case.bank("transfer", case.partner, case.account, 50_000)
    oracle.succeeds(action, payer.resume)
    later = Action("transfer", case.parent, 40_000)
    oracle.succeeds(later, payer.run, repeated=False)
    oracle.has_executed(action, later)


def closed_recipient(case):
    """The new quorum has missed that a recipient closed. The dry run has its own, because a read can reveal it."""
    payer = case.payer
    action, rehearsal = (dataclasses.replace(case.action, to=it) for it in case.spares)
    payer.begin(action)
    payer.stop()
    yield
    for account in case.spares:
        case.miss_closing(account)
    yield
    # A refund is also refused because the customer no longer owns the account.
    obstacle = CLOSED + ("|owner" if action.operation == "invoice" else "")
    refusal = is_refused(case, action, payer.run, obstacle)
    dry_run_refuses(payer.dry_run(rehearsal), refusal, obstacle)
    advice_works(case, action, refusal)
    case.oracle.has_executed()


def missed_payment(by_copy):
    """The new quorum has missed an action, which the client or an older copy repeats."""

    def scenario(case):
        late = case.payer.copy() if by_copy else case.payer
        yield
        case.oracle.succeeds(case.action, case.payer.run, repeated=False)
        case.payer.stop()
        case.missed.append((case.account, "next"))
        yield
        repeat(case.oracle, case.action, late)

    return scenario


def killed_in_old_epoch(moment):
    """The client dies before the epoch changes, and resumes afterwards. Its amount is below the new minimum."""

    def scenario(case):
        payer, oracle = case.payer, case.oracle
        # A cheque must cover the rise of the fee for its claim.
        amount = case.action.amount if case.row.operation == "cheque" else MIN_CREDIT // 2
        action = payer.begin(dataclasses.replace(case.action, amount=amount))
        payer.run(action, kill_at=moment)
        yield
        if case.row.epoch == "replaced":
            case.miss_credit()
        yield
        oracle.succeeds(action, payer.resume)
        if action.reference:
            oracle.succeeds(action, payer.run, repeated=True)
        oracle.has_executed(action)

    return scenario


def old_lock(case):
    """All accounts lock before the epoch changes, and the client decides afterwards. Legs are below the new minimum."""
    payer, oracle = case.payer, case.oracle
    action = payer.begin(dataclasses.replace(case.action, amount=MIN_CREDIT // 2))
    locked = payer.lock(action)
    assert locked.status == 0, f"the lock failed: {locked.message}"
    assert len(oracle.requests()) == 1, "the instance was decided too early"
    yield
    yield
    case.bank("transfer", case.parent, case.partner, MIN_CREDIT)  # from which the row's wallets learn the epoch
    oracle.succeeds(action, payer.resume)
    oracle.has_executed(action)


def late_approval(case):
    """While an order waits, the new quorum misses that its recipient closes, or that its closing account is paid."""
    payer, action, oracle = case.payer, case.action, case.oracle
    proposed = payer.propose(action)
    assert proposed.status == 0, f"the proposal failed: {proposed.message}"
    yield
    if action.operation == "close":
        case.miss_credit()
    else:
        case.miss_closing(action.to)
    yield
    if action.operation == "close":
        oracle.succeeds(action, lambda _: payer.submit())
        return oracle.has_executed(action)
    refusal = payer.submit()
    assert refusal.status in (1, 2) and re.search(CLOSED, refusal.message), f"not refused: {refusal}"
    return oracle.has_executed()


def order_file(case, action):
    """Returns an order that a watch-only wallet has written."""
    file = case.people.path("foreign.json")
    case.watch("watcher")
    case.people.do("watcher", *case.payer.words(action), "--out", file)
    return file


@ordinary
def after_order_file(case, payer, oracle, action):
    """The wallet has approved another wallet's order with a reference, and then pays that reference itself."""
    case.people.do(payer.name, "approve", order_file(case, dataclasses.replace(action, operation="reference")), "--yes")
    oracle.succeeds(action, payer.run, repeated=action.operation == "reference")
    oracle.has_executed(action)


@ordinary
def during_order_file(case, payer, oracle, action):
    """The wallet dies while it submits another wallet's order. Its own equal transfer is a second payment."""
    payer.command(payer.name, "approve", order_file(case, action), "--yes", kill_at="certificate")
    result = oracle.succeeds(action, payer.run)
    oracle.has_executed(action, action)
    assert result.claims[-1].number == 1, "the command reports the other wallet's payment as its own"


@ordinary
def during_transfer(case, payer, oracle, action):
    """A payment with a reference meets an equal, unfinished one without. They are two payments."""
    plain = Action("transfer", action.to)
    copy = payer.copy()
    first = CliPayer(case, payer.name) if case.row.client == "shop" else payer
    first.run(plain, kill_at="certificate" if case.row.client == "js" else "votes")  # the SDK's caller keeps its orders
    if case.row.client == "cli":
        refusal = payer.run(action)
        assert refusal.status == 1 and "sync" in refusal.message, f"the command does not advise sync: {refusal}"
        dry_run_refuses(payer.dry_run(action), refusal, "sync")
        oracle.has_executed()
        check_sync(payer.sync(), finished=1, lost=0)
    oracle.succeeds(action, payer.run, repeated=False)
    oracle.succeeds(action, copy.run, repeated=True)
    oracle.has_executed(plain, action)


@ordinary
def during_reference(case, payer, oracle, action):
    """A payment without a reference meets an equal, unfinished one with a reference. They are two payments."""
    referenced = Action("reference", action.to, reference="salary 1")
    payer.run(referenced, kill_at="certificate")
    oracle.succeeds(action, payer.run)
    oracle.has_executed(referenced, action)
    oracle.succeeds(referenced, payer.run, repeated=True)


def check_sync(result, finished, lost):
    assert result.status == 0, f"sync failed: {result.message}"
    found = (result.fields["finished"], len(result.fields.get("lost", [])), result.fields.get("open"))
    assert found == (finished, lost, []), f"sync reports (finished, lost, open) = {found}"


@ordinary
def lost_order(case, payer, oracle, action):
    """A copy uses the number of an order that no validator has. That order is lost, and can be made again."""
    copy, other = payer.copy(), Action("transfer", case.parent, 77)
    payer.run(action, kill_at="votes")
    oracle.succeeds(other, copy.run, repeated=False)
    check_sync(payer.sync(), finished=0, lost=1)
    oracle.has_executed(other)
    oracle.succeeds(action, payer.run, repeated=False)
    oracle.has_executed(other, action)


@ordinary
def lost_then_closed(case, payer, oracle, action):
    """The recipient of a lost order closes. A payment in the order's place must be refused like any other."""
    action = dataclasses.replace(action, to=case.spares[0])
    copy, other = payer.copy(), Action("transfer", case.parent, 77, reference="other")
    payer.run(action, kill_at="votes")
    payer.stop()
    oracle.succeeds(other, copy.run, repeated=False)
    case.close_for_good(action.to)
    result = payer.run(action)
    assert result.status != 0 and re.search(CLOSED, result.message), f"not refused: {result}"
    oracle.has_executed(other)


@ordinary
def new_owner(case, payer, oracle, action):
    """The customer gives its account away before the refund, which then needs an explicit recipient."""
    case.bank("give", action.to, case.stage.keys["bob"])
    refusal = is_refused(case, action, payer.run, "owner")
    assert refusal.status == 409, f"the status is {refusal.status}"
    oracle.succeeds(action, lambda it: payer.run(it, to=it.to), repeated=False)
    oracle.has_executed(action)


def after_stub(scenario):
    """An account's first cheque is interrupted at its stub. Only a later one is interrupted at its own opening."""

    def with_first_cheque(case):
        case.oracle.succeeds(case.action, case.payer.run, repeated=False)
        case.oracle.earlier.append(case.action)
        yield from scenario(case)

    return with_first_cheque


def to_deposit_address(scenario):
    """The row pays a customer of its recipient."""

    def with_customer(case):
        network = case.bank("show", case.parent, "--offline")["network"]
        case.action = dataclasses.replace(case.action, customer=42, network=network)
        yield from scenario(case)

    return with_customer


@ordinary
def two_customers(case, payer, oracle, action):
    """A payment for one customer is no repetition of an equal one for another customer, or for none."""
    result = oracle.succeeds(action, payer.run, repeated=False)
    if action.operation != "payouts":
        assert result.fields["id"] == f"pay_{case.account}_0_0", f"the payment's ID is wrong: {result.fields}"
    others = [dataclasses.replace(action, customer=it) for it in (43, None)]
    for other in others if action.reference else ():
        conflict = payer.run(other)
        assert conflict.status in (1, 2, 422), f"a used reference was accepted for another customer: {conflict}"
    if action.operation != "transfer":
        return oracle.has_executed(action)
    if case.row.account == "plain":
        payer.run(others[0], kill_at="certificate")
    else:
        oracle.succeeds(others[0], payer.run, repeated=False)
    oracle.succeeds(others[1], payer.run)
    return oracle.has_executed(action, *others)


def invoice_for(action, customer):
    """The action that pays a link of this customer's."""
    action = dataclasses.replace(action, customer=customer, memo="order-7")
    return dataclasses.replace(action, link=f"#pay={action.address}&amount={action.amount}&memo=order-7&invoice=1")


@ordinary
def links_of_two_customers(case, payer, oracle, action):
    """Links that differ only in the customer are two invoices, and each is paid once."""
    invoices = [invoice_for(action, it) for it in (42, 43)]
    for repeated in (False, True):
        for invoice in invoices:
            oracle.succeeds(invoice, payer.run, repeated=repeated)
    oracle.has_executed(*invoices)


@ordinary
def in_browser(case, payer, oracle, action):
    """The web wallet pays a link. The command line then finds it paid, and another customer's link unpaid."""
    invoice, other = (invoice_for(action, it) for it in (42, 43))
    given = {
        "CHROMIUM": shutil.which("chromium"),
        "ZEF_NETWORK": json.dumps(case.stage.with_web_ui()),
        "ZEF_PHRASE": case.phrase,
        "ZEF_FIRST_GATEWAY": case.stage.net.line["gateway"],
        "ZEF_LINK": invoice.link[1:],
    }
    assert given["CHROMIUM"], "chromium is missing; run scripts/setup test"
    script = os.path.join(os.path.dirname(__file__), "web_payer.mjs")
    subprocess.run(["node", script], env=os.environ | given, timeout=3 * patience, check=True)
    oracle.has_executed(invoice)
    terminal = CliPayer(case, "payer")
    oracle.succeeds(invoice, terminal.run, repeated=True)
    oracle.succeeds(other, terminal.run, repeated=False)
    oracle.has_executed(invoice, other)


SCENARIOS = {
    "none": uninterrupted,
    "votes": killed("votes"),
    "certificate": killed("certificate"),
    "restore": restored,
    "copy": second_copy,
    "rival": rival,
    "twice": twice,
    "hidden-epoch": hidden_epoch(by_copy=False),
    "hidden-epoch-copy": hidden_epoch(by_copy=True),
    "other-clients": other_clients,
    "other-account": other_account,
    "invoice-in-parts": invoice_in_parts,
    "paid-while-closing": paid_while_closing,
    "closed-recipient": closed_recipient,
    "lost-then-closed": lost_then_closed,
    "missed-payment": missed_payment(by_copy=True),
    "missed-own-payment": missed_payment(by_copy=False),
    "old-votes": killed_in_old_epoch("votes"),
    "old-certificate": killed_in_old_epoch("certificate"),
    "old-lock": old_lock,
    "late-approval": late_approval,
    "after-order-file": after_order_file,
    "during-order-file": during_order_file,
    "during-transfer": during_transfer,
    "during-reference": during_reference,
    "lost-order": lost_order,
    "new-owner": new_owner,
    "stub-then-votes": after_stub(killed("votes")),
    "stub-then-certificate": after_stub(killed("certificate")),
    "stub-then-copy": after_stub(second_copy),
    "stub-then-rival": after_stub(rival),
    "stub-then-old-votes": after_stub(killed_in_old_epoch("votes")),
    "deposit": to_deposit_address(two_customers),
    "deposit-certificate": to_deposit_address(killed("certificate")),
    "deposit-restore": to_deposit_address(restored),
    "deposit-other-clients": to_deposit_address(other_clients),
    "deposit-old-votes": to_deposit_address(killed_in_old_epoch("votes")),
    "deposit-links": to_deposit_address(links_of_two_customers),
    "deposit-in-browser": to_deposit_address(in_browser),
}
