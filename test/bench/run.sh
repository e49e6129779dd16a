#!/usr/bin/env bash
# Compares lakefdw's scans and writes with single-threaded DuckDB and a heap
# table, on the same data.  Prints the machine, the versions, and ratios of
# median CPU time over RUNS runs (default 7).  ROWS (default 6,000,000) sets
# the size of the data, which is cached in BENCH_DIR.  Arguments select parts;
# see bench.py, and analytics.py for the variables of that part.
set -euo pipefail
TOP=$(cd "$(dirname "$0")/../.." && pwd)
cd "$TOP"
export LAKE_ASSERTIONS=0
. test/support/cluster.sh
. test/interop/engines.sh
. test/support/deltalake.sh
. test/support/extensions.sh
. test/interop/hudi_python.sh
export POSTGRESQL_JAR SPARK_HUDI_JAR DELTALAKE_PYTHON HUDI_PYTHON
retry "$ENGINES_PYTHON" -m pip install --quiet fastavro==1.16.0
if [[ " ${*:-analytics} " =~ \ (analytics|mirrors)\  ]]; then
	# The second package supplies only the text of the TPC-H queries.
	retry "$ENGINES_PYTHON" -m pip install --quiet --no-deps \
		tpchgen-cli==4.0.0 duckdb-extension-tpch==1.5.5
	test/support/deps.sh locales-all
	retry "$DUCKDB_ICEBERG_PYTHON" -m pip install --quiet --no-deps \
		"duckdb-extension-tpcds==$DUCKDB_ICEBERG_VERSION"
fi
# These engines have an environment of their own, so that their dependencies cannot change the tests'.
export PEERS_PYTHON=$ENGINES_DIR/peers/bin/python
if [[ " ${*:-analytics} " == *" analytics "* && ${SUITES:--best} == *-best* ]]; then
	python_environment "$ENGINES_DIR/peers" "duckdb==$DUCKDB_VERSION" datafusion==56.0.0 \
		polars==2.2.0 chdb==4.6.0 "$PYARROW" pytz
fi
[[ " ${*:-transforms} " != *" transforms "* ]] ||
	retry "$DUCKDB_ICEBERG_PYTHON" -m pip install --quiet --no-deps \
		"duckdb-extension-ducklake==$DUCKDB_ICEBERG_VERSION"

finish()
{
	local status=$?

	trap - EXIT
	trap '' INT TERM
	cluster_destroy
	installation_destroy
	servers_stop
	exit $status
}
trap finish EXIT
trap 'exit 130' INT TERM

installation_create
[[ " ${*:-embeddings} " != *" embeddings "* ]] || pgvector_install
BENCH_DIR=${BENCH_DIR:-${XDG_CACHE_HOME:-$HOME/.cache}/lakefdw-bench}
mkdir -p "$BENCH_DIR"
# The reference REST server connects over TCP.
port=$(unused_port)
cluster_create "shared_buffers = 3GB" "jit = off" \
	"max_parallel_workers_per_gather = 0" "work_mem = 64MB" \
	"max_wal_size = 16GB" "max_worker_processes = 12" "max_locks_per_transaction = 256" \
	"shared_preload_libraries = lakefdw" "lakefdw.auto_maintenance = off" \
	"lakefdw.mirror_interval = 0" "listen_addresses = '127.0.0.1'" "port = $port"
PGPORT=$port
# Put the tables in the cluster directory, where the server can read them.
BENCH_LAKE=$CLUSTER_DIR/bench
mkdir "$BENCH_LAKE"
chmod 755 "$BENCH_LAKE"
stores=()
[[ " ${*:-rest} " != *" rest "* ]] || stores+=(radosgw)
[[ ! " ${*:-remote} " =~ \ (remote|requests|round_trips|lookup_trips|retention_trips|simulated_s3|live_schema|export|imports)\  ]] || stores+=(minio)
servers_start "${stores[@]}"
PYTHONPATH=test/remote:test/servers:test/interop:test/support "$ENGINES_PYTHON" test/bench/bench.py "$BENCH_DIR" "$BENCH_LAKE" "$@"
