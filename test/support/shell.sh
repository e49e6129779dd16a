# Shell functions shared by the test scripts.  Source this file.

SUPPORT_DIR=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
. "$SUPPORT_DIR/environments.sh"

# The Python scripts share the modules of this folder.
export PYTHONPATH=$SUPPORT_DIR

# Whatever a test script builds has our assertions enabled.
export LAKE_ASSERTIONS=${LAKE_ASSERTIONS:-1}

# Makes later calls of make compile with little optimization, into a directory of their own.
# Does nothing if OPTIMIZE is 1, or if the caller has chosen the directory or the flags.
prefer_fast_build()
{
	if [[ ${OPTIMIZE:-} != 1 && -z ${BUILD:-}${CFLAGS_EXTRA:-}${SERVER_CFLAGS_EXTRA:-} ]]; then
		export BUILD=build-fast PRECOMPILE=${PRECOMPILE:-1} HARDENING=
		# At -Og, gcc 14 cannot inline the functions that xxhash.h requires it to.
		export CFLAGS_EXTRA="-Og -g1 -DXXH_NO_INLINE_HINTS"
		export SERVER_CFLAGS_EXTRA="-O0 -g1 -U_FORTIFY_SOURCE"
	fi
}

as_root()
{
	if [ "$(id -u)" = 0 ]; then
		"$@"
	elif command -v sudo >/dev/null; then
		sudo "$@"
	else
		echo "this command requires root or sudo: $*" >&2
		return 127
	fi
}

if [ "$(id -u)" = 0 ]; then
	CLUSTER_USER=postgres
else
	CLUSTER_USER=$(id -un)
fi

# Runs a command as the cluster's user.  PostgreSQL cannot run as root.
as_server()
{
	if [ "$(id -u)" = 0 ]; then
		(cd / && runuser -u "$CLUSTER_USER" -- "$@")
	else
		"$@"
	fi
}

# Creates a directory that the cluster's user can enter, and prints its path.
scratch_directory()
{
	local directory

	directory=$(mktemp -d "${TMPDIR:-/tmp}/lakefdw.XXXXXX") &&
		chmod 755 "$directory" && echo "$directory"
}

# Prints a TCP port of the loopback interface that is not in use.
unused_port()
{
	"$SUPPORT_DIR/python" -c \
		'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])'
}

# Runs a command up to four times, with exponential backoff.  Exit status 127
# (command not found) is not retried.
retry()
{
	local delay=5 try status
	for try in 1 2 3 4; do
		status=0
		"$@" || status=$?
		case $status in 0 | 127) return $status ;; esac
		echo "retrying ($try): $*" >&2
		sleep $delay
		delay=$((delay * 2))
	done
	return 1
}

# schedule_skip FILE: removes the tests that SKIP names from a schedule.  A name may end with "*".
schedule_skip()
{
	local names name

	read -d '' -ra names <<<"${SKIP:-}" || true
	for name in "${names[@]}"; do
		sed -i -E "/^test:/s/ ${name/%\*/\\w*}\b//g; /^test:\$/d" "$1" || return
	done
}

# The last line of every test suite's output.
TOTALS_LINE='^[0-9]+ passed, [0-9]+ failed$'

# regress_counts LOG: prints the totals of pg_regress or pg_isolation_regress.
regress_counts()
{
	awk '/\.\.\. ok|^ok [0-9]/ { p++ } /\.\.\. FAILED|^not ok [0-9]/ { f++ }
		END { print p + 0 " passed, " f + 0 " failed" }' "$1"
}

# sum_totals FILE: adds up all such lines in FILE and prints the sum as one.
sum_totals()
{
	awk -v line="$TOTALS_LINE" '$0 ~ line { p += $1; f += $3 }
		END { print p + 0 " passed, " f + 0 " failed" }' "$1"
}
