#!/usr/bin/env bash
# Installs a cross compiler and QEMU, unpacks the arm64 libraries that the core needs
# into a cache, and prints that directory.
set -euo pipefail
cd "$(dirname "$0")/../.."
. test/support/shell.sh
. /etc/os-release

sysroot=${XDG_CACHE_HOME:-$HOME/.cache}/lakefdw-arm64-$VERSION_CODENAME
# Debian 12's cross gcc does not know C23, so it supplies only the linker and run-time files.
test/support/deps.sh clang-22 gcc-aarch64-linux-gnu libc6-dev-arm64-cross mmdebstrap qemu-user >&2
if [ ! -f "$sysroot/.complete" ]; then
	as_root rm -rf "$sysroot"
	as_root mmdebstrap --quiet --variant=extract --architectures=arm64 \
		--include="$(grep -oE '\b(lib[a-z0-9-]+|zlib1g)-dev\b' test/support/deps.sh | xargs)" \
		"$VERSION_CODENAME" "$sysroot" >&2
	# Absolute links would lead to the host's libraries.
	as_root find "$sysroot" -type l -lname '/*' \
		-exec sh -c 'ln -sfn "$1$(readlink "$2")" "$2"' - "$sysroot" {} \;
	# QEMU would prefer these files to the real devices.
	as_root rm -rf "$sysroot/dev"
	[ -e "$sysroot/lib" ] || as_root ln -s usr/lib "$sysroot/lib"
	as_root touch "$sysroot/.complete"
fi
echo "$sysroot"
