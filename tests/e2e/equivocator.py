"""A client that signs rival orders, which no wallet does. It follows docs/reference/protocol.md for a committee of one,
and uses the libsodium that the program links."""
import collections
import ctypes
import ctypes.util
import hashlib
import json
import os
import socket
import struct

from support import patience

sodium = ctypes.CDLL(ctypes.util.find_library("sodium"))
assert sodium.sodium_init() >= 0
size = ctypes.c_ulonglong

# The first bytes of a response.
VOTED, STATE, EXECUTED, STANDING = b"\x01", b"\x02", b"\x03", b"\x09"
PENDING, UNAVAILABLE, MOVED = b"\x00\x08", b"\x00\x11", b"\x00\x12"

State = collections.namedtuple("State", "balance next head")
Order = collections.namedtuple("Order", "account request query")


def uid(account):
    return struct.pack("<BQ", 1, account)


def sha256(data):
    return hashlib.sha256(data).digest()


def group_of(account):
    return sha256(uid(account))[0] >> 4


def transfer(epoch, account, state, amount, recipient=None):
    """Returns the request that follows `state` and makes one payment. Without a recipient, it burns the amount."""
    address = b"\x00" if recipient is None else b"\x01" + uid(recipient)
    position = struct.pack("<Q9sQ32s", epoch, uid(account), state.next, state.head)
    return position + b"\x00\x01" + address + struct.pack("<QB", amount, 0)


def exchange(address, query):
    """Returns the response to one query, over a connection of its own."""
    host, port = address.split(":")
    with socket.create_connection((host, int(port)), patience) as link, link.makefile("rb") as reader:
        link.sendall(struct.pack("<IQ", 8 + len(query), 1) + query)
        if not (header := reader.read(12)):
            raise ConnectionError(f"{address} closed the connection")
        return reader.read(struct.unpack("<IQ", header)[0] - 8)


class Key:
    def __init__(self):
        public, self.secret = ctypes.create_string_buffer(32), ctypes.create_string_buffer(64)
        sodium.crypto_sign_keypair(public, self.secret)
        self.public = public.raw

    def sign(self, message):
        signature = ctypes.create_string_buffer(64)
        sodium.crypto_sign_detached(signature, None, message, size(len(message)), self.secret)
        return signature.raw

    def order(self, domain, request, signed):
        """Returns a RequestOrder whose signature covers `signed`, a type's name and value, as a batch of one leaf."""
        signature = self.sign(domain + b"BatchRoot::" + sha256(b"\x00" + domain + signed))
        return request + self.public + signature + struct.pack("<IIB", 0, 1, 0) + b"\x00"

    def encrypted(self, passphrase):
        """Returns a key file with the cheapest Argon2id parameters, because the tests start hundreds of processes."""
        name, passes, memory, argon2id = "zefchain-sealed-key-1", 1, 8192, 2
        salt, nonce = os.urandom(16), os.urandom(24)
        key, ciphertext = ctypes.create_string_buffer(32), ctypes.create_string_buffer(48)
        sodium.crypto_pwhash(
            key, size(32), passphrase, size(len(passphrase)), salt, size(passes), size(memory), argon2id
        )
        data = bytes([len(name)]) + name.encode() + struct.pack("<QQ", passes, memory) + salt + nonce + self.public
        encrypt = sodium.crypto_aead_xchacha20poly1305_ietf_encrypt
        encrypt(ciphertext, None, self.secret, size(32), data, size(len(data)), None, nonce, key)
        fields = {"format": name, "ops_limit": passes, "memory_bytes": memory, "salt": salt, "nonce": nonce}
        return json.dumps(fields | {"public_key": self.public, "ciphertext": ciphertext.raw}, default=bytes.hex)


class Equivocator:
    """Owns all accounts, and queries the workers directly."""

    def __init__(self, key, network):
        self.key = key
        self.domain = b"zefchain/1" + bytes.fromhex(network)
        self.epoch = 0
        self.addresses = []

    def ask(self, query):
        """Returns the response of the worker that has the shard, or MOVED if none has it."""
        responses = []
        for address in self.addresses:
            responses.append(exchange(address, query))
            if not responses[-1].startswith((MOVED, UNAVAILABLE)):
                return responses[-1]
        return next((response for response in responses if response.startswith(UNAVAILABLE)), MOVED)

    def state(self, account):
        response = self.ask(b"\x02" + uid(account) + bytes(16))
        assert response.startswith(STATE), (account, response)
        return State(*struct.unpack_from("<Q8xQ32s", response, len(STATE + uid(account)) + 1 + len(self.key.public)))

    def history(self, account):
        return self.ask(b"\x03" + uid(account) + struct.pack("<QI", 0, 100))

    def migrate(self, account):
        """Into the client's epoch, from the one before."""
        standing = self.ask(b"\x0e" + uid(account) + struct.pack("<QB", self.epoch - 1, 0))
        assert standing.startswith(STANDING), (account, standing)
        response = self.ask(b"\x0f" + uid(account) + b"\x01" + standing[len(STANDING) :])
        assert response.startswith(STATE), (account, response)

    def rivals(self, account):
        """Returns two orders for the account's next sequence number, which burn different amounts."""
        state = self.state(account)
        orders = []
        for amount in (5, 7):
            request = transfer(self.epoch, account, state, amount)
            order = self.key.order(self.domain, request, b"Request::" + request)
            orders.append(Order(account, request, b"\x00" + order))
        return orders

    def vote(self, order):
        """Gets a vote for the order, and returns the query that submits its certificate."""
        response = self.ask(order.query)
        value = b"\x00" + order.request
        assert response.startswith(VOTED + value), (order.account, response)
        return b"\x01" + uid(order.account) + b"\x00" + value + b"\x01" + response[len(VOTED + value) :] + b"\x00"

    def pay(self, account):
        order = self.rivals(account)[0]
        response = self.ask(self.vote(order))
        assert response.startswith(STATE), (account, response)
        return order

    def leave_pending(self, account):
        """Gets a vote for one order, and returns the rival that must never get one."""
        first, rival = self.rivals(account)
        self.vote(first)
        return rival
