# Source this file to install Spark 4, unless it is cached, and to set SPARK4_PYTHON,
# SPARK4_JARS and the variables of engines.sh.

. "$(dirname "${BASH_SOURCE[0]}")/engines.sh"
SPARK4_VERSION=4.1.1
SPARK4_ICEBERG_VERSION=1.11.0

SPARK4_PYTHON=$ENGINES_DIR/spark4-venv/bin/python
if ! "$SPARK4_PYTHON" -c 'import pyspark, psycopg2' 2>/dev/null; then
	python3 -m venv "$ENGINES_DIR/spark4-venv"
	retry "$SPARK4_PYTHON" -m pip install --quiet "pyspark==$SPARK4_VERSION" \
		"psycopg2-binary==$PSYCOPG2_VERSION" || return
fi
spark4_artifact=iceberg-spark-runtime-${SPARK4_VERSION%.*}_2.13
fetch_jar org.apache.iceberg "$spark4_artifact" "$SPARK4_ICEBERG_VERSION" || return
export SPARK4_JARS=$ENGINES_DIR/$spark4_artifact-$SPARK4_ICEBERG_VERSION.jar,$POSTGRESQL_JAR
