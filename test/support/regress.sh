#!/usr/bin/env bash
# Runs the regression tests on the server that PGHOST, PGPORT and PGUSER select, with
# the extension that is installed there.  Ends with "N passed, N failed".
#
#   [TESTS="a b"] [SKIP="c d"] regress.sh
#
# The tests edit files that the server has written, so psql must run as the server's
# operating system user.  Under root, that is taken to be postgres.
set -uo pipefail
cd "$(dirname "$0")/../.." || exit 1
. test/support/shell.sh

bindir=${LAKE_INSTALLATION:-}$("${PG_CONFIG:-pg_config}" --bindir) || exit 1
pgxs=$("${PG_CONFIG:-pg_config}" --pgxs)
out=$(scratch_directory) || exit 1
trap 'chmod -R u+rwX "$out"; rm -rf "$out"' EXIT
trap 'exit 130' INT TERM

export PATH=$bindir:$PATH LAKE_DIR=$out/lake LAKE_WORK=$out/work
export PGOPTIONS="${PGOPTIONS:-} -c lakefdw.abort_timeout=1min -c lakefdw.deletion_delay=0"

# schedule_of "NAME ...": keeps the order of test/schedule, because tests see what earlier
# ones have left.  Tests that are not yet listed there come last.
schedule_of()
{
	awk -v names="$1" 'BEGIN { split(names, list); for (i in list) wanted[list[i]] }
		/^test:/ {
			for (i = 2; i <= NF; i++)
				if ($i in wanted) { print "test: " $i; delete wanted[$i] }
		}
		END { for (name in wanted) print "test: " name }' test/schedule
}

copy_inputs()
{
	local archive

	mkdir "$LAKE_WORK" "$out"/{sql,expected} && cp -r test/schedule test/data/lake "$out" || return
	# Leave out the topic folders, which pg_regress would take as part of a test's name.
	cp -r sql/*/*.sql sql/include "$out/sql" && cp expected/*/*.out "$out/expected" || return
	[ -z "${TESTS:-}" ] || schedule_of "init $TESTS" >"$out/schedule"
	schedule_skip "$out/schedule" || return
	for archive in delta histories avro hudi hudi5 hudi_archived file_types; do
		tar -xzf "test/data/$archive.tar.gz" -C "$LAKE_DIR" || return
	done
	cp test/data/legacy_calendar.parquet "$LAKE_DIR/delta" || return
	[ "$(id -u)" != 0 ] || chown -R "$CLUSTER_USER" "$out"
}

# An unsuitable server would otherwise show up as a hundred unrelated differences.
check_server()
{
	local autovacuum

	if ! autovacuum=$(as_server env PATH="$PATH" psql -XqAt -v ON_ERROR_STOP=1 -d postgres \
		-c "COPY (SELECT) TO '$out/probe'" -c 'SHOW autovacuum'); then
		echo "the tests need a superuser of a local server that runs as user $CLUSTER_USER"
		return 1
	fi
	[ "$autovacuum" = off ] ||
		echo "autovacuum is on, so tests that show plans or delete files can fail at random"
}

# The history of ordinary tables needs shared memory.
skip_unless_preloaded()
{
	as_server env PATH="$PATH" psql -XqAt -d postgres -c 'SHOW shared_preload_libraries' |
		grep -qw lakefdw || SKIP="${SKIP:-} heap_undo*"
}

skip_unless_preloaded
copy_inputs && check_server || exit 1
as_server env PATH="$PATH" "${pgxs%/*}/../test/regress/pg_regress" --bindir="$bindir" \
	--inputdir="$out" --outputdir="$out" --schedule="$out/schedule" \
	--dbname=contrib_regression --encoding=UTF8 --no-locale 2>&1 | tee "$out/run.log"
status=$?
if [ -s "$out/regression.diffs" ]; then
	cat "$out/regression.diffs"
	mkdir -p results && cp "$out"/results/*.out results/
fi
regress_counts "$out/run.log"
exit $status
