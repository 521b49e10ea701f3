"""The tests of this folder that run in CI."""

import devices
import history
import influx_clients
import kills
import line_protocol
import mqtt
import ring
from suite import run_all

MODULES = (line_protocol, influx_clients, history, mqtt, devices, ring, kills)  # importing them registers their tests

run_all()
