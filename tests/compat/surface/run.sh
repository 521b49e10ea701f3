#!/usr/bin/env bash
# surface: the new binary keeps the public surface of every release, and the manual's reference pages describe it.
set -euo pipefail
cd "$(dirname "$0")"
exec python3 surface_test.py "$@"
