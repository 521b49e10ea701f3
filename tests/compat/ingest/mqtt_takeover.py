"""A ring subscribes to Debian's Mosquitto."""

import contextlib

from mqtt_broker import Broker, findings, source_of, subscribe, wait_for_rows
from ring import start_ring
from suite import test


@test
def source_in_a_ring() -> None:
    """A ring loses no message while its holder is killed and its broker is restarted in turn"""
    with contextlib.ExitStack() as stack:
        nodes = start_ring(stack)
        broker = Broker(nodes[0], f"persistence true\npersistence_location {nodes[0].folder}/\n")
        for turn in range(3):
            with broker.run() as process:
                subscribe(nodes[0], broker.url)
                holder = next(node for node in nodes if source_of(nodes[0])["node"].split(":")[0] == node.host)
                broker.publish(300)
                holder.kill()
                broker.publish(300)
                wait_for_rows(next(node for node in nodes if node is not holder), broker.sent)
                assert "mqtt_session_lost" not in findings(holder.start()), turn
                process.terminate()
                process.wait()
