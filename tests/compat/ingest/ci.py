"""The tests of this folder that run in CI."""

import devices
import kills
import line_protocol
import mqtt
import ring
from suite import run_all

MODULES = (line_protocol, mqtt, devices, ring, kills)  # importing them registers their tests

run_all()
