"""Starts a node for which every hard link fails with EPERM, as on exFAT. Mounting one would need root and a kernel module."""

import concurrent.futures
import ctypes
import errno
import platform
import struct

LINKAT = {"x86_64": 265, "aarch64": 37, "armv7l": 330}
PR_SET_SECCOMP, PR_SET_NO_NEW_PRIVS, SECCOMP_MODE_FILTER = 22, 38, 2
LOAD_WORD, JUMP_IF_EQUAL, RETURN = 0x20, 0x15, 0x06
RETURN_ERRNO, ALLOW = 0x00050000, 0x7FFF0000


def forbid_links():
    """Applies to the calling thread and to the processes that it starts."""
    steps = [(LOAD_WORD, 0, 0, 0), (JUMP_IF_EQUAL, 0, 1, LINKAT[platform.machine()]), (RETURN, 0, 0, RETURN_ERRNO | errno.EPERM), (RETURN, 0, 0, ALLOW)]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
    program = struct.pack("HP", len(steps), ctypes.addressof(code))
    prctl, word = ctypes.CDLL(None).prctl, ctypes.c_ulong
    assert prctl(PR_SET_NO_NEW_PRIVS, word(1), word(0), word(0), word(0)) == 0
    assert prctl(PR_SET_SECCOMP, word(SECCOMP_MODE_FILTER), program) == 0


class without_hard_links:
    """Used like the node itself in a `with` statement."""

    def __init__(self, node):
        self.node = node

    def __enter__(self):
        with concurrent.futures.ThreadPoolExecutor(1) as thread:
            thread.submit(forbid_links).result()
            return thread.submit(self.node.start).result()

    def __exit__(self, *error):
        self.node.__exit__(*error)
