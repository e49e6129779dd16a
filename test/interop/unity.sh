# Source this file to install the latest Spark with Delta Lake and its client for Unity Catalog,
# unless they are cached, and to set UNITY_PYTHON, UNITY_CLASS_PATH and the variables of engines.sh.

. "$(dirname "${BASH_SOURCE[0]}")/engines.sh" || return
UNITY_SPARK_VERSION=4.3.0
UNITY_DELTA_VERSION=4.5.0
UNITY_CLIENT_VERSION=0.8.0
JAVA_HOME=$(find_jdk "$JAVA_VERSION") || return

UNITY_PYTHON=$ENGINES_DIR/unity-venv/bin/python
python_environment "$ENGINES_DIR/unity-venv" "pyspark==$UNITY_SPARK_VERSION" "$PSYCOPG2" || return
UNITY_CLASS_PATH=$ENGINES_DIR/unity-classes
for artifact in io.delta:delta-{spark_2.13,storage}:$UNITY_DELTA_VERSION \
	io.delta:delta-kernel-{api,defaults,unitycatalog}:$UNITY_DELTA_VERSION \
	io.unitycatalog:unitycatalog-{client,hadoop}:$UNITY_CLIENT_VERSION; do
	IFS=: read -r group artifact version <<<"$artifact"
	fetch_jar "$group" "$artifact" "$version" || return
	UNITY_CLASS_PATH+=:$ENGINES_DIR/$artifact-$version.jar
done
export UNITY_CLASS_PATH
"$JAVA_HOME/bin/javac" -nowarn -d "$ENGINES_DIR/unity-classes" \
	-cp "$UNITY_CLASS_PATH:$(echo "$ENGINES_DIR"/unity-venv/lib/*/site-packages/pyspark/jars)/*" \
	"$(dirname "${BASH_SOURCE[0]}")/UCSingleCatalog.java"
