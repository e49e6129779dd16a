#!/usr/bin/env bash
# Runs test suites on an instrumented build, and prints the line coverage of each folder of src.
#
#   coverage.sh [all | suite ...]     as for run_tests.sh
set -euo pipefail
cd "$(dirname "$0")/../.."
. test/support/shell.sh

export COVERAGE=1 BUILD=build-coverage PRECOMPILE=1 HARDENING=
export CFLAGS_EXTRA="-O0 -g0 --coverage -Wno-sign-conversion"
export SERVER_CFLAGS_EXTRA="-O0 -g0 --coverage -U_FORTIFY_SOURCE"
make -s -j"$(nproc)" all test-library
find $BUILD -name '*.gcda' -delete

# The server's user may be unable to enter the checkout, so the counters are kept elsewhere.
# Their files exist in advance, because both that user and this one update them.
GCOV_PREFIX=$(scratch_directory)
GCOV_PREFIX_STRIP=$(tr -cd / <<<"$PWD" | wc -c)
export GCOV_PREFIX GCOV_PREFIX_STRIP
trap 'rm -rf "$GCOV_PREFIX"' EXIT
find $BUILD -type d | (cd "$GCOV_PREFIX" && xargs mkdir -p)
find $BUILD -name '*.gcno' | sed 's/gcno$/gcda/' | (cd "$GCOV_PREFIX" && xargs touch)
[ "$(id -u)" != 0 ] || chown -R "$CLUSTER_USER" "$GCOV_PREFIX"

status=0
test/support/run_tests.sh "$@" || status=1
find "$GCOV_PREFIX" -type f -empty -delete
cp -r "$GCOV_PREFIX/$BUILD" .

# The Makefile may have chosen clang, whose counters gcov cannot read.
if readelf -p .comment lakefdw.so | grep -q clang; then
	test/support/deps.sh llvm-22
	export GCOV="llvm-cov-22 gcov"
fi
gcovr -j "$(nproc)" --root . --filter src/ --exclude src/pg/testing/ \
	--txt $BUILD/lines.txt --csv $BUILD/files.csv $BUILD/{core,server,injection,program}
awk -F , 'NR > 1 {
		depth = split($1, path, "/")
		folder = "src/" path[2] (path[2] == "pg" && depth > 3 ? "/" path[3] : "")
		lines[folder] += $2; covered[folder] += $3
		lines["total"] += $2; covered["total"] += $3
	}
	END {
		for (folder in lines)
			if (lines[folder] > 0)
				printf "%-20s %5.1f%% of %6d lines\n", folder,
					100 * covered[folder] / lines[folder], lines[folder]
	}' $BUILD/files.csv | LC_ALL=C sort
echo "$BUILD/lines.txt lists the lines that did not run."
exit $status
