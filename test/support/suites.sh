#!/usr/bin/env bash
# The test suites.  run_tests.sh installs the extension and then calls this.
#
#   TOTALS=FILE suites.sh suite ...
#
# A suite is a function suite_NAME whose output ends with "N passed, N failed".
# The output goes to build/log/NAME.log, and that line is appended to FILE.
# TESTS="a b" restricts a suite to those tests.  QUICK=1 leaves out the sanitizers,
# shortens the stress tests and samples the conflict matrix.  ESSENTIAL=1 takes
# TESTS from test/essential, and SKIP_SLOW=1 adds the tests of test/slow to SKIP.
# WITHOUT adds those that test/needs_part lists for the parts that it names.
set -uo pipefail
TOP=$(cd "$(dirname "$0")/../.." && pwd)
cd "$TOP" || exit 1
. test/support/cluster.sh
. test/support/remote.sh

SANITIZE="-O1 -g1 -fsanitize=address,undefined -fno-sanitize-recover=undefined"
# This is the default only since gcc 13.
export ASAN_OPTIONS=detect_stack_use_after_return=1:${ASAN_OPTIONS:-}
LOG=$TOP/build/log
JOBS=$(nproc)
mkdir -p "$LOG"
trap "trap '' INT TERM; cluster_destroy; servers_stop" EXIT
trap 'exit 130' INT TERM

# totals_of STATUS: prints the last "N passed, N failed" of its input.  It counts
# a failure if there is no such line, or if the line contradicts the exit status.
totals_of()
{
	awk -v status="$1" '/^[0-9]+ passed, [0-9]+ failed/ { p = $1; f = $3; seen = 1 }
		END { if (f == 0 && (status != 0 || !seen)) f = 1
			print p + 0 " passed, " f + 0 " failed" }'
}

# Matches the lines in which the various test drivers name a failed test.
FAILURE_LINE='^(FAIL|ERROR: test|not ok|== .*: exit [1-9])|\.\.\. FAILED|Failed test|\(Wstat|TRAP:|terminated by signal'

# is_skipped FILE: succeeds if SKIP names this test.
is_skipped()
{
	[[ " $SKIP " == *" $(basename "${1%.*}") "* ]]
}

# slowest_tests LOG: lists the tests that took ten seconds or more, in any driver's format.
slowest_tests()
{
	sed -nE -e 's/^(.*[ /])?([^ /]+): (exit|under) .*\(([0-9]+) s\)$/\4 \2/p' \
		-e 's/^(.*[ /])?([^ /]+) +\.+ ok +([0-9]+)[0-9]{3} ms.*/\3 \2/p' \
		-e 's/^ok [0-9]+ +[-+] ([^ ]+) +([0-9]+)[0-9]{3} ms$/\2 \1/p' "$1" |
		sort -rn | awk '$1 >= 10 { printf "%14d s  %s\n", $1, $2 }'
}

# report SUITE STATUS SECONDS
report()
{
	local suite=$1 log=$LOG/$1.log passed failed

	read -r passed _ failed _ < <(totals_of "$2" <"$log")
	if [ "$failed" -ne 0 ]; then
		echo "---- $suite: the end of $log"
		tail -n 60 "$log" | sed -E "/$TOTALS_LINE/d"
		echo "----"
		{ grep -aE "$FAILURE_LINE" "$log" || tail -n 4 "$log"; } | head -n 6 |
			cut -c 1-200 | sed "s/^/failed in $suite: /"
	elif [[ $suite == @(differential|sessions) ]]; then
		# Show what was compared, and how often each difference was permitted.
		sed -E "/$TOTALS_LINE/d" "$log"
	fi
	grep -a '^NOTICE: skipping the test' "$log"
	printf '%-10s %5d passed, %d failed (%d s)\n' "$suite" "$passed" "$failed" "$3"
	slowest_tests "$log"
	echo "$passed passed, $failed failed" >>"$TOTALS"
}

# run_program DIR COMMAND ...: one job of run_programs
run_program()
{
	local dir=$1 output status totals verdict=passed

	shift
	output=$("$@" 2>&1)
	status=$?
	totals=$(totals_of $status <<<"$output")
	[[ $totals == *", 0 failed" ]] || verdict=failed
	printf '== %s: exit %d (%d s)\n%s\n' "$*" $status $SECONDS "$output" >>"$dir/$verdict.$$"
	echo "$totals" >>"$dir/totals"
}
export -f run_program totals_of

# Runs each argument as a command, in parallel.  Prints their output, with the
# failures last, and their totals.
run_programs()
(
	dir=$(mktemp -d)
	trap 'rm -rf "$dir"' EXIT
	shopt -s nullglob
	printf '%s\n' "$@" | xargs -L 1 -P "$JOBS" nice bash -c 'run_program "$@"' - "$dir" &&
		cat /dev/null "$dir"/passed.* "$dir"/failed.* &&
		sum_totals "$dir/totals"
)

# select_tests DIR PREFIX: prints the programs in test/DIR that TESTS selects.  An
# entry of TESTS is a folder or a name, with or without PREFIX, and may be a glob.
select_tests()
{
	local names name

	read -ra names <<<"${TESTS:-*}"
	for name in "${names[@]}"; do
		find "test/$1" -name "$2*.c" \( -name "$2$name.c" -o -path "*/$name.c" \
			-o -path "test/$1/$name/*" \) -printf "$1/%P\n" | grep . ||
			{ echo "no $1 test matches \"$name\"" >&2; exit 1; }
	done | sed 's/\.c$//' | sort -u
}

make_sanitized()
{
	nice make -s -j"$JOBS" BUILD=build-asan CFLAGS_EXTRA="$SANITIZE" "$@"
}

suite_unit()
{
	local names tests programs=() builds=${UNIT_BUILDS:-plain sanitized}

	names=$(select_tests unit test_) || return 1
	mapfile -t tests <<<"$names"
	[ -z "${QUICK:-}" ] || builds=plain
	if [[ $builds == *plain* ]]; then
		programs=("${tests[@]/#/$BUILD/}")
		nice make -s -j"$JOBS" "${programs[@]}" || return 1
	fi
	if [[ $builds == *sanitized* ]]; then
		make_sanitized "${tests[@]/#/build-asan/}" || return 1
		programs=("${tests[@]/#/build-asan/}" "${programs[@]}")
	fi
	run_programs "${programs[@]}"
}

suite_arm64()
{
	local names sysroot

	names=$(select_tests unit test_ | sed 's|^|build-arm64/|') &&
		sysroot=$(test/support/arm64_sysroot.sh) || return 1
	# shellcheck disable=SC2086
	nice make -s -j"$JOBS" BUILD=build-arm64 TEST_LDFLAGS= AR=aarch64-linux-gnu-ar \
		CC="clang-22 --target=aarch64-linux-gnu --gcc-toolchain=/usr --sysroot=$sysroot" \
		$names || return 1
	mapfile -t names <<<"$names"
	run_programs "${names[@]/#/qemu-aarch64 -L $sysroot }"
}

suite_fuzz()
{
	local names name target commands=() large=()

	names=$(select_tests fuzz fuzz_) || return 1
	rm -rf build/large && test/support/python -B test/fuzz/make_large.py build/large || return 1
	for name in $names; do
		target=${name#fuzz/fuzz_}
		commands+=("build-asan/$name test/fuzz/corpus/$target")
		[ ! -d "build/large/$target" ] || large+=("$BUILD/$name build/large/$target")
	done
	nice make -s -j"$JOBS" core "${large[@]%% *}" &&
		make_sanitized "${commands[@]%% *}" && run_programs "${large[@]}" "${commands[@]}"
}

suite_lint()
{
	make -s -j"$JOBS" lint && echo "1 passed, 0 failed"
}

pgxs_dir()
{
	dirname "$(dirname "$(dirname "$("$PG_CONFIG" --pgxs)")")"
}

# Fails, and prints the evidence, if a server process has crashed or failed an assertion.
check_server_log()
{
	! grep -aE -A 1 'terminated by signal|PANIC|TRAP:' "$CLUSTER_DIR/server.log"
}

# run_regress SETTING ...: runs the regression tests on a new cluster.
run_regress()
{
	cluster_create "$@" || return 1
	PG_CONFIG=$PG_CONFIG test/support/regress.sh
	local status=$?
	check_server_log && return $status
}

# The tests that need preloading get a cluster of their own, since the others use the test library.
suite_regress()
{
	local preloaded status=0

	preloaded=$(grep -ow 'heap_undo\w*' <<<"${TESTS:-$(cat test/schedule)}" | xargs)
	if [ -n "$preloaded" ]; then
		TESTS=$preloaded run_regress "shared_preload_libraries = 'lakefdw'" \
			"lakefdw.maintenance_max_workers = 0" "lakefdw.mirror_interval = 0" || status=1
		cluster_destroy
	fi
	run_regress || status=1
	sum_totals "$LOG/regress.log"
	return $status
}

# run_specs DATABASE GREP-ARG ...: runs the scheduled specs that grep selects.
run_specs()
{
	local database=$1 out=$CLUSTER_DIR/isolation status

	shift
	grep "$@" "$out/schedule" >"$out/$database.schedule" || return 0
	as_server env PGHOST="$PGHOST" PGPORT="$PGPORT" PGUSER="$PGUSER" \
		LAKE_DIR="$LAKE_DIR" LAKE_WORK="$LAKE_WORK" \
		"$(pgxs_dir)/src/test/isolation/pg_isolation_regress" \
		--inputdir="$out" --outputdir="$out" --bindir="$PG_BIN" \
		--use-existing --dbname="$database" \
		--schedule="$out/$database.schedule" >>"$out/run.log" 2>&1
	status=$?
	if [ -f "$out/regression.diffs" ]; then
		mv "$out/regression.diffs" "$out/$database.diffs"
	fi
	return $status
}

# run_generated NAME ARG ...: if TESTS selects it, runs the spec that the script
# test/isolation/NAME.py writes, and has the script check the output.
run_generated()
{
	local name=$1 file=$CLUSTER_DIR/isolation/$1 verdict=ok

	shift
	[[ " ${TESTS:-$name} " == *" $name "* ]] || return 0
	test/support/python "test/isolation/$name.py" write "$@" >"$file.spec" &&
		"$(pgxs_dir)/src/test/isolation/isolationtester" dbname=races <"$file.spec" >"$file.out" 2>&1 &&
		test/support/python "test/isolation/$name.py" check "$@" "$file.out" ||
		{ verdict=FAILED; mkdir -p results/isolation && cp "$file".* results/isolation/; }
	echo "test $name ... $verdict" >>"$CLUSTER_DIR/isolation/run.log"
	[ $verdict = ok ]
}

suite_isolation()
{
	local out status=0 stride=1

	[ -z "${QUICK:-}" ] || stride=5
	# JIT compilation of the queries on tiny tables would take most of the time.
	cluster_create "jit = off" || return 1
	cluster_psql -q -d postgres -c 'CREATE DATABASE isolation' \
		-c 'CREATE DATABASE races' -c 'CREATE DATABASE preloaded' \
		-c 'CREATE DATABASE transparent' \
		-c 'ALTER DATABASE transparent SET session_preload_libraries = lakefdw_test' &&
		tar -xzf test/data/races.tar.gz -C "$LAKE_DIR" &&
		tar -xzpf test/data/hudi.tar.gz -C "$LAKE_DIR" hudi/event_time &&
		tar -xzf test/data/hudi.tar.gz -C "$LAKE_DIR" hudi/cow &&
		for database in isolation races preloaded transparent; do
			cluster_psql -q -v ON_ERROR_STOP=1 -d $database \
				-f test/support/lake_tables.sql || return 1
		done &&
		cluster_psql -q -v ON_ERROR_STOP=1 -d races \
			-f test/support/races.sql || return 1
	out=$CLUSTER_DIR/isolation
	cp -r test/isolation "$out"
	# shellcheck disable=SC2086
	[ -z "${TESTS:-}" ] || printf 'test: %s\n' $TESTS |
		grep -vxE 'test: (conflicts|histories)' >"$out/schedule"
	schedule_skip "$out/schedule" || return 1
	[ "$(id -u)" != 0 ] || chown -R "$CLUSTER_USER" "$out" "$LAKE_DIR"/{races,hudi}
	# The conflicts_* specs share the tables that races.sql has set up.
	run_specs isolation -vE '^test: (conflicts|heap|key|transparent)_' || status=1
	run_specs transparent -e '^test: transparent_' || status=1
	run_specs races -e '^test: conflicts_' || status=1
	run_generated conflicts $stride || status=1
	run_generated histories "${SEED:-2}" "${HISTORIES:-$((100 / stride))}" || status=1
	# Key locks and histories need preloading, which would keep the other specs from using the test library.
	as_server "$PG_BIN/pg_ctl" -D "$CLUSTER_DIR/data" -w -s -l "$CLUSTER_DIR/server.log" \
		-o "-c shared_preload_libraries=lakefdw -c max_worker_processes=0" restart </dev/null &&
		run_specs preloaded -E '^test: (heap|key)_' || status=1
	cat "$out/run.log"
	if ls "$out"/*.diffs >/dev/null 2>&1; then
		cat "$out"/*.diffs
		mkdir -p results/isolation && cp "$out"/results/*.out results/isolation/
	fi
	check_server_log || status=1
	regress_counts "$out/run.log"
	return $status
}

# Prints the directory of PostgreSQL's Perl test modules.  A server built
# without --enable-tap-tests has none, but those of a packaged server can drive
# other versions too.
tap_modules_dir()
{
	local pgxs

	for pgxs in "$(pgxs_dir)" /usr/lib/postgresql/*/lib/pgxs; do
		if [ -f "$pgxs/src/test/perl/PostgreSQL/Test/Cluster.pm" ]; then
			echo "$pgxs/src/test/perl"
			return 0
		fi
	done
	echo "the Perl module PostgreSQL::Test::Cluster is not installed" >&2
	return 1
}

# add_extension DIR NAME: unpacks Debian's package, if there is one, into the private server.
add_extension()
{
	local share lib major

	[ -n "${LAKE_INSTALLATION:-}" ] || return 0
	share=$LAKE_INSTALLATION$("$PG_CONFIG" --sharedir)
	lib=$LAKE_INSTALLATION$("$PG_CONFIG" --pkglibdir)
	major=$("$PG_CONFIG" --version | sed 's/^PostgreSQL \([0-9]*\).*/\1/')
	[ -f "$share/extension/$2.control" ] ||
		(cd "$1" && apt-get download "postgresql-$major-${2#pg_}" &&
			dpkg-deb -x ./*"-${2#pg_}"_*.deb "$2" &&
			cp "$2/usr/lib/postgresql/$major"/lib/*.so "$lib" &&
			cp "$2/usr/share/postgresql/$major"/extension/* "$share/extension") >/dev/null 2>&1 ||
		echo "$2 is not available, so its tests are skipped"
}

suite_tap()
{
	local dir status modules name names script scripts=()

	modules=$(tap_modules_dir) || return 1
	dir=$(scratch_directory)
	CLUSTER_DIR=$dir
	cp -r doc/{existing-lake,managed-postgresql,update-from-0.8}.md test/tap test/data/{dumps,lake,reader} \
		test/support/{lake_tables.sql,races.sql,shifted_clock.c} test/data/races.tar.gz \
		test/remote test/servers test/demo/demo.sql test/data/demo.tar.gz "$dir"
	[ "$(id -u)" != 0 ] || chown -R "$CLUSTER_USER" "$dir"
	cluster_initdb "$dir/template" "$CLUSTER_USER" || return 1
	[[ ${TESTS:-tiering} != *tiering* ]] || add_extension "$dir" pg_partman
	for name in pgaudit pg_cron; do
		[[ ${TESTS:-other_extensions} != *other_extensions* ]] || add_extension "$dir" $name
	done
	read -ra names <<<"${TESTS:-*}"
	for name in "${names[@]}"; do
		# shellcheck disable=SC2231
		for script in "$dir"/tap/$name.pl; do
			is_skipped "$script" || scripts+=("$script")
		done
	done
	# PostgreSQL 15 reads TESTDIR; later versions, TESTDATADIR and TESTLOGDIR.
	as_server env PATH="$PG_BIN:$PATH" TMPDIR="$dir" TESTDIR="$dir" \
		TESTDATADIR="$dir/tmp_check" TESTLOGDIR="$dir/tmp_check/log" \
		LAKE_DIR="$dir/lake" LAKE_INITDB_TEMPLATE="$dir/template" \
		PG_REGRESS="$(pgxs_dir)/src/test/regress/pg_regress" \
		prove -j $((JOBS + 1)) --timer -I "$modules" -I "$dir/tap" -I "$dir/remote" \
		"${scripts[@]}" >"$dir/run.log" 2>&1
	status=$?
	cat "$dir/run.log"
	# Only the end of this output is shown, so the failures must come last.
	if [ $status -ne 0 ]; then
		sed -n 's|^.*/tap/\(.*\)\.pl  *(Wstat.*|\1|p' "$dir/run.log" | while read -r name; do
			tail -v -n 20 "$dir/tmp_check/log/regress_log_$name"
			grep -shE 'ERROR|FATAL|PANIC' "$dir/tmp_check/log/$name"_*.log | tail -n 5
		done
		grep -hv '\. ok ' "$dir/run.log" | tail -n 40
	fi
	sed -n 's/^Files=[0-9]*, Tests=\([0-9]*\),.*/\1/p' "$dir/run.log" |
		awk -v s=$status '{n = $1} END {
			if (s == 0) print n + 0 " passed, 0 failed";
			else print (n > 1 ? n - 1 : 0) " passed, 1 failed"}'
	return $status
}

# run_differential SETTING ...
run_differential()
{
	local status

	cluster_create "jit = off" "statement_timeout = 5min" "log_min_messages = log" "$@" || return 1
	test/support/python test/differential/differential.py
	status=$?
	check_server_log || status=1
	cluster_destroy
	return $status
}

# Key locks and the history of ordinary tables need preloading, so their scripts get a cluster of their own.
suite_differential()
{
	local preloaded settings=("shared_preload_libraries = 'lakefdw'" "max_worker_processes = 0")

	test/support/deps.sh locales-all sqlsmith || return 1
	preloaded=$(grep -owE 'keys|past' <<<"${REPLAY:-${TESTS:-keys past}}" | xargs)
	if [[ ${TESTS:-} == past || ${REPLAY:-} == *-past-* ]]; then
		run_differential "${settings[@]}"
		return
	elif [[ -z ${QUERIES:-} && -n $preloaded ]]; then
		TESTS=$preloaded DURATION= run_differential "${settings[@]}" || return 1
	fi
	run_differential
}

# This test has a cluster of its own, with workers, and kills its processes.
run_history_storm()
{
	local status

	cluster_create "jit = off" "statement_timeout = 5min" "deadlock_timeout = 30ms" \
		"max_prepared_transactions = 50" "shared_preload_libraries = 'lakefdw'" \
		"lakefdw.mirror_interval = 200ms" "lakefdw.maintenance_naptime = 1s" || return 1
	PYTHONPATH=test/differential:test/support test/support/python -u -m history_storm "$CLUSTER_DIR/server.log"
	status=$?
	cluster_destroy
	return $status
}

# No worker or timer may act by itself: the scripts refresh mirrors and resolve deadlocks.
suite_sessions()
{
	local status=0

	if [ "${TESTS:-}" = history_storm ]; then
		run_history_storm
		return
	fi
	[ -n "${MATRIX:-}${REPLAY:-}${TESTS:-}" ] || run_history_storm || status=1
	. test/support/readers.sh &&
		cluster_create "jit = off" "statement_timeout = 5min" "deadlock_timeout = 1h" \
			"shared_preload_libraries = 'lakefdw_test'" "lakefdw.maintenance_max_workers = 0" \
			"max_parallel_workers_per_gather = 0" \
			"lakefdw.maintenance_lock_timeout = 5min" || return 1
	local -x PYTHONPATH=test/differential:test/support
	[ -n "${MATRIX:-}" ] || "$READERS_PYTHON" -m sessions || status=1
	[ -n "${REPLAY:-}${TESTS:-}" ] || "$READERS_PYTHON" -u -m sessions.recovery || status=1
	check_server_log || status=1
	sum_totals "$LOG/sessions.log"
	return $status
}

# run_canary NAME SETTING ...: if TESTS selects it, runs test/canary/NAME.py in a new cluster.
run_canary()
{
	local name=$1 status

	shift
	[[ " ${TESTS:-$name} " == *" $name "* ]] || return 0
	cluster_create "jit = off" "statement_timeout = 5min" "$@" || return 1
	test/support/python -u "test/canary/$name.py" "$CLUSTER_DIR/server.log"
	status=$?
	check_server_log || status=1
	cluster_destroy
	return $status
}

suite_canary()
{
	local status=0

	run_canary callbacks "shared_preload_libraries = 'lakefdw'" "lakefdw.mirror_interval = 0" \
		"lakefdw.auto_maintenance = off" "lakefdw.maintenance_naptime = 1s" || status=1
	run_canary forged_options || status=1
	run_canary client_files "shared_preload_libraries = 'lakefdw'" "lakefdw.maintenance_max_workers = 0" || status=1
	# The snapshot of a visiting worker would defer eviction, even if it had nothing to do.
	run_canary races "shared_preload_libraries = 'lakefdw'" \
		"lakefdw.maintenance_max_workers = 0" || status=1
	sum_totals "$LOG/canary.log"
	return $status
}

suite_gateway()
{
	local name status=0

	test/support/deps.sh openssl || return 1
	[ -z "${SANITIZED:-}" ] || make_sanitized build-asan/lakefdw-rest || return 1
	for name in ${TESTS:-protocol commits restarts}; do
		cluster_create "shared_preload_libraries = 'lakefdw'" "lakefdw.auto_maintenance = off" &&
			PATH=${SANITIZED:+$TOP/build-asan:}$PATH \
				test/support/python -u "test/gateway/$name.py" "$CLUSTER_DIR/server.log" &&
			check_server_log || status=1
		cluster_destroy
	done
	sum_totals "$LOG/gateway.log"
	return $status
}

# compare_regress SCRIPT DIRECTORY SETTING ...: the tests create roles, so the heap tables need a
# second cluster.
compare_regress()
(
	lake=$CLUSTER_DIR CLUSTER_DIR=
	trap cluster_destroy EXIT
	cluster_create "${@:3}" &&
		test/support/python -u "test/postgres/$1" "$2" "$lake" "$CLUSTER_DIR"
)

suite_postgres()
{
	local status=0 parts=${PARTS:-isolation tiered regress} tests
	local settings=("jit = off" "max_prepared_transactions = 10" "statement_timeout = 5min")

	# Maintenance would change the order of rows at unpredictable times.
	test/support/deps.sh bzip2 &&
		cluster_create "${settings[@]}" "shared_preload_libraries = 'lakefdw'" \
			"lakefdw.auto_maintenance = off" "log_line_prefix = '%e '" || return 1
	tests=$CLUSTER_DIR/src/test
	if [ -n "${POSTGRES_SOURCE:-}" ]; then
		(umask 022 && mkdir -p "$tests" && cp -r "$POSTGRES_SOURCE"/src/test/{regress,isolation} "$tests")
	else
		test/support/postgres_source.sh "$CLUSTER_DIR" '*'/src/test/{regress,isolation}
	fi || return 1
	[[ $parts != *isolation* ]] ||
		test/support/python -u test/postgres/compare_isolation.py "$tests/isolation" \
			"$(pgxs_dir)/src/test/isolation/isolationtester" || status=1
	[[ $parts != *tiered* ]] ||
		compare_regress compare_tiered.py "$tests/regress" "${settings[@]}" || status=1
	[[ $parts != *regress* ]] ||
		compare_regress compare_regress.py "$tests/regress" "${settings[@]}" || status=1
	check_server_log || status=1
	sum_totals "$LOG/postgres.log"
	return $status
}

suite_corpus()
{
	export PARQUET_DIGEST=$BUILD/parquet_digest
	cluster_create && run_programs "test/support/python test/corpus/run_parquet.py" \
		"test/support/python test/corpus/run_iceberg.py" \
		"test/support/python test/corpus/run_variant.py" test/corpus/run_hudi.sh
}

# run_with_engine PYTHON SCRIPT: runs a script whose engine uses the hosted catalog over TCP.
run_with_engine()
{
	local port

	port=$(unused_port)
	cluster_create "listen_addresses = '127.0.0.1'" "port = $port" || return 1
	chmod 777 "$LAKE_WORK"
	PGPORT=$port PGDATABASE=postgres HADOOP_USER_NAME=lake SPARK_LOCAL_IP=127.0.0.1 TZ=UTC \
		"$1" "$2" "$LAKE_WORK" && check_server_log
}

suite_flink()
{
	. test/interop/flink.sh && run_with_engine "$ENGINES_PYTHON" test/interop/flink.py
}

suite_spark4()
{
	. test/interop/spark4.sh && run_with_engine "$SPARK4_PYTHON" test/interop/spark4.py
}

# run_with_unity SCRIPT DIRECTORY: the server must know the directory when it starts.
run_with_unity()
{
	UNITY_DIRECTORY=$2 servers_start unity &&
		PYTHONPATH=$PYTHONPATH:$TOP/test/servers "$UNITY_PYTHON" "$@"
}

suite_unity()
{
	. test/interop/unity.sh && run_with_engine run_with_unity test/interop/unity.py
}

suite_docs()
{
	# The history of ordinary tables needs shared memory.  Workers would change what the pages show.
	cluster_create "shared_preload_libraries = lakefdw" "lakefdw.maintenance_max_workers = 0" \
		"lakefdw.deletion_delay = 3d" || return
	# shellcheck disable=SC2086
	test/support/python test/docs/run_examples.py ${TESTS:-}
}

suite_production()
{
	local archive

	servers_start radosgw &&
		CLUSTER_LOCALE=en_US.UTF-8 cluster_create_stock "log_line_prefix = '%m %u '" \
			"shared_preload_libraries = 'pgaudit, lakefdw'" "pgaudit.log = 'all'" || return
	for archive in delta histories hudi; do
		tar -xzf "test/data/$archive.tar.gz" -C "$LAKE_DIR" || return
	done
	# shellcheck disable=SC2086
	PYTHONPATH=$PYTHONPATH:test/docs:test/remote:test/servers \
		test/support/python -u test/production/run.py ${TESTS:-} && check_server_log
}

for suite in "$@"; do
	if [ "$suite" = corpus ] && [ -z "${LAKEFDW_CORPUS:-}" ]; then
		echo "corpus: skipped because LAKEFDW_CORPUS is not set"
		continue
	fi
	if [ -n "${ESSENTIAL:-}" ]; then
		TESTS=$(sed -n "s/^$suite: //p" test/essential | xargs)
		export TESTS
	fi
	slow=$([ -z "${SKIP_SLOW:-}" ] || sed -n "s/^$suite: //p" test/slow | xargs)
	impossible=$(for part in ${WITHOUT:-}; do sed -n "s/^$suite $part: //p" test/needs_part; done | xargs)
	started=$SECONDS
	SKIP="${SKIP:-} $slow $impossible" "suite_$suite" >"$LOG/$suite.log" 2>&1
	report "$suite" $? $((SECONDS - started))
	cluster_destroy
	servers_stop
done
