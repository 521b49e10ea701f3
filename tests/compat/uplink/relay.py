"""A way from one loopback port to another that fails as networks do, without any privilege."""

import socket
import struct
import threading

from free_port import free_port

CUTS = ("reset", "silence", "no answers")


class Relay:
    """`cut(how)` holds for the connections that there are and for new ones; `mend()` for new ones alone: who lost bytes stays broken."""

    def __init__(self, to_port, to_host="127.0.0.1", host="127.0.0.1"):
        self.port, self.to_port, self.to_host = free_port(), to_port, to_host
        self.how, self.links, self.lock = None, [], threading.Lock()
        self.listener = socket.create_server((host, self.port))
        threading.Thread(target=self.accept, daemon=True).start()

    def cut(self, how):
        with self.lock:
            self.how = how
            for link in self.links:
                link.cut(how)
            self.links = []

    def mend(self):
        with self.lock:
            self.how = None

    def accept(self):
        while True:
            near, _ = self.listener.accept()
            try:
                link = Link(near, socket.create_connection((self.to_host, self.to_port)))
            except OSError:  # the far side is down
                near.close()
                continue
            with self.lock:
                if self.how:
                    link.cut(self.how)
                else:
                    self.links.append(link)
            link.start()


class Link:
    def __init__(self, near, far):
        self.near, self.far, self.how = near, far, None

    def start(self):
        threading.Thread(target=self.run, daemon=True).start()

    def run(self):
        answers = threading.Thread(target=self.carry, args=(self.far, self.near, (None,)), daemon=True)
        answers.start()
        self.carry(self.near, self.far, (None, "no answers"))
        answers.join()
        self.near.close()
        self.far.close()

    def cut(self, how):
        self.how = how
        if how == "reset":
            self.end()

    def carry(self, source, sink, passes_while):
        try:
            while piece := source.recv(65536):
                if self.how in passes_while:
                    sink.sendall(piece)
        except OSError:
            pass
        self.end()

    def end(self):
        for side in (self.near, self.far):
            try:
                side.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                side.shutdown(socket.SHUT_RDWR)
            except OSError:  # ended already
                pass
