#!/usr/bin/env bash
# rule_kinds: what holds for every kind of rule, on nodes of the suite's own.
set -euo pipefail
here=$(dirname "$0")
PYTHONPATH=$here/.. exec python3 -B "$here/rule_kinds_test.py" "$@"
