"""Relays between the C++ clients and the validators, which count orders, trap queries and can be offline.

An epoch fixes its validators' addresses, so all rows share the relays, and a trap selects queries by their account.
One thread runs all relays.
"""
import asyncio
import collections
import contextlib
import math
import struct
import threading
import time

SUBMIT_ORDER, SUBMIT_PROOF = 0, 1


def subject_of(frame):
    """Returns the kind and the account of an order or a proof, and otherwise None."""
    kind = frame[12]  # after the length and the query's ID
    if kind not in (SUBMIT_ORDER, SUBMIT_PROOF):
        return None
    at = 21 if kind == SUBMIT_ORDER else 13  # a request starts with its epoch
    return kind, "/".join(map(str, struct.unpack_from(f"<{frame[at]}Q", frame, at + 1)))


class Trap:
    """Withholds an account's orders (at "votes"), or the proofs that follow an order (at "certificate")."""

    def __init__(self, moment):
        self.kind = {"votes": SUBMIT_ORDER, "certificate": SUBMIT_PROOF}[moment]
        self.has_seen_order = False
        self.sprung = threading.Event()
        self.released_at = math.inf

    def catches(self, kind, connected_at):
        if connected_at > self.released_at:  # older connections may still deliver the killed client's queries
            return False
        self.has_seen_order |= kind == SUBMIT_ORDER
        if kind == self.kind and self.has_seen_order:
            self.sprung.set()
        return self.sprung.is_set()


class Relay:
    def __init__(self, relays, target):
        self.relays, self.target = relays, target
        self.is_online = True
        self.server = self.address = None

    async def listen(self):
        self.server = await asyncio.start_server(self.serve, "127.0.0.1", 0)
        self.address = f"127.0.0.1:{self.server.sockets[0].getsockname()[1]}"

    async def serve(self, queries, client):
        connected_at = time.monotonic()
        ends = (OSError, asyncio.IncompleteReadError, asyncio.CancelledError)
        with contextlib.suppress(*ends), contextlib.ExitStack() as stack:
            stack.callback(client.close)
            if not self.is_online:
                return
            responses, validator = await asyncio.open_connection(*self.target.rsplit(":", 1))
            stack.callback(validator.close)
            stack.callback(asyncio.create_task(self.respond(responses, client)).cancel)
            while True:
                length = await queries.readexactly(4)
                frame = length + await queries.readexactly(int.from_bytes(length, "little"))
                if not self.is_online:
                    return
                if self.relays.passes(frame, connected_at):
                    validator.write(frame)

    @staticmethod
    async def respond(responses, client):
        with contextlib.suppress(OSError), contextlib.closing(client):
            while (data := await responses.read(1 << 16)) and not client.is_closing():
                client.write(data)


class Relays:
    def __init__(self):
        self.orders = collections.Counter()  # by account
        self.traps = collections.defaultdict(list)  # by account
        self.all = []
        self.loop = asyncio.new_event_loop()
        self.thread = threading.Thread(target=self.loop.run_forever, daemon=True)
        self.thread.start()

    def before(self, target):
        self.all.append(Relay(self, target))
        asyncio.run_coroutine_threadsafe(self.all[-1].listen(), self.loop).result()
        return self.all[-1]

    def passes(self, frame, connected_at):
        if not (subject := subject_of(frame)):
            return True
        kind, account = subject
        self.orders[account] += kind == SUBMIT_ORDER
        return not any(trap.catches(kind, connected_at) for trap in self.traps[account])

    @contextlib.contextmanager
    def trap(self, account, moment):
        """Yields the event at which to kill the client, which must be dead when the block ends."""
        trap = Trap(moment)
        self.traps[account].append(trap)
        try:
            yield trap.sprung
        finally:
            trap.released_at = time.monotonic()

    def close(self):
        async def stop():
            for relay in self.all:
                relay.server.close()
            tasks = asyncio.all_tasks() - {asyncio.current_task()}
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)

        asyncio.run_coroutine_threadsafe(stop(), self.loop).result()
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join()
        self.loop.close()
