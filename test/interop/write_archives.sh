#!/usr/bin/env bash
# Regenerates the archives in test/data with Spark.
#
#   write_archives.sh races|histories|avro|hudi|hudi_archived|file_types|demo ...  see write_<name>.py
#
# Spark writes under /srv/lake, so that the paths in the metadata do not depend
# on the machine.  That directory must be absent or empty.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
warehouse=/srv/lake

if [ -n "$(ls -A "$warehouse" 2>/dev/null)" ]; then
	echo "$warehouse is not empty: move it away first" >&2
	exit 1
fi
trap 'rm -rf "${warehouse:?}"' EXIT
. "$here/engines.sh"

write_archive()
{
	local name=$1 target=$here/../data/$1.tar.gz metadata newest

	mkdir -p "$warehouse"
	HADOOP_USER_NAME=lake "$ENGINES_PYTHON" "$here/write_$name.py" \
		"$warehouse" "$SPARK_ICEBERG_JAR"

	# Keep only the newest metadata file, which has all snapshots and branches.
	find "$warehouse" -name '.*.crc' -delete
	for metadata in "$warehouse/$name"/*/metadata; do
		[ -d "$metadata" ] || continue
		newest=$(cat "$metadata/version-hint.text")
		find "$metadata" -name 'v*.metadata.json' \
			! -name "v$newest.*" -delete
		mv "$metadata/v$newest.metadata.json" \
			"$metadata/$name.metadata.json"
		rm "$metadata/version-hint.text"
	done
	tar --sort=name --owner=0 --group=0 --numeric-owner \
		--mode=u+rwX,go+rX --mtime=@0 -C "$warehouse" -cf - "$name" |
		gzip -9n >"$target"
	du -h "$target"
	rm -r "${warehouse:?}"
}

for name in "$@"; do
	write_archive "$name"
done
