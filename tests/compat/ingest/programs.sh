# Puts Mosquitto and Telegraf into the current folder, for this suite and for the benchmark of ingest. Source it after lib.sh.

# Unpacked instead of installed, which would start a broker.
need_mosquitto() {
  command -v mosquitto >/dev/null || { install_packages libcap2 libdlt2 libsystemd0 libwrap0 && unpack mosquitto usr/sbin/mosquitto; }
}

# need_telegraf PLUGIN,...
need_telegraf() {
  local sources
  [ ! -x telegraf ] || return 0
  need_go
  say "building Telegraf"
  sources=$(go mod download -json github.com/influxdata/telegraf@v1.37.2 | python3 -c 'import json, sys; print(json.load(sys.stdin)["Dir"])')
  (cd "$sources" && go build -o "$RINGLET_CACHE/telegraf" -tags "custom,$1" ./cmd/telegraf)
}
