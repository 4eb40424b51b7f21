"""Gives accounts long histories quickly, with fast orders to a committee of one (docs/reference/protocol.md)."""
import ctypes
import hashlib
import hmac
import socket
import struct
import time

from equivocator import STATE, VOTED, Key, sha256, sodium
from support import patience

ACCOUNTS_AT_ONCE = 128
TOTALS = b"\x06"
# The refusals InactiveAccount (while its opening is in flight), Overloaded and Unavailable.
TRANSIENT = (b"\x00\x02", b"\x00\x10", b"\x00\x11")


def uid(account):
    parts = [int(part) for part in account.split("/")]
    return struct.pack(f"<B{len(parts)}Q", len(parts), *parts)


def payment(to, amount=5000, memo=""):
    return lambda _: b"\x00\x01\x01" + uid(to) + struct.pack("<QB", amount, len(memo)) + memo.encode()


def opening(owner, funding):
    return lambda child: b"\x01" + uid(child) + owner.public + struct.pack("<Q", funding)


class PhraseKey(Key):
    """Key `number` of a recovery phrase (docs/pay/backup.md)."""

    def __init__(self, phrase, number):
        seed = hashlib.pbkdf2_hmac("sha512", phrase.encode(), b"mnemonic", 2048)
        node = hmac.digest(b"ed25519 seed", seed, "sha512")
        for index in 5915974, 0, number:
            node = hmac.digest(node[32:], b"\x00" + node[:32] + struct.pack(">I", index | 1 << 31), "sha512")
        public, self.secret = ctypes.create_string_buffer(32), ctypes.create_string_buffer(64)
        sodium.crypto_sign_seed_keypair(public, self.secret, node[:32])
        self.public = public.raw


class Chains:
    def __init__(self, address, network):
        self.address, self.domain = address.split(":"), b"zefchain/1" + bytes.fromhex(network)

    def ask(self, queries):
        queries, responses, give_up = dict(enumerate(queries, 1)), {}, time.monotonic() + patience
        while due := queries.keys() - responses.keys():
            assert time.monotonic() < give_up, "the validator keeps refusing"
            self.link.sendall(b"".join(struct.pack("<IQ", 8 + len(queries[i]), i) + queries[i] for i in due))
            for _ in due:
                size, i = struct.unpack("<IQ", self.reader.read(12))
                if not (response := self.reader.read(size - 8)).startswith(TRANSIENT):
                    responses[i] = response
            if len(responses) < len(queries):
                time.sleep(0.02)
        return [responses[i] for i in queries]

    def chain(self, account, key, operations, children):
        """Yields the account's queries, and receives their responses."""
        name = uid(account)
        state = yield b"\x02" + name + bytes(16)
        assert state.startswith(STATE), (account, state)
        number, head = struct.unpack_from("<16xQ32s", state, len(STATE + name) + 1 + len(key.public))
        for operation in operations:
            children.append(f"{account}/{number}")
            request = bytes(8) + name + struct.pack("<Q", number) + head + operation(children[-1])
            vote = yield b"\x00" + key.order(self.domain, request, b"Request::" + request)
            value = b"\x00" + request
            assert vote.startswith(VOTED + value), (account, vote)
            state = yield b"\x01" + name + b"\x00" + value + b"\x01" + vote[len(VOTED + value) :] + b"\x00"
            assert state.startswith(STATE), (account, state)
            number, head = number + 1, sha256(self.domain + b"Request::" + request)

    def extend(self, key, operations):
        """Executes a list of operations for each account, and waits for their effects.

        Returns for each operation the ID of the child that it has opened, if it is an opening."""
        children = []
        chains = [self.chain(account, key, its, children) for account, its in operations.items()]
        with socket.create_connection(self.address, patience) as self.link, self.link.makefile("rb") as self.reader:
            self.link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            for first in range(0, len(chains), ACCOUNTS_AT_ONCE):
                due = {chain: next(chain) for chain in chains[first : first + ACCOUNTS_AT_ONCE]}
                while due:
                    for chain, response in zip(list(due), self.ask(list(due.values()))):
                        try:
                            due[chain] = chain.send(response)
                        except StopIteration:
                            del due[chain]
            while any(self.ask([TOTALS])[0][113:121]):  # effects_waiting
                time.sleep(0.02)
        return children
