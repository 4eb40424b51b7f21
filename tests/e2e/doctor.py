"""`zef doctor` and `zef status` with a validator that is set up wrongly, and the secrecy of the doctor's bundle."""
import http.server
import json
import os
import pathlib
import shutil
import struct
import threading
import unittest

from memory_bucket import ENVIRONMENT, Bucket
from monitored import Validator, write_private
from support import done, remove, run, temporary_folder, wait_until


def problems(outcome):
    return {check["cause"]: check["message"] for check in outcome.json["checks"] if check["result"] == "failure"}


def files_below(directory):
    return {path: path.read_bytes() for path in directory.rglob("*") if path.is_file()}


class Echo(http.server.BaseHTTPRequestHandler):
    """A store that refuses every request, and repeats the caller's token in its error."""

    def do_GET(self):
        token = self.headers.get("x-amz-security-token")
        self.send_response(403)
        self.end_headers()
        self.wfile.write(f"<Error><Code>AccessDenied</Code><Message>bad token {token}</Message></Error>".encode())

    def log_message(self, *_):
        pass


class Fixture(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = pathlib.Path(temporary_folder())
        cls.addClassCleanup(remove, cls.folder)
        cls.validator = Validator(cls.folder / "alpha")
        cls.addClassCleanup(cls.validator.kill)


class BeforeTheStart(Fixture):
    def test_a_sound_set_up_passes_and_stays_as_it_was(self):
        before = files_below(self.validator.folder)
        outcome = self.validator.doctor("--json")
        self.assertEqual(outcome.status, 0, outcome)
        results = {check["check"]: check["result"] for check in outcome.json["checks"]}
        for check in ("files", "store", "credentials", "signature", "certificates"):
            self.assertEqual(results[check], "ok", outcome)
        self.assertEqual((results["workers"], results["votes"]), ("warning", "ok"))  # not started
        changed = files_below(self.validator.folder).items() ^ before.items()
        self.assertEqual([path for path, _ in changed if "~lock" not in path.parts], [])

    def test_all_mistakes_are_reported_in_one_run(self):
        validator, tls = self.validator, self.folder / "mixed"
        done("keys", "certificates", tls, "--workers", 1)
        for name in ("w0.pem", "w0.key"):
            shutil.copy(validator.tls / name, tls / name)
        write_private(self.folder / "wrong", "not the passphrase\n")
        store = ("--store", validator.store, "--store-id", "0" * 32)
        key = ("--key", validator.key_file, "--passphrase-file", self.folder / "wrong")
        outcome = run(
            "doctor",
            "--json",
            *store,
            *key,
            "--tls",
            tls,
            "--genesis",
            validator.genesis,
            "--network",
            self.folder / "none",
        )
        self.assertEqual(outcome.status, 1, outcome)
        found = problems(outcome)
        self.assertEqual(set(found), {"bad_file", "store_foreign", "key_unusable", "certificate_unusable"})
        self.assertIn("w0.pem", found["certificate_unusable"])
        self.assertIn("wrong passphrase", found["key_unusable"])

    def test_the_public_certificates_of_the_configuration_are_checked(self):
        configuration = self.validator.folder / "public.toml"
        for role in ("validator", "balancer", "gateway"):
            table = f'[{role}]\ncertificate = "tls/w0.pem"\ncertificate-key = "deleted.key"\n'
            configuration.write_text(f'store = "{self.validator.store}"\n{table}')
            outcome = run("doctor", "--json", "--config", configuration)
            self.assertIn("w0.pem", problems(outcome).get("certificate_unusable", ""), role)

    def test_a_mistyped_store_is_named_and_not_created(self):
        typo = self.folder / "tpyo"
        tls = ("--tls", self.validator.tls)
        for command in (("doctor", *tls), ("status", *tls), ("workers", "list", *tls), ("shards", "list", *tls)):
            outcome = run(*command, "--store", f"file://{typo}")
            self.assertNotEqual(outcome.status, 0, command)
            self.assertIn(f"there is no store in {typo}", outcome.err)
            self.assertFalse(typo.exists(), command)

    def test_a_check_that_hangs_is_named_at_the_deadline(self):
        reader, writer = os.pipe()  # reading it blocks, as with a network file system that hangs
        self.addCleanup(os.close, reader)
        self.addCleanup(os.close, writer)
        validator, bundle = self.validator, self.folder / "hung.json"
        flags = ("--key", validator.key_file, "--passphrase-fd", reader, "--timeout-s", 1, "--bundle", bundle)
        outcome = run("doctor", "--json", *validator.inside, *flags, pass_fds=[reader])
        self.assertEqual(outcome.status, 1, outcome)
        self.assertIn("after 1 s", problems(outcome)["timeout"])
        self.assertEqual(json.loads(bundle.read_text())["doctor"]["cause"], "timeout")


class Bundling(Fixture):
    environment = {
        "AWS_ACCESS_KEY_ID": "PLANTED-key-id",
        "AWS_SECRET_ACCESS_KEY": "PLANTED-secret",
        "AWS_SESSION_TOKEN": "PLANTED-session",
        "AZURE_STORAGE_KEY": "PLANTED-azure",
        "ZEF_INNOCENT": "PLANTED-innocent",
    }

    def bundle(self, name, settings):
        """Runs the doctor with this configuration, and searches all that it writes."""
        validator, path = self.validator, self.folder / f"{name}.json"
        configuration = validator.folder / f"{name}.toml"
        configuration.write_text(f'# the passphrase is PLANTED-comment\ngenesis = "genesis.json"\n{settings}')
        outcome = run(
            "doctor", "--json", "--config", configuration, "--bundle", path, env={**os.environ, **self.environment}
        )
        self.assertTrue(path.exists(), outcome)
        self.assertEqual(path.stat().st_mode & 0o777, 0o600)
        secrets = ["PLANTED", "PRIVATE KEY", validator.passphrase, validator.key_file.read_bytes()[-24:].hex()]
        for file in (*validator.tls.glob("*.key"), validator.key_file):
            secrets += [
                word
                for word in file.read_text(errors="ignore").replace('"', " ").split()
                if len(word) > 64 or word[:3] == "MC4"
            ]
        for secret in secrets:
            self.assertNotIn(secret, path.read_text() + outcome.out + outcome.err)
        return outcome, json.loads(path.read_text())


class Secrets(Bundling):
    def test_urls_with_secrets_are_redacted(self):
        settings = (
            'store = "s3://me:PLANTED-pw@bucket?endpoint=http://me:PLANTED-endpoint@127.0.0.1:1&sig=PLANTED-sas"\n'
            'key = "pkcs11:token=zef;object=key?module-path=/nowhere.so&pin-value=PLANTED-pin"\n'
            'passphrase-file = "passphrase"\n[status]\nurl = "https://me:PLANTED-status@127.0.0.1:1"\n'
        )
        outcome, bundle = self.bundle("urls", settings)
        self.assertEqual(set(problems(outcome)), {"store_unreachable", "key_unusable"})
        self.assertEqual(bundle["configuration"]["status.url"], ["https://[redacted]@127.0.0.1:1"])
        self.assertIn("AWS_SECRET_ACCESS_KEY", bundle["environment_names"])

    def test_a_passphrase_in_place_of_its_path_is_redacted(self):
        settings = f'store = "{self.validator.store}"\nkey = "{self.validator.key_file}"\n'
        outcome, _ = self.bundle("typed", settings + 'passphrase-file = "PLANTED-phrase"\n')
        self.assertIn("[redacted]", problems(outcome)["key_unusable"])

    def test_a_credential_in_an_error_is_redacted(self):
        store = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Echo)
        threading.Thread(target=store.serve_forever, daemon=True).start()
        self.addCleanup(store.server_close)
        self.addCleanup(store.shutdown)
        outcome, _ = self.bundle("echo", f'store = "s3://bucket?endpoint=http://127.0.0.1:{store.server_port}"\n')
        self.assertIn("bad token [redacted]", problems(outcome)["credentials_refused"])


class Running(Bundling):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.validator.start()
        cls.healthy = wait_until(
            lambda: (status := cls.validator.status("--once", "--json")).status == 0 and status, "it serves"
        )

    def test_status_shows_the_format_of_the_store(self):
        self.assertEqual((self.healthy.json["store_format"], self.healthy.json["healthy"]), (6, True))

    def test_the_bundle_has_status_and_metrics_but_no_secret(self):
        validator = self.validator
        settings = (
            f'store = "{validator.store}"\ntls = "tls"\nkey = "{validator.key_file}"\npassphrase-file = "passphrase"\n'
        )
        _, bundle = self.bundle("running", settings)
        self.assertEqual(bundle["status"]["workers"][0]["shards"], 1024)
        self.assertIn("zef_worker_shards", json.dumps(bundle["metrics"]))
        self.assertNotIn("error", bundle["logs"])

    def test_a_single_process_that_never_woke_does_not_hide_the_fleet(self):
        validator = self.validator
        wait_until(lambda: '"worker"' in validator.status("--json").out, "the worker is in the registry")
        validator.serve("validator", "--store", validator.store, "--genesis", validator.genesis, *validator.key)
        self.assertEqual(validator.status("--json").json["mode"], "workers")
        validator.servers.pop("validator").kill()
        status = validator.status("--json").json
        self.assertEqual((status["mode"], status["workers"][0]["shards"]), ("workers", 1024))

    def test_status_blames_the_certificates_of_another_validator(self):
        done("keys", "certificates", self.folder / "other", "--workers", 1)
        outcome = run("status", "--once", "--json", "--store", self.validator.store, "--tls", self.folder / "other")
        self.assertEqual((outcome.status, outcome.json["cause"]), (3, "tls_mismatch"), outcome)
        self.assertIn("--tls", outcome.err)

    def test_the_status_fails_without_a_quorum(self):
        validator, elsewhere = self.validator, self.folder / "elsewhere.json"
        elsewhere.write_text(
            validator.network.read_text().replace(validator.servers["balancer"].line["client"], "127.0.0.1:1")
        )
        flags = ("status", "--json", *validator.inside, "--network", elsewhere)
        wait_until(lambda: validator.status().status == 0, "the validator serves")
        for outcome in (run(*flags), run(*flags, "--once")):
            self.assertEqual((outcome.status, outcome.json["ok"], outcome.json["healthy"]), (3, False, False), outcome)
            self.assertIn("no_quorum", [finding["cause"] for finding in outcome.json["findings"]])


class RuledBucket(Bucket):
    lifecycle = ""

    def respond(self, method, url, headers, body):
        if url.query.startswith("lifecycle") and self.lifecycle:
            rule = f"<Rule><ID>old</ID><Status>Enabled</Status>{self.lifecycle}</Rule>"
            return 200, f"<LifecycleConfiguration>{rule}</LifecycleConfiguration>".encode(), ""
        return super().respond(method, url, headers, body)


class Buckets(Fixture):
    def test_a_rule_that_archives_the_store_or_its_anchor_fails_before_it_takes_effect(self):
        buckets = {"the store": RuledBucket(), "the anchor": RuledBucket()}
        for bucket in buckets.values():
            self.addCleanup(bucket.close)
        flags = ("--store", buckets["the store"].url, "--anchor", buckets["the anchor"].url)
        done(
            "store",
            "init",
            "--key-is-unused",
            "--genesis",
            self.validator.genesis,
            "--validator",
            0,
            *flags,
            env=ENVIRONMENT,
        )
        for name, bucket in buckets.items():
            done("doctor", *flags, env=ENVIRONMENT)
            bucket.lifecycle = "<Transition><Days>30</Days><StorageClass>GLACIER</StorageClass></Transition>"
            outcome = run("doctor", "--json", *flags, env=ENVIRONMENT)
            self.assertRegex(problems(outcome)["bucket_rule"], f'{name}: .*"old" .* GLACIER')
            status = run("status", "--once", "--json", *flags, env=ENVIRONMENT)
            self.assertEqual((status.status, status.json["cause"]), (3, "bucket_rule"), status)
            bucket.lifecycle = "<Filter><Prefix>other/</Prefix></Filter>" + bucket.lifecycle

    def test_set_up_refuses_a_store_or_an_anchor_whose_objects_expire(self):
        for expiring in ("--store", "--anchor"):
            buckets = {"--store": RuledBucket(), "--anchor": RuledBucket()}
            for bucket in buckets.values():
                self.addCleanup(bucket.close)
            buckets[expiring].lifecycle = "<Expiration><Days>30</Days></Expiration>"
            flags = [word for flag, bucket in buckets.items() for word in (flag, bucket.url)]
            for command in (
                ("validator", "init", self.folder / "new", "--name", "new", "--address", "127.0.0.1:1"),
                ("store", "init", "--key-is-unused", "--genesis", self.validator.genesis, "--validator", 0),
            ):
                outcome = run(*command, *flags, env=ENVIRONMENT)
                self.assertEqual(outcome.status, 4, outcome)
                self.assertIn('rule "old" deletes current objects', outcome.err)

    def test_a_bucket_that_has_lost_its_files_is_reported(self):
        validator, public = self.validator, self.folder / "public"
        done("store", "publish", "--store", validator.store, f"file://{public}")

        def failures():
            checks = run("doctor", "--json", "--store", validator.store).json["checks"]
            found = [it for it in checks if it.get("cause") == "publication_failed"]
            self.assertLessEqual({it["result"] for it in found}, {"failure"})
            return " ".join(it["message"] for it in found)

        self.assertEqual(failures(), "")
        validator.serve("worker", "--name", "w0", *validator.inside, *validator.key)
        wait_until((public / "certified/head").exists, "it publishes")
        validator.kill()
        self.assertEqual(failures(), "")
        losses = {"states/tables": "tables/", "certified/catalogs": "catalogs/", "certified/heads": "lacks head"}
        for part, missing in (losses | {"certified": "directory is missing"}).items():
            shutil.rmtree(public / part)
            self.assertIn(missing, failures())


class Single(Fixture):
    def test_rest_is_healthy_and_an_exit_is_not(self):
        validator = self.validator
        flags = ("--store", validator.store, "--genesis", validator.genesis)
        validator.publish_address(validator.serve("validator", *flags, *validator.key, "--rest-after-s", 1)["client"])
        self.assertEqual(validator.pay().status, 0)
        wait_until(lambda: validator.page("validator", "/readyz") == (200, "rests\n"), "it rests")
        status = done("status", "--once", "--json", *flags, "--network", validator.network).json
        causes = [finding["cause"] for finding in status["findings"]]
        self.assertEqual((status["mode"], status["state"], causes), ("single", "rests", ["no_healer"]))
        addresses = [process["metrics"] for process in status["processes"]]
        self.assertEqual(addresses, [validator.servers["validator"].line["metrics"]])
        self.assertRegex(validator.page("validator", "/metrics")[1], r"zef_validator_awake\S* 0")
        done("doctor", *flags, "--network", validator.network)
        validator.kill()
        gone = run("status", "--json", "--store", validator.store)
        self.assertEqual((gone.status, gone.json["cause"]), (3, "process_down"), gone)

    def test_a_clock_that_was_ahead_does_not_decide_the_mode(self):
        validator, clock = Validator(self.folder / "ahead"), self.folder / "clock"
        self.addCleanup(validator.kill)
        clock.write_bytes(struct.pack("<qq", 0, 86_400 * 10**9))  # the wall clock is a day ahead
        single = ("validator", "--store", validator.store, "--genesis", validator.genesis, *validator.key)
        validator.publish_address(validator.serve(*single, "--drill-clock", clock)["client"])
        self.assertEqual(validator.pay().status, 0)
        validator.servers.pop("validator").stop()
        validator.start()
        self.assertEqual(validator.status("--json").json["mode"], "workers")
        validator.kill()
        status = validator.status("--json").json
        self.assertEqual((status["mode"], status["cause"]), ("workers", "shards_unserved"))
        validator.serve(*single)
        self.assertEqual(
            run("status", "--json", "--store", validator.store, "--tls", validator.tls).json["state"], "rests"
        )


if __name__ == "__main__":
    unittest.main(verbosity=2)
