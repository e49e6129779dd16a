#!/usr/bin/env bash
# Builds the extension, and runs check_cloud.py in a temporary cluster; see README.md.
set -euo pipefail
TOP=$(cd "$(dirname "$0")/../.." && pwd)
cd "$TOP"
. test/support/cluster.sh

# Report a mistake in the variables before the build.
test/support/python -B test/cloud/settings.py

finish()
{
	trap '' HUP INT TERM
	cluster_destroy
	installation_destroy
}
trap finish EXIT
trap 'exit 129' HUP
trap 'exit 130' INT
trap 'exit 143' TERM

prefer_fast_build
export BUILD=${BUILD:-build}
installation_create install-test-library
make -s "$BUILD/cloud/store_conformance"
cluster_create
mkdir -p build/log
# Ctrl-C must not end tee, which shows what is removed afterwards.
test/support/python -B test/cloud/check_cloud.py | tee --ignore-interrupts build/log/cloud.log
