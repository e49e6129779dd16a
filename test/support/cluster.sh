# Source this file to manage a temporary cluster run by an unprivileged user.
#
#   cluster_create [setting ...]   creates CLUSTER_DIR and starts a server in it
#   cluster_psql ARG ...           runs psql against that server
#   cluster_destroy                stops the server and removes the directory
#   installation_create [target]   builds the extension, and installs it into a
#                                  private copy of the server
#   installation_destroy           removes that copy
#
# CLUSTER_DIR/lake is a copy of the sample lake, since the server might not be
# able to read the checkout.  By default the server listens only on a Unix
# socket in CLUSTER_DIR.
#
# Autovacuum is off, because at unpredictable times its snapshots would delay
# the deletion of queued files, and its statistics would change plans.

. "$(dirname "${BASH_SOURCE[0]}")/../support/shell.sh"

# Make the path absolute, because PATH changes below.
PG_CONFIG=${PG_CONFIG:-pg_config}
if ! command -v "$PG_CONFIG" >/dev/null; then
	echo "$PG_CONFIG is missing: run 'make deps', or set PG_CONFIG" >&2
	exit 1
fi
PG_CONFIG=$(command -v "$PG_CONFIG")
PG_BIN=${LAKE_INSTALLATION:-}$("$PG_CONFIG" --bindir)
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

# Runs a command as the cluster's user.  PostgreSQL cannot run as root.
as_server()
{
	if [ "$(id -u)" = 0 ]; then
		(cd / && runuser -u "$CLUSTER_USER" -- "$@")
	else
		"$@"
	fi
}

# The server finds its libraries and extensions relative to its executable, after
# resolving symbolic links.  So the programs are copied, and the rest is linked.
# Child processes that source this file use the same installation.
installation_create()
{
	local option directory

	own_installation=$(mktemp -d "${TMPDIR:-/tmp}/lakefdw.XXXXXX")
	export LAKE_INSTALLATION=$own_installation
	chmod 755 "$LAKE_INSTALLATION"
	(
		umask 022
		for option in --bindir --pkglibdir --sharedir; do
			directory=$("$PG_CONFIG" $option)
			mkdir -p "$LAKE_INSTALLATION$directory"
			cp -r "$([ $option = --bindir ] && echo -f || echo -s)" \
				"$directory/." "$LAKE_INSTALLATION$directory" || exit
		done
		# A copy of pg_config would name header directories that do not exist.
		find "$LAKE_INSTALLATION/" -mindepth 1 \( -name pg_config -o -type l -name 'lakefdw*' \) -delete
		make -s -j"$(nproc)" PG_CONFIG="$PG_CONFIG" DESTDIR="$LAKE_INSTALLATION" "${1:-install}" >/dev/null
	) || return
	PG_BIN=$LAKE_INSTALLATION$("$PG_CONFIG" --bindir)
	PATH=$PG_BIN:$PATH
}

installation_destroy()
{
	[ -z "${own_installation:-}" ] || rm -rf "$own_installation"
	own_installation=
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
		echo "autovacuum = off"
		echo "lakefdw.abort_timeout = 1min"
		echo "lakefdw.deletion_delay = 0"
		echo "timezone = 'UTC'"
		for setting in "$@"; do echo "$setting"; done
	} >>"$CLUSTER_DIR/data/postgresql.conf"
	# Export these first, so that programs run by the server inherit them.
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
		# The TAP suite has several data directories, further down the tree.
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
