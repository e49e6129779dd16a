#!/usr/bin/env bash
# Interoperability tests.  First other engines write tables, and we must return
# the same rows as they do, including for old snapshots and random filters.
# Then we write, alone and concurrently with them, and they must read our rows.
# Ends with "N passed, N failed".  Fails if an engine cannot be installed.
#
#   [PART=iceberg|others] run.sh [suite ...]     also runs these suites of run_tests.sh
#
# CHECKS="writes delta" selects scripts, and SUBJECTS="types deletes" parts of writes.py.
set -euo pipefail
TOP=$(cd "$(dirname "$0")/../.." && pwd)
cd "$TOP"
. test/support/cluster.sh
. test/interop/engines.sh
. test/interop/hudi_python.sh
. test/support/deltalake.sh

warehouse=
hosted=
written=
out=
finish()
{
	local status=$?

	trap - EXIT
	trap '' INT TERM
	cluster_destroy
	installation_destroy
	rm -rf ${warehouse:+"$warehouse"} ${hosted:+"$hosted"} \
		${written:+"$written"} ${out:+"$out"}
	exit $status
}
trap finish EXIT
trap 'exit 130' INT TERM

# begin SCRIPT DESCRIPTION: if CHECKS selects the script, announces it and succeeds.
begin()
{
	[[ " ${CHECKS:-$1} " == *" $1 "* ]] && echo "$1: $2"
}

# compare SCRIPT DESCRIPTION ARG ...: if it is selected, runs SCRIPT.py in a new database.
compare()
{
	begin "$1" "$2" || return 0
	use_database "$1"
	count "$ENGINES_PYTHON" "test/interop/$1.py" "${@:3}"
}

# Runs any command that ends with "N passed, N failed", and adds up its counts.
count()
{
	local line started=$SECONDS

	"$@" >"$out" 2>>"$log" || true
	line=$(grep -E '^[0-9]+ passed, [0-9]+ failed$' "$out" | tail -1 || true)
	if [ -z "$line" ]; then
		cat "$out"
		tail -n 40 "$log"
		line="0 passed, 1 failed"
	fi
	grep -vE '^[0-9]+ passed, [0-9]+ failed$' "$out" || true
	echo "  $line ($((SECONDS - started)) s)"
	passed=$((passed + ${line%% *}))
	line=${line#*, }
	failed=$((failed + ${line%% *}))
}

# Creates a database, in which the following scripts run.
use_database()
{
	cluster_psql -q -c "CREATE DATABASE $1" -d postgres
	export PGDATABASE=$1
}

installation_create install-test-library
# Spark and PyIceberg connect to the hosted catalog over TCP.
port=$(unused_port)
cluster_create "listen_addresses = '127.0.0.1'" "port = $port"
export PGPORT=$port
warehouse=$(mktemp -d "${TMPDIR:-/tmp}/lakefdw.XXXXXX")
hosted=$(mktemp -d "${TMPDIR:-/tmp}/lakefdw.XXXXXX")
written=$(mktemp -d "${TMPDIR:-/tmp}/lakefdw.XXXXXX")
out=$(mktemp "${TMPDIR:-/tmp}/lakefdw.XXXXXX")
chmod 755 "$warehouse"
# The server and the engines both create files here, as different users.
chmod 777 "$hosted" "$written"
passed=0
failed=0

export HADOOP_USER_NAME=lake TZ=UTC HUDI_PYTHON SPARK_CONF_DIR=$TOP/test/interop/spark
mkdir -p build/log
log=build/log/interop-${PART:-engines}.log

# These scripts share a lake and a database.
check_reads()
{
	"$ENGINES_PYTHON" test/interop/write_lake.py "$warehouse" \
		"$SPARK_ICEBERG_JAR" >"$log" 2>&1 || { tail -n 40 "$log"; exit 1; }
	echo "comparing rows"
	count "$ENGINES_PYTHON" test/interop/compare.py "$warehouse" "$SPARK_ICEBERG_JAR" "$LAKE_DIR"
	echo "comparing metadata tables"
	count "$ENGINES_PYTHON" test/interop/metadata_tables.py "$warehouse" "$SPARK_ICEBERG_JAR"
	echo "comparing changes between snapshots"
	count "$ENGINES_PYTHON" test/interop/changes.py "$warehouse" "$SPARK_ICEBERG_JAR"
}

check_iceberg()
{
	local jars=("$SPARK_ICEBERG_JAR" "$POSTGRESQL_JAR")

	if begin compare "writing a lake with Spark, PyIceberg and DuckDB"; then
		check_reads
	fi
	compare hosted "committing through the hosted catalog, and comparing every version" \
		"$hosted" "${jars[@]}"
	# shellcheck disable=SC2086
	compare writes "writing tables, and checking them with Spark, PyIceberg and DuckDB" \
		"$written" "${jars[@]}" ${SUBJECTS:-}
	compare mirrors "using lakefdw-rest and reading mirrors with Spark, PyIceberg and DuckDB" \
		"$written" "${jars[@]}"
}

check_others()
{
	compare plain_parquet "comparing plain Parquet files" "$written"
	PYTHONPATH=$PYTHONPATH:test/differential \
		compare nanoseconds "filtering and deleting by timestamps with nanoseconds" "$written"
	compare hudi_pins "reading a Hudi table while Spark writes it" "$written"
	compare hudi_writes "writing Hudi tables, alone and beside Spark" "$written"
	compare three_formats "writing and rolling back all three formats beside Spark" \
		"$written" "$SPARK_ICEBERG_JAR" "$POSTGRESQL_JAR"
	if begin clients "running the recipes for dbt, Django, pandas, SQLAlchemy and PgBouncer"; then
		count env -u PGPORT test/interop/clients.sh
	fi
	compare variants "comparing variants" "$written"
	if begin delta "writing Delta tables, and checking them with deltalake and Spark"; then
		use_database delta
		count "$DELTALAKE_PYTHON" test/interop/delta.py "$written" "$ENGINES_PYTHON"
	fi
	compare reverts "reverting the commits of PyIceberg" "$written" pyiceberg
	use_database delta_reverts
	if begin reverts "reverting the commits of deltalake"; then
		count "$DELTALAKE_PYTHON" test/interop/reverts.py "$written" deltalake
	fi
	compare repairs "repairing random histories of PyIceberg and DuckDB" "$written" \
		pyiceberg-sql pyiceberg duckdb
	if begin repairs "repairing random histories of deltalake"; then
		use_database delta_repairs
		count "$DELTALAKE_PYTHON" test/interop/repairs.py "$written" deltalake
	fi
	if begin shared_merges "picking and merging in histories shared with PyIceberg and deltalake"
	then
		test/support/deps.sh locales-all >&2
		PYTHONPATH=$PYTHONPATH:test/differential \
			count "$ENGINES_PYTHON" test/interop/shared_merges.py pyiceberg
		PYTHONPATH=$PYTHONPATH:test/differential \
			count "$DELTALAKE_PYTHON" test/interop/shared_merges.py deltalake
	fi
	if [ -n "${LAKEFDW_CORPUS:-}" ] &&
		begin run_delta "comparing the Delta tables of the corpus with deltalake"; then
		count "$DELTALAKE_PYTHON" test/corpus/run_delta.py
	fi
}

for part in ${PART:-iceberg others}; do
	"check_$part"
done
if [ $# -gt 0 ]; then
	echo "running the suites $*"
	count test/support/run_tests.sh "$@"
fi
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ] && [ "$passed" -gt 0 ]
