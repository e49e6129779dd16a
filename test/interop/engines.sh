# Source this file to install the engines for the interoperability tests,
# unless they are cached, and to set ENGINES_PYTHON, SPARK_ICEBERG_JAR and
# POSTGRESQL_JAR.
#
# An engine that cannot be installed is a failure; tests are never skipped.

. "$(dirname "${BASH_SOURCE[0]}")/../support/shell.sh"
ENGINES_DIR=${ENGINES_DIR:-${XDG_CACHE_HOME:-$HOME/.cache}/lakefdw-engines}
PYSPARK_VERSION=3.5.6
ICEBERG_VERSION=1.10.0
DELTA_SPARK_VERSION=3.3.2
PYICEBERG_VERSION=0.12.0
DUCKDB_VERSION=2.0.1
SPARK_ICEBERG_ARTIFACT=iceberg-spark-runtime-3.5_2.12
HUDI_VERSION=1.0.2
SPARK_HUDI_ARTIFACT=hudi-spark3.5-bundle_2.12
PSYCOPG2_VERSION=2.9.13
JDBC_VERSION=42.7.14
COMMONS_LANG_VERSION=3.17.0

# Debian packages that the engines need.
engine_packages=
command -v java >/dev/null || engine_packages="default-jre-headless"
command -v mvn >/dev/null || engine_packages="$engine_packages maven"
python3 -c 'import venv, ensurepip' 2>/dev/null ||
	engine_packages="$engine_packages python3-venv"
if [ -n "$engine_packages" ]; then
	retry as_root apt-get update -qq
	# shellcheck disable=SC2086
	retry as_root env DEBIAN_FRONTEND=noninteractive apt-get install -qq -y \
		--no-install-recommends $engine_packages >/dev/null
fi

ENGINES_PYTHON=$ENGINES_DIR/venv/bin/python
if ! "$ENGINES_PYTHON" -c '
import pyspark, pyiceberg, pyiceberg_core, sqlalchemy, psycopg2, duckdb, boto3' \
	2>/dev/null; then
	mkdir -p "$ENGINES_DIR"
	python3 -m venv "$ENGINES_DIR/venv"
	retry "$ENGINES_PYTHON" -m pip install --quiet \
		"pyspark==$PYSPARK_VERSION" \
		"pyiceberg[glue,sql-sqlite,pyarrow,pyiceberg-core]==$PYICEBERG_VERSION" \
		"psycopg2-binary==$PSYCOPG2_VERSION" \
		"duckdb==$DUCKDB_VERSION"
fi

# PyPI has DuckDB's Iceberg extension only for an earlier version.
DUCKDB_ICEBERG_VERSION=1.5.5
export DUCKDB_ICEBERG_PYTHON=$ENGINES_DIR/duckdb-iceberg/bin/python
if ! "$DUCKDB_ICEBERG_PYTHON" -c 'import duckdb_extension_httpfs, duckdb_extension_iceberg' 2>/dev/null; then
	python3 -m venv "$ENGINES_DIR/duckdb-iceberg"
	retry "$DUCKDB_ICEBERG_PYTHON" -m pip install --quiet \
		duckdb{,-extension-{avro,httpfs,iceberg}}"==$DUCKDB_ICEBERG_VERSION"
fi

# fetch_jar GROUP ARTIFACT VERSION
#
# Even a quiet Maven prints escape sequences, which would hide the totals on a log's next line.
fetch_jar()
{
	local output

	[ -s "$ENGINES_DIR/$2-$3.jar" ] || output=$(retry mvn -q -B \
		org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy \
		-Dartifact="$1:$2:$3" -DoutputDirectory="$ENGINES_DIR" 2>&1) || echo "$output" >&2
	[ -s "$ENGINES_DIR/$2-$3.jar" ]
}

SPARK_ICEBERG_JAR=$ENGINES_DIR/$SPARK_ICEBERG_ARTIFACT-$ICEBERG_VERSION.jar
fetch_jar org.apache.iceberg "$SPARK_ICEBERG_ARTIFACT" "$ICEBERG_VERSION"
POSTGRESQL_JAR=$ENGINES_DIR/postgresql-$JDBC_VERSION.jar
fetch_jar org.postgresql postgresql "$JDBC_VERSION"
ICEBERG_AWS_JAR=$ENGINES_DIR/iceberg-aws-bundle-$ICEBERG_VERSION.jar
fetch_jar org.apache.iceberg iceberg-aws-bundle "$ICEBERG_VERSION"
fetch_jar io.delta delta-spark_2.12 "$DELTA_SPARK_VERSION"
fetch_jar io.delta delta-storage "$DELTA_SPARK_VERSION"
export SPARK_DELTA_JARS=$ENGINES_DIR/delta-spark_2.12-$DELTA_SPARK_VERSION.jar:$ENGINES_DIR/delta-storage-$DELTA_SPARK_VERSION.jar
# Iceberg's variant reader needs a newer version than Spark 3.5 includes.
export COMMONS_LANG_JAR=$ENGINES_DIR/commons-lang3-$COMMONS_LANG_VERSION.jar
fetch_jar org.apache.commons commons-lang3 "$COMMONS_LANG_VERSION"
export SPARK_HUDI_JAR=$ENGINES_DIR/$SPARK_HUDI_ARTIFACT-$HUDI_VERSION.jar
fetch_jar org.apache.hudi "$SPARK_HUDI_ARTIFACT" "$HUDI_VERSION"
