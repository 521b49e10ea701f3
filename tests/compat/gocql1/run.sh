#!/usr/bin/env bash
# Go: gocql, version 1.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

need_go
mkdir -p source
cp "$here"/*.go "$here"/go.mod "$here"/go.sum source
(cd source && go build -p 2 -o ../suite .)
RINGLET_GRAFANA_PAGE=$root/web/docs/grafana.md exec ./suite
