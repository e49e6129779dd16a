# Sourced by suites.sh: the suites of test/remote, whose README.md describes how
# a test declares the servers that it needs.

# servers_of FILE ...: prints the servers that these tests need, one per line.
servers_of()
{
	sed -n 's/^[ #*]*Servers: //p' "$@" | grep -oE '[a-z0-9]+' | sort -u
}

# Prints the tests that TESTS selects.  Files that declare no servers are modules.
remote_tests()
{
	local names name

	read -ra names <<<"${TESTS:-*}"
	for name in "${names[@]}"; do
		# shellcheck disable=SC2086
		grep -ls '^[ #*]*Servers: ' test/remote/{,test_}$name.{c,pl,py}
	done | sort -u | while read -r name; do is_skipped "$name" || echo "$name"; done
}

# Succeeds if these tests need no server that Debian lacks.
needs_only_debian()
{
	[ "$(servers_of "$@" | grep -cvxE 'none|s3')" = 0 ]
}

# start_servers_for FILE ...
start_servers_for()
{
	local s3=minio server ceph='' store='' others=()

	! needs_only_debian "$@" || s3=radosgw
	for server in $(servers_of "$@"); do
		case $server in
			none) ;;
			engines)
				. test/interop/engines.sh || return 1
				export ENGINES_PYTHON SPARK_ICEBERG_JAR ICEBERG_AWS_JAR POSTGRESQL_JAR
				export SPARK_CONF_DIR=$TOP/test/interop/spark
				;;
			deltalake) . test/support/deltalake.sh || return 1 ;;
			s3 | minio) store=$s3 ;;
			radosgw) ceph=radosgw ;;
			rest) store=$s3 others+=(rest) ;;
			unity) store=$s3 others+=(unity) ;;
			nessie) store=$s3 others+=(oauth2 nessie) ;;
			*) others+=("$server") ;;
		esac
	done
	# The last store that starts defines S3_ENDPOINT.
	servers_start $ceph $store "${others[@]}"
}

# run_remote_programs FILE ...: runs the C and Python tests among these.
run_remote_programs()
{
	local file name python commands=()

	for file in "$@"; do
		name=$(basename "${file%.*}")
		case $file in
			*.c) commands+=("$BUILD/remote/$name") ;;
			*.py)
				[ -n "${CLUSTER_DIR:-}" ] || cluster_create || return 1
				createdb "$name" || return 1
				python=test/support/python
				[[ $(servers_of "$file") != *engines* ]] || python=$ENGINES_PYTHON
				[[ $(servers_of "$file") != *deltalake* ]] || python=$DELTALAKE_PYTHON
				commands+=("env PGDATABASE=$name $python $file")
				;;
		esac
	done
	[ ${#commands[@]} = 0 ] ||
		PYTHONPATH=$PYTHONPATH:$TOP/test/servers run_programs "${commands[@]}" || return 1
	[ -z "${CLUSTER_DIR:-}" ] ||
		! grep -E 'terminated by signal|PANIC|TRAP:' "$CLUSTER_DIR/server.log"
}

# run_remote_tests FILE ...
run_remote_tests()
{
	local status=0 scripts out

	if [ $# = 0 ]; then
		echo "no remote test matches \"${TESTS:-*}\""
		return 1
	fi
	start_servers_for "$@" || return 1
	out=$SERVERS_WORK/output
	run_remote_programs "$@" >"$out.programs" || status=1
	cluster_destroy
	scripts=$(printf '%s\n' "$@" | sed -n 's,^test/\(.*\)\.pl$,../\1,p' | xargs)
	[ -z "$scripts" ] || TESTS=$scripts suite_tap >"$out.tap" || status=1
	cat "$out".*
	sum_totals <(tail -qn 1 "$out".*)
	return $status
}

# The tests that need only Debian's servers, or any that TESTS names
suite_remote()
{
	local file files=()

	for file in $(remote_tests); do
		if [ -n "${TESTS:-}" ] || needs_only_debian "$file"; then
			files+=("$file")
		fi
	done
	run_remote_tests "${files[@]}"
}

# The other tests, which "make interop" runs
suite_services()
{
	local file files=()

	for file in $(remote_tests); do
		needs_only_debian "$file" || files+=("$file")
	done
	run_remote_tests "${files[@]}"
}
