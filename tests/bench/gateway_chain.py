"""Ringlet beside Telegraf between Mosquitto and InfluxDB: the CPU time, peak memory and disk writes of the process in the middle.

100 sensors publish one line of line protocol in each message at QoS 1. Both programs have a persistent session and compress their requests.
Ringlet runs with one shard and --memory 64M, and syncs each message before its acknowledgement; Telegraf buffers in memory. Mosquitto's
queue has no limit. Its window is 1,000, because Telegraf acknowledges only after a flush. A run ends when InfluxDB has every reading.
"""

import argparse
import functools
import os
import pathlib
import signal
import subprocess
import tempfile
import time

import ingest_servers as servers
import mqtt_publisher
import rounds
from ingest import live

# The number of messages, and their rate. The gateway is suspended while a backlog is published.
WORKLOADS = {"backlog": (100_000, 0), "full-speed": (100_000, 0), "1000-a-second": (20_000, 1000),
             "100-a-second": (3000, 100), "10-a-second": (300, 10)}


def start_telegraf(chain: servers.InfluxDb, _: list[str]) -> subprocess.Popen[bytes]:
    (chain.folder / "telegraf.conf").write_text(f"""
        [agent]
        omit_hostname = true
        [[inputs.mqtt_consumer]]
        servers = ["tcp://127.0.0.1:{chain.mqtt_port}"]
        topics = ["plant/#"]
        topic_tag = ""
        qos = 1
        persistent_session = true
        client_id = "telegraf"
        data_format = "influx"
        influx_timestamp_precision = "1ms"
        [[outputs.influxdb]]
        urls = ["http://127.0.0.1:{chain.port}"]
        database = "bench"
        content_encoding = "gzip"
        skip_database_creation = true""")
    return chain.start(["telegraf", "--config", chain.folder / "telegraf.conf"])


def start_ringlet(chain: servers.InfluxDb, uplink_flags: list[str]) -> subprocess.Popen[bytes]:
    (chain.folder / "ringlet").mkdir()
    node = servers.Ringlet(chain.folder / "ringlet")
    chain.processes.append(node.process)
    node.connect()
    node.run("mqtt", "add", "plant/#", "--keyspace", "bench", "--http-port", node.port)
    node.run("uplink", "add", "cloud", "--to", f"http://127.0.0.1:{chain.port}/write?db=bench", "--format", "line-protocol",
             "--table", "bench.*", "--http-port", node.port, *uplink_flags)
    node.run("mqtt", "source", "add", "plant", "--url", f"mqtt://127.0.0.1:{chain.mqtt_port}", "--http-port", node.port)
    return node.process


GATEWAYS = {"Ringlet": start_ringlet, "Telegraf": start_telegraf}


def kernel_figure(pid: int, file: str, key: str) -> int:
    return int(pathlib.Path(f"/proc/{pid}/{file}").read_text().split(f"\n{key}:")[1].split()[0])


def has_arrived(chain: servers.InfluxDb, count: int) -> bool:
    try:
        return chain.count() == count
    except KeyError:  # InfluxDB has no series yet
        return False


def measure(gateway: str, workload: str, uplink_flags: list[str]) -> dict[str, float]:
    count, rate = WORKLOADS[workload]
    with tempfile.TemporaryDirectory(dir="/var/tmp") as folder:
        chain = servers.InfluxDb(pathlib.Path(folder))
        try:
            messages = mqtt_publisher.packets((f"plant/sensor{n % 100}", line) for n, line in enumerate(live(100, 1)(count, chain.folder)))
            chain.connect()
            chain.prepare()
            (chain.folder / "mosquitto.conf").write_text(
                f"listener {chain.mqtt_port} 127.0.0.1\nallow_anonymous true\nset_tcp_nodelay true\nmax_queued_messages 0\n"
                "max_inflight_messages 1000\nlog_type error\nlog_type information\nlog_type subscribe\n")
            chain.start(["mosquitto", "-c", chain.folder / "mosquitto.conf"])
            servers.until("Mosquitto runs", lambda: " running\n" in chain.log())
            pid = GATEWAYS[gateway](chain, uplink_flags).pid
            servers.until(f"{gateway} has subscribed", lambda: "1 plant/#" in chain.log())
            time.sleep(1)  # the work of the start does not count
            cpu, written = rounds.cpu_seconds(pid), kernel_figure(pid, "io", "write_bytes")
            if workload == "backlog":
                os.kill(pid, signal.SIGSTOP)
            mqtt_publisher.publish(chain.mqtt_port, messages, rate)
            os.kill(pid, signal.SIGCONT)
            servers.until("InfluxDB has every reading", lambda: has_arrived(chain, count), 0.5)
            return {"cpu": (rounds.cpu_seconds(pid) - cpu) * 1e6 / count, "memory": kernel_figure(pid, "status", "VmHWM") / 1024,
                    "written": (kernel_figure(pid, "io", "write_bytes") - written) / count}
        except RuntimeError as error:
            raise RuntimeError(f"{gateway}, {workload}: {error}. The log ends with:\n{chain.log()[-2000:]}") from error
        finally:
            chain.stop()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", nargs="+", choices=WORKLOADS, default=list(WORKLOADS))
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--every", help="Ringlet's uplink sends this often; Telegraf flushes every 10s or 1,000 readings")
    options = parser.parse_args()
    flags = ["--every", options.every] if options.every else []
    for workload in options.only:
        samples = rounds.alternate({name: functools.partial(measure, name, workload, flags) for name in GATEWAYS}, options.rounds)
        print(rounds.line(f"{workload}: CPU microseconds per message", rounds.field(samples, "cpu"), ".1f"))
        print(rounds.line(f"{workload}: peak MiB", rounds.field(samples, "memory")))
        print(rounds.line(f"{workload}: bytes written per message", {"Ringlet": rounds.field(samples, "written")["Ringlet"]}), flush=True)


if __name__ == "__main__":
    main()
