"""cpu_limit.py SHARE PID: suspends a process whenever it has used more than that share of one core, until it exits."""
import contextlib
import os
import signal
import sys
import time

BURST_SECONDS = 0.01


def limit(share, pid):
    clock = (~pid << 3) | 2  # as from clock_getcpuclockid()
    credit, used, now = 0, time.clock_gettime(clock), time.monotonic()
    while True:
        earlier, before = used, now
        used, now = time.clock_gettime(clock), time.monotonic()
        credit = min(credit + (now - before) * share - (used - earlier), BURST_SECONDS)
        if credit < 0:
            os.kill(pid, signal.SIGSTOP)
            time.sleep(-credit / share)
            os.kill(pid, signal.SIGCONT)
        time.sleep(BURST_SECONDS / 2)


if __name__ == "__main__":
    with contextlib.suppress(OSError):
        limit(float(sys.argv[1]), int(sys.argv[2]))
