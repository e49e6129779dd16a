#!/usr/bin/env bash
# Builds the extension, runs test suites concurrently in a private installation,
# and ends with "N passed, N failed".  suites.sh defines the suites.
#
#   run_tests.sh [all | suite ...]     default: the tests in test/essential, with QUICK=1
set -uo pipefail
TOP=$(cd "$(dirname "$0")/../.." && pwd)
cd "$TOP" || exit 1
. test/support/cluster.sh

case $* in
	"")
		set -- unit regress docs isolation canary gateway tap
		export ESSENTIAL=1 QUICK=1
		;;
	all)
		set -- lint unit regress docs isolation canary gateway tap remote fuzz corpus differential
		: "${OPTIMIZE:=1}"
		;;
esac
prefer_fast_build
export BUILD=${BUILD:-build}

# The lanes run concurrently, and the suites of a lane one after another.  Only
# the core lane may run make.  The isolation and TAP suites are in separate lanes
# because they spend much of their time waiting.
declare -A lanes
install=
for suite in "$@"; do
	case $suite in
		lint | unit | fuzz | arm64) lane=core ;;
		isolation | tap | sessions) lane=$suite install=install-test-library ;;
		canary) lane=isolation install=${install:-install} ;;
		gateway) lane=tap install=${install:-install} ;;
		remote | services) lane=remote install=install-test-library ;;
		*) lane=server install=${install:-install} ;;
	esac
	lanes[$lane]+=" $suite"
done

finish()
{
	trap '' INT TERM
	rm -f "$TOTALS"
	installation_destroy
}
TOTALS=$(mktemp)
export TOTALS
trap finish EXIT
trap 'exit 130' INT TERM

# Builds everything that the suites outside the core lane need.
prepare()
{
	[ -z "$install" ] || installation_create $install || return 1
	[ -z "${lanes[remote]:-}" ] || make -s remote-tests || return 1
	[[ ${lanes[server]:-} != *corpus* ]] || make -s "$BUILD/parquet_digest"
}

# Unlike background jobs, the children of xargs respond to Ctrl-C.
prepare && printf '%s\n' "${lanes[@]}" | xargs -L 1 -P 0 test/support/suites.sh ||
	echo "0 passed, 1 failed" >>"$TOTALS"
sum_totals "$TOTALS"
! grep -qv ', 0 failed$' "$TOTALS"
