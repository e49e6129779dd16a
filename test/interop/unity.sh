# Source this file to install Spark 4 with Delta Lake and its client for Unity Catalog, unless
# they are cached, and to set UNITY_CLASS_PATH and the variables of spark4.sh.

. "$(dirname "${BASH_SOURCE[0]}")/spark4.sh" || return
UNITY_DELTA_VERSION=4.4.1
UNITY_CLIENT_VERSION=0.6.0

UNITY_CLASS_PATH=$ENGINES_DIR/unity-classes
for artifact in io.delta:delta-{spark_${SPARK4_VERSION%.*}_2.13,storage}:$UNITY_DELTA_VERSION \
	io.delta:delta-kernel-{api,defaults,unitycatalog}:$UNITY_DELTA_VERSION \
	io.unitycatalog:unitycatalog-{client,hadoop}:$UNITY_CLIENT_VERSION; do
	IFS=: read -r group artifact version <<<"$artifact"
	fetch_jar "$group" "$artifact" "$version" || return
	UNITY_CLASS_PATH+=:$ENGINES_DIR/$artifact-$version.jar
done
export UNITY_CLASS_PATH
javac -proc:none -nowarn -d "$ENGINES_DIR/unity-classes" \
	-cp "$UNITY_CLASS_PATH:$(echo "$ENGINES_DIR"/spark4-venv/lib/*/site-packages/pyspark/jars)/*" \
	"$(dirname "${BASH_SOURCE[0]}")/UCSingleCatalog.java"
