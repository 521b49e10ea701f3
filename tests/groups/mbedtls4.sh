#!/usr/bin/env bash
# mbedtls4: the code that uses mbedTLS, compiled against conda-forge's 4.1. That build has no locks, so it only runs tests with one thread.
set -euo pipefail
# shellcheck source=tests/lib.sh
source "$(dirname "$0")/../lib.sh"

library=$root/build/cache/mbedtls4
if [ ! -f "$library/lib/libmbedtls.a" ] && [ "$(arch_of release)" = amd64 ] && command -v micromamba >/dev/null; then
  micromamba create -y -q -p "$library" --override-channels -c conda-forge --no-deps mbedtls=4.1 >/dev/null
fi
command -v openssl >/dev/null || install_packages openssl
RINGLET_MBEDTLS4=$library PYTHONPATH=tests/compat exec python3 -B tests/compat/setup/mbedtls4_test.py "$@"
