#!/usr/bin/env bash
# Go: Apache's gocql, version 2.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

need_go
mkdir -p source
cp "$here"/*.go "$here"/go.mod "$here"/go.sum source
(cd source && go build -p 2 -o ../suite .)
exec ./suite
