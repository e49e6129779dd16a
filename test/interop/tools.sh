#!/usr/bin/env bash
# Installs dbt, SQLMesh, dlt, pandas and Prometheus unless they are cached, and tests what the
# manual says about them.  TESTS selects some, by these names.  Ends with "N passed, N failed".
set -euo pipefail
TOP=$(cd "$(dirname "$0")/../.." && pwd)
cd "$TOP"
. test/support/cluster.sh

# SQLMesh needs an older pandas than clients.sh tests.
venv=${ENGINES_DIR:-$CACHE_HOME/lakefdw-engines}/pipelines
python_environment "$venv" "${DBT[@]}" sqlmesh==0.236.4 'dlt[postgres]==1.34.0' pandas==2.3.3 \
	sqlalchemy==2.1.11
prometheus=${ENGINES_DIR:-$CACHE_HOME/lakefdw-engines}/prometheus
install_once "$prometheus" from_debian prometheus prometheus-sql-exporter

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

installation_create
cluster_create "shared_preload_libraries = 'lakefdw'" "wal_level = logical"
export DO_NOT_TRACK=1 SQLMESH__DISABLE_ANONYMIZED_ANALYTICS=true RUNTIME__DLTHUB_TELEMETRY=false
# shellcheck disable=SC2086
PATH=$prometheus/usr/bin:$PATH "$venv/bin/python" test/interop/tools.py ${TESTS:-}
