"""What the scenarios need of a client."""
import abc
import contextlib
import dataclasses

from support import deposit_address

INSTANCES = {"swap": "swap", "settlement": "settle"}  # the operations that lock accounts, and their commands


@dataclasses.dataclass(frozen=True)
class Action:
    operation: str
    to: str  # the recipient; the customer of an invoice; the other account of an instance
    amount: int = 700
    reference: str = ""
    instance: str = ""  # of a swap or settlement
    memo: str = ""  # only the command line supports these two
    link: str = ""
    customer: int | None = None  # whose deposit address is paid
    network: str = ""  # the ID, for that address

    @property
    def address(self):
        """What the client is told to pay."""
        return self.to if self.customer is None else deposit_address(self.network, self.to, self.customer)

    @property
    def memo_field(self):
        number = b"" if self.customer is None else b"\xffcus" + self.customer.to_bytes(8, "big")
        return number + self.memo.encode()

    @property
    def payouts(self):
        """The rows of a payout file: (address, amount, reference)."""
        return [(self.address, self.amount, self.reference), (self.address, self.amount + 1, f"{self.reference} b")]

    def legs(self, account):
        """The payments of a settlement: (from, recipient, amount)."""
        return [(account, self.to, self.amount), (self.to, account, self.amount + 1)]


@dataclasses.dataclass(frozen=True)
class Claim:
    """What a client has reported about one request. None: it does not report that."""

    number: int
    fee: int | None = None  # with the units that tags burn
    hash: str | None = None
    amount: int | None = None


@dataclasses.dataclass
class Result:
    status: int  # as the exit status of `zef wallet`; a 4xx status of the shop is kept as it is
    message: str = ""
    claims: list[Claim] = dataclasses.field(default_factory=list)
    repeated: bool | None = None
    fields: dict = dataclasses.field(default_factory=dict)  # the rest, under the JSON keys of `zef wallet`


class Payer(abc.ABC):
    """One installation of a client, which pays from the account of a case."""

    def __init__(self, case, name):
        self.case, self.name = case, name
        case.payers.append(self)

    @abc.abstractmethod
    def run(self, action, kill_at=None):
        """Performs an action with all its approvals. At `kill_at`, the client dies and there is no result."""

    def resume(self, action):
        """Does what the manual advises after a crash."""
        return self.run(action)

    def session(self):
        """A context in which a library keeps one client for all actions."""
        return contextlib.nullcontext()

    def dry_run(self, action):
        """Returns None if the client has no dry run for the action."""
        return None

    def begin(self, action):
        """Takes the steps before the one that a scenario interrupts. Returns the action, or the Result of a refusal."""
        return action

    @abc.abstractmethod
    def copy(self):
        """Returns a second installation, from a backup of this moment."""

    @abc.abstractmethod
    def restore(self):
        """Loses the wallet, and rebuilds it from the recovery phrase."""

    @abc.abstractmethod
    def has_order(self, action):
        """Whether the client has saved or sent an order that is not executed."""

    def follow_advice(self, action, refusal):
        """Yields each flag or command line that a refusal advises, with the result of using it."""
        yield from ()

    def stop(self):
        """Ends the client's processes. The next call starts them again."""
