"""Drives Debian's Firefox and WebKitGTK, which Playwright cannot, because it needs its own builds of them.

Both take the commands of W3C WebDriver: Firefox through its Marionette socket, and WebKit through WebKitWebDriver."""

import contextlib
import glob
import json
import os
import signal
import socket
import subprocess
import time
import urllib.error
import urllib.request

from ports import free_port
from support import wait_until

ELEMENT = "element-6066-11e4-a52e-4f735466cecf"
POLL_SECONDS = 0.2
FIND = """
const [selector, words] = arguments;
const isShown = (it) => it.getClientRects().length > 0 && !it.disabled;
const nameOf = (it) => `${it.getAttribute("aria-label")} ${it.labels?.[0]?.textContent} ${it.textContent}`;
return [...document.querySelectorAll(selector)].find((it) => isShown(it) && nameOf(it).includes(words)) ?? null;
"""


class CommandFailed(Exception):
    pass


class Browser:
    """What a user does. A subclass implements `command`, with each command's Marionette name and WebDriver path."""

    version = ""

    def start(self, command, folder, **environment):
        with open(os.path.join(folder, "browser.log"), "ab") as log:
            options = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log, "start_new_session": True}
            self.process = subprocess.Popen(command, env={**os.environ, "HOME": folder, **environment}, **options)

    def close(self):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()

    def command(self, name, path, **parameters):
        raise NotImplementedError

    def visit(self, url):
        self.command("Navigate", "url", url=url)

    def reload(self):
        self.command("Refresh", "refresh")

    def evaluate(self, script, *arguments):
        return self.command("ExecuteScript", "execute/sync", script=script, args=arguments)

    def with_element(self, selector, words, action):
        """Waits for a visible element with these words. Retries if the page redraws it before the action."""
        errors = []

        def attempt():
            try:
                if element := self.evaluate(FIND, selector, words):
                    return [action(element)]
            except CommandFailed as error:
                errors.append(error)
            return time.sleep(POLL_SECONDS)

        try:
            return wait_until(attempt, f"{selector} shows '{words}'")[0]
        except AssertionError as error:
            page = self.evaluate("return location.href + '\\n' + document.body.innerText")
            raise AssertionError(f"{error}; {errors[-1:]}; the page is {page}") from None

    def text(self, selector, words=""):
        return self.with_element(selector, words, lambda it: self.evaluate("return arguments[0].textContent", it))

    def press(self, words):
        def click(element):
            self.command("ElementClick", f"element/{element[ELEMENT]}/click", id=element[ELEMENT])

        self.with_element("button, a", words, click)

    def fill(self, label, text):
        def type_in(element):
            self.command("ElementClear", f"element/{element[ELEMENT]}/clear", id=element[ELEMENT])
            self.command("ElementSendKeys", f"element/{element[ELEMENT]}/value", id=element[ELEMENT], text=text)

        self.with_element("input, textarea", label, type_in)


def connection_to(port):
    with contextlib.suppress(ConnectionRefusedError):
        return socket.create_connection(("127.0.0.1", port))


class Firefox(Browser):
    """`host` is a name that leads to this machine, and whose certificate nobody has signed."""

    def __init__(self, folder, host="localhost"):
        port = free_port()
        self.no_proxy = socket.socket()  # never listens, so Firefox's own services reach nothing
        self.no_proxy.bind(("127.0.0.1", 0))
        preferences = {"marionette.port": port, "network.dns.localDomains": host, "network.proxy.type": 1}
        preferences |= {"network.proxy.no_proxies_on": host, "network.proxy.failover_direct": False}
        preferences |= {"network.proxy.allow_bypass": False}
        for scheme in ("http", "ssl"):
            preferences[f"network.proxy.{scheme}"] = "127.0.0.1"
            preferences[f"network.proxy.{scheme}_port"] = self.no_proxy.getsockname()[1]
        profile = os.path.join(folder, "profile")
        os.mkdir(profile)
        with open(os.path.join(profile, "user.js"), "w") as file:
            file.writelines(f'user_pref("{name}", {json.dumps(value)});\n' for name, value in preferences.items())
        self.start(["firefox-esr", "--headless", "--marionette", "--no-remote", "--profile", profile], folder)
        self.port, self.stream = port, None

    def connect(self):
        with wait_until(lambda: connection_to(self.port), "Firefox listens") as connection:
            self.stream = connection.makefile("rwb")
        self.receive()
        self.version = self.command("NewSession", "", acceptInsecureCerts=True)["capabilities"]["browserVersion"]

    def receive(self):
        length = b""
        while (byte := self.stream.read(1)) != b":":
            assert byte, "Firefox has closed the connection"
            length += byte
        return json.loads(self.stream.read(int(length)))

    def command(self, name, path, **parameters):
        message = json.dumps([0, 1, f"WebDriver:{name}", parameters]).encode()
        self.stream.write(b"%d:%s" % (len(message), message))
        self.stream.flush()
        _, _, error, result = self.receive()
        if error:
            raise CommandFailed(error["error"], error["message"])
        return result.get("value", result)

    def close(self):
        super().close()
        self.no_proxy.close()
        if self.stream:
            self.stream.close()


class WebKit(Browser):
    """It has no headless mode, so it gets an X server of its own."""

    def __init__(self, folder):
        self.port = free_port()
        self.url = f"http://127.0.0.1:{self.port}/session"
        command = ["Xvfb", "-displayfd", "1", "-nolisten", "tcp", "-screen", "0", "1280x1024x24"]
        self.screen = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        environment = {"DISPLAY": f":{self.screen.stdout.readline().strip()}", "WEBKIT_DISABLE_COMPOSITING_MODE": "1"}
        self.start(["WebKitWebDriver", f"--port={self.port}"], folder, **environment)

    def connect(self):
        wait_until(lambda: connection_to(self.port), "WebKitWebDriver listens").close()
        options = {"binary": glob.glob("/usr/lib/*/webkit2gtk-4.*/MiniBrowser")[0], "args": ["--automation"]}
        session = self.command("NewSession", "", capabilities={"alwaysMatch": {"webkitgtk:browserOptions": options}})
        self.url += f"/{session['sessionId']}/"
        self.version = session["capabilities"]["browserVersion"]

    def command(self, name, path, **parameters):
        request = urllib.request.Request(self.url + path, json.dumps(parameters).encode())
        try:
            with urllib.request.urlopen(request) as response:
                return json.load(response)["value"]
        except urllib.error.HTTPError as error:
            raise CommandFailed(json.load(error)["value"]) from None

    def close(self):
        super().close()
        self.screen.terminate()
        self.screen.communicate()
