#!/usr/bin/env bash
# Runs test suites on other major versions of PostgreSQL, which it installs
# from conda-forge with micromamba.  Ends with "N passed, N failed".
#
#   [VERSIONS="16 17 18"] versions.sh [suite ...]   default: regress and isolation, with QUICK=1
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

# install_server MAJOR PREFIX
install_server()
{
	local major=$1 prefix=$2

	[ ! -f "$prefix/.complete" ] || return 0
	if ! command -v micromamba >/dev/null; then
		echo "micromamba is required to install PostgreSQL $major" >&2
		return 1
	fi
	rm -rf "$prefix"
	retry micromamba create -q -y -p "$prefix" --override-channels \
		-c conda-forge "postgresql=$major"

	# PGXS and the headers describe conda's toolchain, but we build with the
	# system's, which may have an older gcc and has no xlocale.h.
	sed -i -e 's/^CC = .*/CC = gcc/' -e 's/^AR = .*/AR = ar/' \
		-e 's/ -Wmissing-variable-declarations//' \
		"$prefix/lib/pgxs/src/Makefile.global"
	echo '#include <locale.h>' >"$prefix/include/xlocale.h"
	touch "$prefix/.complete"
}

if [ $# = 0 ]; then
	set -- regress isolation
	export QUICK=1
fi
# Optimizing src/pg for each version would take longer than the tests.
export SERVER_CFLAGS_EXTRA="-O0 -U_FORTIFY_SOURCE"
log=$(mktemp)
trap 'rm -f "$log"' EXIT
status=0
for major in ${VERSIONS:-16 17 18}; do
	install_server "$major" "$SERVERS_DIR/$major"
	export PG_CONFIG=$SERVERS_DIR/$major/bin/pg_config
	"$PG_CONFIG" --version
	test/support/run_tests.sh "$@" | tee -a "$log" |
		sed -E "/$TOTALS_LINE/d" || status=1
done
sum_totals "$log"
exit $status
