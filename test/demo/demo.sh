#!/usr/bin/env bash
# Builds and installs the extension, starts a temporary cluster, and runs the
# guided tour on the sample lake.  The cluster is then removed, even after a
# failure or Ctrl-C.  KEEP=1 leaves it running and prints how to connect.
# STORE=s3 runs the same tour against a temporary S3 server.
#
#   [STORE=s3] demo.sh [stop]
set -euo pipefail
TOP=$(cd "$(dirname "$0")/../.." && pwd)
cd "$TOP"
kept=build/demo.cluster

if [ "${1:-}" = stop ] && [ ! -f "$kept" ]; then
	echo "no demo is running"
	exit 0
fi
. test/support/cluster.sh
if [ "${1:-}" = stop ]; then
	{ read -r CLUSTER_DIR; read -r SERVERS_WORK || true; } <"$kept"
	cluster_destroy
	servers_stop
	rm -f "$kept"
	echo "stopped and removed the demo cluster"
	exit 0
fi

case ${STORE:-local} in
	local) s3=false ;;
	s3) s3=true ;;
	*) echo "STORE must be \"local\" or \"s3\"" >&2; exit 2 ;;
esac

finish()
{
	local status=$?

	trap - EXIT
	trap '' INT TERM
	if [ "${KEEP:-}" = 1 ] && [ $status = 0 ]; then
		printf '%s\n' "$CLUSTER_DIR" "${SERVERS_WORK:-}" >"$kept"
		echo
		echo "The cluster is running.  Connect:  psql -h $CLUSTER_DIR -U postgres"
		echo "Stop and remove it:                make demo-stop"
	else
		cluster_destroy
		servers_stop
	fi
	exit $status
}
trap finish EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

[ ! -f "$kept" ] || "$0" stop
echo "building and installing lakefdw for $("$PG_CONFIG" --version)"
make -s -j"$(nproc)" PG_CONFIG="$PG_CONFIG" all >/dev/null
# PG_CONFIG is passed as an argument, because sudo resets the environment.
as_root make -s PG_CONFIG="$PG_CONFIG" install >/dev/null
# The worker would change the tables while the tour is showing them.
cluster_create "autovacuum = on" "shared_preload_libraries = 'lakefdw'" "lakefdw.auto_maintenance = off"
lake=$LAKE_DIR
as_server tar -xz -C "$LAKE_DIR" hudi/event_time <test/data/hudi.tar.gz
if $s3; then
	echo "starting an S3 server (Ceph's radosgw) and uploading the sample lake"
	test/support/deps.sh curl python3
	servers_start radosgw
	for directory in shop cases/orc_files hudi; do
		test/servers/s3_client.py "$LAKE_DIR/$directory" "demo/$directory"
	done
	lake=s3://$S3_BUCKET/demo
fi
# The tour starts a second psql to act as a concurrent session.
export PATH="$PG_BIN:$PATH"
cluster_psql -q -v ON_ERROR_STOP=1 -v lake="$lake" -v s3=$s3 -P pager=off -e \
	-d postgres -f test/demo/tour.sql </dev/null
