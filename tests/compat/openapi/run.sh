#!/usr/bin/env bash
# openapi: requests against their routes' declarations, and Schemathesis against /api/v1/openapi.json.
# Generated requests name arbitrary paths, so everything runs unprivileged, with only loopback, and can write only to a /tmp of its own.
set -euo pipefail
# shellcheck source=tests/compat/lib.sh
source "$(dirname "$0")/../lib.sh"

python_with "$here/requirements.txt"
need bwrap bubblewrap

sandbox=(bwrap --unshare-net --unshare-pid --unshare-ipc --die-with-parent --proc /proc --dev /dev --perms 1777 --tmpfs /tmp --chdir /tmp)
for folder in /usr /bin /lib /lib64 /sys "$("$python" -c 'import sys; print(sys.base_prefix)')" "$root/tests/compat" "$RINGLET_CACHE"; do
  sandbox+=(--dir "$folder" --ro-bind-try "$folder" "$folder")
done
sandbox+=(--ro-bind "${RINGLET_BINARY:-$root/build/release/ringlet}" /ringlet --remount-ro /dev --remount-ro /)
[ "$(id -u)" -ne 0 ] || sandbox+=(setpriv --reuid 65534 --regid 65534 --clear-groups --no-new-privs)
if ! "${sandbox[@]}" true; then
  printf '%s\n' "SKIPPED: the suite openapi: this machine does not allow namespaces" "0 passed, 0 failed"
  exit 0
fi
exec "${sandbox[@]}" env -i HOME=/tmp LANG=C.UTF-8 PYTHONHASHSEED=0 PYTHONPATH="$here/..:$here" RINGLET_BINARY=/ringlet \
  RINGLET_API_EXAMPLES="${RINGLET_API_EXAMPLES:-}" RINGLET_API_SEED="${RINGLET_API_SEED:-1}" "$python" -B "$here/openapi_test.py" "$@"
