# Source this file to install the engines for the interoperability tests,
# unless they are cached, and to set ENGINES_PYTHON, SPARK_ICEBERG_JAR,
# POSTGRESQL_JAR and JAVA_HOME.
#
# An engine that cannot be installed is a failure; tests are never skipped.

. "$(dirname "${BASH_SOURCE[0]}")/../support/java.sh"
ENGINES_DIR=${ENGINES_DIR:-$CACHE_HOME/lakefdw-engines}

# Spark 3.5 is still widely used, and only it has libraries for all the versions of Hudi that we
# support.  Delta Lake 3.3 is the last for it.  spark4.sh installs a newer Spark.
# On Python 3.14, this PySpark crashes when it pickles a function, so the tests cannot use
# createDataFrame or Python UDFs.
PYSPARK_VERSION=3.5.10
DELTA_SPARK_VERSION=3.3.3
ICEBERG_VERSION=1.12.0
SPARK_ICEBERG_ARTIFACT=iceberg-spark-runtime-3.5_2.12
# Hudi 1.0 writes table version 8, like the archives in test/data.  hudi_writes.sh runs others.
HUDI_VERSION=1.0.2
SPARK_HUDI_ARTIFACT=hudi-spark3.5-bundle_2.12
JDBC_VERSION=42.7.15

# Spark 3.5 supports Java only up to 17, and Spark 4.1 up to 21.  Their Hadoop calls
# Subject.getSubject, which fails on Java 25.
JAVA_HOME=$(find_jdk 17) || return
export JAVA_HOME

ENGINES_PYTHON=$ENGINES_DIR/venv/bin/python
python_environment "$ENGINES_DIR/venv" "pyspark==$PYSPARK_VERSION" \
	"pyiceberg[glue,sql-sqlite,pyarrow,pyiceberg-core]==$PYICEBERG_VERSION" \
	"duckdb==$DUCKDB_VERSION" "$PSYCOPG2" "$PYARROW" || return

# DuckDB loads only extensions of its exact version, and PyPI has none for the latest.
DUCKDB_ICEBERG_VERSION=2.0.0
export DUCKDB_ICEBERG_PYTHON=$ENGINES_DIR/duckdb-iceberg/bin/python
python_environment "$ENGINES_DIR/duckdb-iceberg" \
	duckdb{,-extension-{avro,httpfs,iceberg}}"==$DUCKDB_ICEBERG_VERSION" || return

# DuckDB 1.5 makes faulty commits, which lakefdw-rest must refuse.
export OLD_DUCKDB_PYTHON=$ENGINES_DIR/duckdb-1.5/bin/python
python_environment "$ENGINES_DIR/duckdb-1.5" duckdb{,-extension-{avro,httpfs,iceberg}}==1.5.5 ||
	return

# fetch_jar GROUP ARTIFACT VERSION
fetch_jar()
{
	[ -s "$ENGINES_DIR/$2-$3.jar" ] ||
		maven_dependency copy -Dartifact="$1:$2:$3" -DoutputDirectory="$ENGINES_DIR"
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
export SPARK_HUDI_JAR=$ENGINES_DIR/$SPARK_HUDI_ARTIFACT-$HUDI_VERSION.jar
fetch_jar org.apache.hudi "$SPARK_HUDI_ARTIFACT" "$HUDI_VERSION"
