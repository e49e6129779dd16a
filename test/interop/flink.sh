# Source this file to install Flink, unless it is cached, and to set FLINK_CLASSPATH and
# the variables of engines.sh.

. "$(dirname "${BASH_SOURCE[0]}")/engines.sh" || return
# Iceberg has no runtime for later versions.
FLINK_VERSION=2.1.3
HADOOP_VERSION=3.5.0
JAVA_HOME=$(find_jdk "$JAVA_VERSION") || return

# This package has the jars of Flink's distribution.
python_environment "$ENGINES_DIR/flink" --no-deps "apache-flink-libraries==$FLINK_VERSION" || return
flink_artifact=iceberg-flink-runtime-${FLINK_VERSION%.*}
fetch_jar org.apache.iceberg "$flink_artifact" "$ICEBERG_VERSION" || return

# Iceberg needs Hadoop's client.  The one that comes with PySpark cannot run on Java 25.
fetch_jar org.apache.hadoop hadoop-client-api "$HADOOP_VERSION" || return
fetch_jar org.apache.hadoop hadoop-client-runtime "$HADOOP_VERSION" || return
FLINK_CLASSPATH=$(printf '%s:' "$ENGINES_DIR"/flink/lib/*/site-packages/pyflink/lib/*.jar \
	"$ENGINES_DIR/$flink_artifact-$ICEBERG_VERSION.jar" \
	"$ENGINES_DIR"/hadoop-client-{api,runtime}-"$HADOOP_VERSION.jar" \
	"$ENGINES_DIR"/venv/lib/*/site-packages/pyspark/jars/commons-logging-*.jar)
export FLINK_CLASSPATH=$FLINK_CLASSPATH$POSTGRESQL_JAR
