#!/usr/bin/env bash
# Builds PostgreSQL with assertions from Debian's source package, for versions.sh.
# The major version is that of the server that PG_CONFIG selects.
# "make assertion-deps" installs the tools.
#
#   assertion_server.sh PREFIX
set -euo pipefail
. "$(dirname "$0")/shell.sh"

# The modules that the regression and isolation tests use
CONTRIB="auto_explain citext file_fdw hstore"

prefix=$1
major=$("${PG_CONFIG:-pg_config}" --version | sed 's/^PostgreSQL \([0-9]*\).*/\1/')
umask 022
work=$(scratch_directory)
trap 'rm -rf "$work"' EXIT
cd "$work"

# Few systems have deb-src entries, so derive them from the others, in a private directory.
download_source()
{
	local file version options=(-qq -o Dir::Etc::SourceList=/dev/null -o "Dir::Etc::SourceParts=$work/sources"
		-o "Dir::State::Lists=$work/lists" -o "Dir::Cache=$work/cache")

	mkdir -p sources lists/partial cache
	for file in /etc/apt/sources.list /etc/apt/sources.list.d/*.{list,sources}; do
		[ ! -f "$file" ] ||
			sed -E 's/^deb\s/deb-src /; s/^Types:.*/Types: deb-src/' "$file" >"sources/${file##*/}"
	done
	# Third-party repositories may have no sources.
	apt-get "${options[@]}" update || true
	# A mirror may list a security update whose source it lacks.
	for version in $(apt-cache "${options[@]}" showsrc --only-source "postgresql-$major" |
		sed -n 's/^Version: //p' | sort -rV); do
		rm -f postgresql-*
		apt-get "${options[@]}" source --download-only "postgresql-$major=$version" && return
	done
	return 1
}

# Debian's patches are left out, because they set the paths of its own packages.
build()
{
	local directory

	unset MAKEFLAGS MAKELEVEL MFLAGS
	tar -xf postgresql-*.orig.tar.* --strip-components=1 &&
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
if ! { retry download_source && build; } >build.log 2>&1; then
	tail -n 30 build.log >&2
	exit 1
fi
