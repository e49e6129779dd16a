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

# copy_server PREFIX: the server finds its libraries and extensions relative to its
# executable, after resolving symbolic links.  So the programs are copied, and the rest is linked.
copy_server()
(
	umask 022
	for option in --bindir --pkglibdir --sharedir; do
		directory=$("$PG_CONFIG" $option)
		mkdir -p "$1$directory" &&
			cp -r "$([ $option = --bindir ] && echo -f || echo -s)" "$directory/." "$1$directory" || exit
	done
	find "$1/" -mindepth 1 -type l -name 'lakefdw*' -delete
)

# Child processes that source this file use the same installation.
installation_create()
{
	local target=${1:-install} bindir

	bindir=$("$PG_CONFIG" --bindir)
	make -s -j"$(nproc)" PG_CONFIG="$PG_CONFIG" all \
		$([ "$target" = install ] || echo test-library) >/dev/null || return
	own_installation=$(mktemp -d "${TMPDIR:-/tmp}/lakefdw.XXXXXX")
	chmod 755 "$own_installation"
	copy_server "$own_installation" || return

	# Some builds, such as conda-forge's, have absolute paths.  A copy would silently
	# load whatever version is installed in the original.
	if [[ $("$own_installation$bindir/pg_config" --sharedir) != "$(realpath "$own_installation")"/* ]]; then
		export LAKE_INSTALLATION=
		shared_target=$target
		# sudo clears the environment, and make would then compile everything again.
		as_root make -s PG_CONFIG="$PG_CONFIG" BUILD="${BUILD:-build}" \
			LAKE_ASSERTIONS="$LAKE_ASSERTIONS" \
			SERVER_CFLAGS_EXTRA="${SERVER_CFLAGS_EXTRA:-}" "$target" >/dev/null || return
	else
		export LAKE_INSTALLATION=$own_installation
		# This copy would name header directories that do not exist.
		rm "$own_installation$bindir/pg_config"
		(umask 022 && make -s PG_CONFIG="$PG_CONFIG" DESTDIR="$own_installation" "$target" >/dev/null) || return
	fi
	PG_BIN=$LAKE_INSTALLATION$bindir
	PATH=$PG_BIN:$PATH
}

installation_destroy()
{
	[ "${shared_target:-}" != install-test-library ] ||
		as_root make -s PG_CONFIG="$PG_CONFIG" uninstall-test-library
	[ -z "${own_installation:-}" ] || rm -rf "$own_installation"
	own_installation= shared_target=
}

# cluster_initdb DIRECTORY [SUPERUSER]
cluster_initdb()
{
	as_server "$PG_BIN/initdb" -D "$1" -U "${2:-postgres}" -A trust -E UTF8 \
		--locale="${CLUSTER_LOCALE:-C}" --no-sync >"$1.log"
}

cluster_create()
{
	cluster_create_stock "fsync = off" "autovacuum = off" "lakefdw.abort_timeout = 1min" \
		"lakefdw.deletion_delay = 0" "$@"
}

# The same, without the settings that make tests fast and repeatable
cluster_create_stock()
{
	CLUSTER_DIR=$(scratch_directory)
	cp -r "$TOP/test/data/lake" "$CLUSTER_DIR/lake"
	mkdir "$CLUSTER_DIR/work"
	if [ "$(id -u)" = 0 ]; then
		chown -R "$CLUSTER_USER" "$CLUSTER_DIR"
	fi
	cluster_initdb "$CLUSTER_DIR/data"
	{
		echo "listen_addresses = ''"
		echo "unix_socket_directories = '$CLUSTER_DIR'"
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
	local data mode=immediate

	# A process writes its coverage counters only if it exits normally.
	[ -z "${COVERAGE:-}" ] || mode=fast
	if [ -n "${CLUSTER_DIR:-}" ] && [ -d "$CLUSTER_DIR" ]; then
		# The TAP suite has several data directories, further down the tree.
		find "$CLUSTER_DIR" -name postmaster.pid -printf '%h\n' |
			while IFS= read -r data; do
				as_server "$PG_BIN/pg_ctl" -D "$data" -m $mode -w -s \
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
