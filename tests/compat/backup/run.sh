#!/usr/bin/env bash
# backup: backups and data sets in a directory, on web servers and in a real S3 server, on nodes that it starts itself with RINGLET_BINARY
# (build/release/ringlet). The S3 server is SeaweedFS: `weed` from the PATH, or conda-forge's package, which needs micromamba.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

python_with "$here/../python/requirements.txt" python
if ! command -v weed >/dev/null && [ ! -x seaweedfs/bin/weed ] && command -v micromamba >/dev/null; then
  micromamba create -y -q -p "$PWD/seaweedfs" --override-channels -c conda-forge 'seaweedfs=4' >/dev/null
fi
export PATH=$PATH:$PWD/seaweedfs/bin RINGLET_BINARY=${RINGLET_BINARY:-$root/build/release/ringlet}
exec "$python" -B -W ignore "$here/backup_test.py" "$@"
