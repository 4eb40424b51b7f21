"""Event streams of the gateway and the shop, read by npm's eventsource, also behind Debian's nginx."""
import json
import os
import queue
import socket
import subprocess
import threading
import unittest
import urllib.request

import jsonschema

from support import Network, Server, done, patience, remove, temporary_folder, wait_until

TOKEN = "0123456789abcdef" * 2
# Defaults, except for paths and the retry rule of docs/integrate/gateway.md.
NGINX_CONFIGURATION = """
daemon off; master_process off; pid {folder}/nginx.pid; events {{}}
http {{
  access_log off;
  client_body_temp_path {folder}/body; proxy_temp_path {folder}/proxy; fastcgi_temp_path {folder}/fastcgi;
  uwsgi_temp_path {folder}/uwsgi; scgi_temp_path {folder}/scgi;
  server {{
    listen 127.0.0.1:{port};
    location ~ /events$ {{ proxy_pass http://{upstream}; error_page 502 504 = @retry; }}
    location @retry {{ default_type text/event-stream; return 200 "retry: 2000\\n\\n"; }}
  }}
}}
"""


class Reader:
    def __init__(self, *arguments):
        script = os.path.join(os.path.dirname(os.path.abspath(__file__)), "event_source.mjs")
        self.process = subprocess.Popen(["node", script, *arguments], stdout=subprocess.PIPE, text=True)
        self.events = queue.Queue()
        self.thread = threading.Thread(target=self.read)
        self.thread.start()

    def read(self):
        with self.process.stdout as lines:
            for line in lines:
                self.events.put(json.loads(line))

    def next(self, kind):
        while True:
            event = self.events.get(timeout=patience)
            assert not event["closed"], "the EventSource has given up"
            if event["type"] == kind:
                return event["data"]

    def kill(self):
        self.process.kill()
        self.process.wait()
        self.thread.join()


def accepts(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class EventStreams(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = temporary_folder()
        cls.addClassCleanup(remove, cls.folder)
        cls.net = Network(cls.folder, "--accounts", "4", "--workers", "1")
        cls.addClassCleanup(cls.net.kill)

    def reserved_port(self):
        """A port that stays bound, so that nothing else gets it; servers share it through SO_REUSEADDR."""
        holder = socket.socket()
        self.addCleanup(holder.close)
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind(("127.0.0.1", 0))
        return holder.getsockname()[1]

    def serve(self, *arguments):
        server = Server(*arguments, "--dir", self.net.dir, err=os.path.join(self.folder, "server.err"))
        self.addCleanup(server.kill)
        server.ready()
        return server

    def read(self, *arguments):
        reader = Reader(*arguments)
        self.addCleanup(reader.kill)
        return reader

    def behind_nginx(self, upstream):
        port = self.reserved_port()
        path = os.path.join(self.folder, f"nginx-{port}.conf")
        with open(path, "w") as file:
            file.write(NGINX_CONFIGURATION.format(folder=self.folder, port=port, upstream=upstream))
        nginx = subprocess.Popen([os.environ["NGINX"], "-c", path, "-e", os.path.join(self.folder, "nginx.err")])
        self.addCleanup(nginx.wait)
        self.addCleanup(nginx.kill)
        wait_until(lambda: accepts(port), "nginx listens")
        return f"http://127.0.0.1:{port}"

    def test_no_credit_is_lost_when_the_gateway_restarts_and_refuses_before_the_first_one(self):
        address = f"127.0.0.1:{self.reserved_port()}"
        gateway = self.serve("gateway", "--listen", address)
        readers = [
            self.read(f"{url}/v1/accounts/1/events") for url in ("http://" + address, self.behind_nginx(address))
        ]
        for reader in readers:
            reader.next("state")
        gateway.kill()
        done("wallet", "transfer", "0", "1:77", "--dir", self.net.dir)
        full = self.serve("gateway", "--listen", address, "--max-event-streams", "0")
        for reader in readers:
            reader.next("open")
            reader.next("error")
        full.kill()
        self.serve("gateway", "--listen", address)
        self.assertEqual([reader.next("credit")["amount"] for reader in readers], [77, 77])

    def test_the_shops_events_pass_nginx_at_once_and_match_its_openapi_document(self):
        tokens = os.path.join(self.folder, "tokens.json")
        with open(tokens, "w", opener=lambda name, flags: os.open(name, flags, 0o600)) as file:
            json.dump([{"name": "shop", "token": TOKEN, "invoices": True, "pay_from": ["2"], "a_day": 9000}], file)
        shop = self.serve("wallet", "serve", "--tokens", tokens, "--metrics", "127.0.0.1:0").line
        with urllib.request.urlopen(shop["url"] + "/v1/openapi.json", timeout=patience) as response:
            document = json.load(response)

        def check(value, path, method, media="application/json"):
            schema = document["paths"][path][method]["responses"]["200"]["content"][media]["schema"]
            jsonschema.validate(value, {**schema, "components": document["components"]})

        def ask(path, body=None):
            headers = {"Authorization": f"Bearer {TOKEN}", "Idempotency-Key": "a"}
            request = urllib.request.Request(shop["url"] + path, body and json.dumps(body).encode(), headers)
            with urllib.request.urlopen(request, timeout=patience) as response:
                check(json.load(response), path, "post" if body else "get")

        reader = self.read(self.behind_nginx(shop["client"]) + "/v1/events", TOKEN)
        reader.next("open")
        ask("/v1/invoices", {"reference": "r", "account": "3", "amount": 9})
        ask("/v1/payments", {"from": "2", "to": "3", "amount": 9, "memo": "r"})
        events = {event["type"]: event for event in [reader.next("message") for _ in range(3)]}
        self.assertEqual(events["payment.received"]["data"]["amount"], "9")
        self.assertEqual(events["payment.sent"]["data"]["transaction"]["amount"], "-9")
        for event in events.values():
            check(event, "/v1/events", "get", "text/event-stream")
        ask("/v1/events")
        ask("/v1/accounts")
        with urllib.request.urlopen(f"http://{shop['metrics']}/metrics", timeout=patience) as response:
            self.assertRegex(response.read().decode(), r"zef_shop_requests_total\{.*\} 6\n")


if __name__ == "__main__":
    unittest.main()
