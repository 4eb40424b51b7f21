"""Judges the results of one row against the ledger. A scenario states what must have happened, and never how."""
import collections
import time
from unittest.mock import ANY

from .ledger import markers_of, operation_of, payments_of, tags_of
from .shop_payer import INVOICE

DELIVERY_SECONDS = 10  # for a credit to reach its account within a validator


def effects_of(request):
    """An empty opening has none: it is a stub, or the transfer that follows it counts as the opening."""
    kind, fields = operation_of(request)
    if kind == "OpenAccount":
        return [("open", funding)] if (funding := int(fields["funding"])) else []
    if kind != "Transfer":
        return [(kind,)]
    account, markers = request["account"], markers_of(request)
    paid = [it for it in payments_of(request) if it[0] != account and (it[0] or it[2] not in markers)]
    return [("open", it[1]) if (it[0] or "").rpartition("/")[0] == account else ("pay", *it) for it in paid]


def intended_by(action):
    """The check of the balance covers the amounts that are ANY, and the claim that of a cheque."""
    return {
        "transfer": [("pay", action.to, action.amount, action.memo_field)],
        "reference": [("pay", action.to, action.amount, action.memo_field)],
        "payouts": [("pay", action.to, amount, action.memo_field) for _, amount, _ in action.payouts],
        "everything": [("pay", action.to, ANY, action.memo_field)],
        "open": [("open", action.amount)],
        "close": [("pay", action.to, ANY, action.memo_field)],
        "cheque": [("open", ANY)],
        "swap": [("StartInstance",), ("ChangeOwner",)],
        "settlement": [("StartInstance",), ("pay", action.to, action.amount, b"")],
        "invoice": [("pay", action.to, action.amount, f"Refund: {INVOICE}".encode())],
    }[action.operation]


def eventually(read, holds):
    """Returns the first value that holds, or the last."""
    end = time.monotonic() + DELIVERY_SECONDS
    while not holds(value := read()) and time.monotonic() < end:
        time.sleep(0.05)
    return value


class Oracle:
    def __init__(self, case):
        self.case, self.ledger = case, case.stage.ledger
        self.allowed_loss = 0  # that the scenario itself has destroyed, with CloseAccount
        self.burnt = None  # by tags, descriptions of groups and closed accounts, as of the last check
        self.claimed = set()  # links
        self.earlier = []  # the actions that prepared the account for its scenario

    def requests(self):
        return self.ledger.requests(self.case.account)

    def votes(self):
        """The hash that each online member has voted for at the account's next number, if any."""
        states = self.ledger.states(self.case.account, self.case.stage.online_members())
        newest = max((it["next"] for it in states), default=0)
        return [it["pending"] for it in states if it["next"] == newest and it["pending"]]

    def is_not_blocked(self):
        """Some order can still get a quorum from the members that are online."""
        votes = self.votes()
        against = len(votes) - max(collections.Counter(votes).values(), default=0)
        assert len(self.case.stage.online_members()) - against >= self.ledger.quorum, f"the votes are split: {votes}"

    def cost_of(self, request):
        return self.ledger.fee_of(request) + len(markers_of(request))

    def costs_of(self, requests, number):
        """Alone, and with an empty opening before it, whose fee a call reports only if it has paid that too."""
        alone = self.cost_of(requests[number])
        return [alone, *(alone + self.cost_of(it) for it in requests[number - 1 : number] if not effects_of(it))]

    def has_executed(self, *actions):
        """The account has made these actions, in this order, and nothing else."""
        requests = self.requests()
        found = [effect for request in requests for effect in effects_of(request)]
        intended = [effect for action in (*self.earlier, *actions) for effect in intended_by(action)]
        assert found == intended, f"the ledger has {found}, not {intended}"
        tags = collections.Counter(tag for request in requests for tag in tags_of(request))
        assert max(tags.values(), default=1) == 1, "a tag was paid twice"
        if actions and actions[-1].operation in ("everything", "close"):
            left = self.ledger.replay(self.case.roots)[0][self.case.account]
            assert left in (0, self.case.late_credit), f"sending everything left {left}"

    def succeeds(self, action, attempt, repeated=None):
        """Calls `attempt`, and checks all that its result reports. `repeated`: whether it must be a repetition."""
        before = len(self.requests())
        result = attempt(action)
        assert result.status == 0, f"{action.operation} failed with status {result.status}: {result.message}"
        self.check_report(action, result, before, repeated)
        return result

    def is_harmless(self, action, attempt):
        """The action cannot happen twice. A repetition may report the first one, or fail, but must be decided."""
        before = len(self.requests())
        result = attempt(action)
        assert result.status in (0, 1, 2), f"the repetition ended with status {result.status}: {result.message}"
        if result.status == 0 and action.operation == "close" and not result.claims:
            self.check_archiving(result.fields, before)
        elif result.status == 0:
            self.check_report(action, result, before, None)

    def check_archiving(self, report, before):
        """Closing an empty account signs nothing. It may complete the order that empties it, and must then say so."""
        assert report.get("closed"), f"the result names no request, and no closing: {report}"
        completed = [it["sequence_number"] for it in report.get("also_completed", [])]
        new = [it["sequence_number"] for it in self.requests()[before:]]
        assert completed == new, f"the closing has executed the operations {new}, but reports {completed}"
        left = self.ledger.replay(self.case.roots)[0][self.case.account]
        assert left in (0, self.case.late_credit), f"the account was archived with {left}"

    def check_report(self, action, result, before, repeated):
        requests = self.requests()
        executed = [it["next"] for it in self.ledger.states(self.case.account)]
        for claim in result.claims:
            beyond = sum(it > claim.number for it in executed)
            assert beyond >= self.ledger.quorum, f"no quorum has executed {claim}: {executed}"
            request = requests[claim.number]
            effects = effects_of(request)
            assert all(it in intended_by(action) for it in effects), f"{claim} names {effects}, which is not {action}"
            assert claim.hash in (None, request["hash"]), f"{claim} has the hash {request['hash']}"
            costs = self.costs_of(requests, claim.number)
            assert claim.fee in (None, *costs), f"{claim} has cost {costs}"
            moved = sum(it[2] if it[0] == "pay" else it[1] for it in effects if len(it) > 1)
            assert claim.amount in (None, moved), f"{claim} has moved {moved}"
            if operation_of(request)[0] == "Transfer" and action.operation != "settlement":
                assert len(markers_of(request)) - 1 == len(tags_of(request)) > 0, f"{claim} lacks its tag or its stamp"
        if repeated is not None:
            assert (len(requests) == before) == repeated, f"{len(requests) - before} new requests; repeated: {repeated}"
            is_reported = action.reference and action.operation != "payouts" and result.repeated is not None
            assert not is_reported or result.repeated == repeated, f"the client reports repeated: {result.repeated}"
        check = getattr(self, f"check_{action.operation}", None)
        if action.operation == "payouts" and result.claims:  # the order of a file reports its request, checked above
            check = None
        assert check or result.claims, f"the result names no request: {result}"
        if check:
            check(action, result.fields, requests, requests[before:] if repeated is not None else None)

    def check_payouts(self, action, report, requests, new):
        assert report["paid"] + report["paid_earlier"] == report["rows"] == len(action.payouts), f"the rows: {report}"
        if new is not None:
            amounts = [effect[2] for request in new for effect in effects_of(request)]
            found = (len(amounts), sum(amounts), sum(map(self.cost_of, new)))
            assert (report["paid"], int(report["amount_text"]), int(report["fee_text"])) == found, f"{report}: {found}"

    def check_open(self, action, report, requests, new):
        opened = [it["OpenAccount"] for it in (request["operation"] for request in requests) if "OpenAccount" in it]
        owners = {it["new_id"]: it["new_owner"] for it in opened}
        assert (
            owners.get(report["new_account"]) == self.case.stage.keys["carol"][:64]
        ), f"{report} is not among {opened}"
        balance = self.ledger.replay(self.case.roots)[0][report["new_account"]]
        assert balance == action.amount, f"the new account holds {balance}"

    def check_cheque(self, action, report, requests, new):
        assert report["link"] not in self.claimed, "two commands report the same cheque"
        self.claimed.add(report["link"])
        cheque = self.case.bank("cheque", "claim", report["link"])["account"]
        balance = self.ledger.replay(self.case.roots)[0][cheque]
        writing, claim = requests[int(cheque.rpartition("/")[2])], self.ledger.requests(cheque)[0]
        # The recipient bears a rise of fees after the order was saved. The command line saves it with its stub.
        previous = requests[writing["sequence_number"] - 1]
        is_sequel = self.case.row.client == "cli" and not effects_of(previous)
        prepaid = self.ledger.fee_of({**claim, "epoch": (previous if is_sequel else writing)["epoch"]})
        assert balance == action.amount + prepaid - self.cost_of(claim), f"the claimed cheque holds {balance}"
        if self.case.row.client == "cli":
            worth = action.amount + prepaid - self.ledger.fee_of({**claim, "epoch": writing["epoch"]})
            assert int(report["amount"]) == worth, f"the cheque was worth {worth}, not {report['amount']}"
        if "fee" in report:
            costs = self.costs_of(requests, writing["sequence_number"])
            assert report["fee"] in costs, f"the cheque has cost one of {costs}, not {report['fee']}"

    def check_swap(self, action, report, requests, new):
        assert (report["state"], report["received"]) == ("confirmed", [action.to]), f"the swap ended as {report}"
        for account in (self.case.account, action.to):
            assert operation_of(self.ledger.requests(account)[-1])[0] == "ChangeOwner", f"{account} was not swapped"

    def check_settlement(self, action, report, requests, new):
        assert report["state"] == "confirmed", f"the settlement ended as {report}"
        for account, to, amount in action.legs(self.case.account):
            effects = effects_of(self.ledger.requests(account)[-1])
            assert effects == [("pay", to, amount, b"")], f"{account} has not paid its leg: {effects}"

    def agrees(self, dry_run, result):
        """A dry run and the action that followed it."""
        assert dry_run.status == 0, f"only the dry run failed, with status {dry_run.status}: {dry_run.message}"
        fee = result.fields.get("fee_text") or sum(claim.fee for claim in result.claims)
        assert int(dry_run.fields["fee_text"]) == int(fee), f"the fee was {fee}, but the dry run gave {dry_run.fields}"

    def destroys_nothing(self):
        """Returns the balances."""
        balances, swallowed, burnt = self.ledger.replay(self.case.roots)
        self.burnt = burnt + sum(swallowed.values())
        assert sum(swallowed.values()) == self.allowed_loss, f"closed accounts have destroyed {swallowed}"
        return balances

    def matches_the_validators(self):
        """Proves this oracle's arithmetic, and that nothing arrived late."""
        for account, balance in self.destroys_nothing().items():
            found = eventually(
                lambda: [int(it["balance"]) for it in self.ledger.states(account)],
                lambda balances: balances.count(balance) >= self.ledger.quorum,
            )
            assert found.count(balance) >= self.ledger.quorum, f"account {account} must hold {balance}, not {found}"
