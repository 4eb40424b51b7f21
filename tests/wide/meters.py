"""Measures the CPU time, wall time and peak memory of a command, or of running servers."""
import collections
import pathlib
import subprocess
import sys
import time

Cost = collections.namedtuple("Cost", "cpu wall mib")

# A child's peak memory starts at that of its parent, so a small process starts each command.
LAUNCHER = """
import os, sys, time
start = time.monotonic()
_, status, usage = os.wait4(os.posix_spawnp(sys.argv[1], sys.argv[1:], os.environ), 0)
print("\\n", usage.ru_utime + usage.ru_stime, time.monotonic() - start, usage.ru_maxrss / 1024, file=sys.stderr)
sys.exit(os.waitstatus_to_exitcode(status))
"""


def command(*words, status=0, prints="", times=1):
    """Returns the cost of a command, whose stdout shows that it did its job: it has `prints` at least `times`."""
    words = [str(word) for word in words]
    ended = subprocess.run(
        [sys.executable, "-ISc", LAUNCHER, *words], stdin=subprocess.DEVNULL, capture_output=True, text=True
    )
    report = f"{words[:4]}: status {ended.returncode}\n{ended.stdout[-1000:]}\n{ended.stderr[-1000:]}"
    assert ended.returncode == status and ended.stdout.count(prints) >= times, report
    return Cost(*map(float, ended.stderr.split()[-3:]))


def in_sequence(*costs):
    cpu, wall, mib = zip(*costs)
    return Cost(sum(cpu), sum(wall), max(mib))


def cpu_seconds(pid):
    return time.clock_gettime(~pid << 3 | 2)  # the clock of clock_getcpuclockid(3)


def peak_mib(pid):
    return int(pathlib.Path(f"/proc/{pid}/status").read_text().partition("VmHWM:")[2].split()[0]) / 1024


def serving(work, pid, *others):
    """Returns the CPU time that all these processes use during `work()`, and the peak memory of the first."""
    pathlib.Path(f"/proc/{pid}/clear_refs").write_text("5")  # resets the peak
    cpu, start = sum(map(cpu_seconds, (pid, *others))), time.monotonic()
    work()
    return Cost(sum(map(cpu_seconds, (pid, *others))) - cpu, time.monotonic() - start, peak_mib(pid))
