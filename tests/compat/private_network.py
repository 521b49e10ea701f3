"""Gives a test an address that a node does not take for loopback."""

import os
import shutil
import subprocess
import sys

from suite import Skip

ADDRESS = "192.0.2.7"  # of the loopback interface in a private network namespace


def in_private_network(function):
    """Runs the test again in a network namespace of its own, where ADDRESS exists and every port is free."""
    def run():
        if os.environ.get("RINGLET_OWN_NETWORK"):
            return function()
        unshare = ["unshare", "--net"] + ([] if os.geteuid() == 0 else ["--map-root-user"])
        if not shutil.which("ip") or subprocess.run([*unshare, "true"], capture_output=True, check=False).returncode != 0:
            raise Skip("this machine does not allow a network namespace with iptables")
        prepare = f'ip link set lo up && ip address add {ADDRESS}/32 dev lo && exec "$@"'
        inner = subprocess.run([*unshare, "sh", "-c", prepare, "sh", sys.executable, "-B", sys.argv[0], function.__name__],
                               env={**os.environ, "RINGLET_OWN_NETWORK": "1"}, capture_output=True, text=True, check=False)
        assert inner.returncode == 0 and "1 passed" in inner.stdout, inner.stdout + inner.stderr
        return None

    run.__name__, run.__doc__ = function.__name__, function.__doc__
    return run
