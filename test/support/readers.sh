# Source this file to install PyIceberg and deltalake from PyPI into one environment,
# unless they are cached, and to set READERS_PYTHON.

. "$(dirname "${BASH_SOURCE[0]}")/shell.sh"
READERS_DIR=${READERS_DIR:-${XDG_CACHE_HOME:-$HOME/.cache}/lakefdw-readers}
READERS_PYTHON=$READERS_DIR/bin/python

if ! "$READERS_PYTHON" -c 'import deltalake, pyarrow, pyiceberg, psycopg2' 2>/dev/null; then
	"$(dirname "${BASH_SOURCE[0]}")/deps.sh" python3-venv &&
		python3 -m venv "$READERS_DIR" &&
		retry "$READERS_PYTHON" -m pip install --quiet deltalake==1.7.0 \
			'pyiceberg[pyarrow]==0.12.0' psycopg2-binary
fi
