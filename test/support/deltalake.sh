# Source this file to install the deltalake package from PyPI, unless it is cached,
# and to set DELTALAKE_PYTHON.

. "$(dirname "${BASH_SOURCE[0]}")/shell.sh"
DELTALAKE_PYTHON=$CACHE_HOME/lakefdw-deltalake/bin/python
python_environment "$CACHE_HOME/lakefdw-deltalake" "$DELTALAKE" "$PYARROW" "$PSYCOPG2"
