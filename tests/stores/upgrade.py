"""Upgrades a stored network in Ceph's gateway. One validator's upgrade is killed after each of its writes.

Run by ./run, with the environment of scripts/object-stores."""
import json
import os
import pathlib
import select
import socket
import socketserver
import subprocess
import threading
import unittest
import urllib.parse

from compat import Upgraded
from public_buckets import below
from support import done, patience, zef


class Relay(socketserver.BaseRequestHandler):
    """Forwards a connection to the gateway, and reports each response to a PUT before the client gets it."""

    def handle(self):
        with socket.create_connection(self.server.gateway) as gateway:
            writing = False
            try:
                while data := (source := select.select([self.request, gateway], [], [])[0][0]).recv(65536):
                    if source is self.request:
                        writing |= data.startswith(b"PUT ")
                    elif writing and not data.startswith(b"HTTP/1.1 100"):
                        writing = False
                        self.server.on_write()
                    (gateway if source is self.request else self.request).sendall(data)
            except ConnectionError:
                pass  # the client was killed


class UpgradeInBucket(Upgraded):
    def upload(self, directory, url):
        """The store of format 1 has each object at its key's path."""
        location = urllib.parse.urlsplit(url)
        base = urllib.parse.parse_qs(location.query)["endpoint"][0] + f"/{location.netloc}{location.path}"
        keys = [str(path.relative_to(directory)) for path in directory.rglob("*") if path.is_file()]
        uploads = [word for key in keys if "~" not in key for word in ("-T", key, f"{base}/{key}")]
        credentials = "user = {AWS_ACCESS_KEY_ID}:{AWS_SECRET_ACCESS_KEY}".format(**os.environ)
        subprocess.run(
            ["curl", "--silent", "--show-error", "--fail", "--fail-early", "--noproxy", "*", "--config", "-"]
            + ["--aws-sigv4", "aws:amz:us-east-1:s3", "--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD", *uploads],
            input=credentials.encode(),
            cwd=directory,
            check=True,
        )

    def upgrade_through_kills(self, url):
        """Returns the number of kills."""
        endpoint = urllib.parse.urlsplit(urllib.parse.parse_qs(urllib.parse.urlsplit(url).query)["endpoint"][0])
        relay = self.enterContext(socketserver.ThreadingTCPServer(("127.0.0.1", 0), Relay))
        relay.gateway = (endpoint.hostname, endpoint.port)
        threading.Thread(target=relay.serve_forever, daemon=True).start()
        self.addCleanup(relay.shutdown)
        relayed = url.replace(endpoint.netloc, f"127.0.0.1:{relay.server_address[1]}")
        for kills in range(1000):
            survivable = threading.Semaphore(kills)
            process = subprocess.Popen([zef, "store", "upgrade", "--store", relayed], stderr=subprocess.PIPE)
            relay.on_write = lambda: survivable.acquire(blocking=False) or process.kill()
            errors = process.communicate(timeout=patience)[1]
            if process.returncode >= 0:
                self.assertEqual(process.returncode, 0, errors)
                return kills
        self.fail("the upgrade makes no progress")

    def test_a_kill_after_every_write_loses_nothing(self):
        self.unpack(1, "archived")
        bucket = below(os.environ["ZEF_RGW_STORES"].split()[0], os.path.basename(self.folder))
        stores = [below(bucket, f"validator-{index}") for index in range(4)]
        for index, store in enumerate(stores):
            self.upload(pathlib.Path(self.dir, f"validator-{index}", "store"), store)
        settings = pathlib.Path(self.file("net.json"))
        settings.write_text(json.dumps(json.loads(settings.read_text()) | {"store": bucket}))
        kills = self.upgrade_through_kills(stores[0])
        print(f"the upgrade was killed {kills} times")
        self.assertGreater(kills, 20)
        for store in stores[1:]:
            done("store", "upgrade", "--store", store)
        self.move_to_free_ports()  # again, because the upgrade takes minutes
        self.assert_whole(self.serve(*self.flags))
        self.pay()


if __name__ == "__main__":
    unittest.main()
