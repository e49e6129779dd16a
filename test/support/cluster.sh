# Sourced: a private cluster under an unprivileged user.
#
#   cluster_create [setting ...]   makes CLUSTER_DIR and starts a server in it
#   cluster_psql ARG ...           psql on it
#   cluster_destroy                stops the server, removes the directory
#   install_extension              builds and installs the extension
#   install_test_library           the same, plus the library with injection
#                                  points; undone by uninstall_test_library
#
# CLUSTER_DIR/lake is a copy of the sample lake that the server may read
# wherever the checkout is.  The server listens on a socket in CLUSTER_DIR only.

. "$(dirname "${BASH_SOURCE[0]}")/../support/shell.sh"

# absolute: sudo has a PATH of its own
PG_CONFIG=${PG_CONFIG:-pg_config}
if ! command -v "$PG_CONFIG" >/dev/null; then
	echo "$PG_CONFIG is missing: run 'make deps', or set PG_CONFIG" >&2
	exit 1
fi
PG_CONFIG=$(command -v "$PG_CONFIG")
PG_BIN=$("$PG_CONFIG" --bindir)
export PATH=$PG_BIN:$PATH

# The caller's PGPORT, PGDATABASE, PGOPTIONS, PGTZ and so on describe another
# server.  Neither the test cluster nor its clients may inherit them.
for variable in $(compgen -e | grep '^PG[A-Z]'); do
	unset "$variable"
done

if [ "$(id -u)" = 0 ]; then
	CLUSTER_USER=postgres
else
	CLUSTER_USER=$(id -un)
fi

# servers refuse root
as_server()
{
	if [ "$(id -u)" = 0 ]; then
		(cd / && runuser -u "$CLUSTER_USER" -- "$@")
	else
		"$@"
	fi
}

# sudo drops the environment, and with it what make was told
install_extension()
{
	make -s -j"$(nproc)" PG_CONFIG="$PG_CONFIG" all &&
		as_root make -s PG_CONFIG="$PG_CONFIG" install >/dev/null
}

install_test_library()
{
	make -s -j"$(nproc)" PG_CONFIG="$PG_CONFIG" all test-library &&
		as_root make -s PG_CONFIG="$PG_CONFIG" install-test-library >/dev/null
}

uninstall_test_library()
{
	as_root make -s PG_CONFIG="$PG_CONFIG" uninstall-test-library
}

cluster_create()
{
	CLUSTER_DIR=$(mktemp -d "${TMPDIR:-/tmp}/lakefdw.XXXXXX")
	chmod 755 "$CLUSTER_DIR"
	cp -r "$TOP/test/data/lake" "$CLUSTER_DIR/lake"
	mkdir "$CLUSTER_DIR/work"
	if [ "$(id -u)" = 0 ]; then
		chown -R "$CLUSTER_USER" "$CLUSTER_DIR"
	fi
	as_server "$PG_BIN/initdb" -D "$CLUSTER_DIR/data" -U postgres -A trust \
		-E UTF8 --locale=C --no-sync >"$CLUSTER_DIR/initdb.log"
	{
		echo "listen_addresses = ''"
		echo "unix_socket_directories = '$CLUSTER_DIR'"
		echo "fsync = off"
		echo "lakefdw.deletion_delay = 0"
		echo "timezone = 'UTC'"
		for setting in "$@"; do echo "$setting"; done
	} >>"$CLUSTER_DIR/data/postgresql.conf"
	# before the start: programs that the server runs see them too
	export LAKE_DIR=$CLUSTER_DIR/lake LAKE_WORK=$CLUSTER_DIR/work
	as_server "$PG_BIN/pg_ctl" -D "$CLUSTER_DIR/data" -w -s \
		-l "$CLUSTER_DIR/server.log" start </dev/null
	export PGHOST=$CLUSTER_DIR PGPORT=5432 PGUSER=postgres
}

cluster_psql()
{
	"$PG_BIN/psql" -X "$@"
}

cluster_destroy()
{
	local data

	if [ -n "${CLUSTER_DIR:-}" ] && [ -d "$CLUSTER_DIR" ]; then
		# a suite that makes servers of its own has them deeper down
		find "$CLUSTER_DIR" -name postmaster.pid -printf '%h\n' |
			while IFS= read -r data; do
				as_server "$PG_BIN/pg_ctl" -D "$data" -m immediate -w -s \
					stop </dev/null || true
			done
		rm -rf "${CLUSTER_DIR:?}"
	fi
	CLUSTER_DIR=
}

# servers_start SERVER ...
#
# Starts object stores and catalogs in SERVERS_WORK and exports their variables.
# If SERVERS_ENV names the "env" file of running servers, uses those instead.
servers_start()
{
	SERVERS_WORK=$(mktemp -d "${TMPDIR:-/tmp}/lakefdw.XXXXXX")
	if [ -n "${SERVERS_ENV:-}" ]; then
		. "$SERVERS_ENV"
	elif [ $# -gt 0 ]; then
		"$TOP/test/servers/servers.sh" start "$SERVERS_WORK" "$@" && . "$SERVERS_WORK/env"
	fi
}

servers_stop()
{
	if [ -n "${SERVERS_WORK:-}" ]; then
		"$TOP/test/servers/servers.sh" stop "$SERVERS_WORK"
		rm -rf "$SERVERS_WORK"
	fi
	SERVERS_WORK=
}
