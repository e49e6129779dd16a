#!/usr/bin/env bash
# Tests durations, embeddings and geometries with pyarrow, PyIceberg, DuckDB, pgvector and PostGIS,
# which it installs unless they are cached.  Ends with "N passed, N failed".
#
#   types.sh [durations] [embeddings] [geometries]
#
# Geometries need a server from Debian, and halfvec is tested from PostgreSQL 16 on.
set -euo pipefail
TOP=$(cd "$(dirname "$0")/../.." && pwd)
cd "$TOP"
. test/support/cluster.sh
. test/support/extensions.sh

prefer_fast_build
venv=${ENGINES_DIR:-$CACHE_HOME/lakefdw-engines}/types
python_environment "$venv" "pyiceberg==$PYICEBERG_VERSION" "duckdb==$DUCKDB_VERSION" \
	"$PSYCOPG2" "$PYARROW"
if [ $# = 0 ]; then
	set -- durations embeddings
	! is_debian_server || set -- "$@" geometries
fi
[[ " $* " != *" geometries "* ]] || postgis_install

finish()
{
	local status=$?

	trap - EXIT
	trap '' INT TERM
	cluster_destroy
	installation_destroy
	exit $status
}
trap finish EXIT
trap 'exit 130' INT TERM

installation_create install
[[ " $* " != *" embeddings "* ]] || pgvector_install
cluster_create "shared_preload_libraries = 'lakefdw'" "lakefdw.auto_maintenance = off" \
	"lakefdw.mirror_interval = 0"
"$venv/bin/python" test/interop/type_checks.py "$LAKE_WORK" "$@"
