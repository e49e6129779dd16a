#!/usr/bin/env bash
# Runs update.py in a cluster that starts with the library of an earlier release.
#
#   [OLD=revision or source directory of that release] update.sh 0.10.0|0.9.0|0.8.0
#
# It ends with pg_upgrade to PostgreSQL NEW_MAJOR, which versions.sh installs.
set -euo pipefail
TOP=$(cd "$(dirname "$0")/../.." && pwd)
cd "$TOP"
. test/support/cluster.sh

die()
{
	printf '%s\n0 passed, 1 failed\n' "$*"
	exit 1
}

# These releases have no tags.
declare -A LAST_COMMIT=([0.8.0]=1f43f789 [0.9.0]=7bcc90f0 [0.10.0]=375c7208)
export OLD_VERSION=$1
old=${OLD:-${LAST_COMMIT[$OLD_VERSION]}}
[ -d "$old" ] || git cat-file -e "$old^{commit}" 2>/dev/null ||
	die "$old is not in the git history; set OLD to a source directory of version $OLD_VERSION"

trap 'cluster_destroy; servers_stop; installation_destroy' EXIT
umask 022
prefer_fast_build
export BUILD=${BUILD:-build} NEW_MAJOR=${NEW_MAJOR:-18}
NEW_PG_CONFIG=$(VERSIONS=$NEW_MAJOR test/support/versions.sh --install | tail -n 1)
installation_create
[ -n "$LAKE_INSTALLATION" ] || die "this test needs a server that can be relocated"
find "$LAKE_INSTALLATION" -mindepth 1 -name 'lakefdw*' -delete
if [ ! -d "$old" ]; then
	git archive --prefix=old/ "$old" | tar -x -C "$LAKE_INSTALLATION"
	old=$LAKE_INSTALLATION/old
fi
standard=gnu23
[[ $OLD_VERSION != 0.[89].0 ]] || standard=gnu17
make -s -j"$(nproc)" -C "$old" PG_CONFIG="$PG_CONFIG" DESTDIR="$LAKE_INSTALLATION" WERROR= \
	BUILD=build PRECOMPILE=1 LAKE_ASSERTIONS= SERVER_CFLAGS_EXTRA= CFLAGS_EXTRA='-O0 -g0' \
	CFLAGS="-O0 -std=$standard -fwrapv -fno-strict-aliasing" install >/dev/null ||
	die "could not build the old version"

. test/interop/engines.sh
servers_start minio rest moto
cluster_create "shared_preload_libraries = 'lakefdw'" "lakefdw.auto_maintenance = off" \
	"lakefdw.mirror_interval = 0" "lakefdw.maintenance_naptime = 1s" "wal_level = logical" \
	"wal_retrieve_retry_interval = 100ms" "max_worker_processes = 16" "max_logical_replication_workers = 8"
as_server mkdir "$LAKE_WORK/other"
as_server tar -xz -C "$LAKE_WORK/other" hudi/cow <test/data/hudi.tar.gz

restart()
{
	as_server "$PG_BIN/pg_ctl" -D "$PGHOST/data" -s -l "$PGHOST/server.log" restart >&2
}

install_this_version()
{
	make -s PG_CONFIG="$PG_CONFIG" DESTDIR="$LAKE_INSTALLATION" install
}

install_next_version()
{
	make -s PG_CONFIG="$PG_CONFIG" DESTDIR="$LAKE_INSTALLATION" install-next-version
}

# The core does not depend on the server, so only src/pg is compiled again.
upgrade_server()
{
	local core=$BUILD/liblakecore.a old=$PG_BIN

	make -s -j"$(nproc)" PG_CONFIG="$NEW_PG_CONFIG" BUILD="$BUILD/$NEW_MAJOR" GATEWAY_LIBS= \
		CORE_LIBRARY="$core" -o "$core" install
	PG_BIN=$("$NEW_PG_CONFIG" --bindir)
	as_server "$old/pg_ctl" -D "$PGHOST/data" -s stop
	as_server mv "$PGHOST/data" "$PGHOST/old"
	cluster_initdb "$PGHOST/data"
	as_server "$PG_BIN/pg_checksums" -D "$PGHOST/data" --disable --no-sync 2>&1
	as_server cp "$PGHOST/old/postgresql.conf" "$PGHOST/data"
	as_server env -C "$PGHOST" "$PG_BIN/pg_upgrade" --no-sync -b "$old" -d old -D data >"$PGHOST/upgrade.log" ||
		{ cat "$PGHOST/upgrade.log" >&2; grep -rh -A5 ERROR "$PGHOST/data/pg_upgrade_output.d" >&2; false; }
	as_server "$PG_BIN/pg_ctl" -D "$PGHOST/data" -s -l "$PGHOST/server.log" start >&2
}

NEXT_VERSION=$(awk -F "[.']" '/^default_version/ { print $2 "." $3 + 1 ".0" }' lakefdw.control)
export -f restart install_this_version install_next_version upgrade_server as_server cluster_initdb
export CLUSTER_USER PG_BIN PG_CONFIG NEW_PG_CONFIG NEXT_VERSION
createdb shop
PGDATABASE=shop PYTHONPATH=$PYTHONPATH:$TOP/test/servers "$ENGINES_PYTHON" test/remote/update.py
