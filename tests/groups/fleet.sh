#!/usr/bin/env bash
# fleet: the tests of sites and hubs at their full size.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

if RINGLET_SITES=${RINGLET_SITES:-1000} RINGLET_SIM_SEEDS=${RINGLET_SIM_SEEDS:-1} build/release/sim_tests -tc='sim: fleet: every*'; then
  count 1 0
else
  count 0 1
fi
RINGLET_SETUP_SITES=${RINGLET_SETUP_SITES:-20} run_counted tests/compat/hub_setups/run.sh three_changes taken_over_box owner_keeps_control closed_targets
RINGLET_SETUP_SITES=${RINGLET_SETUP_SITES:-20} run_counted tests/compat/hub_setups/run.sh differing_stores ring_goes_back earlier_release
RINGLET_PLANT_OUTAGES=${RINGLET_PLANT_OUTAGES:-12} run_counted tests/compat/plant/run.sh outages
run_counted tests/compat/gateway/rolling.sh --hub
firmware/build.sh x86-64
run_counted tests/compat/gateway/on_image.sh x86-64 fleet
RINGLET_CROWD=${RINGLET_CROWD:-1000} run_counted tests/compat/site_access/run.sh crowd
run_counted tests/compat/site_access/networks.sh
report
