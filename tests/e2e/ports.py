"""Reserves loopback ports for servers that start later."""
import random
import resource
import socket

holders = []
resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)  # for the holders


def free_port():
    """Below the ephemeral range, so that no connection takes it while its server restarts. It stays bound until this
    process ends, so that no concurrent test finds it free. A server can bind it too, because both sockets have
    SO_REUSEADDR."""
    while True:
        holder = socket.socket()
        try:
            holder.bind(("127.0.0.1", random.SystemRandom().randrange(10_000, 32_000)))
        except OSError:
            holder.close()
            continue
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holders.append(holder)
        return holder.getsockname()[1]
