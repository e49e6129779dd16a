#!/usr/bin/env bash
# Builds the extension, installs it into a private copy of the server, and runs demo.sql in a
# temporary cluster.  With "shell", psql then stays open.  Everything is removed at the end, even
# after a failure or Ctrl-C.
#
#   [ROWS=1000000] demo.sh [shell]
set -euo pipefail
TOP=$(cd "$(dirname "$0")/../.." && pwd)
cd "$TOP"
. test/support/cluster.sh

finish()
{
	trap '' HUP INT TERM
	cluster_destroy
	installation_destroy
}
trap finish EXIT
trap 'exit 129' HUP
trap 'exit 130' INT
trap 'exit 143' TERM

echo "Building lakefdw for $("$PG_CONFIG" --version), and starting a temporary server."
echo
prefer_fast_build
installation_create
# The first two restore the defaults, which cluster_create changes for tests.  Maintenance
# would add commits to the history that the demo shows.
cluster_create "autovacuum = on" "lakefdw.deletion_delay = 3d" \
	"shared_preload_libraries = lakefdw" "lakefdw.auto_maintenance = off"
as_server tar -xz -C "$LAKE_WORK" <test/data/demo.tar.gz
cluster_psql -v lake="$LAKE_WORK" -v rows="${ROWS:-1000000}" -f test/demo/demo.sql </dev/null

echo
if [ "${1:-}" = shell ]; then
	echo "Try: SELECT * FROM lake.table_list;  Quitting psql removes the server and its data."
	# Ctrl-C only cancels psql's query.
	trap : INT
	cluster_psql
else
	echo "Done.  To keep exploring these tables in psql, run: make demo-shell"
fi
