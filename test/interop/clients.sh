#!/usr/bin/env bash
# Installs dbt, Django, pandas, SQLAlchemy and PgBouncer unless they are cached, and
# tests the documented recipes with them.  Ends with "N passed, N failed".
set -euo pipefail
TOP=$(cd "$(dirname "$0")/../.." && pwd)
cd "$TOP"
. test/support/cluster.sh

# dbt restricts the versions of many libraries, so it has its own environment.
venv=${ENGINES_DIR:-$CACHE_HOME/lakefdw-engines}/clients
python_environment "$venv" "${DBT[@]}" django==6.1.4 pandas==3.1.2 sqlalchemy==2.1.11 \
	'psycopg[binary]==3.3.11'
test/support/deps.sh pgbouncer >&2

pid_file=
finish()
{
	local status=$?

	trap - EXIT
	trap '' INT TERM
	[ ! -s "$pid_file" ] || kill "$(cat "$pid_file")" || true
	cluster_destroy
	installation_destroy
	exit $status
}
trap finish EXIT
trap 'exit 130' INT TERM

installation_create
cluster_create "shared_preload_libraries = 'lakefdw'"
cluster_psql -q -c "CREATE DATABASE shop" -d postgres
pid_file=$CLUSTER_DIR/pgbouncer.pid
# The port only names a socket in the cluster's directory.
pool_port=6432
cat >"$CLUSTER_DIR/pgbouncer.ini" <<EOF
[databases]
shop = host=$CLUSTER_DIR port=${PGPORT:-5432} user=postgres
[pgbouncer]
unix_socket_dir = $CLUSTER_DIR
listen_port = $pool_port
auth_type = any
pool_mode = transaction
default_pool_size = 2
pidfile = $pid_file
logfile = $CLUSTER_DIR/pgbouncer.log
EOF
as_server /usr/sbin/pgbouncer -q -d "$CLUSTER_DIR/pgbouncer.ini"
DO_NOT_TRACK=1 "$venv/bin/python" test/interop/clients.py $pool_port
