"""A directory and an S3 stand-in with one interface, through which an event breaks a store, anchor or public bucket."""
import os
import shutil
import subprocess
import threading
import unittest

from machine import wait_for
from memory_bucket import Bucket, error
from support import end_pack_files, remove


class Directory:
    def __init__(self, path, lockable):
        """Only a `lockable` directory can refuse writes. Where the machine allows, it is a file system of its own."""
        self.path = path
        self.url = f"file://{path}"
        self.mounted = lockable and "ZEF_OWN_MOUNTS" in os.environ
        path.mkdir(parents=True)
        if self.mounted:
            subprocess.run(["mount", "-t", "tmpfs", "-o", "size=128m", "zef-e2e", path], check=True)
        elif lockable and os.geteuid() == 0:
            raise unittest.SkipTest("this machine lets root mount nothing, and root ignores file modes")
        self.lockable = lockable

    def part(self, name):
        return f"{self.url}/{name}"

    def keys(self, prefix):
        return sorted(str(it.relative_to(self.path)) for it in (self.path / prefix).rglob("*") if it.is_file())

    def read(self, key):
        return (self.path / key).read_bytes() if (self.path / key).exists() else None

    def write(self, key, content):
        """None deletes the object."""
        if content is None:
            (self.path / key).unlink(missing_ok=True)
        else:
            (self.path / key).write_bytes(content)

    def backup(self):
        return shutil.copytree(self.path, self.path.with_suffix(".backup"))

    def restore(self, backup):
        remove(self.path)
        backup.rename(self.path)

    def refuse_writes(self, refuse=True, cause_write=lambda: None):
        """A store needs `cause_write`, which makes some worker write."""

        def remount():  # which fails while a file is open for writing
            end_pack_files(self.path)
            command = ["mount", "-o", "remount,ro" if refuse else "remount,rw", self.path]
            if subprocess.run(command, capture_output=True).returncode == 0:
                return True
            cause_write()
            return False

        end_pack_files(self.path)
        if self.mounted:
            wait_for(remount, "the remount", 30)
        else:
            subprocess.run(["chmod", "-R", "a-w" if refuse else "u+w", self.path], check=True)

    def close(self):
        if self.mounted:
            subprocess.run(["umount", "--lazy", self.path], check=True)
        elif self.lockable:
            self.refuse_writes(False)


class FaultyBucket(Bucket):
    def __init__(self, public=False):
        self.read_only = False
        self.deletes = True
        self.is_routed = True  # by a proxy in front of it
        self.archived = None  # the prefix of the keys that a lifecycle rule has moved to an archive's storage class
        self.responsive = threading.Event()
        self.responsive.set()
        super().__init__(public)

    def read(self, key):
        return self.objects.get(key)

    def refuse_writes(self, refuse=True, cause_write=None):
        self.read_only = refuse

    def serve(self, method, url, headers, body):
        self.responsive.wait()
        if not self.is_routed:
            return 404, b"404 page not found\n", ""
        return super().serve(method, url, headers, body)

    def respond(self, method, url, headers, body):
        if (self.read_only and method in ("PUT", "DELETE")) or (method == "DELETE" and not self.deletes):
            return error(403, "AccessDenied")
        response = super().respond(method, url, headers, body)
        if self.archived and method == "GET" and f"/v/{self.archived}" in url.path and response[0] in (200, 206):
            return error(403, "InvalidObjectState")
        return response

    def close(self):
        self.responsive.set()
        super().close()
