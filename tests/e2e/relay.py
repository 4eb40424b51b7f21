"""A relay between a wallet and its validators, which holds back chosen queries. It has no key."""
import contextlib
import json
import socket
import struct
import subprocess
import threading

from support import wait_until, zef

SUBMIT_PROOF, SUBMIT_ATTEMPT, SUBMIT_RELEASE = 1, 28, 29
READS = {2, 3, 4, 5, 6, 12, 21, 22}  # the queries that carry no signed order
VARIANT_AT = 12  # after the frame's length and id


def frames(connection):
    with connection.makefile("rb") as stream:
        while len(head := stream.read(4)) == 4:
            yield head + stream.read(struct.unpack("<I", head)[0])


def connect(address):
    host, port = address.rsplit(":", 1)
    return socket.create_connection((host, int(port)))


def in_background(work, *arguments):
    def run():
        with contextlib.suppress(OSError):
            work(*arguments)

    threading.Thread(target=run, daemon=True).start()


def serve(client, address, holds, held):
    with client, connect(address) as validator:
        in_background(lambda: [client.sendall(frame) for frame in frames(validator)])
        for frame in frames(client):
            if holds(frame[VARIANT_AT]):
                held.append(frame)
            else:
                validator.sendall(frame)


def accept(server, *arguments):
    while True:
        in_background(serve, server.accept()[0], *arguments)


def validators_of(network_file):
    with open(network_file) as file:
        return [validator["address"] for validator in json.load(file)["validators"]]


def first_held(network_file, arguments, holds):
    """Runs `zef ARGUMENTS`, kills it at the first query whose variant `holds` accepts, and returns its frame."""
    with open(network_file) as file:
        network = json.load(file)
    held, relayed = [], network_file + ".relayed"
    with contextlib.ExitStack() as stack:
        for validator in network["validators"]:
            server = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
            in_background(accept, server, validator["address"], holds, held)
            validator["address"] = f"127.0.0.1:{server.getsockname()[1]}"
        with open(relayed, "w") as file:
            json.dump(network, file)
        command = [zef, *map(str, arguments), "--network", relayed]
        process = stack.enter_context(subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL))
        stack.callback(process.kill)
        return wait_until(lambda: held, "the command sends its query")[0]


def deliver(frame, address):
    """Returns the variant of the validator's response, which is 0 for a refusal."""
    with connect(address) as connection:
        connection.sendall(frame)
        return next(frames(connection))[VARIANT_AT]
