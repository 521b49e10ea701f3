"""The tests of this folder that run in CI."""

import device_access
import devices
import history
import home_assistant
import influx_clients
import keyspace_retention
import kills
import line_protocol
import mqtt
import mqtt_rules
import mqtt_setup
import mqtt_source
import query_route
import ring
import shared_topics
from suite import run_all

# Importing them registers their tests.
MODULES = (line_protocol, influx_clients, history, keyspace_retention, mqtt, mqtt_rules, mqtt_setup, mqtt_source, devices,
           shared_topics, home_assistant, device_access, ring, query_route, kills)

run_all()
