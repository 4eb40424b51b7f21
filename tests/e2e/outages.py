"""Monitoring never shows green while a validator is down. Six validators break at once, each in its own way, under one
Prometheus with the shipped rules: `zef status` and `zef doctor` must fail and name the cause, and an alert must page.

$PROMETHEUS is a directory with prometheus (scripts/setup test).
"""
import concurrent.futures
import os
import pathlib
import re
import shutil
import signal
import subprocess
import time
import unittest

from monitored import Prometheus, Validator, shipped
from support import Server, own_mounts, remove, temporary_folder, use_one_file_per_slot, wait_until


def slowly(holds):
    """For wait_until, so that six waiting threads leave the CPUs to the servers."""
    return lambda: holds() or time.sleep(0.3)


def kill_signer(validator):
    validator.servers["signer"].kill()


def freeze_signer(validator):
    validator.freeze("signer")


def refuse_writes(validator):
    disk = validator.folder / "disk"
    if "ZEF_OWN_MOUNTS" in os.environ:  # again, while a process is writing
        remount = ["mount", "-o", "remount,ro", disk]
        wait_until(lambda: subprocess.run(remount, capture_output=True).returncode == 0, "the disk is read-only")
    elif os.geteuid() != 0:
        subprocess.run(["chmod", "-R", "a-w", disk], check=True)
    else:
        raise unittest.SkipTest("this machine lets root mount nothing, and root ignores file modes")


def flap_lease(validator):
    def takeovers():
        return int(
            re.search(r"^zef_controller_lease_takeovers\S* (\d+)", validator.page("controller", "/metrics")[1], re.M)[1]
        )

    for count in (1, 2, 3):
        validator.servers["controller"].kill()
        validator.start_controller()
        wait_until(slowly(lambda: takeovers() >= count), "the new controller takes the expired lease")


def vanish(validator):
    """Its scrape targets go too, as with service discovery."""
    validator.kill()
    validator.publish_targets()


def restore_old_store(validator):
    validator.kill()
    remove(validator.folder / "disk")
    (validator.folder / "backup").rename(validator.folder / "disk")
    validator.start()
    # The wallet shows the validator a certificate with the vote that it has forgotten, and then waits in vain.
    wallet = Server("wallet", "transfer", 0, 1, 5, "--dir", validator.folder)
    try:
        wait_until((validator.folder / "disk" / "store" / "lost-votes").exists, "the worker notices")
    finally:
        wallet.kill()


# name: fault, cause, words of the message, alert, words of the worker's /readyz
outages = {
    "signer-dead": (kill_signer, "signer_unavailable", "signer", "ZefCannotSign", "signer: "),
    "signer-hung": (freeze_signer, "signer_unavailable", "signer", "ZefCannotSign", "signer: "),
    "store": (refuse_writes, "store_refuses_writes", "no writes", "ZefStoreTrouble", "store: "),
    "lease": (flap_lease, "lease_flapping", "lease is flapping", "ZefLeaseFlapping", None),
    "gone": (vanish, "shards_unserved", "the validator is down", "ZefValidatorDown", None),
    "votes": (restore_old_store, "lost_votes", "lost votes", "ZefLostVotes", "lost_votes: "),
}


class Outages(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(temporary_folder())
        self.addCleanup(remove, self.folder)
        self.addCleanup(subprocess.run, ["chmod", "-Rf", "u+w", self.folder])
        for name in outages:
            (self.folder / name).mkdir()
        if "ZEF_OWN_MOUNTS" in os.environ:
            disk = self.folder / "store" / "disk"
            disk.mkdir()
            subprocess.run(["mount", "-t", "tmpfs", "-o", "size=64m", "zef-e2e", disk], check=True)
            self.addCleanup(subprocess.run, ["umount", "--lazy", disk])
        use_one_file_per_slot(self.folder / "store" / "disk" / "store")
        # Prometheus takes a pattern for the file's name only.
        targets = "', '".join(str(self.folder / name / "metrics.json") for name in outages)
        self.prometheus = Prometheus(self.folder, (shipped / "rules.yml").read_text(), targets)
        self.addCleanup(self.prometheus.kill)

    def assert_green(self, validator):
        name = validator.folder.name
        self.assertEqual(validator.pay().status, 0)
        flags = ("--once", "--json", "--accept-rollback-risk")  # it has no anchor
        wait_until(
            lambda: (status := validator.status(*flags)).status == 0 and not status.json["findings"],
            "status is clean",
        )
        wait_until(lambda: validator.doctor().status == 0, "the doctor finds nothing")
        self.assertEqual(validator.page("worker", "/readyz"), (200, "serves\n"))
        scraped = f'zef:role:expected{{validator="{name}"}}'
        wait_until(slowly(lambda: len(self.prometheus.query(scraped)) == 3), "all three roles are scraped")
        wait_until(slowly(lambda: not self.prometheus.alerts(("pending", "firing"), validator=name)), "no alert")

    def suffer(self, name):
        fault, cause, words, alert, unready = outages[name]
        validator = Validator(self.folder / name, signer=name.startswith("signer"))
        self.addCleanup(validator.kill)
        shutil.copytree(validator.folder / "disk", validator.folder / "backup")
        validator.start()
        self.assert_green(validator)

        fault(validator)
        status = validator.status("--once", "--json")
        self.assertNotEqual(status.status, 0, status)
        self.assertIn(words, status.json["message"], status)
        self.assertIn(words, status.err)
        doctor = validator.doctor("--json")
        self.assertEqual((doctor.status, doctor.json.get("cause")), (1, cause), doctor)
        self.assertIn(words, doctor.err)
        self.assertTrue(all(check["fix"] for check in doctor.json["checks"] if check["result"] == "failure"))
        self.assertNotEqual(validator.status().status, 0, "also without --once")
        if unready:
            wait_until(slowly(lambda: unready in validator.page("worker", "/readyz")[1]), "/readyz names the cause")
            self.assertEqual(validator.page("worker", "/readyz")[0], 503)
        wait_until(slowly(lambda: alert in self.prometheus.alerts(validator=name, severity="page")), f"{alert} pages")

        if name == "gone":
            self.assertIn("ZefNoController", self.prometheus.alerts(("pending", "firing"), validator=name))
        if name == "signer-hung":
            self.assertIn("cannot sign", validator.page("controller", "/")[1])
            validator.servers["signer"].process.send_signal(signal.SIGCONT)
            wait_until(slowly(lambda: validator.page("worker", "/readyz")[0] == 200), "the worker is ready again")
            wait_until(slowly(lambda: alert not in self.prometheus.alerts(validator=name)), "the alert clears")

    def test_each_outage_fails_status_and_doctor_and_pages(self):
        with concurrent.futures.ThreadPoolExecutor(len(outages)) as threads:
            for name, outcome in [(name, threads.submit(self.suffer, name)) for name in outages]:
                with self.subTest(name):
                    outcome.result()


if __name__ == "__main__":
    own_mounts()
    unittest.main(verbosity=2)
