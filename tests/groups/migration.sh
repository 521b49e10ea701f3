#!/usr/bin/env bash
# migration: tests/compat/migration: tables move from a running Apache Cassandra and to it, while an application writes to both.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

run_counted tests/compat/migration/beside_cassandra.sh
report
