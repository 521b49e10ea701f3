#!/usr/bin/env bash
# run.sh [SUITE.mjs]: the node's web page in a real browser, Debian's Chromium driven by playwright-core.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

need_node
need chromium-headless-shell chromium-headless-shell
PATH=$PATH:/usr/sbin
need mosquitto_pub mosquitto-clients
need nginx nginx
need openssl openssl
if stale installed "$here/package-lock.json"; then
  cp "$here/package.json" "$here/package-lock.json" .
  npm ci --no-audit --no-fund --loglevel=error
  fresh installed "$here/package-lock.json"
fi
python_with "$here/../alerts/requirements.txt" alerts
export RINGLET_MAIL_PYTHON=$python RINGLET_MAIL_SERVER=$here/../alerts/mail_server.py
mkdir -p web
cp "$here"/*.mjs .
cp "$root"/web/*.js "$root"/web/docs/{first-sensor,security}.md "$root"/tests/compat/manual/17eb2ff.txt web/
export RINGLET_BINARY=${RINGLET_BINARY:-$root/build/release/ringlet}  # for the node that is claimed
exec node "${1:-suite.mjs}"
