"""The benchmark's rows, and the rule that judges their growth."""
import collections

from meters import Cost

# By how much a job grows when its size grows tenfold.
CONSTANT, LINEAR = 1, 10
SCALES = (1, 10, 100)
GROWTH_MAX = 2
# A smaller cost counts as this much, because noise alone can double it.
FLOOR = Cost(cpu=0.03, wall=0.25, mib=16)

Row = collections.namedtuple("Row", "name unit usual job measure")
ROWS = []


def row(interface, feature, usual, unit, job):
    """Adds a function (town, size) -> Cost to the table. It must be repeatable, and check that the job was done."""

    def add(measure):
        ROWS.append(Row(f"{interface}: {feature}", unit, usual, job, measure))
        return measure

    return add


def growth(job, smaller, larger):
    """Returns how much faster than the job each part of the cost grows."""
    return Cost(*(after / max(before, floor) / job for before, after, floor in zip(smaller, larger, FLOOR)))


def too_fast(job, smaller, larger):
    return [part for part, factor in growth(job, smaller, larger)._asdict().items() if factor > GROWTH_MAX]
