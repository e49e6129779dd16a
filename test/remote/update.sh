#!/usr/bin/env bash
# Runs update.py in a cluster that starts with the library of the previous release.
# OLD is a git revision or a source directory of that release.
set -euo pipefail
TOP=$(cd "$(dirname "$0")/../.." && pwd)
cd "$TOP"
. test/support/cluster.sh

die()
{
	printf '%s\n0 passed, 1 failed\n' "$*"
	exit 1
}

# The default is the last commit of 0.8.0, which has no tag.
old=${OLD:-1f43f789}
[ -d "$old" ] || git cat-file -e "$old^{commit}" 2>/dev/null ||
	die "$old is not in the git history; set OLD to a source directory of version 0.8.0"

trap 'cluster_destroy; servers_stop; installation_destroy' EXIT
umask 022
installation_create
[ -n "$LAKE_INSTALLATION" ] || die "this test needs a server that can be relocated"
find "$LAKE_INSTALLATION" -mindepth 1 -name 'lakefdw*' -delete
if [ ! -d "$old" ]; then
	git archive --prefix=old/ "$old" | tar -x -C "$LAKE_INSTALLATION"
	old=$LAKE_INSTALLATION/old
fi
make -s -j"$(nproc)" -C "$old" PG_CONFIG="$PG_CONFIG" DESTDIR="$LAKE_INSTALLATION" WERROR= \
	CFLAGS='-O0 -fwrapv -fno-strict-aliasing' CFLAGS_EXTRA=-O0 install >/dev/null ||
	die "could not build the old version"

. test/interop/engines.sh
servers_start minio rest moto
cluster_create "shared_preload_libraries = 'lakefdw'" "lakefdw.auto_maintenance = off" \
	"lakefdw.mirror_interval = 0"
as_server mkdir "$LAKE_WORK/other"
as_server tar -xz -C "$LAKE_WORK/other" hudi/cow <test/data/hudi.tar.gz

install_new_version()
{
	as_server "$PG_BIN/pg_ctl" -D "$PGHOST/data" -s stop &&
		make -s PG_CONFIG="$PG_CONFIG" DESTDIR="$LAKE_INSTALLATION" install >/dev/null &&
		as_server "$PG_BIN/pg_ctl" -D "$PGHOST/data" -s -l "$PGHOST/server.log" start
}
export -f install_new_version as_server
export CLUSTER_USER PG_BIN PG_CONFIG
createdb shop
PGDATABASE=shop PYTHONPATH=$PYTHONPATH:$TOP/test/servers "$ENGINES_PYTHON" test/remote/update.py
