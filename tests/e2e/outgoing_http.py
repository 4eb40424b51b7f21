"""Every client of an outside server honours the environment's proxy and CAs, and never prints the proxy's password."""

import base64
import contextlib
import functools
import http.server
import json
import queue
import re
import select
import shutil
import socket
import socketserver
import ssl
import subprocess
import threading
import unittest
import urllib.parse
from pathlib import Path

from day_two import WALLET, Operators, config
from monitored import write_private
from support import done, patience, run

NETWORK = ("--genesis", "genesis.json", "--network", "network.json")
PASSWORD = "Summer#27/a@b%41"
IN_URL = urllib.parse.quote(PASSWORD, safe="")


def proxied(address):
    """The same port of this machine, under a name that is not exempt from proxies as loopback is."""
    return address.replace("127.0.0.1", "0.0.0.0")


class Tunnel(socketserver.BaseRequestHandler):
    """A proxy that needs a password, and leads every CONNECT to its server's `target`."""

    def handle(self):
        request = self.request.recv(4096)
        assert request.startswith(b"CONNECT ")
        given = re.search(rb"Proxy-Authorization: Basic (\S+)", request)
        if not given or base64.b64decode(given[1]).decode() != f"ann:{PASSWORD}":
            return self.request.sendall(b"HTTP/1.1 407 Authentication required\r\nContent-Length: 0\r\n\r\n")
        with socket.create_connection(self.server.target) as target, contextlib.suppress(ConnectionError):
            self.request.sendall(b"HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\n\r\n")
            other = {self.request: target, target: self.request}
            while data := (source := select.select(other, [], [])[0][0]).recv(65536):
                other[source].sendall(data)


class Site(http.server.SimpleHTTPRequestHandler):
    """Serves files, and reports the path of every request."""

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_):
        self.server.paths.put(self.path)


class Proxy(Operators):
    def setUp(self):
        super().setUp()
        self.found_all("alpha")
        issue = "openssl req -x509 -newkey ed25519 -nodes -keyout web.key -out web.pem -subj /CN=web"
        subprocess.run(
            [*issue.split(), "-addext", "subjectAltName=IP:0.0.0.0,IP:127.0.0.1"], check=True, capture_output=True
        )
        self.proxy = self.run_server(socketserver.ThreadingTCPServer(("127.0.0.1", 0), Tunnel))
        self.hidden = f"https://{proxied(self.new_address())}"  # only the proxy reaches it

    def run_server(self, server):
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server

    def environment(self, password=IN_URL):
        return {
            "HTTPS_PROXY": f"http://ann:{password}@127.0.0.1:{self.proxy.server_address[1]}",
            "SSL_CERT_FILE": "web.pem",
        }

    def hide_site(self):
        site = http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(Site, directory="public"))
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain("web.pem", "web.key")
        site.socket, site.paths = context.wrap_socket(site.socket, server_side=True), queue.Queue()
        self.proxy.target = site.server_address
        return self.run_server(site)

    def test_wallets_and_status_use_the_proxy_unless_the_validator_is_exempt(self):
        ready = self.start("alpha", "--https", "--certificate", "web.pem", "--certificate-key", "web.key").line
        self.proxy.target = ("127.0.0.1", int(ready["gateway"].rpartition(":")[2]))
        network, closed = Path("network.json").read_text(), self.new_address()

        def pay(address, environment):
            Path("network.json").write_text(network.replace(ready["client"], address))
            self.pay(env=environment)

        pay(self.hidden, self.environment())
        status = done(
            "status",
            "--json",
            "--accept-rollback-risk",
            "--store",
            f"file://{self.root}/alpha/store",
            "--url",
            self.hidden,
            env=self.environment(),
        )
        self.assertEqual(status.json["state"], "serves")
        broken = self.environment() | {"HTTPS_PROXY": f"http://{closed}"}
        pay(proxied(ready["gateway"]), broken | {"NO_PROXY": "0.0.0.0"})
        pay(ready["gateway"], broken)
        with self.assertRaisesRegex(AssertionError, f"port {closed.rpartition(':')[2]}"):
            pay(proxied(ready["gateway"]), broken)

    def test_an_audit_uses_the_proxy_and_its_errors_give_usable_advice(self):
        done("store", "publish", f"file://{self.root}/public", *config("alpha"))
        server = self.start("alpha")
        self.pay()
        server.stop()
        self.hide_site()
        audit = ("audit", self.hidden, "--genesis", "genesis.json", "--offline")
        done(*audit, env=self.environment())
        untrusted = run(*audit, env=self.environment() | {"SSL_CERT_FILE": "alpha/tls/ca.pem"})
        self.assertNotEqual(untrusted.status, 0)
        self.assertIn("SSL_CERT_FILE", untrusted.out + untrusted.err)
        self.assertNotIn("ca=", untrusted.out + untrusted.err)

    def test_the_faucets_client_uses_the_proxy_and_never_prints_its_password(self):
        self.start("alpha")
        site = self.hide_site()
        ask = ("wallet", "faucet", "--url", self.hidden, 0, *WALLET, *NETWORK)
        for proxy, cause in [
            (self.environment("Winter26")["HTTPS_PROXY"], "407"),
            (self.environment("Winter#26")["HTTPS_PROXY"], "percent-encode"),
            (self.environment("Winter@26")["HTTPS_PROXY"], "percent-encode"),
            (self.environment("Winter26")["HTTPS_PROXY"].replace("http:", "htp:"), "http://USER"),
        ]:
            refused = run(*ask, env=self.environment() | {"HTTPS_PROXY": proxy})
            self.assertIn(cause, refused.err)
            self.assertNotIn("Winter", refused.out + refused.err)
        run(*ask, env=self.environment())
        self.assertEqual(site.paths.get_nowait(), "/v1/challenge")

    def pay_a_shop(self, webhook, environment, *flags):
        self.start("alpha")
        write_private("tokens.json", json.dumps([{"name": "shop", "token": "t" * 32}]))
        write_private("webhook.secret", "whsec_" + base64.b64encode(bytes(32)).decode())
        shutil.copy("wallet.sqlite", "shop.sqlite")
        shop = ("--wallet", "shop.sqlite", *WALLET[2:], *NETWORK)
        hook = ("--webhook", webhook, "--webhook-secret-file", "webhook.secret")
        self.serve(
            "wallet",
            "serve",
            *shop,
            "--listen",
            "127.0.0.1:0",
            "--tokens",
            "tokens.json",
            *hook,
            *flags,
            env=environment,
        )
        self.pay()

    def test_webhooks_use_the_proxy(self):
        site = self.hide_site()
        self.pay_a_shop(f"{self.hidden}/hook", self.environment())
        self.assertEqual(site.paths.get(timeout=patience), "/hook")

    def test_webhooks_over_plain_http_go_directly(self):
        site = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Site)
        site.paths = queue.Queue()
        self.run_server(site)
        receiver = proxied(f"http://127.0.0.1:{site.server_address[1]}/hook")
        self.pay_a_shop(receiver, {"http_proxy": self.environment()["HTTPS_PROXY"]}, "--private-network")
        self.assertEqual(site.paths.get(timeout=patience), "/hook")


if __name__ == "__main__":
    unittest.main(verbosity=2)
