#!/usr/bin/env bash
# sbom.sh PRESET: writes build/PRESET/ringlet.cdx.json, the CycloneDX list of everything that is in build/PRESET/ringlet but is not ours:
# archives that the linker took something of, libraries of headers that a file of it includes, embedded data, fonts of the console. Versions and hashes
# are those of the packages in the sysroot, licences those of packages/components.txt. No times, no chance: the same binary, the
# same bytes. Fails where the linker used an archive that components.txt does not know.
set -euo pipefail
source "$(dirname "$0")/lib.sh"

preset=${1:?usage: sbom.sh PRESET}
out=$root/build/$preset
arch=$(arch_of "$preset")

generated() { sed -n "s/^#define $1 \"\(.*\)\"/\1/p" "$out/generated/version_generated.h"; }

# Names of the sysroot's archives that something was taken of. The linker's columns: members, taken, path.
linked_archives() { awk '$2 > 0 && $3 ~ "/sysroot/|/lib/gcc" {sub(".*/", "", $3); print $3}' "$out/ringlet.archives" | sort -u; }

# Headers of the sysroot that files of the binary include, as below usr/include.
included_headers() {
  ninja -C "$out" -t inputs ringlet | grep '\.o$' | xargs ninja -C "$out" -t deps | sed -n "s|.*/sysroot/$arch/usr/include/||p" | sort -u
}

# component NAME VERSION LICENCE SHA256 [PURL SUITE [ARCHIVES]]
component() {
  local more= linked=
  [ -z "${5:-}" ] || more+=", \"purl\": \"$5\""
  [ -z "${7:-}" ] || linked="{\"name\": \"ringlet:archives\", \"value\": \"$7\"}, "
  [ -z "${6:-}" ] || more+=", \"properties\": [$linked{\"name\": \"ringlet:suite\", \"value\": \"$6\"}]"
  printf '    {"type": "%s", "name": "%s", "version": "%s", "licenses": [{"expression": "%s"}], "hashes": [{"alg": "SHA-256", "content": "%s"}]%s}' \
    "$([ -n "${5:-}" ] && echo library || echo file)" "$1" "$2" "$3" "$4" "$more"
}

archives=$(linked_archives)
headers=$(included_headers)
inputs=$(ninja -C "$out" -t inputs ringlet)
components=() known=
while IFS='|' read -r package name licence of_archives of_headers of_generated; do
  read -r package <<<"$package"; read -r name <<<"$name"; read -r licence <<<"$licence"
  used=
  for archive in $of_archives; do grep -qxF "$archive" <<<"$archives" && used+="${used:+ }$archive"; done
  known+=" $of_archives"
  [ -n "$used" ] || { [ -n "${of_headers// /}" ] && grep -qF "${of_headers// /}" <<<"$headers"; } ||
    { [ -n "${of_generated// /}" ] && grep -qF "${of_generated// /}" <<<"$inputs"; } || continue
  read -r _ file sha256 suite < <(awk -v p="$package" '$1 == p' "$root/build/sysroot/$arch/.packages")
  version=${file#"${package}"_} version=${version%_*}
  purl="pkg:deb/debian/$package@${version//+/%2B}?arch=$arch"
  [ "$suite" != upstream ] || purl=pkg:generic/$package@$version
  components+=("$(component "$name" "${version//%3a/:}" "$licence" "$sha256" "$purl" "$suite" "$used")")
done < <(lines_of "$root/toolchains/packages/components.txt")
for archive in $archives; do
  [[ " $known " == *" $archive "* ]] || die "sbom: the linker used $archive, and toolchains/packages/components.txt does not know it"
done
for font in "$root"/web/*.woff2; do
  components+=("$(component "web/${font##*/}" "$(generated RINGLET_VERSION)" OFL-1.1 "$(sha256_of "$font")")")
done

{
  say '{'
  say '  "bomFormat": "CycloneDX", "specVersion": "1.5", "version": 1,'
  printf '  "metadata": {"component": {"type": "application", "name": "ringlet", "version": "%s", "licenses": [{"expression": "Apache-2.0"}],\n' "$(generated RINGLET_VERSION)"
  printf '    "hashes": [{"alg": "SHA-256", "content": "%s"}], "properties": [{"name": "ringlet:commit", "value": "%s"}]}},\n' "$(sha256_of "$out/ringlet")" "$(generated RINGLET_COMMIT)"
  say '  "components": ['
  printf '%s\n' "${components[@]}" | LC_ALL=C sort | sed '$!s/$/,/'
  say '  ]'
  say '}'
} >"$out/ringlet.cdx.json"
