"""Times every feature at 1, 10 and 100 times its usual size, and marks what grows faster than its job.

A row's job is constant or linear in its size. Growth is the cost at 100 times over the cost at 10 times, divided by the
job's growth, so 1 is proportional and fixed costs make it less. Exits with status 1 if a growth exceeds 2 in each
of three measurements. The program is $ZEF, and the networks are in $TMPDIR.
"""
import argparse
import contextlib
import importlib
import re
import sys

from table import CONSTANT, ROWS, SCALES, growth, too_fast
from town import Town

REPEATS_MAX = 2
LINE = "{:<42} {:<30} {:<8} {:>21}  {:>21}  {:>15}  {:>14}  {}"


def measure(row, town):
    usual, *larger = [row.measure(town, row.usual * scale) for scale in SCALES]
    for _ in range(REPEATS_MAX):
        if too_fast(row.job, *larger):  # both sizes again, in case the machine's load has changed
            larger = [row.measure(town, row.usual * scale) for scale in SCALES[1:]]
    return [usual, *larger]


def report(row, costs):
    cpu, wall, mib = zip(*costs)
    faults = too_fast(row.job, *costs[1:])
    cells = [" ".join(f"{1000 * it:6.0f}" for it in seconds) for seconds in (cpu, wall)]
    cells += [" ".join(f"{it:4.0f}" for it in mib), " ".join(f"{it:4.1f}" for it in growth(row.job, *costs[1:]))]
    job, mark = "constant" if row.job == CONSTANT else "linear", f"TOO FAST: {', '.join(faults)}" if faults else ""
    print(LINE.format(row.name, f"{row.usual} {row.unit}", job, *cells, mark).rstrip(), flush=True)
    return not faults


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("pattern", nargs="?", default="", help="a regular expression that selects rows by name")
    parser.add_argument("--smoke", action="store_true", help="run each row once at size 2, and judge nothing")
    options = parser.parse_args()
    for rows in "wallet_rows", "shop_rows", "gateway_rows", "sdk_rows", "network_rows":
        importlib.import_module(rows)
    rows = [row for row in ROWS if re.search(options.pattern, row.name)]
    if not rows:
        parser.error("no row matches; the rows are:\n" + "\n".join(row.name for row in ROWS))
    with contextlib.ExitStack() as stack:
        town = Town(stack)
        if options.smoke:
            for row in rows:
                print(row.name, row.measure(town, 2), flush=True)
            return 0
        titles = "CPU ms at 1, 10, 100", "wall ms", "peak MiB", "growth of each"
        print(LINE.format("feature", "usual size", "job", *titles, "").rstrip())
        return 0 if all([report(row, measure(row, town)) for row in rows]) else 1


if __name__ == "__main__":
    sys.exit(main())
