# Source this file to install Spark 4, unless it is cached, and to set SPARK4_PYTHON,
# SPARK4_JARS and the variables of engines.sh.

. "$(dirname "${BASH_SOURCE[0]}")/engines.sh" || return
# Iceberg has no runtime for later versions.
SPARK4_VERSION=4.1.4

SPARK4_PYTHON=$ENGINES_DIR/spark4-venv/bin/python
python_environment "$ENGINES_DIR/spark4-venv" "pyspark==$SPARK4_VERSION" "$PSYCOPG2" || return
spark4_artifact=iceberg-spark-runtime-${SPARK4_VERSION%.*}_2.13
fetch_jar org.apache.iceberg "$spark4_artifact" "$ICEBERG_VERSION" || return
export SPARK4_JARS=$ENGINES_DIR/$spark4_artifact-$ICEBERG_VERSION.jar,$POSTGRESQL_JAR
