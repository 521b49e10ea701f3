#!/usr/bin/env bash
# editing: a contributor's tools, with the preset `debug`. Its build has already compiled each source alone.
set -euo pipefail
# shellcheck source=tests/lib.sh
source "$(dirname "$0")/../lib.sh"

command -v clangd-19 >/dev/null || install_packages clangd-19
names_every_source() { ! files 'cli/*.cc' 'core/*.cc' 'net/*.cc' 'tests/*_test.cc' | grep -vxFf <(sed -n "s|.*\"file\": \"$root/\(.*\)\".*|\1|p" build/debug/compile_commands.json); }

check "the compilation database names every source" names_every_source
for file in cli/version.cc core/storage/engine.h net/admin/gate.cc tests/unit/os/log_file_test.cc; do
  check "clangd reads $file without an error" clangd-19 --log=error --check-locations=false --check="$file"
done
check "ctest builds and runs the CQL tests" ctest --preset release --no-tests=error --tests-regex '^cql$'
report
