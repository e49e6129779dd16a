#!/usr/bin/env bash
# Unpacks a major version of PostgreSQL from Debian unstable or experimental, which have it
# before conda-forge does.  The system's packages and apt configuration are left alone.
#
#   debian_server.sh MAJOR PREFIX      creates PREFIX/bin/pg_config
set -euo pipefail
support=$(realpath "$(dirname "$0")")
. "$support/shell.sh"

major=$1
prefix=$(realpath -m "$2")
server=$prefix/usr/lib/postgresql/$major
libraries=$prefix/usr/lib/$(gcc -print-multiarch)

"$support/deps.sh" patchelf
umask 022
work=$(scratch_directory)
trap 'rm -rf "$work"' EXIT
cd "$work"

APT_OPTIONS=(-qq -o "Dir::Etc::SourceList=$work/sources.list" -o Dir::Etc::SourceParts=/dev/null
	-o "Dir::State::Lists=$work/lists" -o Dir::State::status=/dev/null -o "Dir::Cache=$work/cache"
	-o "APT::Sandbox::User=$(id -un)")

configure_apt()
{
	local mirror suite

	mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
	if [ -z "$mirror" ]; then
		echo "PostgreSQL $major requires a Debian mirror among apt's sources, and apt-get update" >&2
		return 1
	fi
	mkdir -p lists/partial cache/archives/partial
	for suite in unstable experimental; do
		echo "deb [target=Packages] $mirror $suite main"
	done >sources.list
	retry apt-get "${APT_OPTIONS[@]}" update --error-on=any
}

# Of the server's dependencies, only the libraries are needed.
unpack_packages()
{
	local version file packages dependencies

	version=$(apt-cache "${APT_OPTIONS[@]}" show --no-all-versions "postgresql-$major" |
		sed -n 's/^Version: //p')
	packages=(postgresql{,-client}"-$major=$version" "libpq5=$version")
	mapfile -t dependencies < <(apt-cache "${APT_OPTIONS[@]}" depends "${packages[@]}" |
		awk '$1 == "Depends:" && $2 ~ /^z?lib/ && $2 != "libpq5" { print $2 }')
	retry apt-get "${APT_OPTIONS[@]}" install --download-only --no-install-recommends \
		"${dependencies[@]}"
	retry apt-get "${APT_OPTIONS[@]}" download "${packages[@]}" \
		"postgresql-server-dev-$major=$version"
	mkdir -p "$prefix"
	for file in ./*.deb cache/archives/*.deb; do
		dpkg-deb -x "$file" "$prefix"
	done
}

# The programs need a newer C library than the system's, and the loader that belongs to it.
# Unlike DT_RUNPATH, DT_RPATH also applies to the dependencies of the modules that they load.
relocate_programs()
{
	local program loader

	find "$server" -type f -executable | while read -r program; do
		loader=$(patchelf --print-interpreter "$program" 2>/dev/null) || continue
		patchelf --set-interpreter "$libraries/${loader##*/}" "$program"
		patchelf --force-rpath --set-rpath "$libraries" "$program"
	done
	ln -s "$server/bin" "$prefix/bin"
}

# PGXS and the headers describe unstable's compiler and C library, but we build with the system's.
adapt_to_toolchain()
{
	sed -i 's/ -Wmissing-variable-declarations//' "$server/lib/pgxs/src/Makefile.global"
	sed -i -E -e '/^#define HAVE_TYPEOF_UNQUAL /d' -e 's/^(#define HAVE_DECL_STRL(CAT|CPY)) 1/\1 0/' \
		"$prefix/usr/include/postgresql/$major/server/pg_config.h"
}

configure_apt
unpack_packages
relocate_programs
adapt_to_toolchain
