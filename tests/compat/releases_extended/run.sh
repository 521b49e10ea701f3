#!/usr/bin/env bash
# releases_extended: the slower tests on what each earlier release stored: compactions, joins, restores, exports and damaged files.
# ../releases/README.md describes the fixtures. Arguments name single tests.
set -euo pipefail
# shellcheck source=tests/compat/lib.sh
source "$(dirname "$0")/../lib.sh"

python_with "$here/../releases/requirements.txt" releases
PYTHONPATH=$here/..:$here/../releases exec "$python" -B -W ignore "$here/extended_test.py" "$@"
