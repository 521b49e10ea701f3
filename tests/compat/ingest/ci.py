"""The tests of this folder that run in CI."""

import device_access
import devices
import history
import influx_clients
import kills
import line_protocol
import mqtt
import mqtt_setup
import ring
from suite import run_all

MODULES = (line_protocol, influx_clients, history, mqtt, mqtt_setup, devices, device_access, ring, kills)  # importing them registers their tests

run_all()
