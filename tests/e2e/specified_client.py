"""A client written from docs/reference/protocol.md alone pays on a committee of four validators.

It handles what these tests need: epoch 0, equal weights, genesis accounts, and single payments without a memo. So every
request has the same size, and every length fits one byte of ULEB128.
"""
import collections
import concurrent.futures
import io
import json
import os
import pathlib
import struct
import time
import unittest

import support
from equivocator import STATE, VOTED, Key, State, exchange, sha256, size, sodium, transfer, uid

SUBMIT_ORDER, SUBMIT_PROOF, QUERY_ACCOUNT, SUBMIT_ATTEMPT, SUBMIT_RELEASE = (bytes([n]) for n in (0, 1, 2, 28, 29))
ROUND_VOTE, OVERLOADED, CONTENDED = b"\x12", b"\x00\x10", b"\x00\x16"
PREPARE, ACCEPT, CONFIRM, NONE = b"\x00", b"\x01", b"\x00", b"\x00"
PAYER, RECIPIENT, EPOCH = 0, 1, 0
REQUEST_SIZE, ATTEMPT_SIZE = len(transfer(EPOCH, PAYER, State(0, 0, b""), 0, RECIPIENT)), 4 + 32 + 32

Release = collections.namedtuple("Release", "request owner signature extra attempt secret certificate")


def take(reader, layout):
    return struct.unpack(layout, reader.read(struct.calcsize(layout)))


def take_signature(reader):
    """Returns the bytes of a BatchSignature."""
    start = reader.read(64 + 4 + 4 + 1)
    return start + reader.read(32 * start[-1])


def root_of(message, signature):
    """Follows the path of a BatchSignature (RFC 9162, section 2.1.3.2)."""
    reader = io.BytesIO(signature[64:])
    index, leaves, steps = take(reader, "<IIB")
    assert index < leaves
    last, node = leaves - 1, sha256(b"\x00" + message)
    for _ in range(steps):
        assert last > 0
        if index % 2 or index == last:
            node = sha256(b"\x01" + reader.read(32) + node)
            while index and index % 2 == 0:
                index, last = index // 2, last // 2
        else:
            node = sha256(b"\x01" + node + reader.read(32))
        index, last = index // 2, last // 2
    assert last == 0
    return node


def round_vote(kind, attempt):
    return kind + struct.pack("<Q", EPOCH) + attempt


class Client:
    def __init__(self, key, directory):
        genesis, network = (
            json.loads(pathlib.Path(directory, f"{name}.json").read_text()) for name in ("genesis", "network")
        )
        self.key = key
        self.domain = b"zefchain/1" + bytes.fromhex(network["network"])
        self.addresses = [validator["address"] for validator in network["validators"]]
        self.keys = [bytes.fromhex(validator["public_key"]) for validator in genesis["validators"]]
        self.quorum = 2 * len(self.keys) // 3 + 1
        self.sent = []

    def ask(self, validator, query):
        while (response := exchange(self.addresses[validator], query)).startswith(OVERLOADED):
            time.sleep(struct.unpack("<I", response[2:])[0] / 1000)
        return response

    def ask_all(self, query):
        self.sent.append(query[:1])
        with concurrent.futures.ThreadPoolExecutor(len(self.keys)) as pool:
            return list(pool.map(lambda validator: self.ask(validator, query), range(len(self.keys))))

    def verify(self, key, signed, signature):
        message = self.domain + b"BatchRoot::" + root_of(self.domain + signed, signature)
        assert sodium.crypto_sign_verify_detached(signature[:64], message, size(len(message)), key) == 0, signed

    def hash_of(self, request):
        return sha256(self.domain + b"Request::" + request)

    def certify(self, responses, answer, name, value):
        """Returns the Certificate or RoundCertificate of `value`, made of the first quorum of votes for it."""
        votes = [response[len(answer + value) :] for response in responses if response.startswith(answer + value)]
        assert len(votes) >= self.quorum, responses
        for vote in votes:
            self.verify(self.keys[int.from_bytes(vote[:2], "little")], name + b"::" + value, vote[2:])
        return value + bytes([self.quorum]) + b"".join(votes[: self.quorum])

    def agreed_state(self, responses, nonce):
        states = []
        for validator, response in enumerate(responses):
            reader = io.BytesIO(response)
            assert reader.read(1 + 9 + 1 + 32) == STATE + uid(PAYER) + b"\x01" + self.key.public, response
            *state, _closed, pending = take(reader, "<Q8xQ32s??")
            reader.read(32 * pending + 8)
            assert take(reader, "<16sH") == (nonce, validator)
            signed = b"AccountState::" + response[1 : reader.tell() - 2]
            self.verify(self.keys[validator], signed, take_signature(reader))
            states.append(State(*state))
        state, count = collections.Counter(states).most_common(1)[0]
        assert count >= self.quorum, states
        return state

    def request(self, amount):
        nonce = os.urandom(16)
        state = self.agreed_state(self.ask_all(QUERY_ACCOUNT + uid(PAYER) + nonce), nonce)
        return transfer(EPOCH, PAYER, state, amount, RECIPIENT)

    def execute(self, request, final_votes):
        certificate = self.certify(final_votes, VOTED, b"Value", CONFIRM + request)
        states = self.ask_all(SUBMIT_PROOF + uid(PAYER) + b"\x00" + certificate + NONE)
        assert self.agreed_state(states, bytes(16)).head == self.hash_of(request)

    def pay_fast(self, request):
        order = self.key.order(self.domain, request, b"Request::" + request)
        self.execute(request, self.ask_all(SUBMIT_ORDER + order))

    def attempt(self, request, round_number):
        """Returns the release, or None if `Contended` prevents a quorum, and the responses."""
        secret = os.urandom(32)
        attempt = struct.pack("<I", round_number) + self.hash_of(request) + sha256(secret)
        order = self.key.order(self.domain, request, b"Attempt::" + attempt)
        responses = self.ask_all(SUBMIT_ATTEMPT + order + attempt + NONE)
        if sum(not response.startswith(CONTENDED) for response in responses) < self.quorum:
            return None, responses
        certificate = self.certify(responses, ROUND_VOTE, b"RoundVote", round_vote(PREPARE, attempt))
        signature = order[len(request + self.key.public) : -len(NONE)]
        return Release(request, self.key.public, signature, NONE, attempt, secret, certificate), responses

    def complete(self, release):
        responses = self.ask_all(SUBMIT_RELEASE + b"".join(release))
        if release.certificate.startswith(PREPARE) and release.attempt[:4] != bytes(4):
            accepted = self.certify(responses, ROUND_VOTE, b"RoundVote", round_vote(ACCEPT, release.attempt))
            responses = self.ask_all(SUBMIT_RELEASE + b"".join(release._replace(certificate=accepted)))
        self.execute(release.request, responses)

    def contention(self, response, own):
        """Returns the round and the verified lock, if any, of a `Contended` refusal of the request `own`."""
        assert response.startswith(CONTENDED), response
        reader = io.BytesIO(response[len(CONTENDED) :])
        round_number, locked = take(reader, "<I?")
        lock = self.take_lock(reader, own) if locked else None
        assert reader.read() == b"\x00", "a fast order is reported"
        return round_number, lock

    def take_lock(self, reader, own):
        request, owner = take(reader, f"{REQUEST_SIZE}s32s")
        signature = take_signature(reader)
        extra, attempt, secret, vote, count = take(reader, f"1s{ATTEMPT_SIZE}s32s{1 + 8 + ATTEMPT_SIZE}sB")
        position = slice(8, 8 + 9 + 8 + 32)
        assert (request[position], owner, extra) == (own[position], self.key.public, NONE)
        assert attempt[4:] == self.hash_of(request) + sha256(secret)
        assert vote in (round_vote(PREPARE, attempt), round_vote(ACCEPT, attempt))
        self.verify(owner, b"Attempt::" + attempt, signature)
        votes = {reader.read(2): take_signature(reader) for _ in range(count)}
        certificate = self.certify([vote + index + signed for index, signed in votes.items()], b"", b"RoundVote", vote)
        return Release(request, owner, signature, extra, attempt, secret, certificate)


class Payments(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        directory = support.temporary_folder()
        cls.addClassCleanup(support.remove, directory)
        cls.network = support.Network(directory, "--validators", 4, "--workers", 1, "--accounts", 2)
        cls.addClassCleanup(cls.network.stop)
        cls.key = Key()
        support.done("wallet", "give", PAYER, support.checked_key(cls.key.public.hex()), "--dir", cls.network.dir)

    def setUp(self):
        self.client, self.rival = Client(self.key, self.network.dir), Client(self.key, self.network.dir)
        self.before = self.network.balance(RECIPIENT)

    def assert_paid(self, amount, *queries):
        """Checks the credit, and the client's round trips between its read and its proof."""
        self.assertEqual(self.client.sent, [QUERY_ACCOUNT, *queries, SUBMIT_PROOF])
        support.wait_until(lambda: self.network.balance(RECIPIENT) != self.before, "the credit arrives")
        self.assertEqual(self.network.balance(RECIPIENT), self.before + amount)

    def test_fast_order(self):
        self.client.pay_fast(self.client.request(100))
        self.assert_paid(100, SUBMIT_ORDER)

    def test_round_0(self):
        release, _ = self.client.attempt(self.client.request(200), 0)
        self.client.complete(release)
        self.assert_paid(200, SUBMIT_ATTEMPT, SUBMIT_RELEASE)

    def test_later_round_after_an_unreleased_attempt(self):
        self.rival.attempt(self.rival.request(1), 0)
        request = self.client.request(300)
        _, refusals = self.client.attempt(request, 0)
        self.assertEqual([self.client.contention(refusal, request) for refusal in refusals], [(0, None)] * 4)
        release, _ = self.client.attempt(request, 1)
        self.client.complete(release)
        self.assert_paid(300, SUBMIT_ATTEMPT, SUBMIT_ATTEMPT, SUBMIT_RELEASE, SUBMIT_RELEASE)

    def test_completing_a_lock_of_one_validator(self):
        release, _ = self.rival.attempt(self.rival.request(400), 0)
        self.assertTrue(self.rival.ask(2, SUBMIT_RELEASE + b"".join(release)).startswith(VOTED))
        request = self.client.request(1)
        _, refusals = self.client.attempt(request, 0)
        reported = [self.client.contention(refusal, request) for refusal in refusals]
        self.assertEqual(reported, [(0, None), (0, None), (0, release), (0, None)])
        self.client.complete(reported[2][1])  # A wallet would first try its own request in one more round.
        self.assert_paid(400, SUBMIT_ATTEMPT, SUBMIT_RELEASE)


if __name__ == "__main__":
    unittest.main()
