"""Runs the commands and servers of a rehearsal or of a row of the operator matrix, and keeps their output in logs/."""
import json
import signal
import subprocess
import threading
import time

from memory_bucket import ENVIRONMENT
from support import Outcome, zef

FENCED = 6


def wait_for(holds, what, seconds=300):
    end = time.monotonic() + seconds
    while not (found := holds()):
        assert time.monotonic() < end, f"this did not happen in {seconds} s: {what}"
        time.sleep(0.25)
    return found


class Machine:
    niceness = 10  # of an operator's commands, which would not share the servers' machine

    def __init__(self, directory, history, accounts):
        self.dir, self.history = directory, history
        # A command that takes longer has hung. The longest, the final export, takes up to 20 minutes per million
        # accounts on two shared cores. This allows twice that, and ten minutes for everything else.
        self.command_seconds_max = 600 + 2 * 20 * 60 * accounts // 1_000_000
        (directory / "logs").mkdir()
        inherited = {name: value for name, value in ENVIRONMENT.items() if not name.startswith("ZEF_")}
        self.environment = inherited | {"HISTORY": str(history.path), "TMPDIR": str(directory)}
        self.children = set()
        self.lock = threading.Lock()
        self.closed = False

    def spawn(self, command, variables=None, stdin=subprocess.DEVNULL, stderr=subprocess.PIPE):
        with self.lock:
            if self.closed:
                raise SystemExit  # ends the calling thread
            streams = {"stdin": stdin, "stdout": subprocess.PIPE, "stderr": stderr, "text": True}
            environment = self.environment | (variables or {})
            process = subprocess.Popen(list(map(str, command)), cwd=self.dir, env=environment, **streams)
            self.children = {it for it in self.children if it.returncode is None} | {process}
            return process

    def run(self, *words, program=zef, variables=None):
        """Runs an operator's command."""
        began = time.time()
        process = self.spawn(["nice", "-n", self.niceness, program, *words], variables)
        out, err = process.communicate(timeout=self.command_seconds_max)
        outcome = Outcome(subprocess.CompletedProcess(words, process.returncode, out, err))
        with open(self.dir / "logs/commands.log", "a") as log:
            print(time.strftime("%T", time.gmtime(began)), f"({time.time() - began:.0f} s)", *words, outcome, file=log)
        return outcome

    def done(self, *words, **options):
        outcome = self.run(*words, **options)
        assert outcome.status == 0, f"{' '.join(map(str, words))}: {outcome}"
        return outcome

    def thread(self, function, *arguments):
        def guarded():
            try:
                function(*arguments)
            except Exception as error:
                if not self.closed:
                    self.history.problem(f"{function.__name__}: {error!r}")

        thread = threading.Thread(target=guarded, daemon=True)
        thread.start()
        return thread

    def close(self):
        with self.lock:
            self.closed = True
        for process in self.children:
            process.kill()
            process.wait()


class Service:
    """A server that prints JSON lines, the first when it is ready. As under systemd, it restarts when it is fenced."""

    def __init__(self, machine, name, command, variables=None, on_line=lambda line: None):
        self.machine, self.name, self.command, self.on_line = machine, name, command, on_line
        self.variables = {"AWS_ACCESS_KEY_ID": name, **(variables or {})}
        self.lock = threading.RLock()
        self.wanted = self.ready = False
        self.process = None

    def launch(self):
        with self.lock, open(self.machine.dir / f"logs/{self.name}.log", "a") as log:
            self.wanted, self.ready = True, False
            self.process = self.machine.spawn(self.command, self.variables, subprocess.PIPE, log)
            self.machine.thread(self.supervise, self.process)

    def supervise(self, process):
        for line in process.stdout:
            self.ready |= process is self.process
            self.on_line(json.loads(line))
        status = process.wait()
        time.sleep(1)
        with self.lock:
            if not self.wanted or process is not self.process or self.machine.closed:
                return
            self.wanted = status == FENCED
            assert self.wanted, f"{self.name} exited with status {status}: {self.last_words()}"
            self.machine.history.say(f"  {self.name} was fenced, and restarts")
            self.launch()

    def last_words(self):
        return (self.machine.dir / f"logs/{self.name}.log").read_text(errors="replace").splitlines()[-1:]

    def await_ready(self):
        wait_for(lambda: self.ready or not self.wanted, f"{self.name} is ready")
        assert self.wanted, f"{self.name} did not start"

    def start(self):
        self.launch()
        self.await_ready()

    def tell(self, line):
        print(line, file=self.process.stdin, flush=True)

    def end(self, how):
        with self.lock:
            self.wanted = False
            self.process.send_signal(how)
        return self.process.wait(300)

    def kill(self):
        self.end(signal.SIGKILL)

    def stop(self, expected=(0,)):
        if (status := self.end(signal.SIGTERM)) not in expected:
            self.machine.history.problem(f"{self.name} exited with status {status} after SIGTERM")
