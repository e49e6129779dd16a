# Sourced by shell.sh: installs Python environments and other tools in a cache.

CACHE_HOME=${XDG_CACHE_HOME:-$HOME/.cache}

# Several environments have these packages.
DELTALAKE=deltalake==1.8.0
PSYCOPG2=psycopg2-binary==2.9.13
PYARROW=pyarrow==27.0.0
PYICEBERG_VERSION=0.12.0
DUCKDB_VERSION=2.0.1
# Later versions of dbt require a parser that is not on PyPI: its installer fetches it from GitHub.
DBT=(dbt-core==1.12.0 dbt-core-experimental-parser==2.0.0a4 dbt-postgres==1.11.0)

# install_once DIRECTORY INSTALLER ARG ...
#
# Empties DIRECTORY and runs the installer there, unless an earlier run completed with the same
# arguments.
install_once()
{
	local directory=$1

	shift
	mkdir -p "$(dirname "$directory")" || return
	(
		flock 9 || exit
		[ "$(cat "$directory/.complete" 2>/dev/null)" != "$*" ] || exit 0
		echo "installing $directory" >&2
		rm -rf "$directory" && mkdir "$directory" && cd "$directory" || exit
		# In a condition, the installer would not stop at an error under "set -e".
		"$@" >&2 </dev/null
		status=$?
		[ $status = 0 ] || exit $status
		echo "$*" >.complete
	) 9>"$directory.lock"
}

# from_debian PACKAGE ...: an installer that unpacks Debian packages and their missing libraries.
# Installing a server's packages instead would create users and enable system services.
from_debian()
{
	local dependencies archive

	retry as_root apt-get update -qq
	dependencies=$(apt-get install --simulate --no-install-recommends "$@" |
		awk '$1 == "Inst" && $3 !~ /^\[/ && $2 ~ /^(lib|python3-)/ { print $2 }')
	# shellcheck disable=SC2086
	retry apt-get download -qq -o APT::Sandbox::User="$(id -un)" "$@" $dependencies
	for archive in *.deb; do
		dpkg-deb --extract "$archive" .
		rm "$archive"
	done
}

# from_conda PACKAGE ...: an installer that puts packages of conda-forge in the folder "env".
from_conda()
{
	if ! command -v micromamba >/dev/null; then
		echo "micromamba is required to install $*" >&2
		return 1
	fi
	retry micromamba create -q -y -p "$PWD/env" --override-channels -c conda-forge "$@"
}

# Prints the path of the Python that .python-version names.  Takes it from conda-forge if PATH has
# none that can create environments.
find_python()
(
	# pyenv chooses an interpreter by the working directory.
	cd "$SUPPORT_DIR/../.." && version=$(<.python-version) || exit
	"python$version" -c 'import ensurepip, os, sys; print(os.path.realpath(sys.executable))' \
		2>/dev/null && exit
	if ! command -v micromamba >/dev/null; then
		echo "the tests need Python $version: put python$version, with its venv module, on PATH," \
			"or micromamba, with which they install it" >&2
		exit 1
	fi
	install_once "$CACHE_HOME/lakefdw-python$version" from_conda "python=$version" &&
		echo "$CACHE_HOME/lakefdw-python$version/env/bin/python$version"
)

# from_pip PYTHON VERSION PIP-ARG ...: the installer of python_environment.  VERSION only makes
# install_once notice that the interpreter has changed.
from_pip()
{
	"$1" -m venv . && retry bin/python -m pip install --quiet --disable-pip-version-check "${@:3}"
}

# python_environment DIRECTORY PIP-ARG ...
#
# Makes DIRECTORY a virtual environment with these packages, whose interpreter is
# DIRECTORY/bin/python.  Rebuilds it when the Python version or the arguments change.
python_environment()
{
	local python

	python=$(find_python) && install_once "$1" from_pip "$python" "$("$python" --version)" "${@:2}"
}
