#!/usr/bin/env bash
# gateway_chain.sh [ARGUMENTS]: gets Mosquitto, Telegraf and InfluxDB, and runs gateway_chain.py with RINGLET_BINARY (build/release/ringlet).
set -euo pipefail
RINGLET_CACHE=$(realpath "$(dirname "$0")/../..")/build/cache/chain
# shellcheck source=tests/compat/lib.sh
source "$(dirname "$0")/../compat/lib.sh"
# shellcheck source=tests/compat/chain/programs.sh
source "$root/tests/compat/chain/programs.sh"

need_chain
need_chain_telegraf
PATH=$PWD:$PATH:/usr/sbin exec python3 -B "$here/gateway_chain.py" "$@"
