"""What idle sites cost, in real time: the timers are the kernel's and tinyproxy's."""

import contextlib
import os
import subprocess
import time

from answers import until
from hub_kit import start_hub
from networks import HUB, SUBNETS, Network, Site, make_routers
from suite import Folder, run_all, test

SECONDS, SETTLING_SECONDS = int(os.environ.get("RINGLET_IDLE_SECONDS", "1800")), 120


def output_in(network: Network, *command: str) -> str:
    with network.entered():
        return subprocess.run(command, capture_output=True, text=True, check=True).stdout


def connections(site: Site) -> set[str]:
    return {line.split()[2] for line in output_in(site.network, "ss", "-tnH", "state", "established", "not dst 127.0.0.1").splitlines()}


@test
def idle_sites() -> None:
    """an idle site keeps its connections and stays under 10 MB a month, behind tinyproxy and behind a NAT that loses keep-alives"""
    internet = Network()
    internet.add_switch(SUBNETS["direct"])
    with internet.entered(), Folder() as folder, contextlib.ExitStack() as stack:
        hub = start_hub(stack, folder, "--listen", HUB)
        routers = make_routers(hub, internet)
        sites = [Site(hub, kind, n, router) for n, (kind, router) in enumerate(routers.items())]
        for site in sites:
            site.measure(int(time.time() * 1000))
        until("the readings arrive", lambda: len(hub.totals()) == len(sites))
        time.sleep(SETTLING_SECONDS)
        routers["nat"].run("iptables -w -A FORWARD -o wan -p tcp -m length --length 52 -m statistic --mode nth --every 3 --packet 0 -j DROP")
        before = {site.kind: (site.network.wire_bytes(), connections(site)) for site in sites}
        time.sleep(SECONDS)  # the period whose traffic is counted
        costs = {site.kind: (site.network.wire_bytes() - before[site.kind][0]) / SECONDS * 30 * 86400 / 1e6 for site in sites}
        print("MB a month:", ", ".join(f"{kind} {cost:.1f}" for kind, cost in costs.items()), flush=True)
        assert int(output_in(routers["nat"], "iptables", "-w", "-nvL", "FORWARD", "1").split()[0]) > 0, "no keep-alive was dropped"
        for site in sites:
            site.measure(int(time.time() * 1000))
        until("later readings arrive", lambda: all(count == sites[0].count for count, _ in hub.totals().values()))
        for site in sites:
            assert connections(site) == before[site.kind][1] != set(), site.kind
        assert max(costs.values()) < 10


run_all()
