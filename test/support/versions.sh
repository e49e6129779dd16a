#!/usr/bin/env bash
# Runs test suites on other major versions of PostgreSQL, which it installs
# from conda-forge with micromamba, or else from Debian.  Ends with "N passed, N failed".
#
#   [VERSIONS="16 17 18 19"] versions.sh [suite ...]   default: regress and isolation, with QUICK=1
#   [VERSIONS="16 17 18 19"] versions.sh --install     only installs the servers, and prints their pg_config
#
# The version "assertions" is the server that assertion_server.sh builds.
#
# The servers are kept in SERVERS_DIR for the next run.  The user that runs the
# test cluster must be able to read that directory.
set -euo pipefail
cd "$(dirname "$0")/../.."
. test/support/shell.sh

if [ "$(id -u)" = 0 ]; then
	: "${SERVERS_DIR:=/var/cache/lakefdw-servers}"
else
	: "${SERVERS_DIR:=${XDG_CACHE_HOME:-$HOME/.cache}/lakefdw-servers}"
fi

# install_from_conda MAJOR PREFIX
install_from_conda()
{
	local major=$1 prefix=$2

	if ! command -v micromamba >/dev/null; then
		echo "micromamba is required to install PostgreSQL $major" >&2
		return 1
	fi
	retry micromamba create -q -y -p "$prefix" --override-channels \
		-c conda-forge "postgresql=$major"

	# PGXS and the headers describe conda's toolchain, but we build with the
	# system's, which may have an older gcc and has no xlocale.h.
	sed -i -e 's/^CC = .*/CC = gcc/' -e 's/^AR = .*/AR = ar/' \
		-e 's/ -Wmissing-variable-declarations//' \
		"$prefix/lib/pgxs/src/Makefile.global"
	echo '#include <locale.h>' >"$prefix/include/xlocale.h"
}

# install_server VERSION PREFIX
install_server()
{
	[ ! -f "$2/.complete" ] || return 0
	rm -rf "$2"
	case $1 in
		assertions) test/support/assertion_server.sh "$2" ;;
		19) test/support/debian_server.sh "$1" "$2" ;;
		*) install_from_conda "$1" "$2" ;;
	esac
	touch "$2/.complete"
}

for version in ${VERSIONS:=16 17 18 19}; do
	install_server "$version" "$SERVERS_DIR/$version"
	[ "$*" != --install ] || echo "$SERVERS_DIR/$version/bin/pg_config"
done
[ "$*" != --install ] || exit 0

if [ $# = 0 ]; then
	set -- regress isolation
	export QUICK=1
fi
# The precompiled header would hide an #include that only some versions need.
export PRECOMPILE=${PRECOMPILE:-0}
log=$(mktemp)
trap 'rm -f "$log"' EXIT
status=0
for version in $VERSIONS; do
	config=$SERVERS_DIR/$version/bin/pg_config
	"$config" --version
	PG_CONFIG=$config test/support/run_tests.sh "$@" | tee -a "$log" |
		sed -E "/$TOTALS_LINE/d" || status=1
done
sum_totals "$log"
exit $status
