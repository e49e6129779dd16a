# Source this file to install PyIceberg and deltalake from PyPI into one environment,
# unless they are cached, and to set READERS_PYTHON.

. "$(dirname "${BASH_SOURCE[0]}")/shell.sh"
READERS_PYTHON=$CACHE_HOME/lakefdw-readers/bin/python
python_environment "$CACHE_HOME/lakefdw-readers" 'pyiceberg[pyarrow]==0.12.0' "$DELTALAKE" \
	"$PYARROW" "$PSYCOPG2"
