#!/usr/bin/env bash
# setup_file: `ringlet setup` and `serve --setup`, on nodes of the suite's own.
set -euo pipefail
here=$(dirname "$0")
PYTHONPATH=$here/.. exec python3 -B "$here/setup_file_test.py" "$@"
