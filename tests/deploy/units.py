"""Runs the command of each systemd unit as systemd would, under a temporary root, with zef.toml and with zef.env."""

import os
import pathlib
import re
import shlex
import shutil
import subprocess
import unittest
from unittest import mock

import support
from support import Server, done, folder_on_another_device, pin, remove, temporary_folder, zef

systemd = pathlib.Path(os.environ["ZEF_SOURCE"]) / "deploy" / "systemd"
known_directives = set(
    """Description After Wants Conflicts StartLimitIntervalSec Type User Group Environment EnvironmentFile
    StateDirectory StateDirectoryMode ExecStart KillSignal TimeoutStopSec Restart RestartSec RestartPreventExitStatus
    LimitMEMLOCK LimitCORE LimitNOFILE NoNewPrivileges ProtectSystem ProtectHome ProtectKernelTunables
    ProtectKernelModules ProtectControlGroups PrivateTmp PrivateDevices InaccessiblePaths RestrictAddressFamilies
    RestrictNamespaces LockPersonality SystemCallArchitectures CapabilityBoundingSet ReadWritePaths WantedBy""".split()
)


def assignments(text):
    """The KEY=VALUE lines of a unit or an environment file."""
    return re.findall(r"^(\w+)=(.*)$", text.replace("\\\n", " "), re.M)


class Units(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(temporary_folder())
        self.addCleanup(remove, self.root)
        self.etc = self.root / "etc/zef"
        store = f"file://{self.root}/var/lib/zef/store"
        other_disk = folder_on_another_device()
        self.addCleanup(remove, other_disk)
        places = ("--store", store, "--anchor", f"file://{other_disk}")
        done("validator", "init", self.etc, "--name", "alpha", "--address", "127.0.0.1:1", *places)
        self.required = {"ZEF_STORE_ID": pin(store)[1], "ZEF_ANCHOR": places[-1]}
        genesis = self.root / "genesis.json"
        done("genesis", "create", self.etc / "descriptor.json", "--out", genesis)
        done("validator", "join", self.etc, "--genesis", genesis)
        toml = self.etc / "zef.toml"
        toml.write_text(toml.read_text().replace('listen = "127.0.0.1:1"', 'listen = "127.0.0.1:0"'))
        shutil.copytree(self.etc, self.root / "etc/zef-signer")

    def local(self, text):
        """`text` with paths below the temporary root, and with free loopback ports."""
        text = re.sub(r"(/etc/zef|/var/lib/zef)", rf"{self.root}\1", text.replace("%i", "0"))
        return re.sub(r"\b(0\.0\.0\.0|127\.0\.\d\.\d):\d+", "127.0.0.1:0", text).replace("/usr/local/bin/zef", zef)

    def start(self, name):
        unit = assignments(self.local((systemd / f"zef-{name}.service").read_text()))
        environment = {"PATH": os.environ["PATH"]}
        for key, value in unit:
            if key == "Environment":
                environment.update(word.split("=", 1) for word in shlex.split(value))
            elif key == "EnvironmentFile" and os.path.exists(value.lstrip("-")):
                environment.update(assignments(pathlib.Path(value.lstrip("-")).read_text()))
        program, *arguments = shlex.split(dict(unit)["ExecStart"].replace("$$", "$"))
        with mock.patch.object(support, "zef", program):
            server = Server(*arguments, err=self.root / f"{name}.err", env=environment)
        self.addCleanup(server.kill)
        server.ready()
        return server

    def test_run_from_the_configuration_file_whatever_zef_env_says(self):
        (self.etc / "zef.env").write_text(self.local((systemd / "zef.env").read_text()).replace("/store", "/other"))
        for name in ("validator", "worker@", "balancer", "controller", "gateway", "signer"):
            self.assertEqual(self.start(name).stop(), 0, name)

    def test_run_from_zef_env_with_every_setting_that_it_offers(self):
        for path in self.root.glob("etc/*/zef.toml"):
            shutil.copy(self.root / "etc/zef.passphrase", path.with_name("passphrase"))
            path.unlink()
        settings = self.local((systemd / "zef.env").read_text())
        for name, value in self.required.items():
            (self.etc / "zef.env").write_text(settings)
            with self.assertRaisesRegex(AssertionError, "could sign twice"):
                self.start("worker@")
            settings = settings.replace(f"{name}=\n", f"{name}={value}\n")
        (self.etc / "zef.env").write_text(settings)
        self.assertEqual(self.start("worker@").stop(), 0)
        signer = self.start("signer").line["client"]
        offered = settings.replace("# ZEF_", "ZEF_").replace("--signer=127.0.0.1:0", f"--signer={signer}")
        (self.etc / "zef.env").write_text(offered)
        (self.etc / "validator.key").unlink()
        for name in ("worker@", "balancer"):
            self.assertEqual(self.start(name).stop(), 0, name)
        (self.etc / "network.json").write_text("{}")
        with self.assertRaisesRegex(AssertionError, "network.json"):
            self.start("controller")
        (self.etc / "network.json").unlink()
        self.assertEqual(self.start("controller").stop(), 0)


class Directives(unittest.TestCase):
    def test_units_that_may_open_a_key_stay_down_after_a_refusal(self):
        for name in ("validator", "worker@", "signer"):
            unit = dict(assignments((systemd / f"zef-{name}.service").read_text()))
            self.assertIn("4", unit["RestartPreventExitStatus"].split(), name)
            self.assertIn(f"--pin-refusal-file=/var/lib/{unit['StateDirectory']}/", unit["ExecStart"], name)

    def test_every_directive_and_unit_is_known(self):
        names = {unit.name for unit in systemd.glob("*.service")}
        for name in names:
            text = (systemd / name).read_text()
            self.assertLessEqual({key for key, _ in assignments(text)}, known_directives, name)
            self.assertLessEqual(set(re.findall(r"zef-[\w@]+\.service", text)), names)
            self.assertNotRegex(text, r"zef (store init|validator (init|join))", "an old key could get an empty store")

    @unittest.skipUnless(shutil.which("systemd-analyze"), "systemd is not installed")
    def test_systemd_accepts_the_units(self):
        folder = pathlib.Path(temporary_folder())
        self.addCleanup(remove, folder)
        names = {unit.name for unit in systemd.glob("*.service")}
        for name in names:
            text = (systemd / name).read_text()
            (folder / name).write_text(text.replace("/usr/local/bin/zef", os.path.abspath(zef)))
        command = ["systemd-analyze", "verify", "--man=no", *(folder / name for name in names)]
        verified = subprocess.run(command, capture_output=True, text=True, check=False)
        own = [line for line in verified.stderr.splitlines() if "zef" in line]
        self.assertEqual((verified.returncode, own), (0, []), verified.stderr)


if __name__ == "__main__":
    unittest.main()
