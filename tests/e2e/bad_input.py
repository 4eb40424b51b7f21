"""Bad input: whatever is wrong, `zef` ends with the status that docs/reference/exit-statuses.md promises and says what to do.

Run one class with `bad_input.py Commands`, one case with `bad_input.py Commands.test_wrong_passphrase`.
"""
import glob
import os
import shutil
import signal
import socket
import struct
import subprocess
import sys
import unittest

from support import (Network, Server, alive, done, own_mounts, patience, remove, run, temporary_folder, wait_until, zef)
from support import end_pack_files, pin

failed, usage, unavailable, refused, corrupt, _, io = range(1, 8)


def content(path):
    with open(path, "rb") as file:
        return file.read()


def packed_slots(path):
    """(name, offset of its record, bytes) of each slot in a pack, read as docs/reference/storage-formats.md says."""
    data, offset, slots = content(path), 8192, []
    while True:
        index, _, size = struct.unpack_from("<IIQ", data, offset + 16)
        if size == 2**64 - 1:
            return slots
        slots.append((f"{os.path.basename(path)[1:15]}{index:02x}", offset, data[offset + 80:offset + 80 + size]))
        offset += -(-(80 + size) // 4096) * 4096


class Cases(unittest.TestCase):
    """Cases are methods whose names state the outcome."""

    folder = None

    @classmethod
    def setUpClass(cls):
        cls.folder = temporary_folder()
        cls.addClassCleanup(remove, cls.folder)
        cls.prepare()

    @classmethod
    def prepare(cls):
        pass

    @classmethod
    def path(cls, *names):
        return os.path.join(cls.folder, *names)

    @classmethod
    def file(cls, name, text, mode=0o600):
        with open(cls.path(name), "w") as file:
            file.write(text)
        os.chmod(cls.path(name), mode)
        return cls.path(name)

    def check(self, outcome, status, *words):
        """The status, and one line of stderr that holds all the words."""
        self.assertEqual(outcome.status, status, outcome)
        # Servers log before it, and help stands above a usage error.
        said = next((line for line in outcome.err.splitlines() if line.startswith("zef: ")), "")
        for word in words:
            self.assertIn(word, said, outcome)

    def refuses(self, status, words, *arguments, **options):
        self.check(run(*arguments, **options), status, *words)


class Commands(Cases):
    """What needs no network."""

    @classmethod
    def prepare(cls):
        cls.passphrase = cls.file("passphrase", "correct horse\n")
        cls.key = cls.path("key")
        done("keys", "create", cls.key, "--passphrase-file", cls.passphrase)

    def up_refuses(self, words, *arguments):
        self.refuses(usage, words, "net", "up", "--dir", self.path("never"), *arguments)
        self.assertFalse(os.path.exists(self.path("never")), "a refused network was begun")

    def test_unknown_flags_and_commands(self):
        self.refuses(usage, ["--nonsense", "zef wallet show"], "wallet", "show", "--dir", self.folder, "--nonsense")
        self.refuses(usage, ["--nonsense"], "net", "up", "--dir", self.path("never"), "--nonsense")
        self.refuses(usage, ["'--nonsense'", "'zef'"], "--nonsense")
        self.refuses(usage, ["'frobnicate'", "'zef'"], "frobnicate")
        self.refuses(usage, ["'frobnicate'", "'zef wallet'"], "wallet", "frobnicate")
        self.refuses(usage, ["'--nonsense'", "'zef wallet transfer'"], "wallet", "transfer", "--nonsense")
        self.refuses(usage, ["'zef wallet'"], "wallet")
        self.refuses(usage, ["from is required"], "wallet", "transfer")

    def test_unknown_flag_is_named_last_after_the_help(self):
        outcome = run("wallet", "show", "--nonsense")
        self.assertEqual(outcome.status, usage)
        self.assertIn("--offline", outcome.err)
        self.assertIn("--nonsense", outcome.err.splitlines()[-1])
        self.assertEqual(outcome.out, "")

    def test_numbers_out_of_range_make_no_network(self):
        self.up_refuses(["0 validators", "choose 1 to"], "--validators", 0)
        self.up_refuses(["33 validators", "choose 1 to 32"], "--validators", 33)
        self.up_refuses(["192 processes", "at most 128"], "--validators", 32, "--workers", 4)
        self.up_refuses(["0 workers", "choose 1 to"], "--workers", 0)
        self.up_refuses(["--validators"], "--validators", "four")
        self.up_refuses(["accounts"], "--accounts", -1)
        self.up_refuses(["below 2^64"], "--accounts", 10, "--balance", 2**64 - 1)

    def test_wrong_store_urls(self):
        self.up_refuses(["no setting", "speed", "endpoint"], "--store", "s3://bucket/place?speed=high")
        self.up_refuses(["account="], "--store", "azure://container/place")
        self.up_refuses(["credentials never belong in a URL"], "--store", "gcs://key:secret@bucket")
        self.up_refuses(["absolute path", "file:///"], "--store", "file://relative/place")
        self.up_refuses(["not a store URL", "file:///absolute/path"], "--store", "file:relative")
        self.up_refuses(["not a store URL"], "--store", self.path("no-scheme"))

    def test_garbage_is_no_genesis(self):
        for name, text in [("cut", '{"network_name": "lo'), ("list", "[]"), ("empty", ""), ("zeros", "\0" * 100)]:
            path = self.file(name + ".json", text)
            self.refuses(usage, [path, "not a valid genesis file", "use the file"], "genesis", "check", path)
        self.refuses(usage, ["nowhere.json"], "genesis", "check", self.path("nowhere.json"))

    def test_a_file_of_many_small_values_is_refused_before_it_is_parsed(self):
        genesis = self.path("dense", "genesis.json")
        os.mkdir(self.path("dense"))
        done("genesis", "create", "--out", genesis, "--validators", 1, "--keys-dir", self.path("dense", "keys"),
             "--passphrase-file", self.passphrase)
        dense = self.file("dense.json", "[" + "{}," * (4 << 20) + "0]")
        verify = ("wallet", "verify", dense, "--genesis", genesis, "--offline")
        for command in (("genesis", "check", dense), verify):
            self.refuses(usage, ["more values or blank space than such a file can have"], *command)
        os.truncate(dense, (16 << 20) + 1)
        self.refuses(usage, [dense, "exceeds the limit"], *verify)

    def test_results_that_cannot_be_written_are_no_success(self):
        for command in (["--help"], ["keys", "show", self.key], ["keys", "show", self.key, "--json"]):
            with open("/dev/full", "w") as full:
                process = subprocess.run([zef, *command], stdin=subprocess.DEVNULL, stdout=full, stderr=subprocess.PIPE,
                                         text=True, timeout=patience)
            self.assertEqual(process.returncode, io, command)
            self.assertIn("No space left on device", process.stderr.splitlines()[-1])

    def test_validator_whose_store_or_workers_do_not_answer(self):
        genesis, tls, store = self.path("genesis.json"), self.path("tls"), f"file://{self.path('store')}"
        done("genesis", "create", "--out", genesis, "--validators", 1, "--keys-dir", self.path("keys"),
             "--passphrase-file", self.passphrase)
        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))  # and does not listen
            port = closed.getsockname()[1]
            environment = {**os.environ, "AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "b"}
            self.refuses(unavailable, ["the store cannot be used", "--store"], "store", "init", "--key-is-unused", "--genesis", genesis,
                         "--validator", 0, "--store", f"s3://bucket?endpoint=http://127.0.0.1:{port}", env=environment)
        done("store", "init", "--key-is-unused", "--genesis", genesis, "--validator", 0, "--workers", 1, "--store", store)
        done("keys", "certificates", tls, "--workers", 1)
        for once in ("--once", "--json"):
            self.refuses(unavailable, ["1024 of 1024 shards are unavailable"], "status", once, "--store", store, "--tls",
                         tls)

    def test_wrong_passphrase(self):
        wrong = self.file("wrong", "incorrect horse\n")
        self.refuses(refused, [self.key, "wrong passphrase"], "keys", "show", self.key, "--verify",
                     "--passphrase-file", wrong)

    def test_files_that_others_may_read_are_refused(self):
        wide = self.file("wide", "correct horse\n", 0o644)
        self.refuses(refused, [wide, "chmod 600"], "keys", "show", self.key, "--verify", "--passphrase-file", wide)
        shutil.copy(self.key, self.path("wide_key"))
        os.chmod(self.path("wide_key"), 0o644)
        self.refuses(refused, ["wide_key", "chmod 600"], "keys", "show", self.path("wide_key"), "--verify",
                     "--passphrase-file", self.passphrase)

    def test_changed_key_file_does_not_open(self):
        with open(self.key, "rb") as file:
            data = bytearray(file.read())
        data[-20] = ord("1" if data[-20] == ord("0") else "0")  # another digit of the ciphertext
        with open(os.open(self.path("changed_key"), os.O_CREAT | os.O_WRONLY, 0o600), "wb") as file:
            file.write(data)
        outcome = run("keys", "show", self.path("changed_key"), "--verify", "--passphrase-file", self.passphrase)
        self.assertIn(outcome.status, (refused, corrupt), outcome)
        self.assertIn("changed_key", outcome.err)

    def test_a_key_file_is_never_overwritten(self):
        self.refuses(refused, [self.key], "keys", "create", self.key, "--passphrase-file", self.passphrase)


class Stores(Cases):
    """A worker and a store that do not fit each other, and damaged stores."""

    @classmethod
    def prepare(cls):
        network = Network(cls.folder, "--workers", 1, "--accounts", 3, "--fee-period-ms", 3_600_000,
                          "--checkpoint-every-ms", 0)  # all that happened has to be read from the log
        cls.addClassCleanup(network.kill)
        for _ in range(3):
            outcome = network.wallet("transfer", 0, 1, 1000)
            assert outcome.status == 0, outcome
        assert network.stop() == 0
        cls.net = network.dir
        # From here on a damaged log is told from one whose worker died.
        logs = glob.glob(f"{cls.net}/validator-*/logs/w0.log")
        assert len(logs) == 4 and all(b"has sealed its log" in content(log) for log in logs), logs

    def worker(self, store, **changes):
        flags = {"name": "w0", "genesis": f"{self.net}/genesis.json", "key": f"{self.net}/validator-0/key",
                 "passphrase-file": f"{self.net}/passphrase", "tls": f"{self.net}/validator-0/tls",
                 "store": f"file://{store}", "store-id": content(f"{self.net}/validator-0/store-id").decode().strip()}
        flags.update({name.replace("_", "-"): value for name, value in changes.items()})
        return ["worker", *(word for name, value in flags.items() for word in (f"--{name}", value))]

    def copy_of_store(self, validator=0):
        store = self.path("store")
        remove(store)
        shutil.copytree(os.path.join(self.net, f"validator-{validator}", "store"), store)
        return store

    def copy_with_a_file_per_slot(self):
        """The layout of stores that earlier releases created."""
        store = self.copy_of_store()
        for pack in self.packs(store):
            for key, _, slot in packed_slots(pack):
                group = os.path.join(os.path.dirname(pack), f"~{key[:13]}")
                os.makedirs(group, exist_ok=True)
                with open(os.path.join(group, key), "wb") as file:
                    file.write(slot)
            os.remove(pack)
        return store

    def packs(self, store):
        return glob.glob(f"{store}/workers/*/log/~*.pack")

    def log(self, store):
        """The slots of the only worker's log that have a file of their own, in order."""
        return sorted(glob.glob(f"{store}/workers/*/log/~*/*"), key=lambda path: int(os.path.basename(path), 16))

    def change(self, path, change):
        os.chmod(path, 0o600)
        with open(path, "r+b") as file:
            data = bytearray(file.read())
            data = change(data)
            file.seek(0)
            file.truncate()
            file.write(data)

    def worker_refuses_damage(self, store, *words, advice="restore this object"):
        before = {path: content(path) for path in self.log(store) + self.packs(store)}
        self.refuses(corrupt, ["Nothing was changed", advice, *words], *self.worker(store))
        for path, data in before.items():
            self.assertEqual(content(path), data, "a damaged log was changed")

    def test_key_that_is_not_in_the_genesis(self):
        key = self.path("stranger")
        done("keys", "create", key, "--passphrase-file", f"{self.net}/passphrase")
        self.refuses(refused, ["genesis"], *self.worker(self.copy_of_store(), key=key))

    def test_genesis_that_was_edited(self):
        with open(f"{self.net}/genesis.json") as file:
            edited = self.file("edited.json", file.read().replace("1000000000", "1000000001", 1))
        self.refuses(refused, ["this store belongs to", "use another store"],
                     *self.worker(self.copy_of_store(), genesis=edited))

    def test_store_of_another_validator(self):
        store = self.copy_of_store(validator=1)
        self.refuses(refused, ["this store belongs to validator 1", "use another store"],
                     *self.worker(store, store_id=pin(f"file://{store}")[1]))

    def test_store_of_another_network(self):
        other = self.path("other")
        done("genesis", "create", "--out", self.path("other.json"), "--validators", 4, "--keys-dir", other,
             "--accounts", 1, "--wallet", self.path("other.sqlite"), "--passphrase-file", f"{self.net}/passphrase")
        store = self.path("other_store")
        done("store", "init", "--key-is-unused", "--genesis", self.path("other.json"), "--validator", 0, "--workers", 1, "--store",
             f"file://{store}")
        self.refuses(refused, ["this store belongs to", "use another store"],
                     *self.worker(store, store_id=pin(f"file://{store}")[1]))

    def test_store_of_nobody(self):
        os.makedirs(self.path("empty"), exist_ok=True)
        self.refuses(refused, ["this store has no id"], *self.worker(self.path("empty")))
        self.refuses(refused, ["not initialised", "zef store init"], "balancer", "--store-wait-s", 0, "--store",
                     f"file://{self.path('empty')}")

    def test_key_and_passphrase_files(self):
        store = self.copy_of_store()
        self.refuses(refused, ["wrong passphrase"],
                     *self.worker(store, passphrase_file=self.file("wrong", "wrong\n")))
        wide = self.path("wide")
        shutil.copy(f"{self.net}/validator-0/key", wide)
        os.chmod(wide, 0o640)
        self.refuses(refused, ["chmod 600", wide], *self.worker(store, key=wide))

    def test_truncated_slot(self):
        store = self.copy_with_a_file_per_slot()
        self.change(self.log(store)[1], lambda data: data[:-7])
        self.worker_refuses_damage(store, "truncated")

    def test_corrupt_slot(self):
        store = self.copy_with_a_file_per_slot()
        for place in (10, -10):
            path = self.log(store)[2]
            original = content(path)
            self.change(path, lambda data: data[:place] + bytes([data[place] ^ 1]) + data[place + 1:])
            self.worker_refuses_damage(store, os.path.basename(path))
            self.change(path, lambda data: original)

    def test_missing_slot_in_the_middle(self):
        store = self.copy_with_a_file_per_slot()
        path = self.log(store)[1]
        os.remove(path)
        self.worker_refuses_damage(store, os.path.basename(path), "missing")

    def test_log_cut_off(self):
        store = self.copy_with_a_file_per_slot()
        for path in self.log(store)[2:]:
            os.remove(path)
        self.worker_refuses_damage(store, "missing")

    def test_damaged_pack(self):
        store = self.copy_of_store()
        pack = self.packs(store)[0]
        original = content(pack)
        key, offset, _ = packed_slots(pack)[1]
        for place, words in ((offset + 20, [key]), (offset + 90, [key])):
            self.change(pack, lambda _: original[:place] + bytes([original[place] ^ 1]) + original[place + 1:])
            self.worker_refuses_damage(store, "damaged", *words, advice="Do not restore")
        self.change(pack, lambda _: bytes(3 * 4096) + original[3 * 4096:])  # the header, and the record that repeats it
        self.worker_refuses_damage(store, "damaged", os.path.basename(pack), advice="Do not restore")
        self.change(pack, lambda _: original[:offset + 90])
        self.worker_refuses_damage(store, key, "missing")
        os.remove(pack)
        self.worker_refuses_damage(store, "missing")

    def records_replayed(self, store):
        worker = Server(*self.worker(store), err=self.path("worker.err"))
        self.addCleanup(worker.kill)
        replayed = worker.ready()["replayed"]
        self.assertEqual(worker.stop(), 0)
        return replayed

    def test_damaged_head_is_replaced_without_loss(self):
        all_records = self.records_replayed(self.copy_of_store())
        store = self.copy_of_store()
        self.change(glob.glob(f"{store}/workers/*/head")[0], lambda data: data[:5])
        self.assertEqual(self.records_replayed(store), all_records)

    def test_damaged_name_of_the_store(self):
        store = self.copy_of_store()
        self.change(f"{store}/network", lambda data: b"junk")
        self.worker_refuses_damage(store, "network")

    def test_intact_copy_serves(self):
        """The counterpart of all of these: it is the damage that is refused."""
        self.assertGreater(self.records_replayed(self.copy_of_store()), 0)

    def test_busy_ports(self):
        store = self.copy_of_store()
        with socket.socket() as taken:
            taken.bind(("127.0.0.1", 0))
            taken.listen()
            port = taken.getsockname()[1]
            address = f"127.0.0.1:{port}"
            words = [f"port {port}", "in use", "choose another port or stop the process"]
            self.refuses(io, words, *self.worker(store, listen=address))
            self.refuses(io, words, *self.worker(store, internal_listen=address))
            self.refuses(io, words, "balancer", "--listen", address, "--store", f"file://{store}")
        self.refuses(usage, ["--listen", "host:port"], *self.worker(store, listen="nonsense"))


class Running(Cases):
    """A network that runs, and people who make mistakes."""

    @classmethod
    def prepare(cls):
        cls.network = Network(cls.folder, "--workers", 1, "--accounts", 3, "--balance", 1_000_000)
        cls.addClassCleanup(cls.network.kill)

    def wallet_refuses(self, status, words, command, *arguments):
        before = [self.network.balance(account) for account in (0, 1)]
        outcome = run("wallet", command, "--dir", self.network.dir, *arguments)
        self.check(outcome, status, *words)
        self.assertEqual([self.network.balance(account) for account in (0, 1)], before)

    def test_amounts_that_are_none(self):
        for amount in ("-5", "1.5", "five", "", str(2**64), "1e3"):
            self.wallet_refuses(usage, ["is not a valid amount", "whole number"], "transfer", 0, 1, amount)
        self.wallet_refuses(usage, ["is not a valid amount"], "transfer", 0, "1:-5")
        self.wallet_refuses(usage, ["payment of 0"], "transfer", 0, 1, 0)
        self.wallet_refuses(failed, ["fund the account first"], "transfer", 0, 1, 2**64 - 1)

    def test_account_that_holds_money_is_not_closed(self):
        self.wallet_refuses(usage, ["transfer that with --to", "--burn"], "close", 1)

    def test_recipients_that_are_none(self):
        for recipient in ("x", "1/", "/1", "-1", "1//2"):
            self.wallet_refuses(usage, ["is not an account", "use an ID"], "transfer", 0, recipient, 5)
        self.wallet_refuses(usage, ["99999 can never exist"], "transfer", 0, 99999, 5)
        self.wallet_refuses(usage, ["77 is not in this wallet"], "transfer", 77, 1, 5)

    def test_second_network_in_one_folder(self):
        self.refuses(refused, ["another process uses", "stop it first"], "net", "up", "--dir", self.network.dir)

    def test_wallet_of_another_network(self):
        net = self.network.dir
        with open(f"{net}/genesis.json") as file:
            edited = self.file("edited.json", file.read().replace("1000000", "1000001", 1))
        self.refuses(refused, ["belongs to network", "of the same network"], "wallet", "show", "--wallet",
                     f"{net}/wallet.sqlite", "--genesis", edited, "--network", f"{net}/network.json")

    def test_wallet_with_a_wrong_passphrase(self):
        wrong = self.file("wrong", "wrong\n")
        self.wallet_refuses(refused, ["wrong passphrase"], "transfer", 0, 1, 5, "--passphrase-file", wrong)

    def test_wallet_that_is_not_there(self):
        net = self.network.dir
        self.refuses(usage, ["no wallet at"], "wallet", "show", "--wallet", self.path("nowhere"), "--genesis",
                     f"{net}/genesis.json", "--network", f"{net}/network.json")

    def test_z_stopped_network(self):
        """Last: nobody answers, a port is taken, flags contradict."""
        self.assertEqual(self.network.stop(signal.SIGINT), 0)
        self.assertFalse([pid for pid in self.network.pids() if alive(pid)])
        net = self.network.dir
        self.refuses(unavailable, ["check that the network is running"], "wallet", "show", 0, "--dir", net)
        self.refuses(usage, ["validators: 4, but 5 was requested"], "net", "up", "--dir", net, "--validators", 5)
        host, _, port = self.network.line["validators"][2]["address"].rpartition(":")
        with socket.socket() as taken:
            taken.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            taken.bind((host, int(port)))
            taken.listen()
            outcome = run("net", "up", "--dir", net)
            self.assertEqual(outcome.status, io, outcome)
            last = outcome.err.splitlines()[-1]
            self.assertTrue(last.startswith("zef: "), outcome)
            self.assertIn(port, last)
            self.assertIn("in use", last)


class FullDisk(Cases):
    """No room for the validators' logs: no vote, no harm, and on it goes when there is room again.

    On a small file system of its own, mounted in a mount namespace, so that it ends with this process.
    """

    unpacked = (0, 1)  # enough to block a quorum at once; the other two use up their pack files

    @classmethod
    def prepare(cls):
        cls.disk = cls.path("disk")
        os.mkdir(cls.disk)
        if "ZEF_OWN_MOUNTS" not in os.environ:
            raise unittest.SkipTest("this machine lets us mount nothing, not even in a user namespace; the tests of the "
                                    "store and of the worker still cover a disk that is full")
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=8m", "zef-e2e", cls.disk], check=True)
        cls.addClassCleanup(subprocess.run, ["umount", "--lazy", cls.disk], check=False)
        cls.network = Network(cls.folder, "--workers", 1, "--accounts", 3, "--store", f"file://{cls.disk}")
        cls.addClassCleanup(cls.network.kill)
        assert cls.network.wallet("transfer", 0, 1, 1000).status == 0
        for validator in cls.unpacked:
            end_pack_files(f"{cls.disk}/validator-{validator}")

    def logs(self):
        return "".join(content(path).decode() for path in sorted(glob.glob(f"{self.network.dir}/validator-*/logs/w0.log")))

    def fill_disk(self):
        ballast = os.path.join(self.disk, "ballast")
        with open(ballast, "wb", buffering=0) as file:
            for size in (65536, 4096, 1):
                try:
                    while file.write(b"\0" * size) == size:
                        pass
                except OSError:
                    pass
        return ballast

    def start_payment(self):
        payment = subprocess.Popen([zef, "wallet", "transfer", "--dir", self.network.dir, "0", "1", "1000"],
                                   stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(lambda: payment.poll() is None and payment.kill())
        return payment

    def test_payment_waits_for_room(self):
        before = self.network.balance(1)
        told = len(self.logs())
        ballast = self.fill_disk()
        payment = self.start_payment()
        wait_until(lambda: "No space left on device; free space" in self.logs()[told:], "a worker says what to do")
        self.assertNotEqual(payment.poll(), 0, "it was certified although nothing could be made durable")
        os.remove(ballast)
        payment.communicate(timeout=patience)
        # It went through, or the wallet gave up waiting and finishes it now.
        self.assertIn(payment.returncode, (0, unavailable))
        wait_until(lambda: self.network.wallet("sync", 0).status == 0, "the wallet reaches its network again")
        wait_until(lambda: self.network.balance(1) == before + 1000, "the payment arrives, once")
        self.assertEqual(self.network.wallet("transfer", 0, 1, 1).status, 0)


class FullDiskWithPacks(FullDisk):
    """Payments go on in the space that pack files have allocated ahead, and wait once that is used up."""

    unpacked = ()

    def is_quorum_blocked(self):
        logs = glob.glob(f"{self.network.dir}/validator-*/logs/w0.log")
        return sum(b"No space left on device; free space" in content(path) for path in logs) >= 2

    def test_payment_waits_for_room(self):
        before = self.network.balance(1)
        ballast = self.fill_disk()
        for count in range(1, 257):  # a pack holds 256 slots
            payment = self.start_payment()
            wait_until(lambda: payment.poll() is not None or self.is_quorum_blocked(), "the payment ends or waits")
            if self.is_quorum_blocked():
                break
            self.assertEqual(payment.returncode, 0, payment.communicate())
        self.assertTrue(self.is_quorum_blocked())
        os.remove(ballast)
        payment.communicate(timeout=patience)
        self.assertIn(payment.returncode, (0, unavailable))
        wait_until(lambda: self.network.wallet("sync", 0).status == 0, "the wallet reaches its network again")
        wait_until(lambda: self.network.balance(1) == before + 1000 * count, "each payment arrives once")
        self.network.kill()
        restarted = Network(self.folder, "--workers", 1, "--accounts", 3, "--store", f"file://{self.disk}")
        self.addCleanup(restarted.kill)
        wait_until(lambda: restarted.balance(1) == before + 1000 * count, "the packs hold every payment")


class Clock(Cases):
    """A wall clock that jumps, years back and forth, under each process: no rule depends on it."""

    def test_payments_go_on(self):
        environment = {**os.environ, "LD_PRELOAD": os.environ["ZEF_JUMPING_CLOCK"]}
        network = Network(self.folder, "--workers", 2, "--accounts", 6, "--balance", 1_000_000, env=environment)
        self.addCleanup(network.kill)
        for sender in range(6):
            outcome = network.wallet("transfer", sender, (sender + 1) % 6, 1000, env=environment)
            self.assertEqual(outcome.status, 0, outcome)
        fee = outcome.json["fee"]
        for account in range(6):
            wait_until(lambda: network.balance(account) == 1_000_000 - fee, "all credits arrive")
        outcome = network.wallet("sync", env=environment)
        self.assertEqual(outcome.status, 0, outcome)
        self.assertEqual(network.stop(), 0)
        stamps = {line[:4] for path in glob.glob(f"{network.dir}/validator-*/logs/*.log")
                  for line in content(path).splitlines() if line[:2] == b"20"}
        self.assertGreater(len(stamps), 1, "the clock did not jump")


class Verification(Cases):
    """Who verifies otherwise than the protocol says would part with the other validators, so it does not begin."""

    def worker_refuses(self, status, words, **environment):
        nothing = self.path("never")
        self.refuses(status, words, "worker", "--name", "w0", "--genesis", nothing, "--key", nothing, "--tls", nothing,
                     "--store", f"file://{nothing}", env={**os.environ, **environment})
        self.assertFalse(os.path.exists(nothing))

    def test_library_that_accepts_too_much(self):
        self.worker_refuses(refused, ["libsodium accepts test signature", "ZEF_VERIFY"], ZEF_VERIFY="libsodium",
                            LD_PRELOAD=os.environ["ZEF_LENIENT_SODIUM"])

    def test_unknown_way_to_verify(self):
        self.worker_refuses(usage, ["ZEF_VERIFY is 'fastest'", "libsodium, avx2, ifma"], ZEF_VERIFY="fastest")


if __name__ == "__main__":
    if any(name.startswith("FullDisk") for name in sys.argv[1:]) or len(sys.argv) == 1:
        own_mounts()
    unittest.main(verbosity=2)
