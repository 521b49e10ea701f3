#!/usr/bin/env bash
# Java: the driver that Maven Central calls java-driver-core, version 4.
set -euo pipefail
source "$(dirname "$0")/../lib.sh"

java_with "$here/pom.xml" . "$here"/*.java
exec java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xmx256m -cp 'classes:lib/*' Suite
