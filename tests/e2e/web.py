"""The web UI's network and operator pages in Chromium (web.mjs), and `zef net up --live`."""

import glob
import json
import os
import shutil
import signal
import socket
import subprocess
import unittest
import urllib.request

from support import Network, Server, alive, done, remove, run, temporary_folder, wait_until

SOURCE = os.environ["ZEF_SOURCE"]
# Like many proxies, this one serves /zef without redirecting to /zef/. Nothing is served outside the sub-paths.
NGINX_CONFIGURATION = """
daemon off; master_process off; pid {folder}/nginx.pid; events {{}}
http {{
  access_log off;
  client_body_temp_path {folder}/body; proxy_temp_path {folder}/proxy; fastcgi_temp_path {folder}/fastcgi;
  uwsgi_temp_path {folder}/uwsgi; scgi_temp_path {folder}/scgi;
  server {{
    listen 127.0.0.1:{port}{tls};
    location / {{ return 404; }}
    location = /apps/zef {{ proxy_pass {page}/; }}
    location /apps/zef/ {{ proxy_pass {page}/; }}
    {services}
  }}
}}
"""


class WebTest(unittest.TestCase):
    def setUp(self):
        self.folder = temporary_folder()
        self.addCleanup(remove, self.folder)

    def network(self, *flags):
        net = Network(self.folder, "--accounts", "4", *flags)
        self.addCleanup(net.kill)
        return net

    def node(self, *arguments, **environment):
        outcome = subprocess.run(
            ["node", *arguments], capture_output=True, text=True, timeout=500, env={**os.environ, **environment}
        )
        self.assertEqual(outcome.returncode, 0, outcome.stdout + outcome.stderr)
        self.assertNotRegex(outcome.stdout, r"(?m)^.* # (SKIP|TODO)\b")

    def browse(self, net, *flows, **environment):
        chromium = shutil.which("chromium")
        self.assertTrue(chromium, "chromium is missing; run scripts/setup test")
        script = os.path.join(SOURCE, "tests", "e2e", "web.mjs")
        self.node(script, *flows, ZEF_NETWORK=json.dumps(net.line), CHROMIUM=chromium, **environment)

    def example_shop(self, net, **settings):
        """Starts examples/shop, whose staff token is "staff", and returns its URL."""
        command = ["node", os.path.join(SOURCE, "examples", "shop", "shop.mjs"), net.dir]
        environment = {**os.environ, "PORT": "0", "STAFF_TOKEN": "staff", **settings}
        shop = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, text=True, env=environment))
        self.addCleanup(shop.terminate)
        return shop.stdout.readline().split()[-1]

    def tls_settings(self, host):
        """The rest of nginx's `listen` directive, with a self-signed certificate."""
        key, certificate = os.path.join(self.folder, "nginx.key"), os.path.join(self.folder, "nginx.crt")
        names = ("-subj", f"/CN={host}", "-addext", f"subjectAltName=DNS:{host}")
        command = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", key, "-out", certificate]
        subprocess.run([*command, *names], check=True, capture_output=True)
        return f" ssl http2; ssl_certificate {certificate}; ssl_certificate_key {key}"

    def behind_nginx(self, net, https_host=None):
        """Serves the web UI and all its services below sub-paths of one host, and returns that host's URL."""
        holder = socket.socket()  # stays bound, so that nothing else gets the port
        self.addCleanup(holder.close)
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind(("127.0.0.1", 0))
        port = holder.getsockname()[1]
        proxy = f"https://{https_host}:{port}" if https_host else f"http://127.0.0.1:{port}"
        validators = net.line["validators"]
        services = {it["name"]: it["gateway"] for it in validators}
        if "faucet" in net.line:
            services["faucet"] = net.line["faucet"]
        page = Server(
            *("gateway", "--dir", net.dir, "--listen", "127.0.0.1:0", "--genesis", net.line["genesis"]),
            *("--controller", "http://" + validators[0]["controller_metrics"]),
            *("--operator-token-file", net.line["operator_token_file"]),
            *("--gateways", *(f"{proxy}/{it['name']}" for it in validators)),
            *(("--faucet", f"{proxy}/faucet") if "faucet" in services else ()),
            err=os.path.join(self.folder, "gateway.err"),
        )
        self.addCleanup(page.kill)
        locations = "\n".join(f"location /{name}/ {{ proxy_pass {url}/; }}" for name, url in services.items())
        path = os.path.join(self.folder, "nginx.conf")
        with open(path, "w") as file:
            settings = {"folder": self.folder, "port": port, "page": page.ready()["gateway"], "services": locations}
            file.write(NGINX_CONFIGURATION.format(tls=self.tls_settings(https_host) if https_host else "", **settings))
        command = [os.environ["NGINX"], "-c", path, "-e", os.path.join(self.folder, "nginx.err")]
        nginx = subprocess.Popen(command, env={})  # nginx gives the variable NGINX a meaning of its own
        self.addCleanup(nginx.wait)
        self.addCleanup(nginx.kill)
        wait_until(lambda: os.path.exists(os.path.join(self.folder, "nginx.pid")), "nginx listens")
        return proxy


class Pages(WebTest):
    def test_pure_modules(self):
        self.node("--test", *glob.glob(os.path.join(SOURCE, "tests", "web", "*.test.mjs")))

    def test_explorer_pages_and_a_proxy(self):
        net = self.network("--workers", "1", "--gateway", "--currency", "DEMO:6")
        done("wallet", "transfer", "0", "1", "1000", "--memo", "<b>rent</b>", "--dir", net.dir)
        self.browse(net, "searches", "worksBelowSubPath", ZEF_PROXY=self.behind_nginx(net))


class Faults(WebTest):
    def test_pages_report_lying_validators_and_alarms(self):
        self.browse(self.network("--workers", "1", "--gateway"), "survivesFaultyValidators", "operates")

    def test_the_operator_sees_validators_stop_and_fees_in_the_currency(self):
        self.browse(self.network("--workers", "1", "--gateway", "--currency", "DEMO:6"), "watchesValidatorsStop")

    def test_the_explorer_pages_through_a_long_history(self):
        net = self.network("--workers", "1", "--gateway")
        self.browse(net, "pagesThroughAHistory", ZEF_PHRASE=net.wallet("phrase").json["phrase"])


class Live(WebTest):
    def test_pages_follow_traffic_moves_failovers_and_epochs(self):
        net = self.network("--workers", "2", "--gateway", "--live", "--garbage-grace-s", "1", "--currency", "DEMO:6")
        self.browse(net, "followsLiveNetwork")

    def test_faucet_and_traffic_use_only_the_last_account_and_resume(self):
        def operations(net):
            with urllib.request.urlopen(net.line["gateway"] + "/v1/accounts/3/1") as response:
                return int(json.load(response)["state"]["next"])

        def challenge(url):
            try:
                with urllib.request.urlopen(url + "/v1/challenge") as response:
                    return json.load(response)
            except OSError:
                return None

        def faucet_pid(net):
            with open(f"/proc/{net.process.pid}/task/{net.process.pid}/children") as children:
                for pid in children.read().split():
                    with open(f"/proc/{pid}/cmdline") as words:
                        if words.read().split("\0")[1] == "faucet":
                            return int(pid)

        flags = ("--validators", "1", "--workers", "1", "--gateway")
        net = self.network(*flags, "--live")
        record = os.path.join(net.dir, "faucet.url")
        with open(record) as file:
            self.assertEqual(file.read(), net.line["faucet"] + "\n")
        self.assertEqual(challenge(net.line["faucet"])["gives"], "1000000")
        wait_until(lambda: operations(net) > 1, "background traffic")
        self.assertEqual([net.balance(account) for account in "012"], [10**9] * 3)
        sponsor = net.balance("3")

        pid = faucet_pid(net)
        os.kill(pid, signal.SIGKILL)
        wait_until(lambda: not alive(pid) and challenge(net.line["faucet"]), "the faucet restarts")
        self.assertEqual(net.stop(), 0)

        net = self.network(*flags, "--traffic", "20")
        self.assertFalse("faucet" in net.line or os.path.exists(record))
        before = operations(net)
        wait_until(lambda: operations(net) > before + 1, "background traffic resumes")
        self.assertEqual(net.balance("3"), sponsor)

    def test_rejects_a_balance_that_cannot_fund_it(self):
        directory = os.path.join(self.folder, "net")
        outcome = run("net", "up", "--dir", directory, "--balance", "1000", "--live")
        self.assertEqual(outcome.status, 2, outcome)
        self.assertIn("--balance is at least 1,000,000", outcome.err)
        self.assertFalse(os.path.exists(directory))


if __name__ == "__main__":
    unittest.main()
