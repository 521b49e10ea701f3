#!/usr/bin/env python3
"""free_port.py: a port of 127.0.0.1 that nobody listens on.

Linux gives the ports from 32768 up to connections that go out, so one from there could be taken before a node listens on it.
"""

import itertools
import random
import socket

# A port that was handed out may have no listener yet, so a process repeats none before it has used them all.
PORTS = itertools.cycle(random.SystemRandom().sample(range(20000, 32768), 12768))


def free_port(host="127.0.0.1"):
    while True:
        port = next(PORTS)
        with socket.socket() as s:
            try:
                s.bind((host, port))
                return port
            except OSError:
                continue


if __name__ == "__main__":
    print(free_port())
