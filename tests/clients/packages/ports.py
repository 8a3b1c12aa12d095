"""Ports for the servers that a test script starts.

A port is chosen before its server starts, and is unbound whenever that server is stopped. So
probing alone would let a script that runs in parallel take it. Each script therefore reserves
blocks of ports, by keeping a socket bound to the first port of the block until it exits.
"""

import random
import socket
import threading

# Below the ports of the tests in Rust, and below those of outgoing connections.
BLOCKS = range(10_000, 20_000, 50)

_reservations = []
_lock = threading.Lock()


def _bind(port, kind=socket.SOCK_STREAM):
    """A socket on this port, or None if the port is in use."""
    bound = socket.socket(type=kind)
    try:
        bound.bind(("127.0.0.1", port))
    except OSError:
        bound.close()
        return None
    return bound


def _is_free(port):
    probes = [_bind(port, kind) for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM)]
    for probe in filter(None, probes):
        probe.close()
    return all(probes)


def _reserved_ports():
    # In random order, so that a script rarely gets the ports of one that has just ended.
    for first in random.SystemRandom().sample(BLOCKS, len(BLOCKS)):
        if reservation := _bind(first):
            _reservations.append(reservation)
            yield from range(first + 1, first + BLOCKS.step)


_ports = filter(_is_free, _reserved_ports())


def free_port():
    """A port that is free for TCP and UDP, and that no other call in any running script returns."""
    with _lock:
        port = next(_ports, None)
    assert port, f"all ports from {BLOCKS.start} to {BLOCKS.stop} are reserved or in use"
    return port
