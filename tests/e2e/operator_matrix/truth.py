"""What an event needs, and what is true of the validator at one moment of it. The defaults describe a healthy one."""
import dataclasses

EITHER = None


@dataclasses.dataclass(frozen=True)
class Needs:
    members: int = 1  # of the committee when the event starts
    excluded: tuple = ()  # values of the other factors
    lockable: str = ""  # which of "store", "anchor" and "public" will refuse writes
    bucket: str = ""  # which of them must be a bucket, whatever the row's store
    settings: tuple = ()  # pairs for zef.toml
    approver: bool = True  # of a signer
    publishes: bool = True  # from the start


def event(**needs):
    """Marks a function of a stage and its oracle as an event."""

    def mark(function):
        function.needs = Needs(**needs)
        return function

    return mark


@dataclasses.dataclass(frozen=True)
class Truth:
    # What clients get, which the probe confirms.
    votes: bool = True
    pays: bool = True
    publishes: bool = True

    # What operators must be told.
    causes: tuple = ()  # status and doctor fail, and their most fundamental cause is one of these
    words: str = ""  # a regular expression for their messages
    doctor_words: str = ""  # likewise, for the doctor alone
    warnings: tuple = ()  # of both
    doctor_warnings: tuple = ()
    doctor_causes: tuple = ()  # as `causes`, if only the doctor fails
    alerts: tuple = ()  # each is pending or firing
    unready: str = ""  # the cause in the /readyz of each voting process
    all_down: bool = False  # `zef status` fails even without --once

    # What they may also be told, because it is true.
    tolerated: tuple = ()  # causes and alerts
    frozen: tuple = ()  # services

    def but(self, **changes):
        return dataclasses.replace(self, **changes)

    def __post_init__(self):
        should_vote = "key_retired" not in self.warnings  # an outgoing validator's successor votes instead
        assert ((self.votes is not False or not should_vote) and self.pays) or (
            self.causes and self.alerts
        ), "an outage must be reported"


HEALTHY = Truth()
