#!/usr/bin/env bash
# plant: CQL, InfluxQL, a roll-up, the report and a hub agree with a model of what a plant's devices measured, also through outages.
set -euo pipefail
# shellcheck source=tests/compat/lib.sh
source "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/compat/ingest/programs.sh
source "$here/../ingest/programs.sh"

python_with "$here/../python/requirements.txt" python
need mosquitto_pub mosquitto-clients
need_mosquitto
RINGLET_PREVIOUS=$("$here/../releases/unpack.sh" d7b394f)
RINGLET_0_4=$("$here/../releases/unpack.sh" 17eb2ff)
export RINGLET_PREVIOUS RINGLET_0_4 PYTHONPATH=$here/..:$here/../alerts:$here/../backup:$here/../uplink PATH=$PWD:$PATH
exec "$python" -B -W ignore "$here/plant_test.py" "$@"
