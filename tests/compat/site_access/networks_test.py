"""A fleet of real sites: a third beside the hub, a third behind NAT and a third behind tinyproxy."""

import contextlib
import math
import os
import time

from answers import until
from hub_kit import Server, start_hub
from networks import HUB, SENSORS, SUBNETS, Network, Site, make_routers
from suite import Folder, run_all, test

SITES = int(os.environ.get("RINGLET_REAL_SITES", "50"))
SEND_SECONDS = int(os.environ.get("RINGLET_SEND_SECONDS", "120"))
READINGS_PER_SEND, SENDS = 60, 3


def measure(sites: list[Site], times: int) -> None:
    began = time.time()
    for n in range(times):
        due = began + n * SEND_SECONDS / READINGS_PER_SEND
        time.sleep(max(0, due - time.time()))
        for site in sites:
            site.measure(int(due * 1000))


def await_rows(hub: Server, sites: list[Site]) -> None:
    def have_arrived() -> bool:
        time.sleep(2)
        return {name: count for name, (count, _) in hub.totals().items()} == {site.name: site.count for site in sites}

    until("every reading is at the hub", have_arrived, 2 * SEND_SECONDS + 180)
    totals = hub.totals()
    assert all(math.isclose(totals[site.name][1], site.sum / 10) for site in sites), totals


def check_bytes(hub: Server, sites: list[Site]) -> None:
    before = {site.name: site.network.wire_bytes() for site in sites}
    measure(sites, SENDS * READINGS_PER_SEND)
    await_rows(hub, sites)
    readings = SENDS * READINGS_PER_SEND * SENSORS
    worst = {kind: max(site.network.wire_bytes() - before[site.name] for site in sites if site.kind == kind) / readings for kind in SUBNETS}
    print("bytes per reading on the wire, at most:", ", ".join(f"{kind} {cost:.2f}" for kind, cost in worst.items()))
    assert max(worst.values()) <= 6
    listed = {line["name"]: line["month_bytes"] for line in hub.api("sites")["sites"]}
    shares = [listed[site.name] / site.network.wire_bytes() for site in sites]
    print(f"the hub has counted {min(shares):.0%} to {max(shares):.0%} of each site's bytes")
    assert all(0.8 < share < 1.2 for share in shares)


@test
def fleet() -> None:
    """every reading of sites behind NAT and a proxy arrives, for at most 6 bytes, and also after the hub and some sites were killed"""
    internet = Network()
    internet.add_switch(SUBNETS["direct"])
    with internet.entered(), Folder() as folder, contextlib.ExitStack() as stack:
        hub = start_hub(stack, folder, "--listen", HUB)
        routers = list(make_routers(hub, internet).items())
        sites = [Site(hub, routers[n % 3][0], n, routers[n % 3][1], every_seconds=SEND_SECONDS) for n in range(SITES)]
        measure(sites, 1)
        await_rows(hub, sites)
        check_bytes(hub, sites)

        hub.process.kill()
        hub.process.wait()
        measure(sites, 3)
        for site in sites[::2]:
            site.node.process.kill()
            site.node.process.wait()
            with site.network.entered():
                site.node.start()
        hub.start()
        await_rows(hub, sites)
        assert [line["lost_rows"] for line in hub.api("sites")["sites"]] == [0] * SITES


run_all()
