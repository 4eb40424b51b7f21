"""`zef validator init` and `join`, descriptors, and the configuration file. docs.py runs the guide's ordinary path."""

import json
import os
import re
import shutil
import subprocess
import tomllib
import unittest
import urllib.request
from pathlib import Path

from ports import free_port
from support import Server, done, folder_on_another_device, patience, remove, run, temporary_folder, without_waiver, zef


class Case(unittest.TestCase):
    def setUp(self):
        self.root = Path(temporary_folder())
        self.addCleanup(remove, self.root)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(self.root)
        self.ports = []

    def init(self, name, *flags, **options):
        self.ports.append(free_port())
        address = f"127.0.0.1:{self.ports[-1]}"
        return done("validator", "init", name, "--name", name, "--address", address, "--workers", 2, *flags, **options)

    def found(self, name="alpha", *flags):
        """A network with this validator alone."""
        self.init(name)
        done("genesis", "create", f"{name}/descriptor.json", "--out", "genesis.json", *flags)
        done("validator", "join", name, "--genesis", "genesis.json")

    def refused(self, status, message, *arguments, **options):
        outcome = run(*arguments, **options)
        self.assertEqual(outcome.status, status, outcome)
        self.assertIn(message, outcome.err)

    def serve(self, *arguments, **options):
        server = Server(*arguments, err=self.root / "servers.err", **options)
        self.addCleanup(server.kill)
        server.ready()
        return server


def contents(directory):
    """Without the lock files, which are empty."""
    return {path: path.read_bytes() for path in Path(directory).rglob("*") if path.is_file() and path.stat().st_size}


def variables(**values):
    return {**os.environ, **values}


class Setup(Case):
    def test_repeating_it_changes_nothing_and_never_replaces_a_key(self):
        name = "odd \"name' \\"
        self.found(name)
        os.remove(f"{name}/tls/ca.key")  # as the manual advises
        before = contents(name)
        self.assertEqual(done("validator", "init", name).out, Path(name, "descriptor.json").read_text())
        done("validator", "join", name, "--genesis", "genesis.json")
        done("config", "check", f"{name}/zef.toml")
        self.refused(2, "ca.key is missing", "keys", "certificates", f"{name}/tls", "--workers", 3)
        self.refused(4, "--store differs", "validator", "init", name, "--store", f"file://{self.root}/other")
        self.refused(4, "zef store anchor", "validator", "init", name, "--anchor", f"file://{self.root}/anchor")
        self.assertEqual(contents(name), before)
        os.remove(f"{name}/validator.key")
        self.refused(4, "restore the key", "validator", "init", name)
        self.assertFalse(Path(name, "validator.key").exists())

    def test_a_lost_or_restored_store_is_never_initialised_again(self):
        self.init("alpha")
        shutil.copytree("alpha/store", "reserved")
        done("genesis", "create", "alpha/descriptor.json", "--out", "genesis.json")
        join = ("validator", "join", "alpha", "--genesis", "genesis.json")
        serve = ("validator", "--config", "alpha/zef.toml")
        self.assertIn("only if the key has never voted", run(*serve).err)
        done(*join)
        self.refused(4, "no id", *join, env=variables(ZEF_STORE=f"file://{self.root}/mistyped"))
        remove("alpha/store")
        for command in (join, serve, ("validator", "init", "alpha", "--key-is-unused")):
            self.refused(4, "no id", *command)
            self.refused(4, f"there is no store in {self.root}/alpha/store", *command)
        shutil.copytree("reserved", "alpha/store", dirs_exist_ok=True)
        self.refused(4, "lacks its votes", *join)
        self.refused(4, "store", "worker", "--name", "w0", "--config", "alpha/zef.toml")
        remove("alpha/store")
        os.remove("alpha/zef.toml")
        self.refused(4, "has joined a network", "validator", "init", "alpha", "--key-is-unused")
        os.remove("alpha/joined")
        self.refused(4, "--key-is-unused", "validator", "init", "alpha")
        self.assertEqual(contents("alpha/store"), {})

    def test_an_external_anchor_is_set_up_once(self):
        anchor = ("--anchor", f"file://{self.root}/anchor")
        init_beta = ("validator", "init", "beta", "--name", "beta", "--address", "127.0.0.1:1")
        self.refused(2, "overlaps the store", *init_beta, "--anchor", f"file://{self.root}/beta/store/anchor")
        self.init("alpha", *anchor)
        done("genesis", "create", "alpha/descriptor.json", "--out", "genesis.json")
        join = ("validator", "join", "alpha", "--genesis", "genesis.json")
        for command in (join, join, ("validator", "init", "alpha", *anchor), ("config", "check", "alpha/zef.toml")):
            done(*command)
        self.refused(4, "not empty", *init_beta, *anchor)
        os.remove("alpha/zef.toml")  # as for a validator that is configured by zef.env
        self.refused(4, "--key-is-unused", "validator", "init", "alpha", *anchor)
        self.init("alpha", *anchor, "--key-is-unused")
        self.assertEqual(tomllib.loads(Path("alpha/zef.toml").read_text())["anchor"], anchor[1])
        self.refused(4, "--anchor differs", "validator", "init", "alpha", "--anchor", f"file://{self.root}/other")
        worker = ("worker", "--name", "w0", "--config", "alpha/zef.toml")
        self.serve(*worker).kill()
        remove("anchor")
        done(*join)
        os.remove("alpha/joined")
        for command in (worker, join, ("store", "init", "--validator", 0, "--config", "alpha/zef.toml")):
            self.refused(4, "zef store anchor", *command)
        self.assertEqual(contents("anchor"), {})

    def other_disk(self):
        folder = folder_on_another_device()
        self.addCleanup(remove, folder)
        return folder

    def test_at_a_terminal_it_asks_for_an_anchor(self):
        def init_at_terminal(name, typed, *flags):
            ours, theirs = os.openpty()
            os.write(ours, typed.encode())
            command = [zef, "validator", "init", name, "--name", name, "--address", "127.0.0.1:1", *flags]
            streams = {"stdin": theirs, "stderr": theirs, "stdout": subprocess.DEVNULL}
            subprocess.run(command, **streams, env=without_waiver(), check=False, timeout=patience)
            shown = os.read(ours, 65536).decode()
            os.close(ours)
            os.close(theirs)
            file = Path(name, "zef.toml")
            return shown, file.exists() and tomllib.loads(file.read_text())

        anchor = self.other_disk()
        shown, written = init_at_terminal("alpha", f"no-url\n{anchor}\n")
        self.assertRegex(shown, "(?s)URL of the anchor.*not a store URL.*URL of the anchor")
        self.assertEqual(written["anchor"], f"file://{anchor}")
        for typed, words in (("\n", "there is no external anchor"), (f"{self.root}/anchor\n", "own device")):
            shown, written = init_at_terminal("beta", typed)
            self.assertIn(words, shown)
            self.assertFalse(written)
        shown, written = init_at_terminal("gamma", "", "--accept-rollback-risk")
        self.assertNotIn("anchor", shown)
        self.assertIs(written["accept-rollback-risk"], True)

    def test_nothing_votes_without_an_anchor_elsewhere_unless_the_risk_is_accepted(self):
        self.found()
        config, defaults = ("--config", "alpha/zef.toml"), {"env": without_waiver()}

        def assert_refused(words, *flags):
            for command in (["validator"], ["worker", "--name", "w0"], ["controller"]):
                self.refused(4, words, *command, *config, *flags, **defaults)
            server = self.serve("validator", *config, *flags)  # with the waiver
            for command, status in ((["status"], 3), (["status", "--once"], 3), (["doctor"], 1)):
                self.refused(status, words, *command, *config, *flags, **defaults)
            server.stop()

        def gauge(*flags):
            server = self.serve("validator", *config, *flags, **defaults)
            with urllib.request.urlopen(f"http://{server.line['metrics']}/metrics") as response:
                value = re.search(r"(?m)^zef_rollback_unprotected\S* (\d)", response.read().decode())[1]
            done("status", "--once", *config, *flags, **defaults)
            done("doctor", *config, *flags, **defaults)
            server.stop()
            return value

        assert_refused("no external anchor")
        self.assertEqual(gauge("--accept-rollback-risk"), "1")
        near, far = self.root / "anchor", Path(self.other_disk(), "anchor")
        self.refused(4, "own device", "store", "anchor", f"file://{near}", *config, **defaults)
        done("store", "anchor", f"file://{near}", *config)
        assert_refused("own device", "--anchor", f"file://{near}")
        shutil.move(near, far)
        self.assertEqual(gauge("--anchor", f"file://{far}"), "0")

    def test_descriptors_and_geneses_that_do_not_fit_are_refused(self):
        self.init("alpha")
        hint = done("validator", "init", "alpha", "--address", "https://alpha.example").err
        self.assertIn("set http-listen, https, certificate and certificate-key in [validator]", hint)
        self.init("beta", "--network-name", "other")
        shared = ("--name", "c", "--address", "127.0.0.1:1", "--store", f"file://{self.root}/alpha/store")
        self.refused(4, "belongs to a validator already", "validator", "init", "c", *shared)
        create = ("genesis", "create", "--out", "genesis.json", "alpha/descriptor.json")
        Path("edited.json").write_text(Path("beta/descriptor.json").read_text().replace("beta", "gamma"))
        self.refused(2, "edited.json: the descriptor was changed", *create, "edited.json")
        self.refused(2, "the same key", *create, "alpha/descriptor.json")
        self.refused(2, "meant for the network 'other'", *create, "beta/descriptor.json")
        self.refused(2, "private key", *create, "beta/validator.key")
        done("validator", "init", "beta", "--name", "alpha", "--network-name", "zefchain")
        self.refused(2, "the same name", *create, "beta/descriptor.json")
        self.assertFalse(Path("genesis.json").exists() or Path("network.json").exists())
        done(*create, "--fee-base", 100)
        self.refused(3, "no seat", "validator", "join", "beta", "--genesis", "genesis.json")
        done("validator", "init", "alpha", "--reward-key", "beta/validator.key")
        self.refused(4, "reward key", "validator", "join", "alpha", "--genesis", "genesis.json")

    def test_a_key_in_an_hsm_signs_its_descriptor_and_serves_through_a_signer(self):
        os.mkdir("tokens")
        Path("hsm.conf").write_text(f"directories.tokendir = {self.root}/tokens\nlog.level = ERROR\n")
        env = variables(SOFTHSM2_CONF=str(self.root / "hsm.conf"))
        for command in (
            "softhsm2-util --init-token --free --label t --pin 1234 --so-pin 4321",
            "openssl genpkey -algorithm ed25519 -out key.pem",
            "softhsm2-util --import key.pem --token t --pin 1234 --label k --id 01",
        ):
            subprocess.run(command.split(), env=env, check=True, capture_output=True)
        Path("pin").write_text("1234\r\n", encoding="utf-16")
        os.chmod("pin", 0o600)
        self.ports.append(free_port())
        key = "pkcs11:token=t;object=k?module-path=/usr/lib/softhsm/libsofthsm2.so"
        flags = ("--key", key, "--passphrase-file", "pin", "--signer", f"127.0.0.1:{self.ports[-1]}")
        lost = run("validator", "init", "alpha", "--name", "alpha", "--address", "127.0.0.1:1", *flags, env=env)
        self.assertEqual((lost.status, "--reward-key" in lost.err), (4, True), lost)
        done("keys", "create", "reward.key", "--passphrase-file", "pin")
        public_key = self.init("alpha", *flags, "--key-is-unused", "--reward-key", "reward.key", env=env).json[
            "public_key"
        ]
        create = ("genesis", "create", "--out", "genesis.json")
        self.refused(4, "REWARD_KEY", *create, "--validator", f"alpha:{public_key}")
        done(*create, "alpha/descriptor.json")
        self.assertIn("zef signer", done("validator", "join", "alpha", "--genesis", "genesis.json").out)
        self.serve("signer", "--config", "alpha/zef.toml", env=env)
        self.serve("worker", "--config", "alpha/zef.toml", "--name", "w0")  # which cannot open the token

    def test_a_copy_of_the_directory_does_not_open_the_key(self):
        self.assertIn("alpha.passphrase", self.init("alpha").err)
        secret = Path("alpha.passphrase").read_bytes().strip()
        self.assertEqual([it for it in Path("alpha").rglob("*") if it.is_file() and secret in it.read_bytes()], [])
        done("keys", "show", "alpha/validator.key", "--verify", "--passphrase-file", "alpha.passphrase")

    def test_a_network_beyond_this_machine_needs_chosen_fees(self):
        self.init("alpha")
        done("validator", "init", "alpha", "--address", "alpha.example:7000")
        create = ("genesis", "create", "alpha/descriptor.json", "--out")
        for flags in ((), ("--unit-price", "1e-8"), ("--load", 100)):
            self.refused(2, "--unit-price", *create, "genesis.json", *flags)
        done(*create, "set.json", "--network", "set-network.json", "--fee-base", 5)
        done(*create, "genesis.json", "--unit-price", "1e-8", "--load", 100)
        done("genesis", "check", "genesis.json", "--provider", "s3-standard", "--unit-price", "1e-8", "--load", 100)

    def test_a_newcomer_joins_with_its_descriptor(self):
        self.found("alpha", "--accounts", 2, "--wallet", "wallet.sqlite", "--passphrase-file", "alpha.passphrase")
        self.serve("validator", "--config", "alpha/zef.toml")
        self.init("beta")
        draft = ("epoch", "draft", "--config", "alpha/zef.toml", "--out", "proposal.json")
        done(*draft, "--add", "beta/descriptor.json", "--reward", "beta=0")
        joined = done("validator", "join", "beta", "--genesis", "genesis.json", "--proposal", "proposal.json", "--json")
        self.assertEqual((joined.json["validator"], joined.json["newcomer"]), (1, True))
        self.serve("validator", "--config", "beta/zef.toml")
        done("epoch", "ready", "proposal.json", "--config", "beta/zef.toml")
        self.refused(3, "no seat yet", "status", "--once", "--config", "beta/zef.toml")

        approve = ("epoch", "approve", "proposal.json", "--yes", "--config", "alpha/zef.toml")
        done(*approve)
        Path("alpha/store/lost-votes").write_text("1")
        self.refused(4, "lost votes", *approve)
        self.refused(4, "lost votes", "epoch", "adopt", "proposal.json", "--force", "--config", "alpha/zef.toml")

    def test_status_of_a_process_that_has_never_woken(self):
        self.found("alpha")
        self.init("beta")
        os.mkdir("other")
        done("genesis", "create", "beta/descriptor.json", "--out", "other/genesis.json")
        done("validator", "join", "beta", "--genesis", "other/genesis.json")
        serve = ("validator", "--config", "alpha/zef.toml", "--no-healing")  # or the healer would wake it
        status = ("status", "--once", "--json", "--config", "alpha/zef.toml")
        server = self.serve(*serve)
        seen = done(*status).json
        self.assertEqual(seen["state"], "rests")
        self.assertEqual((seen["network"]["quorum"], seen["network"]["validators"][0]["votes"]), (None, None))
        server.kill()

        server = self.serve(*serve, "--listen", "127.0.0.1:0")
        self.refused(3, "clients get no vote", *status)
        server.kill()
        self.serve("validator", "--config", "beta/zef.toml", "--metrics", server.line["metrics"])
        self.refused(3, "another validator responds", *status)

    def test_renewal_covers_every_certificate_and_the_ca(self):
        done("keys", "certificates", "tls", "--workers", 3, "--days", 1)
        shorten = "openssl x509 -in tls/ca.pem -key tls/ca.key -days 2 -out old-ca.pem"
        subprocess.run(shorten.split(), check=True, capture_output=True)
        shutil.copy("old-ca.pem", "tls/ca.pem")
        shutil.copy("tls/w2.pem", "old-w2.pem")
        done("keys", "certificates", "tls", "--renew")
        for name in ("ca", "w2", "pool"):
            month = f"openssl x509 -in tls/{name}.pem -noout -checkend {30 * 86400}"
            subprocess.run(month.split(), check=True, capture_output=True)
        for ca, certificate in (("old-ca.pem", "tls/w2.pem"), ("tls/ca.pem", "old-w2.pem")):
            subprocess.run(["openssl", "verify", "-CAfile", ca, certificate], check=True, capture_output=True)


class Configuration(Case):
    def test_flags_beat_variables_and_variables_are_enough(self):
        self.found()
        for _ in range(2):
            self.ports.append(free_port())
        ports = self.ports[1:]
        env = variables(ZEF_CONFIG="alpha/zef.toml", ZEF_BALANCER_LISTEN=f"127.0.0.1:{ports[0]}")
        self.assertEqual(self.serve("balancer", env=env).line["client"], f"127.0.0.1:{ports[0]}")
        flagged = self.serve("balancer", "--listen", f"127.0.0.1:{ports[1]}", env=env)
        self.assertEqual(flagged.line["client"], f"127.0.0.1:{ports[1]}")
        shown = done("config", "check", "alpha/zef.toml", "--show", "validator", "--json").json["settings"]
        alone = {"ZEF_" + it["key"].upper().replace("-", "_"): it["value"] for it in shown}
        self.assertEqual(self.serve("validator", env=variables(**alone)).line["client"], f"127.0.0.1:{self.ports[0]}")

    def test_check_lists_every_problem_and_a_server_stops_at_the_first(self):
        lines = ['stroe = "a"', 'store = "floppy:"', "[worker]", "cores = 9999", 'listen = "x"', 'genesis = "g"']
        Path("zef.toml").write_text("\n".join(lines))
        outcome = run("config", "check", "zef.toml", "--json")
        self.assertEqual(outcome.status, 2)
        places = sorted(problem.split(": ")[0] for problem in outcome.json["problems"])
        self.assertEqual(places, [f"zef.toml:{line}" for line in (1, 2, 4, 5, 6)])
        self.refused(2, "zef.toml:1: unknown key 'stroe'; did you mean 'store'?", "balancer", "--config", "zef.toml")
        self.refused(2, "ZEF_HOLD_MS: 'hold-ms'", "balancer", env=variables(ZEF_HOLD_MS="10s"))
        self.refused(2, "remove --dir or --config", "status", "--dir", "net", "--config", "zef.toml")

    def test_check_reads_the_key_files_of_azure_stores(self):
        Path("azure.key").touch(0o600)
        Path("azure.key").write_text("not a key")
        url = f"azure://box?account=acc&key_file={self.root}"
        Path("zef.toml").write_text(f'store = "{url}/azure.key"\nanchor = "{url}/absent"\n')
        store, anchor = sorted(run("config", "check", "zef.toml", "--json").json["problems"])
        self.assertIn("not base64", store)
        self.assertIn("absent", anchor)
        done("config", "check", "zef.toml", "--syntax-only")

    def test_files_saved_on_windows_read_like_clean_ones(self):
        for encoding in ("utf-8", "utf-16-le", "utf-16-be"):
            os.makedirs(self.root / encoding / "alpha")
            os.chdir(self.root / encoding)

            def save(path, encoding=encoding):
                Path(path).write_text("\ufeff" + Path(path).read_text(), encoding, newline="\r\n")

            Path("alpha/zef.toml").write_text(f'# Größe\nstore = "file://{os.getcwd()}/bucket"\n[worker]\ncores = 2\n')
            save("alpha/zef.toml")
            descriptor = json.loads(self.init("alpha").out)
            self.assertIn("# Größe\n", Path("alpha/zef.toml").read_text())
            self.assertTrue(Path("bucket").exists())
            save("alpha/descriptor.json")
            network = done("genesis", "create", "alpha/descriptor.json", "--out", "genesis.json", "--json").json
            for path in ("genesis.json", "network.json", "alpha/zef.toml", "alpha/validator.key"):
                save(path)
            joined = done("validator", "join", "alpha", "--genesis", "genesis.json", "--json").json
            self.assertEqual(joined["network"], network["network"])
            self.assertEqual(done("keys", "show", "alpha/validator.key").out.strip(), descriptor["public_key"])


if __name__ == "__main__":
    unittest.main()
