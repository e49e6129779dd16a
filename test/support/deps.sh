#!/usr/bin/env bash
# Installs the Debian packages that the build needs, and any packages named as
# arguments, unless they are already installed.
set -euo pipefail
. "$(dirname "$0")/shell.sh"

installed()
{
	dpkg-query -W -f '${Status}\n' "$@" 2>/dev/null |
		grep -c '^install ok installed$'
}

if ! command -v apt-get >/dev/null; then
	echo "make deps supports only Debian; doc/install.md lists the packages" >&2
	exit 0
fi

# The tests need locales-all only for en_US.UTF-8, which many systems have without it.
if grep -qx en_US.utf8 <(locale -a); then
	set -- "${@/#locales-all/}"
fi

# The server's headers include ICU's, but its package does not depend on them.
packages="gcc libc6-dev libicu-dev libjson-c-dev libzstd-dev liblz4-dev
	libsnappy-dev libbrotli-dev libdeflate-dev libxxhash-dev zlib1g-dev
	libcurl4-openssl-dev libexpat1-dev libssl-dev libpcre2-dev
	libmicrohttpd-dev libpq-dev pkgconf $*"

# The Makefile falls back on clang if gcc does not know C23.
gcc=$(command -v gcc || true)
if [ -n "$gcc" ] && ! gcc -std=c23 -E -x c /dev/null &>/dev/null; then
	packages="$packages clang-22 libclang-rt-22-dev"
fi

# Use the installed server if it is complete: client packages provide pg_config
# and PGXS without the headers.  Otherwise install the packages of the same
# version, or of the distribution's default version.
config=${PG_CONFIG:-pg_config}
major=$("$config" --version 2>/dev/null |
	sed -n 's/^PostgreSQL \([0-9]*\).*/\1/p' || true)
if [ -z "$major" ] || [ ! -f "$("$config" --pgxs)" ] ||
	[ ! -f "$("$config" --includedir-server)/postgres.h" ] ||
	[ ! -x "$("$config" --bindir)/initdb" ]; then
	server="postgresql-${major:-none} postgresql-server-dev-${major:-none}"
fi
wanted="$packages ${server:-}"

count=$(echo $wanted | wc -w)
# shellcheck disable=SC2086
if [ "$(installed $wanted || true)" = "$count" ]; then
	exit 0
fi

export DEBIAN_FRONTEND=noninteractive
echo "installing missing Debian packages"
retry as_root apt-get update -qq
if [ -z "$major" ]; then
	major=$(apt-cache depends postgresql |
		sed -n 's/.*Depends: postgresql-\([0-9]*\)$/\1/p' | head -1)
	server="postgresql-$major postgresql-server-dev-$major"
fi
# shellcheck disable=SC2086
retry as_root apt-get install -qq -y --no-install-recommends $packages \
	${server:-} >/dev/null

# Only now can we tell whether the new gcc will do.
[ -n "$gcc" ] || exec "$0"
