#!/usr/bin/env bash
# alerts: messages to receivers, a mail server and Debian's Alertmanager, and connections through Debian's tinyproxy, in a network of the suite's own.
# RINGLET_ALERT_CYCLES adds the slow tests, with that many kills.
set -euo pipefail
# shellcheck source=tests/compat/lib.sh
source "$(dirname "$0")/../lib.sh"

python_with "$here/requirements.txt" alerts
need ip iproute2
need iptables iptables
need openssl openssl
need tinyproxy tinyproxy-bin
unpack prometheus-alertmanager usr/bin/prometheus-alertmanager
for template in usr/share/prometheus/alertmanager/{default,email}.tmpl; do # Debian's build reads them from this path
  [ ! -f "/$template" ] || continue
  unpack prometheus-alertmanager "$template"
  as_root install -D -m 644 "$(basename "$template")" "/$template"
done
if [ -n "${RINGLET_ALERT_CYCLES:-}" ] && [ ! -d postfix ]; then # only unpacked, because installing it would start it
  apt-get download -q postfix >/dev/null
  dpkg -x postfix_*.deb postfix
  rm postfix_*.deb
fi
export PATH=$PWD:$PATH PYTHONPATH=$here/..:$here/../backup

tests=("$python" -B -W ignore "$here/alerts_test.py" "$@")
if unshare --net --mount ip link set lo up 2>/dev/null; then
  RINGLET_OWN_NETWORK=1 exec unshare --net --mount bash -c 'ip link set lo up && exec "$@"' alerts "${tests[@]}"
fi
exec "${tests[@]}"
