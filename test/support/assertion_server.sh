#!/usr/bin/env bash
# Builds PostgreSQL with assertions from Debian's source package, for versions.sh.
# The major version is that of the server that PG_CONFIG selects.
# "make assertion-deps" installs the tools.
#
#   assertion_server.sh PREFIX
set -euo pipefail
support=$(cd "$(dirname "$0")" && pwd)
. "$support/shell.sh"

# The modules that the regression and isolation tests use
CONTRIB="auto_explain citext file_fdw hstore"

prefix=$1
major=$("${PG_CONFIG:-pg_config}" --version | sed 's/^PostgreSQL \([0-9]*\).*/\1/')
umask 022
work=$(scratch_directory)
trap 'rm -rf "$work"' EXIT
cd "$work"

build()
{
	local directory

	unset MAKEFLAGS MAKELEVEL MFLAGS
	"$support/postgres_source.sh" . &&
		./configure --prefix="$prefix" --enable-cassert --with-icu --without-readline \
			CFLAGS="-Og -pipe" &&
		make -C src/backend generated-headers || return
	for directory in src/{port,common,timezone,backend,include,interfaces/libpq,fe_utils} \
		src/backend/{snowball,utils/mb/conversion_procs} src/bin/{initdb,pg_config,pg_ctl,pg_dump,psql} \
		src/{pl/plpgsql,makefiles,test/regress,test/isolation} config $(printf 'contrib/%s ' $CONTRIB); do
		make -s -j"$(nproc)" -C "$directory" install || return
	done
	make -C src install-local
}

echo "building PostgreSQL $major with assertions"
if ! build >build.log 2>&1; then
	tail -n 30 build.log >&2
	exit 1
fi
