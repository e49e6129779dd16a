# Source this file to install the "hudi" package, unless it is cached, and to
# set HUDI_PYTHON.  It has its own environment because it needs no Java.

. "$(dirname "${BASH_SOURCE[0]}")/../support/shell.sh"
HUDI_VENV=${ENGINES_DIR:-$CACHE_HOME/lakefdw-engines}/hudi-venv
HUDI_PYTHON=$HUDI_VENV/bin/python
python_environment "$HUDI_VENV" hudi==0.5.0 "$PYARROW"
