#!/usr/bin/env bash
# Runs hudi_writes.py with several versions of Hudi, one after the other.
#
#   hudi_writes.sh [version ...]     HUDI_MODULES selects some of its modules
set -euo pipefail
TOP=$(cd "$(dirname "$0")/../.." && pwd)
cd "$TOP"
. test/support/cluster.sh
. test/interop/engines.sh
. test/interop/hudi_python.sh

trap 'cluster_destroy; installation_destroy' EXIT
trap 'exit 130' INT TERM
installation_create install-test-library
cluster_create
chmod 755 "$CLUSTER_DIR"
export HADOOP_USER_NAME=lake TZ=UTC HUDI_PYTHON HUDI_THOROUGH=${HUDI_THOROUGH-1}
mkdir -p build/log
status=0
for version in ${*:-0.15.0 $HUDI_VERSION 1.1.1}; do
	echo "Hudi $version"
	fetch_jar org.apache.hudi "$SPARK_HUDI_ARTIFACT" "$version"
	mkdir -m 777 "$LAKE_WORK/$version"
	cluster_psql -q -d postgres -c "CREATE DATABASE \"hudi_$version\""
	# shellcheck disable=SC2086
	PGDATABASE=hudi_$version SPARK_HUDI_JAR=$ENGINES_DIR/$SPARK_HUDI_ARTIFACT-$version.jar \
		"$ENGINES_PYTHON" test/interop/hudi_writes.py "$LAKE_WORK/$version" ${HUDI_MODULES:-} \
		2>"build/log/hudi-$version.log" || { status=1; tail -n 20 "build/log/hudi-$version.log"; }
done
exit $status
