"""What the tests of the whole program share: run commands, run a network, clean up.

The program is $ZEF. Every process is started here and ended by its pid (or is a child of one that takes its children
along); every folder is temporary. Nothing waits for a time to pass, only for something to happen, at most `patience` s.
"""
import glob
import hashlib
import json
import os
import pathlib
import select
import shutil
import signal
import subprocess
import sys
import tempfile
import time

zef = os.environ.get("ZEF", "zef")
measure = os.environ.get("ZEF_MEASURE", "zef_measure")  # the benchmarks and drills of the code
patience = 90

# Most tests keep everything on one device, where no anchor protects. Tests of the defaults use without_waiver().
WAIVER = "ZEF_ACCEPT_ROLLBACK_RISK"
os.environ[WAIVER] = "true"


class Outcome:
    def __init__(self, process):
        self.status = process.returncode
        self.out = process.stdout
        self.err = process.stderr

    @property
    def json(self):
        return json.loads(self.out)

    def __str__(self):
        return f"status {self.status}\nstdout: {self.out[-3000:]}\nstderr: {self.err[-3000:]}"


def run(*arguments, timeout=patience, program=zef, **options):
    """Runs `zef ARGUMENTS` to its end."""
    command = [program, *(str(argument) for argument in arguments)]
    return Outcome(subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=timeout,
                                  **options))


def done(*arguments, **options):
    outcome = run(*arguments, **options)
    assert outcome.status == 0, f"zef {' '.join(map(str, arguments))}: {outcome}"
    return outcome


def pin(store, **options):
    """The flag without which no key may use the store at this URL."""
    return ("--store-id", done("store", "id", "--store", store, **options).out.strip())


def without_waiver(environment=os.environ):
    return {name: value for name, value in environment.items() if name != WAIVER}


def temporary_folder():
    return tempfile.mkdtemp(prefix="zef-e2e-")


def folder_on_another_device():
    return tempfile.mkdtemp(prefix="zef-e2e-", dir="/dev/shm")


def remove(folder):
    shutil.rmtree(folder, ignore_errors=True)


def alive(pid):
    try:
        with open(f"/proc/{pid}/stat") as stat:
            return stat.read().rpartition(")")[2].split()[0] not in "ZX"
    except OSError:
        return False


def deposit_address(network, account, customer):
    """Follows the manual, and shares no code with the clients. `network` is the ID in hexadecimal."""
    digest = hashlib.sha256(bytes.fromhex(network) + f"Deposit::{account}.{customer}".encode()).digest()
    bits = int.from_bytes(digest[:3], "big") >> 4
    return f"{account}.{customer}-" + "".join("0123456789abcdefghjkmnpqrstvwxyz"[bits >> it & 31] for it in (15, 10, 5, 0))


def checked_key(digits):
    """A public key with its check characters, as in docs/reference/protocol.md."""
    bits = int.from_bytes(hashlib.sha256(b"Key::" + bytes.fromhex(digits)).digest()[:3], "big") >> 4
    return f"{digits}-" + "".join("0123456789abcdefghjkmnpqrstvwxyz"[bits >> shift & 31] for shift in (15, 10, 5, 0))


def wait_until(holds, what):
    end = time.monotonic() + patience
    while not (found := holds()):
        assert time.monotonic() < end, f"this did not happen in {patience} s: {what}"
        time.sleep(0.02)
    return found


class Server:
    """A program in the background whose first line on stdout is JSON and says that it serves."""

    def __init__(self, *arguments, err=None, **options):
        command = [zef, *(str(argument) for argument in arguments)]
        self.own_err = None if err else tempfile.NamedTemporaryFile(prefix="zef-e2e-", suffix=".err")
        self.err_path = err or self.own_err.name
        with open(self.err_path, "ab") as errors:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=errors,
                                            **options)
        self.line = None

    def ready(self):
        """Waits for the line, and gives it."""
        data = b""
        end = time.monotonic() + patience
        while not data.endswith(b"\n"):
            left = end - time.monotonic()
            readable = left > 0 and select.select([self.process.stdout], [], [], left)[0]
            byte = os.read(self.process.stdout.fileno(), 1) if readable else b""
            if not byte:
                self.kill()
                how = f"exited with status {self.process.returncode}" if readable else f"was silent for {patience} s"
                raise AssertionError(f"{self.process.args} {how} at its start: {data!r}; {self.errors()}{self.logs()}")
            data += byte
        self.line = json.loads(data)
        return self.line

    def errors(self):
        with open(self.err_path, errors="replace") as file:
            return file.read()

    def logs(self):
        """The end of each log of a local network's processes."""
        words = self.process.args
        paths = glob.glob(words[words.index("--dir") + 1] + "/validator-*/logs/*.log") if "--dir" in words else []
        return "".join(f"\n{path}:\n{pathlib.Path(path).read_text(errors='replace')[-1000:]}" for path in sorted(paths))

    def ask_to_stop(self, how=signal.SIGTERM):
        self.process.send_signal(how)

    def stop(self, how=signal.SIGTERM):
        """Asks it to end, and gives its exit status."""
        self.ask_to_stop(how)
        try:
            self.process.communicate(timeout=patience)
        except subprocess.TimeoutExpired:
            self.kill()
            raise AssertionError(f"{self.process.args} did not end after signal {how}") from None
        return self.process.returncode

    def kill(self):
        if self.process.poll() is None:
            self.process.kill()
        if not self.process.stdout.closed:
            self.process.communicate()


class Network(Server):
    """`zef net up` in a folder of its own; with gateways only if it is told so."""

    def __init__(self, folder, *arguments, **options):
        self.dir = os.path.join(folder, "net")
        if "--gateway" not in arguments:
            arguments += ("--no-gateway",)
        super().__init__("net", "up", "--dir", self.dir, "--json", *arguments, err=os.path.join(folder, "net.err"),
                         **options)
        if "validators" not in self.ready():
            self.kill()
            raise AssertionError(f"the network did not start: {self.line}; {self.errors()}")

    def pids(self):
        found = []
        for validator in self.line["validators"]:
            found.append(validator["balancer_pid"])
            found += [worker["pid"] for worker in validator["workers"]]
        return found

    def wallet(self, command, *arguments, **options):
        return run("wallet", command, "--dir", self.dir, "--json", *arguments, **options)

    def balance(self, account):
        outcome = self.wallet("show", account)
        assert outcome.status == 0, outcome
        return int(outcome.json["accounts"][0]["balance"])


def end_pack_files(store):
    """Makes the running workers of a local store close their pack files at their next write, and go on with one file per
    slot. An open pack file prevents a read-only remount, and has space allocated ahead that outlasts a full disk."""
    for pack in glob.glob(f"{store}/workers/*/log/~*.pack"):
        os.makedirs(pack.removesuffix(".pack")[:-1], exist_ok=True)  # the group of its slots


def own_mounts():
    """Starts this script again where it may mount, if the machine has such a place."""
    if "ZEF_OWN_MOUNTS" in os.environ:
        return
    unshare = ["unshare", "--mount"] + ([] if os.geteuid() == 0 else ["--user", "--map-root-user"])
    probe = ["sh", "-c", "mount -t tmpfs -o size=1m probe /mnt"]
    if subprocess.run([*unshare, *probe], capture_output=True, check=False).returncode == 0:
        os.environ["ZEF_OWN_MOUNTS"] = "1"
        os.execvp("unshare", [*unshare, sys.executable, "-B", *sys.argv])
