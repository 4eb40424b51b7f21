"""Runs the manual's commands as a reader's shell would, in a temporary directory and on free loopback ports."""

import contextlib
import os
import re
import signal
import subprocess
import tempfile

from ports import free_port
from support import alive, folder_on_another_device, patience, remove, temporary_folder, wait_until, without_waiver, zef

LOOPBACK = re.compile(r"\b(?:127\.0\.0\.1|0\.0\.0\.0|localhost):([1-9]\d*)")
# Commands that would leave the temporary directory or this machine.
OTHER_DISK = "/mnt/other-disk"  # pages keep anchors there, and the test has a directory on another device in its place
OUTSIDE = re.compile(
    r"\b(s3|azure|gcs|awskms|gcpkms)://|\b(https?|tls)://(?!127\.0\.0\.1:)|\.example\b|\bexample\.(com|org|net)\b"
    r"|\b(?!127\.0\.0\.1:)\d+\.\d+\.\d+\.\d+:\d|(?<![\w.$}/-])(file://)?/(etc|var|usr)/"
    r"|(^|[|;&(] *)(sudo|runuser|systemctl|journalctl|kubectl|docker|apt|apt-get|make|pkill|killall)\b",
    re.M,
)


class Background:
    """A command in a terminal of its own."""

    def __init__(self, command, directory, environment):
        self.command = command
        self.out, self.err = (tempfile.NamedTemporaryFile("a+b") for _ in range(2))
        self.process = subprocess.Popen(
            ["bash", "-c", "exec " + command],
            cwd=directory,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=self.out,
            stderr=self.err,
        )

    def output(self):
        return contents(self.out)

    def wait_for(self, pattern):
        wait_until(lambda: re.search(pattern, self.output()) or self.process.poll() is not None, self.command)
        assert re.search(pattern, self.output()), f"exited before it was ready:\n{self.output()}{contents(self.err)}"

    def stop(self):
        """Presses Ctrl-C. The command must exit with 0 and leave none of the processes that it listed."""
        self.process.send_signal(signal.SIGINT)
        status = self.process.wait(patience)
        assert status == 0, f"{self.command}: status {status} after Ctrl-C\n{contents(self.err)[-3000:]}"
        left = [pid for pid in re.findall(r"\(pid (\d+)\)", self.output()) if alive(int(pid))]
        assert not left, f"{self.command} left the processes {left}"

    def kill(self):
        self.process.kill()
        self.process.wait()
        self.out.close()
        self.err.close()


def contents(file):
    return os.pread(file.fileno(), os.fstat(file.fileno()).st_size, 0).decode(errors="replace")


class Shell:
    def __init__(self):
        self.root = os.path.realpath(temporary_folder())
        self.home = self.directory = os.path.join(self.root, "home")
        programs = os.path.join(self.root, "bin")
        os.mkdir(self.home)
        os.mkdir(programs)
        os.symlink(os.path.abspath(zef), os.path.join(programs, "zef"))
        self.environment = without_waiver() | {"PATH": programs + os.pathsep + os.environ["PATH"], "HOME": self.home}
        self.environment["no_proxy"] = "127.0.0.1"
        self.other_disk = folder_on_another_device()
        self.ports = {}
        self.background = []

    def close(self):
        for command in self.background:
            command.kill()
        remove(self.root)
        remove(self.other_disk)

    @contextlib.contextmanager
    def scope(self):
        """Undoes what a page adds to a shared fixture: variables, background commands and top-level files."""
        environment, background, files = self.environment, list(self.background), set(os.listdir(self.home))
        try:
            yield
        finally:
            self.environment, self.directory = environment, self.home
            for command in [command for command in self.background if command not in background]:
                self.background.remove(command)
                command.kill()
            for name in set(os.listdir(self.home)) - files:
                path = os.path.join(self.home, name)
                (remove if os.path.isdir(path) else os.remove)(path)

    def with_real_ports(self, text):
        def real(address):
            if address.group(1) not in self.ports:
                self.ports[address.group(1)] = free_port()
            return f"127.0.0.1:{self.ports[address.group(1)]}"

        return LOOPBACK.sub(real, text)

    def as_documented(self, output):
        """The lines of `output`, with the ports and the directory that a reader would see."""
        for documented, real in self.ports.items():
            output = output.replace(f"127.0.0.1:{real}", f"127.0.0.1:{documented}")
        output = re.sub(r"^.*, seconds elapsed: \d+\n", "", output, flags=re.M)  # progress, on a slow machine
        return [line.rstrip() for line in output.replace(self.home, "~").rstrip().splitlines()]

    def _prepared(self, command):
        command = self.with_real_ports(command)
        outside = OUTSIDE.search(command.replace(OTHER_DISK, ""))
        assert not outside, f"'{outside.group()}' reaches outside the test: mark the block with 'skip REASON'"
        return command.replace(OTHER_DISK, self.other_disk)

    def write(self, name, text):
        with open(os.path.join(self.directory, name), "w") as file:
            file.write(self.with_real_ports(text))

    def run(self, command):
        """Returns the exit status and the output. Variables and the working directory carry over."""
        state = os.path.join(self.root, "environment")
        script = f"set -a -u -o pipefail; trap 'env -0 >{state}' EXIT\n{self._prepared(command)}"
        with tempfile.TemporaryFile("a+b") as output:
            process = subprocess.Popen(
                ["bash", "-c", script],
                cwd=self.directory,
                env=self.environment,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                start_new_session=True,
            )
            try:
                status = process.wait(patience)
            except subprocess.TimeoutExpired:
                raise AssertionError(f"still running after {patience} s:\n{contents(output)[-3000:]}") from None
            finally:
                if process.poll() is None:
                    os.killpg(process.pid, signal.SIGKILL)
                    process.wait()
            with open(state) as file:
                self.environment = dict(entry.split("=", 1) for entry in file.read().split("\0") if entry)
            self.directory = self.environment["PWD"]
            return status, contents(output)

    def start(self, command, ready):
        """Starts a background command, and returns its stdout once that matches the pattern `ready`."""
        started = Background(self._prepared(command), self.directory, self.environment)
        self.background.append(started)
        self.environment = {**self.environment, "LAST_STDOUT": started.out.name, "LAST_STDERR": started.err.name}
        started.wait_for(ready)
        return started.output()

    def stop(self, text=""):
        """Stops the background commands that contain `text`, the newest first."""
        chosen = [command for command in reversed(self.background) if text in command.command]
        assert chosen, f"no background command contains '{text}'"
        for command in chosen:
            command.stop()
            self.background.remove(command)
            command.kill()
