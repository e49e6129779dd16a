#!/usr/bin/env bash
# Unpacks PostgreSQL's source, from Debian's source package, into an existing directory.
# The major version is that of the server that PG_CONFIG selects.
#
#   postgres_source.sh DIRECTORY [PATTERN ...]     tar's patterns select some of the files
set -euo pipefail
. "$(dirname "$0")/shell.sh"

target=$(realpath "$1")
shift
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

retry download_source
# Debian's patches are left out, because they set the paths of its own packages.
tar -xf postgresql-*.orig.tar.* -C "$target" --strip-components=1 --wildcards "$@"
