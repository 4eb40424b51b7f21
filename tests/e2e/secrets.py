"""No secret gets out: planted passphrases, keys and store credentials are in no log, shipped or not, no output, no argument
list and no environment, whatever fails."""
import glob
import http.server
import os
import signal
import subprocess
import threading
import unittest

from support import Network, done, patience, pin, remove, run, temporary_folder, wait_until, zef

passphrase = "planted passphrase correct-horse-battery"
secret_key = "plantedSecretKey/K7MDENG+bPxRfiCYEXAMPLEKEY"
token = "plantedSessionTokenAAAAAAAAAAAAAAAAAAAAAAAA=="


def content(path):
    with open(path, "rb") as file:
        return file.read()


class Refuser(http.server.BaseHTTPRequestHandler):
    """A store that refuses every request and, as real ones do, tells what it was sent."""

    def answer(self):
        self.rfile.read(int(self.headers.get("Content-Length") or 0))
        self.server.asked.append(self.headers.get("X-Amz-Security-Token"))
        body = ("<?xml version=\"1.0\"?><Error><Code>SignatureDoesNotMatch</Code><Message>The signature does not match."
                f"</Message><StringToSign>{self.headers.get('Authorization')}</StringToSign>"
                f"<Token-0>{self.headers.get('X-Amz-Security-Token')}</Token-0></Error>").encode()
        self.send_response(403)
        self.send_header("Content-Type", "application/xml")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    do_GET = do_PUT = do_HEAD = do_POST = do_DELETE = answer

    def log_message(self, *_):
        pass


class Secrets(unittest.TestCase):
    def setUp(self):
        self.folder = temporary_folder()
        self.addCleanup(remove, self.folder)
        self.said = {}  # what was seen, by where
        self.secrets = {"a passphrase": passphrase, "a store's secret key": secret_key, "a session token": token}

    def file(self, name, text):
        path = os.path.join(self.folder, name)
        with open(path, "w", opener=lambda path, flags: os.open(path, flags, 0o600)) as file:
            file.write(text)
        return path

    def run_and_note(self, *arguments, **options):
        outcome = run(*arguments, **options)
        self.said[f"output of zef {' '.join(map(str, arguments[:2]))} ({len(self.said)})"] = outcome.out + outcome.err
        return outcome

    def note_processes(self, network):
        """Argument lists and environments of all that `zef net up` started, and of itself."""
        parent = network.process.pid
        children = content(f"/proc/{parent}/task/{parent}/children").decode().split()
        self.assertGreaterEqual(len(children), 12)  # a balancer, a controller and a worker of each validator
        for pid in [parent, *children]:
            for what in ("cmdline", "environ"):
                self.said[f"{what} of {pid}"] = content(f"/proc/{pid}/{what}").replace(b"\0", b" ").decode()
            limits = content(f"/proc/{pid}/limits").decode().splitlines()
            core = next(line for line in limits if line.startswith("Max core file size"))
            self.assertEqual(core.split()[4:6], ["0", "0"], "a core dump would hold secrets")

    def learn_secrets(self, network):
        self.secrets["the network's passphrase"] = content(os.path.join(network.dir, "passphrase")).decode().strip()
        for path in glob.glob(f"{network.dir}/validator-*/tls/*.key"):
            self.secrets[os.path.relpath(path, network.dir)] = content(path).decode().splitlines()[1]
        phrase = done("wallet", "phrase", "--dir", network.dir).out.split()
        self.secrets["a recovery phrase"] = " ".join(phrase[:6])
        self.assertGreaterEqual(len(phrase), 12)

    def test_nothing_tells_a_planted_secret(self):
        with_network = Network(self.folder, "--workers", "1", "--accounts", "4", "--log-level", "debug")
        self.addCleanup(with_network.kill)
        self.learn_secrets(with_network)
        self.use(with_network)
        self.note_processes(with_network)
        self.kill_a_worker(with_network)
        self.assertEqual(with_network.stop(), 0)
        self.use_a_store_that_refuses()

        shipped = done("logs", "--dir", with_network.dir, "--json")
        self.assertIn('"level":"debug"', shipped.out)
        self.assertIn('"request":', shipped.out)
        self.said["shipped logs"] = shipped.out
        for path in glob.glob(f"{with_network.dir}/validator-*/logs/**", recursive=True):
            if os.path.isfile(path):
                self.said[path] = content(path).decode(errors="replace")
        self.said["stderr of zef net up"] = with_network.errors()

        self.assertGreater(len(self.said), 40)
        for what, secret in self.secrets.items():
            self.assertGreater(len(secret), 15, what)
            for where, text in self.said.items():
                for form in (secret, secret.encode().hex()):
                    self.assertFalse(form in text, f"{what} is in: {where}")

    def use(self, network):
        """Payments that succeed, and all kinds that fail."""
        wrong = self.file("wrong", passphrase + "\n")
        self.assertEqual(self.run_and_note("wallet", "transfer", 0, 1, 5, "--dir", network.dir, "--json").status, 0)
        self.assertNotEqual(self.run_and_note("wallet", "transfer", 0, 1, 10**15, "--dir", network.dir).status, 0)
        self.assertEqual(self.run_and_note("wallet", "transfer", 0, 1, 5, "--dir", network.dir, "--passphrase-file",
                                           wrong).status, 4)
        key = os.path.join(self.folder, "my.key")
        self.assertEqual(self.run_and_note("keys", "create", key, "--passphrase-file", wrong).status, 0)
        other = self.file("other", "another one, " + passphrase[::-1] + "\n")
        self.secrets["another passphrase"] = passphrase[::-1]
        self.run_and_note("keys", "show", key, "--passphrase-file", other)
        validator = os.path.join(network.dir, "validator-0")
        store = "file://" + os.path.join(validator, "store")
        self.assertEqual(self.run_and_note(
            "worker", "--name", "w0", "--genesis", os.path.join(network.dir, "genesis.json"), "--key", key,
            "--passphrase-file", other, "--tls", os.path.join(validator, "tls"), "--store", store, *pin(store),
            "--log-level", "debug").status, 4)

    def kill_a_worker(self, network):
        pid = network.line["validators"][0]["workers"][0]["pid"]
        os.kill(pid, signal.SIGKILL)
        done("net", "wait", "--dir", network.dir)

        def tells_of_both():
            lines = done("logs", "--dir", network.dir, "--validator", 0, "--name", "w0", "--grep", "w0 serves").out
            return lines.count("\n") == 2
        wait_until(tells_of_both, "the logs show the worker that was killed and its heir")

    def use_a_store_that_refuses(self):
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Refuser)
        server.asked = []
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        credentials = self.file("credentials", "[default]\naws_access_key_id = AKIAPLANTED\n"
                                f"aws_secret_access_key = {secret_key}\naws_session_token = {token}\n")
        url = f"s3://bucket/zef?endpoint=http://127.0.0.1:{server.server_port}&region=us-east-1"
        environment = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
        environment |= {"AWS_SHARED_CREDENTIALS_FILE": credentials, "AWS_CONFIG_FILE": os.devnull,
                        "AWS_EC2_METADATA_DISABLED": "true"}
        for format in ("text", "json"):
            told = self.file(f"refused-{format}", "")
            with open(told, "w") as log:
                process = subprocess.Popen([zef, "balancer", "--store", url, "--log-level", "debug", "--log-format", format],
                                           stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=log, text=True,
                                           env=environment)
            self.addCleanup(process.kill)
            wait_until(lambda: b"the secret key is wrong" in content(told), "the log says what the store refuses")
            for what in ("cmdline", "environ"):
                self.said[f"{what} of the balancer, {format}"] = content(f"/proc/{process.pid}/{what}").decode()
            process.terminate()
            out, _ = process.communicate(timeout=patience)
            self.said[f"balancer whose store refuses, {format}"] = out + content(told).decode()
        self.assertIn(token, server.asked, "the planted credentials are used")


if __name__ == "__main__":
    unittest.main()
