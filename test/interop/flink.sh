# Source this file to install Flink, unless it is cached, and to set FLINK_CLASSPATH and
# the variables of engines.sh.

. "$(dirname "${BASH_SOURCE[0]}")/engines.sh"
FLINK_VERSION=2.1.1
FLINK_ICEBERG_VERSION=1.11.0

# This package has the jars of Flink's distribution.
flink_dir=$ENGINES_DIR/flink-$FLINK_VERSION
[ -d "$flink_dir/pyflink/lib" ] || retry "$ENGINES_PYTHON" -m pip install --quiet --no-deps \
	--target "$flink_dir" "apache-flink-libraries==$FLINK_VERSION" || return
flink_artifact=iceberg-flink-runtime-${FLINK_VERSION%.*}
fetch_jar org.apache.iceberg "$flink_artifact" "$FLINK_ICEBERG_VERSION" || return

# Iceberg needs Hadoop's client, which comes with PySpark.
FLINK_CLASSPATH=$(printf '%s:' "$flink_dir"/pyflink/lib/*.jar \
	"$ENGINES_DIR/$flink_artifact-$FLINK_ICEBERG_VERSION.jar" \
	"$ENGINES_DIR"/venv/lib/*/site-packages/pyspark/jars/{hadoop-client,commons-logging}-*.jar)
export FLINK_CLASSPATH=$FLINK_CLASSPATH$POSTGRESQL_JAR
