#!/usr/bin/env bash
# Interoperability tests.  First other engines write tables, and we must return
# the same rows as they do, including for old snapshots and random filters.
# Then we write, alone and concurrently with them, and they must read our rows.
# Ends with "N passed, N failed".  Fails if an engine cannot be installed.
#
#   [PART=iceberg|others] run.sh [suite ...]     also runs these suites of run_tests.sh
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

# Runs a comparison script, and adds its counts to the totals.
compare()
{
	count "$ENGINES_PYTHON" "$@"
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

check_iceberg()
{
	echo "writing a lake with Spark, PyIceberg and DuckDB"
	"$ENGINES_PYTHON" test/interop/write_lake.py "$warehouse" \
		"$SPARK_ICEBERG_JAR" >"$log" 2>&1 || { tail -n 40 "$log"; exit 1; }
	echo "comparing rows"
	compare test/interop/compare.py "$warehouse" "$SPARK_ICEBERG_JAR" "$LAKE_DIR"
	echo "comparing metadata tables"
	compare test/interop/metadata_tables.py "$warehouse" "$SPARK_ICEBERG_JAR"
	echo "comparing changes between snapshots"
	compare test/interop/changes.py "$warehouse" "$SPARK_ICEBERG_JAR"
	echo "committing through the hosted catalog, and comparing every version"
	use_database hosted
	compare test/interop/hosted.py "$hosted" "$SPARK_ICEBERG_JAR" \
		"$POSTGRESQL_JAR"
	echo "writing tables, and checking them with Spark, PyIceberg and DuckDB"
	use_database writes
	compare test/interop/writes.py "$written" "$SPARK_ICEBERG_JAR" \
		"$POSTGRESQL_JAR"
	echo "using lakefdw-rest and reading mirrors with Spark, PyIceberg and DuckDB"
	use_database mirrors
	compare test/interop/mirrors.py "$written" "$SPARK_ICEBERG_JAR" "$POSTGRESQL_JAR"
}

check_others()
{
	echo "comparing plain Parquet files"
	use_database plain_parquet
	compare test/interop/plain_parquet.py "$written"
	echo "reading a Hudi table while Spark writes it"
	use_database hudi
	compare test/interop/hudi_pins.py "$written"
	echo "writing Hudi tables, alone and beside Spark"
	use_database hudi_writes
	compare test/interop/hudi_writes.py "$written"
	echo "writing and rolling back all three formats beside Spark"
	use_database three_formats
	compare test/interop/three_formats.py "$written" "$SPARK_ICEBERG_JAR" "$POSTGRESQL_JAR"
	echo "running the recipes for dbt, Django, pandas, SQLAlchemy and PgBouncer"
	count env -u PGPORT test/interop/clients.sh
	echo "comparing variants"
	use_database variants
	compare test/interop/variants.py "$written"
	echo "writing Delta tables, and checking them with deltalake and Spark"
	use_database delta
	count "$DELTALAKE_PYTHON" test/interop/delta.py "$written" "$ENGINES_PYTHON"
	echo "reverting the commits of PyIceberg and deltalake"
	use_database reverts
	compare test/interop/reverts.py "$written" pyiceberg
	use_database delta_reverts
	count "$DELTALAKE_PYTHON" test/interop/reverts.py "$written" deltalake
	echo "picking and merging in random histories shared with PyIceberg and deltalake"
	PYTHONPATH=$PYTHONPATH:test/differential compare test/interop/shared_merges.py pyiceberg
	PYTHONPATH=$PYTHONPATH:test/differential \
		count "$DELTALAKE_PYTHON" test/interop/shared_merges.py deltalake
	if [ -n "${LAKEFDW_CORPUS:-}" ]; then
		echo "comparing the Delta tables of the corpus with deltalake"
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
[ "$failed" -eq 0 ]
