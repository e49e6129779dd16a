#!/usr/bin/env bash
# Writes <version>.tar.gz, with a dump of fill.sql's database and its warehouse.  In the dump,
# @WAREHOUSE@ stands for the directory of the latter.
#
#   make_dump.sh [SOURCE]     SOURCE is the source directory of the release, by default this one
set -euo pipefail
TOP=$(cd "$(dirname "$0")/../../.." && pwd)
cd "${1:-$TOP}"
. "$TOP/test/support/cluster.sh"

trap 'cluster_destroy; installation_destroy' EXIT
installation_create
cluster_create "shared_preload_libraries = lakefdw" "lakefdw.auto_maintenance = off" \
	"lakefdw.mirror_interval = 0"
as_server mkdir "$LAKE_WORK/warehouse"
cluster_psql -q -c 'CREATE ROLE admin SUPERUSER LOGIN; CREATE ROLE keeper; CREATE ROLE reader' \
	-c 'CREATE DATABASE shop OWNER keeper'
export PGUSER=admin PGDATABASE=shop
cluster_psql -q -v ON_ERROR_STOP=1 -v warehouse="$LAKE_WORK/warehouse" -o /dev/null \
	-f "$TOP/test/data/dumps/fill.sql"
version=$(cluster_psql -Atc "SELECT extversion FROM pg_extension WHERE extname = 'lakefdw'")

# Older versions of psql do not have \restrict.
pg_dump | sed -E -e "s|$LAKE_WORK/warehouse|@WAREHOUSE@|g" -e '/^\\(un)?restrict /d' >"$LAKE_WORK/dump.sql"
tar -C "$LAKE_WORK" --sort=name --owner=0 --group=0 --numeric-owner -c dump.sql warehouse |
	gzip -9n >"$TOP/test/data/dumps/$version.tar.gz"
