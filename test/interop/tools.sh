#!/usr/bin/env bash
# Installs dbt, SQLMesh, dlt, pandas and Prometheus unless they are cached, and tests what the
# manual says about them.  TESTS selects some, by these names.  Ends with "N passed, N failed".
set -euo pipefail
TOP=$(cd "$(dirname "$0")/../.." && pwd)
cd "$TOP"
. test/support/cluster.sh

# SQLMesh needs an older pandas than clients.sh tests.
venv=${ENGINES_DIR:-${XDG_CACHE_HOME:-$HOME/.cache}/lakefdw-engines}/pipelines
packages=(dbt-core==1.10.23 dbt-postgres==1.9.1 sqlmesh==0.236.4 'dlt[postgres]==1.31.0'
	pandas==2.3.3 sqlalchemy==2.1.10)
test/support/deps.sh python3-venv >&2
if [ "$(cat "$venv/installed" 2>/dev/null)" != "${packages[*]}" ]; then
	python3 -m venv "$venv"
	retry "$venv/bin/python" -m pip install --quiet "${packages[@]}"
	# Installing these packages would start their services.
	retry as_root apt-get update -qq
	(cd "$venv" && retry apt-get download -qq prometheus prometheus-sql-exporter)
	for package in "$venv"/*.deb; do
		dpkg -x "$package" "$venv"
		rm "$package"
	done
	echo "${packages[*]}" >"$venv/installed"
fi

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
PATH=$venv/usr/bin:$PATH "$venv/bin/python" test/interop/tools.py ${TESTS:-}
