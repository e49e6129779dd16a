#!/usr/bin/env bash
# Regenerates test/data/hudi5.tar.gz.
set -euo pipefail
cd "$(dirname "$0")"
. ../../support/java.sh
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

maven_dependency build-classpath -Dmdep.outputFile="$work/classpath"
# Hudi 0.13's Hadoop calls Subject.getSubject, which fails on Java 25.
jdk=$(find_jdk 17)
"$jdk/bin/java" -Duser.timezone=UTC -Djol.skipHotspotSAAttach=true -Djol.magicFieldOffset=true \
	--add-opens java.base/java.lang=ALL-UNNAMED --add-opens java.base/java.util=ALL-UNNAMED \
	-cp "$(cat "$work/classpath")" WriteVersion5.java "$work/hudi/version5"
find "$work" -name '.*.crc' -delete
tar --sort=name --owner=0 --group=0 --numeric-owner --mode=u+rwX,go+rX --mtime=@0 -C "$work" -cf - hudi/version5 |
	gzip -9n >../../data/hudi5.tar.gz
